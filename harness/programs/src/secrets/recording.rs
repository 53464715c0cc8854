//! Applies the masks to each part of a recording that holds text from a program.

use std::sync::Arc;

use netsplit_checker::{Event, History, Value};
use netsplit_core::recording::{EarlyEnd, Recording, content_digest, digest};
use netsplit_runtime::annotations::UnmaskedHashes;

use super::Secrets;
use crate::diagnosis::records::checks::{Assumption, CheckRecord, Guess, Inconclusive, Mismatch, Observation};

impl Secrets {
    /// Masks a recording. Its digests stay the same, so that a capsule replays whichever values count as secrets.
    pub(crate) fn mask_recording(&self, recording: &mut Recording) {
        if self.is_empty() {
            return;
        }
        let hashes = UnmaskedHashes::new(digest::compute(recording), content_digest::line_hashes(recording));
        recording.annotations.unmasked_hashes = Some(hashes);
        recording.contents.mask_payloads(&recording.record.messages, |payload| self.mask_bytes(payload));

        // A new history is needed, because a changed history keeps its old values in memory.
        let mut masked_history = History::with_capacity(recording.history.len());
        for event in recording.history.events() {
            masked_history.push(Event {
                key: &self.masked_value(event.key),
                value: &self.masked_value(event.value),
                error: event.error.map(|error| self.masked(error)).as_deref(),
                ..event
            });
        }
        recording.history = masked_history;

        // The details of an error are looked up by its text in the history.
        let annotations = &mut recording.annotations;
        let errors = std::mem::take(&mut annotations.errors);
        annotations.errors = errors.into_iter().map(|(text, details)| (self.masked(&text), details)).collect();

        let guesses = std::mem::take(&mut annotations.guesses);
        annotations.guesses = guesses.into_iter().map(|guess| self.masked_guess(guess)).collect();

        let mut texts = Vec::from_iter(recording.log.texts_mut());
        texts.extend(annotations.errors.values_mut().map(|details| &mut details.reason));
        texts.extend(annotations.program_output.iter_mut().map(|line| &mut line.text));
        texts.extend(annotations.checks.records.iter_mut().flat_map(texts_of_check));
        texts.extend(annotations.gaps.iter_mut().map(|gap| &mut gap.subject));
        texts.extend(recording.stuck.iter_mut().map(|stuck| &mut stuck.reason));
        texts.extend(recording.exits.iter_mut().map(|exit| &mut exit.reason));
        texts.extend(recording.mistakes.iter_mut().map(|mistake| &mut mistake.text));
        texts.extend(recording.readings.iter_mut().filter_map(|reading| reading.answer.as_mut().err()));
        if let Some(termination) = &mut recording.panicked {
            texts.push(&mut termination.message);
            if let EarlyEnd::Excess(description) = &mut termination.end {
                texts.push(description);
            }
        }
        for text in texts {
            self.mask(text);
        }
    }

    fn masked_guess(&self, mut guess: Guess) -> Guess {
        if let Assumption::ResponseIsSuccess(response) = &mut guess.assumption {
            self.mask(response);
        }
        guess
    }

    pub(crate) fn masked(&self, text: &str) -> String {
        let mut text = text.to_owned();
        self.mask(&mut text);
        text
    }

    fn masked_value(&self, value: &Value) -> Value {
        match value {
            Value::Text(text) => Value::Text(self.masked(text).into()),
            Value::List(items) => Value::List(items.iter().map(|item| self.masked_value(item)).collect()),
            Value::Map(entries) => {
                Value::Map(Arc::new(entries.iter().map(|(key, item)| (key.clone(), self.masked_value(item))).collect()))
            }
            other => other.clone(),
        }
    }
}

fn texts_of_check(record: &mut CheckRecord) -> Vec<&mut String> {
    let mut texts = Vec::from_iter(&mut record.sample);
    match &mut record.inconclusive {
        Some(
            Inconclusive::Misconfigured(reason)
            | Inconclusive::NeverEvaluated(reason)
            | Inconclusive::NotEvaluatedAtEnd(reason)
            | Inconclusive::NoData { reason, .. }
            | Inconclusive::Discarded(reason),
        ) => texts.push(reason),
        Some(Inconclusive::NothingAcknowledged(_) | Inconclusive::Skipped) | None => {}
    }
    if let Some(violation) = &mut record.violation {
        let Observation { query, key, mismatch, identifiers, node: _ } = &mut violation.observation;
        texts.push(query);
        texts.extend(key);
        texts.extend(identifiers);
        texts.extend(texts_of_mismatch(mismatch));
    }
    texts
}

fn texts_of_mismatch(mismatch: &mut Mismatch) -> Vec<&mut String> {
    match mismatch {
        Mismatch::NoRows => Vec::new(),
        Mismatch::UnexpectedRows(rows) | Mismatch::OutOfRange(rows) => rows.items.iter_mut().collect(),
        Mismatch::NotEqual { actual, expected } => actual.items.iter_mut().chain([expected]).collect(),
        Mismatch::Duplicates(rows) => rows.items.iter_mut().map(|(row, _)| row).collect(),
        Mismatch::Disagreement { actual, expected, other_query, distinct_values, .. } => {
            let rows = actual.items.iter_mut().chain(&mut expected.items);
            rows.chain(distinct_values.iter_mut().flatten()).chain([other_query]).collect()
        }
        Mismatch::Ids { missing, refused, unrelated_value } => {
            missing.items.iter_mut().chain(&mut refused.items).map(|(id, _)| id).chain(unrelated_value).collect()
        }
        Mismatch::DeletedIds(ids) => ids.items.iter_mut().map(|(id, _)| id).collect(),
        Mismatch::ExitStatus { output, .. } => output.iter_mut().collect(),
        Mismatch::HttpStatus { body: text, .. } | Mismatch::Unavailable(text) | Mismatch::Assertion(text) => vec![text],
    }
}
