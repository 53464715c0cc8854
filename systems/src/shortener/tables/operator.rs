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
use super::message::{StartupPhase, Status};
use super::replica::Replica;
use crate::node::NodeError;

/// The interval between checks for a split brain.
const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// How long a split brain must be visible before the operator restarts a node.
const RESTART_DELAY: Duration = Duration::from_secs(1);

/// Returns the running node whose replica wins a split brain.
pub(super) fn split_brain_winner(node_statuses: &BTreeMap<Arc<str>, Status>) -> Option<&Arc<str>> {
    let running_nodes = node_statuses.iter().filter(|(_, status)| status.phase == StartupPhase::Running);
    running_nodes.max_by_key(|(name, status)| (status.copies.len(), Reverse(*name))).map(|(name, _)| name)
}

/// Returns the winner if the node `node_id` is on a losing side. A split brain exists only if two running nodes have
/// dropped each other. A brief disagreement because a node has just started or crashed does not count.
fn choose_master<'n>(node_statuses: &'n BTreeMap<Arc<str>, Status>, node_id: &Arc<str>) -> Option<&'n Arc<str>> {
    let node_status = node_statuses.get(node_id)?;
    let is_partitioned_from = |(name, peer_status): (&Arc<str>, &Status)| {
        peer_status.phase == StartupPhase::Running
            && !node_status.copies.contains_key(name)
            && !peer_status.copies.contains_key(node_id)
    };
    let master = split_brain_winner(node_statuses).filter(|_| node_statuses.iter().any(is_partitioned_from))?;
    (node_statuses[master].active_nodes() != node_status.active_nodes()).then_some(master)
}

impl Replica {
    /// Runs the operator on this node. Returns an error with the reason when the node must restart.
    pub(super) async fn run_operator(&self) -> Result<Infallible, NodeError> {
        let mut pending_master: Option<(Arc<str>, Instant)> = None;
        loop {
            tokio::time::sleep(POLL_INTERVAL).await;
            let node_statuses = self.node_statuses();
            let master = if self.is_running() { choose_master(&node_statuses, &self.node_id) } else { None };
            pending_master = match (master, pending_master) {
                (Some(master), Some((previous_master, chosen_at))) if *master == previous_master => {
                    Some((previous_master, chosen_at))
                }
                (master, _) => master.map(|master| (master.clone(), Instant::now())),
            };
            if let Some((master, chosen_at)) = &pending_master
                && chosen_at.elapsed() >= RESTART_DELAY * self.peers.timeout_scale()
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
        let mut node_statuses = self.state().peer_statuses.clone();
        node_statuses.insert(self.node_id.clone(), local_status);
        node_statuses
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::shortener::tables::message::ActiveReplicas;

    /// Returns the status of running nodes. Each node is paired with the replicas that it considers active.
    fn running_nodes(node_views: &[(&str, &str)]) -> BTreeMap<Arc<str>, Status> {
        let status = |active_replicas: &str| {
            let active_replicas: ActiveReplicas = active_replicas.split(' ').map(|name| (name.into(), 1)).collect();
            Status { incarnation: 1, phase: StartupPhase::Running, copies: active_replicas, master: None }
        };
        node_views.iter().map(|(name, active_replicas)| ((*name).into(), status(active_replicas))).collect()
    }

    fn chosen_masters(node_views: &[(&str, &str)]) -> Vec<Option<String>> {
        let node_statuses = running_nodes(node_views);
        node_statuses.keys().map(|name| choose_master(&node_statuses, name).map(ToString::to_string)).collect()
    }

    #[test]
    fn the_larger_side_wins_and_ties_go_to_the_first_name() {
        let n3 = || Some("n3".to_owned());
        let node_views = [("n1", "n1 n2"), ("n2", "n1 n2"), ("n3", "n3 n4 n5"), ("n4", "n3 n4 n5"), ("n5", "n3 n4 n5")];
        assert_eq!(chosen_masters(&node_views), [n3(), n3(), None, None, None]);
        assert_eq!(chosen_masters(&[("n1", "n1"), ("n2", "n2")]), [None, Some("n1".to_owned())]);
    }

    #[test]
    fn no_node_restarts_if_all_agree_on_the_active_replicas() {
        assert_eq!(chosen_masters(&[("n1", "n1 n2"), ("n2", "n1 n2")]), [None, None]);
    }

    #[test]
    fn a_node_connected_to_both_sides_becomes_their_master() {
        let node_views = [("n1", "n1 n2"), ("n2", "n1 n2 n3"), ("n3", "n2 n3")];
        assert_eq!(chosen_masters(&node_views), [Some("n2".to_owned()), None, Some("n2".to_owned())]);
    }
}
