//! The implementations of [`NodeKind`].
//!
//! | Module | Nodes |
//! |---|---|
//! | `programs` | Linux programs that a config file describes |
//! | `maelstrom` | Programs that implement the Maelstrom protocol |
//!
//! To add a kind of node, add a file here and a match arm in [`for_cluster`].

mod installed;
mod maelstrom;
mod programs;

use netsplit_core::deployment::NodeKind;

pub(crate) use self::installed::InstalledPrograms;
use self::maelstrom::MaelstromNodes;
use crate::config_types::ProgramCluster;

/// Returns the kind of a config's nodes.
pub(crate) fn for_cluster(cluster: &ProgramCluster) -> Box<dyn NodeKind + '_> {
    match &cluster.maelstrom {
        None => Box::new(cluster),
        Some(options) => Box::new(MaelstromNodes { cluster, options }),
    }
}
