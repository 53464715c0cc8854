//! The client interface, which turns a scripted operation into a request to a node in the system's own protocol.

use std::sync::Arc;
use std::time::Duration;

use futures::future::LocalBoxFuture;
use netsplit_checker::Value;
use netsplit_runtime::net::call::CallError;
use netsplit_runtime::net::{Net, http};

use crate::Op;

/// An operation in progress. It resolves to the observed value or to an error.
pub type Invocation<'a> = LocalBoxFuture<'a, Result<Value, CallError>>;

/// A client that performs operations during a run.
///
/// Every call must end by the client's deadline. A client must never retry a request that may have taken effect. After
/// any failure, it must reconnect, so that a late response is not mistaken for the response to the next operation.
pub trait Client {
    /// Performs one operation on a node. The error must be `NotSent` or `Refused` only if the operation certainly had
    /// no effect.
    fn invoke<'a>(&'a mut self, node: &'a Arc<str>, op: &'a Op) -> Invocation<'a>;

    /// Raises the timeout for later calls, if the client supports that. Reading all of the data can take longer than
    /// other operations.
    fn wait_longer(&mut self, _timeout: Duration) {}

    /// Waits until a scripted operation can be invoked. Returns `false` to skip the operation, for example the release
    /// of a lock that the client did not acquire.
    fn prepare<'a>(&'a mut self, _op: &'a Op) -> LocalBoxFuture<'a, bool> {
        Box::pin(std::future::ready(true))
    }

    /// Like [`Client::prepare`], for an operation of the setup.
    fn prepare_setup<'a>(&'a mut self, _op: &'a Op) -> LocalBoxFuture<'a, bool> {
        Box::pin(std::future::ready(true))
    }

    /// Returns whether a final operation applies to `node`.
    fn can_send(&self, _node: &str, _op: &Op) -> bool {
        true
    }

    /// Returns the value to record for the invocation of `op`.
    fn invocation_value(&mut self, op: &Op) -> Value {
        op.value()
    }

    /// Returns the value to record for `op`, which has just ended with an error.
    fn failure_value(&self, op: &Op) -> Value {
        op.value()
    }

    /// Returns the node that handled the last operation, if it can differ from the node that the script specified.
    fn ended_at(&self) -> Option<Arc<str>> {
        None
    }

    /// Stops the client from failing over to other nodes. The final reads must show each node's own data and confirm
    /// that the node has recovered.
    fn stop_failover(&mut self) {}

    /// Closes any idle connection to `node`, because another client has found that its own connection is dead.
    fn disconnect(&mut self, _node: &str) {}
}

/// The response to an operation, or the reason why there is none.
pub(crate) type OpResult = Result<Value, CallError>;

/// Creates a client that performs operations over HTTP by calling `invoke`.
pub(crate) fn http_client(
    net: Net,
    timeout: Duration,
    invoke: impl AsyncFn(&mut http::Client, &Arc<str>, &Op) -> OpResult + 'static,
) -> Box<dyn Client> {
    Box::new(HttpWorkloadClient { client: http::Client::new(net, timeout), invoke })
}

struct HttpWorkloadClient<F> {
    client: http::Client,
    invoke: F,
}

impl<F: AsyncFn(&mut http::Client, &Arc<str>, &Op) -> OpResult> Client for HttpWorkloadClient<F> {
    fn invoke<'a>(&'a mut self, node: &'a Arc<str>, op: &'a Op) -> Invocation<'a> {
        Box::pin((self.invoke)(&mut self.client, node, op))
    }

    fn disconnect(&mut self, node: &str) {
        self.client.disconnect(node);
    }
}
