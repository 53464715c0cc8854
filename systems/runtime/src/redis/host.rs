//! The Redis host, which accepts connections from the simulated network and passes complete commands to the embedded
//! server.

use std::cell::RefCell;
use std::io;
use std::pin::pin;
use std::rc::Rc;
use std::time::Duration;

use bytes::BytesMut;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::sync::Notify;

use super::{AppendFsync, EmbeddedRedis, Session, take_request};
use crate::causes;
use crate::net::{Net, Stream};
use crate::node::{NodeError, REDIS_PORT, spawn};

/// The interval at which an idle server deletes expired keys (`hz 10`).
const EXPIRY_INTERVAL: Duration = Duration::from_millis(100);

/// Signals that the Redis process must exit because of a disk error.
#[derive(Default)]
struct Shutdown {
    /// The error after which it is unknown which data is durable.
    error: RefCell<Option<NodeError>>,
    signal: Notify,
}

impl Shutdown {
    /// Shuts the process down, as Redis does when it cannot write or sync its append-only file. Clients must never see
    /// data that is in memory but not in the file.
    fn trigger(&self, error: NodeError) {
        tracing::error!("could not write the append-only file: {error}");
        self.error.borrow_mut().get_or_insert(error);
        self.signal.notify_one();
    }

    fn is_triggered(&self) -> bool {
        self.error.borrow().is_some()
    }
}

/// Serves `redis` on [`REDIS_PORT`] until the host is stopped. Returns an error, which ends the process, if a write
/// cannot be made durable. With `appendfsync everysec`, a real Redis would instead reject writes until the disk
/// recovers.
pub async fn serve(net: Net, redis: EmbeddedRedis, fsync: AppendFsync) -> Result<(), NodeError> {
    let listener = net.listen(REDIS_PORT).await?;
    let shutdown = Rc::new(Shutdown::default());

    spawn(sync_in_background(redis.clone(), fsync, shutdown.clone()));
    spawn(expire_in_background(redis.clone(), shutdown.clone()));

    let mut connection_count = 0;
    loop {
        let stream = tokio::select! {
            biased;
            () = shutdown.signal.notified() => return Err(shutdown.error.take().expect("the error was stored before the host stopped")),
            stream = listener.accept() => stream?,
        };
        let session = Session::with_index(connection_count);
        connection_count += 1;

        let (redis, shutdown) = (redis.clone(), shutdown.clone());
        spawn(async move {
            if let Err(error) = serve_connection(stream, session, redis, fsync, &shutdown).await {
                tracing::debug!("connection closed: {error}");
            }
        });
    }
}

/// Syncs the log periodically, unless every reply waits for a sync.
async fn sync_in_background(redis: EmbeddedRedis, fsync: AppendFsync, shutdown: Rc<Shutdown>) {
    let Some(interval) = fsync.background_interval() else { return };
    loop {
        tokio::time::sleep(interval).await;

        // With `no`, the kernel writes the file, so Redis does not see an error.
        if let Err(error) = redis.sync().await
            && fsync != AppendFsync::No
        {
            return shutdown.trigger(error);
        }
    }
}

/// Deletes expired keys while no commands arrive, so that setting the clock back does not restore them.
async fn expire_in_background(redis: EmbeddedRedis, shutdown: Rc<Shutdown>) {
    loop {
        redis.wait_for_expiring_key().await;
        causes::sleep("expiry timer", EXPIRY_INTERVAL).await;

        if let Err(error) = redis.expire_keys() {
            return shutdown.trigger(error);
        }
    }
}

/// Serves one connection. With [`AppendFsync::Always`], every reply waits until the data that it reflects is durable.
/// This includes reads, because a client must never see a write that a power loss can undo.
async fn serve_connection(
    mut stream: Stream,
    mut session: Session,
    redis: EmbeddedRedis,
    fsync: AppendFsync,
    shutdown: &Shutdown,
) -> io::Result<()> {
    let causes = stream.causes();
    let mut read_buffer = BytesMut::with_capacity(1024);
    loop {
        let parents = causes.request();
        let mut replies = BytesMut::new();
        while let Some(command) = take_request(&mut read_buffer).map_err(io::Error::other)? {
            if shutdown.is_triggered() {
                return Ok(());
            }
            if let Err(error) = parents.in_scope(|| redis.execute(&mut session, &command, &mut replies)) {
                shutdown.trigger(error);
                return Ok(());
            }
            if session.is_closing() {
                break;
            }
        }
        if !replies.is_empty() {
            // Trade-off in `redis-everysec`.
            if fsync == AppendFsync::Always
                && let Err(error) = parents.scope(pin!(redis.sync())).await
            {
                shutdown.trigger(error);
            }
            if shutdown.is_triggered() {
                return Ok(());
            }
            parents.scope(pin!(stream.write_all(&replies))).await?;
        }
        if session.is_closing() || stream.read_buf(&mut read_buffer).await? == 0 {
            return Ok(());
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::test_cluster::Cluster;

    #[test]
    fn quit_closes_the_connection_and_discards_later_commands() {
        let mut cluster = Cluster::start_node(1, |node| {
            Box::pin(async move {
                serve(
                    node.net,
                    EmbeddedRedis::load(node.disk, crate::redis::aof::TornTransactionPolicy::CutOff)?,
                    AppendFsync::Always,
                )
                .await
            })
        });
        let replies = cluster.run_client(|net| async move {
            let mut stream = net.connect(&"n1".into(), REDIS_PORT, Duration::from_secs(1)).await.unwrap();
            stream.write_all(b"*1\r\n$4\r\nPING\r\n*1\r\n$4\r\nQUIT\r\n*1\r\n$4\r\nPING\r\n").await.unwrap();
            let mut replies = String::new();
            let read = tokio::time::timeout(Duration::from_secs(1), stream.read_to_string(&mut replies)).await;
            read.expect("the server closes the connection").unwrap();
            replies
        });
        assert_eq!(replies, "+PONG\r\n+OK\r\n");
    }
}
