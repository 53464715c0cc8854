//! Fits a table into 80 columns. A long cell continues on the next line, and further columns in another block.

use console::{measure_text_width, truncate_str};

use super::{COLUMN_GAP, Table};

const TERMINAL_COLUMNS: usize = 80;

/// A column that is narrower than this is not wrapped.
const MIN_WRAPPED_WIDTH: usize = 12;

/// The longest word that is shown in full.
const MAX_WORD_WIDTH: usize = 36;

/// A heading, followed by the cells below it.
type Column = Vec<String>;

/// Splits a text after each space, and before each parameter of a system's name.
fn words(text: &str) -> Vec<&str> {
    let is_boundary = |index: &usize| {
        let (before, after) = text.split_at(*index);
        before.ends_with(' ') || after.starts_with(':') && !after.starts_with(": ")
    };
    let mut starts: Vec<usize> = text.char_indices().map(|(index, _)| index).skip(1).filter(is_boundary).collect();
    starts.insert(0, 0);
    starts.push(text.len());
    starts.windows(2).map(|pair| &text[pair[0]..pair[1]]).collect()
}

fn wrap(text: &str, width: usize) -> Vec<String> {
    let mut lines: Vec<String> = Vec::new();
    for word in words(text) {
        match lines.last_mut() {
            Some(line) if measure_text_width(line) + measure_text_width(word.trim_end()) <= width => {
                line.push_str(word);
            }
            _ => lines.push(word.to_owned()),
        }
    }
    lines.iter().map(|line| truncate_str(line.trim_end(), width, "…").into_owned()).collect()
}

fn full_width(column: &[String]) -> usize {
    column.iter().map(|cell| measure_text_width(cell)).max().unwrap_or(0)
}

/// Returns the least width of a column. Its heading may wrap even if its cells are short.
fn min_width(column: &[String]) -> usize {
    let longest_word = column.iter().flat_map(|cell| words(cell)).map(|word| measure_text_width(word.trim_end())).max();
    longest_word.unwrap_or(0).min(MAX_WORD_WIDTH).max(full_width(&column[1..]).min(MIN_WRAPPED_WIDTH))
}

fn total_width(widths: &[usize]) -> usize {
    widths.iter().map(|width| width + COLUMN_GAP).sum::<usize>() - COLUMN_GAP
}

/// Returns whether a table fits without any wrapping.
pub fn fits(table: &Table) -> bool {
    total_width(&table.column_widths()) <= TERMINAL_COLUMNS
}

/// Formats a table. The first column has the names of the rows, and every block repeats it.
pub fn format(table: &Table) -> String {
    let to_column = |index: usize| table.lines().map(|row| row[index].clone()).collect();
    let columns: Vec<Column> = (0..table.head.len()).map(to_column).collect();

    let (names, columns) = columns.split_first().expect("a table has the names of its rows");
    let names_width = full_width(names).min(MAX_WORD_WIDTH);
    let mut blocks: Vec<Vec<(&Column, usize)>> = Vec::new();
    for column in columns {
        let width = min_width(column);
        let has_room = |block: &&mut Vec<(&Column, usize)>| {
            block.iter().map(|(_, width)| width + COLUMN_GAP).sum::<usize>() + width <= TERMINAL_COLUMNS
        };
        match blocks.last_mut().filter(has_room) {
            Some(block) => block.push((column, width)),
            None => blocks.push(vec![(names, names_width), (column, width)]),
        }
    }
    blocks.into_iter().map(format_block).collect::<Vec<_>>().join("\n")
}

fn format_block(block: Vec<(&Column, usize)>) -> String {
    let (columns, mut widths): (Vec<&Column>, Vec<usize>) = block.into_iter().unzip();
    // The remaining room goes to the columns that have the most text for their width.
    while total_width(&widths) < TERMINAL_COLUMNS {
        let wrapped_columns = (0..columns.len()).filter(|index| widths[*index] < full_width(columns[*index]));
        let line_count =
            |index: &usize| columns[*index].iter().map(|cell| wrap(cell, widths[*index]).len()).sum::<usize>();
        let Some(tallest) = wrapped_columns.max_by_key(line_count) else { break };
        widths[tallest] += 1;
    }

    let mut lines: Vec<Vec<String>> = Vec::new();
    for row in 0..columns[0].len() {
        let cells: Vec<Vec<String>> =
            columns.iter().zip(&widths).map(|(column, width)| wrap(&column[row], *width)).collect();
        for line in 0..cells.iter().map(Vec::len).max().unwrap_or(0) {
            lines.push(cells.iter().map(|cell| cell.get(line).cloned().unwrap_or_default()).collect());
        }
    }
    Table { head: lines.remove(0), rows: lines }.to_plain_text()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_long_name_continues_at_a_parameter() {
        assert_eq!(wrap("quorum:r=1:w=2:versions=timestamp", 19), ["quorum:r=1:w=2", ":versions=timestamp"]);
        assert_eq!(wrap("reads: all nodes, writes: majority", 17), ["reads: all nodes,", "writes: majority"]);
    }
}
