//! Short names for the URLs that clients wrote. The URLs of a run look alike, but `A` and `B` do not.

use netsplit_checker::Operation;

use super::formatting::strip_url_hosts;
use crate::report::facts::account::Account;
use crate::report::facts::account::operations::{seen_value, text, written_value};
use crate::report::facts::context::ReportContext;
use crate::report::facts::counterexample::counterexample_operations;

/// The names, in the order of the writes. Further values keep their URLs.
const NAMES: [&str; 8] = ["A", "B", "C", "D", "E", "F", "G", "H"];

/// The named values of a report.
#[derive(Default)]
pub(crate) struct ValueNames(Vec<NamedValue>);

/// A value with its name.
pub(crate) struct NamedValue {
    pub(crate) name: &'static str,
    /// The position among the named values, which selects the color.
    pub(crate) position: usize,
    pub(crate) value: String,
}

/// A part of a sentence.
pub(crate) enum Part<'a> {
    Text(&'a str),
    Value(&'a NamedValue),
}

impl ValueNames {
    /// Names the values of the counterexample, and then those that the replicas held during the account.
    pub(crate) fn new(context: &ReportContext<'_>, account: &Account<'_>) -> ValueNames {
        let mut operations =
            context.counterexample().map_or_default(|(_, evidence)| counterexample_operations(context, evidence));
        operations.extend(context.operations_at(&account.operations));
        let own_values =
            operations.iter().flat_map(|operation| [written_value(operation), seen_value(operation).map(text)]);

        let period = account.period(context);
        let held_copies =
            account.copies().filter(|copy| copy.period.start <= *period.end() && *period.start() <= copy.period.end);
        let held_values = held_copies.map(|copy| copy.value.text.clone());

        let mut values: Vec<String> = Vec::new();
        for value in own_values.flatten().chain(held_values) {
            let is_url = value.starts_with("https://") && !value.contains(' ');
            if is_url && values.len() < NAMES.len() && values.iter().all(|other| quoted(other) != quoted(&value)) {
                values.push(value);
            }
        }
        values.sort_by_cached_key(|value| context.writer_of(value).map(Operation::index));

        let to_named = |(position, value)| NamedValue { name: NAMES[position], position, value };
        ValueNames(values.into_iter().enumerate().map(to_named).collect())
    }

    pub(crate) fn all(&self) -> &[NamedValue] {
        &self.0
    }

    pub(crate) fn get(&self, value: &str) -> Option<&NamedValue> {
        self.0.iter().find(|named| named.value == value)
    }

    /// Splits a sentence at the named values, which it quotes without their hosts.
    pub(crate) fn split<'a>(&'a self, sentence: &'a str) -> Vec<Part<'a>> {
        let mut parts = Vec::new();
        let mut rest = sentence;
        while let Some((start, named)) = self.find_first(rest) {
            parts.extend([Part::Text(&rest[..start]), Part::Value(named)]);
            rest = &rest[start + quoted(&named.value).len()..];
        }
        parts.push(Part::Text(rest));
        parts
    }

    fn find_first(&self, text: &str) -> Option<(usize, &NamedValue)> {
        let mentions = self.0.iter().filter_map(|named| Some((text.find(&quoted(&named.value))?, named)));
        mentions.min_by_key(|(start, _)| *start)
    }
}

fn quoted(value: &str) -> String {
    format!("\"{}\"", strip_url_hosts(value))
}
