//! Runs one node in this process, with a real network, clock and disk, and with an RNG that is seeded by the operating
//! system.

use std::hash::{BuildHasher, Hasher};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use netsplit_core::registry::Registry;
use netsplit_core::simulate::panics;
use netsplit_runtime::net::Net;
use netsplit_runtime::node::Node;
use netsplit_runtime::node::clock::Clock;
use netsplit_runtime::node::disk::Disk;
use netsplit_runtime::node::lifecycle::Lifecycle;
use netsplit_runtime::node::monitor::InvariantMonitor;
use netsplit_runtime::node::rng::labeled_rng;
use netsplit_runtime::node::skipped_time::SkippedTime;
use netsplit_runtime::system::System;
use tokio::runtime::Builder;
use tokio::task::LocalSet;

use super::directory::DirectoryDisk;
use super::layout::Layout;
use super::requests;

/// The reason that a node stopped or failed to start.
#[derive(Debug, thiserror::Error)]
pub enum NodeError {
    /// The node's data directory could not be opened.
    #[error("{}: {source}", folder.display())]
    Folder {
        /// The path of the directory.
        folder: PathBuf,
        /// The underlying I/O error.
        source: std::io::Error,
    },
    /// The async runtime could not be created.
    #[error("cannot start the async runtime: {0}")]
    Runtime(std::io::Error),
    /// The node's main task returned, or one of its tasks panicked.
    #[error("{0}")]
    Node(String),
}

/// Runs the node `name` until `stop` completes, and stores its files in `dir`. A panic in any of the node's tasks stops
/// the node. `registry` declares the parameters of the system.
pub(crate) fn run(
    registry: &Registry,
    system: &System,
    name: &Arc<str>,
    layout: &Layout,
    cookie: &str,
    dir: &Path,
    stop: impl Future<Output = ()>,
) -> Result<(), NodeError> {
    let disk = DirectoryDisk::open(dir).map_err(|source| NodeError::Folder { folder: dir.to_owned(), source })?;
    let variant = registry.variant(system.name, None);
    let node = Node {
        id: name.clone(),
        peers: layout.node_names().into_iter().filter(|peer| peer != name).collect(),
        cookie: cookie.into(),
        skipped_time: SkippedTime::default(),
        parameters: variant.map_or_default(|variant| variant.parameters),
        rng: labeled_rng(random_seed(), name),
        disk: Disk::new(Arc::new(disk)),
        clock: Clock::from_time_source(unix_time),
        net: Net::real(name.clone(), Arc::new(layout.address_book()))
            .with_index_page(&requests::landing_page(system, name, layout)),
        board: InvariantMonitor::default(),
        lifecycle: Lifecycle::fixed(name, layout.node_names()),
    };
    let runtime = Builder::new_current_thread().enable_all().build().map_err(NodeError::Runtime)?;
    let local_set = LocalSet::new();
    let node_future = local_set.run_until(async {
        tokio::select! {
            biased;
            () = stop => Ok(()),
            // Stop after any panic. A node that lost one of its tasks would keep running but behave incorrectly.
            () = panics::wait_for_panic() => Ok(()),
            result = (system.start)(node) => {
                Err(NodeError::Node(result.err().map_or_else(|| "the node's main task returned".to_owned(), |error| error.to_string())))
            }
        }
    });
    panics::catch(|| Ok(runtime.block_on(node_future))).unwrap_or_else(|panic_info| {
        Err(NodeError::Node(format!("panic: {} at {}", panic_info.message, panic_info.location)))
    })
}

/// Returns an unpredictable number. The standard library seeds `RandomState` from the operating system.
fn random_seed() -> u64 {
    std::hash::RandomState::new().build_hasher().finish()
}

#[expect(clippy::disallowed_methods, reason = "served nodes use the real clock")]
fn unix_time() -> Duration {
    SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default()
}
