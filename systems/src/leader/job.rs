//! The job: it gives out numbers, each once, and its state outlives whoever does it.

use std::time::Duration;

use tokio::sync::{mpsc, oneshot};

use super::quorum::{Quorum, QuorumError};
use super::voter::Checkpoint;
use super::{Act, Request};
use crate::node::watched::Watched;

/// Somebody who waits for an act.
pub(super) type ReplySender = oneshot::Sender<Result<Act, String>>;

/// Where a request waits at most, before its client is gone.
const JOB_TIMEOUT: Duration = Duration::from_millis(900);

/// Where acts are asked for: at this node's own job if it leads, else at the leader; clones are the same.
#[derive(Clone, Debug)]
pub(super) struct JobDispatcher {
    quorum: Quorum,
    requests: mpsc::UnboundedSender<ReplySender>,
    is_leader: Watched<bool>,
}

impl JobDispatcher {
    /// A desk, and what its supervisor takes: the requests, and where it says whether this node leads.
    pub(super) fn new(quorum: Quorum) -> (JobDispatcher, (mpsc::UnboundedReceiver<ReplySender>, Watched<bool>)) {
        let (requests, receiver) = mpsc::unbounded_channel();
        let is_leader = Watched::new(false);
        (JobDispatcher { quorum, requests, is_leader: is_leader.clone() }, (receiver, is_leader))
    }

    /// Asks this node's own job; an `Err` says why nothing was done.
    pub(super) async fn run_locally(&self) -> Result<Act, String> {
        let (sender, receiver) = oneshot::channel();
        self.requests.send(sender).map_err(|_| "this node ends")?;
        let response = tokio::time::timeout(JOB_TIMEOUT, receiver).await.map_err(|_| "the job does not come to it")?;
        response.map_err(|_| "this node ends")?
    }

    /// Asks whoever leads: this node, for all that it knows, or who has its vote.
    pub(super) async fn run_on_leader(&self) -> Result<Act, String> {
        if self.is_leader.get() {
            return self.run_locally().await;
        }
        match self.quorum.voter.leader() {
            Some(leader) if leader == self.quorum.node_id => Err("this node stands for the lease".to_owned()),
            Some(leader) => self.quorum.forward(&leader).await,
            None => Err("this node knows no leader yet".to_owned()),
        }
    }
}

/// One step of the job, for all who wait: loads the last number, and stores the last of those that it gives out.
pub(super) async fn run_batch(quorum: &Quorum, token: u64, waiting: Vec<ReplySender>) {
    let allocation = allocate_numbers(quorum, token, waiting.len() as u64).await;
    for (waiting, offset) in waiting.into_iter().zip(1..) {
        let make_result = |last: u64| Act { token, by: quorum.node_id.clone(), number: last + offset };
        // Whoever asked may have given up.
        let _send_result = waiting.send(allocation.map(make_result).map_err(|error| error.to_string()));
    }
}

/// Takes `count` numbers; returns the one before the first of them.
async fn allocate_numbers(quorum: &Quorum, token: u64, count: u64) -> Result<u64, QuorumError> {
    let Checkpoint { number, .. } = quorum.request_majority(&Request::Load { token }).await?;
    quorum.request_majority(&Request::Store(Checkpoint { token, number: number + count })).await?;
    Ok(number)
}
