//! A node's pool of Redis connections. Each connection serves one request at a time, because WATCH applies to the whole
//! connection. A connection is discarded after any failure, and commands are never retried.
//!
//! TCP keeps retransmitting a command after its timeout. The command can therefore still arrive after newer writes, so a
//! retried command could undo those writes. The `redis` crate's `ConnectionManager` and sentinel client are not used,
//! because they depend on the real clock or real randomness.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use ::redis::aio::MultiplexedConnection;
use ::redis::{AsyncConnectionConfig, Cmd, FromRedisValue, Pipeline, RedisConnectionInfo, RedisError};
use futures::FutureExt;
use netsplit_runtime::causes::{Parents, StreamCauses};
use netsplit_runtime::sometimes;

use super::Unavailable;
use crate::annotations::failures::FailureReason;
use crate::net::Net;
use crate::node::{Node, REDIS_HOST, REDIS_PORT, spawn};
use crate::sync::Mutex;

netsplit_runtime::hooks_of!("redis");

/// A node's pool of Redis connections.
#[derive(Clone)]
pub(crate) struct Pool {
    net: Net,
    idle_connections: Arc<Mutex<Vec<Connection>>>,
    timeout: Duration,
}

/// An open connection to Redis.
struct Connection {
    client: MultiplexedConnection,
    causes: StreamCauses,
    is_closed: Arc<AtomicBool>,
}

/// A connection that one request uses exclusively. It returns to the pool only through [`PooledConnection::release`].
pub(crate) struct PooledConnection<'p> {
    pool: &'p Pool,
    connection: Connection,
}

impl Pool {
    pub(crate) fn new(node: &Node, timeout: Duration) -> Pool {
        Pool { net: node.net.clone(), idle_connections: Arc::default(), timeout }
    }

    /// Takes an idle connection or opens a new connection. An error means that nothing was sent.
    pub(crate) async fn acquire(&self) -> Result<PooledConnection<'_>, Unavailable> {
        self.idle_connections.lock().retain(|connection| !connection.is_closed.load(Ordering::Relaxed));

        let idle_connection = self.idle_connections.lock().pop();
        let connection = match idle_connection {
            Some(connection) => connection,
            None => self.connect().await?,
        };
        Ok(PooledConnection { pool: self, connection })
    }

    async fn connect(&self) -> Result<Connection, Unavailable> {
        let no_effect_error = |error: &dyn std::fmt::Display| {
            Unavailable::NoEffect(
                FailureReason::Design("the node could not reach Redis")
                    .sent_as(format!("Redis is not reached: {error}")),
            )
        };
        let redis_host: Arc<str> = REDIS_HOST.into();
        let stream =
            self.net.connect(&redis_host, REDIS_PORT, self.timeout).await.map_err(|error| no_effect_error(&error))?;
        let causes = stream.causes();
        // The handshake serves the connection, and not the request that happens to open it.
        Parents::default().in_scope(|| causes.write_for_current_task());

        let config = AsyncConnectionConfig::new().set_response_timeout(Some(self.timeout));
        let connection_info = RedisConnectionInfo::default();
        let handshake = MultiplexedConnection::new_with_config(&connection_info, stream, config);
        let (client, driver) = tokio::time::timeout(self.timeout, handshake)
            .await
            .map_err(|error| no_effect_error(&error))?
            .map_err(|error| no_effect_error(&error))?;

        // The driver ends when Redis closes the connection.
        let is_closed = Arc::new(AtomicBool::new(false));
        let connection = Connection { client, causes, is_closed: is_closed.clone() };
        spawn(driver.map(move |()| is_closed.store(true, Ordering::Relaxed)));
        Ok(connection)
    }

    /// A host that loses power closes no connection. The first reset then shows that the idle connections are dead too.
    fn handle_error(&self, error: &RedisError) -> Unavailable {
        if error.is_connection_dropped() {
            sometimes!("a broken connection empties the pool");
            self.idle_connections.lock().clear();
        }
        classify_error(error)
    }
}

impl PooledConnection<'_> {
    /// Runs one command. An error indicates whether the command may have taken effect.
    pub(crate) async fn run<T: FromRedisValue>(&mut self, command: &Cmd) -> Result<T, Unavailable> {
        self.connection.causes.write_for_current_task();
        let reply = command.query_async(&mut self.connection.client).await;
        reply.inspect(|_| self.connection.causes.adopt_reply()).map_err(|error| self.pool.handle_error(&error))
    }

    /// Runs commands as one transaction. Redis does not roll back the other commands when one command fails, so every
    /// error means that the outcome is unknown.
    pub(crate) async fn run_pipeline<T: FromRedisValue>(&mut self, commands: &Pipeline) -> Result<T, Unavailable> {
        self.connection.causes.write_for_current_task();
        let replies = commands.query_async(&mut self.connection.client).await;
        replies
            .inspect(|_| self.connection.causes.adopt_reply())
            .map_err(|error| as_unknown_outcome(self.pool.handle_error(&error)))
    }

    /// Returns the connection to the pool. Call this only after all replies have arrived.
    pub(crate) fn release(self) {
        self.pool.idle_connections.lock().push(self.connection);
    }
}

/// Classifies a Redis error. An error reply means that the command had no effect. After any other error, the command
/// may have been executed.
fn classify_error(error: &RedisError) -> Unavailable {
    if let Some(code) = error.code() {
        let text = format!("Redis refused: {code} {}", error.detail().unwrap_or_default());
        return Unavailable::NoEffect(FailureReason::Design("Redis refused the command").sent_as(text));
    }

    sometimes!(error.is_timeout(), "a command to Redis times out");
    let reason = if error.is_timeout() { FailureReason::NoReply } else { FailureReason::ConnectionBroke };
    Unavailable::MayTakeEffect(reason("Redis".into()).sent_as(format!("no answer from Redis: {error}")))
}

/// Marks an error as an unknown outcome. Use this when other parts of the same operation may have taken effect.
pub(crate) fn as_unknown_outcome(error: Unavailable) -> Unavailable {
    match error {
        Unavailable::NoEffect(reason) => Unavailable::MayTakeEffect(reason),
        other_error => other_error,
    }
}

/// Marks any error in `reply` as having no effect. Use this for commands whose effect is invisible to clients, such as
/// reads.
pub(crate) fn map_error_to_no_effect<T>(reply: Result<T, Unavailable>) -> Result<T, Unavailable> {
    reply.map_err(|error| match error {
        Unavailable::MayTakeEffect(reason) => Unavailable::NoEffect(reason),
        other_error => other_error,
    })
}
