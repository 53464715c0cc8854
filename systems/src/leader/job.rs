//! The singleton job, which allocates unique numbers. Its state survives a change of leader.

use std::time::Duration;

use tokio::sync::{mpsc, oneshot};

use super::quorum::{QuorumClient, QuorumError};
use super::voter::Checkpoint;
use super::{JobRun, Request};
use crate::node::watched::WatchedValue;

/// The reply channel of a pending job request.
pub(super) type ReplySender = oneshot::Sender<Result<JobRun, String>>;

/// The maximum time that a request waits for the job. The client times out shortly afterward.
const JOB_TIMEOUT: Duration = Duration::from_millis(900);

/// Routes job requests to the local job if this node is the leader, and to the leader otherwise. Clones share the same
/// queue.
#[derive(Clone, Debug)]
pub(super) struct JobDispatcher {
    quorum: QuorumClient,
    request_sender: mpsc::UnboundedSender<ReplySender>,
    is_leader: WatchedValue<bool>,
}

impl JobDispatcher {
    /// Creates a dispatcher. Also returns the request queue and the leadership flag, which the supervisor reads and
    /// sets, respectively.
    pub(super) fn new(
        quorum: QuorumClient,
    ) -> (JobDispatcher, (mpsc::UnboundedReceiver<ReplySender>, WatchedValue<bool>)) {
        let (request_sender, receiver) = mpsc::unbounded_channel();
        let is_leader = WatchedValue::new(false);
        (JobDispatcher { quorum, request_sender, is_leader: is_leader.clone() }, (receiver, is_leader))
    }

    /// Submits a request to the local job. An `Err` contains the reason why no number was returned.
    pub(super) async fn run_locally(&self) -> Result<JobRun, String> {
        let (sender, receiver) = oneshot::channel();
        self.request_sender.send(sender).map_err(|_| "this node ends")?;
        let response = tokio::time::timeout(JOB_TIMEOUT * self.quorum.timeout_scale(), receiver)
            .await
            .map_err(|_| "the job does not come to it")?;
        response.map_err(|_| "this node ends")?
    }

    /// Submits a request to the presumed leader. That is this node if it believes that it leads, and otherwise the node
    /// that it voted for.
    pub(super) async fn run_on_leader(&self) -> Result<JobRun, String> {
        if self.is_leader.get() {
            return self.run_locally().await;
        }
        match self.quorum.local_voter.leader() {
            Some(leader) if leader == self.quorum.node_id => Err("this node stands for the lease".to_owned()),
            Some(leader) => self.quorum.forward(&leader).await,
            None => Err("this node knows no leader yet".to_owned()),
        }
    }
}

/// Allocates one number for each request in the batch, using a single load and a single store.
pub(super) async fn run_batch(quorum: &QuorumClient, token: u64, reply_senders: Vec<ReplySender>) {
    let allocation = allocate_numbers(quorum, token, reply_senders.len() as u64).await;
    for (reply_sender, offset) in reply_senders.into_iter().zip(1..) {
        let make_result =
            |previous_number: u64| JobRun { token, by: quorum.node_id.clone(), number: previous_number + offset };
        // The requester may have timed out, so a send error is ignored.
        let _send_result = reply_sender.send(allocation.map(make_result).map_err(|error| error.to_string()));
    }
}

/// Allocates `count` consecutive numbers, and returns the number just before the first allocated number.
async fn allocate_numbers(quorum: &QuorumClient, token: u64, count: u64) -> Result<u64, QuorumError> {
    let Checkpoint { number, .. } = quorum.request_majority(&Request::Load { token }).await?;
    quorum.request_majority(&Request::Store(Checkpoint { token, number: number + count })).await?;
    Ok(number)
}
