//! Decides when each check is evaluated, and when a result is a violation.
//!
//! 1. From the start of the main phase, `always` and `sometimes` checks are evaluated at intervals. `eventually` checks
//!    are only tried, so that a mistake in a query shows early and short-lived data is seen.
//! 2. After the main phase, each `eventually` check is polled until it holds or its time limit has passed.
//! 3. A check can hold only because work is still pending. After the settle time, and once the data has stopped changing, the
//!    checks that hold are therefore evaluated again. A check that no longer holds returns to step 2.
//! 4. The `always` and `sometimes` checks are evaluated on the idle application. After the final actions, all checks are
//!    evaluated again.

#[cfg(test)]
mod tests;

use std::cell::Cell;
use std::time::Duration;

use futures::future::try_join_all;
use tokio::time::{Instant, sleep, sleep_until};

use super::{ErrorKind, Evaluate, EvaluationError, Outcome, View, bare_observation, no_data};
use crate::config_types::{Check, MAX_SETTLE_EXTENSION};
use crate::diagnosis::checks::describe::code;
use crate::diagnosis::records::checks::{
    CheckKind, CheckRecord, CheckViolation, Inconclusive, Mismatch, Observation, record_check,
};

/// The delay before the `eventually` checks that hold are evaluated again.
const CONFIRMATION_DELAY: Duration = Duration::from_secs(5);

/// The time for which the data must stay the same before the run ends, unless the settle time is shorter.
const STABLE_TIME: Duration = Duration::from_secs(30);

/// The shortest delays between two evaluations of a pending check that sends requests, and of one that runs commands.
const MIN_POLL_DELAY: Duration = Duration::from_millis(250);
const MIN_COMMAND_POLL_DELAY: Duration = Duration::from_secs(2);

/// The longest delay between two evaluations of a pending check, unless its time limit is much longer.
const MAX_POLL_DELAY: Duration = Duration::from_secs(15);

/// The longest default delay between two evaluations of a single request while the run waits for delayed work.
const MAX_SETTLING_INTERVAL: Duration = Duration::from_secs(3);

/// The time for which the last evaluation of an `always` check is retried, so that a service can finish restarting.
const FINAL_RETRY_TIME: Duration = Duration::from_mins(1);

/// The time for which a query is retried after the main phase if a working service has rejected every attempt.
const REJECTED_RETRY_TIME: Duration = Duration::from_secs(10);

/// The number of queries without a response that idle connections can explain. A server may close one at any time.
const MAX_UNANSWERED: u32 = 2;

/// The phases of a run, as times since `origin`.
pub(super) struct Timeline<'t> {
    pub(super) origin: Instant,
    /// The start of the main phase.
    pub(super) start: Duration,
    pub(super) first_fault: Option<Duration>,
    /// The end of the main phase, by which every fault has ended.
    pub(super) end: Duration,
    /// The end of the settle time.
    pub(super) settled: Duration,
    /// The last time at which a check saw other rows than before.
    pub(super) last_change: Cell<Duration>,
    /// The largest amount by which a fault sets a clock back.
    pub(super) clock_step: Duration,
    pub(super) is_workload_finished: &'t dyn Fn() -> bool,
}

impl Timeline<'_> {
    fn now(&self) -> Duration {
        self.origin.elapsed()
    }

    fn has_fault_started(&self) -> bool {
        self.first_fault.is_some_and(|start| start <= self.now())
    }

    /// Waits for the end of the settle time, and beyond it while a backlog keeps changing the data.
    async fn wait_for_delayed_work(&self) {
        let settled = self.settled;
        let stable_time = STABLE_TIME.min(settled.saturating_sub(self.end));
        let deadline = || (self.last_change.get() + stable_time).clamp(settled, settled + MAX_SETTLE_EXTENSION);
        while self.now() < deadline() {
            self.sleep_until(deadline()).await;
        }
    }

    async fn sleep_until(&self, time: Duration) {
        sleep_until(self.origin + time).await;
    }
}

/// A check and its results so far.
pub(super) struct Monitor<'c> {
    check: &'c Check,
    evaluator: Box<dyn Evaluate + 'c>,
    record: CheckRecord,
    /// Whether any attempt has produced a result, including the trial of an `eventually` check.
    has_worked: bool,
    /// Whether the time limit was restarted because the check stopped holding.
    has_restarted: bool,
    fingerprint: u64,
    /// The first error that kept the check from being evaluated, and that no fault explains.
    unexplained_error: Option<String>,
    unanswered_count: u32,
}

/// The result of an attempt. The error is the message of a misconfigured check, which ends the run.
type Attempt = Result<Result<Outcome, EvaluationError>, String>;

/// Evaluates the checks until all are decided, and records their results. `final_actions` lets the clients perform
/// their final actions, if they have any.
pub(super) async fn run(
    monitors: &mut [Monitor<'_>],
    timeline: &Timeline<'_>,
    final_actions: Option<impl Future<Output = ()>>,
) -> Result<(), String> {
    for monitor in &*monitors {
        record_check(&monitor.record);
    }
    timeline.sleep_until(timeline.start).await;
    let (mut eventual, mut continuous): (Vec<_>, Vec<_>) =
        monitors.iter_mut().partition(|monitor| monitor.record.kind == CheckKind::Eventually);
    poll_during(&mut continuous, timeline, settle(&mut eventual, timeline)).await?;
    if let Some(final_actions) = final_actions {
        final_actions.await;
        if continuous.iter().chain(&eventual).any(|monitor| !monitor.is_decided()) {
            poll_during(&mut continuous, timeline, confirm(&mut eventual, timeline)).await?;
        }
    }
    for monitor in monitors.iter_mut().filter(|monitor| !monitor.is_decided()) {
        monitor.record.inconclusive = monitor.missing_evidence();
        record_check(&monitor.record);
    }
    Ok(())
}

/// Evaluates the `always` and `sometimes` checks at intervals during `phase`, and once more at its end.
async fn poll_during(
    monitors: &mut [&mut Monitor<'_>],
    timeline: &Timeline<'_>,
    phase: impl Future<Output = Result<(), String>>,
) -> Result<(), String> {
    let poll_forever = async {
        try_join_all(monitors.iter_mut().map(|monitor| monitor.poll(timeline))).await?;
        std::future::pending::<Result<(), String>>().await
    };
    tokio::select! {
        biased;
        result = poll_forever => result?,
        result = phase => result?,
    }
    try_join_all(monitors.iter_mut().map(|monitor| monitor.evaluate_at_end(timeline))).await.map(drop)
}

/// Decides the `eventually` checks. Returns only after the workload has finished.
async fn settle(monitors: &mut [&mut Monitor<'_>], timeline: &Timeline<'_>) -> Result<(), String> {
    tokio::select! {
        biased;
        () = timeline.sleep_until(timeline.end) => {}
        result = try_join_all(monitors.iter_mut().map(|monitor| monitor.try_early(timeline))) => drop(result?),
    }
    timeline.sleep_until(timeline.end).await;
    try_join_all(monitors.iter_mut().map(|monitor| monitor.wait_until_true(timeline))).await?;
    while !(timeline.is_workload_finished)() {
        sleep(MIN_POLL_DELAY).await;
    }
    timeline.wait_for_delayed_work().await;
    while monitors.iter().any(|monitor| !monitor.is_decided()) {
        sleep(CONFIRMATION_DELAY).await;
        let undecided = monitors.iter_mut().filter(|monitor| !monitor.is_decided());
        let held_at_once = try_join_all(undecided.map(|monitor| monitor.wait_until_true(timeline))).await?;
        if held_at_once.into_iter().all(|held| held) {
            break;
        }
    }
    Ok(())
}

/// Decides the `eventually` checks again after the final actions, whose work gets a new time limit.
async fn confirm(monitors: &mut [&mut Monitor<'_>], timeline: &Timeline<'_>) -> Result<(), String> {
    sleep(CONFIRMATION_DELAY).await;
    let undecided = monitors.iter_mut().filter(|monitor| !monitor.is_decided());
    try_join_all(undecided.map(|monitor| monitor.confirm(timeline))).await.map(drop)
}

impl<'c> Monitor<'c> {
    pub(super) fn new(kind: CheckKind, name: &str, check: &'c Check, evaluator: Box<dyn Evaluate + 'c>) -> Monitor<'c> {
        Monitor {
            check,
            evaluator,
            record: CheckRecord::new(kind, name),
            has_worked: false,
            has_restarted: false,
            fingerprint: 0,
            unexplained_error: None,
            unanswered_count: 0,
        }
    }

    /// Returns whether further evaluations cannot change the result.
    fn is_decided(&self) -> bool {
        let CheckRecord { kind, last_held_at, violation, inconclusive, .. } = &self.record;
        violation.is_some() || inconclusive.is_some() || (*kind == CheckKind::Sometimes && last_held_at.is_some())
    }

    fn runs_commands(&self) -> bool {
        self.check.commands().next().is_some()
    }

    async fn attempt(&mut self) -> Attempt {
        let evaluation = self.evaluator.evaluate().await;
        match &evaluation {
            Ok(_) => self.has_worked = true,
            // A query that has worked before is not misconfigured. The application may have changed its schema.
            Err(error) if error.kind == ErrorKind::Misconfigured && !self.has_worked => {
                self.record.inconclusive = Some(Inconclusive::Misconfigured(error.message.clone()));
                record_check(&self.record);
                return Err(error.message.clone());
            }
            Err(_) => self.record.error_count += 1,
        }
        Ok(evaluation)
    }

    fn count(&mut self, timeline: &Timeline<'_>, holds: bool) {
        let View { sample, fingerprint } = self.evaluator.view();
        if std::mem::replace(&mut self.fingerprint, fingerprint) != fingerprint {
            timeline.last_change.set(timeline.now());
        }
        self.record.sample = sample;
        self.record.count_evaluation(timeline.now(), holds);
        record_check(&self.record);
    }

    fn fail(&mut self, timeline: &Timeline<'_>, observation: Observation) {
        let violation = CheckViolation { at: timeline.now(), last_held_at: self.record.last_held_at, observation };
        self.record.violation = (self.record.kind != CheckKind::Sometimes).then_some(violation);
        self.count(timeline, false);
    }

    fn give_up(&mut self, error: EvaluationError) {
        let reason = if self.has_worked { Inconclusive::NotEvaluatedAtEnd } else { Inconclusive::NeverEvaluated };
        self.record.inconclusive = Some(reason(error.message));
        record_check(&self.record);
    }

    /// Returns whether waiting is unlikely to fix `error`, because the service works and has never accepted the query.
    fn is_hopeless(&self, error: &EvaluationError, waiting_time: Duration) -> bool {
        !self.has_worked
            && !error.is_outage()
            && error.kind != ErrorKind::Suspect
            && waiting_time >= REJECTED_RETRY_TIME
    }

    /// Evaluates an `always` or `sometimes` check at intervals until it is decided.
    async fn poll(&mut self, timeline: &Timeline<'_>) -> Result<(), String> {
        while !self.is_decided() {
            match self.attempt().await? {
                Ok(Outcome::Holds) => self.count(timeline, true),
                Ok(Outcome::FailsUnlessDisturbed(_)) if timeline.has_fault_started() => {}
                Ok(Outcome::Fails(observation) | Outcome::FailsUnlessDisturbed(observation)) => {
                    self.fail(timeline, *observation);
                }
                Err(error) => self.note_skipped_evaluation(error, timeline),
            }
            sleep(self.interval(timeline)).await;
        }
        Ok(())
    }

    /// Remembers an error that no fault explains, because the rule may have been broken at that time.
    fn note_skipped_evaluation(&mut self, error: EvaluationError, timeline: &Timeline<'_>) {
        // The first attempts may come before the application has created its data.
        if !self.has_worked {
            return;
        }
        let is_unexplained = match error.kind {
            ErrorKind::Unfit => true,
            _ if timeline.has_fault_started() => false,
            ErrorKind::Failed => true,
            ErrorKind::Rejected | ErrorKind::Misconfigured => !self.check.allow_missing,
            ErrorKind::Unanswered => {
                self.unanswered_count += 1;
                self.unanswered_count > MAX_UNANSWERED
            }
            ErrorKind::Unreachable | ErrorKind::Unavailable | ErrorKind::Undecided | ErrorKind::Suspect => false,
        };
        if is_unexplained {
            self.unexplained_error.get_or_insert(error.message);
        }
    }

    /// Returns the delay between two evaluations. The application becomes idle after the main phase, so it can grow.
    fn interval(&self, timeline: &Timeline<'_>) -> Duration {
        let is_settling = timeline.now() < timeline.settled + MAX_SETTLE_EXTENSION;
        let max_interval = match self.check.every {
            _ if !is_settling => Duration::MAX,
            Some(every) => every.0,
            None if self.runs_commands() || self.check.for_each.is_some() => MAX_POLL_DELAY,
            None => MAX_SETTLING_INTERVAL,
        };
        let idle_interval = timeline.now().saturating_sub(timeline.end) / 2;
        self.check.interval().max(idle_interval.min(max_interval))
    }

    /// Returns the reason if the evaluations are not enough for a pass.
    fn missing_evidence(&self) -> Option<Inconclusive> {
        let Some(error) = self.unexplained_error.as_ref().filter(|_| self.record.kind == CheckKind::Always) else {
            return self.evaluator.missing_evidence();
        };
        let reason = format!(
            "no fault explains why its query failed with {}. If this is intended, list the response in `unknown`",
            code(error)
        );
        Some(no_data(reason))
    }

    /// Evaluates an `always` or `sometimes` check on the final state.
    async fn evaluate_at_end(&mut self, timeline: &Timeline<'_>) -> Result<(), String> {
        let start_time = timeline.now();
        while !self.is_decided() {
            let waiting_time = timeline.now().saturating_sub(start_time);
            let is_last_attempt = waiting_time >= FINAL_RETRY_TIME;
            let is_sometimes = self.record.kind == CheckKind::Sometimes;
            match self.attempt().await? {
                Ok(Outcome::Holds) => {
                    self.count(timeline, true);
                    break;
                }
                Ok(Outcome::FailsUnlessDisturbed(_))
                    if timeline.has_fault_started() && !is_last_attempt && !is_sometimes => {}
                Ok(Outcome::Fails(observation) | Outcome::FailsUnlessDisturbed(observation)) => {
                    self.fail(timeline, *observation);
                    break;
                }
                Err(_) if is_sometimes && self.has_worked => break,
                Err(error) if is_last_attempt || self.is_hopeless(&error, waiting_time) => {
                    self.give_up(error);
                    break;
                }
                Err(_) => {}
            }
            sleep(self.poll_delay(waiting_time, self.check.time_limit(timeline.clock_step))).await;
        }
        Ok(())
    }

    /// Sends the queries of an `eventually` check until they have seen data, and ignores the result. Commands are not tried,
    /// because they are expensive and may assume that the faults have ended.
    async fn try_early(&mut self, timeline: &Timeline<'_>) -> Result<(), String> {
        while !self.runs_commands() && self.attempt().await?.is_err() {
            sleep(Duration::from_secs(1)).await;
        }
        while !self.runs_commands() && self.evaluator.missing_evidence().is_some() {
            sleep(Duration::from_secs(1).max(timeline.now().saturating_sub(timeline.start) / 4)).await;
            let _result = self.attempt().await?;
        }
        Ok(())
    }

    /// Returns the delay before the next evaluation, which grows with the time spent waiting.
    fn poll_delay(&self, waiting_time: Duration, time_limit: Duration) -> Duration {
        let max_delay = MAX_POLL_DELAY.max(time_limit / 20);
        let is_expensive = self.runs_commands() || self.check.for_each.is_some();
        let delay = if is_expensive { waiting_time } else { waiting_time / 3 };
        delay.clamp(if self.runs_commands() { MIN_COMMAND_POLL_DELAY } else { MIN_POLL_DELAY }, max_delay)
    }

    /// Decides an `eventually` check again. The record keeps the time at which the check held after the main phase,
    /// because the wait for the final actions is not convergence time.
    async fn confirm(&mut self, timeline: &Timeline<'_>) -> Result<(), String> {
        let held_since = self.record.held_since;
        self.has_restarted = false;
        self.wait_until_true(timeline).await?;
        self.record.held_since = self.record.held_since.and(held_since);
        record_check(&self.record);
        Ok(())
    }

    /// Polls an `eventually` check until it holds or is decided. Returns whether it held at the first attempt.
    async fn wait_until_true(&mut self, timeline: &Timeline<'_>) -> Result<bool, String> {
        let (start_time, time_limit) = (timeline.now(), self.check.time_limit(timeline.clock_step));
        let mut deadline = timeline.end + time_limit;
        let mut is_first_attempt = true;
        loop {
            let attempt_time = timeline.now();
            let mut evaluation = self.attempt().await?;
            // The first request on a connection fails if the service has restarted since the last request.
            if !self.runs_commands() && evaluation.as_ref().is_err_and(EvaluationError::is_outage) {
                evaluation = self.attempt().await?;
            }
            // Pending work can make a check false for a moment after it has held, so the time limit starts again once.
            if evaluation != Ok(Outcome::Holds) && self.record.held_since.take().is_some() && !self.has_restarted {
                self.has_restarted = true;
                deadline = deadline.max(attempt_time + time_limit);
            }
            let (is_late, waiting_time) = (attempt_time >= deadline, attempt_time.saturating_sub(start_time));
            match evaluation {
                Ok(Outcome::Holds) => {
                    self.count(timeline, true);
                    return Ok(is_first_attempt);
                }
                Ok(Outcome::Fails(observation) | Outcome::FailsUnlessDisturbed(observation)) if is_late => {
                    self.fail(timeline, *observation);
                }
                Ok(_) => self.count(timeline, false),
                Err(EvaluationError { kind, query, message })
                    if is_late
                        && self.has_worked
                        && !matches!(kind, ErrorKind::Undecided | ErrorKind::Unfit | ErrorKind::Suspect) =>
                {
                    self.fail(timeline, bare_observation(query, Mismatch::Unavailable(message)));
                }
                Err(error) if is_late || self.is_hopeless(&error, waiting_time) => self.give_up(error),
                Err(_) => {}
            }
            if self.is_decided() {
                return Ok(false);
            }
            is_first_attempt = false;
            timeline.sleep_until(deadline.min(timeline.now() + self.poll_delay(waiting_time, time_limit))).await;
        }
    }
}
