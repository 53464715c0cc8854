//! The host that Redis runs on: it takes connections from the simulated network, and hands whole commands to it.

use std::cell::RefCell;
use std::io;
use std::rc::Rc;
use std::time::Duration;

use bytes::BytesMut;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::sync::Notify;

use super::{Embedded, Session, take_request};
use crate::net::{Net, Stream};
use crate::node::{NodeError, REDIS_PORT, spawn};
use crate::system::Fsync;

/// What a process knows of its own end.
#[derive(Default)]
struct Shutdown {
    /// Why nobody can know any more what is durable.
    error: RefCell<Option<NodeError>>,
    signal: Notify,
}

impl Shutdown {
    /// The process ends: as Redis does when its append-only file can't be written or synced. What it has in memory and not in
    /// the file must not be shown to anybody.
    fn trigger(&self, error: NodeError) {
        tracing::error!("could not write the append-only file: {error}");
        self.error.borrow_mut().get_or_insert(error);
        self.signal.notify_one();
    }

    fn is_triggered(&self) -> bool {
        self.error.borrow().is_some()
    }
}

/// Serves `redis` on [`REDIS_PORT`] of `net`'s host until the host is stopped, or what was executed can't be made durable: an
/// `Err`, which ends the process. (With [`Fsync::EverySecond`] a real one would only refuse writes until it can again.)
pub async fn serve(net: Net, redis: Embedded, fsync: Fsync) -> Result<(), NodeError> {
    let listener = net.listen(REDIS_PORT).await?;
    let shutdown = Rc::new(Shutdown::default());
    if fsync == Fsync::EverySecond {
        let (redis, shutdown) = (redis.clone(), shutdown.clone());
        spawn(async move {
            loop {
                tokio::time::sleep(Duration::from_secs(1)).await;
                if let Err(error) = redis.sync().await {
                    return shutdown.trigger(error);
                }
            }
        });
    }
    loop {
        let stream = tokio::select! {
            biased;
            () = shutdown.signal.notified() => return Err(shutdown.error.take().expect("the error was stored before the host stopped")),
            stream = listener.accept() => stream?,
        };
        let (redis, shutdown) = (redis.clone(), shutdown.clone());
        spawn(async move {
            if let Err(error) = serve_connection(stream, redis, fsync, &shutdown).await {
                tracing::debug!("connection closed: {error}");
            }
        });
    }
}

/// With [`Fsync::Always`] no reply leaves, reads included, before what it saw is durable: a reader must never learn of a
/// write that a power loss then takes back.
async fn serve_connection(mut stream: Stream, redis: Embedded, fsync: Fsync, shutdown: &Shutdown) -> io::Result<()> {
    let mut session = Session::default();
    let mut received = BytesMut::with_capacity(1024);
    loop {
        let mut replies = BytesMut::new();
        while let Some(command) = take_request(&mut received).map_err(io::Error::other)? {
            if shutdown.is_triggered() {
                return Ok(());
            }
            if let Err(error) = redis.execute(&mut session, &command, &mut replies) {
                shutdown.trigger(error);
                return Ok(());
            }
        }
        if !replies.is_empty() {
            // Deliberate bug in `redis-everysec`.
            if fsync != Fsync::EverySecond
                && let Err(error) = redis.sync().await
            {
                shutdown.trigger(error);
            }
            if shutdown.is_triggered() {
                return Ok(());
            }
            stream.write_all(&replies).await?;
        }
        if stream.read_buf(&mut received).await? == 0 {
            return Ok(());
        }
    }
}
