//! Column definitions and HTML rendering for sortable tables.

use maud::{Html, html};

/// A column of a table whose rows have type `T`.
pub struct Column<T: 'static> {
    /// The column heading.
    pub name: &'static str,
    /// A sentence that describes the column.
    pub about: &'static str,
    /// Returns the text of the column's cell for a row.
    pub text: fn(&T) -> String,
    /// Returns the sort key of a row, if the column is numeric. Rows whose key is `None` sort last.
    pub key: Option<fn(&T) -> Option<f64>>,
}

impl<T> Column<T> {
    /// Returns the cell's `data-key` attribute, which the page's script sorts by. A cell without a number gets an empty
    /// key and sorts last.
    fn sort_key_attribute(&self, row: &T) -> Option<String> {
        self.key.map(|key| key(row).map_or_default(|key| format!("{key:.6}")))
    }
}

/// Renders the column headings.
pub fn render_headings<T>(columns: &[Column<T>]) -> Html {
    html! { @for column in columns { th.words[column.key.is_none()] scope="col" title=(column.about) { (column.name) } } }
}

/// Renders the cells of a row. The first cell is the row's heading, and links to `link_url` if it is set.
pub fn render_cells<T>(columns: &[Column<T>], row: &T, link_url: Option<&str>) -> Html {
    html! {
        @for (index, column) in columns.iter().enumerate() {
            @if let (0, Some(link_url)) = (index, link_url) { th scope="row" { a href=(link_url) { ((column.text)(row)) } } }
            @else if index == 0 { th scope="row" { ((column.text)(row)) } }
            @else { td data-key=[column.sort_key_attribute(row)] { ((column.text)(row)) } }
        }
    }
}

/// Renders the column descriptions as a list, for readers who cannot hover over a heading.
pub fn render_legend<T>(columns: &[Column<T>]) -> Html {
    html! { dl { @for column in columns { dt { (column.name) } dd { (column.about) } } } }
}
