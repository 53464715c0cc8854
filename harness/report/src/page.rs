//! The report as a page: one file that loads nothing, reads without JavaScript, and reads better with it.

use maud::{Markup, html};

use super::document::{Block, Chapter, Piece, Scope, Section, Tile, pieces};
use super::story::Story;
use super::table::Table;
use super::table::captioned::CaptionedTable;
use super::{headline, outline, summary, witness};
use crate::layout::Page;

/// What makes the page better with JavaScript: operations are shown where they are named, the moments can be stepped through, and
/// each order that a reader tries is answered.
pub const SCRIPTS: &[&str] = &[include_str!("page.js"), include_str!("moments.js"), include_str!("orders.js")];

/// The whole page.
pub(crate) fn html(story: &Story<'_>) -> String {
    let page = Page { title: &headline::title(story), style: "", scripts: SCRIPTS, may_ask: false };
    let chapters = html! { @for chapter in outline::chapters(story) { (chapter_html(&chapter)) } };
    page.html(Some("report"), &head(story), &chapters)
}

fn head(story: &Story<'_>) -> Markup {
    let (class, verdict) = headline::badge(story);
    // The summary links to the operations of the first counterexample.
    let scope = witness::first_scope(story);
    let prefix = |index| scope.operations.contains(&index).then(|| scope.prefix.clone());
    html! {
        p.run { span class=(format!("badge {class}")) { (verdict) } " " (story.run()) }
        h1 { (headline::heading(story)) }
        dl.summary {
            @for (label, line) in summary::lines(story) {
                dt { (label) }
                dd {
                    @if label != summary::CODE {
                        (with_code(&line, prefix))
                    } @else if let Some(url) = summary::code_url(story) {
                        a href=(url) { code { (line) } }
                    } @else {
                        code { (line) }
                    }
                }
            }
        }
    }
}

fn chapter_html(chapter: &Chapter) -> Markup {
    let heading = html! { h2 id=(chapter.id) { (chapter.title) } };
    let sections = html! { @for section in &chapter.sections { (section_html(section)) } };
    html! { section aria-labelledby=(chapter.id) { (foldable(chapter.is_folded, &heading, &sections)) } }
}

fn section_html(section: &Section) -> Markup {
    let heading = html! { h3 id=(section.id) { (section.title) } };
    let blocks = all(&section.blocks, &Scope::default());
    html! { section aria-labelledby=(section.id) { (foldable(section.is_folded, &heading, &blocks)) } }
}

fn foldable(is_folded: bool, heading: &Markup, body: &Markup) -> Markup {
    html! { @if is_folded { details { summary { (heading) } (body) } } @else { (heading) (body) } }
}

fn all(blocks: &[Block], scope: &Scope) -> Markup {
    html! { @for block in blocks { (one(block, scope)) } }
}

fn one(block: &Block, scope: &Scope) -> Markup {
    let linked = |text: &str| linked(text, scope);
    html! {
        @match block {
            Block::Text(text) => p { (linked(text)) },
            Block::Note(text) => p.note { (linked(text)) },
            Block::List(items) => ul { @for item in items { li { (linked(item)) } } },
            Block::Steps(steps) => ol { @for step in steps { li { (linked(step)) } } },
            Block::Tiles(tiles) => dl.tiles { @for tile in tiles { (tile_html(tile)) } },
            Block::Table(table) => (table_html(table, scope)),
            Block::Figure(drawing, caption) => figure {
                div.scroll tabindex="0" role="group" aria-label="Scrollable figure" { (drawing) }
                figcaption { (caption) }
            },
            Block::Link(what, url) => p { a href=(url) rel="noreferrer" { (what) } },
            Block::Command(command) => pre.command { code { (command) } },
            Block::Terms(terms) => dl { @for (term, meaning) in terms { dt { (term) } dd { (meaning) } } },
            Block::Part(title, blocks) => { h4 { (title) } (all(blocks, scope)) },
            Block::More(title, blocks) | Block::Long(title, blocks) => details { summary { (title) } (all(blocks, scope)) },
            Block::About(scope, blocks) => (all(blocks, scope)),
        }
    }
}

fn tile_html(tile: &Tile) -> Markup {
    html! { div.bad[tile.is_bad] { dt { (tile.name) } dd { (tile.value) } } }
}

fn table_html(table: &CaptionedTable, scope: &Scope) -> Markup {
    let name = |operation: Option<u64>| operation.map(|index| format!("{}-{index}", scope.prefix));
    // on a phone each operation is a card, whose lines have the names of the columns
    let Table { head: headings, rows } = table.cells();
    let is_cards = table.marks().iter().any(|row| row.operation.is_some());
    html! {
        div.scroll tabindex="0" role="group" aria-label=(table.caption) {
            table.numbers[table.is_numbers].cards[is_cards] {
                caption { (table.caption) }
                thead { tr { @for head in headings { th scope="col" { (head) } } } }
                tbody {
                    @for (cells, row) in rows.iter().zip(table.marks()) {
                        @let name = name(row.operation);
                        tr id=[name.as_deref()] data-op=[name.as_deref()] data-x=[row.x] class=(row.class) {
                            @for (at, cell) in cells.iter().enumerate() {
                                @if let (0, Some(name)) = (at, &name) {
                                    th scope="row" { a href=(format!("#{name}-bar")) data-op=(name) title="Show in the timeline" { (cell) } }
                                } @else if at == 0 { th scope="row" { (cell) } } @else { td data-head=[headings.get(at).filter(|_| is_cards)] { (cell) } }
                            }
                        }
                    }
                }
            }
        }
        @if let Some(note) = table.note() { p.note { (note) } }
    }
}

/// A text in which the operations of the scope can be followed to their rows, and with JavaScript to the timeline.
fn linked(text: &str, scope: &Scope) -> Markup {
    linked_to(text, |index| scope.operations.contains(&index).then(|| scope.prefix.clone()))
}

/// Like [`linked_to`], but shows the text between two backticks as code.
fn with_code(text: &str, prefix: impl Fn(u64) -> Option<String>) -> Markup {
    if text.matches('`').count() % 2 == 1 {
        return linked_to(text, &prefix);
    }
    html! {
        @for (at, part) in text.split('`').enumerate() {
            @if at % 2 == 1 { code { (part) } } @else { (linked_to(part, &prefix)) }
        }
    }
}

fn linked_to(text: &str, prefix: impl Fn(u64) -> Option<String>) -> Markup {
    html! {
        @for piece in pieces(text) {
            @match piece {
                Piece::Text(text) => (text),
                Piece::Operation(index) => @if let Some(prefix) = prefix(index) {
                    @let name = format!("{prefix}-{index}");
                    a href=(format!("#{name}")) data-op=(name) { "#" (index) }
                } @else { "#" (index) },
            }
        }
    }
}
