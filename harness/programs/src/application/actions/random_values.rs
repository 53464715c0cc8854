//! Generates the values of an action's placeholders.

use std::collections::BTreeMap;

use rand::RngExt;
use rand_chacha::ChaCha8Rng;
use serde_json::Value as Json;

use super::definition::Definition;
use crate::config_types::PlannedAction;
use crate::requests::template::{Placeholder, Source, Template, TemplateParser};
use crate::requests::{Values, one_or_many};

/// An entry of a `values` table, which is a list of equally likely choices.
pub(super) struct NamedValue(Vec<Choice>);

enum Choice {
    Constant(Json),
    Text(Template),
}

/// The random numbers behind generated values, keyed by generator. Two actions that use the same numbers get the same
/// values from the generators that they have in common.
pub(super) type RandomNumbers = BTreeMap<GeneratorId, u64>;

/// Identifies a generator by the named value that contains it, if any, and by its placeholder, if any.
type GeneratorId = (Option<String>, Option<String>);

impl NamedValue {
    /// Parses a constant, a template or a list of them. Returns `None` for an empty list.
    pub(super) fn parse(value: &Json) -> Option<NamedValue> {
        let mut parser = TemplateParser::default();
        let choices = one_or_many(value);
        let parse_choice = |choice: &Json| match choice {
            Json::String(text) => Choice::Text(parser.parse("values", text)),
            constant => Choice::Constant(constant.clone()),
        };
        (!choices.is_empty()).then(|| NamedValue(choices.iter().map(parse_choice).collect()))
    }

    pub(super) fn placeholders(&self) -> impl Iterator<Item = &Placeholder> {
        let templates = self.0.iter().filter_map(|choice| match choice {
            Choice::Constant(_) => None,
            Choice::Text(template) => Some(template),
        });
        templates.flat_map(Template::placeholders)
    }
}

/// Returns the generated values of an action. `values` holds the built-in values. A random number that is missing from
/// `numbers` is generated and added.
pub(super) fn generate_values(
    action: &Definition,
    mut values: Values,
    numbers: &mut RandomNumbers,
    rng: &mut ChaCha8Rng,
) -> Values {
    let mut number_for = |name: Option<&String>, placeholder: Option<&Placeholder>| {
        let generator = (name.cloned(), placeholder.map(|placeholder| placeholder.key.clone()));
        *numbers.entry(generator).or_insert_with(|| rng.random())
    };
    let built_in_values = values.clone();
    for (name, NamedValue(choices)) in &action.named_values {
        let value = match select(choices, number_for(Some(name), None)) {
            Choice::Constant(constant) => constant.clone(),
            Choice::Text(template) => {
                let mut parts = built_in_values.clone();
                parts.extend(
                    template.placeholders().filter_map(|part| generate(part, number_for(Some(name), Some(part)))),
                );
                // Without the value, the client reports an error instead of sending the request.
                let Ok(value) = template.render_typed(&parts) else { continue };
                value
            }
        };
        values.insert(name.clone(), value);
    }
    values.extend(action.generators.iter().filter_map(|part| generate(part, number_for(None, Some(part)))));
    values
}

/// Returns the built-in values that an operation uses. `{unique}` is `unique_base` plus the number of the operation.
pub(super) fn generate_built_in_values(
    action: &Definition,
    op: &PlannedAction,
    unique_base: u32,
    rng: &mut ChaCha8Rng,
) -> Values {
    let mut generate = |name| match name {
        "unique" => Json::from((unique_base + op.number).to_string()),
        "uuid" => generate_uuid(rng).into(),
        "client" => op.client.into(),
        // The setup has the first numbers, so they are also its repetition indices.
        _ => op.number.into(),
    };
    action.built_in_values.iter().map(|name| ((*name).to_owned(), generate(*name))).collect()
}

/// Returns the key and the value that `random_number` selects for a range or a choice.
fn generate(placeholder: &Placeholder, random_number: u64) -> Option<(String, Json)> {
    let value = match &placeholder.source {
        Source::Named => return None,
        Source::Range(range) => {
            let count = range.high.abs_diff(range.low).checked_add(1);
            let offset = count.map_or(random_number, |count| random_number % count);
            range.format(range.low.saturating_add_unsigned(offset))
        }
        Source::Choice(choices) => select(choices, random_number).clone(),
    };
    Some((placeholder.key.clone(), value))
}

/// Selects an element of a list that is not empty.
pub(super) fn select<T>(items: &[T], random_number: u64) -> &T {
    &items[usize::try_from(random_number % items.len() as u64).expect("the index is less than the length")]
}

/// Generates a version 4 UUID (RFC 9562, section 5.4).
fn generate_uuid(rng: &mut ChaCha8Rng) -> String {
    let bits = rng.random::<u128>() & !(0xF << 76 | 0b11 << 62) | 4 << 76 | 0b10 << 62;
    let hex = format!("{bits:032x}");
    [&hex[..8], &hex[8..12], &hex[12..16], &hex[16..20], &hex[20..]].join("-")
}
