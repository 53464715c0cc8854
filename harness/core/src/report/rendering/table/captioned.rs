//! A table with a caption, stored as data so that every report format shows the same rows.

use super::Table;

/// The attributes of a row that only the HTML report uses.
#[derive(Default)]
pub(crate) struct RowAttributes {
    /// The index of the operation that the row describes. Links to the operation point to this row.
    pub(crate) operation: Option<u64>,
    /// The row's position on the time axis of the figures, if the row has a time.
    pub(crate) x_position: Option<u64>,
    /// The row's CSS class.
    pub(crate) class: &'static str,
}

/// A table with a caption.
pub struct CaptionedTable {
    /// The caption, which describes the table's contents.
    pub(crate) caption: String,
    /// The headings and the rows that are shown. The first cell of a row is its heading.
    pub(crate) cells: Table,
    /// One entry for each row of `cells`.
    pub(crate) row_attributes: Vec<RowAttributes>,
    /// The number of omitted rows.
    pub omitted_rows: usize,
    /// Whether all cells except the row headings are numbers.
    pub(crate) is_numeric: bool,
}

impl CaptionedTable {
    /// Creates an empty table for numeric cells.
    pub(crate) fn new_numeric(caption: impl Into<String>, headings: &[&'static str]) -> CaptionedTable {
        CaptionedTable {
            caption: caption.into(),
            cells: Table::new(headings),
            row_attributes: Vec::new(),
            omitted_rows: 0,
            is_numeric: true,
        }
    }

    /// Creates an empty table for text cells.
    pub fn new_text(caption: impl Into<String>, headings: &[&'static str]) -> CaptionedTable {
        CaptionedTable { is_numeric: false, ..CaptionedTable::new_numeric(caption, headings) }
    }

    /// Adds a row without HTML attributes.
    pub fn add_row(&mut self, cells: impl IntoIterator<Item = String>) {
        self.push(RowAttributes::default(), cells);
    }

    /// Adds a row together with its HTML attributes.
    pub(crate) fn push(&mut self, attributes: RowAttributes, cells: impl IntoIterator<Item = String>) {
        self.cells.rows.push(cells.into_iter().collect());
        self.row_attributes.push(attributes);
    }

    /// Returns whether the table has no rows.
    pub fn is_empty(&self) -> bool {
        self.cells.rows.is_empty()
    }

    /// Keeps the first `max_rows` rows and counts the remaining rows as omitted.
    #[must_use]
    pub fn truncated(mut self, max_rows: usize) -> CaptionedTable {
        self.omitted_rows += self.row_attributes.len().saturating_sub(max_rows);
        self.cells.rows.truncate(max_rows);
        self.row_attributes.truncate(max_rows);
        self
    }

    /// Returns a note about the omitted rows, or `None` if no rows were omitted.
    pub(crate) fn omission_note(&self) -> Option<String> {
        (self.omitted_rows > 0).then(|| {
            format!("Rows omitted: {}. The files in the run directory have the complete data.", self.omitted_rows)
        })
    }
}
