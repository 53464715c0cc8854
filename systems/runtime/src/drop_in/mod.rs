//! Services that were written without netsplit, as they are: `tokio`, `axum` and `reqwest` under the same names, on the network and the
//! disk of a simulated node.
//!
//! Each file of the service that names them begins with one line more:
//!
//! ```ignore
//! #[cfg(test)]
//! use netsplit::drop_in::{axum, reqwest, tokio};
//! ```
//!
//! What stands after it, such as `use tokio::net::TcpListener;`, means these then. A test of the same crate starts the service with
//! [`within`], and has all faults, messages in reports, replay and shrinking:
//!
//! ```ignore
//! const STORE: System = System {
//!     offers: &[REGISTERS],
//!     claims: &[Claim { level: Level::Linearizable, under: &["none", "partition"], weakened: false }],
//!     ..System::new("store", |node| Box::pin(within(node.clone(), async move { Ok(crate::serve(config(&node)).await?) })))
//! };
//! ```
//!
//! | part | what is other than in the crate of that name |
//! |---|---|
//! | [`tokio`] | `spawn`, `task::JoinSet`, `net::TcpListener`, `net::TcpStream`, and files of `fs` that are read, replaced or appended to |
//! | [`axum`] | `serve`, for a `Router` |
//! | [`reqwest`] | all of it: requests over plain HTTP, with JSON |
//!
//! Hosts are called `n1`, `n2`, …, in addresses, too: `n2:8080`. What makes runs differ is described at [`Node`]: an order of a `HashMap` that
//! others can see, or a random id. Tests of the crate that need real sockets want a Cargo feature in the place of `test`.

pub mod axum;
pub mod reqwest;
#[cfg(test)]
mod tests;
pub mod tokio;

use std::future::Future;
use std::io;

use ::tokio::task::JoinHandle;

#[doc(hidden)]
pub use crate::compat::in_drop_in::*;
use crate::net::Net;
use crate::node::Node;
use crate::node::disk::Disk;
use crate::node::pause::PauseGate;

::tokio::task_local! {
    /// Where the present task runs.
    static HOST_CONTEXT: HostContext;
}

/// What a process finds.
#[derive(Clone)]
struct HostContext {
    net: Net,
    /// Clients have none.
    disk: Option<Disk>,
}

/// Runs a service on `node`, with all the tasks that it spawns.
pub async fn within<T>(node: Node, service: impl Future<Output = T>) -> T {
    HOST_CONTEXT.scope(HostContext { net: node.net, disk: Some(node.disk) }, service).await
}

/// Lets a service's own client ask over `net`, which a workload gives to the clients that it makes.
pub async fn run_as_client<T>(net: Net, client: impl Future<Output = T>) -> T {
    HOST_CONTEXT.scope(HostContext { net, disk: None }, client).await
}

fn current_context() -> io::Result<HostContext> {
    HOST_CONTEXT.try_with(Clone::clone).map_err(|_| {
        io::Error::other(
            "this code is not running on a simulated node: start the service with `netsplit::drop_in::within` and \
             spawn its tasks with `tokio::spawn`",
        )
    })
}

/// The task as one of the present process: on the same node, and standing still while that is paused. It panics outside of a simulation.
#[track_caller]
fn bind_to_current_node<T: 'static>(task: impl Future<Output = T> + 'static) -> impl Future<Output = T> + 'static {
    let context = current_context().unwrap_or_else(|error| panic!("{error}"));
    PauseGate::current().guard(Box::pin(HOST_CONTEXT.scope(context, task)))
}

/// Starts a task of the same process.
#[track_caller]
pub fn spawn<T: 'static>(task: impl Future<Output = T> + 'static) -> JoinHandle<T> {
    ::tokio::task::spawn_local(bind_to_current_node(task))
}
