//! Decides whether a word such as `done` or `failed` in the result of a read is its outcome or the value that it read.
//!
//! A word that was written to the key is a value. Rows can be in any order, so the decision waits for the whole file.

use std::collections::{BTreeMap, BTreeSet};

use super::guesses::Guesses;
use super::outcomes::ReportedOutcome;
use super::owned::Event;
use super::{native, responses};
use crate::excerpt::truncate_for_display;
use crate::{Kind, Value};

/// The outcome words that the operations of one file wrote or returned.
#[derive(Default)]
pub(super) struct ResultWords {
    /// The keys to which each word was written.
    written_keys: BTreeMap<Value, BTreeSet<Value>>,
    /// Whether a read has both a value and an outcome word, which shows that the results are outcomes.
    pub(super) has_separate_values: bool,
    pub(super) reads: Vec<AmbiguousRead>,
}

/// A read that has no value and no sign of a failure, apart from the word in its result.
pub(super) struct AmbiguousRead {
    /// The position of the read's last event.
    pub(super) position: usize,
    pub(super) line: u64,
    pub(super) word: Value,
}

/// Returns the outcome that the result of a read reports, unless it is a stored value.
pub(super) fn parse_outcome(result: &Value) -> Option<ReportedOutcome> {
    ReportedOutcome::from_name(result)
        .or_else(|| responses::is_error_message(result).then_some(ReportedOutcome::Failed))
}

impl ResultWords {
    /// Records the argument of an update. A compare-and-set writes the last item of its argument.
    pub(super) fn record_write(&mut self, key: &Value, argument: &Value) {
        let value = argument.last_or_self();
        if parse_outcome(value).is_some() {
            self.written_keys.entry(value.clone()).or_default().insert(key.clone());
        }
    }

    /// Returns whether the rows so far show that `word` is a value of `key`. A completion may omit its key.
    pub(super) fn is_value(&self, key: &Value, word: &Value) -> bool {
        !self.has_separate_values && self.written_keys.get(word).is_some_and(|keys| key.is_nil() || keys.contains(key))
    }

    /// Gives each ambiguous read its value or its outcome. Returns a warning for each kind of assumption.
    pub(super) fn resolve(&self, events: &mut [Event], guesses: &mut Guesses) -> Vec<String> {
        let mut first_value = None;
        let mut first_empty_read = None;
        for read in &self.reads {
            let event = &mut events[read.position];
            if event.kind != Kind::Ok {
                continue;
            }
            if self.is_value(&event.key, &read.word) {
                event.value = read.word.clone();
                first_value.get_or_insert(read);
                continue;
            }

            let outcome = parse_outcome(&read.word).expect("only an outcome word is ambiguous");
            event.kind = outcome.kind();
            if outcome == ReportedOutcome::Failed {
                event.error = read.word.as_text().map(Into::into);
            }
            if read.word.as_text().and_then(native::parse_kind).is_none() {
                guesses.record_outcome(event.kind, read.line);
                if event.kind == Kind::Ok && !self.has_separate_values {
                    first_empty_read.get_or_insert(read);
                }
            }
        }

        let about_value = first_value.map(|read| read.warning("is a value, because it was written to the key"));
        let about_empty_read = first_empty_read.map(|read| read.warning("is the outcome of a read that found nothing"));
        about_value.into_iter().chain(about_empty_read).collect()
    }
}

impl AmbiguousRead {
    fn warning(&self, meaning: &str) -> String {
        let word = truncate_for_display(&self.word);
        format!("assuming that {word} on line {} {meaning}; to choose, record what reads return in `value`", self.line)
    }
}
