//! Finds the roles that a field with an unknown name could have, based on its cells.

use super::Reading;
use super::fields::last_part;
use super::question::{Doubt, Inference, Scope};
use super::responses::Responses;
use super::settings::ANY_WORD;
use super::survey::{Word, find_words, to_setting_words};
use super::table::Table;
use super::words::{Numbers, Style};
use crate::Value;
use crate::hash::HashSet;
use crate::records::{Field, FormatError};
use crate::vocabulary::operations::Class;
use crate::vocabulary::outcomes::{Meaning, is_failure, parse_bool};
use crate::vocabulary::roles::{self, Role};
use crate::vocabulary::split_words;

/// A field with more words is not an outcome, unless it is empty for a success and so may hold error messages.
const MAX_OUTCOME_WORDS: usize = 16;

/// Asks whether `field` is an outcome. Returns the style in which its words count, if any of them do.
pub(super) fn examine_as_outcome(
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

    let is_sparse = table.completions().all(|row| field.is_nil(row) || !responses.returns_data(row));
    let max_words = if is_sparse { usize::MAX } else { MAX_OUTCOME_WORDS };
    let Some(words) = find_words(field, table.completions(), table, responses, max_words) else { return stated_style };
    if has_only_known_outcomes(&words) && !inference.stated.fields.contains_key(&Role::Outcome) {
        inference.reading.fields.entry(Role::Outcome).or_default().push(field.name.clone());
        return Some(Style::Outcome);
    }

    if inference.stated.meaning(&field.name, ANY_WORD).is_none() {
        ask_about_failures(&field.name, &words, inference);
        ask_about_rejections(&field.name, &words, inference);
    }
    stated_style
}

/// Returns the meaning that a word has in any file. `numbers` describes the numbers of its field.
fn known_meaning(word: &Word, numbers: Numbers) -> Option<Meaning> {
    Meaning::of_word(&word.value).filter(|_| word.value.as_int().is_none() || numbers == Numbers::StatusCodes)
}

/// Returns whether every word is a known outcome that agrees with the reads, and the successes have a word or none.
fn has_only_known_outcomes(words: &[Word]) -> bool {
    let numbers = Numbers::among(words);
    let is_success = |word: &Word| word.value.is_nil() || known_meaning(word, numbers) == Some(Meaning::Ok);
    let is_known_failure = |word: &Word| !word.has_data && known_meaning(word, numbers) > Some(Meaning::Ok);
    words.iter().any(is_known_failure)
        && words.iter().any(is_success)
        && words.iter().all(|word| is_success(word) || is_known_failure(word))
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
            let scope = if is_remark { Scope::Violations } else { Scope::AnyVerdict };
            if has_numbers && !is_code && !success.value.is_nil() { Vec::new() } else { vec![(others, scope)] }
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

/// Asks which fields are the key, and which hold values. Fails if only an unknown field can hold the written values.
pub(super) fn ask_about_data(table: &Table<'_>, inference: &mut Inference) -> Result<(), FormatError> {
    let unused_names = table.fields.unused_names(&inference.reading);
    let unknown: Vec<&Field> =
        table.fields.unknown.iter().copied().filter(|field| unused_names.contains(&field.name)).collect();

    if !inference.stated.fields.contains_key(&Role::Key) {
        ask_about_keys(table, &unknown, inference);
    }
    if !inference.stated.fields.contains_key(&Role::Result) {
        ask_about_results(table, &unknown, inference);
    }
    if !inference.stated.fields.contains_key(&Role::Value) {
        ask_about_arguments(table, &unknown, inference)?;
    }
    Ok(())
}

fn ask_about_keys(table: &Table<'_>, unknown: &[&Field], inference: &mut Inference) {
    /// With more candidates, their pairs would be too many to try.
    const MAX_PAIRED_CANDIDATES: usize = 4;
    let key = table.fields.names(Role::Key);
    let mut ask = |doubted: Vec<String>, other_key| {
        let others = vec![Reading::of_fields(Role::Key, other_key)];
        inference.ask(Doubt::Key(doubted), Scope::Violations, Reading::of_fields(Role::Key, key.clone()), others);
    };

    // A name such as `url` or `bucket` does not settle that the field separates objects.
    for name in key
        .iter()
        .filter(|name| !split_words(last_part(name)).iter().any(|word| ["k", "key", "table"].contains(&&**word)))
    {
        ask(vec![name.clone()], key.iter().filter(|other| *other != name).cloned().collect());
    }

    let candidates: Vec<&String> =
        unknown.iter().filter(|field| may_be_key(field, table)).map(|field| &field.name).collect();
    for (position, first) in candidates.iter().enumerate() {
        let seconds = candidates[..position].iter().filter(|_| candidates.len() <= MAX_PAIRED_CANDIDATES);
        for second in [None].into_iter().chain(seconds.map(Some)) {
            let added: Vec<String> = second.into_iter().chain([first]).map(|name| (*name).clone()).collect();
            ask(added.clone(), [key.clone(), added].concat());
        }
    }
}

/// A key has several values, and a read shares one of them with another operation. An ID has a new value each time.
fn may_be_key(field: &Field, table: &Table<'_>) -> bool {
    // A key that differs between zones is the very violation that a replicated store must not have.
    if roles::is_label(&field.name) && table.fields.has(Role::Key) {
        return false;
    }

    let mut of_reads = HashSet::default();
    let mut of_updates = HashSet::default();
    let mut count = 0;
    for row in table.invocations() {
        if field.is_nil(row) && !table.fields.has(Role::Key) {
            return false;
        }
        if table.class(row) == Class::Read { &mut of_reads } else { &mut of_updates }.insert(field.code(row));
        count += 1;
    }

    let distinct_count = of_reads.union(&of_updates).count();
    let only_names_the_operation = of_reads.len() == 1 && of_updates.len() == 1 && distinct_count == 2;
    (2..count).contains(&distinct_count) && !only_names_the_operation
}

/// Asks whether an unknown field has the values that were read, if no read has a value.
fn ask_about_results(table: &Table<'_>, unknown: &[&Field], inference: &mut Inference) {
    let reads = table.completions().filter(|row| table.class(*row) == Class::Read);
    let has_value = |row| {
        [Role::Value, Role::Result].into_iter().any(|role| {
            let cell = table.cell(role, row);
            !matches!(*cell, Value::Nil | Value::Bool(_) | Value::Int(0))
                && cell.as_text() != Some("")
                && Meaning::of_word(&cell).is_none()
        })
    };
    if unknown.is_empty() || reads.clone().any(has_value) {
        return;
    }

    let result = table.fields.names(Role::Result);
    let may_be_result = |row, cell: &Value| !cell.is_nil() && (cell.as_text().is_none() || table.is_written(row, cell));
    for field in unknown.iter().filter(|field| reads.clone().any(|row| may_be_result(row, &field.value(row)))) {
        let other = Reading::of_fields(Role::Result, [vec![field.name.clone()], result.clone()].concat());
        let current = Reading::of_fields(Role::Result, result.clone());
        inference.ask(Doubt::Values(field.name.clone()), Scope::Violations, current, vec![other]);
    }
}

/// Asks whether an unknown field has the arguments of the updates, if none of them has an argument.
fn ask_about_arguments(table: &Table<'_>, unknown: &[&Field], inference: &mut Inference) -> Result<(), FormatError> {
    let updates = table.invocations().filter(|row| table.class(*row).stores_argument());
    let Some(first_update) = updates.clone().next() else { return Ok(()) };
    if unknown.is_empty() || updates.clone().any(|row| !table.argument(row).is_nil()) {
        return Ok(());
    }

    let value = table.fields.names(Role::Value);
    let with_field =
        |field: &Field| Reading::of_fields(Role::Value, [value.clone(), vec![field.name.clone()]].concat());
    let candidates: Vec<&Field> =
        unknown.iter().copied().filter(|field| updates.clone().all(|row| !field.is_nil(row))).collect();
    // An increment needs no amount.
    if updates.clone().all(|row| table.class(row) == Class::Increment) {
        for field in candidates {
            let current = Reading::of_fields(Role::Value, value.clone());
            inference.ask(Doubt::Values(field.name.clone()), Scope::Violations, current, vec![with_field(field)]);
        }
        return Ok(());
    }

    let options = match candidates[..] {
        [] => return Ok(()),
        [field] => with_field(field).to_options(),
        _ => "--field value=NAME".to_owned(),
    };
    Err(table.records.error_at(first_update, table.missing_role("has the values that were written", &options)))
}
