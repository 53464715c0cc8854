//! What runs on the nodes: Rust code, or the real programs of a config.
//!
//! Every plan holds a [`Deployment`]. Each stage declares its own part of that trait, and the provided methods of each
//! part do the work for Rust nodes. `netsplit-programs` overrides them, so no stage asks what kind of node it has.

mod layout;
mod node_kind;
mod planned;
mod protocols;
mod rust_nodes;
mod settings;

use std::any::Any;
use std::sync::Arc;

pub use self::layout::{Layout, MAX_NODES, Waits};
pub(crate) use self::node_kind::LOCAL_REQUEST_TIMEOUT;
pub use self::node_kind::{ClientRun, DEFAULT_TICK_MS, MIN_RECOVERY_TIME, NodeKind, OuterPhases, Timing};
pub use self::planned::PlannedDeployment;
pub use self::protocols::{CallAttempt, MessageProtocol, RunSelection, Server};
pub use self::rust_nodes::RustNodes;
pub use self::settings::NodeSettings;
use crate::capsule::Storage;
use crate::judge::Judge;
use crate::plan::faults::Planner;
use crate::regressions::Project;
use crate::report::Narrator;
use crate::shrink::Shrinker;
use crate::simulate::Simulator;

/// The software that runs on the nodes. It has one part for each stage of a run.
pub trait Deployment:
    Layout + Planner + Simulator + Judge + Shrinker + Narrator + Storage + Project + Any + Send + Sync
{
}

/// Creates the deployments that have real programs. A [`Registry`](crate::registry::Registry) has at most one loader.
pub trait Loader: Sync {
    /// Returns the deployment of a `config` that was stored in a plan of the given `format`.
    fn load(&self, config: &serde_json::Value, format: u32) -> Result<Arc<dyn Deployment>, String>;

    /// Returns the deployment of Rust nodes whose Redis is a real server.
    fn real_redis(&self) -> Arc<dyn Deployment>;

    /// Returns the names of the built-in servers.
    fn server_names(&self) -> Vec<&'static str>;
}
