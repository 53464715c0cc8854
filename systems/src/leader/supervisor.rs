//! The supervisor of the job: every node has one, and the one whose node gets the lease has the job done until it ends.

use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use rand::Rng;
use rand_chacha::ChaCha8Rng;
use tokio::sync::mpsc;

use super::job::{ReplySender, run_batch};
use super::quorum::{Quorum, QuorumError};
use super::{LEASE_DURATION, LeaseClock, Request};
use crate::annotations::Role;
use crate::node::monitor::InvariantMonitor;
use crate::node::watched::Watched;
use crate::node::{Node, spawn};

/// How often a leader renews its lease.
const RENEWAL_INTERVAL: Duration = Duration::from_millis(300);

/// How long those who see a lease end wait at most before they stand for it: rarely do two stand at once.
const MAX_ELECTION_JITTER_MS: u64 = 200;

/// How often a node looks whether the lease has ended: a clock that can be set is not waited for.
const LEASE_POLL_INTERVAL: Duration = Duration::from_millis(20);

/// How many requests share a step of the job at most.
const MAX_BATCH_SIZE: usize = 64;

/// A node's supervisor.
pub(super) struct Supervisor {
    quorum: Quorum,
    lease_clock: LeaseClock,
    monitor: InvariantMonitor,
    rng: ChaCha8Rng,
}

/// The lease of a leader; clones are the same.
#[derive(Clone, Debug)]
struct HeldLease {
    token: u64,
    /// Until when it lasts; `None` if the leader has given it up.
    expires_at: Arc<Mutex<Option<Duration>>>,
}

impl HeldLease {
    fn is_relinquished(&self) -> bool {
        self.lock_expiry().is_none()
    }

    /// A leader that has given up does not lead again with the same token.
    fn extend(&self, until: Duration) {
        let mut expires_at = self.lock_expiry();
        *expires_at = expires_at.map(|_| until);
    }

    fn relinquish(&self) {
        *self.lock_expiry() = None;
    }

    fn lock_expiry(&self) -> MutexGuard<'_, Option<Duration>> {
        self.expires_at.lock().expect("the mutex is not poisoned")
    }
}

impl Supervisor {
    pub(super) fn new(node: &Node, quorum: Quorum, lease_clock: LeaseClock) -> Supervisor {
        Supervisor { quorum, lease_clock, monitor: node.board.clone(), rng: node.rng.clone() }
    }

    /// Stands for the lease whenever it ends, and has the job done while it is this node's.
    pub(super) async fn supervise(mut self, job_channels: (mpsc::UnboundedReceiver<ReplySender>, Watched<bool>)) {
        let (mut requests, is_leader) = job_channels;
        loop {
            if let Some(lease) = self.try_acquire_lease().await {
                self.monitor.record_election_without_self_vote(&self.quorum.node_id, lease.token, self.quorum.majority);
                let role = Role { name: "leader".into(), is_leader: true, term: Some(("token", lease.token)) };
                self.monitor.report_role(&self.quorum.node_id, role);
                is_leader.set(true);
                tracing::info!("becomes leader with fencing token {}", lease.token);
                spawn(renew(self.quorum.clone(), lease.clone(), self.lease_clock.clone()));
                let needs_reelection = self.lead(&lease, &mut requests).await;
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
        }
    }

    /// Asks a majority for the lease. It is counted from before the question, so that it ends here first.
    async fn try_acquire_lease(&self) -> Option<HeldLease> {
        let expires_at = self.lease_clock.now() + LEASE_DURATION;
        let token = self.quorum.highest_token() + 1;
        if self.quorum.request_majority(&Request::Lease { token }).await.is_err() {
            let quorum = self.quorum.clone();
            spawn(async move {
                // Who does not hear of it waits until the lease has ended.
                let _result = quorum.request_majority(&Request::Release { token }).await;
            });
            return None;
        }
        Some(HeldLease { token, expires_at: Arc::new(Mutex::new(Some(expires_at))) })
    }

    /// Has the job done, step by step, until the lease is given up: a process can't look at its lease at the very moment at
    /// which it acts. Returns whether to stand again at once: some voter has promised a higher token to somebody who did not
    /// get a majority, and follows only one that is higher still.
    async fn lead(&self, lease: &HeldLease, requests: &mut mpsc::UnboundedReceiver<ReplySender>) -> bool {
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

    /// Tells who asks that this node does not lead, until it is time to stand.
    async fn reject_until_election(&mut self, requests: &mut mpsc::UnboundedReceiver<ReplySender>) {
        let jitter = Duration::from_millis(self.rng.random_range(0..MAX_ELECTION_JITTER_MS));
        let mut ended_at = None;
        loop {
            let now = self.lease_clock.now();
            if now < self.quorum.voter.lease_expiry() {
                ended_at = None;
            } else if now >= *ended_at.get_or_insert(now) + jitter {
                return;
            }
            if let Ok(Some(reply_sender)) = tokio::time::timeout(LEASE_POLL_INTERVAL, requests.recv()).await {
                // Whoever asked may have given up.
                let _send_result = reply_sender.send(Err(format!("{} does not lead", self.quorum.node_id)));
            }
        }
    }
}

/// Renews the lease until it is given up, because another has it or because it has ended.
async fn renew(quorum: Quorum, lease: HeldLease, lease_clock: LeaseClock) {
    while !lease.is_relinquished() {
        tokio::time::sleep(RENEWAL_INTERVAL).await;
        let new_expiry = lease_clock.now() + LEASE_DURATION;
        match quorum.request_majority(&Request::Renew { token: lease.token }).await {
            Ok(_) => lease.extend(new_expiry),
            Err(QuorumError::TooFewResponses)
                if lease.lock_expiry().is_some_and(|expires_at| lease_clock.now() < expires_at) => {}
            Err(QuorumError::TooFewResponses | QuorumError::Refused) => lease.relinquish(),
        }
    }
}
