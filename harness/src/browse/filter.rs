//! Which runs somebody asks for, and in which order: what the index's form sends where there is no JavaScript.

use std::cmp::Ordering;

use serde::Deserialize;

use super::index::COLUMNS;
use super::runs::Run;

/// What is asked for; an empty field asks for nothing.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(default)]
pub(super) struct RunFilter {
    /// Words that all have to stand somewhere in the row.
    pub(super) search: String,
    /// The system.
    pub(super) system: String,
    /// The workload.
    pub(super) workload: String,
    /// The nemesis.
    pub(super) nemesis: String,
    /// The verdict.
    pub(super) verdict: String,
    /// An anomaly that was found.
    pub(super) anomaly: String,
    /// The name of the column to sort by.
    pub(super) sort: String,
    /// Whether the largest comes first.
    pub(super) down: bool,
}

impl RunFilter {
    /// Whether a run is asked for.
    pub(super) fn matches(&self, run: &Run) -> bool {
        let field_matches = |expected: &str, actual: &str| expected.is_empty() || expected == actual;
        field_matches(&self.system, &run.system)
            && field_matches(&self.workload, &run.workload)
            && field_matches(&self.nemesis, &run.nemesis)
            && field_matches(&self.verdict, run.verdict.as_str())
            && (self.anomaly.is_empty() || run.anomalies.contains(&self.anomaly))
            && self.matches_search(run)
    }

    fn matches_search(&self, run: &Run) -> bool {
        let row: Vec<String> = COLUMNS.iter().map(|column| (column.text)(run).to_lowercase()).collect();
        row.join(" ").contains(&self.search.trim().to_lowercase())
    }

    /// Puts the runs in the order that is asked for; a run without the number that it is sorted by stands last.
    pub(super) fn sort(&self, runs: &mut [Run]) {
        let Some(column) = COLUMNS.iter().find(|column| column.name == self.sort) else { return };
        let apply_direction = |order: Ordering| if self.down { order.reverse() } else { order };
        runs.sort_by(|a, b| match column.key {
            None => apply_direction((column.text)(a).cmp(&(column.text)(b))),
            Some(key) => match (key(a), key(b)) {
                (Some(a), Some(b)) => apply_direction(a.total_cmp(&b)),
                (a, b) => b.is_some().cmp(&a.is_some()),
            },
        });
    }
}
