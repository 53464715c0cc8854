//! The operation in progress, and the hosts for which it is waiting.

use std::collections::BTreeSet;
use std::sync::Arc;

use crate::recording::{StuckCause, StuckNode};

pub(super) struct Operation {
    pub(super) step_id: u32,
    pub(super) kind: Kind,
    pub(super) hosts: Vec<String>,
    pub(super) stage: Stage,
}

#[derive(Clone, Copy)]
pub(super) enum Kind {
    Deploy,
    Replacement,
    Restore,
    Removal,
    /// Nodes join. Empty hosts start first, and the member lists follow.
    Addition,
}

impl Kind {
    fn noun(self) -> &'static str {
        match self {
            Kind::Deploy => "deploy",
            Kind::Replacement => "replacement",
            Kind::Restore => "restore",
            Kind::Removal => "removal",
            Kind::Addition => "addition",
        }
    }
}

pub(super) enum Stage {
    /// The hosts have the stop signal. These have not exited yet.
    Stopping { running: Vec<String> },
    /// The hosts are lost until the end of the step.
    Lost,
    /// The hosts keep serving until the end of the step.
    BackedUp,
    /// The hosts restart. These are not ready yet.
    Starting { unready: Vec<String> },
    /// The current member list is on its way. These nodes have not applied it yet.
    Resizing { unapplied: BTreeSet<Arc<str>> },
}

impl Operation {
    /// Returns the nodes that hold up the operation. `list_number` identifies the current member list.
    pub(super) fn stuck_nodes(&self, list_number: u64) -> Vec<StuckNode> {
        let (nodes, problem) = match &self.stage {
            Stage::Starting { unready } => (unready.clone(), "become ready".to_owned()),
            Stage::Resizing { unapplied } => {
                (unapplied.iter().map(ToString::to_string).collect(), format!("apply member list {list_number}"))
            }
            Stage::Stopping { .. } | Stage::Lost | Stage::BackedUp => return Vec::new(),
        };

        let subject = format!("the {} of {}", self.kind.noun(), self.hosts.join(", "));
        let to_stuck_node = |node| {
            let reason = format!("{subject} never completed, because {node} did not {problem}");
            StuckNode { node, last_answer_ms: None, reason, cause: StuckCause::Operation }
        };
        nodes.into_iter().map(to_stuck_node).collect()
    }
}
