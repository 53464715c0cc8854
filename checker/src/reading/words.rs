//! Decides what each word of an outcome field means, and asks about the words whose meaning is open.
//!
//! A word has the meaning that the user states, or else the meaning that the vocabulary has for it. Any other word is a
//! success if a read with that word returned data.

use super::Reading;
use super::fields::last_part;
use super::question::{Doubt, Inference, Scope};
use super::responses::MANY_CODES;
use super::settings::ANY_WORD;
use super::survey::{Word, to_setting_words};
use crate::Value;
use crate::hash::HashMap;
use crate::records::Code;
use crate::vocabulary::outcomes::{Meaning, http_status, is_failure, parse_bool, says_failed};
use crate::vocabulary::roles::flag_meanings;

/// The kind of field that has the words.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Style {
    /// Each cell is an outcome.
    Outcome,
    /// Each cell is an error, unless it says that there was none.
    Error,
    /// A cell is an outcome, or data such as a version.
    Response,
    /// The field has no known role, so only the words that the user explains count.
    Unknown,
}

/// The words of one field.
pub(super) struct Words<'w> {
    pub(super) field: &'w str,
    pub(super) style: Style,
    pub(super) all: &'w [Word],
}

impl Words<'_> {
    /// Returns the meaning of each word that is not a success.
    pub(super) fn explain(&self, inference: &mut Inference) -> HashMap<Code, Meaning> {
        let numbers = Numbers::among(self.all);
        let mut meanings = HashMap::default();
        let mut open_words = Vec::new();
        for word in self.all {
            match self.settled_meaning(word, numbers, &inference.stated) {
                Some(meaning) => drop(meanings.insert(word.code, meaning)),
                None => open_words.push(word),
            }
        }

        let successes = self.all.iter().filter(|word| meanings.get(&word.code) == Some(&Meaning::Ok));
        self.ask_about_empty_cells(&successes.clone().collect::<Vec<_>>(), inference);
        let has_success = successes.clone().any(|word| word.updates > 0);
        meanings.extend(self.ask_about(open_words, has_success, inference));

        self.show_meanings(&meanings, &mut inference.reading);
        meanings.retain(|_, meaning| *meaning > Meaning::Ok);
        meanings
    }

    fn settled_meaning(&self, word: &Word, numbers: Numbers, stated: &Reading) -> Option<Meaning> {
        let known = stated.meaning(self.field, &word.text()).or_else(|| self.known_meaning(word, numbers));
        let any_word = stated.meaning(self.field, ANY_WORD);
        match self.style {
            _ if known.is_some() => known,
            _ if word.has_data || word.value.is_nil() => Some(Meaning::Ok),
            // Whether a failure had an effect only matters for an update.
            Style::Outcome | Style::Response if word.updates == 0 && says_failed(&word.value) => Some(Meaning::Info),
            Style::Error => any_word.or(Some(Meaning::Error)),
            Style::Response if is_data(&word.value, numbers) => Some(Meaning::Ok),
            Style::Unknown => any_word.or(Some(Meaning::Ok)),
            Style::Outcome | Style::Response => any_word,
        }
    }

    fn known_meaning(&self, word: &Word, numbers: Numbers) -> Option<Meaning> {
        let known = Meaning::of_word(&word.value);
        if let Some([if_true, if_false]) = flag_meanings(last_part(self.field)).filter(|_| self.style != Style::Unknown)
        {
            if let Some(flag) = parse_bool(&word.value) {
                let meaning = if flag { if_true } else { if_false };
                // A struct has its flag in every response, even if only conditional writes set it.
                let mut other_words = self.all.iter().filter(|other| other.code != word.code);
                let is_unset = meaning > Meaning::Empty
                    && word.has_data
                    && other_words.all(|other| other.reads + other.updates == other.conditional_writes);
                return Some(if is_unset { Meaning::Rejected } else { meaning });
            }
            // A field such as `timeout` may also be a parameter of the request.
            if self.style == Style::Outcome && known.is_none() && word.value.as_text().is_none() {
                return Some(Meaning::Ok);
            }
        }

        match (self.style, &word.value) {
            (Style::Unknown, _) => known.filter(|known| *known == Meaning::Ok),
            (Style::Error, value) if is_no_error(value) => Some(Meaning::Ok),
            (Style::Error, _) => known.map(|known| if known > Meaning::Absent { Meaning::Error } else { known }),
            // curl reports the status 0 if it received no response.
            (_, Value::Int(0)) if numbers == Numbers::StatusCodes => Some(Meaning::Info),
            (_, Value::Int(code)) => (numbers == Numbers::StatusCodes).then(|| Meaning::of_http_status(*code)),
            (_, Value::Bool(true)) => Some(Meaning::Ok),
            (_, Value::Bool(false)) => (word.updates > 0 && !word.has_data).then_some(Meaning::Error),
            _ => known.map(|known| known.max(Meaning::Ok)),
        }
    }

    /// Takes the most likely meaning for each of `words`, and asks about the others. `has_success` is whether updates
    /// have another word for a success.
    fn ask_about(&self, words: Vec<&Word>, has_success: bool, inference: &mut Inference) -> Vec<(Code, Meaning)> {
        let (of_updates, of_reads): (Vec<_>, Vec<_>) = words.into_iter().partition(|word| word.updates > 0);
        let (failures, others): (Vec<_>, Vec<_>) =
            of_updates.into_iter().partition(|word| has_success || is_failure(&word.value));

        let mut meanings = self.ask(&of_reads, &[Meaning::Info, Meaning::Absent], Scope::AnyVerdict, inference);
        meanings.extend(self.ask(&failures, &[Meaning::Info, Meaning::Fail], Scope::AnyVerdict, inference));

        // If a single word were a failure, no update would have succeeded.
        if others.len() == 1 || others.len() >= MANY_CODES {
            meanings.extend(self.ask(&others, &[Meaning::Ok, Meaning::Info], Scope::Violations, inference));
        } else {
            for word in others {
                let answers = [Meaning::Ok, Meaning::Info, Meaning::Fail];
                meanings.extend(self.ask(&[word], &answers, Scope::AnyVerdict, inference));
            }
        }
        meanings
    }

    /// A writer may omit a field that is false or zero, so an empty cell need not be a success.
    fn ask_about_empty_cells(&self, successes: &[&Word], inference: &mut Inference) {
        let (empty, filled): (Vec<&Word>, Vec<&Word>) =
            successes.iter().filter(|word| word.updates > 0).partition(|word| word.value.is_nil());
        let is_open = |word: &&Word| !word.has_data && inference.stated.meaning(self.field, &word.text()).is_none();
        if self.style == Style::Outcome && !filled.is_empty() && empty.iter().all(is_open) {
            self.ask(&empty, &[Meaning::Ok, Meaning::Info], Scope::Violations, inference);
        }
    }

    /// Asks which of `answers` applies to all of `words`, and returns the first answer for each word.
    fn ask(
        &self,
        words: &[&Word],
        answers: &[Meaning],
        scope: Scope,
        inference: &mut Inference,
    ) -> Vec<(Code, Meaning)> {
        if !words.is_empty() {
            let setting_words = to_setting_words(words);
            let answer = |meaning: &Meaning| Reading::of_words(self.field, &setting_words, *meaning);
            let doubt =
                Doubt::Words { field: self.field.to_owned(), words: words.iter().map(|word| word.text()).collect() };
            inference.ask(doubt, scope, answer(&answers[0]), answers[1..].iter().map(answer).collect());
        }
        words.iter().map(|word| (word.code, answers[0])).collect()
    }

    /// Adds the first few words that are no success to `reading`, unless they are the names of their meanings.
    fn show_meanings(&self, meanings: &HashMap<Code, Meaning>, reading: &mut Reading) {
        let words = self.all.iter().map(|word| (word.text(), meanings[&word.code]));
        let shown = words.filter(|(word, meaning)| *meaning > Meaning::Ok && word != meaning.name());
        for (word, meaning) in shown.take(MANY_CODES).filter(|_| self.style != Style::Error) {
            reading.words.insert((self.field.to_owned(), word), meaning);
        }
    }
}

/// What the numbers among the words of a field are.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Numbers {
    StatusCodes,
    /// Zero and a few other numbers, as for exit codes or counts of rows.
    OtherCodes,
    /// Versions, sizes or a constant.
    Data,
}

impl Numbers {
    pub(super) fn among(words: &[Word]) -> Numbers {
        let numbers: Vec<i64> = words.iter().filter_map(|word| word.value.as_int()).collect();
        if numbers.iter().any(|number| http_status(&Value::Int(*number)).is_some())
            && numbers.iter().all(|number| matches!(number, 0 | 200..600))
        {
            Numbers::StatusCodes
        } else if numbers.contains(&0)
            && (2..MANY_CODES).contains(&numbers.iter().filter(|number| **number >= 0).count())
        {
            Numbers::OtherCodes
        } else {
            Numbers::Data
        }
    }
}

/// Returns whether a response that is not a known word is data, such as a version or an ID.
fn is_data(response: &Value, numbers: Numbers) -> bool {
    !is_failure(response)
        && match response {
            Value::Int(_) => numbers == Numbers::Data,
            Value::Bool(_) => false,
            Value::Text(text) => {
                text.is_empty()
                    || !text.contains(char::is_whitespace) && text.contains(|digit: char| digit.is_ascii_digit())
            }
            _ => true,
        }
}

/// Returns whether a cell in the error field means that there was no error.
fn is_no_error(error: &Value) -> bool {
    let words = ["", "-", "none", "nil", "null", "<nil>"];
    parse_bool(error) == Some(false) || error.as_text().is_some_and(|text| words.contains(&&*text.to_ascii_lowercase()))
}
