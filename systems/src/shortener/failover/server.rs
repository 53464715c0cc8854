//! A node's Redis, and whom it follows: what it does as a primary and as a replica stands in files of their own.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard};

use serde::{Deserialize, Serialize};
use tokio::sync::Notify;

use super::store::{LogPosition, Store};
use super::{Reign, Reply, Variant};
use crate::annotations::Role;
use crate::node::disk::DiskError;
use crate::node::journal::Journal;
use crate::node::monitor::InvariantMonitor;
use crate::node::monitor::states::StateLog;
use crate::node::{Node, NodeError};

/// A node's Redis; clones are the same.
#[derive(Clone)]
pub(super) struct Server {
    pub(super) node_id: Arc<str>,
    pub(super) peers: Vec<Arc<str>>,
    pub(super) majority: usize,
    pub(super) variant: Variant,
    monitor: InvariantMonitor,
    state: Arc<Mutex<State>>,
    /// Something durable was added to the log, a replica acknowledged, or another reign began.
    pub(super) state_changed: Arc<Notify>,
}

pub(super) struct State {
    pub(super) store: Store,
    pub(super) persistent: Memory,
    persistent_journal: Journal<Memory>,
    /// Where each replica's log ends, as far as the primary knows.
    pub(super) replicas: BTreeMap<Arc<str>, LogPosition>,
    /// The epoch whose primary's log this one is known to be a beginning of.
    pub(super) matched_epoch: Option<u64>,
    /// A primary of a higher epoch that this one, a primary too, does not give way to before their logs were compared.
    rival: Option<Reign>,
}

/// What a node must not forget.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct Memory {
    pub(super) reign: Reign,
    /// The highest epoch in which it has voted.
    voted: u64,
}

impl State {
    /// Durable when it returns.
    fn persist(&self) {
        if let Err(error) = self.persistent_journal.rewrite([&self.persistent]) {
            tracing::error!("could not save {:?}, so it will be lost at the next restart: {error}", self.persistent);
        }
    }
}

impl Server {
    /// Loads what the node's disk holds; an empty disk is that of a node whose cluster has just begun.
    pub(super) async fn load(node: &Node, variant: Variant) -> Result<Server, NodeError> {
        let (persistent_journal, saved_states) = Journal::open(&node.disk, "sentinel")?;
        let first_node = node.all_nodes().swap_remove(0);
        let initial_state = Memory { reign: Reign { epoch: 0, primary: first_node, settled: false }, voted: 0 };
        let state = State {
            store: Store::load(&node.disk).await?.with_state_log(StateLog::new(&node.id, &node.board)),
            persistent: saved_states.into_iter().next_back().unwrap_or(initial_state),
            persistent_journal,
            replicas: BTreeMap::new(),
            matched_epoch: None,
            rival: None,
        };
        let server = Server {
            node_id: node.id.clone(),
            peers: node.peers.clone(),
            majority: node.majority(),
            variant,
            monitor: node.board.clone(),
            state: Arc::new(Mutex::new(state)),
            state_changed: Arc::default(),
        };
        server.publish_role();
        Ok(server)
    }

    pub(super) fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().expect("the mutex is not poisoned")
    }

    /// Whom this node follows, itself if it is the primary.
    pub(super) fn leadership(&self) -> Reign {
        self.state().persistent.reign.clone()
    }

    /// Where this node's log ends.
    pub(super) fn log_end(&self) -> LogPosition {
        self.state().store.end()
    }

    /// Both, as a reply.
    pub(super) fn status_reply(&self) -> Reply {
        Reply::At(self.leadership(), self.log_end())
    }

    /// Makes the log durable as it is now; returns its end.
    pub(super) async fn sync_log(&self) -> Result<LogPosition, DiskError> {
        let (journal, end) = {
            let state = self.state();
            (state.store.journal(), state.store.end())
        };
        journal.sync().await?;
        self.state().store.mark_durable(end);
        self.state_changed.notify_waiters();
        Ok(end)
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

/// Reigns.
impl Server {
    /// Hears of a reign: a higher epoch is followed, unless a primary contests it.
    pub(super) fn observe_leadership(&self, leadership: Reign) {
        let contested = {
            let mut state = self.state();
            let current = &state.persistent.reign;
            // Deliberate bug in `redis-wait-longest`.
            let contested = self.variant.longest_log_wins
                && current.primary == self.node_id
                && leadership.primary != self.node_id
                && current.epoch < leadership.epoch
                && !leadership.settled;
            if contested {
                state.rival = Some(leadership.clone());
            }
            contested
        };
        if !contested {
            self.follow(leadership);
        }
    }

    /// Follows a reign of a higher epoch than the present one.
    pub(super) fn follow(&self, leadership: Reign) {
        {
            let mut state = self.state();
            if leadership.epoch <= state.persistent.reign.epoch {
                return;
            }
            tracing::info!("recognizes {} as the primary for epoch {}", leadership.primary, leadership.epoch);
            state.persistent.voted = state.persistent.voted.max(leadership.epoch);
            state.persistent.reign = leadership;
            state.persist();
            state.replicas.clear();
            state.rival = None;
        }
        self.publish_role();
        self.state_changed.notify_waiters();
    }

    /// Whether this node met a primary that it does not give way to.
    pub(super) fn has_rival(&self) -> bool {
        self.state().rival.is_some()
    }

    /// Votes for whoever asks first in an epoch; durable when it returns.
    pub(super) fn vote(&self, epoch: u64) -> bool {
        let mut state = self.state();
        let is_granted = epoch > state.persistent.voted;
        if is_granted {
            state.persistent.voted = epoch;
            state.persist();
        }
        is_granted
    }

    /// A new epoch, in which this node has voted for itself.
    pub(super) fn start_election(&self) -> u64 {
        let mut state = self.state();
        let rival_epoch = state.rival.as_ref().map_or(0, |rival| rival.epoch);
        state.persistent.voted = state.persistent.voted.max(rival_epoch) + 1;
        state.persist();
        state.persistent.voted
    }
}
