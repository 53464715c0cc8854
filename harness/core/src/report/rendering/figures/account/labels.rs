//! The labels of the operations and the messages in the figure.

use netsplit_checker::{Operation, Outcome, Value};

use super::lanes::name_of;
use crate::report::facts::account::lineage::{CausedMessage, MessageKind};
use crate::report::facts::account::operations::{includes, is_read, text, written_value};
use crate::report::facts::account::scene::client_key;
use crate::report::facts::account::{Account, FactKind};
use crate::report::sentences::formatting::{format_count, truncate_to};
use crate::report::sentences::value_names::ValueNames;

const MAX_KIND_CHARS: usize = 18;
const MAX_VALUES_IN_LABEL: usize = 2;

/// Returns a label such as `#4 write A`. It omits the key and compound values, which the summary describes.
pub(super) fn request(names: &ValueNames, operation: &Operation<'_>) -> String {
    let name = written_value(operation).map(|value| name_of(names, &value)).filter(|name| !name.contains(' '));
    let value = name.map_or_default(|name| format!(" {name}"));
    format!("#{} {}{value}", operation.index(), truncate_to(operation.f(), MAX_KIND_CHARS))
}

/// Returns a label such as `#4 ok` or `#6 returns A`.
pub(super) fn response(account: &Account<'_>, names: &ValueNames, operation: &Operation<'_>) -> String {
    let result = match operation.outcome() {
        Outcome::Ok(result) if result.as_refused().is_some() => "rejected".to_owned(),
        Outcome::Ok(result) if is_read(operation) => format!("returns {}", describe_result(account, names, result)),
        Outcome::Ok(_) => "ok".to_owned(),
        Outcome::Fail => "failed".to_owned(),
        Outcome::Info => "outcome unknown".to_owned(),
    };
    format!("#{} {result}", operation.index())
}

fn describe_result(account: &Account<'_>, names: &ValueNames, result: &Value) -> String {
    let name = |value: &Value| name_of(names, &text(value));
    let items: Vec<&Value> = match (result.as_list(), result.as_map()) {
        _ if result.is_nil() => Vec::new(),
        (Some(items), _) => items.iter().collect(),
        (_, Some(entries)) => {
            let has_copy = |key: &Value| account.copies().any(|copy| client_key(copy.key) == text(key));
            entries.iter().filter(|(key, _)| has_copy(key)).map(|(_, value)| value).collect()
        }
        (None, None) => return name(result),
    };
    match &account.missed_value {
        _ if items.is_empty() && result.as_map().is_some() => "a snapshot".to_owned(),
        _ if items.is_empty() => "nothing".to_owned(),
        Some(missed) if !includes(result, missed) => format!("no {}", name_of(names, missed)),
        _ if items.len() > MAX_VALUES_IN_LABEL + 1 => format_count(items.len(), "item"),
        _ => items.into_iter().map(name).collect::<Vec<_>>().join(", "),
    }
}

/// Returns the kind of a message between hosts, followed by the named values that its receiver stored or refused.
pub(super) fn message(account: &Account<'_>, names: &ValueNames, message: &CausedMessage<'_>) -> String {
    let kind = match account.lineage.kind(message) {
        MessageKind::Request(Some(name)) if name != "gossip" => name,
        _ => account.name_message(message),
    };

    // A host with a log stores a value when it learns of the commit, and that message does not carry the value.
    let mut stored = Vec::new();
    for copies in account.replicas.iter().filter(|replica| replica.log.is_empty()).map(|replica| &replica.copies) {
        let is_cause = |parents| account.lineage.trigger(parents).is_some_and(|own| own.position == message.position);
        for (position, copy) in copies.iter().enumerate().filter(|(_, copy)| is_cause(copy.stored_by)) {
            // A merge can keep the receiver's own value, and add the message's value as a sibling.
            let is_new = |text: &&String| copies[..position].last().is_none_or(|earlier| earlier.value.text != **text);
            stored.extend([&copy.value.text].into_iter().chain(&copy.value.siblings).find(is_new));
        }
    }
    let refused = account.facts.iter().find_map(|fact| match &fact.kind {
        FactKind::Rejected { offered, .. } if fact.messages.contains(&message.position) => Some(offered),
        _ => None,
    });
    let value = refused.map(|value| &value.text).into_iter().chain(stored).find_map(|text| names.get(text));

    let mut parts = vec![kind];
    parts.extend(value.map(|named| named.name.to_owned()));
    parts.extend(refused.and_then(|value| value.version.as_ref()).map(|version| format!("({version})")));
    parts.extend(message.is_duplicate.then(|| "(duplicate)".to_owned()));
    parts.join(" ")
}
