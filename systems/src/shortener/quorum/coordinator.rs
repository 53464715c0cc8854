//! The coordinator, which sends a request to all replicas and waits for a quorum of replies.

use std::borrow::Cow;
use std::collections::BTreeSet;
use std::ops::Deref;
use std::sync::Arc;
use std::time::Duration;

use netsplit_runtime::annotations::ProtocolStep;

use super::envelope::Envelope;
use super::hints::HintStore;
use super::message::{Reply, Request};
use super::quorums::Quorum;
use super::replica::{LINK_VERSION_LABEL, Record};
use super::server::Server;
use super::variant::{HandoffPolicy, VariantConfig};
use super::view::View;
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

/// The quorum that a request needs.
#[derive(Clone, Copy)]
pub(super) enum Access {
    Read,
    Write,
}

/// The replies that form a quorum, each with its sender, and the view under which they do.
pub(super) struct Round {
    pub(super) replies: Vec<(Arc<str>, Reply)>,
    pub(super) view: Arc<View>,
}

/// Coordinates requests to all replicas, including this node's own replica. Clones share the same state.
#[derive(Clone)]
pub(super) struct Coordinator(Arc<Shared>);

pub(super) struct Shared {
    node_id: Arc<str>,
    all_nodes: Vec<Arc<str>>,
    founders: BTreeSet<Arc<str>>,
    /// The quorums until the first resize.
    read_quorum: Quorum,
    write_quorum: Quorum,
    peers: Peers<Envelope<Request>, Envelope<Reply>>,
    server: Server,
    hints: Option<HintStore>,
    variant: VariantConfig,
    monitor: InvariantMonitor,
}

impl Deref for Coordinator {
    type Target = Shared;

    fn deref(&self) -> &Shared {
        &self.0
    }
}

impl Coordinator {
    /// Creates a coordinator that reaches remote replicas over the network and calls the local `server` directly.
    pub(super) fn new(
        node: &Node,
        server: Server,
        hints: Option<HintStore>,
        variant: VariantConfig,
        region_sizes: &[usize],
    ) -> Coordinator {
        Coordinator(Arc::new(Shared {
            node_id: node.id.clone(),
            all_nodes: node.all_nodes(),
            founders: node.lifecycle.founders().members.clone(),
            read_quorum: Quorum::new(variant.read_quorum, node, region_sizes),
            write_quorum: Quorum::new(variant.write_quorum, node, region_sizes),
            peers: Peers::new(node),
            server,
            hints,
            variant,
            monitor: node.board.clone(),
        }))
    }

    /// Returns the quorum for `access` under `view`.
    pub(super) fn quorum(&self, access: Access, view: &View) -> Cow<'_, Quorum> {
        match (&view.list, access) {
            (None, Access::Read) => Cow::Borrowed(&self.read_quorum),
            (None, Access::Write) => Cow::Borrowed(&self.write_quorum),
            (Some(list), _) => {
                // Deliberate bug in `quorum-one-list`.
                let previous = list.previous.iter().filter(|_| self.variant.needs_both_lists);
                Cow::Owned(Quorum::majorities(previous.chain([&list.members])))
            }
        }
    }

    /// Sends `request` to the replicas, and returns the first replies that form a quorum. The remaining replicas still
    /// receive the request, except that a query skips the replicas that cannot count.
    pub(super) async fn request_quorum(&self, request: &Request, access: Access) -> Result<Round, NoQuorumError> {
        loop {
            if let Some(round) = self.try_round(request, access, self.server.view.get()).await? {
                return Ok(round);
            }
            tracing::debug!("starts the round again, because the cluster has changed");
        }
    }

    /// Returns `None` if a reply shows that `view` is outdated.
    async fn try_round(
        &self,
        request: &Request,
        access: Access,
        view: Arc<View>,
    ) -> Result<Option<Round>, NoQuorumError> {
        let quorum = self.quorum(access, &view);
        let is_recipient = |node: &&Arc<str>| match (access, &view.list) {
            (Access::Write, None) => self.founders.contains(*node),
            _ => quorum.includes(node),
        };
        let recipients: Vec<Arc<str>> = self.all_nodes.iter().filter(is_recipient).cloned().collect();
        let mut reply_rx = request_all(&recipients, |replica_id| {
            let coordinator = self.clone();
            let request = Envelope { message: request.clone(), view: view.clone() };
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
            // Deliberate bug in `quorum-no-crash-vectors`.
            let has_missed_disk = self.variant.uses_crash_vectors && view.lacks_disk_of(&reply.view);
            if has_missed_disk || view.lacks_list_of(&reply.view) {
                return Ok(None);
            }
            senders.push(sender);
            authors.push(author);
            replies.push(reply);
        }
        tracing::debug!("has a quorum: {}", senders.join(", "));

        self.report_quorum(request, authors, &replies);
        let replies = senders.into_iter().zip(replies.into_iter().map(|reply| reply.message)).collect();
        Ok(Some(Round { replies, view }))
    }

    fn report_quorum(&self, request: &Request, authors: Vec<Arc<str>>, replies: &[Envelope<Reply>]) {
        match request {
            Request::Query(code) => StateLog::new(&self.node_id, &self.monitor).report_quorum_read(code, authors),
            Request::Store(records) => {
                for (author, reply) in authors.iter().zip(replies) {
                    let member = reply.view.member(author);
                    for Record { code, held } in records {
                        self.monitor.record_counted(&member, LINK_VERSION_LABEL, code, held.version.rank());
                    }
                }
            }
            Request::Restarted | Request::Copy(_) => {}
        }
    }

    /// Sends a request to one replica, with this node's view.
    pub(super) async fn request(&self, replica_id: &Arc<str>, message: Request) -> Option<Reply> {
        let reply = self.exchange(replica_id, Envelope { message, view: self.server.view.get() }).await;
        reply.map(|reply| reply.message)
    }

    /// Sends a request to one replica, and merges the view of its reply. Returns `None` if either fails.
    async fn exchange(&self, replica_id: &Arc<str>, request: Envelope<Request>) -> Option<Envelope<Reply>> {
        let reply = if *replica_id == self.node_id {
            self.server.handle(request).await
        } else {
            self.peers.request(replica_id, request, REPLICA_TIMEOUT * self.peers.timeout_scale()).await.ok()?
        };
        self.server.view.merge(&reply.view).ok()?;
        Some(reply)
    }

    /// Sends a request to one replica. If the replica fails and hints are enabled, this node keeps a hint, and in a
    /// sloppy quorum it replies on the replica's behalf. Returns the node that replied, and its reply.
    async fn call_replica(
        &self,
        replica_id: &Arc<str>,
        request: Envelope<Request>,
    ) -> Option<(Arc<str>, Envelope<Reply>)> {
        let reply = self.exchange(replica_id, request.clone()).await;
        if let Some(reply) = reply.filter(|reply| !matches!(reply.message, Reply::Failed)) {
            if let Request::Store(records) = &request.message {
                let member = reply.view.member(replica_id);
                for Record { code, held } in records {
                    self.monitor.record_acknowledged_by(&member, LINK_VERSION_LABEL, code, held.version.rank());
                }
            }
            return Some((replica_id.clone(), reply));
        }

        let message = self.hints.as_ref()?.reply_on_behalf_of(replica_id, request.message).await?;
        // Trade-off in `quorum-sloppy`.
        if !self.variant.is_sloppy {
            return None;
        }
        self.monitor.report_step(&self.node_id, ProtocolStep::StoodIn(replica_id.clone()));
        Some((self.node_id.clone(), Envelope { message, view: request.view }))
    }

    /// Starts background tasks that tell every peer of this node's restart.
    pub(super) fn announce_restart(&self) {
        for peer in self.all_nodes.iter().filter(|peer| **peer != self.node_id) {
            let coordinator = self.clone();
            let peer = peer.clone();
            spawn(async move {
                while !matches!(coordinator.request(&peer, Request::Restarted).await, Some(Reply::Noted)) {
                    tokio::time::sleep(HANDOFF_INTERVAL).await;
                }
            });
        }
    }

    /// Starts background tasks that deliver this node's hints to their owners.
    pub(super) fn start_handoff(&self, policy: HandoffPolicy) {
        let Some(hints) = &self.hints else { return };
        for owner in self.all_nodes.iter().filter(|owner| **owner != self.node_id) {
            let coordinator = self.clone();
            let hints = hints.clone();
            let owner = owner.clone();
            spawn(async move {
                loop {
                    tokio::time::sleep(HANDOFF_INTERVAL).await;
                    let pending_hints = hints.pending_for(&owner);
                    if pending_hints.is_empty() {
                        continue;
                    }
                    let reply = coordinator.request(&owner, Request::Store(pending_hints.clone())).await;
                    let is_delivered = matches!(reply, Some(Reply::Stored));
                    // Deliberate bug in `quorum-sloppy-forgetful`.
                    if is_delivered || policy == HandoffPolicy::Once {
                        hints.mark_delivered(&owner, pending_hints);
                        if !is_delivered {
                            let decision = format!("dropped the hints for {owner} after a failed delivery");
                            StateLog::new(&coordinator.node_id, &coordinator.monitor).report_decision(None, decision);
                        }
                    }
                }
            });
        }
    }
}
