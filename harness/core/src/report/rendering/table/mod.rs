//! Tables of text, and their terminal, Markdown and CSV forms.
//!
//! [`Table`] is the only type that stores cells. A report adds a caption and links to a table with `CaptionedTable`,
//! and [`sortable::Column`] describes how to compute a table's cells from typed rows.

pub mod captioned;
pub mod sortable;
pub mod wrapped;

use console::{Alignment, measure_text_width, pad_str};
use netsplit_checker::escape;

use crate::report::escaped_for_markdown;

/// The spaces between two columns in a terminal.
const COLUMN_GAP: usize = 2;

/// A table of text. Every row must have one cell per column.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Table {
    /// The column names.
    pub head: Vec<String>,
    /// The cells of each row.
    pub rows: Vec<Vec<String>>,
}

/// Formats a cell of a machine-readable table, in which an empty cell means unknown.
pub fn format_or_empty(value: Option<impl ToString>) -> String {
    value.map_or_default(|value| value.to_string())
}

impl Table {
    /// Creates an empty table with the given column names.
    pub fn new(headings: &[&str]) -> Table {
        Table { head: headings.iter().map(|&name| name.to_owned()).collect(), rows: Vec::new() }
    }

    /// Parses the output of [`Table::csv`], and unescapes the cells. The error identifies the malformed line.
    pub fn from_csv(text: &str) -> Result<Table, csv::Error> {
        let mut reader = csv::Reader::from_reader(text.as_bytes());
        let to_cells = |line: &csv::StringRecord| line.iter().map(escape::unescape_cell).collect();
        let head = to_cells(reader.headers()?);
        let rows = reader.records().map(|line| Ok(to_cells(&line?))).collect::<Result<_, csv::Error>>()?;
        Ok(Table { head, rows })
    }

    /// Returns the rows, whose cells can be looked up by column name.
    pub fn rows(&self) -> impl Iterator<Item = Row<'_>> {
        self.rows.iter().map(|cells| Row { headings: &self.head, cells })
    }

    /// Formats the table with aligned columns for a terminal.
    pub fn to_plain_text(&self) -> String {
        self.aligned_lines(false).iter().flat_map(|line| [line.trim_end(), "\n"]).collect()
    }

    /// Returns the headings, followed by the rows.
    fn lines(&self) -> impl Iterator<Item = &Vec<String>> {
        std::iter::once(&self.head).chain(&self.rows)
    }

    /// Returns the display width of each column, including its heading.
    pub(crate) fn column_widths(&self) -> Vec<usize> {
        let column_width =
            |index: usize| self.lines().filter_map(|line| line.get(index)).map(|cell| measure_text_width(cell)).max();
        (0..self.head.len()).map(|index| column_width(index).unwrap_or(0)).collect()
    }

    /// Returns the headings and the rows, with each cell padded to the width of its column. If `is_numeric` is true,
    /// all columns except the first are aligned to the right.
    pub(crate) fn aligned_lines(&self, is_numeric: bool) -> Vec<String> {
        let widths = self.column_widths();
        let format_line = |cells: &Vec<String>| {
            let padded_cells = widths.iter().enumerate().map(|(index, width)| {
                let alignment = if is_numeric && index > 0 { Alignment::Right } else { Alignment::Left };
                pad_str(cells.get(index).map_or("", String::as_str), *width, alignment, None)
            });
            padded_cells.collect::<Vec<_>>().join(&" ".repeat(COLUMN_GAP))
        };
        self.lines().map(format_line).collect()
    }

    /// Returns a copy of the table in which `convert` has been applied to every heading and cell.
    pub(crate) fn map_cells(&self, convert: fn(&str) -> String) -> Table {
        let convert_row = |cells: &Vec<String>| cells.iter().map(|cell| convert(cell)).collect();
        Table { head: convert_row(&self.head), rows: self.rows.iter().map(convert_row).collect() }
    }

    /// Formats the table as Markdown. A cell that consists of a single link is not escaped, so the caller must escape
    /// the link's text.
    pub fn markdown(&self) -> String {
        self.map_cells(|text| if is_link(text) { text.to_owned() } else { escaped_for_markdown(text) })
            .raw_markdown(false)
    }

    /// Formats cells that are already escaped as a Markdown table. If `is_numeric` is true, all columns except the
    /// first are aligned to the right.
    pub(crate) fn raw_markdown(&self, is_numeric: bool) -> String {
        let format_row = |cells: &Vec<String>| format!("| {} |\n", cells.join(" | "));
        let separator_row = (0..self.head.len()).map(|index| if is_numeric && index > 0 { " --: |" } else { " --- |" });
        let rows: String = self.rows.iter().map(format_row).collect();
        format!("{}|{}\n{rows}", format_row(&self.head), separator_row.collect::<String>())
    }

    /// Formats the table as CSV (RFC 4180). Control characters are escaped, and a cell that looks like a formula is
    /// prefixed with an apostrophe so that spreadsheets do not evaluate it.
    pub fn csv(&self) -> String {
        let mut writer = csv::Writer::from_writer(Vec::new());
        for line in self.lines() {
            let cells = line.iter().map(|cell| escape::cell(cell));
            writer.write_record(cells).expect("all rows have the same length");
        }
        let bytes = writer.into_inner().expect("writing to memory cannot fail");
        String::from_utf8(bytes).expect("the cells are UTF-8")
    }
}

/// Returns whether a cell has the form `[text](target)` and contains no HTML, no other link and no cell separator.
fn is_link(cell: &str) -> bool {
    let is_plain = |part: &str| !part.contains(|c| "[]<>|".contains(c) || escape::is_unprintable(c));
    let parts = cell.strip_prefix('[').and_then(|rest| rest.strip_suffix(')')?.split_once("]("));
    parts.is_some_and(|(text, target)| is_plain(text) && is_plain(target))
}

/// A table row whose cells can be looked up by column name.
#[derive(Clone, Copy, Debug)]
pub struct Row<'s> {
    headings: &'s [String],
    cells: &'s [String],
}

impl<'s> Row<'s> {
    /// Returns the cell in the named column, or an empty string if the column does not exist.
    pub fn text(&self, column: &str) -> &'s str {
        let index = self.headings.iter().position(|name| name == column);
        index.and_then(|index| self.cells.get(index)).map_or("", String::as_str)
    }

    /// Parses the cell in the named column as a number. Returns `None` if the cell is missing or not a number.
    pub fn number(&self, column: &str) -> Option<f64> {
        self.text(column).parse().ok()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn formats_cells_as_text_csv_and_markdown() {
        let mut table = Table::new(&["bug", "seen"]);
        table.rows.push(vec!["a|b".into(), "x, \"y\"".into()]);
        table.rows.push(vec!["[c](d)".into(), "<b>".into()]);
        assert_eq!(table.to_plain_text(), "bug     seen\na|b     x, \"y\"\n[c](d)  <b>\n");
        assert_eq!(table.csv(), "bug,seen\na|b,\"x, \"\"y\"\"\"\n[c](d),<b>\n");
        assert_eq!(Table::from_csv(&table.csv()).unwrap(), table);
        let seen_cells: Vec<&str> = table.rows().map(|row| row.text("seen")).collect();
        assert_eq!(seen_cells, ["x, \"y\"", "<b>"]);
        assert_eq!(table.markdown(), "| bug | seen |\n| --- | --- |\n| a\\|b | x, \"y\" |\n| [c](d) | &lt;b&gt; |\n");
    }

    #[test]
    fn cells_cannot_inject_formulas_or_markup() {
        let mut table = Table::new(&["a", "b", "c"]);
        table.rows.push(vec!["=1+1".into(), "-5".into(), "[x]<b>\u{202e}\r".into()]);
        assert_eq!(table.csv(), "a,b,c\n'=1+1,-5,[x]<b>\\u{202e}\\r\n");
        assert_eq!(Table::from_csv(&table.csv()).unwrap(), table);
        assert!(table.markdown().ends_with("| =1+1 | -5 | \\[x\\]&lt;b&gt;\\u{202e}  |\n"));
    }
}
