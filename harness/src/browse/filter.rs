//! Server-side filtering and sorting of runs. The index page's form submits these parameters when JavaScript is
//! disabled.

use std::cmp::Ordering;

use serde::Deserialize;

use super::index::COLUMNS;
use super::runs::Run;

/// The filter and sort order from a query string. An empty field matches every run.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(default)]
pub(super) struct RunFilter {
    /// Text that must appear somewhere in the row, ignoring case.
    pub(super) search: String,
    /// The system name to match.
    pub(super) system: String,
    /// The workload name to match.
    pub(super) workload: String,
    /// The nemesis name to match.
    pub(super) nemesis: String,
    /// The verdict to match.
    pub(super) verdict: String,
    /// An anomaly that the run must have.
    pub(super) anomaly: String,
    /// The name of the column to sort by.
    pub(super) sort: String,
    /// Whether to sort in descending order.
    pub(super) down: bool,
}

impl RunFilter {
    /// Returns `true` if the run matches every field of the filter.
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
        let cell_texts: Vec<String> = COLUMNS.iter().map(|column| (column.text)(run).to_lowercase()).collect();
        cell_texts.join(" ").contains(&self.search.trim().to_lowercase())
    }

    /// Sorts the runs by the selected column. Runs that have no value in a numeric column come last.
    pub(super) fn sort(&self, runs: &mut [Run]) {
        let Some(column) = COLUMNS.iter().find(|column| column.name == self.sort) else { return };
        let apply_direction = |order: Ordering| if self.down { order.reverse() } else { order };
        runs.sort_by(|a, b| match column.key {
            None => apply_direction((column.text)(a).cmp(&(column.text)(b))),
            Some(sort_key) => match (sort_key(a), sort_key(b)) {
                (Some(a), Some(b)) => apply_direction(a.total_cmp(&b)),
                (a, b) => b.is_some().cmp(&a.is_some()),
            },
        });
    }
}
