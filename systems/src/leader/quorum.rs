//! Asks all voters, this node's own among them, and awaits the yes of a majority.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use super::voter::{Checkpoint, Voter};
use super::{Act, Reply, Request};
use crate::net::peers::{Peers, request_all};
use crate::node::Node;
use crate::node::monitor::InvariantMonitor;

/// How long a voter may take.
const VOTER_TIMEOUT: Duration = Duration::from_millis(250);

/// How long the leader may take to act for another node's client; a client waits a second.
const FORWARD_TIMEOUT: Duration = Duration::from_millis(700);

/// What others rely on that a voter remembers, as the monitor names it.
pub(super) const PROMISED_TOKEN_LABEL: &str = "promise to reject older fencing tokens";
pub(super) const CHECKPOINT_LABEL: &str = "last job number";

/// Why there was no majority.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub(super) enum QuorumError {
    /// A voter that was needed knows of a higher token, or that the lease is another's.
    #[error("another node leads, or may lead")]
    Refused,
    /// Too few answered.
    #[error("no majority answered")]
    TooFewResponses,
}

/// The voters; clones are the same.
#[derive(Clone, Debug)]
pub(super) struct Quorum {
    pub(super) node_id: Arc<str>,
    voter_ids: Vec<Arc<str>>,
    pub(super) majority: usize,
    peers: Peers<Request, Reply>,
    pub(super) voter: Voter,
    /// The highest token that a voter refused for.
    highest_remote_token: Arc<AtomicU64>,
    monitor: InvariantMonitor,
}

impl Quorum {
    pub(super) fn new(node: &Node, peers: Peers<Request, Reply>, voter: Voter) -> Quorum {
        let (voter_ids, majority) = (node.all_nodes(), node.majority());
        let (node_id, monitor) = (node.id.clone(), node.board.clone());
        Quorum { node_id, voter_ids, majority, peers, voter, highest_remote_token: Arc::default(), monitor }
    }

    /// The highest token that this node has heard of.
    pub(super) fn highest_token(&self) -> u64 {
        self.voter.promised_token().max(self.highest_remote_token.load(Ordering::Relaxed))
    }

    /// Asks all, and awaits a majority that agrees. Returns the latest checkpoint among its answers, if they hold any.
    /// Who refuses may be outvoted.
    pub(super) async fn request_majority(&self, request: &Request) -> Result<Checkpoint, QuorumError> {
        let mut replies = request_all(&self.voter_ids, |voter| {
            let (quorum, request) = (self.clone(), request.clone());
            async move { quorum.send_to_voter(&voter, request).await }
        });
        let (mut ack_count, mut latest, mut error) = (0, Checkpoint::default(), QuorumError::TooFewResponses);
        while ack_count < self.majority {
            match replies.recv().await {
                Some(Reply::Granted | Reply::Stored) => ack_count += 1,
                Some(Reply::Loaded(checkpoint)) => {
                    ack_count += 1;
                    latest = latest.max(checkpoint);
                }
                Some(Reply::Refused { .. }) => error = QuorumError::Refused,
                Some(Reply::Failed | Reply::Acted(_) | Reply::NotActed(_)) => {}
                None => return Err(error),
            }
        }
        Ok(latest)
    }

    /// Asks one voter; `None` if it does not answer in time.
    async fn send_to_voter(&self, voter: &Arc<str>, request: Request) -> Option<Reply> {
        if *voter == self.node_id {
            let reply = self.voter.handle_request(voter, &request).await;
            self.report_to_monitor(voter, &request, &reply);
            return Some(reply);
        }
        let reply = self.peers.request(voter, request.clone(), VOTER_TIMEOUT).await.ok()?;
        if let Reply::Refused { promised } = reply {
            self.highest_remote_token.fetch_max(promised, Ordering::Relaxed);
        }
        self.report_to_monitor(voter, &request, &reply);
        Some(reply)
    }

    /// Says what a voter promised: a token to one candidate, and what must be on its disk then.
    fn report_to_monitor(&self, voter: &Arc<str>, request: &Request, reply: &Reply) {
        match (request, reply) {
            (Request::Lease { token }, Reply::Granted) => {
                self.monitor.record_vote(voter, *token, &self.node_id);
                self.monitor.record_acknowledged(voter, PROMISED_TOKEN_LABEL, "", (*token, 0));
            }
            (Request::Store(checkpoint), Reply::Stored) => {
                self.monitor.record_acknowledged(voter, CHECKPOINT_LABEL, "", (checkpoint.token, checkpoint.number));
            }
            _ => {}
        }
    }

    /// Has the leader act; an `Err` says why it did not.
    pub(super) async fn forward(&self, leader: &Arc<str>) -> Result<Act, String> {
        match self.peers.request(leader, Request::Act, FORWARD_TIMEOUT).await {
            Ok(Reply::Acted(act)) => Ok(act),
            Ok(Reply::NotActed(reason)) => Err(reason),
            Ok(other) => Err(format!("{leader} answered {other:?}")),
            Err(error) => Err(error.to_string()),
        }
    }
}
