//! Carries the random values of a regression test over to placeholders whose definition has changed.
//!
//! A bug can depend on a particular value, and on which values are equal. So a value is kept if the new placeholder can
//! produce it. Otherwise it gets a replacement that no other value has, as long as there is one.

use std::collections::BTreeMap;

use rand_chacha::ChaCha8Rng;
use serde_json::Value as Json;

use super::definition::Definition;
use super::random_values::{RandomNumbers, generate_values};
use crate::requests::Values;
use crate::requests::template::Source;

/// The number of random values that are generated to sample the range of a placeholder.
const SAMPLE_SIZE: usize = 2000;

/// The replacements of one plan.
pub(super) struct CarriedValues {
    /// The stored values, and the replacements so far.
    taken: Vec<Json>,
    /// The value that each stored value becomes in a placeholder.
    replacements: BTreeMap<(String, String), Json>,
    /// Possible values of each action.
    samples: BTreeMap<String, Vec<Values>>,
    rng: ChaCha8Rng,
}

impl CarriedValues {
    pub(super) fn new(stored_values: Vec<Json>, rng: ChaCha8Rng) -> CarriedValues {
        CarriedValues { taken: stored_values, replacements: BTreeMap::new(), samples: BTreeMap::new(), rng }
    }

    /// Overwrites the `fresh` values of an action's changed placeholders with the successors of the `outdated` values.
    pub(super) fn carry_over(&mut self, name: &str, action: &Definition, mut outdated: Values, fresh: &mut Values) {
        // A named value keeps its name, and the key of a range or a choice changes with its text.
        let mut pairs: Vec<(String, Json)> = outdated.extract_if(.., |key, _| fresh.contains_key(key)).collect();
        for generator in &action.generators {
            let is_new = fresh.contains_key(&generator.key) && pairs.iter().all(|(key, _)| *key != generator.key);
            let fitting_key =
                outdated.iter().find(|(_, value)| is_in_range(&generator.source, value)).map(|(key, _)| key);
            if let Some(key) = fitting_key.or(outdated.keys().next()).filter(|_| is_new).cloned() {
                pairs.extend(outdated.remove(&key).map(|value| (generator.key.clone(), value)));
            }
        }
        for (key, stored) in pairs {
            if let Some(value) = self.successor(name, action, &key, stored) {
                fresh.insert(key, value);
            }
        }
    }

    /// Returns `None` if the placeholder depends on its operation, as a value with `{unique}` does.
    fn successor(&mut self, name: &str, action: &Definition, key: &str, stored: Json) -> Option<Json> {
        let replaced = (key.to_owned(), stored.to_string());
        if let Some(value) = self.replacements.get(&replaced) {
            return Some(value.clone());
        }
        let rng = &mut self.rng;
        let draw = |_| generate_values(action, Values::new(), &mut RandomNumbers::new(), rng);
        let samples = self.samples.entry(name.to_owned()).or_insert_with(|| (0..SAMPLE_SIZE).map(draw).collect());
        let possible: Vec<&Json> = samples.iter().map(|values| values.get(key)).collect::<Option<_>>()?;
        let is_possible = possible.contains(&&stored)
            || action
                .generators
                .iter()
                .any(|generator| generator.key == key && is_in_range(&generator.source, &stored));
        let unused = possible.iter().copied().find(|value| !self.taken.contains(value));
        let value =
            if is_possible { stored } else { unused.unwrap_or(possible[self.taken.len() % SAMPLE_SIZE]).clone() };
        self.taken.push(value.clone());
        self.replacements.insert(replaced, value.clone());
        Some(value)
    }
}

fn is_in_range(source: &Source, value: &Json) -> bool {
    match source {
        Source::Range(range) => range.contains(value),
        Source::Choice(choices) => choices.contains(value),
        Source::Named => false,
    }
}
