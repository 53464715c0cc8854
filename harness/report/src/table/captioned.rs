//! A table as data, so that every form of the report shows the same rows.

use super::Table;

/// A row; its first cell is its heading.
#[derive(Default)]
pub(crate) struct MarkedRow {
    /// The operation that it tells of, which links can point to.
    pub(crate) operation: Option<u64>,
    /// Where its moment stands on the time axis of the figures, if it tells of one.
    pub(crate) x: Option<u64>,
    /// How a page shows it.
    pub(crate) class: &'static str,
    /// The text of the cells.
    pub cells: Vec<String>,
}

/// The attributes of a [`MarkedRow`] that only the HTML report uses.
pub(crate) struct RowMarks {
    /// The index of the operation that the row describes.
    pub(crate) operation: Option<u64>,
    /// The row's position on the time axis of the figures.
    pub(crate) x: Option<u64>,
    /// The row's CSS class.
    pub(crate) class: &'static str,
}

/// A table with a caption.
pub(crate) struct CaptionedTable {
    /// What it shows.
    pub(crate) caption: String,
    /// The headings and the rows that are shown.
    table: Table,
    /// One entry for each row of `table`.
    marks: Vec<RowMarks>,
    /// How many more there are.
    pub omitted_rows: usize,
    /// Whether all cells but a row's heading are numbers.
    pub(crate) is_numeric: bool,
}

impl CaptionedTable {
    /// A table of numbers.
    pub(crate) fn new_numeric(caption: impl Into<String>, headings: &[&'static str]) -> CaptionedTable {
        CaptionedTable {
            caption: caption.into(),
            table: Table::new(headings),
            marks: Vec::new(),
            omitted_rows: 0,
            is_numeric: true,
        }
    }

    /// A table of words.
    pub(crate) fn new_text(caption: impl Into<String>, headings: &[&'static str]) -> CaptionedTable {
        CaptionedTable { is_numeric: false, ..CaptionedTable::new_numeric(caption, headings) }
    }

    /// Adds a row without a name.
    pub(crate) fn add_row(&mut self, cells: impl IntoIterator<Item = String>) {
        self.push(MarkedRow { cells: cells.into_iter().collect(), ..MarkedRow::default() });
    }

    /// Adds a row together with its HTML attributes.
    pub(crate) fn push(&mut self, MarkedRow { operation, x, class, cells }: MarkedRow) {
        self.table.rows.push(cells);
        self.marks.push(RowMarks { operation, x, class });
    }

    /// Adds several rows.
    pub(crate) fn extend(&mut self, rows: impl Iterator<Item = MarkedRow>) {
        for row in rows {
            self.push(row);
        }
    }

    /// Returns whether the table has no rows.
    pub(crate) fn is_empty(&self) -> bool {
        self.table.rows.is_empty()
    }

    /// Returns the headings and the cells.
    pub(crate) fn cells(&self) -> &Table {
        &self.table
    }

    /// Returns the HTML attributes of each row.
    pub(crate) fn marks(&self) -> &[RowMarks] {
        &self.marks
    }

    /// Keeps the first `max_rows` rows, and says so.
    pub(crate) fn truncated(mut self, max_rows: usize) -> CaptionedTable {
        self.omitted_rows += self.marks.len().saturating_sub(max_rows);
        self.table.rows.truncate(max_rows);
        self.marks.truncate(max_rows);
        self
    }

    /// The note on what is not shown, if anything is.
    pub(crate) fn omission_note(&self) -> Option<String> {
        (self.omitted_rows > 0).then(|| {
            format!("Rows omitted: {}. The files in the run directory have the complete data.", self.omitted_rows)
        })
    }
}
