//! Runs each node of a cluster in its own process, along with a Redis server if the system needs one.
//!
//! Each child's standard input is a pipe from this process, and the child exits when the pipe closes. No child can
//! therefore outlive this process.

use std::io;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::process::Stdio;
use std::sync::Arc;
use std::time::Duration;

use futures::StreamExt;
use futures::stream::FuturesUnordered;
use netsplit_core::text::format_count;
use netsplit_core::variant::Variant;
use netsplit_programs::redis_server;
use netsplit_runtime::node::REDIS_HOST;
use netsplit_runtime::redis::AppendFsync;
use netsplit_runtime::system::System;
use tempfile::TempDir;
use tokio::io::{AsyncBufReadExt, BufReader};
use tokio::net::TcpStream;
use tokio::process::{Child, ChildStdin, Command};
use tokio::time::{Instant, sleep, timeout, timeout_at};

use super::{Arguments, GUARD_COMMAND, describe, host_data_dir, stop};
use crate::cli::output::print_verbatim;
use crate::cli::{CliError, Result, new_runtime, print_info, warn};
use crate::serve::layout::{Layout, free_port};
use crate::serve::redis;
use crate::serve::requests::example_requests;

/// How long to wait for a child to start accepting connections.
const STARTUP_TIMEOUT: Duration = Duration::from_secs(10);

/// How long to wait for the children to exit before killing them.
const SHUTDOWN_TIMEOUT: Duration = Duration::from_secs(5);

/// The configuration and data directory of the cluster being served.
struct LocalCluster<'a> {
    arguments: &'a Arguments,
    system: &'a System,
    /// The setting of the Redis server, if the system uses Redis.
    fsync: Option<AppendFsync>,
    layout: Layout,
    data_dir: PathBuf,
    /// The temporary data directory, if `--data` was omitted. It is deleted on exit.
    temp_dir: Option<TempDir>,
}

/// A child process: either a node or the guard of the Redis server.
struct ChildProcess {
    name: Arc<str>,
    child: Child,
    /// The child's standard input. Closing it makes the child exit.
    stdin: Option<ChildStdin>,
    /// The PID that a user should kill: the child itself, or the program that the child guards.
    pid: u32,
    /// The command that restarts this process.
    restart_command: String,
}

/// Runs the cluster until a stop signal arrives. `external_redis` is the address from `--redis`, if any.
pub(super) fn run(arguments: &Arguments, variant: &Variant, external_redis: Option<SocketAddr>) -> Result<u8> {
    let layout = allocate_ports(arguments)?;
    let (data_dir, temp_dir) = if let Some(path) = &arguments.data {
        (std::path::absolute(path).map_err(CliError::internal)?, None)
    } else {
        let dir = tempfile::Builder::new().prefix("netsplit-serve-").tempdir().map_err(CliError::internal)?;
        (dir.path().to_owned(), Some(dir))
    };
    let mut cluster =
        LocalCluster { arguments, system: variant.system, fsync: variant.appendfsync(), layout, data_dir, temp_dir };
    let runtime = new_runtime()?;
    let result = runtime.block_on(async {
        let mut children = Vec::new();
        let result = tokio::select! {
            biased;
            () = stop::wait_for_shutdown(false) => Ok(()),
            result = cluster.serve(external_redis, &mut children) => result,
        };
        stop_children(children).await?;
        result
    });
    if let Some(dir) = cluster.temp_dir {
        dir.close()
            .map_err(|error| CliError::internal(format!("cannot delete {}: {error}", cluster.data_dir.display())))?;
    }
    result.map(|()| 0)
}

fn allocate_ports(arguments: &Arguments) -> Result<Layout> {
    if arguments.port == 0 {
        return Layout::on_free_ports(arguments.nodes).map_err(CliError::internal);
    }
    let layout = Layout::new(arguments.nodes, arguments.port).map_err(CliError::usage)?;
    layout.check_ports_free().map_err(CliError::usage)?;
    Ok(layout)
}

impl LocalCluster<'_> {
    /// Starts all processes, and then reports each process that exits. Returns only if startup fails.
    async fn serve(&mut self, external_redis: Option<SocketAddr>, children: &mut Vec<ChildProcess>) -> Result<()> {
        if let Some(fsync) = self.fsync {
            let address = match external_redis {
                Some(address) => check_external_redis(address, fsync)?,
                None => self.start_redis(fsync, children).await?,
            };
            self.layout = self.layout.clone().with_redis(Some(address));
        }
        let first_node_index = children.len();
        for name in self.layout.node_names() {
            children.push(self.start_node(name)?);
        }
        for node in &mut children[first_node_index..] {
            let address = self.layout.client_addr(&node.name);
            wait_until_ready(node, async || TcpStream::connect(address).await.is_ok()).await?;
        }
        self.print_instructions(children);
        report_exits(children).await;
        std::future::pending().await
    }

    fn start_node(&self, name: Arc<str>) -> Result<ChildProcess> {
        let LocalCluster { arguments, system, layout, data_dir, .. } = self;
        let mut command = netsplit_command()?;
        command.args(["serve", system.name, "--until-eof", "--node", &name, "--cookie", &arguments.cookie]);
        command.args(["--nodes", &arguments.nodes.to_string(), "--port", &layout.first_port().to_string()]);
        command.arg("--data").arg(data_dir);
        if let Some(redis_addr) = layout.redis() {
            command.args(["--redis", &format!("redis://{redis_addr}")]);
        }
        let restart_command =
            format!("{} {name}", describe::restart_command(system, layout, data_dir, &arguments.cookie));
        spawn_child(name, &mut command, restart_command)
    }

    /// Starts a private Redis server and returns its address.
    async fn start_redis(&self, fsync: AppendFsync, children: &mut Vec<ChildProcess>) -> Result<SocketAddr> {
        redis_server::installed_version().map_err(|error| {
            let system = self.system.name;
            CliError::internal(format!(
                "`{system}` needs Redis: {error}. To use a running server, pass --redis redis://HOST:PORT"
            ))
        })?;
        let dir = host_data_dir(&self.data_dir, self.system, REDIS_HOST);
        std::fs::create_dir_all(&dir).map_err(|error| CliError::internal(format!("{}: {error}", dir.display())))?;
        let port = free_port().map_err(CliError::internal)?;
        let server_args = redis::server_args(port, &dir, fsync);
        let mut command = netsplit_command()?;
        command.args([GUARD_COMMAND, "redis-server"]).args(&server_args).stdout(Stdio::piped());
        let args = server_args.iter().map(|arg| arg.to_string_lossy().into_owned());
        let restart_command = describe::shell_command(["redis-server".to_owned()].into_iter().chain(args));
        // Register the child immediately, so that it is stopped with the other children even if a later step fails.
        children.push(spawn_child(REDIS_HOST.into(), &mut command, restart_command)?);
        let guard = children.last_mut().expect("the child was just pushed");
        let stdout = guard.child.stdout.take().expect("stdout is piped");
        let pid = BufReader::new(stdout).lines().next_line().await.map_err(CliError::internal)?;
        guard.pid = pid.and_then(|pid| pid.parse().ok()).unwrap_or(guard.pid);
        let address = SocketAddr::from(([127, 0, 0, 1], port));
        wait_until_ready(guard, async || redis::probe(address, fsync).is_ok()).await?;
        redis::require_version(address).map_err(CliError::usage)?;
        Ok(address)
    }

    fn print_instructions(&self, children: &[ChildProcess]) {
        let LocalCluster { system, layout, data_dir, .. } = self;
        let nodes = format_count(layout.node_names().len(), "node");
        print_info(&format!("{}: {nodes} running (press Ctrl-C to stop)", system.name));
        for ChildProcess { name, pid, .. } in children.iter().filter(|process| process.name.as_ref() != REDIS_HOST) {
            print_info(&format!("  {name:<6} http://{}  process {pid}", layout.client_addr(name)));
        }
        if let (Some(address), Some(fsync)) = (layout.redis(), self.fsync) {
            let guard = children.iter().find(|child| child.name.as_ref() == REDIS_HOST);
            let redis_details = if let Some(ChildProcess { pid, .. }) = guard {
                format!("process {pid}, appendfsync {}", fsync.as_str())
            } else {
                "external (netsplit does not start, stop or flush it)".to_owned()
            };
            print_info(&format!("  {REDIS_HOST:<6} redis://{address}  {redis_details}"));
        }
        let retention_note =
            if self.temp_dir.is_some() { "deleted on exit (use --data DIR to keep it)" } else { "kept on exit" };
        print_info(&format!("  data   {}  {retention_note}", data_dir.display()));
        print_info("Try these requests in order:");
        for line in example_requests(system, layout) {
            print_verbatim(&format!("  {line}"));
        }
        if let Some(last_child) = children.last() {
            print_info(&format!("To kill and restart {}:", last_child.name));
            print_info(&format!("  kill -9 {}", last_child.pid));
            print_verbatim(&format!("  {}", last_child.restart_command));
        }
    }
}

/// Checks that an external Redis server responds, and prints a warning if its configuration is insufficient.
fn check_external_redis(address: SocketAddr, fsync: AppendFsync) -> Result<SocketAddr> {
    if let Some(warning) = redis::probe(address, fsync).map_err(CliError::usage)? {
        warn(&format!("redis://{address}: {warning}"));
    }
    redis::require_version(address).map_err(CliError::usage)?;
    Ok(address)
}

/// Spawns a child that cannot outlive this process. The child gets its own process group, so that it does not receive
/// the terminal's Ctrl-C.
fn spawn_child(name: Arc<str>, command: &mut Command, restart_command: String) -> Result<ChildProcess> {
    #[cfg(unix)]
    command.process_group(0);
    let mut child =
        command.stdin(Stdio::piped()).kill_on_drop(true).spawn().map_err(|error| start_error(&name, &error))?;
    let (stdin, pid) = (child.stdin.take(), child.id().unwrap_or_default());
    Ok(ChildProcess { name, child, stdin, pid, restart_command })
}

fn start_error(name: &str, error: &io::Error) -> CliError {
    CliError::internal(format!("cannot start {name}: {error}"))
}

fn netsplit_command() -> Result<Command> {
    std::env::current_exe().map(Command::new).map_err(CliError::internal)
}

/// Polls `is_ready` until the child is ready. Fails if the child exits or the timeout expires.
async fn wait_until_ready(process: &mut ChildProcess, is_ready: impl AsyncFn() -> bool) -> Result<()> {
    let poll_loop = async {
        while !is_ready().await {
            if let Some(status) = process.child.try_wait().map_err(|error| start_error(&process.name, &error))? {
                return Err(CliError::internal(format!("{} did not start: {status}", process.name)));
            }
            sleep(stop::POLL_INTERVAL).await;
        }
        Ok(())
    };
    let timeout_error = || CliError::internal(format!("{} did not start within {STARTUP_TIMEOUT:?}", process.name));
    timeout(STARTUP_TIMEOUT, poll_loop).await.unwrap_or_else(|_| Err(timeout_error()))
}

/// Prints a message whenever a child exits.
async fn report_exits(children: &mut [ChildProcess]) {
    let exits = children
        .iter_mut()
        .map(|process| async { (process.child.wait().await, &process.name, &process.restart_command) });
    let mut exits: FuturesUnordered<_> = exits.collect();
    while let Some((status, name, restart_command)) = exits.next().await {
        #[cfg(unix)]
        let status = status.map(|status| match status.code() {
            Some(code) if code > super::SIGNAL_EXIT_BASE => {
                std::os::unix::process::ExitStatusExt::from_raw(code - super::SIGNAL_EXIT_BASE)
            }
            _ => status,
        });
        let status = status.map_or_else(|error| error.to_string(), |status| status.to_string());
        print_verbatim(&format!("{name} exited ({status}). To restart it, run:\n  {restart_command}"));
    }
}

/// Stops all children by closing their standard input, and kills any that do not exit in time.
async fn stop_children(mut children: Vec<ChildProcess>) -> Result<()> {
    for process in &mut children {
        drop(process.stdin.take());
    }
    let deadline = Instant::now() + SHUTDOWN_TIMEOUT;
    for ChildProcess { name, child, .. } in &mut children {
        if timeout_at(deadline, child.wait()).await.is_err() {
            child.kill().await.map_err(|error| CliError::internal(format!("cannot stop {name}: {error}")))?;
        }
    }
    Ok(())
}
