//! Queries the real `redis-server` that is installed on this machine.

use std::io;
use std::process::{Command, Stdio};

/// The reason that `redis-server` cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum RedisServerError {
    /// `redis-server` is not on the `PATH`.
    #[error("redis-server was not found on the PATH. Install it with `apt-get install redis-server`")]
    NotFound,
    /// `redis-server` could not be started.
    #[error("cannot start redis-server: {0}")]
    Io(io::Error),
}

/// Returns the version that the `redis-server` on the `PATH` reports.
pub fn installed_version() -> Result<String, RedisServerError> {
    let output = Command::new("redis-server").arg("--version").stdin(Stdio::null()).output();
    let output = output.map_err(|error| match error.kind() {
        io::ErrorKind::NotFound => RedisServerError::NotFound,
        _ => RedisServerError::Io(error),
    })?;
    let version_output = String::from_utf8_lossy(&output.stdout);
    let version = version_output.split_whitespace().find_map(|word| word.strip_prefix("v="));
    Ok(version.unwrap_or("unknown").to_owned())
}
