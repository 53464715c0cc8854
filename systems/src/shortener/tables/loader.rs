//! Loading the tables when a node starts: from a copy that is active, or from its own disk if no other can be newer.
//!
//! The log knows which copies were active when the node went down. Those may have gone on without it, and so may those that were active
//! when they went down. A node waits until it has heard of all of them, and one of the last that were alive loads its disk: all others
//! copy from it. Source: Mnesia User's Guide, "Loading Tables at Startup".

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use tokio::time::Instant;

use super::Rule;
use super::locker::Mode;
use super::message::{Phase, Reply, Request, Status, Tid};
use super::operator::winner;
use super::replica::Replica;
use crate::annotations::Role;

/// How often a node looks whether it can load its tables.
const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// How long a node that forces its tables waits for others, as with `wait_for_tables/2`.
const FORCE_LOAD_TIMEOUT: Duration = Duration::from_millis(500);

/// Where a node that starts finds the newest copy.
#[derive(Clone, Debug, PartialEq, Eq)]
enum LoadSource {
    /// On its own disk.
    Disk,
    /// At this node.
    Node(Arc<str>),
    /// That is not known before these nodes answer, or have loaded their copies.
    WaitFor(BTreeSet<Arc<str>>),
}

/// Finds the newest copy by what the nodes that answer say of themselves.
fn find_load_source(nodes: &BTreeMap<Arc<str>, Status>, node_id: &Arc<str>) -> LoadSource {
    let waits_for = |node: &Arc<str>| LoadSource::WaitFor(BTreeSet::from([node.clone()]));
    if let Some(master) = &nodes[node_id].master {
        match nodes.get(master) {
            Some(status) if status.phase == Phase::Running => return LoadSource::Node(master.clone()),
            // Two that are each other's master would wait for ever.
            Some(status) if status.master.is_some() => {}
            _ => return waits_for(master),
        }
    }
    if let Some(active) = winner(nodes) {
        return LoadSource::Node(active.clone());
    }
    let candidates = possibly_newer_nodes(nodes, node_id);
    let unresponsive: BTreeSet<Arc<str>> =
        candidates.iter().filter(|name| !nodes.contains_key(*name)).cloned().collect();
    if !unresponsive.is_empty() {
        return LoadSource::WaitFor(unresponsive);
    }
    // The last ones were active for each other; nobody outlived them.
    let is_last = |name: &&Arc<str>| {
        possibly_newer_nodes(nodes, name).iter().all(|other| possibly_newer_nodes(nodes, other).contains(*name))
    };
    match candidates.iter().find(is_last) {
        Some(last) if last != node_id => waits_for(last),
        _ => LoadSource::Disk,
    }
}

/// The nodes whose copies may be as new as that of `node`, or newer: those that were active when it went down, and in turn those that
/// were when they did.
fn possibly_newer_nodes(nodes: &BTreeMap<Arc<str>, Status>, node: &Arc<str>) -> BTreeSet<Arc<str>> {
    let mut visited = BTreeSet::from([node.clone()]);
    let mut stack = vec![node];
    while let Some(name) = stack.pop() {
        let copies = nodes.get(name).into_iter().flat_map(|status| status.copies.keys());
        stack.extend(copies.filter(|name| visited.insert((*name).clone())));
    }
    visited
}

impl Replica {
    /// Loads the tables, however long it takes.
    pub(super) async fn load(self) {
        let (tid, start_time) = (self.begin(), Instant::now());
        self.state_log().report_role(Role::starting());
        let mut last_logged = BTreeSet::new();
        while !self.is_running() {
            match find_load_source(&self.node_statuses(), &self.node_id) {
                LoadSource::Disk => self.load_from_disk().await,
                LoadSource::Node(node) => self.load_from(&tid, &node).await,
                // Deliberate bug in `tables-force-load`.
                LoadSource::WaitFor(_)
                    if !self.rules.enforces(Rule::AwaitLastCopy) && start_time.elapsed() >= FORCE_LOAD_TIMEOUT =>
                {
                    tracing::warn!("force_load_table: stops waiting for the other replicas");
                    self.load_from_disk().await;
                }
                LoadSource::WaitFor(awaited_nodes) => {
                    if last_logged != awaited_nodes && start_time.elapsed() >= FORCE_LOAD_TIMEOUT {
                        let names: Vec<&str> = awaited_nodes.iter().map(AsRef::as_ref).collect();
                        tracing::info!("waits for {}, which may have newer tables", names.join(", "));
                        last_logged = awaited_nodes;
                    }
                }
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
        self.end(&tid);
    }

    async fn load_from_disk(&self) {
        self.state().copies = [(self.node_id.clone(), self.incarnation)].into();
        self.persist_active_replicas().await;
        let mut state = self.state();
        state.tables.publish_all(&self.state_log());
        state.phase = Phase::Running;
        self.state_log().report_role(Role::running());
        tracing::info!("loads the tables from disk");
    }

    /// Copies the tables while all active copies stand still; nothing has changed if one of them does not.
    async fn load_from(&self, tid: &Tid, node: &Arc<str>) {
        let Some(mut copies) = self.state().peer_statuses.get(node).map(|status| status.copies.clone()) else { return };
        copies.remove(&self.node_id);
        let replies = self.call_each(&copies, &Request::Lock(tid.clone(), Mode::Load)).await;
        if replies.iter().all(|reply| matches!(reply, Some(Reply::Granted)))
            && let Some(Reply::Table(tables, active)) = self.call(node, 0, Request::SendTable(tid.clone())).await
            && active == copies
        {
            let joined_copies = {
                let mut state = self.state();
                state.tables = *tables;
                state.tables.publish_all(&self.state_log());
                state.copies = active;
                state.copies.insert(self.node_id.clone(), self.incarnation);
                (state.master, state.phase) = (None, Phase::Joining);
                state.locker.lock(tid, &Mode::Load);
                self.dump(&mut state).map(|()| state.copies.clone())
            };
            let joined_copies = self.ok_or_fail_stop(joined_copies).await;
            self.call_all_active(&Request::AddActiveReplica(tid.clone())).await;
            if self.active_replicas().len() > 1 {
                self.persist_active_replicas().await;
                self.state().phase = Phase::Running;
                self.state_log().report_role(Role::running());
                tracing::info!("loads the tables from {node}");
            } else {
                // All others are gone. They may start again and know nothing of this copy: it waits for them.
                let mut state = self.state();
                (state.copies, state.phase) = (joined_copies, Phase::Starting);
            }
            self.release(tid);
        }
        self.call_each(&copies, &Request::Release(tid.clone())).await;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Nodes that start, each with the names of the copies that were active when it went down.
    fn starting_nodes(nodes: &[(&str, &str)]) -> BTreeMap<Arc<str>, Status> {
        let status = |copies: &str| Status {
            incarnation: 2,
            phase: Phase::Starting,
            copies: copies.split(' ').map(|name| (name.into(), 1)).collect(),
            master: None,
        };
        nodes.iter().map(|(name, copies)| ((*name).into(), status(copies))).collect()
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
        let nodes = starting_nodes(&[("n1", "n1 n2 n3"), ("n2", "n2 n3"), ("n3", "n2 n3")]);
        let sources = ["n1", "n2", "n3"].map(|name| find_load_source(&nodes, &name.into()));
        assert_eq!(sources, [wait_for(&["n2"]), LoadSource::Disk, wait_for(&["n2"])], "n1 went down before them");
    }

    #[test]
    fn loads_from_an_active_replica_unless_a_master_is_set() {
        let mut nodes = starting_nodes(&[("n1", "n1"), ("n2", "n2"), ("n3", "n3")]);
        nodes.get_mut("n2").unwrap().phase = Phase::Running;
        assert_eq!(find_load_source(&nodes, &"n1".into()), LoadSource::Node("n2".into()));
        nodes.get_mut("n1").unwrap().master = Some("n3".into());
        assert_eq!(find_load_source(&nodes, &"n1".into()), wait_for(&["n3"]));
        nodes.get_mut("n3").unwrap().phase = Phase::Running;
        assert_eq!(find_load_source(&nodes, &"n1".into()), LoadSource::Node("n3".into()));
    }
}
