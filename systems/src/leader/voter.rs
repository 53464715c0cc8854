//! What one node promised of leases and tokens, and its copy of the job's state.
//!
//! A promise is durable before it is given. Until when a lease lasts is not: a node that was started again waits for as long
//! as any lease that it may have granted before (Gray and Cheriton, section 2).

use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::{LEASE_DURATION, LeaseClock, Reply, Request, SafetyRules};
use crate::node::disk::{Disk, DiskError};
use crate::node::journal::{Journal, JournalError};

/// The job's state: the last number, and the token of who stored it. Of two the greater is the later one.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) struct Checkpoint {
    pub(super) token: u64,
    pub(super) number: u64,
}

/// What survives a crash.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
struct DurableState {
    /// The highest token that was promised: no lower one is granted any more.
    promised: u64,
    stored: Checkpoint,
}

/// A lease that was granted, as far as this node knows.
#[derive(Clone, Debug)]
struct Lease {
    /// Whose it is; unknown after a restart.
    leader: Option<Arc<str>>,
    expires_at: Duration,
}

/// The voter; clones are the same.
#[derive(Clone, Debug)]
pub(super) struct Voter {
    /// Who is answered: a sync takes time, and the next in turn finds durable what this one changed.
    request_lock: Arc<tokio::sync::Mutex<()>>,
    state: Arc<Mutex<(DurableState, Lease)>>,
    journal: Journal<DurableState>,
    lease_clock: LeaseClock,
    enforces_fencing: bool,
}

impl Voter {
    pub(super) fn open(disk: &Disk, lease_clock: LeaseClock, rules: SafetyRules) -> Result<Voter, JournalError> {
        let (journal, durable) = Journal::open(disk, "voter")?;
        let mut durable: DurableState = durable.last().copied().unwrap_or_default();
        journal.rewrite([&durable])?;
        // Deliberate bug in `leader-double-vote`.
        if !rules.persists_promises {
            durable.promised = 0;
        }
        let lease = Lease { leader: None, expires_at: lease_clock.now() + LEASE_DURATION };
        let (request_lock, state) = (Arc::default(), Arc::new(Mutex::new((durable, lease))));
        Ok(Voter { request_lock, state, journal, lease_clock, enforces_fencing: rules.enforces_fencing })
    }

    /// Whose lease this node granted last, if it knows.
    pub(super) fn leader(&self) -> Option<Arc<str>> {
        self.state().1.leader.clone()
    }

    /// When the lease ends that this node granted last, by its own watch.
    pub(super) fn lease_expiry(&self) -> Duration {
        self.state().1.expires_at
    }

    /// The highest token that was promised here.
    pub(super) fn promised_token(&self) -> u64 {
        self.state().0.promised
    }

    /// The token and the number that were stored here last.
    pub(super) fn stored_checkpoint(&self) -> (u64, u64) {
        let Checkpoint { token, number } = self.durable_state().stored;
        (token, number)
    }

    /// Answers what concerns the lease and the storage.
    pub(super) async fn handle_request(&self, from: &Arc<str>, request: &Request) -> Reply {
        let _guard = self.request_lock.lock().await;
        let result = match *request {
            Request::Lease { token } => self.handle_lease_request(from, token).await,
            Request::Renew { token } => self.renew(from, token).await,
            Request::Release { token } => Ok(self.release(from, token)),
            Request::Load { token } => self.load(token).await,
            Request::Store(checkpoint) => self.store(checkpoint).await,
            Request::Act => Ok(Reply::NotActed("a voter does not act".into())),
        };
        result.unwrap_or(Reply::Failed)
    }

    /// A token is granted once, and only if no other node's lease lasts.
    async fn handle_lease_request(&self, from: &Arc<str>, token: u64) -> Result<Reply, DiskError> {
        let promised = self.promised_token();
        let is_held_by_other_node =
            self.lease_clock.now() < self.lease_expiry() && self.leader().as_ref() != Some(from);
        if is_held_by_other_node || token <= promised {
            return Ok(Reply::Refused { promised });
        }
        self.grant(from, token).await
    }

    /// Whoever has the lease of a majority may have it from this node, too.
    async fn renew(&self, from: &Arc<str>, token: u64) -> Result<Reply, DiskError> {
        let promised = self.promised_token();
        if token < promised { Ok(Reply::Refused { promised }) } else { self.grant(from, token).await }
    }

    /// Ends a lease that was granted in vain. Without this, candidates that stand one after another keep their votes from
    /// each other for as long as a lease lasts, and nobody ever has a majority.
    fn release(&self, from: &Arc<str>, token: u64) -> Reply {
        let mut state = self.state();
        let (DurableState { promised, .. }, lease) = &mut *state;
        if *promised == token && lease.leader.as_ref() == Some(from) {
            lease.expires_at = self.lease_clock.now();
        }
        Reply::Granted
    }

    async fn load(&self, token: u64) -> Result<Reply, DiskError> {
        let durable = self.durable_state();
        if self.enforces_fencing && token < durable.promised {
            return Ok(Reply::Refused { promised: durable.promised });
        }
        // What was loaded is what this leader builds on: nothing of an older one may come after it.
        self.persist(DurableState { promised: durable.promised.max(token), ..durable }).await?;
        Ok(Reply::Loaded(durable.stored))
    }

    async fn store(&self, checkpoint: Checkpoint) -> Result<Reply, DiskError> {
        let durable = self.durable_state();
        // Deliberate bug in `leader-no-fence`.
        if self.enforces_fencing && checkpoint.token < durable.promised {
            return Ok(Reply::Refused { promised: durable.promised });
        }
        // A message of the same leader that was overtaken on the way is not to undo its successor.
        let is_stale = checkpoint.token == durable.stored.token && checkpoint.number <= durable.stored.number;
        let stored = if is_stale { durable.stored } else { checkpoint };
        self.persist(DurableState { promised: durable.promised.max(checkpoint.token), stored }).await?;
        Ok(Reply::Stored)
    }

    async fn grant(&self, from: &Arc<str>, token: u64) -> Result<Reply, DiskError> {
        self.persist(DurableState { promised: token, ..self.durable_state() }).await?;
        self.state().1 = Lease { leader: Some(from.clone()), expires_at: self.lease_clock.now() + LEASE_DURATION };
        Ok(Reply::Granted)
    }

    async fn persist(&self, new_state: DurableState) -> Result<(), DiskError> {
        if self.durable_state() != new_state {
            self.journal.write(&new_state).await?;
            self.state().0 = new_state;
        }
        Ok(())
    }

    fn durable_state(&self) -> DurableState {
        self.state().0
    }

    fn state(&self) -> MutexGuard<'_, (DurableState, Lease)> {
        self.state.lock().expect("the mutex is not poisoned")
    }
}

#[cfg(test)]
mod tests {
    use futures::FutureExt;

    use super::super::CORRECT_RULES;
    use super::*;
    use crate::node::clock::Clock;
    use crate::node::disk::SimulatedDisk;

    const NO_FENCE: SafetyRules = SafetyRules { enforces_fencing: false, ..CORRECT_RULES };

    struct Fixture {
        disk: SimulatedDisk,
        clock: Clock,
        rules: SafetyRules,
    }

    impl Fixture {
        fn new(rules: SafetyRules) -> Fixture {
            Fixture { disk: SimulatedDisk::default(), clock: Clock::from_time_source(|| Duration::from_secs(9)), rules }
        }

        fn open(&self) -> Voter {
            Voter::open(&self.disk.disk(), LeaseClock::WallClock(self.clock.clone()), self.rules).unwrap()
        }

        /// A voter that grants whatever is asked first.
        fn open_ready_voter(&self) -> Voter {
            let voter = self.open();
            self.clock.jump(800);
            voter
        }
    }

    fn send_request(voter: &Voter, from: &str, request: &Request) -> String {
        let from = from.into();
        let reply = voter.handle_request(&from, request).now_or_never();
        format!("{:?}", reply.expect("a healthy disk syncs immediately"))
    }

    fn store(token: u64, number: u64) -> Request {
        Request::Store(Checkpoint { token, number })
    }

    #[test]
    fn lease_excludes_other_nodes_until_it_expires() {
        let fixture = Fixture::new(CORRECT_RULES);
        let voter = fixture.open_ready_voter();
        assert_eq!(send_request(&voter, "a", &Request::Lease { token: 1 }), "Granted");
        assert_eq!(send_request(&voter, "b", &Request::Lease { token: 2 }), "Refused { promised: 1 }");
        fixture.clock.jump(700);
        assert_eq!(send_request(&voter, "a", &Request::Renew { token: 1 }), "Granted");
        fixture.clock.jump(700);
        assert_eq!(send_request(&voter, "b", &Request::Lease { token: 2 }), "Refused { promised: 1 }");
        fixture.clock.jump(100);
        assert_eq!(send_request(&voter, "b", &Request::Lease { token: 2 }), "Granted");
        assert_eq!(send_request(&voter, "a", &Request::Renew { token: 1 }), "Refused { promised: 2 }");
    }

    #[test]
    fn only_the_holder_can_release_a_lease() {
        let voter = Fixture::new(CORRECT_RULES).open_ready_voter();
        assert_eq!(send_request(&voter, "a", &Request::Lease { token: 1 }), "Granted");
        for (from, token) in [("b", 1), ("a", 0)] {
            send_request(&voter, from, &Request::Release { token });
            assert_eq!(send_request(&voter, "b", &Request::Lease { token: 2 }), "Refused { promised: 1 }");
        }
        send_request(&voter, "a", &Request::Release { token: 1 });
        assert_eq!(send_request(&voter, "b", &Request::Lease { token: 1 }), "Refused { promised: 1 }");
        assert_eq!(send_request(&voter, "b", &Request::Lease { token: 2 }), "Granted");
    }

    #[test]
    fn restarted_voter_waits_one_lease_period_and_never_regrants_a_token() {
        let fixture = Fixture::new(CORRECT_RULES);
        assert_eq!(send_request(&fixture.open_ready_voter(), "a", &Request::Lease { token: 1 }), "Granted");
        let voter = fixture.open();
        assert_eq!(send_request(&voter, "b", &Request::Lease { token: 2 }), "Refused { promised: 1 }");
        fixture.clock.jump(800);
        assert_eq!(send_request(&voter, "b", &Request::Lease { token: 1 }), "Refused { promised: 1 }");
        assert_eq!(send_request(&voter, "b", &Request::Lease { token: 2 }), "Granted");
    }

    #[test]
    fn voter_without_persisted_votes_grants_a_token_twice() {
        let fixture = Fixture::new(SafetyRules { persists_promises: false, ..CORRECT_RULES });
        assert_eq!(send_request(&fixture.open_ready_voter(), "a", &Request::Lease { token: 1 }), "Granted");
        assert_eq!(send_request(&fixture.open_ready_voter(), "b", &Request::Lease { token: 1 }), "Granted");
    }

    #[test]
    fn deposed_leader_overwrites_its_successor_only_without_fencing() {
        for (rules, expected_reply, number) in [(CORRECT_RULES, "Refused { promised: 2 }", 8), (NO_FENCE, "Stored", 6)]
        {
            let voter = Fixture::new(rules).open_ready_voter();
            assert_eq!(send_request(&voter, "b", &store(2, 8)), "Stored");
            assert_eq!(send_request(&voter, "a", &store(1, 6)), expected_reply);
            assert_eq!(voter.state().0.stored.number, number);
        }
    }

    #[test]
    fn reordered_store_does_not_overwrite_a_later_store() {
        let voter = Fixture::new(NO_FENCE).open_ready_voter();
        send_request(&voter, "a", &store(1, 8));
        assert_eq!(send_request(&voter, "a", &store(1, 7)), "Stored");
        assert_eq!(
            send_request(&voter, "a", &Request::Load { token: 1 }),
            "Loaded(Checkpoint { token: 1, number: 8 })"
        );
    }

    #[tokio::test(start_paused = true)]
    async fn vote_is_granted_after_sync_and_concurrent_requests_wait() {
        let sync_latency = Duration::from_millis(6);
        let fixture = Fixture { disk: SimulatedDisk::with_sync_latency(sync_latency), ..Fixture::new(CORRECT_RULES) };
        let voter = fixture.open_ready_voter();
        let (a, b) = ("a".into(), "b".into());
        let start_time = tokio::time::Instant::now();
        let (lease, rival_lease) = (Request::Lease { token: 1 }, Request::Lease { token: 2 });
        let replies = tokio::join!(voter.handle_request(&a, &lease), voter.handle_request(&b, &rival_lease));
        assert_eq!(format!("{replies:?}"), "(Granted, Refused { promised: 1 })");
        assert_eq!(start_time.elapsed(), sync_latency);
        assert!(voter.handle_request(&a, &Request::Load { token: 2 }).now_or_never().is_none());
        fixture.disk.lose_unsynced();
        assert_eq!(fixture.open().promised_token(), 1, "an unacknowledged vote may be lost");
    }
}
