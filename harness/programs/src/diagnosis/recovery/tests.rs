//! Tests each finding with small histories on both sides of its threshold.

use netsplit_checker::{Actor, Event, Evidence, Kind, Value};
use netsplit_core::plan::Config;
use netsplit_core::plan::case::Case;
use netsplit_core::registry::Registry;
use netsplit_nemesis::{Fault, Step};
use serde_json::json;

use super::*;
use crate::config_types::ProgramPlan;
use crate::diagnosis::recovery::events::RECOVERY_ACTOR;

/// Builds the history of a single client. Times are in seconds unless their name says otherwise.
#[derive(Default)]
pub(crate) struct Script {
    pub(crate) history: History,
}

impl Script {
    fn push(&mut self, process: Actor<'_>, time_ms: u64, kind: Kind, f: &str, value: impl Into<Value>) {
        self.history.push(Event {
            index: self.history.len() as u64,
            time: Duration::from_millis(time_ms),
            node: Some("n1"),
            value: &value.into(),
            error: (kind == Kind::Fail).then_some("refused"),
            ..Event::new(process, kind, f)
        });
    }

    fn operation(&mut self, time: u32, kind: Kind, f: &str, argument: Value, result: Value) {
        self.push(Actor::Process(0), u64::from(time) * 1000, Kind::Invoke, f, argument);
        self.push(Actor::Process(0), u64::from(time) * 1000 + 10, kind, f, result);
    }

    /// Adds the element that equals `time`.
    pub(crate) fn add(&mut self, time: u32) {
        self.operation(time, Kind::Ok, "add", Value::Int(time.into()), Value::Int(time.into()));
    }

    pub(crate) fn read(&mut self, time: u32, elements: impl Iterator<Item = u32>) {
        self.operation(time, Kind::Ok, "read", Value::Nil, Value::list(elements.map(|n| Value::Int(n.into()))));
    }

    pub(crate) fn note(&mut self, actor: &str, time_ms: u64, f: &str, value: Value) {
        self.push(Actor::Other(actor), time_ms, Kind::Info, f, value);
    }

    fn observe(&mut self, time: u64, event: &RecoveryEvent) {
        let (name, value) = event.to_fields();
        self.note(RECOVERY_ACTOR, time * 1000, name, value);
    }

    /// Sends one request per second for 200 s. The requests in `outage` fail.
    fn with_outage(outage: std::ops::Range<u32>) -> Script {
        let mut script = Script::default();
        for time in 0..200 {
            let kind = if outage.contains(&time) { Kind::Fail } else { Kind::Ok };
            script.operation(time, kind, "write", Value::Nil, Value::Nil);
        }
        script
    }

    /// Returns the anomalies of a run that lasts 200 s and has a 5 s fault at each of `fault_times`.
    fn anomalies(&self, settings: &serde_json::Value, fault_times: &[u64], has_loss: bool) -> Vec<String> {
        let config = Config { nemesis: "none".into(), clients: 1, rate: 1, ..Config::default() };
        let mut plan = Case::generate(0, &config, &Registry::builtin()).unwrap().plan;
        let cluster = json!({ "command": "api", "application": { "recovery": settings } });
        plan.set_program_config(serde_json::from_value(cluster).unwrap());
        (plan.start_ms, plan.length_ms, plan.quiet_ms, plan.finale) = (0, 200_000, 1000, Vec::new());
        let fault = Fault::Pause { hosts: Vec::new() };
        let step =
            |time: &u64| Step { id: 0, at_ms: time * 1000, lasts_ms: 5000, mid_sync: false, fault: fault.clone() };
        plan.schedule = fault_times.iter().map(step).collect();
        let loss = Verdict::Invalid(vec![Evidence { anomaly: "lost".into(), ..Evidence::default() }]);
        let mut verdicts = Vec::from_iter(has_loss.then(|| CheckerResult { checker: "set".into(), verdict: loss }));
        let recording = Recording { history: self.history.clone(), ..Recording::default() };
        let operations = recording.history.operations().unwrap();
        let analysis = RecoveryAnalysis::new(&plan, &recording, &operations, &verdicts).unwrap();
        verdicts.retain(|result| !analysis.explains(result));
        verdicts.extend(analysis.to_result());
        let evidence = verdicts.into_iter().flat_map(|result| match result.verdict {
            Verdict::Invalid(evidence) => evidence,
            _ => Vec::new(),
        });
        evidence.map(|evidence| evidence.anomaly).collect()
    }
}

#[test]
fn requests_must_work_again_before_the_next_fault() {
    for (settings, outage, next_fault, expected) in [
        (json!({}), 10..100, 90, &["not-recovered"][..]),
        (json!({}), 10..85, 90, &[]),
        (json!({}), 10..80, 70, &[]),
        (json!({ "within": "3s" }), 10..19, 90, &[]),
        (json!({ "within": "3s" }), 10..20, 90, &["slow-recovery"]),
        (json!({ "within": "3s" }), 10..25, 20, &["not-recovered"]),
        (json!({ "min_success_rate": "95%" }), 10..20, 90, &[]),
        (json!({ "min_success_rate": "95%" }), 10..21, 90, &["low-success-rate"]),
    ] {
        let anomalies = Script::with_outage(outage.clone()).anomalies(&settings, &[10, next_fault], false);
        assert_eq!(anomalies, expected, "{settings}, {outage:?}, {next_fault}");
    }
}

#[test]
fn the_last_probe_decides_whether_an_operation_has_recovered() {
    let mut script = Script::with_outage(10..200);
    for (time, error, expected) in [(250, Some("refused"), &["not-recovered"][..]), (300, None, &[])] {
        let (started_at, error) = (Duration::from_secs(time), error.map(str::to_owned));
        script.observe(time, &RecoveryEvent::Probe { node: "n1".into(), operation: "write".into(), started_at, error });
        assert_eq!(script.anomalies(&json!({}), &[10], false), expected);
    }
}

#[test]
fn missing_jobs_are_late_stalled_or_lost() {
    for (settings, missing, expected) in [
        (json!({}), 0..0, &[][..]),
        (json!({ "within": "2s" }), 0..0, &[]),
        (json!({ "within": "1s" }), 0..0, &["slow-recovery"]),
        (json!({}), 8..17, &["lost"]),
        (json!({}), 18..20, &["lost"]),
        (json!({}), 17..20, &["stalled"]),
    ] {
        let mut script = Script::default();
        (0..20).for_each(|time| script.add(time));
        script.read(201, (0..17).filter(|element| !missing.contains(element)));
        script.observe(500, &RecoveryEvent::FinalReads { was_behind: true });
        script.read(500, (0..20).filter(|element| !missing.contains(element)));
        assert_eq!(script.anomalies(&settings, &[10], !missing.is_empty()), expected, "{settings}, {missing:?}");
    }
}

#[test]
fn a_worker_that_is_still_making_progress_has_not_stalled() {
    for (done_at_225, expected) in [(8, "stalled"), (9, "slow-recovery")] {
        let mut script = Script::default();
        (0..20).for_each(|time| script.add(time));
        script.read(201, 0..5);
        for (time, done_count) in [(210, 8), (225, done_at_225), (230, done_at_225)] {
            script.observe(time.into(), &RecoveryEvent::FinalReads { was_behind: true });
            script.read(time, 0..done_count);
        }
        assert_eq!(script.anomalies(&json!({ "max_wait": "30s" }), &[10], true), [expected]);
    }
}

#[test]
fn a_later_fault_does_not_hide_a_stalled_worker() {
    for (done_count, expected) in [(10, &["stalled"][..]), (11, &[])] {
        let mut script = Script::default();
        (0..20).for_each(|time| script.add(time));
        script.read(20, 0..10);
        script.read(89, 0..done_count);
        script.read(201, 0..20);
        assert_eq!(script.anomalies(&json!({}), &[10, 90], false), expected);
    }
}

#[test]
fn occasional_successes_are_not_a_recovery() {
    for (flaky_times, expected) in [(10..200, &["not-recovered"][..]), (10..85, &[]), (0..200, &[])] {
        let mut script = Script::default();
        for time in 0..200 {
            let kind = if flaky_times.contains(&time) && time % 2 == 0 { Kind::Fail } else { Kind::Ok };
            script.operation(time, kind, "read", Value::Nil, Value::Nil);
        }
        assert_eq!(script.anomalies(&json!({}), &[10], false), expected, "{flaky_times:?}");
    }
}
