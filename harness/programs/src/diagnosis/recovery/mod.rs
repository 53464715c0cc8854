//! Checks that real programs work again after their faults, and measures how long that takes.
//!
//! The checks run only for plans with [`RecoverySettings`]. The clients collect the observations, and this module
//! evaluates them.
//!
//! | Module | Purpose |
//! |---|---|
//! | `periods` | Finds the periods without faults |
//! | `events` | Stores the clients' observations in the history |
//! | [`data_loss`] | Excuses the losses that the config allows |
//! | `attempts` | Measures how long requests kept failing |
//! | `relapses` | Finds requests that work again only some of the time |
//! | `retries` | Selects the failed actions that the clients send again |
//! | `backlog` | Tells late, stalled and lost work apart |
//! | `finding` | Describes the findings |

pub mod attempts;
pub mod backlog;
mod contention;
pub mod data_loss;
pub mod events;
mod finding;
pub mod periods;
mod relapses;
pub mod retries;
#[cfg(test)]
pub(super) mod tests;

use std::time::Duration;

use netsplit_checker::{Evidence, History, Operation, Verdict};
use netsplit_core::judge::signature::RECOVERY_CHECKER;
use netsplit_core::judge::{CheckerResult, Results};
use netsplit_core::plan::Plan;
use netsplit_core::recording::Recording;
use netsplit_core::recording::action_record::is_success;

use crate::config_types::ProgramPlan;
use crate::config_types::application::recovery::RecoverySettings;
use crate::diagnosis::checks::describe::code;
use crate::diagnosis::recovery::events::{RecoveryEvent, Retry};
use crate::diagnosis::recovery::periods::HealedPeriod;
use attempts::{Attempt, find_attempts, find_comebacks, last_attempts};
use backlog::{Backlog, find_stall_between_faults, is_behind};
pub use finding::RecoveryFinding;
use finding::{Problem, describe_relapse, format_period};
use relapses::{Relapse, find_relapse};

/// The time after a fault for which occasional errors raise no doubt, in addition to the length of the fault.
const RECONNECTION_TIME: Duration = Duration::from_secs(5);

/// The number of requests for which a success rate is meaningful.
const MIN_REQUESTS: usize = 10;

/// The observations of one run that concern its recovery.
pub struct RecoveryAnalysis<'r> {
    plan: &'r Plan,
    settings: &'r RecoverySettings,
    history: &'r History,
    operations: &'r [Operation<'r>],
    periods: Vec<HealedPeriod>,
    attempts: Vec<Attempt>,
    /// The start times of the last round of final reads that missed work, and of the following round.
    late_rounds: Option<(Duration, Duration)>,
    /// Whether the last round of final reads missed work.
    is_behind: bool,
}

impl<'r> RecoveryAnalysis<'r> {
    /// Analyzes a run whose checkers returned `verdicts`. Returns `None` if the plan does not use the recovery checks,
    /// or if the run ended early.
    pub fn new(
        plan: &'r Plan,
        recording: &'r Recording,
        operations: &'r [Operation<'r>],
        verdicts: &[CheckerResult],
    ) -> Option<RecoveryAnalysis<'r>> {
        let (settings, history) =
            (plan.recovery_settings().filter(|_| recording.panicked.is_none())?, &recording.history);
        let (mut previous_round, mut late_rounds) = (plan.settled_at(), None);
        for (event, observation) in RecoveryEvent::find_all(history) {
            if let RecoveryEvent::FinalReads { was_behind } = observation {
                late_rounds = was_behind.then_some((previous_round, event.time)).or(late_rounds);
                previous_round = event.time;
            }
        }
        let steps = plan.schedule.iter().map(|step| recording.resolve_step(step));
        let mut analysis = RecoveryAnalysis {
            plan,
            settings,
            history,
            operations,
            periods: HealedPeriod::find_all(steps, plan.length_ms),
            attempts: find_attempts(history, operations, plan.scripts.len()),
            late_rounds,
            is_behind: verdicts.iter().any(|result| is_behind(std::slice::from_ref(result))),
        };
        // In stored results, the finding about a backlog has replaced the findings about lost jobs.
        analysis.is_behind |=
            late_rounds.is_some() && Backlog::at(operations, Duration::MAX).is_stalled(analysis.healed_at());
        Some(analysis)
    }

    /// Returns whether `result` only reports jobs that are missing because the system has stalled or is still busy.
    pub(super) fn explains(&self, result: &CheckerResult) -> bool {
        is_behind(std::slice::from_ref(result)) && self.find_final_backlog().is_some()
    }

    /// Returns the findings in the form that results store, or `None` if there are none.
    pub(super) fn to_result(&self) -> Option<CheckerResult> {
        let evidence: Vec<Evidence> = self.findings().iter().map(RecoveryFinding::to_evidence).collect();
        (!evidence.is_empty())
            .then(|| CheckerResult { checker: RECOVERY_CHECKER.into(), verdict: Verdict::Invalid(evidence) })
    }

    /// Returns the findings, at most one for each anomaly.
    pub fn findings(&self) -> Vec<RecoveryFinding> {
        let problems = [
            self.find_final_backlog().or_else(|| self.find_stall_between_faults()),
            self.find_unrecovered_operation()
                .or_else(|| self.find_overdue_relapse())
                .or_else(|| self.find_failed_retry()),
            self.find_hung_requests(),
            self.find_slow_recovery(),
            self.find_low_success_rate(),
        ];
        problems.into_iter().flatten().map(RecoveryFinding).collect()
    }

    fn find_relapse(&self, period: HealedPeriod, delay: Duration) -> Option<Relapse> {
        find_relapse(&self.attempts, self.periods[0].outage_start, period, period.start + delay)
    }

    fn find_overdue_relapse(&self) -> Option<Problem> {
        let overdue = |period: &HealedPeriod| self.find_relapse(*period, period.allowed_time(self.settings));
        self.periods.iter().find_map(overdue).map(Problem::Relapse)
    }

    /// Returns the retries that needed several attempts, each with the time of its last result.
    fn retries(&self) -> impl Iterator<Item = (Retry, Duration)> {
        RecoveryEvent::find_all(self.history).filter_map(|(event, observation)| match observation {
            RecoveryEvent::Retry(retry) => Some((retry, event.time)),
            _ => None,
        })
    }

    fn find_failed_retry(&self) -> Option<Problem> {
        let (retry, ended_at) = self.retries().find(|(retry, _)| retry.error.is_some())?;
        Some(Problem::FailedRetry { retry, ended_at, healed_at: self.healed_at() })
    }

    /// Returns the time after the last fault at which the last retry got a response, if stale connections do not
    /// explain its failures.
    fn slow_retry_time(&self) -> Option<Duration> {
        let is_slow = |(retry, ended_at): &(Retry, Duration)| *ended_at > retry.started_at + 2 * RECONNECTION_TIME;
        self.retries().filter(is_slow).last().map(|(_, ended_at)| ended_at.saturating_sub(self.healed_at()))
    }

    /// Returns the reason if the system has not clearly recovered, but has not clearly failed to either.
    pub(super) fn inconclusive_reason(&self) -> Option<String> {
        self.describe_lasting_refusal().or_else(|| self.describe_late_errors())
    }

    /// Only the config can say whether a refusal is the right response or the symptom of a stale lock.
    fn describe_lasting_refusal(&self) -> Option<String> {
        self.retries().find_map(|(retry, ended_at)| {
            Some(format!(
                "{} was still refused {} after a fault: {}. An idle object never got that response before the \
                 fault. This is a bug unless the response is expected, in which case list it in `refused`",
                code(&retry.request),
                format_period(ended_at.saturating_sub(self.healed_at())),
                code(&retry.refusal?)
            ))
        })
    }

    /// Describes errors that lasted until the end of the load, which came too early to call them a violation.
    fn describe_late_errors(&self) -> Option<String> {
        let period = *self.periods.last()?;
        let loaded_time = self.plan.main_phase().end.saturating_sub(period.start);
        let delay = (loaded_time / 2).max(RECONNECTION_TIME + period.start.saturating_sub(period.outage_start));
        let relapse = self.find_relapse(period, delay)?;
        // Errors that stopped well before the end were part of the recovery.
        if relapse.last_error.ended_at < period.start + loaded_time * 4 / 5 {
            return None;
        }
        Some(format!(
            "{}. Set `recovery.within`, or raise `--duration` to see whether the errors stop",
            describe_relapse(&relapse)
        ))
    }

    fn describe_recovery_time(&self) -> Option<String> {
        let comebacks = find_comebacks(&self.attempts, &self.periods);
        let load_end = self.plan.main_phase().end;
        let (mut longest_recovery, mut longest_failure) = (None, None);
        for comeback in &comebacks {
            let Some(response) = comeback.first_response else { continue };
            let since_fault = |attempt: &Attempt| attempt.ended_at.saturating_sub(comeback.period.start);
            // The clients are idle between the load and the final operations. That wait is not recovery time.
            if response.started_at <= load_end
                || comeback.last_failure.is_some_and(|failure| failure.started_at > load_end)
            {
                longest_recovery = longest_recovery.max(Some(since_fault(response)));
            } else {
                longest_failure = longest_failure.max(comeback.last_failure.map(since_fault));
            }
        }
        let has_recovered = last_attempts(&self.attempts).iter().all(|attempt| attempt.error.is_none())
            && self.find_overdue_relapse().is_none()
            && self.find_failed_retry().is_none()
            && self.inconclusive_reason().is_none();
        let has_refusals =
            comebacks.iter().filter_map(|comeback| comeback.first_response).any(|first| first.is_refusal);
        let outcome = if has_refusals { "succeeded or were refused as expected" } else { "succeeded again" };
        let request_text = match (self.slow_retry_time(), longest_failure) {
            _ if !has_recovered => None,
            (Some(time), _) => Some(format!("some requests kept failing until {} after a fault", format_period(time))),
            (None, Some(time)) => Some(format!(
                "requests still failed when the load ended, {} after a fault, but succeeded later",
                format_period(time)
            )),
            (None, None) => {
                longest_recovery.map(|time| format!("requests {outcome} within {} after a fault", format_period(time)))
            }
        };
        let work_text = self.late_rounds.map(|(_, last_round)| {
            let waited = format_period(self.time_after_load(last_round));
            if self.is_behind {
                format!("acknowledged work was still missing {waited} after the load")
            } else {
                format!("late work was done within {waited} after the load")
            }
        });
        request_text.into_iter().chain(work_text).reduce(|first, second| format!("{first}, and {second}"))
    }

    fn time_after_load(&self, time: Duration) -> Duration {
        time.saturating_sub(self.plan.main_phase().end)
    }

    fn healed_at(&self) -> Duration {
        self.periods.last().map_or(Duration::ZERO, |period| period.start)
    }

    /// Returns the problem if the newest jobs are missing at the end. The system has stalled unless it was still making
    /// progress.
    fn find_final_backlog(&self) -> Option<Problem> {
        let (_, last_round) = self.late_rounds.filter(|_| self.is_behind)?;
        let backlog =
            Some(Backlog::at(self.operations, Duration::MAX)).filter(|all| all.is_stalled(self.healed_at()))?;
        let waited = self.time_after_load(last_round);
        // The first round of reads shows no progress, because it has no earlier round to compare with.
        let (second_round, _) = RecoveryEvent::find_all(self.history)
            .find(|(_, event)| matches!(event, RecoveryEvent::FinalReads { was_behind: true }))?;
        let recently = second_round.time.max(last_round.saturating_sub(self.settings.stall_timeout() / 2));
        Some(if Backlog::at(self.operations, recently).done() < backlog.done() {
            Problem::Unfinished { backlog, waited }
        } else {
            Problem::Stalled { backlog, waited, next_fault: None }
        })
    }

    fn find_stall_between_faults(&self) -> Option<Problem> {
        self.periods.iter().find_map(|period| {
            let min_time = period.allowed_time(self.settings);
            period.end.filter(|end| end.saturating_sub(period.start) >= min_time)?;
            let (backlog, waited) = find_stall_between_faults(self.operations, period, min_time)?;
            Some(Problem::Stalled { backlog, waited, next_fault: period.end })
        })
    }

    fn find_unrecovered_operation(&self) -> Option<Problem> {
        let between_faults = find_comebacks(&self.attempts, &self.periods).into_iter().find_map(|comeback| {
            let (period, failure) = (comeback.period, comeback.last_failure?);
            let is_overdue = failure.started_at > period.start + period.allowed_time(self.settings);
            (is_overdue && period.end.is_some() && comeback.first_response.is_none()).then_some((period, failure))
        });
        let after_last_fault = || {
            // The probes end with a failure only if their time has run out.
            let last_probe = self.attempts.last().filter(|attempt| attempt.index.is_none())?;
            last_probe.error.is_some().then_some((*self.periods.last()?, last_probe))
        };
        let (period, failure) = between_faults.or_else(after_last_fault)?;
        Some(Problem::NotRecovered { failure: failure.clone(), healed_at: period.start, next_fault: period.end })
    }

    fn find_hung_requests(&self) -> Option<Problem> {
        let mut requests = RecoveryEvent::find_all(self.history).filter_map(|(event, observation)| {
            let RecoveryEvent::HungRequest { node, request, sent_at } = observation else { return None };
            Some((node, request, sent_at, event.time.saturating_sub(self.healed_at().max(sent_at))))
        });
        let (node, request, sent_at, waited) = requests.next()?;
        Some(Problem::HungRequests { count: 1 + requests.count(), node, request, sent_at, waited })
    }

    fn find_slow_recovery(&self) -> Option<Problem> {
        let bound = self.settings.within?;
        let slow_requests = find_comebacks(&self.attempts, &self.periods).into_iter().find_map(|comeback| {
            let (healed_at, failure) = (comeback.period.start, comeback.first_response.and(comeback.last_failure)?);
            (failure.started_at > healed_at + bound).then(|| Problem::SlowRequests {
                failure: failure.clone(),
                healed_at,
                bound,
            })
        });
        slow_requests.or_else(|| {
            let (behind_at, done_at) = self.late_rounds.filter(|_| !self.is_behind)?;
            let (behind_after, done_after) = (self.time_after_load(behind_at), self.time_after_load(done_at));
            (behind_after >= bound).then_some(Problem::LateWork { behind_after, done_after, bound })
        })
    }

    fn find_low_success_rate(&self) -> Option<Problem> {
        let bound = self.settings.min_success_rate?;
        let main_phase = self.plan.main_phase();
        let operations = self.operations.iter().filter(|operation| main_phase.contains(&operation.invocation().time));
        let total = operations.clone().count();
        let succeeded = operations.filter(|operation| operation.completion().is_some_and(is_success)).count();
        (total >= MIN_REQUESTS && !bound.is_reached_by(succeeded, total)).then_some(Problem::LowSuccessRate {
            succeeded,
            total,
            bound,
        })
    }
}

/// Describes how long the recovery took, as a sentence without the final period. Returns `None` if there was nothing to
/// recover from, or if nothing recovered.
pub fn describe_recovery_time(
    plan: &Plan,
    recording: &Recording,
    operations: &[Operation<'_>],
    results: &Results,
) -> Option<String> {
    RecoveryAnalysis::new(plan, recording, operations, &results.verdicts)
        .filter(|_| results.was_checked())?
        .describe_recovery_time()
}

/// Returns the index at which the last round of final reads starts, unless that round started after the settle time as
/// planned.
pub(super) fn last_round_index(history: &History) -> Option<u64> {
    let rounds =
        RecoveryEvent::find_all(history).filter(|(_, event)| matches!(event, RecoveryEvent::FinalReads { .. }));
    rounds.last().map(|(event, _)| event.index)
}
