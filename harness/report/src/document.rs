//! A report as a document: what is said, apart from how a page, a Markdown file or a terminal shows it.

use std::collections::BTreeSet;

use maud::Markup;

use super::table::captioned::CaptionedTable;

/// A top-level part of the report.
pub(super) struct Chapter {
    /// The anchor of its heading.
    pub(super) id: &'static str,
    /// The heading.
    pub(super) title: &'static str,
    /// Its contents.
    pub(super) sections: Vec<Section>,
    /// Whether HTML and Markdown show only the heading until the reader opens the chapter.
    pub(super) is_folded: bool,
}

impl Chapter {
    /// Creates a chapter that is always visible.
    pub(super) fn open(id: &'static str, title: &'static str, sections: Vec<Section>) -> Chapter {
        Chapter { id, title, sections, is_folded: false }
    }

    /// Creates a chapter that starts folded.
    pub(super) fn folded(id: &'static str, title: &'static str, sections: Vec<Section>) -> Chapter {
        Chapter { id, title, sections, is_folded: true }
    }
}

/// A part of a chapter under a heading of its own.
pub(super) struct Section {
    /// The name that links to it use.
    pub(super) id: &'static str,
    /// The heading.
    pub(super) title: String,
    /// What it says.
    pub(super) blocks: Vec<Block>,
    /// Whether only some readers want it: a page shows its title alone at first.
    pub(super) is_folded: bool,
}

impl Section {
    /// A section.
    pub(super) fn new(id: &'static str, title: impl Into<String>, blocks: Vec<Block>) -> Section {
        Section { id, title: title.into(), blocks, is_folded: false }
    }

    /// The same for those who look for it.
    pub(super) fn folded(self) -> Section {
        Section { is_folded: true, ..self }
    }
}

/// One thing that is said. In texts, `#index` names an operation.
pub(super) enum Block {
    /// A paragraph.
    Text(String),
    /// A remark, such as on what is left out.
    Note(String),
    /// Points without an order.
    List(Vec<String>),
    /// Points in their order.
    Steps(Vec<String>),
    /// Numbers that stand out: what is counted, how many, and whether that is bad.
    Tiles(Vec<Tile>),
    /// Rows and columns.
    Table(CaptionedTable),
    /// A drawing and what to know to read it; only a page shows it, so a table beside it must hold the same.
    Figure(Markup, String),
    /// Something to be typed.
    Command(String),
    /// A page of others, and what it is.
    Link(&'static str, &'static str),
    /// Words and what they mean.
    Terms(Vec<(String, String)>),
    /// A part with a heading of its own.
    Subsection(String, Vec<Block>),
    /// What only some readers want: folded on a page, left out on a terminal.
    Details(String, Vec<Block>),
    /// Essential but long content: folded on a page, and shown in full on a terminal.
    LongDetails(String, Vec<Block>),
    /// Blocks in which the operations of one contradiction can be followed.
    Scoped(LinkScope, Vec<Block>),
}

/// A number that stands out.
pub(super) struct Tile {
    /// What is counted.
    pub(super) name: String,
    /// How many.
    pub(super) value: String,
    /// Whether a promise is broken by its not being zero, and it is not.
    pub(super) is_bad: bool,
}

/// The operations that can be followed in some blocks: their rows have ids that begin with the prefix.
#[derive(Clone, Default)]
pub(super) struct LinkScope {
    /// Unique in the report.
    pub(super) prefix: String,
    /// The indices of their invocations.
    pub(super) operations: BTreeSet<u64>,
}

/// A stretch of a text.
pub(super) enum TextFragment<'t> {
    /// Words.
    Text(&'t str),
    /// `#index`: an operation.
    Operation(u64),
}

/// A text, cut at each `#index`.
pub(super) fn split_references(text: &str) -> Vec<TextFragment<'_>> {
    let mut fragments = Vec::new();
    let (mut rest, mut search_start) = (text, 0);
    while let Some(offset) = rest[search_start..].find('#').map(|offset| offset + search_start) {
        let digit_count = rest[offset + 1..].bytes().take_while(u8::is_ascii_digit).count();
        let end = offset + 1 + digit_count;
        match rest[offset + 1..end].parse() {
            Ok(index) => {
                fragments.push(TextFragment::Text(&rest[..offset]));
                fragments.push(TextFragment::Operation(index));
                (rest, search_start) = (&rest[end..], 0);
            }
            Err(_) => search_start = end,
        }
    }
    fragments.push(TextFragment::Text(rest));
    fragments
}
