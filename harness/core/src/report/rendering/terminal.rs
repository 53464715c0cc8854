//! Renders a report as terminal text, wrapped to the terminal's width and optionally in color.

use console::{Alignment, Style, pad_str};
use netsplit_checker::escape;
use textwrap::{Options, WordSeparator, WordSplitter, wrap};

use super::document::{Block, Section, TextFragment, split_references};
use super::outline;
use super::sections::counterexample::TimelinePosition;
use super::table::Table;
use super::table::captioned::CaptionedTable;
use crate::judge::Overall;
use crate::report::facts::context::ReportContext;
use crate::report::sentences::{headline, summary};
use crate::untrusted::to_single_line;

/// The width and color settings for terminal output.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TerminalOptions {
    /// The line width in columns. The value is clamped to the range 40 to 120.
    pub width: usize,
    /// Whether to use ANSI colors.
    pub is_coloured: bool,
}

/// The IDs of the sections that terminal output omits. The HTML report includes them.
const OMITTED_SECTIONS: [&str; 4] = ["overview", "messages", "orders", "others"];

/// Renders the whole report as terminal text.
pub(crate) fn render(context: &ReportContext<'_>, options: TerminalOptions) -> String {
    let mut writer = TerminalWriter {
        buffer: String::new(),
        options: TerminalOptions { width: options.width.clamp(40, 120), ..options },
    };
    let overall = context.results.overall;
    let run_title = headline::title(context);
    writer.write_paragraph(&run_title, "", "  ");
    // The title starts with the verdict.
    let verdict = writer.styled(&verdict_style(overall), overall.label());
    writer.buffer.replace_range(..overall.label().len(), &verdict);
    writer.write_heading(&headline::heading(context));
    for line in summary::lines(context, context.account()) {
        for (position, text) in line.plain_lines().iter().enumerate() {
            let label = if position == 0 { line.label } else { "" };
            writer.write_paragraph(text, &format!("{label:<9} "), "          ");
        }
    }
    let sections =
        outline::chapters(context, TimelinePosition::Section).into_iter().flat_map(|chapter| chapter.sections);
    for Section { id, title, blocks, is_collapsed } in sections {
        if !is_collapsed && !OMITTED_SECTIONS.contains(&id) {
            writer.write_heading(&title);
            writer.write_blocks(&blocks);
        }
    }
    // Wrapping can move `::` to the start of a line.
    escape::disable_ci_commands(&writer.buffer).into_owned()
}

/// Returns the color and style for a verdict.
pub fn verdict_style(verdict: Overall) -> Style {
    let style = match verdict {
        Overall::Valid => Style::new().green(),
        Overall::Invalid | Overall::Liveness => Style::new().red(),
        Overall::Vacuous | Overall::Unknown => Style::new().yellow(),
    };
    style.bold()
}

struct TerminalWriter {
    buffer: String,
    options: TerminalOptions,
}

impl TerminalWriter {
    fn styled(&self, style: &Style, text: &str) -> String {
        style.clone().force_styling(self.options.is_coloured).apply_to(text).to_string()
    }

    fn write_line(&mut self, text: &str) {
        self.buffer.push_str(text.trim_end());
        self.buffer.push('\n');
    }

    /// Writes a blank line, unless the output already ends with a blank line.
    fn write_blank_line(&mut self) {
        if !self.buffer.ends_with("\n\n") {
            self.buffer.push('\n');
        }
    }

    fn write_heading(&mut self, title: &str) {
        self.write_blank_line();
        for line in wrap(&to_single_line(title), self.options.width) {
            let line = self.styled(&Style::new().bold(), &line);
            self.write_line(&line);
        }
    }

    fn write_paragraph(&mut self, text: &str, initial_indent: &str, subsequent_indent: &str) {
        let text = to_single_line(text);
        // Names and paths must stay on one line so that they can be copied.
        let options = Options::new(self.options.width)
            .word_separator(WordSeparator::AsciiSpace)
            .word_splitter(WordSplitter::NoHyphenation);
        let lines = wrap(&text, options.initial_indent(initial_indent).subsequent_indent(subsequent_indent));
        for line in lines {
            let line = self.highlight_operations(&line.replace('\u{a0}', " "));
            self.write_line(&line);
        }
    }

    /// Highlights the operation references in `line`, such as `#3`.
    fn highlight_operations(&self, line: &str) -> String {
        let style = Style::new().cyan();
        let fragments = split_references(line).into_iter().map(|fragment| match fragment {
            TextFragment::Text(text) => text.to_owned(),
            TextFragment::Operation(index) => self.styled(&style, &format!("#{index}")),
        });
        fragments.collect()
    }

    fn write_list(&mut self, items: &[String], marker: impl Fn(usize) -> String) {
        for (index, item) in items.iter().enumerate() {
            let marker = format!("  {}", marker(index));
            self.write_paragraph(item, &marker, &" ".repeat(marker.len()));
        }
    }

    fn write_blocks(&mut self, blocks: &[Block]) {
        for block in blocks {
            match block {
                Block::Text(text) | Block::Note(text) => self.write_paragraph(text, "  ", "  "),
                Block::List(items) => self.write_list(items, |_| "- ".to_owned()),
                Block::Steps(steps) => self.write_list(steps, |index| format!("{:>2}. ", index + 1)),
                Block::Tiles(tiles) => {
                    // Non-breaking spaces keep each number on the same line as its label.
                    let entries =
                        tiles.iter().map(|tile| format!("{} {}", tile.value, tile.name).replace(' ', "\u{a0}"));
                    let entries: Vec<String> = entries.collect();
                    self.write_paragraph(&entries.join(" · "), "  ", "  ");
                }
                Block::Table(table) => self.write_table(table),
                // Figures and collapsed blocks do not fit in a terminal. The HTML report includes both.
                Block::Figure(..) | Block::Details(..) => {}
                Block::Command(command) => {
                    let command = self.styled(&Style::new().green(), &to_single_line(command));
                    self.write_line(&format!("    {command}"));
                }
                Block::Link(label, url) => self.write_paragraph(&format!("{label}: {url}"), "  ", "  "),
                Block::Terms(terms) => {
                    let entries: Vec<String> =
                        terms.iter().map(|(term, meaning)| format!("{term}: {meaning}")).collect();
                    self.write_list(&entries, |_| "- ".to_owned());
                }
                Block::Subsection(title, blocks) => {
                    self.write_heading(title);
                    self.write_blocks(blocks);
                }
                Block::Scoped(_, blocks) | Block::LongDetails(_, blocks) => self.write_blocks(blocks),
            }
        }
    }

    /// Writes a table as aligned columns if it fits. If a text table is too wide, its last column is wrapped, provided
    /// that the column gets at least half of the width. Otherwise, each row is written as a paragraph.
    fn write_table(&mut self, table: &CaptionedTable) {
        let Table { head: header, rows } = &table.cells;
        let escaped_table = table.cells.map_cells(to_single_line);
        let widths = escaped_table.column_widths();
        self.write_blank_line();
        let last_column_width = widths.last().copied().unwrap_or(0);
        let leading_width: usize = widths.iter().map(|width| width + 2).sum::<usize>() - last_column_width;
        let available_width = self.options.width.saturating_sub(leading_width);
        if !table.is_numeric && last_column_width > available_width && available_width >= self.options.width / 2 {
            for row in rows {
                let cells = row.iter().zip(&widths).take(widths.len() - 1);
                let padded_cells = cells.map(|(text, width)| {
                    format!("  {}", pad_str(&to_single_line(text), *width, Alignment::Left, None))
                });
                let row_prefix = format!("{}  ", padded_cells.collect::<String>());
                let text = row.last().map_or_default(String::as_str);
                self.write_paragraph(text, &row_prefix, &" ".repeat(leading_width));
            }
        } else if leading_width + last_column_width <= self.options.width {
            for line in escaped_table.aligned_lines(table.is_numeric) {
                let line = self.highlight_operations(&format!("  {line}"));
                self.write_line(&line);
            }
        } else {
            for row in rows {
                let labeled_cells = header.iter().zip(row).skip(1).filter(|(_, cell)| *cell != "–");
                let cell_texts = labeled_cells.map(|(label, cell)| match header.len() {
                    2 => cell.clone(),
                    _ if label.contains(' ') => format!("{label}: {cell}"),
                    _ => format!("{label} {cell}"),
                });
                let row_heading = row.first().cloned().unwrap_or_default();
                self.write_paragraph(
                    &format!("{row_heading}: {}", cell_texts.collect::<Vec<_>>().join("; ")),
                    "  ",
                    "      ",
                );
            }
        }
        if let Some(note) = table.omission_note() {
            self.write_paragraph(&note, "  ", "  ");
        }
        self.write_blank_line();
    }
}
