//! Renders the report as Markdown, for issue trackers and terminals.

use netsplit_checker::escape::is_unprintable;

use super::document::{Block, Section};
use super::outline;
use super::sections::counterexample::TimelinePosition;
use super::table::captioned::CaptionedTable;
use crate::facts::context::ReportContext;
use crate::sentences::summary::SummaryLine;
use crate::sentences::value_names::{Part, ValueNames};
use crate::sentences::{headline, summary};
use crate::untrusted;

/// Renders the complete report as Markdown.
pub(crate) fn render(context: &ReportContext<'_>) -> String {
    let mut out = MarkdownWriter::default();
    out.write_paragraph(&format!("# {}", escaped(&headline::heading(context))));
    out.write_paragraph(&format!("**{}** · {}", headline::badge(context).1, escaped(&context.run_label())));
    out.write_paragraph(&summary_list(context).join("\n"));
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

/// Returns the lines of the summary's list.
fn summary_list(context: &ReportContext<'_>) -> Vec<String> {
    let account = context.account();
    let names = account.as_ref().map(|account| ValueNames::new(context, account)).unwrap_or_default();
    let with_names = |text: &str| -> String {
        let to_markdown = |part| match part {
            Part::Text(text) => escaped(text),
            Part::Value(value) => format!("**{}**", value.name),
        };
        names.split(text).into_iter().map(to_markdown).collect()
    };

    let mut lines = Vec::new();
    for SummaryLine { label, text, steps } in summary::lines_for_file(context, account.as_ref()) {
        let url = if label == summary::CODE_LABEL { summary::code_url(context) } else { None };
        let text = url.map_or_else(|| with_names(&text), |url| format!("[{}]({url})", escaped(&text)));
        lines.push(format!("- **{label}**: {text}").trim_end().to_owned());
        lines.extend((1..).zip(steps).map(|(number, step)| format!("  {number}. {}", with_names(&step.text))));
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
            self.write_block(block);
        }
    }

    fn write_block(&mut self, block: &Block) {
        match block {
            Block::Text(text) | Block::Note(text) => self.write_paragraph(&escaped(text)),
            Block::List(items) => self.write_list(items),
            Block::Steps(steps) => {
                let numbered_lines =
                    steps.iter().enumerate().map(|(index, step)| format!("{}. {}", index + 1, escaped(step)));
                self.write_paragraph(&numbered_lines.collect::<Vec<_>>().join("\n"));
            }
            Block::Tiles(tiles) => {
                let tile_texts =
                    tiles.iter().map(|tile| format!("{} **{}**", escaped(&tile.name), escaped(&tile.value)));
                self.write_paragraph(&tile_texts.collect::<Vec<_>>().join(" · "));
            }
            Block::Table(table) => self.write_table(table),
            // An adjacent table contains the figure's data.
            Block::Figure(..) | Block::OptionalFigure(..) => {}
            Block::Command(command) => {
                let command = untrusted::escape_for_terminal(command);
                let indented_lines: Vec<String> = command.lines().map(|line| format!("    {line}")).collect();
                self.write_paragraph(&indented_lines.join("\n"));
            }
            Block::Link(label, url) => self.write_paragraph(&format!("[{label}]({url})")),
            Block::Terms(terms) => {
                let lines: Vec<String> = terms.iter().map(|(term, meaning)| format!("{term}: {meaning}")).collect();
                self.write_list(&lines);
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

    fn write_list<S: AsRef<str>>(&mut self, items: &[S]) {
        let lines: Vec<String> = items.iter().map(|item| format!("- {}", escaped(item.as_ref()))).collect();
        self.write_paragraph(&lines.join("\n"));
    }

    fn write_table(&mut self, table: &CaptionedTable) {
        if table.is_empty() {
            return;
        }
        self.write_paragraph(&format!("**{}**", escaped(&table.caption)));
        self.write_paragraph(table.cells().map_cells(escaped).raw_markdown(table.is_numeric).trim_end());
        self.write_paragraph(&table.omission_note().unwrap_or_default());
    }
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
