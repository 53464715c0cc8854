//! Sends a request to all voters, including the local voter, and waits for a majority to accept it.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use netsplit_runtime::causes::Parents;

use super::voter::{Checkpoint, Voter};
use super::{JobRun, Reply, Request};
use crate::net::peers::{Peers, request_all};
use crate::node::Node;
use crate::node::monitor::InvariantMonitor;

/// The timeout for a request to one voter.
const VOTER_TIMEOUT: Duration = Duration::from_millis(250);

/// The timeout for a job request that is forwarded to the leader. It is shorter than the client's timeout of one
/// second.
const FORWARD_TIMEOUT: Duration = Duration::from_millis(700);

/// The invariant monitor's labels for the state that a voter must keep across restarts.
pub(super) const PROMISED_TOKEN_LABEL: &str = "promise to reject older fencing tokens";
pub(super) const CHECKPOINT_LABEL: &str = "last job number";

/// The reason why a request did not reach a majority.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub(super) enum QuorumError {
    /// A voter rejected the request, because it has seen a higher token or another node holds the lease.
    #[error("another node leads, or may lead")]
    Refused,
    /// Too few voters responded.
    #[error("no majority answered")]
    TooFewResponses,
}

/// A client for the set of all voters. Clones share the same state.
#[derive(Clone, Debug)]
pub(super) struct QuorumClient {
    pub(super) node_id: Arc<str>,
    voter_ids: Vec<Arc<str>>,
    pub(super) majority_size: usize,
    peers: Peers<Request, Reply>,
    pub(super) local_voter: Voter,
    /// The highest promised token that a remote voter has reported in a rejection.
    highest_remote_token: Arc<AtomicU64>,
    monitor: InvariantMonitor,
}

impl QuorumClient {
    pub(super) fn new(node: &Node, peers: Peers<Request, Reply>, voter: Voter) -> QuorumClient {
        let (voter_ids, majority) = (node.all_nodes(), node.majority());
        let (node_id, monitor) = (node.id.clone(), node.board.clone());
        QuorumClient {
            node_id,
            voter_ids,
            majority_size: majority,
            peers,
            local_voter: voter,
            highest_remote_token: Arc::default(),
            monitor,
        }
    }

    pub(super) fn timeout_scale(&self) -> u32 {
        self.peers.timeout_scale()
    }

    /// Returns the highest token that this node has seen.
    pub(super) fn highest_token(&self) -> u64 {
        self.local_voter.promised_token().max(self.highest_remote_token.load(Ordering::Relaxed))
    }

    /// Sends `request` to all voters and waits for a majority to accept it, even if other voters reject it. Returns the
    /// latest checkpoint in the replies, or the default checkpoint if the replies contain none.
    pub(super) async fn request_majority(&self, request: &Request) -> Result<Checkpoint, QuorumError> {
        let mut replies = request_all(&self.voter_ids, |voter| {
            let (quorum, request) = (self.clone(), request.clone());
            async move { Some((quorum.send_to_voter(&voter, request).await?, Parents::current())) }
        });
        let (mut ack_count, mut latest_checkpoint, mut error) =
            (0, Checkpoint::default(), QuorumError::TooFewResponses);
        while ack_count < self.majority_size {
            let reply = replies.recv().await.inspect(|(_, parents)| parents.resume());
            match reply.map(|(reply, _)| reply) {
                Some(Reply::Granted | Reply::Stored) => ack_count += 1,
                Some(Reply::Loaded(checkpoint)) => {
                    ack_count += 1;
                    latest_checkpoint = latest_checkpoint.max(checkpoint);
                }
                Some(Reply::Refused { .. }) => error = QuorumError::Refused,
                Some(Reply::Failed | Reply::Acted(_) | Reply::NotActed(_)) => {}
                None => return Err(error),
            }
        }
        Ok(latest_checkpoint)
    }

    /// Sends `request` to one voter. Returns `None` if the voter does not respond in time.
    async fn send_to_voter(&self, voter_id: &Arc<str>, request: Request) -> Option<Reply> {
        if *voter_id == self.node_id {
            let reply = self.local_voter.handle_request(voter_id, &request).await;
            self.report_to_monitor(voter_id, &request, &reply);
            return Some(reply);
        }
        let reply =
            self.peers.request(voter_id, request.clone(), VOTER_TIMEOUT * self.peers.timeout_scale()).await.ok()?;
        if let Reply::Refused { promised } = reply {
            self.highest_remote_token.fetch_max(promised, Ordering::Relaxed);
        }
        self.report_to_monitor(voter_id, &request, &reply);
        Some(reply)
    }

    /// Reports a voter's reply to the invariant monitor: the candidate that it voted for, and the state that must now
    /// be on its disk.
    fn report_to_monitor(&self, voter_id: &Arc<str>, request: &Request, reply: &Reply) {
        match (request, reply) {
            (Request::Lease { token }, Reply::Granted) => {
                self.monitor.record_vote(voter_id, *token, &self.node_id);
                self.monitor.record_acknowledged(voter_id, PROMISED_TOKEN_LABEL, "", (*token, 0));
            }
            (Request::Store(checkpoint), Reply::Stored) => {
                self.monitor.record_acknowledged(voter_id, CHECKPOINT_LABEL, "", (checkpoint.token, checkpoint.number));
            }
            _ => {}
        }
    }

    /// Forwards a job request to `leader`. An `Err` contains the reason why no number was returned.
    pub(super) async fn forward(&self, leader: &Arc<str>) -> Result<JobRun, String> {
        match self.peers.request(leader, Request::Act, FORWARD_TIMEOUT * self.peers.timeout_scale()).await {
            Ok(Reply::Acted(job_run)) => Ok(job_run),
            Ok(Reply::NotActed(reason)) => Err(reason),
            Ok(unexpected_reply) => Err(format!("{leader} answered {unexpected_reply:?}")),
            Err(error) => Err(error.to_string()),
        }
    }
}
