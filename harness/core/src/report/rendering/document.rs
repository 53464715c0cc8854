//! The structure and content of a report, independent of the output format (HTML, Markdown or terminal).

use std::collections::BTreeSet;

use maud::Html;

use super::table::captioned::CaptionedTable;

/// A top-level part of the report.
pub(crate) struct Chapter {
    /// The HTML anchor of the chapter's heading.
    pub(crate) id: &'static str,
    /// The heading.
    pub(crate) title: &'static str,
    /// The sections of the chapter, in order.
    pub(crate) sections: Vec<Section>,
    /// Whether HTML and Markdown show only the heading until the reader opens the chapter.
    pub(crate) is_collapsed: bool,
}

impl Chapter {
    /// Creates a chapter that is always visible.
    pub(crate) fn expanded(id: &'static str, title: &'static str, sections: Vec<Section>) -> Chapter {
        Chapter { id, title, sections, is_collapsed: false }
    }

    /// Creates a chapter that is initially collapsed.
    pub(crate) fn collapsed(id: &'static str, title: &'static str, sections: Vec<Section>) -> Chapter {
        Chapter { id, title, sections, is_collapsed: true }
    }
}

/// A part of a chapter that has its own heading.
pub struct Section {
    /// The HTML anchor of the section's heading.
    pub(crate) id: &'static str,
    /// The heading.
    pub(crate) title: String,
    /// The content of the section.
    pub(crate) blocks: Vec<Block>,
    /// Whether the HTML report shows only the title until the reader opens the section.
    pub(crate) is_collapsed: bool,
}

impl Section {
    /// Creates a section that is always visible.
    pub fn new(id: &'static str, title: impl Into<String>, blocks: Vec<Block>) -> Section {
        Section { id, title: title.into(), blocks, is_collapsed: false }
    }

    /// Makes the section initially collapsed.
    pub(crate) fn collapsed(self) -> Section {
        Section { is_collapsed: true, ..self }
    }
}

/// A unit of report content. In text, `#index` refers to the operation with that index.
pub enum Block {
    /// A paragraph.
    Text(String),
    /// A side note, for example about omitted data.
    Note(String),
    /// A bulleted list.
    List(Vec<String>),
    /// A numbered list.
    Steps(Vec<String>),
    /// A row of highlighted statistics.
    Tiles(Vec<Tile>),
    /// A table with a caption.
    Table(CaptionedTable),
    /// A figure and its caption. Only the HTML report shows figures, so an adjacent table must contain the same data.
    Figure(Html, String),
    /// A shell command.
    Command(String),
    /// The text and URL of an external link.
    Link(&'static str, String),
    /// A list of terms and their definitions.
    Terms(Vec<(String, String)>),
    /// A subsection with its own heading.
    Subsection(String, Vec<Block>),
    /// Optional details, which are collapsed in HTML and omitted on a terminal.
    Details(String, Vec<Block>),
    /// Essential but long content, which is collapsed on a page and shown in full on a terminal.
    LongDetails(String, Vec<Block>),
    /// Blocks in which references to the operations of one counterexample are rendered as links.
    Scoped(LinkScope, Vec<Block>),
}

impl Block {
    /// Returns a shell command, after the sentence that introduces it.
    pub(crate) fn command(introduction: &str, command: impl Into<String>) -> [Block; 2] {
        [Block::Text(introduction.to_owned()), Block::Command(command.into())]
    }

    /// Returns a subsection with a chart, and with its data in a collapsed table.
    pub(crate) fn chart(title: &str, chart: Html, caption: String, table: CaptionedTable) -> Block {
        let table = Block::collapsed_table(&format!("{title} as a table"), table);
        Block::Subsection(title.to_owned(), vec![Block::Figure(chart, caption), table])
    }

    /// Returns a table that is collapsed under a title.
    pub(crate) fn collapsed_table(title: &str, table: CaptionedTable) -> Block {
        Block::Details(title.to_owned(), vec![Block::Table(table)])
    }
}

/// A highlighted statistic.
pub struct Tile {
    /// The name of the statistic.
    pub(crate) name: String,
    /// The formatted value.
    pub(crate) value: String,
    /// Whether the value indicates a violated guarantee.
    pub(crate) is_violation: bool,
}

/// The operations that a group of blocks can link to. The HTML ID of each operation's table row starts with the prefix.
#[derive(Clone, Default)]
pub struct LinkScope {
    /// The prefix for HTML IDs. It is unique within the report.
    pub(crate) prefix: String,
    /// The invocation indices of the operations.
    pub(crate) operations: BTreeSet<u64>,
}

impl LinkScope {
    /// Returns the HTML ID of an operation's table row.
    pub(crate) fn row_id(&self, index: u64) -> String {
        format!("{}-{index}", self.prefix)
    }
}

/// A fragment of report text.
pub(crate) enum TextFragment<'t> {
    /// Plain text.
    Text(&'t str),
    /// A reference to an operation, written as `#index`.
    Operation(u64),
}

/// Splits `text` into plain text and `#index` operation references.
pub(crate) fn split_references(text: &str) -> Vec<TextFragment<'_>> {
    let mut fragments = Vec::new();
    let mut text_start = 0;
    for (offset, _) in text.match_indices('#') {
        let end = offset + 1 + text[offset + 1..].bytes().take_while(u8::is_ascii_digit).count();
        if let Ok(index) = text[offset + 1..end].parse() {
            fragments.extend([TextFragment::Text(&text[text_start..offset]), TextFragment::Operation(index)]);
            text_start = end;
        }
    }
    fragments.push(TextFragment::Text(&text[text_start..]));
    fragments
}
