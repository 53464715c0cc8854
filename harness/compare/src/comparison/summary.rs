//! The side-by-side table that `compare` prints and that starts the `matrix` page. It has one column per system and one
//! row per metric.

use std::time::Duration;

use console::{measure_text_width, truncate_str};
use maud::{Markup, html};

use super::describe::to_ms;
use super::design_table::format_thousands;
use super::measure::Ratio;
use crate::costs::Downtime;
use netsplit_report::table::Table;

/// The width that [`Summary::to_terminal_text`] stays within.
const TERMINAL_COLUMNS: usize = 80;

/// The space that [`Table::to_plain_text`] leaves between columns.
const COLUMN_GAP: usize = 2;

/// One cell of the table.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct TableCell {
    pub(crate) text: String,
    /// Whether the value is a weakness of the system, which the HTML page highlights.
    pub(crate) is_weakness: bool,
}

impl TableCell {
    /// The text of a cell whose metric does not apply to the system.
    pub(crate) const NOT_MEASURED: &str = "–";

    pub(crate) fn new(text: impl Into<String>, is_weakness: bool) -> TableCell {
        TableCell { text: text.into(), is_weakness }
    }

    pub(crate) fn plain(text: impl Into<String>) -> TableCell {
        TableCell::new(text, false)
    }

    pub(crate) fn not_measured() -> TableCell {
        TableCell::plain(TableCell::NOT_MEASURED)
    }

    /// Formats a count of anomalies exactly, as in `2 of 7,295`, so that rounding never hides one.
    pub(crate) fn anomalies(Ratio { hits, all }: Ratio) -> TableCell {
        if all == 0 {
            TableCell::not_measured()
        } else {
            TableCell::new(format!("{} of {}", format_thousands(hits), format_thousands(all)), hits > 0)
        }
    }

    /// Formats a success rate. `0%` appears only if no request succeeded, and `100%` only if every request succeeded.
    pub(crate) fn availability(Ratio { hits, all }: Ratio) -> TableCell {
        let percent = match hits {
            _ if all == 0 => return TableCell::not_measured(),
            0 => 0,
            _ => (100 * hits / all).max(1),
        };
        TableCell::new(format!("{percent}%"), percent < 50)
    }

    pub(crate) fn downtime(downtime: Option<Downtime>) -> TableCell {
        downtime.map_or_else(TableCell::not_measured, |downtime| {
            TableCell::new(downtime.label(), downtime.lasts_until_restart())
        })
    }

    pub(crate) fn latency(p50: Option<Duration>, p99: Option<Duration>) -> TableCell {
        let format_latencies = |(p50, p99)| TableCell::plain(format!("{:.0} / {:.0} ms", to_ms(p50), to_ms(p99)));
        p50.zip(p99).map_or_else(TableCell::not_measured, format_latencies)
    }
}

/// One row of the table, computed from the measurements `T` of each system.
pub(crate) struct Metric<T> {
    pub(crate) name: &'static str,
    /// How the metric is measured, in complete sentences. Empty if the name is self-explanatory.
    pub(crate) method: &'static str,
    /// Computes the metric's cell from one system's measurements.
    pub(crate) compute_cell: fn(&T) -> TableCell,
}

/// A table of systems and metrics.
pub struct Summary {
    /// The name and the method of each metric.
    metrics: Vec<(&'static str, &'static str)>,
    /// The name of each system, and its entry for each metric.
    systems: Vec<(String, Vec<TableCell>)>,
}

impl Summary {
    pub(crate) fn new<'a, T: 'a>(metrics: &[Metric<T>], systems: impl Iterator<Item = (String, &'a T)>) -> Summary {
        let entries_for = |measurements| metrics.iter().map(|metric| (metric.compute_cell)(measurements)).collect();
        Summary {
            metrics: metrics.iter().map(|metric| (metric.name, metric.method)).collect(),
            systems: systems.map(|(name, measurements)| (name, entries_for(measurements))).collect(),
        }
    }

    pub fn is_empty(&self) -> bool {
        self.systems.is_empty()
    }

    /// Returns the name and the method of each metric that needs an explanation.
    pub(crate) fn methods(&self) -> impl Iterator<Item = (&'static str, &'static str)> {
        self.metrics.iter().copied().filter(|(_, method)| !method.is_empty())
    }

    /// Returns the table with one column per system.
    pub(crate) fn table_by_metric(&self) -> Table {
        self.table_for(&self.systems)
    }

    /// Returns the table with one row per system. `heading` names the first column.
    pub(crate) fn table_by_system(&self, heading: &str) -> Table {
        let make_row = |(name, entries): &(String, Vec<TableCell>)| {
            std::iter::once(name.clone()).chain(entries.iter().map(|entry| entry.text.clone())).collect()
        };
        let headings = std::iter::once(heading).chain(self.metrics.iter().map(|(name, _)| *name));
        Table { head: headings.map(str::to_owned).collect(), rows: self.systems.iter().map(make_row).collect() }
    }

    fn table_for(&self, systems: &[(String, Vec<TableCell>)]) -> Table {
        let make_row = |(index, (metric, _)): (usize, &(&str, &str))| {
            let cells = systems.iter().map(|(_, entries)| entries[index].text.clone());
            std::iter::once((*metric).to_owned()).chain(cells).collect()
        };
        Table {
            head: std::iter::once(String::new()).chain(systems.iter().map(|(name, _)| name.clone())).collect(),
            rows: self.metrics.iter().enumerate().map(make_row).collect(),
        }
    }

    /// Formats the table for 80 columns. Systems that do not fit continue in another block below.
    pub fn to_terminal_text(&self) -> String {
        let label_width = self.metrics.iter().map(|(name, _)| measure_text_width(name)).max().unwrap_or(0);
        let available_width = TERMINAL_COLUMNS - label_width;
        let mut blocks: Vec<Vec<(String, Vec<TableCell>)>> = Vec::new();
        let mut used_width = available_width;
        for (name, entries) in &self.systems {
            let name = truncate_str(name, available_width - COLUMN_GAP, "…").into_owned();
            let texts = entries.iter().map(|entry| &entry.text).chain([&name]);
            let width = COLUMN_GAP + texts.map(|text| measure_text_width(text)).max().unwrap_or(0);
            if used_width + width > available_width {
                blocks.push(Vec::new());
                used_width = 0;
            }
            used_width += width;
            blocks.last_mut().expect("the first system starts a block").push((name, entries.clone()));
        }
        blocks.iter().map(|block| self.table_for(block).to_plain_text()).collect::<Vec<_>>().join("\n")
    }

    /// Renders a table for wide screens, and one card per system for narrow screens. The page must include
    /// `summary.css`.
    pub fn render_html(&self) -> Markup {
        html! {
            div.scroll.side-by-side tabindex="0" role="group" aria-label="Systems side by side" {
                table {
                    thead { tr { td {} @for (name, _) in &self.systems { th scope="col" { (name) } } } }
                    tbody {
                        @for (index, (metric, _)) in self.metrics.iter().enumerate() {
                            tr {
                                th scope="row" { (metric) }
                                @for (_, entries) in &self.systems {
                                    td.weakness[entries[index].is_weakness] { (entries[index].text) }
                                }
                            }
                        }
                    }
                }
            }
            @for (name, entries) in &self.systems {
                section.system-card {
                    h3 { (name) }
                    dl {
                        @for ((metric, _), entry) in self.metrics.iter().zip(entries) {
                            dt { (metric) }
                            dd.weakness[entry.is_weakness] { (entry.text) }
                        }
                    }
                }
            }
        }
    }

    /// Renders the explanation of each metric.
    pub(crate) fn methods_html(&self) -> Markup {
        html! { dl { @for (name, method) in self.methods() { dt { (name) } dd { (method) } } } }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rounding_hides_neither_a_success_nor_a_failure() {
        let availability_cell = |hits| TableCell::availability(Ratio { hits, all: 1000 });
        assert_eq!([0, 1, 999, 1000].map(|hits| availability_cell(hits).text), ["0%", "1%", "99%", "100%"]);
        assert!(availability_cell(0).is_weakness && !availability_cell(1000).is_weakness);
        assert_eq!(TableCell::availability(Ratio::default()), TableCell::not_measured());
        assert_eq!(TableCell::anomalies(Ratio { hits: 2, all: 7295 }), TableCell::new("2 of 7,295", true));
    }

    #[test]
    fn any_number_of_systems_fits_80_columns() {
        let metrics = [Metric {
            name: "Availability (minority)",
            method: "",
            compute_cell: |(): &()| TableCell::plain("until restart"),
        }];
        let names = (1..=70).step_by(3).map(|length| "x".repeat(length));
        let text = Summary::new(&metrics, names.clone().map(|name| (name, &()))).to_terminal_text();
        assert!(text.lines().all(|line| measure_text_width(line) <= 80), "{text}");
        assert_eq!(text.matches("until restart").count(), names.count());
    }
}
