//! Clients: how an operation of a script becomes a call to a node, in whatever protocol the system speaks.

use std::sync::Arc;
use std::time::Duration;

use futures::future::LocalBoxFuture;
use netsplit_checker::Value;
use netsplit_runtime::net::Net;
use netsplit_runtime::net::call::CallError;
use netsplit_runtime::net::http;

use crate::Op;
#[doc(hidden)]
pub use crate::compat::in_client::*;

/// An operation under way: what was observed, or why nothing was.
pub type Invocation<'a> = LocalBoxFuture<'a, Result<Value, CallError>>;

/// One client of a run. Its calls end by its deadline, it never repeats what may have had an effect, and after any failure it opens a
/// connection anew: a late answer to one operation must not be taken for the answer to the next.
pub trait Client {
    /// Does one operation at a node. The error says what may be concluded: only what surely had no effect is not sent, or
    /// refused.
    fn invoke<'a>(&'a mut self, node: &'a Arc<str>, op: &'a Op) -> Invocation<'a>;

    /// Its calls may take so long from now on, if it can wait longer: a read of all that is there takes its time.
    fn wait_longer(&mut self, _deadline: Duration) {}

    /// Waits until an operation of its script can be invoked. False leaves it out, as the release of a lock that it did not get.
    fn prepare<'a>(&'a mut self, _op: &'a Op) -> LocalBoxFuture<'a, bool> {
        Box::pin(std::future::ready(true))
    }

    /// The node at which its last operation ended, if that may be another one than it was to ask.
    fn ended_at(&self) -> Option<Arc<str>> {
        None
    }

    /// From now on it chooses no other node by itself: the final reads are to show what each one holds, and that it is back.
    fn stop_failover(&mut self) {}
}

/// Does one operation at a node over HTTP.
pub type HttpInvokeFn = for<'a> fn(&'a mut http::Client, &'a Arc<str>, &'a Op) -> Invocation<'a>;

/// A client that speaks HTTP.
pub fn over_http(net: Net, deadline: Duration, invoke: HttpInvokeFn) -> Box<dyn Client> {
    Box::new(HttpWorkloadClient { client: http::Client::new(net, deadline), invoke })
}

struct HttpWorkloadClient {
    client: http::Client,
    invoke: HttpInvokeFn,
}

impl Client for HttpWorkloadClient {
    fn invoke<'a>(&'a mut self, node: &'a Arc<str>, op: &'a Op) -> Invocation<'a> {
        (self.invoke)(&mut self.client, node, op)
    }
}
