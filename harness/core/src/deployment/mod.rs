//! What runs on the nodes: Rust code, or the real programs of a config.
//!
//! A stage whose work depends on that declares a small trait, and implements it for [`Simulated`]. `netsplit-programs` has
//! the only other implementation, which reaches the stage through a [`Slot`]. A stage with a single step needs only a
//! function.

mod config;
mod node_kind;
mod protocols;
mod rust_nodes;
mod settings;

use std::sync::OnceLock;

pub use self::config::Deployment;
pub(crate) use self::node_kind::LOCAL_REQUEST_TIMEOUT;
pub use self::node_kind::{ClientRun, DEFAULT_TICK_MS, MIN_RECOVERY_TIME, NodeKind, OuterPhases, Timing};
pub use self::protocols::{CallAttempt, MessageProtocol, RunSelection, Server};
pub use self::rust_nodes::RustNodes;
pub use self::settings::NodeSettings;
use crate::config::ProgramCluster;
use crate::config::plugin::program_plugin;

/// Implements the trait of each stage for runs in which every host is Rust code inside the simulation.
pub struct Simulated;

/// Holds the implementation of a stage's trait for real programs.
pub struct Slot<T: ?Sized + 'static>(OnceLock<&'static T>);

impl<T: ?Sized> Slot<T> {
    pub(crate) const fn empty() -> Slot<T> {
        Slot(OnceLock::new())
    }

    /// Stores the implementation. Only the first call has an effect.
    pub fn fill(&self, programs: &'static T) {
        self.0.get_or_init(|| programs);
    }

    /// Returns the implementation. Panics if `netsplit-programs` is not linked.
    pub fn get(&self) -> &'static T {
        (program_plugin().fill_slots)();
        self.0.get().expect("the plugin fills every slot")
    }

    /// Returns the implementation if the nodes are real programs.
    pub(crate) fn for_programs(&self, deployment: Deployment<'_>) -> Option<&'static T> {
        deployment.has_programs().then(|| self.get())
    }

    /// Returns the implementation that suits a run.
    pub(crate) fn select(&self, has_programs: bool, simulated: &'static T) -> &'static T {
        if has_programs { self.get() } else { simulated }
    }
}

type KindOfConfig = dyn Fn(&ProgramCluster) -> Box<dyn NodeKind + '_> + Sync;

/// The function that returns the kind of a config's nodes.
pub static NODE_KINDS: Slot<KindOfConfig> = Slot::empty();
