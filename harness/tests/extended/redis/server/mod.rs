//! Runs a real `redis-server` as a child process, as the reference implementation for the embedded engine.
//!
//! The server listens only on a Unix socket in its own directory, so it cannot be confused with any other Redis
//! instance. It never calls fsync, and `kill -9` loses nothing that Redis has written. To simulate a power loss, call
//! [`RedisServer::truncate_aof`] with the log length at the last simulated sync.

mod conn;

use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::thread::sleep;
use std::time::Duration;

use netsplit_processes::Engine;
use tempfile::TempDir;

pub(crate) use conn::Conn;

/// How long to wait for the server to start. Startup normally takes about 10 ms.
const STARTUP_TIMEOUT: Duration = Duration::from_secs(10);
const POLL_INTERVAL: Duration = Duration::from_millis(1);

/// The maximum length of a Unix socket path on Linux, excluding the terminating NUL byte.
const MAX_SOCKET_PATH_BYTES: usize = 107;

/// An error from starting or controlling the server.
#[derive(Debug, thiserror::Error)]
pub(crate) enum RedisServerError {
    /// `redis-server` was not found on the `PATH`.
    #[error("redis-server not found; apt-get install redis-server")]
    NotFound,
    /// The server exited during startup or never responded.
    #[error("redis-server did not start in {}: {reason}", folder.display())]
    DidNotStart {
        /// The server's data directory.
        folder: PathBuf,
        /// The cause of the failure, such as the exit status and the server's last log line.
        reason: String,
    },
    /// The operation requires a stopped server but the server is running, or the reverse.
    #[error("{0}")]
    WrongState(&'static str),
    /// An I/O operation on the server's directory, log or process failed.
    #[error("redis-server in {}: {source}", folder.display())]
    Io {
        /// The server's data directory.
        folder: PathBuf,
        /// The underlying OS error.
        source: io::Error,
    },
}

type Result<T> = std::result::Result<T, RedisServerError>;

/// A Redis server that is either running or killed. Dropping it kills the process.
#[derive(Debug)]
pub(crate) struct RedisServer {
    dir: PathBuf,
    child: Option<Child>,
    /// The temporary directory, if any. It is removed on drop, after the process has exited.
    temp_dir: Option<TempDir>,
}

impl RedisServer {
    /// Starts a server in a new temporary directory.
    pub(crate) fn start_temporary() -> Result<RedisServer> {
        let temp_dir = tempfile::Builder::new().prefix("netsplit-redis-").tempdir();
        let temp_dir = temp_dir.map_err(|source| RedisServerError::Io { folder: std::env::temp_dir(), source })?;
        let mut server = RedisServer::start(temp_dir.path())?;
        server.temp_dir = Some(temp_dir);
        Ok(server)
    }

    /// Starts a server in an existing directory and waits until it responds. The server loads the append-only log in
    /// the directory, if there is one. No other process may use the directory.
    pub(crate) fn start(dir: &Path) -> Result<RedisServer> {
        let to_error = |source| RedisServerError::Io { folder: dir.to_owned(), source };
        let dir = fs::canonicalize(dir).map_err(to_error)?;
        let mut server = RedisServer { dir, child: None, temp_dir: None };
        server.restart()?;
        Ok(server)
    }

    /// Returns whether the process has been started and not killed.
    pub(crate) fn is_running(&self) -> bool {
        self.child.is_some()
    }

    /// Kills the process with SIGKILL and waits for it to exit. Does nothing if the server is not running.
    pub(crate) fn kill(&mut self) -> Result<()> {
        let Some(mut child) = self.child.take() else {
            return Ok(());
        };
        let wait_result = child.kill().and_then(|()| child.wait());
        wait_result.map(drop).map_err(|source| self.io_error(source))
    }

    /// Restarts the process from its append-only log and waits until it responds. Does nothing if the server is
    /// running.
    pub(crate) fn restart(&mut self) -> Result<()> {
        if self.is_running() {
            return Ok(());
        }
        if self.socket_path().as_os_str().len() > MAX_SOCKET_PATH_BYTES {
            return Err(self.startup_error("its path is too long for a unix socket"));
        }
        // Remove the socket file of a killed server, which would refuse connections until the new server replaced it.
        if let Err(error) = fs::remove_file(self.socket_path())
            && error.kind() != io::ErrorKind::NotFound
        {
            return Err(self.io_error(error));
        }
        self.child = Some(self.spawn()?);
        let startup_result = self.wait_until_ready();
        if startup_result.is_err() {
            self.kill()?;
        }
        startup_result
    }

    /// Opens a new blocking connection.
    pub(crate) fn connect(&self) -> Result<Conn> {
        if !self.is_running() {
            return Err(RedisServerError::WrongState("redis-server is not running: restart it first"));
        }
        Conn::open(&self.socket_path()).map_err(|source| self.io_error(source))
    }

    /// Returns the length of the append-only log in bytes. Redis writes to the log before it replies.
    pub(crate) fn aof_len(&self) -> Result<u64> {
        let length = fs::metadata(self.aof_path()?).map(|metadata| metadata.len());
        length.map_err(|source| self.io_error(source))
    }

    /// Returns the contents of the append-only log.
    pub(crate) fn read_aof(&self) -> Result<Vec<u8>> {
        fs::read(self.aof_path()?).map_err(|source| self.io_error(source))
    }

    /// Truncates the append-only log of a killed server to `length` bytes, as a power loss would.
    ///
    /// Use a length that [`RedisServer::aof_len`] returned between two replies. If the log is truncated inside a
    /// transaction, Redis 7.0 starts with the `MULTI` still open in the file and appends later writes after it. A later
    /// restart then loses those writes.
    pub(crate) fn truncate_aof(&mut self, length: u64) -> Result<()> {
        self.ensure_stopped()?;
        let truncate_result = File::options().write(true).open(self.aof_path()?).and_then(|log| log.set_len(length));
        truncate_result.map_err(|source| self.io_error(source))
    }

    /// Replaces the append-only log of a killed server.
    pub(crate) fn replace_aof(&mut self, log: &[u8]) -> Result<()> {
        self.ensure_stopped()?;
        fs::write(self.aof_path()?, log).map_err(|source| self.io_error(source))
    }

    /// Returns the path of the incremental log file named in the manifest. Automatic rewrites are disabled, so the base
    /// file is empty and this file holds the entire log.
    fn aof_path(&self) -> Result<PathBuf> {
        let aof_dir = self.dir.join("appendonlydir");
        let manifest = fs::read_to_string(aof_dir.join("appendonly.aof.manifest"));
        let manifest = manifest.map_err(|source| self.io_error(source))?;
        let incremental_entry = manifest.lines().rev().find(|line| line.ends_with(" type i"));
        let file_name = incremental_entry.and_then(|line| line.split(' ').nth(1));
        file_name.map(|file_name| aof_dir.join(file_name)).ok_or_else(|| {
            self.io_error(io::Error::other("the manifest of the append-only log names no incremental part"))
        })
    }

    fn ensure_stopped(&self) -> Result<()> {
        if self.is_running() {
            let message = "redis-server is running: kill it before its log is changed";
            return Err(RedisServerError::WrongState(message));
        }
        Ok(())
    }

    fn spawn(&self) -> Result<Child> {
        let log = File::options().create(true).append(true).open(self.log_path());
        let log = log.map_err(|source| self.io_error(source))?;
        let stderr_log = log.try_clone().map_err(|source| self.io_error(source))?;
        let mut command = Command::new("redis-server");
        command
            .args(["--port", "0", "--databases", "1", "--daemonize", "no"])
            .arg("--unixsocket")
            .arg(self.socket_path())
            .args(["--unixsocketperm", "700", "--loglevel", "warning", "--logfile", ""])
            .args(["--appendonly", "yes", "--appendfsync", "no", "--save", ""])
            .args(["--aof-load-truncated", "yes", "--auto-aof-rewrite-percentage", "0"])
            .arg("--dir")
            .arg(&self.dir)
            .stdin(Stdio::null())
            .stdout(log)
            .stderr(stderr_log);
        Engine::between_runs(|| command.spawn()).map_err(|source| match source.kind() {
            io::ErrorKind::NotFound => RedisServerError::NotFound,
            _ => self.io_error(source),
        })
    }

    fn wait_until_ready(&mut self) -> Result<()> {
        let socket_path = self.socket_path();
        for _ in 0..STARTUP_TIMEOUT.as_millis() / POLL_INTERVAL.as_millis() {
            if Conn::open(&socket_path).is_ok_and(|mut conn| conn.responds_to_ping()) {
                return Ok(());
            }
            let exit_status = self.child.as_mut().map(Child::try_wait).transpose();
            if let Some(Some(status)) = exit_status.map_err(|source| self.io_error(source))? {
                let server_log = fs::read_to_string(self.log_path()).unwrap_or_default();
                let last_line = server_log.lines().next_back().unwrap_or("it said nothing");
                return Err(self.startup_error(&format!("{status}: {last_line}")));
            }
            sleep(POLL_INTERVAL);
        }
        Err(self.startup_error("it does not answer"))
    }

    fn socket_path(&self) -> PathBuf {
        self.dir.join("redis.sock")
    }

    fn log_path(&self) -> PathBuf {
        self.dir.join("redis.log")
    }

    fn io_error(&self, source: io::Error) -> RedisServerError {
        RedisServerError::Io { folder: self.dir.clone(), source }
    }

    fn startup_error(&self, reason: &str) -> RedisServerError {
        RedisServerError::DidNotStart { folder: self.dir.clone(), reason: reason.to_owned() }
    }
}

impl Drop for RedisServer {
    fn drop(&mut self) {
        // `drop` cannot report an error. The child must be killed here, because nothing else will stop it.
        let _ = self.kill();
        drop(self.temp_dir.take());
    }
}

#[cfg(test)]
mod tests;
