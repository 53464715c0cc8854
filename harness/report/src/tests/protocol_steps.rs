//! Checks the sentences about protocol steps against the parts of the recording that they are not derived from.

use std::collections::BTreeSet;
use std::path::Path;
use std::time::Duration;

use netsplit_runtime::node::monitor::states::StateChange;

use crate::capsule::Capsule;
use crate::facts::context::ReportContext;
use crate::pipeline::Trial;
use crate::plan::case::Case;
use crate::registry::Registry;
use crate::sentences::cause::Cause;
use crate::{Report, untrusted};

fn parse_time(seconds: &str) -> Duration {
    Duration::from_millis(seconds.replace('.', "").parse().unwrap())
}

/// Checks one sentence, and returns its kind if it is a kind that has an independent source.
fn check_sentence(context: &ReportContext<'_>, sentence: &str) -> Option<&'static str> {
    let operation = |label: &str| context.operation(label.trim_matches(['#', ',']).parse().unwrap()).unwrap();
    let changes_at = |node: &str, time: &str| -> Vec<&StateChange> {
        let is_match = |at: Duration| at.abs_diff(parse_time(time)) <= Duration::from_millis(1);
        let states = context.states().iter().filter(|state| &*state.node == node && is_match(state.at));
        states.map(|state| &state.says).collect()
    };
    match sentence.split(' ').collect::<Vec<_>>()[..] {
        [node, "coordinated", label, ..] => {
            assert_eq!((operation(label).f(), operation(label).invocation.node.as_deref()), ("swap", Some(node)));
            Some("coordinated")
        }
        ["At", time, "s,", node, "applied", ..] => {
            assert!(changes_at(node, time).iter().any(|change| matches!(change, StateChange::Holds(..))), "{sentence}");
            Some("applied")
        }
        ["At", time, "s,", node, "restarted" | "restarted,", ..] => {
            assert!(context.stop_times(node).iter().any(|stop| *stop < parse_time(time)), "{sentence}");
            Some("restarted")
        }
        ["During", label, node, ..] => {
            assert_eq!(operation(label).invocation.node.as_deref(), Some(node));
            Some("stood in")
        }
        ["At", time, "s,", node, "became", role, ..] => {
            let has_role = |change: &&StateChange| matches!(change, StateChange::Role(text) if text.starts_with(role));
            assert!(changes_at(node, time).iter().any(has_role), "{sentence}");
            Some("elected")
        }
        _ => None,
    }
}

#[test]
fn sentences_about_protocol_steps_match_the_recording() {
    let gallery_runs =
        ["two-phase-commit-broken-promise-fractured-read", "quorum-sloppy-stale-read", "raft-reply-before-commit-lost"];
    let gallery = Path::new(concat!(env!("CARGO_MANIFEST_DIR"), "/../../results/gallery"));
    let gallery_plans = gallery_runs
        .map(|name| untrusted::read_json::<Capsule>(&gallery.join(name).join("capsule.json")).unwrap().plan);
    let torn_log_plan = serde_json::from_str(include_str!("torn_log.json")).unwrap();
    let mut checked_kinds = BTreeSet::new();
    for plan in gallery_plans.into_iter().chain([torn_log_plan]) {
        let Trial { case, recording, results } =
            &Trial::run(Case::from_plan(plan, &Registry::builtin()).unwrap()).unwrap();
        let context = ReportContext::new(&Report { case, recording, results, replay: "", frequency: None });
        let text = Cause { flaw: None, ..Cause::new(&context, context.account().as_ref()) }.paragraph().unwrap();
        checked_kinds.extend(text.split(". ").filter_map(|sentence| check_sentence(&context, sentence)));
    }
    assert_eq!(checked_kinds, BTreeSet::from(["applied", "coordinated", "elected", "restarted", "stood in"]));
}
