//! A voter grants leases, tracks the highest fencing token, and stores a replica of the job's state.
//!
//! A voter persists a token before granting it. The lease's expiry time is not persisted. Instead, a restarted voter
//! waits for one full lease period, in case it granted a lease before the restart (Gray and Cheriton, section 2).

use std::sync::Arc;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use tokio::time::Instant;

use super::{LeaseClock, Reply, Request, SafetyRules};
use crate::node::disk::{Disk, DiskError};
use crate::node::journal::{Journal, JournalError};
use crate::node::monitor::states::StateLog;
use crate::sync::Mutex;

/// The job's state: the last allocated number and the token of the leader that stored it. A later checkpoint compares
/// as greater.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) struct Checkpoint {
    pub(super) token: u64,
    pub(super) number: u64,
}

/// The voter state that survives a crash.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
struct DurableState {
    /// The highest token that this voter has promised. Lower tokens are no longer granted.
    promised: u64,
    /// The latest checkpoint that this voter has stored.
    stored: Checkpoint,
}

/// The most recent lease that this voter granted.
#[derive(Clone, Debug)]
struct Lease {
    /// The lease holder, or `None` after a restart.
    leader: Option<Arc<str>>,
    expires_at: Duration,
    /// The time at which the lease expires on an accurate clock. Only reports use it.
    true_expiry: Instant,
}

impl Lease {
    fn new(leader: Option<Arc<str>>, clock: &LeaseClock, duration: Duration) -> Lease {
        Lease { leader, expires_at: clock.now() + duration, true_expiry: Instant::now() + duration }
    }
}

/// A handle to one node's voter. Clones share the same state.
#[derive(Clone, Debug)]
pub(super) struct Voter {
    /// Serializes requests. A sync takes time, and each request must see the previous request's changes only after they
    /// are durable.
    request_lock: Arc<tokio::sync::Mutex<()>>,
    state: Arc<Mutex<(DurableState, Lease)>>,
    journal: Journal<DurableState>,
    lease_clock: LeaseClock,
    lease_duration: Duration,
    enforces_fencing: bool,
    state_log: StateLog,
}

impl Voter {
    pub(super) fn open(
        disk: &Disk,
        lease_clock: LeaseClock,
        lease_duration: Duration,
        rules: SafetyRules,
    ) -> Result<Voter, JournalError> {
        let (journal, journal_records) = Journal::open(disk, "voter")?;
        let mut durable_state: DurableState = journal_records.last().copied().unwrap_or_default();
        journal.rewrite([&durable_state])?;
        // Deliberate bug in `leader-double-vote`.
        if !rules.persists_promised_token {
            durable_state.promised = 0;
        }
        let lease = Lease::new(None, &lease_clock, lease_duration);
        let (request_lock, state) = (Arc::default(), Arc::new(Mutex::new((durable_state, lease))));
        Ok(Voter {
            request_lock,
            state,
            journal,
            lease_clock,
            lease_duration,
            enforces_fencing: rules.enforces_fencing,
            state_log: StateLog::default(),
        })
    }

    /// Reports the recovered state and every later state to `state_log`.
    pub(super) fn reporting_to(self, state_log: StateLog) -> Voter {
        let voter = Voter { state_log, ..self };
        voter.report_state();
        voter
    }

    fn report_state(&self) {
        let DurableState { promised, stored: Checkpoint { token, number } } = self.durable_state();
        self.state_log.record_value("vote", (promised > 0).then(|| format!("a vote for token {promised}")));
        self.state_log.record_value("job", (number > 0).then(|| format!("number {number} from token {token}")));
    }

    /// Returns the node to which this voter last granted the lease, if known.
    pub(super) fn leader(&self) -> Option<Arc<str>> {
        self.state.lock().1.leader.clone()
    }

    /// Returns the expiry time of the last granted lease, according to this voter's clock.
    pub(super) fn lease_expiry(&self) -> Duration {
        self.state.lock().1.expires_at
    }

    /// Returns the highest token that this voter has promised.
    pub(super) fn promised_token(&self) -> u64 {
        self.state.lock().0.promised
    }

    /// Returns the token and number of the stored checkpoint.
    pub(super) fn stored_checkpoint(&self) -> (u64, u64) {
        let Checkpoint { token, number } = self.durable_state().stored;
        (token, number)
    }

    /// Handles a lease or storage request. A disk error is reported as `Reply::Failed`.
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

    /// Grants a new lease if `token` is higher than all earlier tokens and no other node holds an unexpired lease.
    async fn handle_lease_request(&self, from: &Arc<str>, token: u64) -> Result<Reply, DiskError> {
        let promised_token = self.promised_token();
        let is_held_by_other_node =
            self.lease_clock.now() < self.lease_expiry() && self.leader().as_ref() != Some(from);
        if is_held_by_other_node || token <= promised_token {
            return Ok(Reply::Refused { promised: promised_token });
        }
        self.report_early_expiry(from);
        self.grant(from, token).await
    }

    /// Reports if `candidate` gets the lease only because this voter's clock has run ahead.
    fn report_early_expiry(&self, candidate: &Arc<str>) {
        let Lease { leader, true_expiry, .. } = self.state.lock().1.clone();
        if let Some(holder) = leader.filter(|holder| holder != candidate && Instant::now() < true_expiry) {
            let decision = format!("let the lease of {holder} expire early, because the wall clock had run ahead");
            self.state_log.report_decision(None, decision);
        }
    }

    /// Renews the lease unless the token is outdated. The sender already won a majority, so this voter may grant the
    /// renewal even if it did not vote for the sender.
    async fn renew(&self, from: &Arc<str>, token: u64) -> Result<Reply, DiskError> {
        let promised_token = self.promised_token();
        if token < promised_token {
            Ok(Reply::Refused { promised: promised_token })
        } else {
            self.grant(from, token).await
        }
    }

    /// Ends a lease that was granted to a failed candidate. Without this step, successive candidates could each hold
    /// some votes for a full lease period, and no candidate would ever win a majority.
    fn release(&self, from: &Arc<str>, token: u64) -> Reply {
        let mut state = self.state.lock();
        let (DurableState { promised: promised_token, .. }, lease) = &mut *state;
        if *promised_token == token && lease.leader.as_ref() == Some(from) {
            *lease = Lease::new(lease.leader.take(), &self.lease_clock, Duration::ZERO);
        }
        Reply::Granted
    }

    async fn load(&self, token: u64) -> Result<Reply, DiskError> {
        let durable_state = self.durable_state();
        if self.enforces_fencing && token < durable_state.promised {
            return Ok(Reply::Refused { promised: durable_state.promised });
        }
        // The leader builds on the loaded value, so writes from older leaders must be rejected from now on.
        self.persist(DurableState { promised: durable_state.promised.max(token), ..durable_state }).await?;
        Ok(Reply::Loaded(durable_state.stored))
    }

    async fn store(&self, checkpoint: Checkpoint) -> Result<Reply, DiskError> {
        let durable_state = self.durable_state();
        // Deliberate bug in `leader-no-fence`.
        if self.enforces_fencing && checkpoint.token < durable_state.promised {
            return Ok(Reply::Refused { promised: durable_state.promised });
        }
        if checkpoint.token < durable_state.promised {
            let Checkpoint { token, number } = checkpoint;
            let decision = format!(
                "accepted number {number} with token {token}, despite a vote for token {}",
                durable_state.promised
            );
            self.state_log.report_decision(None, decision);
        }
        // A reordered write from the same leader must not overwrite a later write.
        let is_stale =
            checkpoint.token == durable_state.stored.token && checkpoint.number <= durable_state.stored.number;
        let checkpoint_to_store = if is_stale { durable_state.stored } else { checkpoint };
        self.persist(DurableState {
            promised: durable_state.promised.max(checkpoint.token),
            stored: checkpoint_to_store,
        })
        .await?;
        Ok(Reply::Stored)
    }

    async fn grant(&self, from: &Arc<str>, token: u64) -> Result<Reply, DiskError> {
        self.persist(DurableState { promised: token, ..self.durable_state() }).await?;
        self.state.lock().1 = Lease::new(Some(from.clone()), &self.lease_clock, self.lease_duration);
        Ok(Reply::Granted)
    }

    async fn persist(&self, new_state: DurableState) -> Result<(), DiskError> {
        if self.durable_state() != new_state {
            self.journal.write(&new_state).await?;
            self.state.lock().0 = new_state;
            self.report_state();
        }
        Ok(())
    }

    fn durable_state(&self) -> DurableState {
        self.state.lock().0
    }
}

#[cfg(test)]
mod tests {
    use futures::FutureExt;

    use super::super::CORRECT_RULES;
    use super::*;
    use crate::node::clock::Clock;
    use crate::node::disk::SimulatedDisk;

    const RULES_WITHOUT_FENCING: SafetyRules = SafetyRules { enforces_fencing: false, ..CORRECT_RULES };

    struct Fixture {
        disk: SimulatedDisk,
        clock: Clock,
        rules: SafetyRules,
    }

    impl Fixture {
        fn new(rules: SafetyRules) -> Fixture {
            Fixture { disk: SimulatedDisk::default(), clock: Clock::from_time_source(|| Duration::from_secs(9)), rules }
        }

        fn open_voter(&self) -> Voter {
            Voter::open(
                &self.disk.disk(),
                LeaseClock::WallClock(self.clock.clone()),
                crate::leader::LEASE_DURATION,
                self.rules,
            )
            .unwrap()
        }

        /// Opens a voter and advances the clock past its startup wait, so that it grants the first lease request.
        fn open_ready_voter(&self) -> Voter {
            let voter = self.open_voter();
            self.clock.jump(800);
            voter
        }
    }

    fn send_request(voter: &Voter, from: &str, request: &Request) -> String {
        let from = from.into();
        let reply = voter.handle_request(&from, request).now_or_never();
        format!("{:?}", reply.expect("a healthy disk syncs immediately"))
    }

    fn store_request(token: u64, number: u64) -> Request {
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
        let voter = fixture.open_voter();
        assert_eq!(send_request(&voter, "b", &Request::Lease { token: 2 }), "Refused { promised: 1 }");
        fixture.clock.jump(800);
        assert_eq!(send_request(&voter, "b", &Request::Lease { token: 1 }), "Refused { promised: 1 }");
        assert_eq!(send_request(&voter, "b", &Request::Lease { token: 2 }), "Granted");
    }

    #[test]
    fn voter_without_persisted_votes_grants_a_token_twice() {
        let fixture = Fixture::new(SafetyRules { persists_promised_token: false, ..CORRECT_RULES });
        assert_eq!(send_request(&fixture.open_ready_voter(), "a", &Request::Lease { token: 1 }), "Granted");
        assert_eq!(send_request(&fixture.open_ready_voter(), "b", &Request::Lease { token: 1 }), "Granted");
    }

    #[test]
    fn deposed_leader_overwrites_its_successor_only_without_fencing() {
        for (rules, expected_reply, expected_number) in
            [(CORRECT_RULES, "Refused { promised: 2 }", 8), (RULES_WITHOUT_FENCING, "Stored", 6)]
        {
            let voter = Fixture::new(rules).open_ready_voter();
            assert_eq!(send_request(&voter, "b", &store_request(2, 8)), "Stored");
            assert_eq!(send_request(&voter, "a", &store_request(1, 6)), expected_reply);
            assert_eq!(voter.state.lock().0.stored.number, expected_number);
        }
    }

    #[test]
    fn reordered_store_does_not_overwrite_a_later_store() {
        let voter = Fixture::new(RULES_WITHOUT_FENCING).open_ready_voter();
        send_request(&voter, "a", &store_request(1, 8));
        assert_eq!(send_request(&voter, "a", &store_request(1, 7)), "Stored");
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
        let (node_a, node_b) = ("a".into(), "b".into());
        let start_time = tokio::time::Instant::now();
        let (lease_request, rival_lease_request) = (Request::Lease { token: 1 }, Request::Lease { token: 2 });
        let replies = tokio::join!(
            voter.handle_request(&node_a, &lease_request),
            voter.handle_request(&node_b, &rival_lease_request)
        );
        assert_eq!(format!("{replies:?}"), "(Granted, Refused { promised: 1 })");
        assert_eq!(start_time.elapsed(), sync_latency);
        assert!(voter.handle_request(&node_a, &Request::Load { token: 2 }).now_or_never().is_none());
        fixture.disk.lose_unsynced();
        assert_eq!(fixture.open_voter().promised_token(), 1, "an unacknowledged vote may be lost");
    }
}
