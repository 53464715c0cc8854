//! Acquires and renews the lease. Every node runs a supervisor, and the supervisor that holds the lease runs the job
//! until the lease ends.

use std::sync::Arc;
use std::time::Duration;

use netsplit_runtime::causes::Parents;
use rand::RngExt;
use rand_chacha::ChaCha8Rng;
use tokio::sync::mpsc;

use super::job::{ReplySender, run_batch};
use super::quorum::{QuorumClient, QuorumError};
use super::{LEASE_DURATION, LeaseClock, Request};
use crate::annotations::Role;
use crate::node::monitor::InvariantMonitor;
use crate::node::spawn;
use crate::node::watched::WatchedValue;
use crate::sync::Mutex;

/// The interval at which the leader renews its lease.
const RENEWAL_INTERVAL: Duration = Duration::from_millis(300);

/// The maximum random delay between the end of a lease and a node's candidacy. The delay makes simultaneous candidates
/// rare.
const MAX_ELECTION_JITTER_MS: u64 = 200;

/// The interval at which a node checks whether the lease has ended. The node polls instead of sleeping until the
/// deadline, because a wall clock can jump.
const LEASE_POLL_INTERVAL: Duration = Duration::from_millis(20);

/// The maximum number of requests in one batch of the job.
const MAX_BATCH_SIZE: usize = 64;

/// The task that competes for the lease and runs the job while this node is the leader.
pub(super) struct Supervisor {
    pub(super) quorum: QuorumClient,
    pub(super) lease_clock: LeaseClock,
    pub(super) monitor: InvariantMonitor,
    pub(super) rng: ChaCha8Rng,
}

/// The lease that this node holds as leader. Clones share the same expiry time.
#[derive(Clone, Debug)]
struct HeldLease {
    token: u64,
    /// The time at which the lease expires, or `None` if the leader has relinquished the lease.
    expires_at: Arc<Mutex<Option<Duration>>>,
}

impl HeldLease {
    fn is_relinquished(&self) -> bool {
        self.expires_at.lock().is_none()
    }

    /// Extends the lease to `new_expiry`, unless it has been relinquished. A leader that steps down never leads again
    /// with the same token.
    fn extend(&self, new_expiry: Duration) {
        let mut expires_at = self.expires_at.lock();
        *expires_at = expires_at.map(|_| new_expiry);
    }

    fn relinquish(&self) {
        *self.expires_at.lock() = None;
    }
}

impl Supervisor {
    /// Runs for election whenever the lease ends, and runs the job while this node holds the lease.
    pub(super) async fn supervise(mut self, job_channels: (mpsc::UnboundedReceiver<ReplySender>, WatchedValue<bool>)) {
        let (mut requests, is_leader) = job_channels;
        loop {
            if let Some(lease) = self.try_acquire_lease().await {
                self.monitor.record_election_without_self_vote(
                    &self.quorum.node_id,
                    lease.token,
                    self.quorum.majority_size,
                );
                let role = Role { name: "leader".into(), is_leader: true, term: Some(("token", lease.token)) };
                self.monitor.report_role(&self.quorum.node_id, role);
                is_leader.set(true);
                tracing::info!("becomes leader with fencing token {}", lease.token);
                spawn(renew_lease_periodically(self.quorum.clone(), lease.clone(), self.lease_clock.clone()));
                let needs_reelection = self.run_as_leader(&lease, &mut requests).await;
                lease.relinquish();
                is_leader.set(false);
                self.monitor.record_follower(&self.quorum.node_id);
                self.monitor
                    .report_role(&self.quorum.node_id, Role { name: "follower".into(), is_leader: false, term: None });
                tracing::info!("steps down as leader (fencing token {})", lease.token);
                if needs_reelection {
                    continue;
                }
            }
            self.reject_until_election(&mut requests).await;
            Parents::of_timer("election timer").resume();
        }
    }

    /// Requests the lease from a majority. The lease period starts before the request is sent, so it expires on the
    /// leader before it expires on any voter.
    async fn try_acquire_lease(&self) -> Option<HeldLease> {
        let expires_at = self.lease_clock.now() + LEASE_DURATION * self.quorum.timeout_scale();
        let token = self.quorum.highest_token() + 1;
        if self.quorum.request_majority(&Request::Lease { token }).await.is_err() {
            let quorum = self.quorum.clone();
            spawn(async move {
                // The release is best effort. A voter that misses it waits for the lease to expire.
                let _result = quorum.request_majority(&Request::Release { token }).await;
            });
            return None;
        }
        Some(HeldLease { token, expires_at: Arc::new(Mutex::new(Some(expires_at))) })
    }

    /// Runs batches of the job until the lease is relinquished. The lease can still expire during a batch, because a
    /// process cannot check its lease and act atomically.
    ///
    /// Returns `true` if the node should run for election again immediately. This happens when a voter has promised a
    /// higher token to a failed candidate and now accepts only a token that is higher still.
    async fn run_as_leader(&self, lease: &HeldLease, requests: &mut mpsc::UnboundedReceiver<ReplySender>) -> bool {
        while !lease.is_relinquished() {
            if self.quorum.highest_token() > lease.token {
                return true;
            }
            let mut batch = Vec::new();
            if tokio::time::timeout(LEASE_POLL_INTERVAL, requests.recv_many(&mut batch, MAX_BATCH_SIZE)).await.is_ok() {
                run_batch(&self.quorum, lease.token, batch).await;
            }
        }
        false
    }

    /// Rejects job requests, because this node is not the leader, until it is time to run for election.
    async fn reject_until_election(&mut self, requests: &mut mpsc::UnboundedReceiver<ReplySender>) {
        let jitter =
            Duration::from_millis(self.rng.random_range(0..MAX_ELECTION_JITTER_MS)) * self.quorum.timeout_scale();
        let mut lease_ended_at = None;
        loop {
            let now = self.lease_clock.now();
            if now < self.quorum.local_voter.lease_expiry() {
                lease_ended_at = None;
            } else if now >= *lease_ended_at.get_or_insert(now) + jitter {
                return;
            }
            if let Ok(Some(reply_sender)) = tokio::time::timeout(LEASE_POLL_INTERVAL, requests.recv()).await {
                // The requester may have timed out, so a send error is ignored.
                let _send_result = reply_sender.send(Err(format!("{} does not lead", self.quorum.node_id)));
            }
        }
    }
}

/// Renews the lease periodically. Relinquishes the lease when a renewal is refused or the lease expires.
async fn renew_lease_periodically(quorum: QuorumClient, lease: HeldLease, lease_clock: LeaseClock) {
    while !lease.is_relinquished() {
        tokio::time::sleep(RENEWAL_INTERVAL * quorum.timeout_scale()).await;
        let new_expiry = lease_clock.now() + LEASE_DURATION * quorum.timeout_scale();
        match quorum.request_majority(&Request::Renew { token: lease.token }).await {
            Ok(_) => lease.extend(new_expiry),
            Err(QuorumError::TooFewResponses)
                if lease.expires_at.lock().is_some_and(|expires_at| lease_clock.now() < expires_at) => {}
            Err(QuorumError::TooFewResponses | QuorumError::Refused) => lease.relinquish(),
        }
    }
}
