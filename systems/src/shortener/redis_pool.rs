//! Connections from a node to its Redis: each used by one request at a time, so that WATCH means what it says, and never
//! used again after any failure. Nothing is ever sent twice.
//!
//! A connection that lost a segment is dead for ever, and does not say so. What was only held up on the way still arrives, after
//! newer writes, so that a command that is sent again can undo them. The crate's own `ConnectionManager` and sentinel client bring
//! the real clock or real randomness into a run.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use ::redis::aio::MultiplexedConnection;
use ::redis::{AsyncConnectionConfig, Cmd, FromRedisValue, Pipeline, RedisConnectionInfo, RedisError};

use super::Unavailable;
use crate::net::Net;
use crate::node::{REDIS, REDIS_PORT, spawn};

/// A node's connections to Redis.
#[derive(Clone)]
pub(crate) struct Pool {
    net: Net,
    idle: Arc<Mutex<Vec<MultiplexedConnection>>>,
    timeout: Duration,
}

/// A connection that is one request's own; only [`Lease::release`] gives it back.
pub(crate) struct Lease<'p> {
    pool: &'p Pool,
    connection: MultiplexedConnection,
}

impl Pool {
    pub(crate) fn new(net: Net, timeout: Duration) -> Pool {
        Pool { net, idle: Arc::default(), timeout }
    }

    /// A connection; an `Err` says that nothing was sent.
    pub(crate) async fn lease(&self) -> Result<Lease<'_>, Unavailable> {
        let idle = self.idle.lock().expect("the mutex is not poisoned").pop();
        let connection = match idle {
            Some(connection) => connection,
            None => self.connect().await?,
        };
        Ok(Lease { pool: self, connection })
    }

    async fn connect(&self) -> Result<MultiplexedConnection, Unavailable> {
        let no_effect = |error: &dyn std::fmt::Display| Unavailable::NoEffect(format!("Redis is not reached: {error}"));
        let redis: Arc<str> = REDIS.into();
        let stream = self.net.connect(&redis, REDIS_PORT, self.timeout).await.map_err(|error| no_effect(&error))?;
        let config = AsyncConnectionConfig::new().set_response_timeout(Some(self.timeout));
        let info = RedisConnectionInfo::default();
        let handshake = MultiplexedConnection::new_with_config(&info, stream, config);
        let (connection, driver) = tokio::time::timeout(self.timeout, handshake)
            .await
            .map_err(|error| no_effect(&error))?
            .map_err(|error| no_effect(&error))?;
        spawn(driver);
        Ok(connection)
    }
}

impl Lease<'_> {
    /// Runs one command; an `Err` says what is known of its effect.
    pub(crate) async fn run<T: FromRedisValue>(&mut self, command: &Cmd) -> Result<T, Unavailable> {
        command.query_async(&mut self.connection).await.map_err(|error| classify_error(&error))
    }

    /// Runs commands as one transaction. Redis does not undo the others when one of them fails, so that a refusal says nothing
    /// of their effect.
    pub(crate) async fn run_pipeline<T: FromRedisValue>(&mut self, commands: &Pipeline) -> Result<T, Unavailable> {
        commands.query_async(&mut self.connection).await.map_err(|error| as_unknown_outcome(classify_error(&error)))
    }

    /// Gives the connection back for another request: call it only when every reply has come.
    pub(crate) fn release(self) {
        self.pool.idle.lock().expect("the mutex is not poisoned").push(self.connection);
    }
}

/// A command that got a reply is not lost; anything else may have been sent.
fn classify_error(error: &RedisError) -> Unavailable {
    match error.code() {
        Some(code) => Unavailable::NoEffect(format!("Redis refused: {code} {}", error.detail().unwrap_or_default())),
        None => Unavailable::MayTakeEffect(format!("no answer from Redis: {error}")),
    }
}

/// The failure of a part of something whose other parts may have an effect.
pub(crate) fn as_unknown_outcome(error: Unavailable) -> Unavailable {
    match error {
        Unavailable::NoEffect(reason) => Unavailable::MayTakeEffect(reason),
        other => other,
    }
}

/// The failure of a command without any effect.
pub(crate) fn fail_without_effect<T>(reply: Result<T, Unavailable>) -> Result<T, Unavailable> {
    reply.map_err(|error| match error {
        Unavailable::MayTakeEffect(reason) => Unavailable::NoEffect(reason),
        other => other,
    })
}
