//! Converts the ways in which tests record a missing key or a failed read to the form that a model expects.
//!
//! A Go or Rust map returns `""` for a missing key, C returns -1, and a counter often does not exist before its first
//! increment.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};

use super::inference::{self, returns_value};
use crate::data::CLEAR_OPERATION;
use crate::hash::HashSet;
use crate::reading::Reading;
use crate::reading::question::{Doubt, Question, Scope};
use crate::reading::settings::{ANY_WORD, ReadResult, word_of};
use crate::vocabulary::outcomes::{Meaning, is_failure};
use crate::{History, Kind, Operation, Value};

/// The word for nil in a setting.
pub(super) const NIL: &str = "nil";

/// Returns the successful reads, each with its result.
fn reads(history: &History) -> impl Iterator<Item = (Operation<'_>, &Value)> {
    let reads = history.invoked_operations().filter(|operation| returns_value(operation.f()));
    reads.filter_map(|read| Some((read, read.response()?)))
}

pub(super) fn has_nil_reads(history: &History) -> bool {
    reads(history).any(|(_, result)| result.is_nil())
}

pub(super) fn has_deletes(history: &History) -> bool {
    history.operation_names().any(|name| matches!(name, "delete" | CLEAR_OPERATION))
}

/// Returns whether an operation observed `""` on a key to which nothing had written `""` since its last delete.
pub(super) fn observes_unwritten_empty_string(history: &History) -> bool {
    let is_empty = |value: &Value| value.as_text() == Some("");
    let mut written_keys = BTreeSet::new();
    history.invoked_operations().any(|operation| {
        let (f, key, argument) = (operation.f(), operation.key(), operation.argument());
        let (observed_value, written_value) = match argument.as_list() {
            Some([old, new]) if f == "cas" => (operation.response().map(|_| old), new),
            _ if returns_value(f) => (operation.response(), &Value::Nil),
            _ => (None, argument),
        };

        // A Go struct gives a delete the value `""` too.
        if matches!(f, "delete" | CLEAR_OPERATION) {
            written_keys.remove(key);
        } else if is_empty(written_value) {
            written_keys.insert(key);
        }
        observed_value.is_some_and(is_empty) && !written_keys.contains(key)
    })
}

/// Returns whether an initial value is a word in brackets, such as `(nil)`, which stands for a missing key. Any other
/// unquoted text is probably a typo.
pub(super) fn is_marker(init: &str) -> bool {
    init.starts_with(['(', '<']) && init.ends_with([')', '>']) && !init.contains(|digit: char| digit.is_ascii_digit())
}

/// Applies the `read:WORD=RESULT` settings, except the setting for nil.
pub(super) fn apply(history: &mut Cow<'_, History>, initial: &Value, read_results: &BTreeMap<String, ReadResult>) {
    let mut results = read_results.clone();
    results.remove(NIL);
    if let Some(result) = results.remove(ANY_WORD) {
        for word in doubtful_results(history, initial) {
            results.entry(word_of(word).into_owned()).or_insert(result);
        }
    }
    if results.is_empty() {
        return;
    }

    let result_of = |value: &Value| results.get(&*word_of(value)).copied();
    change_reads(history, |value| result_of(value) == Some(ReadResult::Info), None);

    let convert = |value: &Value| if result_of(value) == Some(ReadResult::Absent) { Value::Nil } else { value.clone() };
    for position in 0..history.len() {
        let event = history.event(position);
        let value = match event.value.as_list() {
            Some(pair) if event.f == "cas" => Value::list(pair.iter().map(convert)),
            _ if returns_value(event.f) || event.value.as_text().is_some() => convert(event.value),
            _ => continue,
        };
        if value != *event.value {
            history.to_mut().set_value(position, &value);
        }
    }
}

/// Gives each read whose result `is_selected` the result `replacement`, or else an unknown outcome.
pub(super) fn change_reads(
    history: &mut Cow<'_, History>,
    is_selected: impl Fn(&Value) -> bool,
    replacement: Option<&Value>,
) {
    let selected = reads(history).filter(|(_, result)| is_selected(result));
    for position in selected.filter_map(|(read, _)| read.completed_at()).collect::<Vec<_>>() {
        match replacement {
            Some(value) => history.to_mut().set_value(position, value),
            None => history.to_mut().set_kind(position, Kind::Info),
        }
    }
}

/// Returns the results that no client wrote, and that look like the marker of a missing key or of an error.
fn doubtful_results<'h>(history: &'h History, initial: &Value) -> BTreeSet<&'h Value> {
    let is_word =
        |value: &Value| value.as_text().is_some_and(|text| !text.contains(|digit: char| digit.is_ascii_digit()));
    let updates = history.invoked_operations().filter(|operation| !returns_value(operation.f()));
    let written: HashSet<&Value> = updates.map(|update| update.argument().last_or_self()).chain([initial]).collect();
    let writes_words = written.iter().any(|value| is_word(value));
    let has_decrements = history.operation_names().any(|name| name.starts_with("dec"))
        || written.iter().any(|value| value.as_int().is_some_and(i64::is_negative));

    let is_doubtful = |result: &&Value| match result {
        Value::Int(number) => *number == -1 && !has_decrements,
        Value::Bool(flag) => !written.contains(&Value::Bool(!flag)),
        Value::Text(text) => {
            let is_special = Meaning::of_word(result).is_some() || is_failure(result);
            is_special || is_word(result) && (!writes_words || !text.chars().all(char::is_alphabetic))
        }
        _ => is_marker(&word_of(result)),
    };
    let unwritten: HashSet<&Value> =
        reads(history).map(|(_, result)| result).filter(|result| !written.contains(result)).collect();
    unwritten.into_iter().filter(is_doubtful).collect()
}

/// Asks for the meaning of the results that no client wrote. Only a register can read 0 for a missing key without being
/// wrong.
pub(super) fn questions(model: &str, history: &History, initial: &Value, stated: &Reading) -> Vec<Question> {
    /// The number of words that a question lists. More words are answered together.
    const MAX_LISTED_WORDS: usize = 3;
    let is_open =
        |word: &String| !stated.read_results.contains_key(word) && !stated.read_results.contains_key(ANY_WORD);
    let words: Vec<String> =
        doubtful_results(history, initial).into_iter().map(|word| word_of(word).into_owned()).filter(is_open).collect();

    let mut questions = Vec::new();
    if !words.is_empty() {
        let setting_words = if words.len() > MAX_LISTED_WORDS { vec![ANY_WORD.to_owned()] } else { words.clone() };
        questions.push(question(words, &setting_words, &[ReadResult::Value, ReadResult::Absent, ReadResult::Info]));
    }

    let zero = ["0".to_owned()];
    let is_zero = |value: &Value| *value == Value::Int(0);
    let writes_zero = || history.invoked_operations().any(|update| is_zero(update.argument().last_or_self()));
    if inference::is_register(model) && has_deletes(history) && is_open(&zero[0]) && !writes_zero() {
        let reads_zero = reads(history).any(|(_, result)| is_zero(result));
        questions.extend(reads_zero.then(|| question(zero.to_vec(), &zero, &[ReadResult::Value, ReadResult::Absent])));
    }
    questions
}

/// Returns the question which of `answers` applies to `words`. The first answer is the current one.
pub(super) fn question(words: Vec<String>, setting_words: &[String], answers: &[ReadResult]) -> Question {
    let answer = |result: &ReadResult| Reading::of_read_results(setting_words, *result);
    Question {
        doubt: Doubt::ReadResults(words),
        current: answer(&answers[0]),
        others: answers[1..].iter().map(answer).collect(),
        scope: Scope::Violations,
    }
}
