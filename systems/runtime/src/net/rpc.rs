//! Simple RPC on a dedicated port. Each request and reply is a serde value in one frame, and a connection carries one
//! request at a time.
//!
//! For links between a system's nodes, which support concurrent requests and identify the sender, see
//! [`crate::net::peers`].

use std::collections::BTreeMap;
use std::future::Future;
use std::marker::PhantomData;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use serde::Serialize;
use serde::de::DeserializeOwned;
use tokio::io::{AsyncReadExt, AsyncWriteExt};

use crate::net::call::CallError;
use crate::net::frame::{DecodeResult, decode_first, encode};
use crate::net::{Net, Stream, debug_log};
use crate::node::{NodeError, spawn};

/// Serves requests of type `Q` on `port` until the host is stopped. Requests on one connection are handled in order,
/// and different connections are handled concurrently.
///
/// ```
/// use netsplit_runtime::node::{Node, NodeFuture};
/// use netsplit_runtime::net::rpc;
///
/// fn doubler(node: Node) -> NodeFuture {
///     Box::pin(async move { rpc::serve(&node.net, 1234, |number: u32| async move { number * 2 }).await })
/// }
/// ```
pub async fn serve<Q, R, F, Fut>(net: &Net, port: u16, handler: F) -> Result<(), NodeError>
where
    Q: DeserializeOwned + 'static,
    R: Serialize + 'static,
    F: Fn(Q) -> Fut + Clone + 'static,
    Fut: Future<Output = R> + 'static,
{
    let listener = net.listen(port).await?;
    loop {
        let (mut connection, handler) = (FramedConnection::new(listener.accept().await?), handler.clone());
        spawn(async move {
            // Any error closes the connection, and the client then reconnects.
            while let Ok(request) = connection.read().await {
                let parents = connection.stream.causes.request();
                let exchange = async { connection.write(&handler(request).await).await };
                if parents.scope(pin!(exchange)).await.is_err() {
                    break;
                }
            }
        });
    }
}

/// An RPC client that sends one request at a time. It keeps one connection per node and reconnects after any failure.
#[derive(Debug)]
pub struct RpcClient<Q, R> {
    net: Net,
    port: u16,
    timeout: Duration,
    connections: BTreeMap<Arc<str>, FramedConnection>,
    message_types: PhantomData<fn(Q) -> R>,
}

impl<Q: Serialize, R: DeserializeOwned> RpcClient<Q, R> {
    /// Creates a client for `port` whose calls time out after `timeout`.
    pub fn new(net: Net, port: u16, timeout: Duration) -> RpcClient<Q, R> {
        RpcClient { net, port, timeout, connections: BTreeMap::new(), message_types: PhantomData }
    }

    /// Sends a request to `node` and waits for the reply. A `NotSent` error means that the node cannot have received
    /// the request. A `Lost` error means that the node may have received it or may still receive it.
    pub async fn call(&mut self, node: &Arc<str>, request: &Q) -> Result<R, CallError> {
        let start_time = tokio::time::Instant::now();
        let mut connection = match self.connections.remove(node) {
            Some(connection) => connection,
            None => FramedConnection::new(self.net.connect(node, self.port, self.timeout).await?),
        };
        let exchange = async {
            connection.write(request).await?;
            connection.read().await
        };
        match tokio::time::timeout(self.timeout.saturating_sub(start_time.elapsed()), exchange).await {
            Ok(Ok(reply)) => {
                self.connections.insert(node.clone(), connection);
                Ok(reply)
            }
            Ok(Err(error)) => Err(CallError::broken_connection(node, error)),
            Err(_) => Err(CallError::no_reply(node, self.timeout)),
        }
    }
}

/// A connection with a buffer for received bytes that have not been decoded yet.
#[derive(Debug)]
struct FramedConnection {
    stream: Stream,
    read_buffer: Vec<u8>,
}

impl FramedConnection {
    fn new(stream: Stream) -> FramedConnection {
        FramedConnection { stream, read_buffer: Vec::new() }
    }

    async fn write(&mut self, value: &impl Serialize) -> std::io::Result<()> {
        let frame = encode(value);
        tracing::debug!("sends to {}: {}", self.stream.peer(), debug_log::describe(&frame));
        self.stream.write_all(&frame).await?;
        self.stream.flush().await
    }

    async fn read<T: DeserializeOwned>(&mut self) -> std::io::Result<T> {
        loop {
            match decode_first(&self.read_buffer) {
                DecodeResult::Frame(value, length_bytes) => {
                    self.read_buffer.drain(..length_bytes);
                    return Ok(value);
                }
                DecodeResult::Incomplete => {
                    if self.stream.read_buf(&mut self.read_buffer).await? == 0 {
                        return Err(std::io::ErrorKind::UnexpectedEof.into());
                    }
                }
                // Replies are matched to requests by order, so an unreadable frame makes the connection unusable.
                DecodeResult::CorruptBody(_) | DecodeResult::CorruptHeader => {
                    return Err(std::io::ErrorKind::InvalidData.into());
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::node::NodeFuture;
    use crate::test_cluster::Cluster;

    const PORT: u16 = 1234;

    fn start_slow_doubling_server(node: crate::node::Node) -> NodeFuture {
        let double = |number: u32| async move {
            tokio::time::sleep(Duration::from_millis(u64::from(number))).await;
            number * 2
        };
        Box::pin(async move { serve(&node.net, PORT, double).await })
    }

    async fn call_each(mut client: RpcClient<u32, u32>, numbers: &[u32]) -> Vec<Result<u32, CallError>> {
        let mut replies = Vec::new();
        for number in numbers {
            replies.push(client.call(&"n1".into(), number).await);
        }
        replies
    }

    #[test]
    fn late_reply_is_not_matched_to_the_next_request() {
        let mut cluster = Cluster::start_node(1, start_slow_doubling_server);
        let replies = cluster.run_client(|net| async {
            call_each(RpcClient::new(net, PORT, Duration::from_millis(300)), &[7, 400, 8]).await
        });
        assert!(matches!(replies[..], [Ok(14), Err(CallError::Lost(_)), Ok(16)]), "{replies:?}");
    }

    #[test]
    fn request_to_a_closed_port_fails_as_not_sent() {
        let mut cluster = Cluster::start_node(1, start_slow_doubling_server);
        let replies = cluster
            .run_client(|net| async { call_each(RpcClient::new(net, PORT + 1, Duration::from_secs(1)), &[7]).await });
        assert!(matches!(replies[..], [Err(CallError::NotSent(_))]), "{replies:?}");
    }
}
