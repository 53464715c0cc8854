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

use crate::net::Net;
use crate::node::Node;
use crate::node::disk::Disk;
use crate::node::pause::PauseGate;

::tokio::task_local! {
    /// Where the present task runs.
    static PLACE: Place;
}

/// What a process finds.
#[derive(Clone)]
struct Place {
    net: Net,
    /// Clients have none.
    disk: Option<Disk>,
}

/// Runs a service on `node`, with all the tasks that it spawns.
pub async fn within<T>(node: Node, service: impl Future<Output = T>) -> T {
    PLACE.scope(Place { net: node.net, disk: Some(node.disk) }, service).await
}

/// Lets a service's own client ask over `net`, which a workload gives to the clients that it makes.
pub async fn asking<T>(net: Net, client: impl Future<Output = T>) -> T {
    PLACE.scope(Place { net, disk: None }, client).await
}

fn present() -> io::Result<Place> {
    PLACE.try_with(Clone::clone).map_err(|_| {
        io::Error::other(
            "this code is not running on a simulated node: start the service with `netsplit::drop_in::within` and \
             spawn its tasks with `tokio::spawn`",
        )
    })
}

/// The task as one of the present process: on the same node, and standing still while that is paused. It panics outside of a simulation.
#[track_caller]
fn of_process<T: 'static>(task: impl Future<Output = T> + 'static) -> impl Future<Output = T> + 'static {
    let place = present().unwrap_or_else(|error| panic!("{error}"));
    PauseGate::own().guard(Box::pin(PLACE.scope(place, task)))
}

/// Starts a task of the same process.
#[track_caller]
pub fn spawn<T: 'static>(task: impl Future<Output = T> + 'static) -> JoinHandle<T> {
    ::tokio::task::spawn_local(of_process(task))
}
