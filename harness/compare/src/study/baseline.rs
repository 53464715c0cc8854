//! Stores the figures of a comparison, and finds those that differ from an earlier comparison beyond the noise.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use netsplit_core::report::table::{Row, Table};
use netsplit_core::untrusted;
use serde::Serialize;

use crate::inputs::ComparisonSettings;
use crate::report::formatting::format_list;
use crate::statistics::Estimate;
use crate::table::Scorecard;
use crate::table::figures::{FIGURES, Figure, SITUATION_FIGURES, Scope, Source, Unit};
use crate::wording::description::describe_conditions;
use crate::wording::figure_text::format_estimate;

/// The file in the output directory that has the figures.
pub const METRICS_FILE: &str = "metrics.csv";

const COLUMNS: [&str; 9] = ["system", "region", "metric", "unit", "value", "low", "high", "conditions", "method"];

/// The version of the way in which the figures are measured. It must change whenever the same design gets other figures.
const METHOD: &str = "4";

/// The factor by which a new method may move a figure.
const METHOD_TOLERANCE: f64 = 2.0;

const MAX_FILE_BYTES: u64 = 256 << 20;

/// Returns one row for each measured figure of each system and region, followed by its table of situations.
pub fn metrics_table(cards: &[Scorecard], settings: &ComparisonSettings) -> Table {
    let conditions = describe_conditions(settings).join(" ");
    let regions = settings.regions.iter().flat_map(|regions| regions.list.iter().enumerate());
    let scopes: Vec<(Option<usize>, &str)> =
        std::iter::once((None, "")).chain(regions.map(|(index, region)| (Some(index), region.name.as_str()))).collect();
    let mut table = Table::new(&COLUMNS);
    for card in cards {
        let mut entries = Vec::new();
        for (region, name) in &scopes {
            // Without all runs with faults, a share of those runs would be another figure.
            let figures = FIGURES.iter().filter(|figure| figure.source != Source::Faults || !card.has_skipped_faults);
            entries
                .extend(figures.map(|figure| (*name, figure.key.to_owned(), figure, card.estimate(figure, *region))));
        }
        for row in &card.situations {
            for figure in SITUATION_FIGURES {
                let key = format!("during.{}.{}", row.situation.name(), figure.key);
                entries.extend(
                    scopes.iter().map(|(region, name)| (*name, key.clone(), figure, row.estimate(figure, *region))),
                );
            }
        }

        for (region_name, key, figure, estimate) in entries {
            let Some(Estimate { value, low, high, .. }) = estimate else { continue };
            let unit = match figure.unit {
                Unit::Time => "ms",
                Unit::Share | Unit::Anomalies | Unit::Availability => "share",
                Unit::PerRequest => "per request",
            };
            let texts = [&*card.label, region_name, &key, unit].map(str::to_owned);
            let numbers = [value, low, high].map(|number| format!("{number:.6}"));
            table.rows.push(texts.into_iter().chain(numbers).chain([conditions.clone(), METHOD.to_owned()]).collect());
        }
    }
    table
}

/// The figures of an earlier comparison.
#[derive(Clone, Debug)]
pub struct Baseline {
    /// The figure of each system, region and metric.
    figures: BTreeMap<[String; 3], Estimate>,
    conditions: String,
    has_current_method: bool,
}

/// A baseline that cannot be used.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub struct BaselineError(String);

/// How a figure has changed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum Direction {
    /// The figure has improved.
    Better,
    /// The figure has got worse, or it can no longer be measured.
    Worse,
}

/// A figure that differs from the baseline beyond the noise.
#[derive(Clone, Debug, Serialize)]
#[non_exhaustive]
pub struct Change {
    /// The label of the design.
    pub system: String,
    /// The figure, as a requirement would name it.
    pub metric: String,
    /// Whether the change is an improvement.
    pub direction: Direction,
    /// The earlier value, with its unit.
    pub before: String,
    /// The new value, with its unit.
    pub after: String,
}

/// The differences from a baseline.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Changes {
    /// The figures that have changed.
    pub list: Vec<Change>,
    /// The summary, and the parts that could not be compared.
    pub sentences: Vec<String>,
}

impl Baseline {
    /// Reads the output directory of an earlier comparison. At least one of `labels` must be in it.
    pub fn read(dir: &Path, labels: &[&str]) -> Result<Baseline, BaselineError> {
        let path = dir.join(METRICS_FILE);
        let error = |reason: &dyn std::fmt::Display| {
            let fix = "--baseline needs the --out directory of an earlier comparison";
            BaselineError(format!("{}: {}; {fix}", path.display(), untrusted::sanitize(&reason.to_string(), 300)))
        };
        let text = untrusted::read_text(&path, MAX_FILE_BYTES).map_err(|reason| error(&reason))?;
        let table = Table::from_csv(&text).map_err(|reason| error(&reason))?;
        let baseline = Baseline::from_table(&table).ok_or_else(|| error(&"a row has no value, `low` or `high`"))?;
        if baseline.systems().is_disjoint(&labels.iter().copied().collect()) {
            return Err(error(&format!("it has no figures for {}", format_list(labels))));
        }
        Ok(baseline)
    }

    pub(super) fn from_table(table: &Table) -> Option<Baseline> {
        let to_figure = |row: Row<'_>| {
            let [value, low, high] =
                ["value", "low", "high"].map(|column| row.number(column).filter(|number| !number.is_nan()));
            Some((
                ["system", "region", "metric"].map(|column| row.text(column).to_owned()),
                Estimate::new(value?, low?, high?),
            ))
        };
        let conditions = table.rows().next().map_or_default(|row| row.text("conditions").to_owned());
        let has_current_method = table.rows().all(|row| row.text("method") == METHOD);
        Some(Baseline { figures: table.rows().map(to_figure).collect::<Option<_>>()?, conditions, has_current_method })
    }

    fn systems(&self) -> BTreeSet<&str> {
        self.figures.keys().map(|[system, ..]| system.as_str()).collect()
    }

    /// Compares the baseline with the result of [`metrics_table`].
    pub fn compare(&self, metrics: &Table) -> Changes {
        let current = Baseline::from_table(metrics).expect("the table has just been written");
        let has_same_conditions = current.conditions == self.conditions;
        let (old_systems, new_systems) = (self.systems(), current.systems());
        let mut list = Vec::new();
        let mut compared_count = 0;
        for (key @ [system, region, metric], before) in
            self.figures.iter().filter(|([system, ..], _)| new_systems.contains(&**system))
        {
            let Some(figure) = FIGURES.iter().find(|figure| figure.key == metric) else { continue };
            let after = current.figures.get(key);
            compared_count += usize::from(after.is_some());
            let direction = match after {
                Some(after) if self.has_current_method => find_change(figure, *before, *after),
                Some(after) => find_large_change(figure, *before, *after),
                // A server that has stopped working has no figures at all.
                None => {
                    let is_expected = self.has_current_method || figure.scope == Scope::Clients;
                    (has_same_conditions && is_expected).then_some(Direction::Worse)
                }
            };
            list.extend(direction.map(|direction| Change {
                system: system.clone(),
                metric: if region.is_empty() { metric.clone() } else { format!("{region}.{metric}") },
                direction,
                before: format_estimate(figure, *before),
                after: after.map_or_else(|| "not measured".to_owned(), |after| format_estimate(figure, *after)),
            }));
        }
        let worse_count = list.iter().filter(|change| change.direction == Direction::Worse).count();
        let mut sentences = vec![format!(
            "Compared with the baseline, {worse_count} worse and {} better beyond the noise, out of {compared_count} figures.",
            list.len() - worse_count
        )];
        let unbounded: BTreeSet<&str> = (self.figures.iter())
            .filter(|(_, before)| before.value.is_finite() && before.high.is_infinite())
            .map(|([.., metric], _)| metric.as_str())
            .filter(|metric| FIGURES.iter().any(|figure| figure.key == *metric))
            .collect();
        if !unbounded.is_empty() {
            sentences.push(format!(
                "The baseline has too few seeds to show every rise in {}.",
                format_list(&Vec::from_iter(unbounded))
            ));
        }
        if !self.has_current_method {
            sentences
                .push("An earlier method measured the baseline, so only large changes count; renew it.".to_owned());
        }
        if !has_same_conditions {
            sentences
                .push(format!("The baseline had other conditions, which can explain a change: {}", self.conditions));
        }
        for (systems, others, place) in
            [(&old_systems, &new_systems, "the baseline"), (&new_systems, &old_systems, "this comparison")]
        {
            let names: Vec<&str> = systems.difference(others).copied().collect();
            if !names.is_empty() {
                sentences.push(format!("Only {place} has {}.", format_list(&names)));
            }
        }
        Changes { list, sentences }
    }
}

/// Compares the figures of two methods. Their shares of anomalies come from different runs, and prove no change.
fn find_large_change(figure: &Figure, before: Estimate, after: Estimate) -> Option<Direction> {
    let is_comparable = figure.unit == Unit::Availability || figure.unit == Unit::Time && before.value > 0.0;
    let widened = Estimate::new(before.value, before.low / METHOD_TOLERANCE, before.high * METHOD_TOLERANCE);
    let has_stopped = before.value.is_finite() && after.value.is_infinite() && after.at_least.is_infinite();
    find_change(figure, widened, after).filter(|_| is_comparable || has_stopped)
}

/// A figure has changed if the intervals do not overlap, or if an anomaly occurs in only one of the comparisons.
fn find_change(figure: &Figure, before: Estimate, after: Estimate) -> Option<Direction> {
    let is_only_in_one = figure.unit == Unit::Anomalies && (before.value > 0.0) != (after.value > 0.0);
    let is_apart = after.low > before.high || after.high < before.low;
    let has_ended = before.value.is_infinite() != after.value.is_infinite();
    let is_better = (after.value > before.value) == (figure.unit == Unit::Availability);
    (is_only_in_one || is_apart || has_ended).then_some(if is_better { Direction::Better } else { Direction::Worse })
}
