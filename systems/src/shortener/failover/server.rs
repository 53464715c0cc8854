//! A node's Redis server and its view of the current primary. The `primary` and `replica` modules implement the two
//! roles.

use std::collections::BTreeMap;
use std::sync::{Arc, MutexGuard};

use serde::{Deserialize, Serialize};
use tokio::sync::Notify;
use tokio::time::{Instant, sleep};

use super::store::{LogPosition, Store};
use super::{Reign, Reply, VariantConfig};
use crate::annotations::Role;
use crate::node::disk::DiskError;
use crate::node::journal::Journal;
use crate::node::lifecycle::StartReason;
use crate::node::monitor::InvariantMonitor;
use crate::node::monitor::states::StateLog;
use crate::node::{Node, NodeError, spawn};
use crate::sync::Mutex;

/// A node's Redis server. Clones share the same state.
#[derive(Clone)]
pub(super) struct Server {
    pub(super) node_id: Arc<str>,
    pub(super) peers: Vec<Arc<str>>,
    pub(super) majority_size: usize,
    pub(super) variant: VariantConfig,
    /// The factor for all timeouts. See [`crate::net::Net::timeout_scale`].
    pub(super) timeout_scale: u32,
    monitor: InvariantMonitor,
    state: Arc<Mutex<ServerState>>,
    /// Notified when log entries become durable, a replica acknowledges entries, or a new epoch begins.
    pub(super) state_changed: Arc<Notify>,
}

pub(super) struct ServerState {
    pub(super) store: Store,
    pub(super) persistent_state: Memory,
    persistent_journal: Journal<Memory>,
    /// The end of each replica's log, as last reported to the primary.
    pub(super) replica_log_ends: BTreeMap<Arc<str>, LogPosition>,
    /// The time of the last acknowledgment from each replica that is connected to this primary's stream.
    pub(super) replica_ack_times: BTreeMap<Arc<str>, Instant>,
    /// Whether this node's log is known to be a prefix of the current primary's log.
    pub(super) has_matched_primary: bool,
    /// A competing primary with a higher epoch. This node, also a primary, does not step down until their logs have
    /// been compared.
    competing_primary: Option<Reign>,
}

/// The state that a node must keep across restarts.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct Memory {
    /// The latest known epoch and its primary.
    pub(super) reign: Reign,
    /// The highest epoch in which the node has voted.
    voted: u64,
}

impl ServerState {
    /// Durably saves the persistent state. A failure is only logged.
    fn persist(&self) {
        if let Err(error) = self.persistent_journal.rewrite([&self.persistent_state]) {
            tracing::error!(
                "could not save {:?}, so it will be lost at the next restart: {error}",
                self.persistent_state
            );
        }
    }
}

impl Server {
    /// Loads the node's state from disk. An empty disk means that the cluster has just started.
    pub(super) async fn load(node: &Node, variant: VariantConfig) -> Result<Server, NodeError> {
        let (persistent_journal, saved_states) = Journal::open(&node.disk, "sentinel")?;
        let first_node = node.all_nodes().swap_remove(0);
        let initial_state =
            Memory { reign: Reign { epoch: 0, primary: first_node, settled: false, incarnation: None }, voted: 0 };

        let mut persistent_state = saved_states.into_iter().next_back().unwrap_or(initial_state);
        let may_have_shorter_log =
            variant.syncs_in_background() || node.lifecycle.start_reason() != StartReason::Ordinary;
        if may_have_shorter_log && persistent_state.reign.primary == node.id {
            let incarnation = persistent_state.reign.incarnation.get_or_insert(0);
            *incarnation = node.next_incarnation(*incarnation);
            persistent_journal.rewrite([&persistent_state])?;
        }

        let state = ServerState {
            store: Store::load(&node.disk).await?.with_state_log(node.state_log()),
            persistent_state,
            persistent_journal,
            replica_log_ends: BTreeMap::new(),
            replica_ack_times: BTreeMap::new(),
            has_matched_primary: false,
            competing_primary: None,
        };
        let server = Server {
            node_id: node.id.clone(),
            peers: node.peers.clone(),
            majority_size: node.majority(),
            variant,
            timeout_scale: node.net.timeout_scale(),
            monitor: node.board.clone(),
            state: Arc::new(Mutex::new(state)),
            state_changed: Arc::default(),
        };
        server.publish_role();
        Ok(server)
    }

    pub(super) fn state(&self) -> MutexGuard<'_, ServerState> {
        self.state.lock()
    }

    /// Returns the current epoch and its primary, which may be this node.
    pub(super) fn leadership(&self) -> Reign {
        self.state().persistent_state.reign.clone()
    }

    /// Returns the end of this node's log.
    pub(super) fn log_end(&self) -> LogPosition {
        self.state().store.log_end()
    }

    /// Returns a reply with the current primary and the end of this node's log.
    pub(super) fn status_reply(&self) -> Reply {
        Reply::At(self.leadership(), self.log_end())
    }

    /// Starts a task that syncs the log periodically, unless every reply waits for a sync.
    pub(super) fn start_background_sync(&self) {
        let Some(interval) = self.variant.fsync.background_interval() else { return };
        let journal = self.state().store.journal();
        spawn(async move {
            loop {
                sleep(interval).await;
                if let Err(error) = journal.sync().await {
                    tracing::error!("could not sync the log: {error}");
                }
            }
        });
    }

    /// Syncs the current log to disk if `fsync` requires that, and returns the position up to which it counts as durable.
    pub(super) async fn sync_log(&self) -> Result<LogPosition, DiskError> {
        let (journal, log_end) = {
            let state = self.state();
            (state.store.journal(), state.store.log_end())
        };
        if !self.variant.syncs_in_background() {
            journal.sync().await?;
        }
        self.state().store.mark_durable(log_end);
        self.state_changed.notify_waiters();
        Ok(log_end)
    }

    fn publish_role(&self) {
        let leadership = self.leadership();
        let term = Some(("epoch", leadership.epoch));
        if leadership.primary == self.node_id {
            self.monitor.record_leader(&self.node_id, leadership.epoch);
            self.monitor.report_role(&self.node_id, Role { name: "primary".into(), is_leader: true, term });
        } else {
            self.monitor.record_follower(&self.node_id);
            let name = format!("replica of {}", leadership.primary);
            self.monitor.report_role(&self.node_id, Role { name, is_leader: false, term });
        }
    }
}

/// Methods for epoch changes and elections.
impl Server {
    /// Handles a report of an epoch and its primary. This node follows a higher epoch unless it is a primary that
    /// contests the epoch.
    pub(super) fn observe_leadership(&self, leadership: Reign) {
        let is_contested = {
            let mut state = self.state();
            let current_leadership = &state.persistent_state.reign;
            // Deliberate bug in `redis-wait-longest`.
            let is_contested = self.variant.longest_log_wins
                && current_leadership.primary == self.node_id
                && leadership.primary != self.node_id
                && current_leadership.epoch < leadership.epoch
                && !leadership.settled;
            if is_contested {
                let decision = format!(
                    "learned of the newer primary {}, and asked for a new election instead of stepping down",
                    leadership.primary
                );
                StateLog::new(&self.node_id, &self.monitor).report_decision(None, decision);
                state.competing_primary = Some(leadership.clone());
            }
            is_contested
        };
        if !is_contested {
            self.follow_primary(leadership);
        }
    }

    /// Follows the given primary if it has a higher epoch or has restarted.
    pub(super) fn follow_primary(&self, leadership: Reign) {
        {
            let mut state = self.state();
            if !leadership.supersedes(&state.persistent_state.reign) {
                return;
            }
            tracing::info!("recognizes {} as the primary for epoch {}", leadership.primary, leadership.epoch);
            state.persistent_state.voted = state.persistent_state.voted.max(leadership.epoch);
            state.persistent_state.reign = leadership;
            state.persist();
            state.replica_log_ends.clear();
            state.replica_ack_times.clear();
            state.has_matched_primary = false;
            state.competing_primary = None;
        }
        self.publish_role();
        self.state_changed.notify_waiters();
    }

    /// Returns whether this node is contesting another primary.
    pub(super) fn has_competing_primary(&self) -> bool {
        self.state().competing_primary.is_some()
    }

    /// Grants a vote to the first candidate that requests it in an epoch. The vote is saved to disk before this method
    /// returns.
    pub(super) fn vote(&self, epoch: u64) -> bool {
        let mut state = self.state();
        let is_granted = epoch > state.persistent_state.voted;
        if is_granted {
            state.persistent_state.voted = epoch;
            state.persist();
        }
        is_granted
    }

    /// Picks a new epoch, votes for this node in it, and returns the epoch.
    pub(super) fn start_election(&self) -> u64 {
        let mut state = self.state();
        let competing_epoch = state.competing_primary.as_ref().map_or(0, |competitor| competitor.epoch);
        state.persistent_state.voted = state.persistent_state.voted.max(competing_epoch) + 1;
        state.persist();
        state.persistent_state.voted
    }
}
