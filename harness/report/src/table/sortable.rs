//! Tables that can be sorted: what their columns show, and what they are sorted by.

use maud::{Markup, html};

/// A column of a table of `T`s.
pub struct Column<T: 'static> {
    /// The heading.
    pub name: &'static str,
    /// What it shows, in a sentence.
    pub about: &'static str,
    /// The text of its cells.
    pub text: fn(&T) -> String,
    /// What they are sorted by where that is a number; `None` stands last.
    pub key: Option<fn(&T) -> Option<f64>>,
}

impl<T> Column<T> {
    /// What the script sorts a cell by; a cell without a number stands last.
    fn sort_key_attribute(&self, row: &T) -> Option<String> {
        self.key.map(|key| key(row).map(|key| format!("{key:.6}")).unwrap_or_default())
    }
}

/// The headings.
pub fn render_headings<T>(columns: &[Column<T>]) -> Markup {
    html! { @for column in columns { th.words[column.key.is_none()] scope="col" title=(column.about) { (column.name) } } }
}

/// The cells of a row, the first of which is its heading, and leads to a page if there is one.
pub fn render_cells<T>(columns: &[Column<T>], row: &T, link_url: Option<&str>) -> Markup {
    html! {
        @for (index, column) in columns.iter().enumerate() {
            @if let (0, Some(link_url)) = (index, link_url) { th scope="row" { a href=(link_url) { ((column.text)(row)) } } }
            @else if index == 0 { th scope="row" { ((column.text)(row)) } }
            @else { td data-key=[column.sort_key_attribute(row)] { ((column.text)(row)) } }
        }
    }
}

/// What the columns show, for whoever can't hover over a heading.
pub fn render_legend<T>(columns: &[Column<T>]) -> Markup {
    html! { dl { @for column in columns { dt { (column.name) } dd { (column.about) } } } }
}
