//! Renders the report as a single HTML file that loads no external resources. JavaScript is optional and adds
//! interactive features.

use maud::{Html, html};

use super::document::{Block, Chapter, LinkScope, Section, TextFragment, split_references};
use super::figures::account;
use super::layout::Page;
use super::outline;
use super::sections::counterexample::{self, TimelinePosition};
use super::table::Table;
use super::table::captioned::CaptionedTable;
use crate::report::facts::account::Account;
use crate::report::facts::context::ReportContext;
use crate::report::sentences::summary::SummaryLine;
use crate::report::sentences::value_names::{Part, ValueNames};
use crate::report::sentences::{headline, summary};

/// The scripts of the HTML report. They show an operation where the text refers to it, step through the events, and
/// check the operation orders that the reader tries.
pub const SCRIPTS: &[&str] = &[include_str!("page.js"), include_str!("moments.js"), include_str!("orders.js")];

/// Renders the complete HTML report.
pub(crate) fn html(context: &ReportContext<'_>) -> String {
    let page = Page { title: &headline::title(context), style: "", scripts: SCRIPTS, allows_forms: false };
    let account = context.account();
    let lead = headline::lead(context, account);
    let timeline_position = match (&account, &lead) {
        (Some(_), _) => TimelinePosition::Collapsed,
        (None, Some(_)) => TimelinePosition::Top,
        (None, None) => TimelinePosition::Section,
    };

    let header = header_html(context, account, lead.as_deref());
    let chapters = html! { @for chapter in outline::chapters(context, timeline_position) { (chapter_html(&chapter)) } };
    page.render(Some("report"), &header, &chapters)
}

/// Renders the figure of the account next to its cause, for another page.
pub(crate) fn cause_html(context: &ReportContext<'_>) -> Option<Html> {
    let account = context.account()?;
    let cause = summary::lines(context, Some(account)).into_iter().find(|line| !line.steps.is_empty())?;
    let sentences = SentenceStyle { names: ValueNames::new(context, account), scope: LinkScope::default() };

    Some(html! {
        div.overview {
            (account::render_with_caption(context, account, &sentences.names, &cause.steps))
            div { (sentences.line_html(&cause)) }
        }
    })
}

fn header_html(context: &ReportContext<'_>, account: Option<&Account<'_>>, lead: Option<&str>) -> Html {
    let (class, verdict) = headline::badge(context);
    let lines = summary::lines_for_file(context, account);
    let steps = lines.iter().map(|line| line.steps.as_slice()).find(|steps| !steps.is_empty()).unwrap_or_default();
    let sentences = SentenceStyle {
        names: account.map_or_default(|account| ValueNames::new(context, account)),
        scope: counterexample::first_link_scope(context),
    };

    html! {
        p.run { span class=(format!("badge {class}")) { (verdict) } " " (context.run_label()) }
        h1 { (headline::heading(context)) }
        @if let Some(lead) = lead { p.opening { (sentences.html(lead)) } }
        div.overview[account.is_some()] {
            @if let Some(account) = account {
                (account::render_with_caption(context, account, &sentences.names, steps))
            } @else if let Some(timeline) = lead.and_then(|_| counterexample::first_timeline(context, steps)) {
                (block_html(&timeline, &sentences.scope))
            }
            dl.summary {
                @for line in &lines {
                    dt { (line.label) }
                    dd {
                        @if line.label != summary::CODE_LABEL {
                            (sentences.line_html(line))
                        } @else if let Some(url) = summary::code_url(context) {
                            a href=(url) { code { (line.text) } }
                        } @else {
                            code { (line.text) }
                        }
                    }
                }
            }
        }
    }
}

/// Renders the sentences of the summary, with named values and with links to the operations in `scope`.
struct SentenceStyle {
    names: ValueNames,
    scope: LinkScope,
}

impl SentenceStyle {
    fn line_html(&self, line: &SummaryLine) -> Html {
        html! {
            (self.html(&line.text))
            @if !line.steps.is_empty() { ol.cause { @for step in &line.steps { li { (self.html(&step.text)) } } } }
        }
    }

    fn html(&self, text: &str) -> Html {
        html! {
            @for part in self.names.split(text) {
                @match part {
                    Part::Text(text) => (render_with_code(text, &self.scope)),
                    Part::Value(named) => (account::render_chip(named)),
                }
            }
        }
    }
}

fn chapter_html(chapter: &Chapter) -> Html {
    let heading = html! { h2 id=(chapter.id) { (chapter.title) } };
    let sections = html! { @for section in &chapter.sections { (section_html(section)) } };
    collapsible(chapter.id, chapter.is_collapsed, &heading, &sections)
}

fn section_html(section: &Section) -> Html {
    let heading = html! { h3 id=(section.id) { (section.title) } };
    let blocks = blocks_html(&section.blocks, &LinkScope::default());
    collapsible(section.id, section.is_collapsed, &heading, &blocks)
}

fn collapsible(id: &str, is_collapsed: bool, heading: &Html, body: &Html) -> Html {
    html! {
        section aria-labelledby=(id) {
            @if is_collapsed { details { summary { (heading) } (body) } } @else { (heading) (body) }
        }
    }
}

fn blocks_html(blocks: &[Block], scope: &LinkScope) -> Html {
    html! { @for block in blocks { (block_html(block, scope)) } }
}

fn block_html(block: &Block, scope: &LinkScope) -> Html {
    let with_links = |text: &str| link_operations(text, scope);
    html! {
        @match block {
            Block::Text(text) => p { (with_links(text)) },
            Block::Note(text) => p.note { (with_links(text)) },
            Block::List(items) => ul { @for item in items { li { (with_links(item)) } } },
            Block::Steps(steps) => ol { @for step in steps { li { (with_links(step)) } } },
            Block::Tiles(tiles) => dl.tiles {
                @for tile in tiles { div.bad[tile.is_violation] { dt { (tile.name) } dd { (tile.value) } } }
            },
            Block::Table(table) => (table_html(table, scope)),
            Block::Figure(markup, caption) => figure {
                div.scroll tabindex="0" role="group" aria-label="Scrollable figure" { (markup) }
                figcaption { (caption) }
            },
            Block::Link(label, url) => p { a href=(url) rel="noreferrer" { (label) } },
            Block::Command(command) => pre.command tabindex="0" { code { (command) } },
            Block::Terms(terms) => dl { @for (term, meaning) in terms { dt { (term) } dd { (meaning) } } },
            Block::Subsection(title, blocks) => { h4 { (title) } (blocks_html(blocks, scope)) },
            Block::Details(title, blocks) | Block::LongDetails(title, blocks) => details { summary { (title) } (blocks_html(blocks, scope)) },
            Block::Scoped(scope, blocks) => (blocks_html(blocks, scope)),
        }
    }
}

fn table_html(table: &CaptionedTable, scope: &LinkScope) -> Html {
    // On a phone, each operation is shown as a card whose lines are labeled with the column headings.
    let Table { head: headings, rows } = &table.cells;
    let uses_cards = table.row_attributes.iter().any(|row| row.operation.is_some());
    html! {
        div.scroll tabindex="0" role="group" aria-label=(table.caption) {
            table.numbers[table.is_numeric].cards[uses_cards] {
                caption { (table.caption) }
                thead { tr { @for heading in headings { th scope="col" { (heading) } } } }
                tbody {
                    @for (cells, row) in rows.iter().zip(&table.row_attributes) {
                        @let row_id = row.operation.map(|index| scope.row_id(index));
                        tr id=[row_id.as_deref()] data-op=[row_id.as_deref()] data-x=[row.x_position] class=(row.class) {
                            @for (column, cell) in cells.iter().enumerate() {
                                @if let (0, Some(row_id)) = (column, &row_id) {
                                    th scope="row" { a href=(format!("#{row_id}-bar")) data-op=(row_id) title="Show in the timeline" { (cell) } }
                                } @else if column == 0 { th scope="row" { (cell) } } @else { td data-head=[headings.get(column).filter(|_| uses_cards)] { (cell) } }
                            }
                        }
                    }
                }
            }
        }
        @if let Some(note) = table.omission_note() { p.note { (note) } }
    }
}

/// Like [`link_operations`], but renders text between backticks as code.
fn render_with_code(text: &str, scope: &LinkScope) -> Html {
    if text.matches('`').count() % 2 == 1 {
        return link_operations(text, scope);
    }
    html! {
        @for (index, part) in text.split('`').enumerate() {
            @if index % 2 == 1 { code { (part) } } @else { (link_operations(part, scope)) }
        }
    }
}

/// Renders `text`, linking each reference to an operation in `scope` to its table row. With JavaScript, the link also
/// leads to the timeline.
fn link_operations(text: &str, scope: &LinkScope) -> Html {
    html! {
        @for fragment in split_references(text) {
            @match fragment {
                TextFragment::Text(text) => (text),
                TextFragment::Operation(index) => @if scope.operations.contains(&index) {
                    @let row_id = scope.row_id(index);
                    a href=(format!("#{row_id}")) data-op=(row_id) { "#" (index) }
                } @else { "#" (index) },
            }
        }
    }
}
