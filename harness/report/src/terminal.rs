//! The report on a terminal: wrapped to its width, in colour where that is wanted.

use console::{Style, measure_text_width};
use netsplit_checker::escape;
use textwrap::{Options, WordSeparator, WordSplitter, wrap};

use super::document::{Block, Piece, Section, pieces};
use super::story::Story;
use super::table::Table;
use super::table::captioned::CaptionedTable;
use super::{headline, outline, summary};
use crate::judge::Overall;
use crate::untrusted::single_line;

/// What is written on.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Paper {
    /// Columns of a line; fewer than 40 are taken as 40.
    pub width: usize,
    /// Whether colours are wanted.
    pub is_coloured: bool,
}

/// Parts that a terminal leaves to the page.
const LEFT_OUT: [&str; 3] = ["overview", "orders", "others"];

/// The whole text.
pub(super) fn terminal(story: &Story<'_>, paper: Paper) -> String {
    let mut out = Text { out: String::new(), paper: Paper { width: paper.width.clamp(40, 120), ..paper } };
    let overall = story.results.overall;
    let run = headline::title(story);
    out.paragraph(&run, "", "  ");
    out.out = out.out.replacen(overall.label(), &out.styled(&colour(overall), overall.label()), 1);
    out.heading(&headline::heading(story));
    for (name, line) in summary::lines(story) {
        out.paragraph(&format!("{name:<9} {line}"), "", "          ");
    }
    let sections = outline::chapters(story).into_iter().flat_map(|chapter| chapter.sections);
    for Section { id, title, blocks, is_folded } in sections {
        if !is_folded && !LEFT_OUT.contains(&id) {
            out.heading(&title);
            out.blocks(&blocks);
        }
    }
    // Wrapping can move `::` to the start of a line.
    escape::disable_ci_commands(&out.out).into_owned()
}

/// The colour of a verdict.
pub fn colour(overall: Overall) -> Style {
    let colour = match overall {
        Overall::Valid => Style::new().green(),
        Overall::Invalid | Overall::Liveness => Style::new().red(),
        Overall::Vacuous | Overall::Unknown => Style::new().yellow(),
    };
    colour.bold()
}

struct Text {
    out: String,
    paper: Paper,
}

impl Text {
    fn styled(&self, style: &Style, text: &str) -> String {
        style.clone().force_styling(self.paper.is_coloured).apply_to(text).to_string()
    }

    fn line(&mut self, text: &str) {
        self.out.push_str(text.trim_end());
        self.out.push('\n');
    }

    /// An empty line, unless there is one.
    fn gap(&mut self) {
        if !self.out.ends_with("\n\n") {
            self.out.push('\n');
        }
    }

    fn heading(&mut self, title: &str) {
        self.gap();
        for line in wrap(&single_line(title), self.paper.width) {
            let line = self.styled(&Style::new().bold(), &line);
            self.line(&line);
        }
    }

    fn paragraph(&mut self, text: &str, first: &str, later: &str) {
        let text = single_line(text);
        // Names and paths must stay on one line so that they can be copied.
        let options = Options::new(self.paper.width)
            .word_separator(WordSeparator::AsciiSpace)
            .word_splitter(WordSplitter::NoHyphenation);
        let lines = wrap(&text, options.initial_indent(first).subsequent_indent(later));
        for line in lines {
            let line = self.with_operations(&line.replace('\u{a0}', " "));
            self.line(&line);
        }
    }

    /// The names of operations stand out.
    fn with_operations(&self, line: &str) -> String {
        let style = Style::new().cyan();
        let pieces = pieces(line).into_iter().map(|piece| match piece {
            Piece::Text(text) => text.to_owned(),
            Piece::Operation(index) => self.styled(&style, &format!("#{index}")),
        });
        pieces.collect()
    }

    fn points<S: AsRef<str>>(&mut self, items: &[S], mark: impl Fn(usize) -> String) {
        for (at, item) in items.iter().enumerate() {
            let mark = format!("  {}", mark(at));
            self.paragraph(item.as_ref(), &mark, &" ".repeat(mark.len()));
        }
    }

    fn blocks(&mut self, blocks: &[Block]) {
        for block in blocks {
            self.block(block);
        }
    }

    fn block(&mut self, block: &Block) {
        match block {
            Block::Text(text) | Block::Note(text) => self.paragraph(text, "  ", "  "),
            Block::List(items) => self.points(items, |_| "- ".to_owned()),
            Block::Steps(steps) => self.points(steps, |at| format!("{:>2}. ", at + 1)),
            Block::Tiles(tiles) => {
                // no break between a number and what it counts
                let description =
                    tiles.iter().map(|tile| format!("{} {}", tile.value, tile.name).replace(' ', "\u{a0}"));
                let description: Vec<String> = description.collect();
                self.paragraph(&description.join(" · "), "  ", "  ");
            }
            Block::Table(table) => self.table(table),
            // neither fits, and both are on the page
            Block::Figure(..) | Block::More(..) => {}
            Block::Command(command) => {
                let command = self.styled(&Style::new().green(), &single_line(command));
                self.line(&format!("    {command}"));
            }
            Block::Link(what, url) => self.paragraph(&format!("{what}: {url}"), "  ", "  "),
            Block::Terms(terms) => {
                let description: Vec<String> =
                    terms.iter().map(|(term, meaning)| format!("{term}: {meaning}")).collect();
                self.points(&description, |_| "- ".to_owned());
            }
            Block::Part(title, blocks) => {
                self.heading(title);
                self.blocks(blocks);
            }
            Block::About(_, blocks) | Block::Long(_, blocks) => self.blocks(blocks),
        }
    }

    /// In columns if they fit, the last of them wrapped where that helps, else a row after the other.
    fn table(&mut self, table: &CaptionedTable) {
        let Table { head, rows } = table.cells();
        let escaped = table.cells().map_cells(single_line);
        let widths = escaped.column_widths();
        self.gap();
        let last = widths.last().copied().unwrap_or(0);
        let others: usize = widths.iter().map(|width| width + 2).sum::<usize>() - last;
        let room = self.paper.width.saturating_sub(others);
        if !table.is_numbers && last > room && room >= self.paper.width / 2 {
            for row in rows {
                let cells = row.iter().zip(&widths).take(widths.len() - 1);
                let padded = cells.map(|(text, width)| {
                    let text = single_line(text);
                    let space = " ".repeat(width.saturating_sub(measure_text_width(&text)));
                    format!("  {text}{space}")
                });
                let begins = format!("{}  ", padded.collect::<String>());
                let text = row.last().map(String::as_str).unwrap_or_default();
                self.paragraph(text, &begins, &" ".repeat(others));
            }
        } else if others + last <= self.paper.width {
            for line in escaped.aligned_lines(table.is_numbers) {
                let line = self.with_operations(&format!("  {line}"));
                self.line(&line);
            }
        } else {
            for row in rows {
                let named = head.iter().zip(row).skip(1).filter(|(_, cell)| *cell != "–");
                let is_pair = head.len() == 2;
                let description = named.map(|(head, cell)| match head {
                    _ if is_pair => cell.clone(),
                    question if question.contains(' ') => format!("{question}: {cell}"),
                    word => format!("{word} {cell}"),
                });
                let first = row.first().cloned().unwrap_or_default();
                self.paragraph(&format!("{first}: {}", description.collect::<Vec<_>>().join("; ")), "  ", "      ");
            }
        }
        if let Some(note) = table.note() {
            self.paragraph(&note, "  ", "  ");
        }
        self.gap();
    }
}
