//! Tests the schedule with checks whose results are a function of the time.

use std::cell::Cell;

use futures::FutureExt;
use futures::future::LocalBoxFuture;

use super::*;
use crate::application::checks::Evaluation;
use crate::config_types::application::request::Period;

/// The main phase lasts from second 1 to second 10.
const END: u64 = 10;

/// Returns the result of a check at the given second.
type Script = fn(u64) -> Evaluation;

struct ScriptedCheck<'c> {
    script: Script,
    origin: Instant,
    busy_until: u64,
    attempt_count: &'c Cell<u32>,
}

impl Evaluate for ScriptedCheck<'_> {
    fn evaluate(&mut self) -> LocalBoxFuture<'_, Evaluation> {
        self.attempt_count.set(self.attempt_count.get() + 1);
        std::future::ready((self.script)(self.origin.elapsed().as_secs())).boxed_local()
    }

    fn view(&self) -> View {
        View { sample: None, fingerprint: self.origin.elapsed().as_secs().min(self.busy_until) }
    }

    fn missing_evidence(&self) -> Option<Inconclusive> {
        None
    }
}

fn observation() -> Box<Observation> {
    let (query, identifiers) = (String::new(), Vec::new());
    Box::new(Observation { query, node: None, key: None, mismatch: Mismatch::NoRows, identifiers })
}

#[expect(clippy::unnecessary_wraps, reason = "scripts combine this result with errors")]
fn holds_if(condition: bool) -> Evaluation {
    Ok(if condition { Outcome::Holds } else { Outcome::Fails(observation()) })
}

fn error(kind: ErrorKind) -> Evaluation {
    Err(EvaluationError { kind, query: String::new(), message: "why".into() })
}

struct Run {
    records: Vec<CheckRecord>,
    seconds: u64,
    attempt_count: u32,
}

/// Runs the checks in a run whose first fault starts at second 3.
fn run_scripts(scripts: &[(CheckKind, Script)]) -> Run {
    run_with_settle_time(scripts, 1, 0)
}

/// The data keeps changing until the second `busy_until`, and the final actions take one second.
fn run_with_settle_time(scripts: &[(CheckKind, Script)], settle_seconds: u64, busy_until: u64) -> Run {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_time().start_paused(true).build().unwrap();
    runtime.block_on(async {
        let (origin, attempt_count) = (Instant::now(), Cell::new(0));
        let check = Check { within: Some(Period(Duration::from_mins(1))), ..Check::default() };
        let to_monitor = |&(kind, script): &(CheckKind, Script)| {
            Monitor::new(
                kind,
                "rule",
                &check,
                Box::new(ScriptedCheck { script, origin, busy_until, attempt_count: &attempt_count }),
            )
        };
        let mut monitors: Vec<Monitor<'_>> = scripts.iter().map(to_monitor).collect();
        let timeline = Timeline {
            origin,
            start: Duration::from_secs(1),
            first_fault: Some(Duration::from_secs(3)),
            end: Duration::from_secs(END),
            settled: Duration::from_secs(END + settle_seconds),
            last_change: Cell::default(),
            // The checks have their own time limit, which a clock step must not extend.
            clock_step: Duration::from_hours(1),
            is_workload_finished: &|| origin.elapsed().as_secs() > END,
        };
        let result = run(&mut monitors, &timeline, (settle_seconds > 1).then(|| sleep(Duration::from_secs(1)))).await;
        let records: Vec<CheckRecord> = monitors.into_iter().map(|monitor| monitor.record).collect();
        let is_misconfigured =
            |record: &CheckRecord| matches!(record.inconclusive, Some(Inconclusive::Misconfigured(_)));
        assert_eq!(result.is_err(), records.iter().any(is_misconfigured));
        Run { records, seconds: origin.elapsed().as_secs(), attempt_count: attempt_count.get() }
    })
}

/// Returns the second at which each check failed.
fn failure_times(scripts: &[(CheckKind, Script)]) -> Vec<Option<u64>> {
    let records = run_scripts(scripts).records;
    assert!(records.iter().all(|record| record.inconclusive.is_none()), "{records:?}");
    records.iter().map(|record| Some(record.violation.as_ref()?.at.as_secs())).collect()
}

#[test]
fn an_always_check_fails_on_a_brief_violation_but_not_on_an_outage() {
    assert_eq!(failure_times(&[(CheckKind::Always, |time| holds_if(time != 5))]), [Some(5)]);
    let outage: Script = |time| if (3..25).contains(&time) { error(ErrorKind::Unavailable) } else { holds_if(true) };
    assert_eq!(failure_times(&[(CheckKind::Always, outage)]), [None]);
}

#[test]
fn an_ambiguous_failure_counts_only_before_the_first_fault_or_if_it_lasts() {
    fn fails_during(seconds: std::ops::Range<u64>, time: u64) -> Evaluation {
        if seconds.contains(&time) { Ok(Outcome::FailsUnlessDisturbed(observation())) } else { holds_if(true) }
    }
    assert_eq!(failure_times(&[(CheckKind::Always, |time| fails_during(2..3, time))]), [Some(2)]);
    assert_eq!(failure_times(&[(CheckKind::Always, |time| fails_during(3..40, time))]), [None]);
    assert!(failure_times(&[(CheckKind::Always, |time| fails_during(3..999, time))])[0].is_some());
}

#[test]
fn a_run_ends_soon_after_its_eventually_checks_hold() {
    let Run { records, seconds, attempt_count } = run_scripts(&[(CheckKind::Eventually, |time| holds_if(time >= 14))]);
    assert_eq!(records[0].held_since.map(|time| time.as_secs() / 2), Some(7));
    assert!(seconds <= 21 && attempt_count < 20, "{seconds} s, {attempt_count} attempts");
}

#[test]
fn the_convergence_time_omits_the_work_of_the_final_actions() {
    let script: Script = |time| holds_if(time >= 14 && !(47..60).contains(&time));
    let Run { records, seconds, .. } = run_with_settle_time(&[(CheckKind::Eventually, script)], 30, 0);
    assert!(seconds >= 60, "the check must fail after the final actions");
    assert_eq!(records[0].held_since.map(|time| time.as_secs() / 2), Some(7));
}

#[test]
fn an_eventually_check_has_exactly_its_time_limit() {
    assert_eq!(failure_times(&[(CheckKind::Eventually, |time| holds_if(time >= END + 60))]), [None]);
    assert_eq!(failure_times(&[(CheckKind::Eventually, |time| holds_if(time > END + 60))]), [Some(END + 60)]);
}

#[test]
fn a_check_that_holds_only_while_work_is_pending_fails() {
    let is_paid: Script = |time| holds_if(time >= 40);
    let is_unique: Script = |time| holds_if(time < 40);
    for kind in [CheckKind::Eventually, CheckKind::Always] {
        let failures = failure_times(&[(CheckKind::Eventually, is_paid), (kind, is_unique)]);
        assert!(failures[0].is_none() && failures[1].is_some(), "{kind:?}: {failures:?}");
    }
    assert!(failure_times(&[(CheckKind::Eventually, |time| holds_if(time < END + 2))])[0].is_some());
}

#[test]
fn a_check_that_is_false_for_a_moment_passes_and_a_flapping_check_ends() {
    assert_eq!(failure_times(&[(CheckKind::Eventually, |time| holds_if(!(12..30).contains(&time)))]), [None]);
    assert!(run_scripts(&[(CheckKind::Eventually, |time| holds_if(time % 10 < 5))]).seconds < 200);
}

#[test]
fn a_service_that_never_returns_fails_an_eventually_check() {
    let script: Script = |time| if time < 3 { holds_if(false) } else { error(ErrorKind::Unavailable) };
    let violation = run_scripts(&[(CheckKind::Eventually, script)]).records.remove(0).violation.unwrap();
    assert_eq!(violation.observation.mismatch, Mismatch::Unavailable("why".into()));
    let record =
        run_scripts(&[(
            CheckKind::Always,
            |time| if time < 3 { holds_if(true) } else { error(ErrorKind::Unavailable) },
        )]);
    assert_eq!(record.records[0].inconclusive, Some(Inconclusive::NotEvaluatedAtEnd("why".into())));
}

#[test]
fn a_check_that_never_works_is_inconclusive_without_a_long_wait() {
    for kind in [CheckKind::Always, CheckKind::Eventually, CheckKind::Sometimes] {
        let Run { records, seconds, .. } = run_scripts(&[(kind, |_| error(ErrorKind::Rejected))]);
        assert_eq!(records[0].inconclusive, Some(Inconclusive::NeverEvaluated("why".into())));
        assert!(records[0].violation.is_none() && seconds < 30, "{kind:?}: {seconds}");
        assert_eq!(run_scripts(&[(kind, |_| error(ErrorKind::Misconfigured))]).seconds, 1);
    }
}

#[test]
fn a_sometimes_check_never_fails_and_stops_once_it_holds() {
    assert_eq!(failure_times(&[(CheckKind::Sometimes, |_| holds_if(false))]), [None]);
    let Run { records, attempt_count, .. } = run_scripts(&[(CheckKind::Sometimes, |time| holds_if(time == 2))]);
    assert_eq!((records[0].last_held_at, attempt_count), (Some(Duration::from_secs(2)), 3));
}

#[test]
fn rules_see_delayed_work_a_long_backlog_and_the_final_actions() {
    let fails = |kind, script: Script, busy_until| {
        run_with_settle_time(&[(kind, script)], 60, busy_until).records[0].violation.is_some()
    };
    assert!(fails(CheckKind::Eventually, |time| holds_if(time < END + 55), 0));
    assert!(fails(CheckKind::Always, |time| holds_if(time < END + 61), 0));
    assert!(fails(CheckKind::Always, |time| holds_if(time < 200), 200));
    assert!(!fails(CheckKind::Always, |time| holds_if(time < 200), 0));
    assert!(!fails(CheckKind::Always, |time| holds_if(time < 400), u64::MAX));
}
