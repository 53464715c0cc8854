//! Tests that reports explain the cause of each counterexample in the gallery.

use std::collections::BTreeMap;

use super::shared_runs::GALLERY;
use crate::Report;
use crate::account::FactKind;
use crate::context::ReportContext;
use crate::judge::Overall;
use crate::mechanism::find_cause;
use crate::pipeline::Trial;
use crate::plan::Plan;
use crate::plan::case::Case;
use crate::registry::Registry;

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
fn every_account_in_the_gallery_matches_its_recording() {
    for (_, Trial { case, recording, results }) in &*GALLERY {
        let context = ReportContext::new(&Report { case, recording, results, replay: "", frequency: None });
        super::statements::account_oracle::check(&context, &context.account().unwrap()).unwrap();
    }
}

#[test]
fn a_summary_names_the_deciding_event() {
    let plans: BTreeMap<String, Plan> = serde_json::from_str(include_str!("cause_plans.json")).unwrap();
    for (name, expected) in [
        ("cache-fill", "#2 put \"…/k0/0\" into the cache of n1"),
        ("two-shards", "for \"DBXsqA\". At 1.410 s, n2 applied its part. At 1.425 s, #5 consulted n3"),
        ("lost-vote", "n3 lost power, and later restarted without its yes vote"),
        ("stand-ins", "the stand-ins alone formed the quorum of #3"),
        ("concurrent-swaps", "before either had replaced it. At 1.581 s, during #6, n3 stored"),
        ("any-leader", "Stale read:"),
        ("wall-clock-pause", "leader/voter.rs"),
    ] {
        let case = Case::from_plan(plans[name].clone(), &Registry::builtin()).unwrap();
        let Trial { case, recording, results } = &Trial::run(case).unwrap();
        let report = Report { case, recording, results, replay: "", frequency: None };
        let text: String = report.summary().into_iter().map(|(_, line)| line).chain([report.heading()]).collect();
        assert!(text.contains(expected), "{name}: {text}");
    }
}
