//! Collects the distinct words of a field, and the operations on which each word appears.

use super::responses::Responses;
use super::settings::{ANY_WORD, word_of};
use super::table::Table;
use crate::Value;
use crate::hash::HashSet;
use crate::records::{Code, CodeMap, Field};
use crate::vocabulary::operations::Class;

/// The number of words that a question lists. More words are answered together.
const MAX_LISTED_WORDS: usize = 3;

/// A word of a field, and where it appears. An empty cell is the word nil.
pub(super) struct Word {
    pub(super) code: Code,
    pub(super) value: Value,
    pub(super) reads: usize,
    pub(super) updates: usize,
    pub(super) conditional_writes: usize,
    /// Whether a read with this word returned data, which shows that the word does not mark a failure.
    pub(super) has_data: bool,
}

/// Returns the words that `field` has in `rows`, in a fixed order. Returns `None` if there are more than `max_words`.
pub(super) fn find_words(
    field: &Field,
    rows: impl Iterator<Item = usize>,
    table: &Table<'_>,
    responses: &Responses<'_, '_>,
    max_words: usize,
) -> Option<Vec<Word>> {
    let mut words = CodeMap::default();
    let mut word_count = 0;
    for row in rows {
        let code = field.code(row);
        let word = words.get_or_insert_with(code, || {
            word_count += 1;
            let value = field.value(row).into_owned();
            Word { code, value, reads: 0, updates: 0, conditional_writes: 0, has_data: false }
        });

        let class = table.class(row);
        word.reads += usize::from(class == Class::Read);
        word.updates += usize::from(class != Class::Read);
        word.conditional_writes += usize::from(class == Class::ConditionalWrite);
        word.has_data = word.has_data || responses.returns_data(row);
        if word_count > max_words {
            return None;
        }
    }

    let mut words: Vec<Word> = words.into_values().collect();
    words.sort_unstable_by_key(|word| word.code);
    Some(words)
}

/// Returns the text before the first number of a message such as `done in 3ms`.
fn message_prefix(cell: &Value) -> Option<&str> {
    let text = cell.as_text()?;
    Some(&text[..text.find(|digit: char| digit.is_ascii_digit())?]).filter(|prefix| prefix.contains(' '))
}

/// Returns whether `field` has messages with numbers, and at most `max_words` words apart from those numbers.
pub(super) fn has_few_messages(field: &Field, max_words: usize) -> bool {
    let mut words = HashSet::default();
    let mut cells = field.stored_values().map(|(_, cell)| cell);
    cells.clone().all(|cell| {
        words.insert(message_prefix(cell).or(cell.as_text()));
        words.len() <= max_words
    }) && cells.any(|cell| message_prefix(cell).is_some())
}

/// Combines the messages that differ only from their first number on. A combined word ends with [`ANY_WORD`].
pub(super) fn merge_messages(words: Vec<Word>) -> Vec<Word> {
    let mut merged: Vec<Word> = Vec::new();
    for mut word in words {
        if let Some(prefix) = message_prefix(&word.value) {
            word.value = Value::text(format!("{prefix}{ANY_WORD}"));
        }
        match merged.iter_mut().find(|other| other.value == word.value) {
            Some(other) => {
                other.reads += word.reads;
                other.updates += word.updates;
                other.conditional_writes += word.conditional_writes;
                other.has_data |= word.has_data;
            }
            None => merged.push(word),
        }
    }
    merged
}

impl Word {
    pub(super) fn text(&self) -> String {
        word_of(&self.value).into_owned()
    }
}

/// Returns the words that a setting needs to cover `words`.
pub(super) fn to_setting_words(words: &[&Word]) -> Vec<String> {
    if words.len() > MAX_LISTED_WORDS {
        vec![ANY_WORD.to_owned()]
    } else {
        words.iter().map(|word| word.text()).collect()
    }
}
