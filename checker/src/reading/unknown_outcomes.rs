//! Finds the fields with unknown names that could be outcomes, based on its cells.

use super::Reading;
use super::question::{Doubt, Inference, Scope};
use super::responses::Responses;
use super::settings::ANY_WORD;
use super::survey::{Word, find_words, has_few_messages, merge_messages, to_setting_words};
use super::table::Table;
use super::words::{Numbers, Style};
use crate::Value;
use crate::records::Field;
use crate::vocabulary::operations::Class;
use crate::vocabulary::outcomes::{Meaning, is_failure, parse_bool};
use crate::vocabulary::roles::{self, Role};

/// A field with more words is not an outcome, unless it is empty for a success and so may hold error messages.
const MAX_OUTCOME_WORDS: usize = 16;

/// A number that this many successful reads share may be a code, and not a version or a size.
pub(super) const MIN_READS_OF_CODE: usize = 3;

/// Asks whether `field` is an outcome. Returns the style in which its words count, if any of them do.
pub(super) fn examine(
    field: &Field,
    table: &Table<'_>,
    responses: &Responses<'_, '_>,
    inference: &mut Inference,
) -> Option<Style> {
    let is_stated = inference.stated.words.keys().any(|(name, _)| *name == field.name);
    let stated_style = is_stated.then_some(Style::Unknown);
    let is_returned = inference.reading.fields.get(&Role::Result).is_some_and(|names| names.contains(&field.name));
    if roles::is_label(&field.name) || is_returned {
        return stated_style;
    }

    // Until some read has a value, a field that only reads have is more likely to be that value.
    let is_update = |row| table.class(row) != Class::Read;
    if table.completions().all(|row| if is_update(row) { field.is_nil(row) } else { !responses.returns_data(row) })
        && !field.stored_values().any(|(_, cell)| Meaning::of_word(cell).is_some())
    {
        return stated_style;
    }

    let is_sparse = table.completions().all(|row| field.is_nil(row) || !responses.returns_data(row));
    let has_messages = has_few_messages(field, MAX_OUTCOME_WORDS);
    let max_words = if is_sparse || has_messages { usize::MAX } else { MAX_OUTCOME_WORDS };
    let Some(words) = find_words(field, table.completions(), table, responses, max_words) else { return stated_style };
    if has_known_outcomes(&words) && !inference.stated.fields.contains_key(&Role::Outcome) {
        inference.reading.fields.entry(Role::Outcome).or_default().push(field.name.clone());
        return Some(Style::Outcome);
    }

    if inference.stated.meaning(&field.name, ANY_WORD).is_none() {
        let words = if has_messages { merge_messages(words) } else { words };
        ask_about_failures(&field.name, &words, inference);
        ask_about_rejections(&field.name, &words, inference);
    }
    stated_style
}

/// Returns the meaning that a word has in any file. `numbers` describes the numbers of its field.
fn known_meaning(word: &Word, numbers: Numbers) -> Option<Meaning> {
    Meaning::of_word(&word.value).filter(|_| word.value.as_int().is_none() || numbers == Numbers::StatusCodes)
}

/// Returns whether a field has a known failure, and its successes have a known word. They may instead have no word if
/// every failure is known.
fn has_known_outcomes(words: &[Word]) -> bool {
    let numbers = Numbers::among(words);
    let is_success = |word: &Word| word.value.is_nil() || known_meaning(word, numbers) == Some(Meaning::Ok);
    let is_known_failure = |word: &Word| !word.has_data && known_meaning(word, numbers) > Some(Meaning::Ok);
    let has_success_word = words.iter().any(|word| is_success(word) && !word.value.is_nil());
    let is_failure = |word: &Word| is_known_failure(word) || has_success_word && !word.has_data;
    words.iter().any(is_known_failure)
        && words.iter().any(is_success)
        && words.iter().all(|word| is_success(word) || is_failure(word))
}

/// Asks whether the words that no successful read has mark operations that did not succeed.
fn ask_about_failures(field: &str, words: &[Word], inference: &mut Inference) {
    let is_open = |word: &&Word| inference.stated.meaning(field, &word.text()).is_none();
    let mut questions = Vec::new();
    for (suspects, scope) in find_failure_words(words) {
        let suspects: Vec<&Word> = suspects.into_iter().filter(is_open).collect();
        questions.extend((!suspects.is_empty()).then(|| (to_setting_words(&suspects), scope)));
    }

    for (words, scope) in questions {
        let answer = |meaning| Reading::of_words(field, &words, meaning);
        let mut others = vec![answer(Meaning::Info)];
        others.extend((scope == Scope::AnyVerdict).then(|| answer(Meaning::Fail)));
        inference.ask(Doubt::Outcome(field.to_owned()), scope, answer(Meaning::Ok), others);
    }
}

/// Returns the groups of words that could mark failures, each with the verdicts that this could overturn.
fn find_failure_words(words: &[Word]) -> Vec<(Vec<&Word>, Scope)> {
    let numbers = Numbers::among(words);
    let is_known_success = |word: &&Word| known_meaning(word, numbers) == Some(Meaning::Ok);
    let sounds_like_failure =
        |word: &&Word| known_meaning(word, numbers) > Some(Meaning::Ok) || is_failure(&word.value);
    let is_flag = words.iter().all(|word| word.value.is_nil() || parse_bool(&word.value).is_some());
    let repeats = words.iter().any(|word| word.reads + word.updates > 1);

    let (mut successes, mut others): (Vec<&Word>, Vec<&Word>) = words.iter().partition(|word| word.has_data);
    if successes.is_empty() {
        (successes, others) = words.iter().partition(|word| word.value.is_nil() || is_known_success(word));
    }
    others.retain(|word| !is_known_success(word));

    match successes[..] {
        [] if words.len() > 1 && words.len() <= MAX_OUTCOME_WORDS && (is_flag || repeats) => {
            others.into_iter().map(|word| (vec![word], Scope::Violations)).collect()
        }
        [success] if success.updates > 0 => {
            let has_numbers = others.iter().any(|word| matches!(word.value, Value::Int(_) | Value::Number(_)));
            let is_code = matches!(success.value, Value::Int(0 | 1 | 200));
            // A remark or a parameter that only some updates have is no reason to doubt a pass.
            let is_remark = success.value.is_nil() && !is_flag && !others.iter().any(sounds_like_failure);
            let is_data = has_numbers && !is_code && !success.value.is_nil();
            let scope = if is_remark || is_data { Scope::Violations } else { Scope::AnyVerdict };
            if is_data && success.reads < MIN_READS_OF_CODE { Vec::new() } else { vec![(others, scope)] }
        }
        // Updates have words of their own. If they all have the same word, that word only says what they are.
        [_] if others.iter().filter(|word| word.updates > 0).count() <= MAX_OUTCOME_WORDS => {
            let update_words = others.iter().filter(|word| word.updates > 0).count();
            let is_word = |word: &&Word| word.value.as_text().is_some_and(|text| !text.contains(char::is_numeric));
            let may_fail = |word: &&Word| {
                sounds_like_failure(word)
                    || is_flag && (update_words > 1 || word.updates < 2)
                    || is_word(word) && update_words > 1 && repeats
            };
            others.into_iter().filter(may_fail).map(|word| (vec![word], Scope::Violations)).collect()
        }
        // A failed read may still have a value, such as the last one that its client saw.
        _ if words.iter().any(|word| is_known_success(&word)) => {
            vec![(words.iter().filter(sounds_like_failure).collect(), Scope::Violations)]
        }
        _ => Vec::new(),
    }
}

/// Asks whether a flag says if the condition of a conditional write held.
fn ask_about_rejections(field: &str, words: &[Word], inference: &mut Inference) {
    if !words.iter().all(|word| word.value.is_nil() || parse_bool(&word.value).is_some()) {
        return;
    }
    for word in words.iter().filter(|word| word.conditional_writes > 0 && !word.value.is_nil()) {
        if inference.stated.meaning(field, &word.text()).is_none() {
            let answer = |meaning| Reading::of_words(field, &[word.text()], meaning);
            let doubt = Doubt::Outcome(field.to_owned());
            inference.ask(doubt, Scope::Violations, answer(Meaning::Ok), vec![answer(Meaning::Rejected)]);
        }
    }
}
