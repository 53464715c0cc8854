//! Tests that render a small sample run in every report format.

mod account_figure;
mod allowed;
mod attribution;
mod causes;
mod classes;
mod evidence;
pub(crate) mod failing_run;
mod figures;
mod first_screen;
mod lost_handshakes;
mod observed;
mod orders;
mod rejected_operations;
pub(crate) mod shared_runs;
mod statements;
mod steps;
mod summary;
mod terminal;
mod trigger;
mod untrusted;

use std::collections::BTreeMap;
use std::ops::{Deref, DerefMut};
use std::time::Duration;

use netsplit_checker::{Actor, Cause, Event, Evidence, History, Kind, Value, Verdict};
use netsplit_nemesis::{CutKind, Fault, MessageFault, Step};
use netsplit_runtime::net::message_log::{Message, MessageEvent, MessageLog};
use netsplit_systems::shortener::redis::buggy::STALE_CACHE;

use crate::judge::stats::Stats;
use crate::judge::{CheckerResult, Effect, Overall, Results};
use crate::plan::case::Case;
use crate::plan::{Latency, Plan, RedisKind};
use crate::recording::{Recording, StuckNode};
use crate::registry::Registry;
use crate::report::{Frequency, Report, TerminalOptions};
use crate::rerun_command::Launcher;
use crate::trial::{Conclusions, Trial};

const REPLAY_COMMAND: &str = "netsplit replay results/runs/redis-register-crash-7/capsule.json";

/// Returns the report of a run whose capsule [`REPLAY_COMMAND`] replays.
fn saved_report(trial: &Trial) -> Report<'_> {
    let capsule = REPLAY_COMMAND.strip_prefix("netsplit replay ").unwrap();
    Report::new(trial).with_capsule(&Launcher::Program("netsplit".into()), capsule.as_ref())
}

fn sample_plan() -> Plan {
    Plan {
        setup: Vec::new(),
        swarm: Vec::new(),
        dead: Vec::new(),
        start_ms: 0,
        format: crate::plan::FORMAT,
        seed: 7,
        config: None,
        thresholds: BTreeMap::new(),
        system: "redis".into(),
        model: None,
        workload: "register".into(),
        nemesis: "crash".into(),
        redis: RedisKind::Embedded,
        deployment: crate::deployment::PlannedDeployment::default(),
        nodes: vec!["n1".into(), "n2".into()],
        tick_ms: 5,
        latencies: Vec::new(),
        normal_sync_ms: None,
        syncs_ms: BTreeMap::new(),
        length_ms: 2000,
        quiet_ms: 500,
        recovery_ms: 1000,
        deadline_ms: 1000,
        retries_requests: false,
        past_traffic: None,
        schedule: Vec::new(),
        scripts: vec![Vec::new(); 2],
        finale: Vec::new(),
        quiet_phase: Vec::new(),
        finale_nodes: vec!["n1".into(), "n2".into()],
    }
}

/// Builds a history from `(time in ms, process, kind, function, value)` tuples. Every event is for key `a` on node n1.
fn build_history(events: &[(u64, u64, Kind, &str, Value)]) -> History {
    let key = &Value::from("a");
    let events = (0..).zip(events).map(|(index, (time_ms, process, kind, f, value))| Event {
        index,
        time: Duration::from_millis(*time_ms),
        node: Some("n1"),
        key,
        value,
        ..Event::new(Actor::Process(*process), *kind, f)
    });
    events.collect()
}

/// Returns a history with a write of `url`, a write with an unknown outcome, and a read that misses the first write.
fn stale_read_history(url: &str) -> History {
    build_history(&[
        (100, 1, Kind::Invoke, "write", Value::from(url)),
        (120, 1, Kind::Ok, "write", Value::from(url)),
        (125, 2, Kind::Invoke, "write", Value::from("other")),
        (130, 3, Kind::Invoke, "read", Value::Nil),
        (150, 3, Kind::Ok, "read", Value::Nil),
        (900, 2, Kind::Info, "write", Value::Nil),
    ])
}

fn stale_read_evidence(text: &str) -> Evidence {
    Evidence {
        anomaly: "stale-read".into(),
        summary: format!("#3 does not see {text}"),
        operations: vec![0, 3],
        steps: vec![format!("#0 writes {text}"), "#3 begins after #0, and #99 is nothing".into()],
        culprit: Some(3),
        legal: vec![text.into()],
        key: text.into(),
        ..Evidence::default()
    }
}

fn build_results(history: &History, overall: Overall, verdict: Verdict) -> Results {
    let make_effect = |step, interrupted_count| Effect {
        step,
        fault: format!("crash n{step}"),
        window_ms: (100 + 300 * u64::from(step), 300 + 300 * u64::from(step)),
        hits: BTreeMap::from([("operations interrupted".to_owned(), interrupted_count)])
            .into_iter()
            .filter(|(_, count)| *count > 0)
            .collect(),
    };
    let fault_windows = [(Duration::from_millis(400), Duration::from_millis(600))];
    Results {
        overall,
        verdicts: vec![CheckerResult { checker: "linearizable".into(), verdict }],
        vacuous: None,
        stuck: Vec::new(),
        effects: vec![make_effect(1, 3), make_effect(2, 0)],
        stats: Stats::from_history(history, &fault_windows).unwrap(),
        messages: 42,
        simulated: Duration::from_millis(2500),
        digest: "abcd".into(),
        experiments: Vec::new(),
    }
}

/// A run for which a test renders a report. It dereferences to its trial.
struct SampleRun {
    trial: Trial,
    frequency: Option<Frequency<'static>>,
}

impl Deref for SampleRun {
    type Target = Trial;

    fn deref(&self) -> &Trial {
        &self.trial
    }
}

impl DerefMut for SampleRun {
    fn deref_mut(&mut self) -> &mut Trial {
        // The conclusions of an earlier report do not hold after a change.
        self.trial.conclusions = Conclusions::default();
        &mut self.trial
    }
}

impl SampleRun {
    fn new(history: History, results: Results) -> SampleRun {
        let recording = Recording { history, ..Recording::default() };
        let case = Case::from_plan(sample_plan(), &Registry::builtin()).expect("the plan is valid");
        SampleRun { trial: Trial::new(case, recording, results), frequency: None }
    }

    fn report(&self) -> Report<'_> {
        saved_report(self).with_frequency(self.frequency)
    }

    fn html(&self) -> String {
        self.report().html()
    }

    fn terminal(&self) -> String {
        self.report().terminal(TerminalOptions { width: 80, is_coloured: false })
    }

    /// Renders the report as HTML, Markdown and terminal text.
    fn render_all_formats(&self) -> [String; 3] {
        [self.html(), self.report().markdown(), self.terminal()]
    }
}

fn invalid_run(url: &str) -> SampleRun {
    let history = stale_read_history(url);
    let results = build_results(&history, Overall::Invalid, Verdict::Invalid(vec![stale_read_evidence(url)]));
    SampleRun::new(history, results)
}

fn valid_run() -> SampleRun {
    let history = stale_read_history("x");
    let results = build_results(&history, Overall::Valid, Verdict::VALID);
    SampleRun::new(history, results)
}

/// Replaces each run of whitespace, including line breaks, with a single space.
fn collapse_whitespace(text: &str) -> String {
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}

/// Returns every quoted value of the attribute `name` in `page`.
fn attribute_values<'p>(page: &'p str, name: &str) -> Vec<&'p str> {
    let prefix = format!(" {name}=\"");
    page.split(&prefix).skip(1).map(|rest| &rest[..rest.find('"').unwrap()]).collect()
}

#[test]
fn links_each_mentioned_operation_to_its_table_row_and_timeline_bar() {
    let page = invalid_run("http://a").html();
    for index in [0, 3] {
        assert!(page.contains(&format!("<a href=\"#e1-{index}\" data-op=\"e1-{index}\">#{index}</a>")), "#{index}");
        assert!(page.contains(&format!("<tr id=\"e1-{index}\"")), "#{index} has no row");
        assert!(page.contains(&format!("<a id=\"e1-{index}-bar\" href=\"#e1-{index}\"")), "#{index} has no bar");
    }
    assert!(!page.contains("e1-99"), "a link to an operation that is not there");
    assert!(page.contains("ok, anomalous"));
}

#[test]
fn reports_the_guarantee_the_violation_and_the_replay_command() {
    for text in invalid_run("http://a").render_all_formats() {
        for expected in [
            "(linearizability). redis guarantees this",
            "does not see http://a",
            "no valid order exists",
            REPLAY_COMMAND,
            "abcd",
        ] {
            assert!(collapse_whitespace(&text).contains(expected), "`{expected}` is missing in:\n{text}");
        }
    }
}

#[test]
fn sections_appear_in_order() {
    let mut sample = invalid_run("http://a");
    sample.recording.record = figures::log_with_one_lost_message();
    let page = sample.html();
    let section_ids = [
        "witness",
        "orders",
        "argument",
        "events",
        "messages",
        "mechanism",
        "replay",
        "often",
        "verdicts",
        "overview",
        "numbers",
        "tried",
        "blind",
        "words",
    ];
    let offsets: Vec<usize> = section_ids
        .iter()
        .map(|section_id| page.find(&format!("<h3 id=\"{section_id}\"")).unwrap_or_else(|| panic!("no {section_id}")))
        .collect();
    assert!(offsets.is_sorted(), "{offsets:?}");
}

#[test]
fn states_the_guarantee_only_for_the_faults_of_the_run() {
    let mut sample = valid_run();
    let assert_html_contains =
        |sample: &SampleRun, expected: &str| assert!(sample.html().contains(expected), "`{expected}` is missing");
    assert_html_contains(&sample, "(linearizability). redis guarantees this under crash faults.");
    sample.case.plan.nemesis = "none".into();
    assert_html_contains(&sample, "(linearizability). redis guarantees this when there are no faults.");
    sample.case.system = &STALE_CACHE;
    assert_html_contains(&sample, "(linearizability). This variant has a deliberate bug, so other runs may fail.");
    sample.case.plan.nemesis = "crash".into();
    sample.case.plan.dead = vec!["n1".into()];
    assert_html_contains(&sample, "(linearizability). redis-stale-cache does not guarantee this under crash faults.");
}

#[test]
fn no_command_has_untrusted_text() {
    let mut sample = invalid_run("http://a");
    sample.case.system = &STALE_CACHE;
    sample.case.plan.nemesis = "crash; rm -rf /".into();
    for text in sample.render_all_formats() {
        assert!(!text.contains("--nemesis crash;"), "a command contains untrusted text:\n{text}");
    }
}

/// Adds a fault to `sample` that erases the disk of n1.
fn with_disk_loss(mut sample: SampleRun) -> SampleRun {
    let fault = Fault::Amnesia { hosts: vec!["n1".to_owned().into()] };
    sample.case.plan.nemesis = "amnesia".into();
    sample.case.plan.schedule = vec![Step { id: 1, at_ms: 50, lasts_ms: 20, mid_sync: false, fault }];
    sample
}

#[test]
fn blames_a_fault_outside_the_guarantees_instead_of_suspecting_a_bug() {
    let disk_loss_text = "a fault that the design does not claim to tolerate";
    let baseline_report = invalid_run("http://a").terminal();
    assert!(!collapse_whitespace(&baseline_report).contains(disk_loss_text), "{baseline_report}");
    for text in with_disk_loss(invalid_run("http://a")).render_all_formats() {
        assert!(collapse_whitespace(&text).contains(disk_loss_text), "{text}");
    }
}

#[test]
fn only_faults_outside_the_guarantees_explain_a_failed_recovery() {
    let corruption_text = "a fault that the design does not claim to tolerate";
    let mut sample = with_disk_loss(valid_run());
    sample.results.overall = Overall::Liveness;
    sample.case.plan.nemesis = "bit-flip".into();
    sample.case.plan.schedule[0].fault = Fault::FlipBit { hosts: vec!["n1".to_owned().into()], at_permille: 0, bit: 0 };
    assert!(sample.html().contains(corruption_text));
    sample.results.overall = Overall::Valid;
    assert!(!sample.html().contains(corruption_text), "a valid run needs no explanation");
    sample.results.overall = Overall::Liveness;
    sample.case.plan.schedule.clear();
    assert!(!sample.html().contains(corruption_text), "no bit was flipped");
}

#[test]
fn reports_the_failure_frequency_if_it_was_measured() {
    let mut sample = invalid_run("http://a");
    assert!(!sample.html().contains("--seeds 0..50"), "without its settings, a command would measure other runs");
    sample.case.plan.config = Some(crate::plan::Config::default());
    assert!(sample.html().contains("--seeds 0..50"));
    sample.frequency = Some(Frequency { alike: 3, runs: 50, command: None });
    for text in sample.render_all_formats() {
        assert!(text.contains("3 of 50 runs with different seeds"), "{text}");
    }
}

#[test]
fn reports_the_kept_and_lost_elements_of_a_set() {
    let url_list = |urls: &[&str]| Value::list(urls.iter().map(|&url| Value::from(url)));
    let history = build_history(&[
        (100, 1, Kind::Invoke, "add", "a".into()),
        (120, 1, Kind::Ok, "add", "a".into()),
        (200, 1, Kind::Invoke, "add", "b".into()),
        (220, 1, Kind::Ok, "add", "b".into()),
        (300, 1, Kind::Invoke, "add", "c".into()),
        (320, 1, Kind::Info, "add", Value::Nil),
        (900, 2, Kind::Invoke, "read", Value::Nil),
        (950, 2, Kind::Ok, "read", url_list(&["b", "c"])),
    ]);
    let case = Case::from_plan(Plan { workload: "set".into(), ..sample_plan() }, &Registry::builtin())
        .expect("the plan is valid");
    let verdicts = crate::judge::run_checkers(&case, &history, &Recording::default().annotations.errors);
    let results = Results { verdicts, ..build_results(&history, Overall::Invalid, Verdict::VALID) };
    let mut sample = SampleRun::new(history, results);
    sample.case = case;
    let terminal_text = collapse_whitespace(&sample.terminal());
    for expected in ["2 kept", "1 lost", "1 unacknowledged but present", "1 indeterminate"] {
        assert!(terminal_text.contains(expected), "`{expected}` is missing in:\n{terminal_text}");
    }
    for expected in [
        "Write #0 at n1 added link \"a\"",
        "780 ms later but did not include it",
        "later reads must include it",
        "crash n1",
    ] {
        assert!(terminal_text.contains(expected), "`{expected}` is missing in:\n{terminal_text}");
    }
}

#[test]
fn reports_the_number_of_winners_per_auction_item() {
    let history = build_history(&[
        (100, 1, Kind::Invoke, "bid", Value::Int(10)),
        (120, 1, Kind::Ok, "bid", Value::Int(10)),
        (200, 1, Kind::Invoke, "announce", Value::Nil),
        (220, 1, Kind::Ok, "announce", Value::Int(10)),
        (900, 2, Kind::Invoke, "announce", Value::Nil),
        (950, 2, Kind::Ok, "announce", Value::Int(20)),
    ]);
    let mut results = build_results(&history, Overall::Valid, Verdict::VALID);
    results.verdicts[0].checker = "auction".into();
    let terminal_text = collapse_whitespace(&SampleRun::new(history, results).terminal());
    for expected in ["1 items sold", "1 sold more than once", "2 maximum winners per item"] {
        assert!(terminal_text.contains(expected), "`{expected}` is missing in:\n{terminal_text}");
    }
}

#[test]
fn reports_unrecovered_nodes_and_why_a_checker_is_inconclusive() {
    let history = stale_read_history("x");
    let cause = Cause::Undecided("no read".into());
    let mut results = build_results(&history, Overall::Unknown, Verdict::Unknown(cause));
    results.stuck = vec![StuckNode {
        node: "n2".into(),
        last_answer_ms: Some(1500),
        reason: "503".into(),
        cause: crate::recording::StuckCause::FinalRead,
    }];
    for text in SampleRun::new(history, results).render_all_formats() {
        assert!(text.contains("could not decide: no read"), "{text}");
        assert!(text.contains("Node n2 failed to recover") && text.contains("1.500 s"), "{text}");
    }
}

#[test]
fn a_valid_run_has_no_counterexample_section() {
    let sample = valid_run();
    let page = sample.html();
    assert!(!page.contains("id=\"witness\"") && !page.contains("id=\"argument\""));
    for expected in [
        "Outcomes over time",
        "Latency over time",
        "Availability of each node over time",
        "How the system works",
        "effect",
    ] {
        assert!(page.contains(expected), "{expected}");
    }
    assert!(page.contains("no message or operation affected"));
    assert_eq!(page, sample.html());
}

#[test]
fn the_glossary_has_the_eight_fallacies() {
    let page = valid_run().html();
    for fallacy in ["The network is reliable", "Latency is zero", "Bandwidth is infinite", "The network is secure"]
        .into_iter()
        .chain([
            "Topology doesn't change",
            "There is one administrator",
            "Transport cost is zero",
            "The network is homogeneous",
        ])
    {
        assert!(page.contains(fallacy), "{fallacy}");
    }
    assert!(page.contains("--nemesis partition+crash"));
}
