//! Tracks how the nodes respond to the clients.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::Arc;

use netsplit_runtime::net::message_log::now;

use crate::plan::{Plan, to_millis};
use crate::recording::{StuckCause, StuckNode};

/// Tracks when each node last responded, and whether it failed a final read. Clones share their data.
#[derive(Clone, Default)]
pub struct ProgressTracker(Rc<RefCell<Progress>>);

#[derive(Default)]
struct Progress {
    last_response_ms: BTreeMap<Arc<str>, u64>,
    final_read_errors: BTreeMap<Arc<str>, String>,
    last_writer: Option<Arc<str>>,
    broken_connections: BTreeMap<Arc<str>, u64>,
    finished_clients: usize,
}

impl ProgressTracker {
    pub(super) fn record_response(&self, node: &Arc<str>, is_write: bool) {
        let mut progress = self.0.borrow_mut();
        progress.last_response_ms.insert(node.clone(), to_millis(now()));
        if is_write {
            progress.last_writer = Some(node.clone());
        }
    }

    pub(super) fn record_broken_connection(&self, node: &Arc<str>) {
        *self.0.borrow_mut().broken_connections.entry(node.clone()).or_default() += 1;
    }

    /// Returns how many connections from the clients to `node` have broken.
    pub(super) fn broken_connections(&self, node: &str) -> u64 {
        self.0.borrow().broken_connections.get(node).copied().unwrap_or_default()
    }

    /// Notes that a client has ended its final reads, and returns how many have.
    pub(super) fn count_finished_client(&self) -> usize {
        let mut progress = self.0.borrow_mut();
        progress.finished_clients += 1;
        progress.finished_clients
    }

    /// Returns the node that acknowledged a write most recently.
    pub fn last_writer(&self) -> Option<String> {
        self.0.borrow().last_writer.as_deref().map(str::to_owned)
    }

    /// Marks `node` as stuck after a final read has failed past its deadline. Returns `false` if the read deserves
    /// another attempt instead: its first attempt may have used a connection that died when the node restarted.
    pub fn try_abandon(&self, node: &Arc<str>, reason: String, is_retry: bool) -> bool {
        let errors = &mut self.0.borrow_mut().final_read_errors;
        if is_retry {
            errors.entry(node.clone()).or_insert(reason);
        }
        errors.contains_key(node)
    }

    /// Returns the nodes of `plan` for which a final read was abandoned.
    pub fn stuck_nodes(&self, plan: &Plan) -> Vec<StuckNode> {
        let progress = self.0.borrow();
        let to_stuck_node = |node: &String| {
            let reason = progress.final_read_errors.get(node.as_str())?.clone();
            let last_answer_ms = progress.last_response_ms.get(node.as_str()).copied();
            Some(StuckNode { node: node.clone(), last_answer_ms, reason, cause: StuckCause::FinalRead })
        };
        plan.nodes.iter().filter_map(to_stuck_node).collect()
    }
}
