//! The side-by-side table that `compare` prints and that starts the `matrix` page. It has one column per system and one
//! row per metric, or the reverse if a comparison has many systems.

use console::{measure_text_width, truncate_str};
use maud::{Markup, html};

use super::cell::TableCell;
use netsplit_report::table::Table;

/// The width that [`Summary::to_terminal_text`] stays within.
const TERMINAL_COLUMNS: usize = 80;

/// The space that [`Table::to_plain_text`] leaves between columns.
const COLUMN_GAP: usize = 2;

/// With more systems than this, `compare` gives each system a row.
const MAX_SYSTEM_COLUMNS: usize = 5;

/// The most metrics of one HTML table that has a row for each system.
const MAX_METRIC_COLUMNS: usize = 10;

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

    pub(crate) fn without_rows(systems: impl Iterator<Item = String>) -> Summary {
        Summary { metrics: Vec::new(), systems: systems.map(|name| (name, Vec::new())).collect() }
    }

    /// Adds a metric with one cell for each system, unless it was measured for none of them.
    pub(crate) fn add_row(&mut self, name: &'static str, method: &'static str, cells: impl Iterator<Item = TableCell>) {
        let cells: Vec<TableCell> = cells.collect();
        if cells.iter().any(|cell| *cell != TableCell::not_measured()) {
            self.metrics.push((name, method));
            self.systems.iter_mut().zip(cells).for_each(|((_, entries), cell)| entries.push(cell));
        }
    }

    /// Returns whether the table has too many systems to give each a column.
    pub fn has_many_systems(&self) -> bool {
        self.systems.len() > MAX_SYSTEM_COLUMNS
    }

    /// Formats the table with one row per system. Metrics that do not fit in 80 columns continue in another block.
    pub fn to_terminal_rows(&self) -> String {
        let label_width = self.systems.iter().map(|(name, _)| measure_text_width(name)).max().unwrap_or(0);
        let names = || self.systems.iter().map(|(name, _)| vec![name.clone()]);
        let empty_block =
            Table { head: vec![String::new()], rows: std::iter::once(vec![String::new()]).chain(names()).collect() };
        let mut blocks: Vec<Table> = Vec::new();
        let mut used_width = TERMINAL_COLUMNS;
        for (index, (metric, _)) in self.metrics.iter().enumerate() {
            let cells = self.systems.iter().map(|(_, entries)| entries[index].text.as_str());
            let column: Vec<&str> = split_heading(metric).into_iter().chain(cells).collect();
            let width = COLUMN_GAP + column.iter().map(|text| measure_text_width(text)).max().unwrap_or(0);
            if used_width + width > TERMINAL_COLUMNS {
                blocks.push(empty_block.clone());
                used_width = label_width;
            }
            used_width += width;
            let Table { head, rows } = blocks.last_mut().expect("the first metric starts a block");
            std::iter::once(head).chain(rows).zip(column).for_each(|(line, text)| line.push(text.to_owned()));
        }
        blocks.iter().map(Table::to_plain_text).collect::<Vec<_>>().join("\n")
    }

    /// Renders tables with one row per system.
    pub(crate) fn render_html_rows(&self) -> Markup {
        let indexes: Vec<usize> = (0..self.metrics.len()).collect();
        let table_count = indexes.len().div_ceil(MAX_METRIC_COLUMNS).max(1);
        html! {
            @for indexes in indexes.chunks(indexes.len().div_ceil(table_count).max(1)) {
                div.scroll.by-system tabindex="0" role="group" aria-label="One row for each system" {
                    table {
                        thead { tr { td {} @for index in indexes { th scope="col" { (self.metrics[*index].0) } } } }
                        tbody {
                            @for (name, entries) in &self.systems {
                                tr {
                                    th scope="row" { (name) }
                                    @for cell in indexes.iter().map(|index| &entries[*index]) {
                                        td.weakness[cell.is_weakness] { (render_cell(cell)) }
                                    }
                                }
                            }
                        }
                    }
                }
            }
        }
    }

    /// Returns whether the table has no system.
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
                                    td.weakness[entries[index].is_weakness] { (render_cell(&entries[index])) }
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
                            dd.weakness[entry.is_weakness] { (render_cell(entry)) }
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

/// Splits a heading into two lines at the space that is closest to its middle.
fn split_heading(heading: &str) -> [&str; 2] {
    let middle_space =
        heading.match_indices(' ').map(|(index, _)| index).min_by_key(|index| index.abs_diff(heading.len() / 2));
    middle_space.map_or(["", heading], |index| [&heading[..index], &heading[index + 1..]])
}

fn render_cell(cell: &TableCell) -> Markup {
    html! { (cell.text) @for line in &cell.evidence { small.evidence { (line) } } }
}

#[cfg(test)]
mod tests {
    use super::*;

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
