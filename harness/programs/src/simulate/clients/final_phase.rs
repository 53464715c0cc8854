//! Waits for real programs to recover after the main phase, and records observations for [`crate::diagnosis::recovery`].
//!
//! Idle simulated time is cheap, so the clients keep waiting as long as anything is outstanding. Every wait is bounded
//! by simulated time or by a deterministic measure of work, never by real time.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use netsplit_checker::History;
use netsplit_core::judge::run_checkers;
use netsplit_core::plan::case::Case;
use netsplit_core::plan::{Plan, to_millis};
use netsplit_core::simulate::clients::ClientTask;
use netsplit_core::simulate::shared_history::SharedHistory;
use netsplit_core::untrusted::sanitize;
use netsplit_runtime::net::Net;
use netsplit_runtime::net::message_log::now;
use netsplit_runtime::system::Level;
use netsplit_workloads::objects::SETS;
use netsplit_workloads::queue::QUEUES;
use netsplit_workloads::{Op, PlannedOp, WorkloadShape};
use tokio::time::{sleep, sleep_until};

use super::retries::Retrier;
use super::run_final_reads;
use crate::application::checks::context::CheckProgress;
use crate::config_types::ProgramPlan;
use crate::config_types::application::recovery::RecoverySettings;
use crate::diagnosis::recovery::attempts::{find_attempts, last_attempts};
use crate::diagnosis::recovery::backlog::{Backlog, is_behind};
use crate::diagnosis::recovery::events::RecoveryEvent;
use crate::diagnosis::recovery::periods::healed_periods;
use crate::diagnosis::recovery::retries::find_failed_actions;
use crate::simulate::processes::{Programs, RecoveryWatch};

/// The shortest and the longest pause between two rounds of final reads or probes.
const PAUSE_RANGE: (Duration, Duration) = (Duration::from_millis(500), Duration::from_mins(5));

/// The work that the default wait for late jobs may cost, as the number of simulation steps in which a node ran. An
/// idle application with a few services needs about 150,000 for an hour.
const MAX_WAKEUPS: u64 = 300_000;

/// The time for which the load must continue after `recovery.within` to show whether the system has recovered by then.
const MIN_LOAD_AFTER_BOUND: Duration = Duration::from_secs(3);

/// The number of operations that are generated for the probes.
const PROBE_POOL_SIZE: usize = 500;

/// The minimum number of generated operations that the probes skip. A shrunk plan has fewer operations than the plan
/// from which it was derived, and the probes must not repeat the unique values of either.
const MIN_SKIPPED_OPERATIONS: usize = 10_000;

/// The maximum length of a probe's error in the history, in characters.
pub(super) const MAX_ERROR_CHARS: usize = 300;

/// The number of exits after the load at which netsplit stops waiting. Each restart can cost seconds of CPU time.
const MAX_EXITS: usize = 15;

/// Returns whether the plan uses the recovery checks and a program keeps exiting, so that waiting is not cheap.
pub(super) fn is_crash_looping(plan: &Plan, history: &SharedHistory) -> bool {
    plan.recovery_settings().is_some() && history.exit_count_since(plan.main_phase().end) >= MAX_EXITS
}

/// Returns whether the checkers allow reads to miss acknowledged writes for a while.
fn may_lag(case: &Case) -> bool {
    let is_strong = matches!(case.applicable_claim().level, Level::Linearizable | Level::Serializable);
    case.has_final_ops() && !case.runs_actions() && (!is_strong || case.workload.needs.contains(&QUEUES))
}

/// Returns two reads of the set for each period between faults that is long enough for a recovery. The reads show
/// whether jobs were done before the next fault could restart a stuck worker.
pub(super) fn reads_between_faults(case: &Case) -> Vec<PlannedOp> {
    let (Some(settings), Some(op), Some(node)) =
        (case.recovery_settings(), case.finale.first(), case.finale_nodes.first())
    else {
        return Vec::new();
    };
    if !may_lag(case) || !case.workload.needs.contains(&SETS) {
        return Vec::new();
    }
    // Each read can take as long as the request timeout.
    let margin = case.request_timeout();
    let read_times = healed_periods(case).into_iter().filter_map(|period| {
        let last_time = period.end?.checked_sub(margin)?;
        let first_time = last_time.checked_sub(period.allowed_time(settings) + margin)?;
        (first_time >= period.start).then_some([first_time, last_time])
    });
    read_times.flatten().map(|time| PlannedOp { at_ms: to_millis(time), node: node.clone(), op: op.clone() }).collect()
}

/// The clients of a run after its main phase.
pub(super) struct RecoveryPhase<'c> {
    pub(super) case: &'c Case,
    pub(super) settings: &'c RecoverySettings,
    pub(super) clients: Vec<ClientTask>,
    pub(super) history: SharedHistory,
    pub(super) watch: RecoveryWatch,
    pub(super) programs: Programs,
    pub(super) checks: &'c CheckProgress,
}

impl RecoveryPhase<'_> {
    /// Runs the rest of the test. Writes that only show whether the system works come last, so that they cannot repair
    /// the damage that a fault has left.
    pub(super) async fn run(mut self, net: Net) {
        let has_recovered = if self.case.runs_actions() {
            // The final operations of this workload perform each action once, so they take the place of the probes.
            if let Some(time) = self.untested_bound() {
                sleep(time.saturating_sub(now())).await;
                self.run_final_round().await;
                self.checks.settle().await;
            } else {
                self.checks.settle().await;
                self.run_final_reads().await;
            }
            !self.has_stuck_node()
        } else {
            self.run_final_reads().await;
            self.clients[0].repeat_disputed_reads(self.case).await;
            self.checks.settle().await;
            !self.has_stuck_node() && self.probe_operations().await
        };
        if has_recovered {
            self.wait_for_open_requests().await;
            self.retry_failed_actions().await;

            self.clients[0].history_writer = self.history.clone();
            self.clients[0].run_quiet_phase(self.case, net).await;
        }
    }

    async fn retry_failed_actions(&mut self) {
        let periods = healed_periods(self.case);
        let Some(first_period) = periods.first() else { return };
        if !self.case.runs_actions() {
            return;
        }

        let actions = find_failed_actions(&self.case.scripts, &self.snapshot(), first_period.outage_start);
        self.checks.finish().await;
        self.programs.close_assertions();
        Retrier::new(self.case, &mut self.clients[0], &self.history, self.settings.stall_timeout()).run(&actions).await;
    }

    /// Returns the end of `recovery.within` after the last fault, unless the load continued long enough to test it.
    fn untested_bound(&self) -> Option<Duration> {
        let bound = self.settings.within?;
        let time = healed_periods(self.case).last()?.start + bound;
        (time + MIN_LOAD_AFTER_BOUND > self.case.main_phase().end).then(|| time.max(self.load_end()))
    }

    async fn run_final_round(&mut self) {
        let start_ms = to_millis(now());
        join_all(self.clients.iter_mut().map(|client| run_final_reads(client, self.case, start_ms))).await;
    }

    /// Performs the final reads, and repeats them for as long as they miss work that may only be late.
    async fn run_final_reads(&mut self) {
        let (load_end, settled_at) = (self.load_end(), self.case.settled_at());
        let first_round = self.settings.within.filter(|_| may_lag(self.case)).map(|bound| load_end + bound);
        if let Some(time) = first_round.filter(|time| *time < settled_at) {
            sleep(time.saturating_sub(now())).await;
            RecoveryEvent::FinalReads { was_behind: false }.record(&self.history);
        } else {
            sleep_until(self.clients[0].instant_at(self.case.settled_ms())).await;
        }
        let (first_wakeups, mut progress) = (self.watch.wakeups(), (0, load_end));
        loop {
            let round_start = now();
            self.run_final_round().await;
            if !may_lag(self.case) || self.has_stuck_node() {
                return;
            }
            let history = self.snapshot();
            let was_behind = is_behind(&run_checkers(self.case, &history, &BTreeMap::new()));
            let next_round = if was_behind {
                let backlog = Backlog::at(&history.operations().unwrap_or_default(), Duration::MAX);
                if backlog.done() > progress.0 {
                    progress = (backlog.done(), if progress.0 == 0 { load_end } else { round_start });
                }
                let deadline = self.late_work_deadline(&backlog, progress.1, self.watch.wakeups() - first_wakeups);
                (round_start < deadline.max(settled_at)).then(|| self.next_round(deadline.max(settled_at)))
            } else {
                (round_start < settled_at).then_some(settled_at)
            };
            let Some(next_round) = next_round else { return };
            sleep(next_round.saturating_sub(now())).await;
            RecoveryEvent::FinalReads { was_behind }.record(&self.history);
        }
    }

    /// Returns the time at which missing work counts as stalled or lost. Only jobs get the long wait, because queues
    /// redeliver a job long after its worker has vanished.
    fn late_work_deadline(&self, backlog: &Backlog, last_progress: Duration, wakeups: u64) -> Duration {
        let (load_end, stall_timeout) = (self.load_end(), self.settings.stall_timeout());
        let latest_deadline = load_end + self.settings.late_work_timeout();
        let is_default_wait = self.settings.max_wait.is_none();
        if is_crash_looping(self.case, &self.history) {
            load_end
        } else if backlog.is_stalled(self.healed_at()) {
            latest_deadline.min(last_progress + stall_timeout)
        } else if is_default_wait && (backlog.accepted == 0 || wakeups > MAX_WAKEUPS) {
            load_end + stall_timeout
        } else {
            latest_deadline
        }
    }

    /// Returns the time of the next round. The pauses grow with the time since the load ended, and a round falls on the
    /// end of `within`.
    fn next_round(&self, deadline: Duration) -> Duration {
        let pause = (now().saturating_sub(self.load_end()) / 2).clamp(PAUSE_RANGE.0, PAUSE_RANGE.1);
        let bound_end = self.settings.within.map(|bound| self.load_end() + bound).filter(|time| *time > now());
        (now() + pause).min(deadline).min(bound_end.unwrap_or(deadline))
    }

    /// Waits until the programs have completed all abandoned requests, and records the requests that stay open.
    async fn wait_for_open_requests(&self) {
        let deadline_for = |sent_at: Duration| sent_at.max(self.load_end()) + self.settings.stall_timeout();
        while self.watch.open_requests().iter().any(|request| now() < deadline_for(request.sent_at)) {
            sleep(PAUSE_RANGE.0).await;
        }
        for request in self.watch.open_requests() {
            let event =
                RecoveryEvent::HungRequest { node: request.node, request: request.line, sent_at: request.sent_at };
            event.record(&self.history);
        }
    }

    /// Repeats each kind of request that has not succeeded since the last fault, until it succeeds. Returns whether all
    /// of them did. The probes are not operations in the history, so no checker sees them.
    async fn probe_operations(&mut self) -> bool {
        if healed_periods(self.case).is_empty() {
            return true;
        }
        let history = self.snapshot();
        let attempts = find_attempts(&history, &history.operations().unwrap_or_default(), self.clients.len());
        let mut pending = last_attempts(&attempts);
        pending.retain(|attempt| attempt.error.is_some() || attempt.started_at < self.healed_at());
        pending.retain(|attempt| !self.case.dead.contains(&attempt.node));
        let pool = if pending.is_empty() { Vec::new() } else { self.generate_probes() };
        let (deadline, mut round) = (now() + self.settings.stall_timeout(), 0);
        loop {
            let mut failing = Vec::new();
            for attempt in pending {
                let Some(op) = pool.iter().filter(|op| op.f == attempt.operation).cycle().nth(round) else { continue };
                if self.send_probe(&attempt.node, op).await {
                    continue;
                }
                if round > 0 && (now() >= deadline || is_crash_looping(self.case, &self.history)) {
                    return false;
                }
                failing.push(attempt);
            }
            if failing.is_empty() {
                return true;
            }
            (pending, round) = (failing, round + 1);
            sleep(self.next_round(deadline).saturating_sub(now())).await;
        }
    }

    /// Sends one probe and records its result. Returns `false` if the probe was sent and failed.
    async fn send_probe(&mut self, node: &str, op: &Op) -> bool {
        let client = &mut self.clients[0];
        client.history_writer = SharedHistory::default();
        let mut setup = Vec::new();
        // The operation may only lack its object, such as a link that the plan does not use.
        if !client.client.prepare(op).await {
            setup = (self.case.workload.setup)(&[vec![PlannedOp { at_ms: 0, node: node.to_owned(), op: op.clone() }]]);
            if setup.is_empty() {
                return true;
            }
        }

        let started_at = now();
        let invoke_all = async {
            for op in setup.iter().chain([op]) {
                client.invoke(&Arc::from(node), op).await?;
            }
            Ok::<(), String>(())
        };
        let error = invoke_all.await.err().map(|error| sanitize(&error, MAX_ERROR_CHARS));
        let has_failed = error.is_some();
        let event = RecoveryEvent::Probe { node: node.to_owned(), operation: op.f.clone(), started_at, error };
        event.record(&self.history);
        !has_failed
    }

    /// Generates operations whose unique values do not occur in the plan.
    fn generate_probes(&self) -> Vec<Op> {
        let skipped_count = self.case.scripts.iter().map(Vec::len).sum::<usize>().max(MIN_SKIPPED_OPERATIONS);
        let length = Duration::from_millis((skipped_count + PROBE_POOL_SIZE) as u64);
        let shape = WorkloadShape { nodes: self.case.client_facing_nodes(), clients: 1, length, rate: 1000 };
        let scripts = self.case.node_kind().generate_scripts(self.case.workload, self.case.seed, &shape);
        scripts.into_iter().flatten().rev().take(PROBE_POOL_SIZE).map(|planned_op| planned_op.op).collect()
    }

    fn snapshot(&self) -> History {
        self.history.inspect(History::clone)
    }

    fn has_stuck_node(&self) -> bool {
        self.clients.first().is_some_and(|client| !client.tracker.stuck_nodes(self.case).is_empty())
    }

    fn load_end(&self) -> Duration {
        Duration::from_millis(self.case.faults_end_ms())
    }

    fn healed_at(&self) -> Duration {
        healed_periods(self.case).last().map_or(Duration::ZERO, |period| period.start)
    }
}
