//! Tests that reports explain the cause of each counterexample in the gallery.

use std::collections::BTreeMap;

use crate::Report;
use crate::facts::account::{self, FactKind};
use crate::facts::context::ReportContext;
use crate::facts::failure_modes::find_cause;
use crate::facts::message_trace::host_name;
use crate::judge::Overall;
use crate::pipeline::Trial;
use crate::plan::Plan;
use crate::plan::case::Case;
use crate::recording::Recording;
use crate::registry::Registry;
use crate::tests::failing_run::find_failing_run;
use crate::tests::shared_runs::GALLERY;

#[path = "account_experiment.rs"]
mod account_experiment;

/// The cause must not depend on faults that the run did not have, because it would describe events that never happened.
#[test]
fn every_counterexample_has_a_cause_that_matches_its_faults() {
    let (mut explained_count, mut unexplained_dirs) = (0, Vec::new());
    for (dir, trial) in &*GALLERY {
        let Trial { case, recording, results } = trial;
        if !matches!(results.overall, Overall::Invalid | Overall::Liveness) {
            continue;
        }
        let report = Report { case, recording, results, replay: "", frequency: None };
        if find_cause(&ReportContext::new(&report)).is_some() {
            explained_count += 1;
        } else {
            unexplained_dirs.push(dir);
        }
    }
    assert!(
        unexplained_dirs.is_empty() && explained_count > 30,
        "{explained_count} counterexamples have an explanation, but these do not: {unexplained_dirs:?}"
    );
}

#[test]
fn the_cause_of_a_stale_cache_names_the_read_that_filled_it() {
    for system in ["redis-stale-cache", "cache-fill-race"] {
        let (_, Trial { case, recording, results }) =
            GALLERY.iter().find(|(_, trial)| trial.case.system.name == system).unwrap();
        let context = ReportContext::new(&Report { case, recording, results, replay: "", frequency: None });
        let facts = context.account().unwrap().facts;
        assert!(facts.iter().any(|fact| matches!(fact.kind, FactKind::Cached { operation: Some(_), .. })), "{facts:?}");
    }
}

#[test]
fn the_cause_of_a_refused_write_that_took_effect_names_its_duplicate() {
    let (_, Trial { case, recording, results }) =
        GALLERY.iter().find(|(dir, _)| dir.ends_with("redis-wait-never-written")).unwrap();
    let context = ReportContext::new(&Report { case, recording, results, replay: "", frequency: None });
    let facts = context.account().unwrap().facts;
    assert!(facts.iter().any(|fact| matches!(fact.kind, FactKind::Duplicated { .. })), "{facts:?}");
}

#[test]
fn every_account_in_the_gallery_matches_its_recording() {
    for (_, Trial { case, recording, results }) in &*GALLERY {
        let context = ReportContext::new(&Report { case, recording, results, replay: "", frequency: None });
        super::statements::account_oracle::check(&context, &context.account().unwrap()).unwrap();
    }
}

#[test]
fn no_change_in_the_gallery_happens_without_the_message_that_its_account_blames() {
    let mut experiment_count = 0;
    for (_, Trial { case, recording, results }) in &*GALLERY {
        let context = ReportContext::new(&Report { case, recording, results, replay: "", frequency: None });
        let verdicts = account_experiment::check(&context, &context.account().unwrap()).unwrap();
        assert!(!verdicts.contains(&account_experiment::Verdict::Substituted), "{}", context.run_label());
        experiment_count += verdicts.len();
    }
    assert!(experiment_count > 2 * GALLERY.len(), "only {experiment_count} changes have a cause");
}

fn run_plan(name: &str) -> Trial {
    let plans: BTreeMap<String, Plan> = serde_json::from_str(include_str!("cause_plans.json")).unwrap();
    Trial::run(Case::from_plan(plans[name].clone(), &Registry::builtin()).unwrap()).unwrap()
}

#[test]
fn an_account_has_both_messages_that_delivered_one_visit() {
    let Trial { case, recording, results } = &run_plan("counted-twice");
    let context = ReportContext::new(&Report { case, recording, results, replay: "", frequency: None });
    let messages = context.account().unwrap().messages;

    let links = messages.iter().map(|message| [message.from, message.to].map(|host| host_name(&context, host)));
    let senders: Vec<&str> = links.filter(|[_, to]| *to == "n4").map(|[from, _]| from).collect();
    assert_eq!(senders, ["n2", "n5", "clients"]);
}

#[test]
fn a_node_that_lost_its_disk_has_restarted() {
    let results = run_plan("lost-disk").results;
    assert!(results.verdicts.iter().any(|result| result.checker == "monotonic"));
    assert!(results.evidence().all(|(checker, _)| checker != "monotonic"));
}

#[test]
fn a_host_that_reports_no_values_is_not_called_empty() {
    let Trial { case, mut recording, results } = run_plan("no-copy-left");
    let cause = |recording: &Recording| {
        let report = Report { case: &case, recording, results: &results, replay: "", frequency: None };
        report.heading() + &report.cause().unwrap()
    };
    assert!(cause(&recording).starts_with("Lost write") && cause(&recording).contains("only redis had it"));

    recording.contents.annotations.storage.reporting_hosts.clear();
    assert!(cause(&recording).starts_with("Stale read") && cause(&recording).contains(", redis had it"));
}

#[test]
fn the_events_of_a_ping_omit_the_heartbeats() {
    let (Trial { case, recording, results }, _) = &find_failing_run("ping-pong-volatile", "ping", "crash");
    let markdown = Report { case, recording, results, replay: "", frequency: None }.markdown();
    let (_, table) = markdown.split_once("Events in chronological order").unwrap();
    let rows: String = table.lines().skip(2).take_while(|row| row.starts_with('|')).collect();
    assert!(rows.contains("sends add") && !rows.contains("beat known"), "{rows}");
}

#[test]
fn a_summary_names_the_deciding_event() {
    for (name, expected) in [
        ("cache-fill", "#2 put \"…/k0/0\" into the cache of n1"),
        ("two-shards", "for \"DBXsqA\". At 1.410 s, n2 applied its part. At 1.425 s, #5 consulted n3"),
        ("lost-vote", "n3 lost power, and later restarted without its yes vote"),
        ("stand-ins", "the stand-ins alone formed the quorum of #3"),
        ("concurrent-swaps", "before either had replaced it. At 1.581 s, during #6, n3 stored"),
        ("any-leader", "Lost write:"),
        ("wall-clock-pause", "leader/voter.rs"),
        (
            "delayed-original",
            "again during #4, redis went from a count of 2 to a count of 3 after a late message that n2 had sent at 5.530 s",
        ),
        ("repeated-create", "started later but did not see it"),
        ("repeated-create", "as in quorum-lww"),
        ("repeated-create", "Lost write:"),
    ] {
        let Trial { case, recording, results } = &run_plan(name);
        let report = Report { case, recording, results, replay: "", frequency: None };
        let text: String = report
            .summary()
            .into_iter()
            .map(|(_, line)| line)
            .chain([report.heading()])
            .chain(report.cause())
            .collect();
        assert!(text.contains(expected), "{name}: {text}");
    }
}
