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
const LOOK: Duration = Duration::from_millis(50);

/// How long a node that forces its tables waits for others, as with `wait_for_tables/2`.
const FORCED_AFTER: Duration = Duration::from_millis(500);

/// Where a node that starts finds the newest copy.
#[derive(Clone, Debug, PartialEq, Eq)]
enum Source {
    /// On its own disk.
    Disk,
    /// At this node.
    Node(Arc<str>),
    /// That is not known before these nodes answer, or have loaded their copies.
    Waits(BTreeSet<Arc<str>>),
}

/// Finds the newest copy by what the nodes that answer say of themselves.
fn source(nodes: &BTreeMap<Arc<str>, Status>, me: &Arc<str>) -> Source {
    let waits_for = |node: &Arc<str>| Source::Waits(BTreeSet::from([node.clone()]));
    if let Some(master) = &nodes[me].master {
        match nodes.get(master) {
            Some(status) if status.phase == Phase::Running => return Source::Node(master.clone()),
            // Two that are each other's master would wait for ever.
            Some(status) if status.master.is_some() => {}
            _ => return waits_for(master),
        }
    }
    if let Some(active) = winner(nodes) {
        return Source::Node(active.clone());
    }
    let may_be_newer = newer(nodes, me);
    let silent: BTreeSet<Arc<str>> = may_be_newer.iter().filter(|name| !nodes.contains_key(*name)).cloned().collect();
    if !silent.is_empty() {
        return Source::Waits(silent);
    }
    // The last ones were active for each other; nobody outlived them.
    let is_last = |name: &&Arc<str>| newer(nodes, name).iter().all(|other| newer(nodes, other).contains(*name));
    match may_be_newer.iter().find(is_last) {
        Some(last) if last != me => waits_for(last),
        _ => Source::Disk,
    }
}

/// The nodes whose copies may be as new as that of `node`, or newer: those that were active when it went down, and in turn those that
/// were when they did.
fn newer(nodes: &BTreeMap<Arc<str>, Status>, node: &Arc<str>) -> BTreeSet<Arc<str>> {
    let mut found = BTreeSet::from([node.clone()]);
    let mut next = vec![node];
    while let Some(name) = next.pop() {
        let copies = nodes.get(name).into_iter().flat_map(|status| status.copies.keys());
        next.extend(copies.filter(|name| found.insert((*name).clone())));
    }
    found
}

impl Replica {
    /// Loads the tables, however long it takes.
    pub(super) async fn load(self) {
        let (tid, started) = (self.begin(), Instant::now());
        self.states().role(Role::starting());
        let mut notified = BTreeSet::new();
        while !self.is_running() {
            match source(&self.nodes(), &self.me) {
                Source::Disk => self.load_from_disk().await,
                Source::Node(node) => self.load_from(&tid, &node).await,
                // Deliberate bug in `tables-force-load`.
                Source::Waits(_) if !self.rules.keep(Rule::AwaitLastCopy) && started.elapsed() >= FORCED_AFTER => {
                    tracing::warn!("force_load_table: stops waiting for the other replicas");
                    self.load_from_disk().await;
                }
                Source::Waits(others) => {
                    if notified != others && started.elapsed() >= FORCED_AFTER {
                        let names: Vec<&str> = others.iter().map(AsRef::as_ref).collect();
                        tracing::info!("waits for {}, which may have newer tables", names.join(", "));
                        notified = others;
                    }
                }
            }
            tokio::time::sleep(LOOK).await;
        }
        self.end(&tid);
    }

    async fn load_from_disk(&self) {
        self.state().copies = [(self.me.clone(), self.incarnation)].into();
        self.note_active().await;
        let mut state = self.state();
        state.tables.show_all(&self.states());
        state.phase = Phase::Running;
        self.states().role(Role::running());
        tracing::info!("loads the tables from disk");
    }

    /// Copies the tables while all active copies stand still; nothing has changed if one of them does not.
    async fn load_from(&self, tid: &Tid, node: &Arc<str>) {
        let Some(mut copies) = self.state().heard.get(node).map(|status| status.copies.clone()) else { return };
        copies.remove(&self.me);
        let replies = self.ask_each(&copies, &Request::Lock(tid.clone(), Mode::Load)).await;
        if replies.iter().all(|reply| matches!(reply, Some(Reply::Granted)))
            && let Some(Reply::Table(tables, active)) = self.ask(node, 0, Request::SendTable(tid.clone())).await
            && active == copies
        {
            let joined = {
                let mut state = self.state();
                state.tables = *tables;
                state.tables.show_all(&self.states());
                state.copies = active;
                state.copies.insert(self.me.clone(), self.incarnation);
                (state.master, state.phase) = (None, Phase::Joining);
                state.locker.lock(tid, &Mode::Load);
                self.dump(&mut state).map(|()| state.copies.clone())
            };
            let joined = self.checked(joined).await;
            self.ask_all(&Request::AddActiveReplica(tid.clone())).await;
            if self.copies().len() > 1 {
                self.note_active().await;
                self.state().phase = Phase::Running;
                self.states().role(Role::running());
                tracing::info!("loads the tables from {node}");
            } else {
                // All others are gone. They may start again and know nothing of this copy: it waits for them.
                let mut state = self.state();
                (state.copies, state.phase) = (joined, Phase::Starting);
            }
            self.release(tid);
        }
        self.ask_each(&copies, &Request::Release(tid.clone())).await;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Nodes that start, each with the names of the copies that were active when it went down.
    fn starting(nodes: &[(&str, &str)]) -> BTreeMap<Arc<str>, Status> {
        let status = |copies: &str| Status {
            incarnation: 2,
            phase: Phase::Starting,
            copies: copies.split(' ').map(|name| (name.into(), 1)).collect(),
            master: None,
        };
        nodes.iter().map(|(name, copies)| ((*name).into(), status(copies))).collect()
    }

    fn waits(names: &[&str]) -> Source {
        Source::Waits(names.iter().map(|name| (*name).into()).collect())
    }

    #[test]
    fn a_node_that_outlived_all_others_loads_its_own_disk() {
        assert_eq!(source(&starting(&[("n2", "n2")]), &"n2".into()), Source::Disk);
    }

    #[test]
    fn a_node_waits_for_those_that_may_have_gone_on_without_it() {
        let n1 = "n1".into();
        assert_eq!(source(&starting(&[("n1", "n1 n2")]), &n1), waits(&["n2"]));
        assert_eq!(
            source(&starting(&[("n1", "n1 n2"), ("n2", "n2 n3")]), &n1),
            waits(&["n3"]),
            "n2 did not outlive n3"
        );
    }

    #[test]
    fn of_those_that_went_down_last_the_first_loads_its_disk() {
        let nodes = starting(&[("n1", "n1 n2 n3"), ("n2", "n2 n3"), ("n3", "n2 n3")]);
        let found = ["n1", "n2", "n3"].map(|name| source(&nodes, &name.into()));
        assert_eq!(found, [waits(&["n2"]), Source::Disk, waits(&["n2"])], "n1 went down before them");
    }

    #[test]
    fn an_active_copy_is_always_the_newest_unless_an_operator_named_another() {
        let mut nodes = starting(&[("n1", "n1"), ("n2", "n2"), ("n3", "n3")]);
        nodes.get_mut("n2").unwrap().phase = Phase::Running;
        assert_eq!(source(&nodes, &"n1".into()), Source::Node("n2".into()));
        nodes.get_mut("n1").unwrap().master = Some("n3".into());
        assert_eq!(source(&nodes, &"n1".into()), waits(&["n3"]));
        nodes.get_mut("n3").unwrap().phase = Phase::Running;
        assert_eq!(source(&nodes, &"n1".into()), Source::Node("n3".into()));
    }
}
