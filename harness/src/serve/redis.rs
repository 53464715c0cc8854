//! Supports the Redis server that a cluster uses, which is either an external server or a private `redis-server` on its
//! own port.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::net::{SocketAddr, ToSocketAddrs};
use std::path::Path;
use std::time::Duration;

use netsplit_runtime::redis::AppendFsync;
use redis::{Client, Connection, ConnectionAddr, IntoConnectionInfo, RedisResult};

/// The timeout for connecting to a Redis server and for each of its responses.
const PROBE_TIMEOUT: Duration = Duration::from_secs(2);

/// The reason that a Redis server cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum RedisSetupError {
    /// The URL is invalid or unsupported.
    #[error("unsupported Redis URL `{url}`: {reason}; use redis://HOST:PORT")]
    Url {
        /// The URL as the user specified it, without its credentials.
        url: String,
        /// The reason that the URL was rejected.
        reason: String,
    },
    /// The server is unreachable or is not a Redis server.
    #[error("cannot connect to Redis at {url}: {reason}")]
    Silent {
        /// The URL of the server.
        url: String,
        /// The connection or protocol error.
        reason: String,
    },
}

/// Resolves a URL of the form `redis://HOST:PORT`. Credentials and databases other than 0 are rejected, because the
/// nodes do not support them.
pub fn resolve_url(url: &str) -> Result<SocketAddr, RedisSetupError> {
    let url_error = |reason: &str| RedisSetupError::Url { url: without_credentials(url), reason: reason.to_owned() };
    let connection_info = url.into_connection_info().map_err(|error| url_error(&error.to_string()))?;
    let settings = connection_info.redis_settings();
    if settings.password().is_some() || settings.username().is_some() {
        return Err(url_error("usernames and passwords are not supported"));
    }
    if settings.db() != 0 {
        return Err(url_error("only database 0 is supported"));
    }
    let ConnectionAddr::Tcp(host, port) = connection_info.addr() else {
        return Err(url_error("only plain TCP is supported"));
    };
    let mut addresses = (host.as_str(), *port).to_socket_addrs().map_err(|error| url_error(&error.to_string()))?;
    addresses.next().ok_or_else(|| url_error("the host name does not resolve"))
}

/// Hides the user information and the query, because either can hold a password. The URL may be malformed.
pub(crate) fn without_credentials(url: &str) -> String {
    let is_scheme = |(scheme, _): &(&str, &str)| scheme.bytes().all(|byte| byte.is_ascii_alphabetic() || byte == b'+');
    let rest = url.split_once("://").filter(is_scheme).map_or(url, |(_, rest)| rest);
    let scheme = &url[..url.len() - rest.len()];

    match (rest.rsplit_once('@'), rest.split_once('?')) {
        (Some(_), Some(_)) => format!("{scheme}***"),
        (Some((_, address)), None) => format!("{scheme}***@{address}"),
        (None, Some((address, _))) => format!("{scheme}{address}?***"),
        (None, None) => url.to_owned(),
    }
}

fn connect(address: SocketAddr) -> RedisResult<Connection> {
    let connection = Client::open(format!("redis://{address}"))?.get_connection_with_timeout(PROBE_TIMEOUT)?;
    connection.set_read_timeout(Some(PROBE_TIMEOUT))?;
    Ok(connection)
}

/// Fails if the server reports a version without `SET … NX GET`, with which the nodes create a link.
pub(crate) fn require_version(address: SocketAddr) -> Result<(), String> {
    let info = connect(address).and_then(|mut connection| redis::cmd("INFO").query::<String>(&mut connection));
    check_version(&info.unwrap_or_default())
}

fn check_version(info: &str) -> Result<(), String> {
    let version = info.lines().find_map(|line| line.strip_prefix("redis_version:")).unwrap_or_default();
    match version.split('.').next().and_then(|major| major.parse::<u32>().ok()) {
        Some(..7) => Err(format!("the Redis server has version {version}, but the nodes need 7.0 or later")),
        _ => Ok(()),
    }
}

/// Checks that the Redis server responds. Returns a warning if the server reports persistence settings that are weaker
/// than `required_fsync`.
pub(crate) fn probe(address: SocketAddr, required_fsync: AppendFsync) -> Result<Option<String>, RedisSetupError> {
    let url = format!("redis://{address}");
    let query_config = || -> RedisResult<Option<BTreeMap<String, String>>> {
        let mut connection = connect(address)?;
        redis::cmd("PING").query::<String>(&mut connection)?;
        // Some managed Redis services disable `CONFIG`, so ignore an error.
        Ok(redis::cmd("CONFIG").arg("GET").arg("append*").query(&mut connection).ok())
    };
    let response =
        query_config().map_err(|error| RedisSetupError::Silent { url: url.clone(), reason: error.to_string() })?;
    let Some(settings) = response else { return Ok(None) };
    let get_setting = |name: &str| settings.get(name).map_or("", String::as_str);
    let appendonly = get_setting("appendonly");
    let fsync = get_setting("appendfsync");
    let syncs_often_enough = match required_fsync {
        AppendFsync::No => true,
        AppendFsync::EverySecond => fsync != "no",
        _ => fsync == "always",
    };
    if appendonly == "yes" && syncs_often_enough {
        return Ok(None);
    }

    Ok(Some(format!(
        "the server uses appendonly {appendonly} and appendfsync {fsync}, so a crash may lose acknowledged writes; this \
             system expects appendonly yes and appendfsync {}",
        required_fsync.as_str()
    )))
}

/// Returns the command-line arguments for a private `redis-server` that stores its files in `dir`.
pub(crate) fn server_args(port: u16, dir: &Path, fsync: AppendFsync) -> Vec<OsString> {
    let port = port.to_string();
    let mut arguments: Vec<OsString> =
        ["--port", &port, "--bind", "127.0.0.1", "--daemonize", "no"].map(Into::into).into();
    arguments.extend(["--appendonly", "yes", "--appendfsync", fsync.as_str(), "--save", ""].map(Into::into));
    arguments.extend(["--loglevel", "warning", "--dir"].map(Into::into));
    arguments.push(dir.into());
    arguments
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_error_never_has_the_password() {
        for url in [
            "redis://:secret@127.0.0.1",
            "rediss://user:a@secret@127.0.0.1/3",
            "redis://:secret?/#@127.0.0.1",
            "redis+unix:///redis.sock?pass=secret",
            ":secret@127.0.0.1",
        ] {
            let message = resolve_url(url).unwrap_err().to_string();
            assert!(!message.contains("secret"), "{message}");
        }
    }

    #[test]
    fn redis_must_be_version_7_or_later() {
        for (version, is_supported) in [("6.2.14", false), ("7.0.0", true), ("10.1.0", true)] {
            assert_eq!(check_version(&format!("# Server\r\nredis_version:{version}\r\n")).is_ok(), is_supported);
        }
    }

    #[test]
    fn rejects_unsupported_urls_with_a_reason() {
        assert_eq!(resolve_url("redis://127.0.0.1:7777").unwrap(), "127.0.0.1:7777".parse().unwrap());
        assert_eq!(resolve_url("redis://127.0.0.1").unwrap(), "127.0.0.1:6379".parse().unwrap());
        for (url, reason) in [
            ("redis://***@127.0.0.1:6379", "password"),
            ("redis://127.0.0.1:6379/3", "database 0"),
            ("http://127.0.0.1:6379", "redis://HOST:PORT"),
            ("nonsense", "redis://HOST:PORT"),
        ] {
            let message = resolve_url(url).unwrap_err().to_string();
            assert!(message.contains(reason) && message.contains(url), "{message}");
        }
    }
}
