//! Tracks the conditions that must be true at least once in a batch of runs.
//!
//! A goal is a `[sometimes]` check, a `sometimes` or `reachable` assertion, or the evaluation of an `always` assertion.
//! A batch that misses a goal never reached a state that the user wants to test, so the batch is inconclusive. The marks
//! of a Rust node are goals too, but they change the verdict only on request.

use std::collections::BTreeMap;

use netsplit_core::recording::Recording;
use netsplit_core::untrusted::sanitize;
use serde::{Deserialize, Serialize};

use crate::diagnosis::records::checks::CheckKind;

/// The maximum length of a goal's name, in characters.
const MAX_NAME_CHARS: usize = 120;

/// Whether each goal was reached, keyed by the name of its check.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Goals(BTreeMap<String, bool>);

impl Goals {
    /// Returns the goals of one run.
    pub fn from_run(recording: &Recording) -> Goals {
        let outcomes = recording.checks().records.iter().filter_map(|record| match record.kind {
            CheckKind::Sometimes | CheckKind::Reachable => Some((&record.name, record.last_held_at.is_some())),
            CheckKind::Always if record.is_assertion => Some((&record.name, record.evaluation_count > 0)),
            CheckKind::Always | CheckKind::AlwaysOrUnreachable | CheckKind::Eventually | CheckKind::Unreachable => None,
        });
        let mut goals = Goals::default();
        for (name, is_reached) in outcomes {
            *goals.0.entry(name.chars().take(MAX_NAME_CHARS).collect()).or_insert(true) &= is_reached;
        }
        let marks = recording.annotations.marks.iter();
        goals.0.extend(marks.map(|(name, is_reached)| ((*name).to_owned(), *is_reached)));
        goals
    }

    /// Returns the goals with the name of their system in front, for a batch that has several systems.
    #[must_use]
    pub fn qualified_by(&self, system: &str) -> Goals {
        Goals(self.0.iter().map(|(name, is_reached)| (format!("{system}: {name}"), *is_reached)).collect())
    }

    /// Adds the goals of another run.
    pub fn merge(&mut self, other: &Goals) {
        for (name, is_reached) in &other.0 {
            *self.0.entry(name.clone()).or_default() |= is_reached;
        }
    }

    /// Returns whether there are no goals.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Returns the names of the goals that no run reached, escaped for display.
    pub fn missed(&self) -> Vec<String> {
        self.0.iter().filter(|(_, is_reached)| !**is_reached).map(|(name, _)| sanitize(name, MAX_NAME_CHARS)).collect()
    }
}

/// Lists the marks that no run reached, without the final period.
pub fn describe_unreached_marks(names: &[String]) -> String {
    let names: Vec<String> = names.iter().map(|name| format!("\"{name}\"")).collect();
    format!("no run reached {}; try more seeds, and do not name a workload or faults", names.join(", "))
}

/// Describes a goal that no run reached, without the final period.
pub fn describe_miss(name: &str) -> String {
    format!("\"{name}\" must be true at least once, but no run observed it")
}
