//! The side-by-side table that `compare` prints and that starts the `matrix` page. It has one column per system and one
//! row per metric, or the reverse if a comparison has many systems.

use maud::{Html, html};
use netsplit_core::report::table::{Table, wrapped};

use crate::table::Scorecard;
use crate::wording::cell::{TableCell, Tone};

/// Up to this many systems always get a column each.
const MAX_SYSTEM_COLUMNS: usize = 4;

/// The most metrics of one HTML table that has a row for each system.
const MAX_METRIC_COLUMNS: usize = 10;

/// A table of systems and metrics.
pub struct Summary {
    /// The name and the method of each metric.
    metrics: Vec<(String, &'static str)>,
    /// The name of each system, and its entry for each metric.
    systems: Vec<(String, Vec<TableCell>)>,
    /// The name of the system that the HTML table marks as the choice.
    chosen: Option<String>,
    /// The statistic of the rows that name none, for the top left cell.
    corner: &'static str,
}

impl Summary {
    /// The CSS that a page with this table must include.
    pub const STYLE: &str = include_str!("summary.css");

    pub(crate) fn without_rows(systems: impl Iterator<Item = String>) -> Summary {
        Summary {
            metrics: Vec::new(),
            systems: systems.map(|name| (name, Vec::new())).collect(),
            chosen: None,
            corner: "",
        }
    }

    /// Returns a table without rows that has a column for each design.
    pub(crate) fn of<'a>(cards: impl IntoIterator<Item = &'a Scorecard>) -> Summary {
        Summary::without_rows(cards.into_iter().map(|card| card.label.clone()))
    }

    pub(crate) fn with_choice(self, name: Option<&str>) -> Summary {
        Summary { chosen: name.map(str::to_owned), ..self }
    }

    pub(crate) fn with_corner(self, corner: &'static str) -> Summary {
        Summary { corner, ..self }
    }

    fn render_name(&self, name: &str) -> Html {
        html! { (name) @if self.chosen.as_deref() == Some(name) { " " span.chosen { "chosen" } } }
    }

    /// Adds a metric with one cell for each system, unless it was measured for none of them.
    pub fn add_row(&mut self, name: &str, method: &'static str, cells: impl Iterator<Item = TableCell>) {
        let cells: Vec<TableCell> = cells.collect();
        if cells.iter().any(|cell| *cell != TableCell::not_measured()) {
            self.metrics.push((name.to_owned(), method));
            self.systems.iter_mut().zip(cells).for_each(|((_, entries), cell)| entries.push(cell));
        }
    }

    /// Returns whether the table is narrower with a row for each system.
    fn has_many_systems(&self) -> bool {
        self.systems.len() > MAX_SYSTEM_COLUMNS.max(self.metrics.len())
    }

    /// Returns the text table, which has a row for each system if there are many.
    fn terminal_table(&self) -> Table {
        if self.has_many_systems() { self.table_by_system(self.corner) } else { self.table_by_metric() }
    }

    /// Returns whether no cell of the text table has to wrap.
    pub(crate) fn fits_terminal(&self) -> bool {
        wrapped::fits(&self.terminal_table())
    }

    /// Formats the table for 80 columns.
    pub fn to_terminal_text(&self) -> String {
        wrapped::format(&self.terminal_table())
    }

    /// Renders the table, with a row for each system if there are many.
    pub(crate) fn render_adaptive_html(&self) -> Html {
        if self.has_many_systems() { self.render_html_rows() } else { self.render_html() }
    }

    /// Renders tables with one row per system.
    fn render_html_rows(&self) -> Html {
        let indexes: Vec<usize> = (0..self.metrics.len()).collect();
        let table_count = indexes.len().div_ceil(MAX_METRIC_COLUMNS).max(1);
        html! {
            @for indexes in indexes.chunks(indexes.len().div_ceil(table_count).max(1)) {
                div.scroll.by-system tabindex="0" role="group" aria-label="One row for each system" {
                    table {
                        thead { tr { td { (self.corner) } @for index in indexes { th scope="col" { (self.metrics[*index].0) } } } }
                        tbody {
                            @for (name, entries) in &self.systems {
                                tr {
                                    th scope="row" { (self.render_name(name)) }
                                    @for cell in indexes.iter().map(|index| &entries[*index]) {
                                        td class=[class(cell)] { (render_cell(cell)) }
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
    pub fn methods(&self) -> impl Iterator<Item = (&str, &'static str)> {
        self.metrics.iter().map(|(name, method)| (name.as_str(), *method)).filter(|(_, method)| !method.is_empty())
    }

    /// Returns the table with one column per system.
    pub fn table_by_metric(&self) -> Table {
        let Table { head, rows } = self.table_by_system(self.corner);
        let column = |index: usize| std::iter::once(&head).chain(&rows).map(|row| row[index].clone()).collect();
        Table { head: column(0), rows: (1..head.len()).map(column).collect() }
    }

    /// Returns the table with one row per system. `heading` names the first column.
    pub fn table_by_system(&self, heading: &str) -> Table {
        let make_row = |(name, entries): &(String, Vec<TableCell>)| {
            std::iter::once(name.clone()).chain(entries.iter().map(|entry| entry.text.clone())).collect()
        };
        let headings = std::iter::once(heading).chain(self.metrics.iter().map(|(name, _)| name.as_str()));
        Table { head: headings.map(str::to_owned).collect(), rows: self.systems.iter().map(make_row).collect() }
    }

    /// Renders a table for wide screens, and one card per system for narrow screens. The page must include
    /// `summary.css`.
    pub fn render_html(&self) -> Html {
        html! {
            div.scroll.side-by-side tabindex="0" role="group" aria-label="Systems side by side" {
                table {
                    thead { tr { td { (self.corner) } @for (name, _) in &self.systems { th scope="col" { (self.render_name(name)) } } } }
                    tbody {
                        @for (index, (metric, _)) in self.metrics.iter().enumerate() {
                            tr {
                                th scope="row" { (metric) }
                                @for (_, entries) in &self.systems {
                                    td class=[class(&entries[index])] { (render_cell(&entries[index])) }
                                }
                            }
                        }
                    }
                }
            }
            @for (name, entries) in &self.systems {
                section.system-card {
                    h3 { (self.render_name(name)) }
                    dl {
                        @for ((metric, _), entry) in self.metrics.iter().zip(entries) {
                            dt { (metric) }
                            dd class=[class(entry)] { (render_cell(entry)) }
                        }
                    }
                }
            }
        }
    }

    /// Renders the explanation of each metric.
    pub fn methods_html(&self) -> Html {
        html! { dl { @for (name, method) in self.methods() { dt { (name) } dd { (method) } } } }
    }
}

fn class(cell: &TableCell) -> Option<&'static str> {
    match cell.tone {
        Tone::Plain => None,
        Tone::Weakness => Some("weakness"),
        Tone::Anomaly => Some("anomaly"),
    }
}

fn render_cell(cell: &TableCell) -> Html {
    html! {
        @if let Some(link) = &cell.link { a href=(link) { (cell.text) } } @else { (cell.text) }
        @for line in &cell.evidence { small.evidence { (line) } }
    }
}

#[cfg(test)]
mod tests {
    use console::measure_text_width;

    use super::*;

    #[test]
    fn any_number_of_systems_fits_80_columns() {
        let names = (1..=70).step_by(3).map(|length| "x".repeat(length));
        let mut summary = Summary::without_rows(names.clone());
        summary.add_row("Availability (minority)", "", names.clone().map(|_| TableCell::plain("until restart")));

        let text = summary.to_terminal_text();
        assert!(text.lines().all(|line| measure_text_width(line) <= 80), "{text}");
        assert_eq!(text.matches("until restart").count(), names.count());
    }
}
