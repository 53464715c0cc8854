//! Wraps text between words. A path, a code span and a number with its unit each stay on one line.

use textwrap::core::Word;
use textwrap::{Options, WordSeparator, WordSplitter};

/// The minimum width of the second column of a line.
pub(super) const MIN_COLUMN_WIDTH: usize = 30;

/// Wraps each line of `text`, and starts the continuation lines with `indent` spaces.
pub(super) fn with_indent(text: &str, columns: usize, indent: usize) -> String {
    let indent = " ".repeat(indent);
    let options = Options::new(columns)
        .subsequent_indent(&indent)
        .break_words(false)
        .word_splitter(WordSplitter::NoHyphenation)
        .word_separator(WordSeparator::Custom(find_words));
    text.split('\n').flat_map(|line| textwrap::wrap(line, &options)).collect::<Vec<_>>().join("\n")
}

/// Wraps each line of `text`. A line with a label, which two spaces end, continues below the text after that label.
pub(super) fn aligned(text: &str, columns: usize) -> String {
    let wrap_line = |line| with_indent(line, columns, hanging_indent(&console::strip_ansi_codes(line), columns));
    text.split('\n').map(wrap_line).collect::<Vec<_>>().join("\n")
}

fn hanging_indent(line: &str, columns: usize) -> usize {
    let line_indent = line.len() - line.trim_start().len();
    let Some((_, rest)) = line.trim_start().split_once("  ") else { return line_indent };

    let second_column = line.chars().count() - rest.trim_start().chars().count();
    if second_column + MIN_COLUMN_WIDTH <= columns { second_column } else { line_indent + 4 }
}

fn find_words(line: &str) -> Box<dyn Iterator<Item = Word<'_>> + '_> {
    let has_code_spans = line.matches('`').count().is_multiple_of(2);
    let mut words = Vec::new();
    let mut start = 0;
    let mut is_in_code = false;

    for (index, character) in line.char_indices() {
        let (before, after) = line.split_at(index);
        let starts_word = character != ' ' && before.ends_with(' ') && !before.trim_end().is_empty();
        if starts_word && !is_in_code && !is_unit_of_number(before, after) {
            words.push(Word::from(&line[start..index]));
            start = index;
        }
        is_in_code ^= has_code_spans && character == '`';
    }

    words.push(Word::from(&line[start..]));
    Box::new(words.into_iter())
}

fn is_unit_of_number(before: &str, after: &str) -> bool {
    let word = after.split(|character: char| !character.is_alphanumeric()).next();
    matches!(word, Some("s" | "ms")) && before.trim_end().ends_with(|character: char| character.is_ascii_digit())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_line_breaks_only_between_words() {
        for (text, expected) in [
            ("one two three four", "one two\n  three four"),
            ("see a/very-long/path.html", "see\n  a/very-long/path.html"),
            ("add `--seeds 0..3`", "add\n  `--seeds 0..3`"),
            ("after 2.550 s, n2", "after\n  2.550 s,\n  n2"),
            ("a ` stray tick", "a ` stray\n  tick"),
            ("\n    a/very-long/path\n", "\n    a/very-long/path\n"),
        ] {
            assert_eq!(with_indent(text, 12, 2), expected);
        }
    }
}
