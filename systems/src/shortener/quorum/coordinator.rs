//! The coordinator: sends a request to all replicas and awaits the replies of enough of them.

use std::sync::Arc;
use std::time::Duration;

use super::hints::Hints;
use super::replica::{LINK_VERSION_LABEL, Replica};
use super::{HandoffPolicy, Reply, Request};
use crate::net::peers::{Peers, request_all};
use crate::node::monitor::InvariantMonitor;
use crate::node::{Node, spawn};

/// How long a replica may take. A client waits a second for an answer, and a create needs two rounds.
const REPLICA_TIMEOUT: Duration = Duration::from_millis(250);

/// How often a node tries to hand off what it keeps for others.
const HANDOFF_INTERVAL: Duration = Duration::from_millis(100);

/// Fewer replicas than needed replied in time.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{replied} of {needed} replicas replied")]
pub(super) struct NoQuorumError {
    replied: usize,
    needed: usize,
}

/// A node as the one who asks the replicas, its own among them; clones are the same.
#[derive(Clone)]
pub(super) struct Coordinator {
    node_id: Arc<str>,
    all_nodes: Vec<Arc<str>>,
    peers: Peers<Request, Reply>,
    replica: Replica,
    hints: Option<Hints>,
    monitor: InvariantMonitor,
}

impl Coordinator {
    /// Asks through `peers`, and `replica` without any network.
    pub(super) fn new(
        node: &Node,
        peers: Peers<Request, Reply>,
        replica: Replica,
        hints: Option<Hints>,
    ) -> Coordinator {
        let (node_id, monitor) = (node.id.clone(), node.board.clone());
        Coordinator { node_id, all_nodes: node.all_nodes(), peers, replica, hints, monitor }
    }

    /// How many replicas there are.
    pub(super) fn replica_count(&self) -> usize {
        self.all_nodes.len()
    }

    /// Sends `request` to all replicas; returns the first `needed` replies. The others get the request all the same.
    pub(super) async fn gather(&self, request: &Request, needed: usize) -> Result<Vec<Reply>, NoQuorumError> {
        let mut reply_rx = request_all(&self.all_nodes, |owner| {
            let (coordinator, request) = (self.clone(), request.clone());
            async move { coordinator.call_replica(&owner, request).await }
        });
        let mut replies = Vec::new();
        while replies.len() < needed {
            let reply = reply_rx.recv().await;
            replies.push(reply.ok_or(NoQuorumError { replied: replies.len(), needed })?);
        }
        Ok(replies)
    }

    /// The reply of a replica, or of this node in its place; `None` if there is none.
    async fn call_replica(&self, owner: &Arc<str>, request: Request) -> Option<Reply> {
        let reply = if *owner == self.node_id {
            Some(self.replica.handle_request(request.clone()).await)
        } else {
            self.peers.request(owner, request.clone(), REPLICA_TIMEOUT).await.ok()
        };
        if let (Request::Store(records), Some(Reply::Stored)) = (&request, &reply) {
            for record in records {
                self.monitor.record_acknowledged(
                    owner,
                    LINK_VERSION_LABEL,
                    &record.code,
                    (record.held.version.time, 0),
                );
            }
        }
        match (reply, &self.hints) {
            // Deliberate bug in `quorum-sloppy`.
            (Some(Reply::Failed) | None, Some(hints)) => hints.reply_on_behalf_of(owner, request).await,
            (Some(Reply::Failed), None) => None,
            (reply, _) => reply,
        }
    }

    /// From now on, whatever this node keeps for others is sent to them.
    pub(super) fn start_handoff(&self, policy: HandoffPolicy) {
        let Some(hints) = &self.hints else { return };
        for owner in self.all_nodes.iter().filter(|owner| **owner != self.node_id) {
            let (peers, hints, owner) = (self.peers.clone(), hints.clone(), owner.clone());
            spawn(async move {
                loop {
                    tokio::time::sleep(HANDOFF_INTERVAL).await;
                    let pending_hints = hints.pending_for(&owner);
                    if pending_hints.is_empty() {
                        continue;
                    }
                    let reply = peers.request(&owner, Request::Store(pending_hints.clone()), REPLICA_TIMEOUT).await;
                    // Deliberate bug in `quorum-sloppy-forgetful`.
                    if matches!(reply, Ok(Reply::Stored)) || policy == HandoffPolicy::Once {
                        hints.mark_delivered(&owner, pending_hints);
                    }
                }
            });
        }
    }
}
