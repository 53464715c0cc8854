//! Renders the report as Markdown, for issue trackers and terminals.

use netsplit_checker::escape::is_unprintable;

use super::document::{Block, Section};
use super::figures::account::Figure;
use super::outline;
use super::sections::counterexample::TimelinePosition;
use super::sections::messages;
use super::table::captioned::CaptionedTable;
use crate::capsule::{FIGURE_FILE, OutputFiles};
use crate::output_dir::PAGE_REFERENCE;
use crate::report::facts::account::Account;
use crate::report::facts::context::ReportContext;
use crate::report::sentences::summary::SummaryLine;
use crate::report::sentences::value_names::{Part, ValueNames};
use crate::report::sentences::{headline, summary};
use crate::untrusted;

/// Returns `report.md`, and the file of its figure if it has one.
pub(crate) fn files(context: &ReportContext<'_>) -> OutputFiles {
    let (mut out, figure) = render_summary(context, true);

    for Section { title, blocks, .. } in outline::main_sections(context) {
        out.write_paragraph(&format!("## {}", escaped(&title)));
        out.write_blocks(&blocks);
    }
    out.write_paragraph("## Replay");
    out.write_blocks(&outline::replay_blocks(context));
    out.0.push_str(PAGE_REFERENCE);

    let mut files = vec![("report.md", out.0.into_bytes())];
    files.extend(figure.map(|figure| (FIGURE_FILE, figure.file().into_bytes())));
    files
}

/// Renders all sections as one text, without a figure.
pub(crate) fn render(context: &ReportContext<'_>) -> String {
    let (mut out, _) = render_summary(context, false);
    for chapter in outline::chapters(context, TimelinePosition::Section) {
        out.write_paragraph(&format!("## {}", chapter.title));
        if chapter.is_collapsed {
            let titles: Vec<&str> = chapter.sections.iter().map(|section| section.title.as_str()).collect();
            out.open_details(&titles.join(" · "));
        }
        for Section { title, blocks, .. } in &chapter.sections {
            out.write_paragraph(&format!("### {}", escaped(title)));
            out.write_blocks(blocks);
        }
        if chapter.is_collapsed {
            out.write_paragraph("</details>");
        }
    }
    out.0
}

/// Renders the title, the summary and its steps. Also returns the figure, if one is wanted.
fn render_summary(context: &ReportContext<'_>, has_figure: bool) -> (MarkdownWriter, Option<Figure>) {
    let account = context.account();
    let names = account.map_or_default(|account| ValueNames::new(context, account));
    let lines = summary::lines_for_file(context, account);
    let steps: Vec<_> = lines.iter().flat_map(|line| line.steps.clone()).collect();
    let draw = |account: &Account<'_>| Figure::new(context, account, &names, &steps);
    let figure =
        has_figure.then(|| account.map(draw).or_else(|| messages::select(context).as_ref().map(draw))).flatten();

    let mut out = MarkdownWriter::default();
    out.write_paragraph(&format!("# {}", escaped(&headline::heading(context))));
    out.write_paragraph(&format!("**{}** · {}", headline::badge(context).1, escaped(&context.run_label())));
    out.write_paragraph(&summary_list(context, &names, lines).join("\n"));
    if let Some(figure) = &figure {
        out.write_paragraph(&format!("![{}]({FIGURE_FILE})", escaped(&headline::heading(context))));
        out.write_paragraph(&figure.caption);
    }

    // GitHub would number a list inside the summary's list with Roman numerals.
    if !steps.is_empty() {
        out.write_paragraph("**Cause**, in order:");
        out.write_lines(
            (1..).zip(steps).map(|(number, step)| format!(" {number}. {}", with_names(&names, &step.text))),
        );
    }
    (out, figure)
}

fn with_names(names: &ValueNames, text: &str) -> String {
    let to_markdown = |part| match part {
        Part::Text(text) => escaped_with_code(text),
        Part::Value(value) => format!("**{}**", value.name),
    };
    names.split(text).into_iter().map(to_markdown).collect()
}

/// Returns the lines of the summary's list.
fn summary_list(context: &ReportContext<'_>, names: &ValueNames, summary: Vec<SummaryLine>) -> Vec<String> {
    let mut lines = Vec::new();
    for SummaryLine { label, text, .. } in summary.into_iter().filter(|line| !line.text.is_empty()) {
        let url = if label == summary::CODE_LABEL { summary::code_url(context) } else { None };
        let text = url.map_or_else(|| with_names(names, &text), |url| format!("[{}]({url})", escaped(&text)));
        lines.push(format!("- **{label}**: {text}"));
    }

    let values: Vec<String> =
        names.all().iter().map(|named| format!("**{}** = {}", named.name, escaped(&named.value))).collect();
    if !values.is_empty() {
        lines.push(format!("- **Values**: {}", values.join(", ")));
    }
    lines
}

/// Builds Markdown text from paragraphs that are separated by blank lines.
#[derive(Default)]
struct MarkdownWriter(String);

impl MarkdownWriter {
    fn write_paragraph(&mut self, text: &str) {
        if !text.is_empty() {
            self.0.push_str(text);
            self.0.push_str("\n\n");
        }
    }

    /// Opens a `details` element. The caller closes it.
    fn open_details(&mut self, summary: &str) {
        self.write_paragraph(&format!("<details><summary>{}</summary>", escaped(summary)));
    }

    fn write_blocks(&mut self, blocks: &[Block]) {
        for block in blocks {
            match block {
                Block::Text(text) | Block::Note(text) => self.write_paragraph(&escaped(text)),
                Block::List(items) => self.write_lines(items.iter().map(|item| format!("- {}", escaped(item)))),
                Block::Steps(steps) => {
                    self.write_lines((1..).zip(steps).map(|(number, step)| format!("{number}. {}", escaped(step))));
                }
                Block::Tiles(tiles) => {
                    let tile_texts =
                        tiles.iter().map(|tile| format!("{} **{}**", escaped(&tile.name), escaped(&tile.value)));
                    self.write_paragraph(&tile_texts.collect::<Vec<_>>().join(" · "));
                }
                Block::Table(table) => self.write_table(table),
                // An adjacent table contains the figure's data.
                Block::Figure(..) => {}
                Block::Command(command) => {
                    self.write_lines(untrusted::escape_for_terminal(command).lines().map(|line| format!("    {line}")));
                }
                Block::Link(label, url) => self.write_paragraph(&format!("[{label}]({url})")),
                Block::Terms(terms) => {
                    self.write_lines(
                        terms.iter().map(|(term, meaning)| format!("- {}: {}", escaped(term), escaped(meaning))),
                    );
                }
                Block::Subsection(title, blocks) => {
                    self.write_paragraph(&format!("#### {}", escaped(title)));
                    self.write_blocks(blocks);
                }
                Block::Details(title, blocks) | Block::LongDetails(title, blocks) => {
                    self.open_details(title);
                    self.write_blocks(blocks);
                    self.write_paragraph("</details>");
                }
                Block::Scoped(_, blocks) => self.write_blocks(blocks),
            }
        }
    }

    fn write_lines(&mut self, lines: impl Iterator<Item = String>) {
        self.write_paragraph(&lines.collect::<Vec<_>>().join("\n"));
    }

    fn write_table(&mut self, table: &CaptionedTable) {
        if table.is_empty() {
            return;
        }
        self.write_paragraph(&format!("**{}**", escaped(&table.caption)));
        self.write_paragraph(table.cells.map_cells(escaped).raw_markdown(table.is_numeric).trim_end());
        self.write_paragraph(&table.omission_note().unwrap_or_default());
    }
}

/// Like [`escaped`], but keeps the backticks around a setting or a command, whose characters cannot be markup.
fn escaped_with_code(text: &str) -> String {
    let is_plain =
        |code: &str| !code.is_empty() && code.chars().all(|c| c.is_ascii_alphanumeric() || " -=:/".contains(c));
    let parts: Vec<&str> = text.split('`').collect();
    if parts.len().is_multiple_of(2) || !parts.iter().skip(1).step_by(2).all(|code| is_plain(code)) {
        return escaped(text);
    }
    parts.into_iter().map(escaped).collect::<Vec<_>>().join("`")
}

/// Escapes `text` so that a Markdown renderer does not interpret any of it as markup, such as a mention, a link or a
/// table delimiter.
pub fn escaped(text: &str) -> String {
    let mut out = String::with_capacity(text.len());
    for c in text.chars() {
        match c {
            '&' => out.push_str("&amp;"),
            '<' => out.push_str("&lt;"),
            '>' => out.push_str("&gt;"),
            '\\' | '`' | '*' | '_' | '[' | ']' | '|' | '~' => out.extend(['\\', c]),
            // Issue trackers turn `#` and `@` into links.
            '#' => out.push_str("&#35;"),
            '@' => out.push_str("&#64;"),
            c if c.is_control() => out.push(' '),
            c if is_unprintable(c) => out.extend(c.escape_unicode()),
            c => out.push(c),
        }
    }
    out
}
