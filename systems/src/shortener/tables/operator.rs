//! A simulated operator that resolves a split brain. Mnesia does not merge tables, so a person must choose the replica
//! to keep (`set_master_nodes`).
//!
//! The operator follows a simple rule, like `autoheal` in `RabbitMQ`. The replica with the most nodes on its side wins,
//! and ties go to the node whose name sorts first. One second after the nodes reconnect, every node on a losing side
//! restarts and loads the winning replica. Writes that only a losing side had are lost, even if they were acknowledged.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;

use tokio::time::Instant;

use super::log::Entry;
use super::message::{Phase, Status};
use super::replica::Replica;
use crate::node::NodeError;

/// The interval between checks for a split brain.
const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// How long a split brain must be visible before the operator restarts a node.
const RESTART_DELAY: Duration = Duration::from_secs(1);

/// Returns the running node whose replica wins a split brain.
pub(super) fn winner(nodes: &BTreeMap<Arc<str>, Status>) -> Option<&Arc<str>> {
    let running = nodes.iter().filter(|(_, status)| status.phase == Phase::Running);
    running.max_by_key(|(name, status)| (status.copies.len(), Reverse(*name))).map(|(name, _)| name)
}

/// Returns the winner if the node `node_id` is on a losing side. A split brain exists only if two running nodes have
/// dropped each other. A brief disagreement because a node has just started or crashed does not count.
fn choose_master<'n>(nodes: &'n BTreeMap<Arc<str>, Status>, node_id: &Arc<str>) -> Option<&'n Arc<str>> {
    let node_status = nodes.get(node_id)?;
    let is_partitioned_from = |(name, peer_status): (&Arc<str>, &Status)| {
        peer_status.phase == Phase::Running
            && !node_status.copies.contains_key(name)
            && !peer_status.copies.contains_key(node_id)
    };
    let master = winner(nodes).filter(|_| nodes.iter().any(is_partitioned_from))?;
    (nodes[master].active_nodes() != node_status.active_nodes()).then_some(master)
}

impl Replica {
    /// Runs the operator on this node. Returns an error with the reason when the node must restart.
    pub(super) async fn run_operator(&self) -> Result<Infallible, NodeError> {
        let mut pending_master: Option<(Arc<str>, Instant)> = None;
        loop {
            tokio::time::sleep(POLL_INTERVAL).await;
            let nodes = self.node_statuses();
            let master = if self.is_running() { choose_master(&nodes, &self.node_id) } else { None };
            pending_master = match (master, pending_master) {
                (Some(master), Some((previous_master, since))) if *master == previous_master => {
                    Some((previous_master, since))
                }
                (master, _) => master.map(|master| (master.clone(), Instant::now())),
            };
            if let Some((master, since)) = &pending_master
                && since.elapsed() >= RESTART_DELAY
            {
                let append_result = self.append_to_log(&mut self.state(), &Entry::Master(master.clone()));
                append_result?;
                self.sync().await?;
                tracing::warn!("set_master_nodes: {master}; discards its local tables and restarts");
                return Err(format!("the operator restarts it to load the tables of {master}").into());
            }
        }
    }

    /// Returns the status of all responding nodes, including this node.
    pub(super) fn node_statuses(&self) -> BTreeMap<Arc<str>, Status> {
        let local_status = self.status();
        let mut nodes = self.state().peer_statuses.clone();
        nodes.insert(self.node_id.clone(), local_status);
        nodes
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::shortener::tables::message::ActiveReplicas;

    /// Returns the status of running nodes. Each node is paired with the replicas that it considers active.
    fn running_nodes(sides: &[(&str, &str)]) -> BTreeMap<Arc<str>, Status> {
        let status = |copies: &str| {
            let copies: ActiveReplicas = copies.split(' ').map(|name| (name.into(), 1)).collect();
            Status { incarnation: 1, phase: Phase::Running, copies, master: None }
        };
        sides.iter().map(|(name, copies)| ((*name).into(), status(copies))).collect()
    }

    fn masters(sides: &[(&str, &str)]) -> Vec<Option<String>> {
        let nodes = running_nodes(sides);
        nodes.keys().map(|name| choose_master(&nodes, name).map(ToString::to_string)).collect()
    }

    #[test]
    fn the_larger_side_wins_and_ties_go_to_the_first_name() {
        let n3 = || Some("n3".to_owned());
        let sides = [("n1", "n1 n2"), ("n2", "n1 n2"), ("n3", "n3 n4 n5"), ("n4", "n3 n4 n5"), ("n5", "n3 n4 n5")];
        assert_eq!(masters(&sides), [n3(), n3(), None, None, None]);
        assert_eq!(masters(&[("n1", "n1"), ("n2", "n2")]), [None, Some("n1".to_owned())]);
    }

    #[test]
    fn no_node_restarts_if_all_agree_on_the_active_replicas() {
        assert_eq!(masters(&[("n1", "n1 n2"), ("n2", "n1 n2")]), [None, None]);
    }

    #[test]
    fn a_node_between_two_sides_keeps_its_copy_and_both_sides_load_it() {
        let sides = [("n1", "n1 n2"), ("n2", "n1 n2 n3"), ("n3", "n2 n3")];
        assert_eq!(masters(&sides), [Some("n2".to_owned()), None, Some("n2".to_owned())]);
    }
}
