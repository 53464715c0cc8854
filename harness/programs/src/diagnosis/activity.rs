//! Summarizes what each action did and what each rule saw, so that a user can spot one that tests nothing.

use std::collections::BTreeMap;

use netsplit_checker::Kind;
use netsplit_core::plan::Plan;
use netsplit_core::recording::Recording;
use netsplit_core::recording::action_record::ActionRecord;
use netsplit_core::text::{self, format_count};
use serde::Serialize;

use crate::config_types::ProgramConfig;
use crate::diagnosis::checks::checker_name;
use crate::diagnosis::checks::describe::code;

/// The maximum number of actions, and of rules, that [`Activity::lines`] lists.
const MAX_LINES: usize = 12;

/// The maximum length of the sample of an action, in characters.
const MAX_SAMPLE_CHARS: usize = 50;

/// The activity of the actions and rules of one run.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct Activity {
    /// The outcomes of each action, keyed by its name.
    pub actions: BTreeMap<String, ActionCounts>,
    /// The rules of the config. Broken and inconclusive rules come first.
    pub rules: Vec<RuleActivity>,
    /// The last response that acknowledged each action, so that a user can spot one that is not a success.
    samples: BTreeMap<String, String>,
}

/// The number of operations with each outcome.
#[derive(Clone, Debug, Default, Serialize)]
#[non_exhaustive]
pub struct ActionCounts {
    /// The acknowledged operations.
    pub ok: u64,
    /// The refusals that the config expects.
    pub refused: u64,
    /// The other refusals.
    pub unexpected: u64,
    /// The failures that certainly had no effect.
    pub failed: u64,
    /// The failures that may have had an effect.
    pub unknown: u64,
}

/// The evaluations of one rule.
#[derive(Clone, Debug, Serialize)]
#[non_exhaustive]
pub struct RuleActivity {
    name: String,
    kind: &'static str,
    evaluations: u64,
    errors: u64,
    sample: Option<String>,
}

impl ActionCounts {
    /// The labels of the numbers in [`ActionCounts::values`].
    pub const LABELS: [&str; 5] = ["ok", "refused", "refused unexpectedly", "failed", "unknown"];

    /// Returns the counts in the order of their labels.
    pub fn values(&self) -> [u64; 5] {
        [self.ok, self.refused, self.unexpected, self.failed, self.unknown]
    }
}

impl Activity {
    /// Counts the outcomes and the evaluations of a run.
    pub fn from_run(plan: &Plan, recording: &Recording) -> Activity {
        let Some(cluster) = plan.program_config() else { return Activity::default() };
        let used_actions =
            cluster.application.actions.iter().filter(|(_, action)| plan.runs_actions() && action.weight != Some(0));
        let mut actions: BTreeMap<_, _> =
            used_actions.map(|(name, _)| (name.clone(), ActionCounts::default())).collect();
        let mut samples = BTreeMap::new();
        for event in recording.history.events().filter(|event| event.kind != Kind::Invoke) {
            let Some((counts, record)) = actions.get_mut(event.f).zip(ActionRecord::from_event(event)) else {
                continue;
            };
            if event.kind == Kind::Ok && record.response.is_some() {
                samples.extend(record.format_response().map(|response| (event.f.to_string(), response)));
            }
            match event.kind {
                Kind::Ok => counts.ok += 1,
                _ if record.is_unexpected_refusal() => counts.unexpected += 1,
                // An earlier attempt may have caused the conflict.
                Kind::Info if record.attempts > 1 => counts.unknown += 1,
                _ if record.refused => counts.refused += 1,
                Kind::Fail => counts.failed += 1,
                _ => counts.unknown += 1,
            }
        }
        let mut records: Vec<_> = recording.checks().records.iter().filter(|record| !record.is_assertion).collect();
        records.sort_by_key(|record| (record.violation.is_none(), record.inconclusive.is_none()));
        let rules = records.into_iter().map(|record| RuleActivity {
            name: record.name.clone(),
            kind: checker_name(record.kind),
            evaluations: record.evaluation_count,
            errors: record.error_count,
            sample: record.sample.clone(),
        });
        Activity { actions, rules: rules.collect(), samples }
    }

    /// Returns one line for each action and each rule. The lines contain untrusted text.
    pub fn lines(&self) -> Vec<String> {
        let mut actions = Vec::from_iter(&self.actions);
        actions.sort_by_key(|(_, counts)| counts.ok > 0);
        let action_lines = actions.into_iter().map(|(name, counts)| {
            let counts = counts.values().into_iter().zip(ActionCounts::LABELS);
            let parts: Vec<String> = counts
                .filter(|(count, label)| *count > 0 || *label == "ok")
                .map(|(count, label)| format!("{count} {label}"))
                .collect();
            let sample = self
                .samples
                .get(name)
                .map(|response| format!(", saw {}", code(&text::truncate(response, MAX_SAMPLE_CHARS))));
            format!("action {name}: {}{}", parts.join(", "), sample.unwrap_or_default())
        });
        let rule_lines = self.rules.iter().map(|rule| {
            let evaluations = format_count(rule.evaluations, "evaluation");
            let errors = if rule.errors > 0 { format!(", {} skipped", rule.errors) } else { String::new() };
            let sample = rule.sample.as_deref().map_or_else(|| "no value".to_owned(), code);
            format!("rule \"{}\": {evaluations}{errors}, saw {sample}", rule.name)
        });
        [truncate(action_lines.collect(), "actions"), truncate(rule_lines.collect(), "rules")].concat()
    }
}

fn truncate(mut lines: Vec<String>, noun: &str) -> Vec<String> {
    let count = lines.len();
    if count > MAX_LINES {
        lines.truncate(MAX_LINES);
        lines.push(format!("the report lists all {count} {noun}"));
    }
    lines
}
