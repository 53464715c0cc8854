//! The coordinator, which sends a request to all replicas and waits for a quorum of replies.

use std::sync::Arc;
use std::time::Duration;

use netsplit_runtime::annotations::ProtocolStep;

use super::hints::HintStore;
use super::message::{Reply, Request};
use super::quorums::Quorum;
use super::replica::{LINK_VERSION_LABEL, Replica};
use super::variant::HandoffPolicy;
use crate::annotations::failures::FailureReason;
use crate::net::peers::{Peers, request_all};
use crate::node::monitor::InvariantMonitor;
use crate::node::monitor::states::StateLog;
use crate::node::{Node, spawn};

/// The timeout for a replica's reply. A client times out after one second, and a create needs two rounds.
const REPLICA_TIMEOUT: Duration = Duration::from_millis(250);

/// The interval between attempts to hand off hints.
const HANDOFF_INTERVAL: Duration = Duration::from_millis(100);

/// The error for a request that did not get enough replies in time.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{replied} of {needed} replicas replied")]
pub(super) struct NoQuorumError {
    /// The number of replies that count toward the quorum.
    replied: usize,
    /// The quorum size.
    needed: usize,
}

impl NoQuorumError {
    /// Returns the text that the client receives.
    pub(super) fn to_text(self) -> String {
        FailureReason::MissedQuorum { replied: self.replied, needed: self.needed }.sent_as(self.to_string())
    }
}

/// Coordinates requests to all replicas, including this node's own replica. Clones share the same state.
#[derive(Clone)]
pub(super) struct Coordinator {
    node_id: Arc<str>,
    all_nodes: Vec<Arc<str>>,
    peers: Peers<Request, Reply>,
    replica: Replica,
    hints: Option<HintStore>,
    /// Whether a hint counts as a reply.
    is_sloppy: bool,
    monitor: InvariantMonitor,
}

impl Coordinator {
    /// Creates a coordinator that reaches remote replicas over the network and calls the local `replica` directly.
    pub(super) fn new(node: &Node, replica: Replica, hints: Option<HintStore>, is_sloppy: bool) -> Coordinator {
        Coordinator {
            node_id: node.id.clone(),
            all_nodes: node.all_nodes(),
            peers: Peers::new(node),
            replica,
            hints,
            is_sloppy,
            monitor: node.board.clone(),
        }
    }

    /// Sends `request` to the replicas, and returns the first replies that form a quorum, each with its sender. The
    /// remaining replicas still receive the request, except that a query skips the replicas that cannot count.
    pub(super) async fn request_quorum(
        &self,
        request: &Request,
        quorum: &Quorum,
    ) -> Result<Vec<(Arc<str>, Reply)>, NoQuorumError> {
        let is_recipient = |replica_id: &&Arc<str>| matches!(request, Request::Store(_)) || quorum.includes(replica_id);
        let recipients: Vec<Arc<str>> = self.all_nodes.iter().filter(is_recipient).cloned().collect();
        let mut reply_rx = request_all(&recipients, |replica_id| {
            let (coordinator, request) = (self.clone(), request.clone());
            async move { coordinator.call_replica(&replica_id, request).await.map(|reply| (replica_id, reply)) }
        });

        let mut senders = Vec::new();
        let mut authors = Vec::new();
        let mut replies = Vec::new();
        while !quorum.is_met_by(&senders) {
            let Some((sender, (author, reply))) = reply_rx.recv().await else {
                let error = NoQuorumError { replied: quorum.count(&senders), needed: quorum.size() };
                tracing::debug!("has no quorum: {error}");
                return Err(error);
            };
            senders.push(sender);
            authors.push(author);
            replies.push(reply);
        }
        tracing::debug!("has a quorum: {}", senders.join(", "));

        if let Request::Query(code) = request {
            StateLog::new(&self.node_id, &self.monitor).report_quorum_read(code, authors);
        }
        Ok(senders.into_iter().zip(replies).collect())
    }

    /// Sends a request to one replica. If the replica fails and hints are enabled, this node keeps a hint, and in a
    /// sloppy quorum it replies on the replica's behalf. Returns the node that replied, and its reply.
    async fn call_replica(&self, replica_id: &Arc<str>, request: Request) -> Option<(Arc<str>, Reply)> {
        let reply = if *replica_id == self.node_id {
            Some(self.replica.handle_request(request.clone()).await)
        } else {
            self.peers.request(replica_id, request.clone(), REPLICA_TIMEOUT * self.peers.timeout_scale()).await.ok()
        };
        if let (Request::Store(records), Some(Reply::Stored)) = (&request, &reply) {
            for record in records {
                self.monitor.record_acknowledged(
                    replica_id,
                    LINK_VERSION_LABEL,
                    &record.code,
                    (record.held.version.time, 0),
                );
            }
        }
        match (reply, &self.hints) {
            (Some(Reply::Failed) | None, Some(hints)) if !self.is_sloppy => {
                hints.reply_on_behalf_of(replica_id, request).await;
                None
            }
            // Trade-off in `quorum-sloppy`.
            (Some(Reply::Failed) | None, Some(hints)) => {
                let reply = hints.reply_on_behalf_of(replica_id, request).await?;
                self.monitor.report_step(&self.node_id, ProtocolStep::StoodIn(replica_id.clone()));
                Some((self.node_id.clone(), reply))
            }
            (Some(Reply::Failed), None) => None,
            (reply, _) => Some((replica_id.clone(), reply?)),
        }
    }

    /// Starts background tasks that tell every peer of this node's restart.
    pub(super) fn announce_restart(&self) {
        for peer in self.all_nodes.iter().filter(|peer| **peer != self.node_id) {
            let (peers, peer) = (self.peers.clone(), peer.clone());
            spawn(async move {
                while peers.request(&peer, Request::Restarted, REPLICA_TIMEOUT * peers.timeout_scale()).await.is_err() {
                    tokio::time::sleep(HANDOFF_INTERVAL).await;
                }
            });
        }
    }

    /// Starts background tasks that deliver this node's hints to their owners.
    pub(super) fn start_handoff(&self, policy: HandoffPolicy) {
        let Some(hints) = &self.hints else { return };
        for owner in self.all_nodes.iter().filter(|owner| **owner != self.node_id) {
            let (peers, hints, owner) = (self.peers.clone(), hints.clone(), owner.clone());
            let (node_id, monitor) = (self.node_id.clone(), self.monitor.clone());
            spawn(async move {
                loop {
                    tokio::time::sleep(HANDOFF_INTERVAL).await;
                    let pending_hints = hints.pending_for(&owner);
                    if pending_hints.is_empty() {
                        continue;
                    }
                    let reply = peers
                        .request(&owner, Request::Store(pending_hints.clone()), REPLICA_TIMEOUT * peers.timeout_scale())
                        .await;
                    let is_delivered = matches!(reply, Ok(Reply::Stored));
                    // Deliberate bug in `quorum-sloppy-forgetful`.
                    if is_delivered || policy == HandoffPolicy::Once {
                        hints.mark_delivered(&owner, pending_hints);
                        if !is_delivered {
                            let decision = format!("dropped the hints for {owner} after a failed delivery");
                            StateLog::new(&node_id, &monitor).report_decision(None, decision);
                        }
                    }
                }
            });
        }
    }
}
