//! Loads the tables when a node starts. The node copies them from an active replica, or loads them from its own disk if
//! no other replica can be newer.
//!
//! The log records which replicas were active when the node went down. Those replicas may have newer data, and so may
//! the replicas that were active when they went down. A node waits until it has heard from all of these nodes. One of
//! the last nodes to go down then loads from disk, and all other nodes copy from it. Source: Mnesia User's Guide,
//! "Loading Tables at Startup".

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use netsplit_runtime::causes;
use tokio::time::Instant;

use super::Rule;
use super::lock_manager::LockMode;
use super::message::{Reply, Request, StartupPhase, Status, Tid};
use super::operator::split_brain_winner;
use super::replica::Replica;
use crate::annotations::Role;

/// The interval between attempts to load the tables.
const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// How long a node waits for other nodes before force-loading its tables, as with `wait_for_tables/2`.
const FORCE_LOAD_TIMEOUT: Duration = Duration::from_millis(500);

/// The location of the newest replica, from the view of a starting node.
#[derive(Clone, Debug, PartialEq, Eq)]
enum LoadSource {
    /// The node's own disk has the newest replica.
    Disk,
    /// The named node has the newest replica.
    Node(Arc<str>),
    /// The location is unknown until these nodes respond or load their tables.
    WaitFor(BTreeSet<Arc<str>>),
}

/// Locates the newest replica, based on the status of the responding nodes.
fn find_load_source(node_statuses: &BTreeMap<Arc<str>, Status>, node_id: &Arc<str>) -> LoadSource {
    let wait_for_node = |node: &Arc<str>| LoadSource::WaitFor(BTreeSet::from([node.clone()]));
    if let Some(master) = &node_statuses[node_id].master {
        match node_statuses.get(master) {
            Some(status) if status.phase == StartupPhase::Running => return LoadSource::Node(master.clone()),
            // Two nodes that name each other as master would wait forever.
            Some(status) if status.master.is_some() => {}
            _ => return wait_for_node(master),
        }
    }
    if let Some(winning_node) = split_brain_winner(node_statuses) {
        return LoadSource::Node(winning_node.clone());
    }
    let candidates = possibly_newer_nodes(node_statuses, node_id);
    let unresponsive_nodes: BTreeSet<Arc<str>> =
        candidates.iter().filter(|name| !node_statuses.contains_key(*name)).cloned().collect();
    if !unresponsive_nodes.is_empty() {
        return LoadSource::WaitFor(unresponsive_nodes);
    }
    // The last nodes to go down all considered each other active, so no other node outlived them.
    let was_last_to_go_down = |name: &&Arc<str>| {
        possibly_newer_nodes(node_statuses, name)
            .iter()
            .all(|other_node| possibly_newer_nodes(node_statuses, other_node).contains(*name))
    };
    match candidates.iter().find(was_last_to_go_down) {
        Some(last_node) if last_node != node_id => wait_for_node(last_node),
        _ => LoadSource::Disk,
    }
}

/// Returns the nodes whose replicas may be at least as new as the replica of `node`. These are the nodes that were
/// active when `node` went down and, transitively, the nodes that were active when those nodes went down.
fn possibly_newer_nodes(node_statuses: &BTreeMap<Arc<str>, Status>, node: &Arc<str>) -> BTreeSet<Arc<str>> {
    let mut visited = BTreeSet::from([node.clone()]);
    let mut stack = vec![node];
    while let Some(name) = stack.pop() {
        let active_replicas = node_statuses.get(name).into_iter().flat_map(|status| status.copies.keys());
        stack.extend(active_replicas.filter(|name| visited.insert((*name).clone())));
    }
    visited
}

impl Replica {
    /// Loads the tables, retrying until it succeeds.
    pub(super) async fn load(self) {
        let (txn_id, start_time) = (self.begin_transaction(), Instant::now());
        self.state_log().report_role(Role::starting());
        let mut last_logged_nodes = BTreeSet::new();
        while !self.is_running() {
            let is_overdue = start_time.elapsed() >= FORCE_LOAD_TIMEOUT * self.peers.timeout_scale();
            match find_load_source(&self.node_statuses(), &self.node_id) {
                LoadSource::Disk => self.load_from_disk().await,
                LoadSource::Node(node) => self.load_from(&txn_id, &node).await,
                // Trade-off in `tables-force-load`.
                LoadSource::WaitFor(awaited_nodes) if !self.config.enforces(Rule::AwaitNewestReplica) && is_overdue => {
                    tracing::warn!("force_load_table: stops waiting for the other replicas");
                    let names: Vec<&str> = awaited_nodes.iter().map(AsRef::as_ref).collect();
                    let decision = format!("stopped waiting for {} and loaded its own tables", names.join(", "));
                    self.state_log().report_decision(None, decision);
                    self.load_from_disk().await;
                }
                LoadSource::WaitFor(awaited_nodes) => {
                    if last_logged_nodes != awaited_nodes && is_overdue {
                        let names: Vec<&str> = awaited_nodes.iter().map(AsRef::as_ref).collect();
                        tracing::info!("waits for {}, which may have newer tables", names.join(", "));
                        last_logged_nodes = awaited_nodes;
                    }
                }
            }
            causes::sleep("startup timer", POLL_INTERVAL).await;
        }
        self.end_transaction(&txn_id);
    }

    async fn load_from_disk(&self) {
        self.state().active_replicas = [(self.node_id.clone(), self.incarnation)].into();
        self.persist_active_replicas().await;
        let mut state = self.state();
        state.tables.publish_all(&self.state_log());
        state.phase = StartupPhase::Running;
        self.state_log().report_role(Role::running());
        tracing::info!("loads the tables from disk");
    }

    /// Copies the tables from `node` while all active replicas are locked. Changes nothing if any replica does not
    /// grant the lock.
    async fn load_from(&self, txn_id: &Tid, node: &Arc<str>) {
        let Some(mut active_replicas) = self.state().peer_statuses.get(node).map(|status| status.copies.clone()) else {
            return;
        };
        active_replicas.remove(&self.node_id);
        let replies = self.call_each(&active_replicas, &Request::Lock(txn_id.clone(), LockMode::Load)).await;
        if replies.iter().all(|reply| matches!(reply, Some(Reply::Granted)))
            && let Some(Reply::Table(tables, source_active_replicas)) =
                self.call(node, 0, Request::SendTable(txn_id.clone())).await
            && source_active_replicas == active_replicas
        {
            let compaction_result = {
                let mut state = self.state();
                let old_tables = std::mem::replace(&mut state.tables, *tables);
                if old_tables.codes().any(|code| old_tables.link(code) != state.tables.link(code)) {
                    self.state_log().report_decision(None, format!("replaced its tables with those of {node}"));
                }
                state.tables.publish(old_tables.codes(), &self.state_log());
                state.tables.publish_all(&self.state_log());
                state.active_replicas = source_active_replicas;
                state.active_replicas.insert(self.node_id.clone(), self.incarnation);
                (state.master, state.phase) = (None, StartupPhase::Joining);
                state.lock_manager.lock(txn_id, &LockMode::Load);
                self.compact_log(&mut state).map(|()| state.active_replicas.clone())
            };
            let replicas_after_join = self.ok_or_fail_stop(compaction_result).await;
            self.call_all_active(&Request::AddActiveReplica(txn_id.clone())).await;
            if self.active_replicas().len() > 1 {
                self.persist_active_replicas().await;
                self.state().phase = StartupPhase::Running;
                self.state_log().report_role(Role::running());
                tracing::info!("loads the tables from {node}");
            } else {
                // All other nodes are down. They may restart without knowing about this replica, so it must wait for
                // them.
                let mut state = self.state();
                (state.active_replicas, state.phase) = (replicas_after_join, StartupPhase::Starting);
            }
            self.release_locks(txn_id);
        }
        self.call_each(&active_replicas, &Request::Release(txn_id.clone())).await;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the status of starting nodes. Each node is paired with the replicas that were active when it went down.
    fn starting_nodes(node_statuses: &[(&str, &str)]) -> BTreeMap<Arc<str>, Status> {
        let status = |active_replicas: &str| Status {
            incarnation: 2,
            phase: StartupPhase::Starting,
            copies: active_replicas.split(' ').map(|name| (name.into(), 1)).collect(),
            master: None,
        };
        node_statuses.iter().map(|(name, active_replicas)| ((*name).into(), status(active_replicas))).collect()
    }

    fn wait_for(names: &[&str]) -> LoadSource {
        LoadSource::WaitFor(names.iter().map(|name| (*name).into()).collect())
    }

    #[test]
    fn a_node_that_outlived_all_others_loads_its_own_disk() {
        assert_eq!(find_load_source(&starting_nodes(&[("n2", "n2")]), &"n2".into()), LoadSource::Disk);
    }

    #[test]
    fn a_node_waits_for_nodes_that_may_have_newer_data() {
        let n1 = "n1".into();
        assert_eq!(find_load_source(&starting_nodes(&[("n1", "n1 n2")]), &n1), wait_for(&["n2"]));
        assert_eq!(
            find_load_source(&starting_nodes(&[("n1", "n1 n2"), ("n2", "n2 n3")]), &n1),
            wait_for(&["n3"]),
            "n2 did not outlive n3"
        );
    }

    #[test]
    fn the_first_of_the_last_surviving_nodes_loads_from_disk() {
        let node_statuses = starting_nodes(&[("n1", "n1 n2 n3"), ("n2", "n2 n3"), ("n3", "n2 n3")]);
        let sources = ["n1", "n2", "n3"].map(|name| find_load_source(&node_statuses, &name.into()));
        assert_eq!(sources, [wait_for(&["n2"]), LoadSource::Disk, wait_for(&["n2"])], "n1 went down before them");
    }

    #[test]
    fn loads_from_an_active_replica_unless_a_master_is_set() {
        let mut node_statuses = starting_nodes(&[("n1", "n1"), ("n2", "n2"), ("n3", "n3")]);
        node_statuses.get_mut("n2").unwrap().phase = StartupPhase::Running;
        assert_eq!(find_load_source(&node_statuses, &"n1".into()), LoadSource::Node("n2".into()));
        node_statuses.get_mut("n1").unwrap().master = Some("n3".into());
        assert_eq!(find_load_source(&node_statuses, &"n1".into()), wait_for(&["n3"]));
        node_statuses.get_mut("n3").unwrap().phase = StartupPhase::Running;
        assert_eq!(find_load_source(&node_statuses, &"n1".into()), LoadSource::Node("n3".into()));
    }
}
