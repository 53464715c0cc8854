//! Drop-in replacements for `tokio`, `axum` and `reqwest` that use the network and disk of a simulated node. They let
//! netsplit test a service that was not written for it.
//!
//! Add this import to each file of the service that uses those crates:
//!
//! ```ignore
//! #[cfg(test)]
//! use netsplit::drop_in::{axum, reqwest, tokio};
//! ```
//!
//! Later imports, such as `use tokio::net::TcpListener;`, then resolve to the replacements. A test in the same crate
//! starts the service as a node. The test supports all faults, message traces in reports, replay and shrinking:
//!
//! ```ignore
//! const STORE: System = System {
//!     offers: &[REGISTERS],
//!     claims: &[Claim { level: Level::Linearizable, under: &["none", "partition"], weakened: false }],
//!     ..System::new("store", |node| Box::pin(async move { Ok(crate::serve(config(&node)).await?) }))
//! };
//! ```
//!
//! | Module | Replaced items |
//! |---|---|
//! | [`tokio`] | `spawn`, `spawn_local`, `JoinSet`, TCP and UDP sockets, `lookup_host`, and the files and directories of `fs` |
//! | [`axum`] | `serve` |
//! | [`reqwest`] | The whole crate. Only plain HTTP/1.1 is supported. |
//! | [`grpc`] | The sockets of `tonic` |
//!
//! Hosts are named `n1`, `n2` and so on, and addresses use these names: `n2:8080`. See [`Node`] for sources of
//! nondeterminism, such as an observable `HashMap` iteration order or a random ID.
//!
//! Outside a simulation, the replacements use the real network and real files, so the crate's plain `#[tokio::test]`s keep
//! working. There, `reqwest` rejects `https`, and `spawn` needs the default, single-threaded runtime.

pub mod axum;
pub mod grpc;
pub mod reqwest;
#[cfg(test)]
mod tests;
pub mod tokio;

use std::future::Future;
use std::io;

use ::tokio::runtime::{Handle, RuntimeFlavor};
use ::tokio::task::{JoinHandle, LocalSet};
use send_wrapper::SendWrapper;

use crate::net::Net;
use crate::node::Node;
use crate::node::disk::Disk;
use crate::node::pause::PauseGate;
use crate::node::process::{self, Process};

::tokio::task_local! {
    /// The network and disk of the host on which the current task runs.
    static HOST_CONTEXT: HostContext;
}

/// The simulated resources that are available to a task.
#[derive(Clone)]
struct HostContext {
    net: Net,
    /// The node's disk, or `None` on a client.
    disk: Option<Disk>,
}

/// Runs `service`, and every task that it spawns, on `node`. The nodes of a simulated run do not need this.
pub async fn within<T>(node: Node, service: impl Future<Output = T>) -> T {
    HOST_CONTEXT.scope(HostContext { net: node.net, disk: Some(node.disk) }, service).await
}

/// Runs a service's own client code on `net`, the network handle that a workload passes to each client. The
/// clients of a simulated run do not need this.
pub async fn run_as_client<T>(net: Net, client: impl Future<Output = T>) -> T {
    HOST_CONTEXT.scope(HostContext { net, disk: None }, client).await
}

fn current_context() -> io::Result<HostContext> {
    if let Ok(context) = HOST_CONTEXT.try_with(Clone::clone) {
        return Ok(context);
    }

    let Some(process) = Process::current() else {
        return Err(io::Error::other(
            "this code is not running on a simulated host: call it from an async task of a netsplit node or client, \
             and not from another thread or runtime",
        ));
    };
    Ok(HostContext { net: process.net.clone(), disk: process.node.as_ref().map(|node| node.disk.clone()) })
}

/// Returns whether the caller runs outside of any simulation and any node, as a plain test does.
fn is_standalone() -> bool {
    !turmoil::in_simulation() && current_context().is_err()
}

/// Returns the network of the current host, which is the real network for a plain test.
fn current_net() -> io::Result<Net> {
    if is_standalone() { Ok(Net::standalone()) } else { Ok(current_context()?.net) }
}

/// Returns the network of the current host, or `None` outside a simulation.
fn simulated_net() -> Option<Net> {
    current_context().ok().map(|context| context.net).filter(|net| !net.is_real())
}

/// Wraps `task` so that it runs on the current node and is suspended while that node is paused. Panics outside a
/// simulation.
#[track_caller]
fn bind_to_current_node<T: 'static>(task: impl Future<Output = T> + 'static) -> impl Future<Output = T> + 'static {
    let context = current_context().unwrap_or_else(|error| panic!("{error}"));
    PauseGate::current().run_gated(Box::pin(HOST_CONTEXT.scope(context, task)))
}

/// Calls `spawn` with a set of local tasks, which then runs on the runtime of a plain test. That runtime has no set of its own,
/// and the drop-in futures need not be `Send`.
#[track_caller]
fn spawn_standalone<T>(spawn: impl FnOnce(&LocalSet) -> T) -> T {
    assert!(
        Handle::current().runtime_flavor() == RuntimeFlavor::CurrentThread,
        "netsplit's drop-in `spawn` needs a single-threaded runtime: remove `flavor = \"multi_thread\"` from this test"
    );

    let tasks = LocalSet::new();
    let handle = spawn(&tasks);
    Net::standalone().spawn(SendWrapper::new(tasks));
    handle
}

/// Spawns a task on the current simulated node. Outside a simulation, spawns it on the current runtime.
#[track_caller]
pub fn spawn<T: 'static>(task: impl Future<Output = T> + 'static) -> JoinHandle<T> {
    if is_standalone() {
        return spawn_standalone(|tasks| tasks.spawn_local(task));
    }

    let _guard = process::allow_local_tasks();
    ::tokio::task::spawn_local(bind_to_current_node(task))
}
