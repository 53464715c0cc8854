//! The labels of the operations and the messages in the figure.

use netsplit_checker::{Operation, Outcome, Value};
use netsplit_runtime::annotations::storage::Version;

use super::lanes::name_of;
use crate::facts::account::lineage::CausedMessage;
use crate::facts::account::operations::{includes, is_read, text, written_value};
use crate::facts::account::scene::client_key;
use crate::facts::account::{Account, FactKind};
use crate::sentences::formatting::{format_count, truncate_to};
use crate::sentences::value_names::ValueNames;

const MAX_KIND_CHARS: usize = 18;
const MAX_VALUES_IN_LABEL: usize = 2;

/// Returns a label such as `#4 write A`. It omits the key and compound values, which the summary describes.
pub(super) fn request(names: &ValueNames, operation: &Operation<'_>) -> String {
    let value = written_value(operation).map(|value| format!(" {}", name_of(names, &value))).unwrap_or_default();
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
            let copies = account.replicas.iter().flat_map(|replica| &replica.copies);
            let has_copy = |key: &Value| copies.clone().any(|copy| client_key(copy.key) == text(key));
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

/// Returns the kind of a message between hosts, followed by the named values that it carries.
pub(super) fn message(account: &Account<'_>, names: &ValueNames, message: &CausedMessage<'_>) -> String {
    let carried = names.all().iter().filter(|named| message.mentions(&named.value));
    let values: Vec<&str> = carried.map(|named| named.name).take(MAX_VALUES_IN_LABEL).collect();

    let (_, is_request) = message.connection;
    let request = message.parents.request.and_then(|id| account.lineage.get(id));
    let kind = match request.and_then(CausedMessage::kind) {
        _ if is_request => message.kind().unwrap_or_else(|| "request".to_owned()),
        Some(kind) if values.is_empty() => format!("{} reply", kind.rsplit(' ').next().unwrap_or_default()),
        _ => "reply".to_owned(),
    };

    let mut parts = vec![truncate_to(&kind, MAX_KIND_CHARS)];
    parts.extend((!values.is_empty()).then(|| values.join(", ")));
    parts.extend(rejected_version(account, message).map(|version| format!("({version})")));
    parts.extend(message.is_duplicate.then(|| "(duplicate)".to_owned()));
    parts.join(" ")
}

/// Returns the version of the missed write, if the message offered it to replicas and none stored it.
fn rejected_version<'a>(account: &'a Account<'_>, message: &CausedMessage<'_>) -> Option<&'a Version> {
    let missed = account.missed_value.as_ref().filter(|missed| message.mentions(missed))?;
    if account.replicas.iter().flat_map(|replica| &replica.copies).any(|copy| copy.value.text == *missed) {
        return None;
    }

    account.facts.iter().find_map(|fact| match &fact.kind {
        FactKind::Rejected { offered, .. } => offered.version.as_ref(),
        _ => None,
    })
}
