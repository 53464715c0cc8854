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
    pub left_out: usize,
    /// Whether all cells but a row's heading are numbers.
    pub(crate) is_numbers: bool,
}

impl CaptionedTable {
    /// A table of numbers.
    pub(crate) fn numbers(caption: impl Into<String>, head: &[&'static str]) -> CaptionedTable {
        CaptionedTable {
            caption: caption.into(),
            table: Table::new(head),
            marks: Vec::new(),
            left_out: 0,
            is_numbers: true,
        }
    }

    /// A table of words.
    pub(crate) fn words(caption: impl Into<String>, head: &[&'static str]) -> CaptionedTable {
        CaptionedTable { is_numbers: false, ..CaptionedTable::numbers(caption, head) }
    }

    /// Adds a row without a name.
    pub(crate) fn row(&mut self, cells: impl IntoIterator<Item = String>) {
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

    /// Keeps the first `most` rows, and says so.
    pub(crate) fn at_most(mut self, most: usize) -> CaptionedTable {
        self.left_out += self.marks.len().saturating_sub(most);
        self.table.rows.truncate(most);
        self.marks.truncate(most);
        self
    }

    /// The note on what is not shown, if anything is.
    pub(crate) fn note(&self) -> Option<String> {
        (self.left_out > 0)
            .then(|| format!("Rows omitted: {}. The files in the run directory have the complete data.", self.left_out))
    }
}
