//! `netsplit serve`: runs a cluster on real local sockets until Ctrl-C.

mod cluster;
mod describe;
mod stop;

use std::io;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::Arc;

use netsplit_core::recording::log_capture::log_filter;
use netsplit_core::registry::Registry;
use netsplit_runtime::system::System;
use tracing_subscriber::layer::SubscriberExt;
use tracing_subscriber::util::SubscriberInitExt;

use super::{CliError, Result, ignored_flags, print_info};
use crate::serve::layout::Layout;
use crate::serve::{node, redis};

/// The name of the hidden subcommand that runs a program and kills it when the parent process exits.
pub(super) const GUARD_COMMAND: &str = "guard";

const DEFAULT_COOKIE: &str = "netsplit";

/// Arguments of `serve`.
#[derive(Clone, clap::Args)]
#[command(after_help = "Examples:
  netsplit serve raft
  netsplit serve redis-ring --nodes 5 --redis redis://127.0.0.1:6379
  netsplit serve raft --data /tmp/raft --node n2    # run only node n2")]
pub(super) struct Arguments {
    /// The simulated system to run (see `netsplit list systems`)
    system: String,
    /// Number of nodes, up to 100
    #[arg(long, value_name = "N", default_value_t = 3)]
    nodes: u16,
    /// URL of the Redis server to use if the system stores its data in Redis [default: start a new redis-server for
    /// this cluster]
    #[arg(long, value_name = "URL")]
    redis: Option<String>,
    /// The directory for the nodes' data [default: a temporary directory that is deleted on exit]
    #[arg(long, value_name = "DIR")]
    data: Option<PathBuf>,
    /// The client port of node n1. Use 0 to pick free ports
    #[arg(long, default_value_t = 8001)]
    port: u16,
    /// Run only this node, for example to restart a node that you killed. Requires --data
    #[arg(long, value_name = "NAME", requires = "data")]
    node: Option<String>,
    /// The cluster's shared secret. A node rejects peers that have a different cookie
    #[arg(long, default_value = DEFAULT_COOKIE)]
    cookie: String,
    /// Also stop when standard input is closed
    #[arg(long, hide = true)]
    until_eof: bool,
}

/// Returns exit code 0 after Ctrl-C. Returns 70 if the cluster cannot start, or if the node selected with `--node`
/// stops.
pub(super) fn serve(arguments: &Arguments, registry: &Registry) -> Result<u8> {
    let given_nodes = registry.variant(&arguments.system, None)?.node_count();
    let nodes = given_nodes.and_then(|nodes| u16::try_from(nodes).ok()).unwrap_or(arguments.nodes);
    ignored_flags::warn_about_nodes(registry, [arguments.system.as_str()], Some(arguments.nodes.into()));
    ignored_flags::warn_about_missing_json();

    let arguments = &Arguments { nodes, ..arguments.clone() };
    let variant = registry.variant(&arguments.system, Some(nodes.into()))?;
    let system = variant.system;
    let redis_addr = match (&arguments.redis, system.redis) {
        (Some(_), None) => {
            return Err(CliError::usage(format!("system `{}` does not use Redis; remove --redis", system.name)));
        }
        (Some(url), Some(_)) => Some(redis::resolve_url(url).map_err(CliError::usage)?),
        (None, _) => None,
    };
    if let Some(data_dir) = &arguments.data {
        std::fs::create_dir_all(data_dir).map_err(|error| {
            CliError::usage(format!(
                "cannot create directory {}: {error}; choose another directory with --data",
                data_dir.display()
            ))
        })?;
    }
    match &arguments.node {
        None => cluster::run(arguments, &variant, redis_addr),
        Some(_) if system.redis.is_some() && redis_addr.is_none() => Err(CliError::usage(format!(
            "all nodes of `{}` must use the same Redis server; specify it with --redis redis://HOST:PORT",
            system.name
        ))),
        Some(_) if arguments.port == 0 => {
            Err(CliError::usage("--node cannot be used with --port 0; set --port to the client port of n1"))
        }
        Some(name) => {
            let layout = Layout::new(arguments.nodes, arguments.port).map_err(CliError::usage)?;
            run_single_node(arguments, registry, system, name, &layout.with_redis(redis_addr))
        }
    }
}

/// Returns the data directory of one host. The path includes the system's name, so that two systems never share files.
fn host_data_dir(data_dir: &Path, system: &System, host: &str) -> PathBuf {
    data_dir.join(netsplit_core::variant::file_name(system.name)).join(host)
}

/// Runs a single node in this process.
fn run_single_node(
    arguments: &Arguments,
    registry: &Registry,
    system: &System,
    name: &str,
    layout: &Layout,
) -> Result<u8> {
    let node_names = layout.node_names();
    let Some(name) = node_names.iter().find(|candidate| candidate.as_ref() == name) else {
        let last_node = &node_names[node_names.len() - 1];
        return Err(CliError::usage(format!("unknown node `{name}`; the nodes are n1 to {last_node}")));
    };
    log_to_standard_error(name);
    if !arguments.until_eof {
        print_info(&format!(
            "Running {} node {name} at http://{} (press Ctrl-C to stop)",
            system.name,
            layout.client_addr(name)
        ));
    }
    let dir = host_data_dir(arguments.data.as_deref().expect("--node requires --data"), system, name);
    node::run(registry, system, name, layout, &arguments.cookie, &dir, stop::wait_for_shutdown(arguments.until_eof))
        .map_err(|error| CliError::internal(format!("{name} stopped: {error}")))?;
    Ok(0)
}

/// Sends the node's tracing events to standard error, one per line, prefixed with the node's name.
fn log_to_standard_error(name: &Arc<str>) {
    let name = name.clone();
    tracing_subscriber::fmt()
        .without_time()
        .with_target(false)
        .with_ansi(false)
        .with_writer(move || PrefixedStderr(name.clone()))
        .finish()
        .with(log_filter())
        .init();
}

/// A writer that prefixes each line with a node's name and writes it to standard error.
struct PrefixedStderr(Arc<str>);

impl io::Write for PrefixedStderr {
    /// The tracing subscriber passes one complete line to each call.
    fn write(&mut self, line: &[u8]) -> io::Result<usize> {
        let prefixed_line = [self.0.as_bytes(), b" ", line].concat();
        io::stderr().lock().write_all(&prefixed_line)?;
        Ok(line.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// Like a shell, the guard reports a fatal signal as this exit code plus the signal's number.
#[cfg(unix)]
const SIGNAL_EXIT_BASE: i32 = 128;

/// Arguments of the hidden `guard` subcommand.
#[derive(clap::Args)]
pub(super) struct GuardArguments {
    /// The program and its arguments
    #[arg(trailing_var_arg = true, allow_hyphen_values = true, required = true)]
    command: Vec<std::ffi::OsString>,
}

/// Runs a program, prints its PID, and kills it when standard input closes. The program therefore cannot outlive the
/// process that started the guard, however that process dies.
pub(super) fn guard(arguments: &GuardArguments) -> Result<u8> {
    let (program, args) = arguments.command.split_first().expect("the arguments are required");
    let program_error = |error: io::Error| CliError::internal(format!("{}: {error}", program.display()));
    let mut child =
        Command::new(program).args(args).stdin(Stdio::null()).stdout(Stdio::null()).spawn().map_err(program_error)?;
    print_info(&child.id().to_string());
    let was_stop_requested = super::new_runtime()?.block_on(async {
        let mut shutdown = std::pin::pin!(stop::wait_for_shutdown(true));
        while child.try_wait().map_err(program_error)?.is_none() {
            if tokio::time::timeout(stop::POLL_INTERVAL, &mut shutdown).await.is_ok() {
                return Ok::<_, CliError>(true);
            }
        }
        Ok(false)
    })?;
    // Ignore the error, because the program may have exited already.
    let _kill_result = child.kill();
    let status = child.wait().map_err(program_error)?;
    if was_stop_requested {
        return Ok(0);
    }

    #[cfg(unix)]
    let code = status
        .code()
        .or(std::os::unix::process::ExitStatusExt::signal(&status).map(|signal| SIGNAL_EXIT_BASE + signal));
    #[cfg(not(unix))]
    let code = status.code();
    Ok(code.and_then(|code| u8::try_from(code).ok()).unwrap_or(super::EXIT_HARNESS_FAILURE))
}
