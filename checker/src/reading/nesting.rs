//! Turns the members of nested requests and responses into fields of their own, such as `input.key` and `result.ok`.
//!
//! A map can also be data, like a document that was written or the balances of a bank. Such a map stays whole.

use std::collections::BTreeSet;

use super::Reading;
use super::fields::{self, Fields, TAG, implied_role};
use super::settings::word_of;
use crate::Value;
use crate::records::{Field, Records, Token};
use crate::vocabulary::operations::{self, Class};
use crate::vocabulary::outcomes::{Meaning, parse_change};
use crate::vocabulary::roles::Role;

/// A field whose maps have more distinct members than this holds data.
const MAX_MEMBERS: usize = 32;
const MAX_DEPTH: usize = 4;

/// The shapes that the updates of a file have.
#[derive(Default)]
struct Updates {
    has_map_argument: bool,
    has_scalar_write: bool,
    /// Whether a write of a scalar returned a pair, such as its value and its version.
    has_pair_response: bool,
}

/// Replaces each nested request and response in `records` with its members.
pub(super) fn flatten(records: &mut Records, stated: &Reading) {
    let mut examined = BTreeSet::new();
    for _ in 0..MAX_DEPTH {
        // The requests come first, because they show whether maps are data.
        for is_envelope in [is_request as fn(&Records, &Field, &Reading) -> bool, is_response] {
            let candidates = records.fields.iter().filter(|field| !examined.contains(&field.name));
            let envelopes = candidates.filter(|field| has_members(field) && is_envelope(records, field, stated));
            for name in envelopes.map(|field| field.name.clone()).collect::<Vec<_>>() {
                expand(records, &name);
                examined.insert(name);
            }
        }
    }
}

/// Returns whether some cells are maps whose members could be fields, or pairs.
fn has_members(field: &Field) -> bool {
    let is_pair = |value: &Value| value.as_list().is_some_and(|items| items.len() == 2);
    member_names(field).is_some_and(|names| !names.is_empty() || field.stored_values().any(|(_, value)| is_pair(value)))
}

/// Returns the names of the members of the field's maps, or `None` if they cannot be the names of fields.
fn member_names(field: &Field) -> Option<BTreeSet<&str>> {
    let mut names = BTreeSet::new();
    for name in field.stored_values().filter_map(|(_, value)| as_envelope(value)).flat_map(|map| map.keys()) {
        names.insert(name.as_text()?);
        if names.len() > MAX_MEMBERS {
            return None;
        }
    }
    Some(names)
}

fn as_envelope(value: &Value) -> Option<&std::collections::BTreeMap<Value, Value>> {
    value.as_map().filter(|_| value.as_refused().is_none() && parse_change(value).is_none())
}

fn role_of(field: &Field, stated: &Reading) -> Option<Role> {
    let stated_role = stated.fields.iter().find(|(_, names)| names.contains(&field.name));
    stated_role.map(|(role, _)| *role).or(implied_role(&field.name).map(|(role, _)| role))
}

/// Returns whether a field other than a response has maps whose members describe the operation.
fn is_request(records: &Records, field: &Field, stated: &Reading) -> bool {
    let members = member_names(field).unwrap_or_default();
    let roles: Vec<Role> = members.iter().filter_map(|name| Some(Role::of_field(name)?.0)).collect();
    let prefix = format!("{}.", field.name);
    if stated.fields.values().flatten().any(|name| name.starts_with(&prefix)) {
        return true;
    }

    match role_of(field, stated) {
        _ if members.is_empty() => false,
        Some(Role::Key | Role::Error | Role::Expected | Role::Result) => false,
        Some(Role::Time | Role::Start | Role::End | Role::Duration) => !roles.is_empty(),
        Some(Role::Value) => {
            let is_arguments = roles.contains(&Role::Key) || roles.len() == members.len();
            !Fields::assign(records, stated).has(Role::F) || is_arguments && fields::last_part(&field.name) != "value"
        }
        _ => true,
    }
}

/// Returns whether the maps or pairs in a field are responses that wrap a value or an outcome.
fn is_response(records: &Records, field: &Field, stated: &Reading) -> bool {
    let role = role_of(field, stated);
    if !matches!(role, Some(Role::Value | Role::Result)) {
        return false;
    }

    let updates = Updates::find(records, stated);
    let members = member_names(field).unwrap_or_default();
    if members.is_empty() {
        return updates.has_pair_response;
    }
    let is_result_enum = is_enum(field) && members.iter().all(|name| matches!(*name, "Ok" | "Err"));
    let has_role = |name: &&str| {
        Role::of_field(name)
            .is_some_and(|(role, _)| matches!(role, Role::Value | Role::Result | Role::Outcome | Role::Error))
    };
    let wraps_data = role == Some(Role::Result) && !field.name.contains('.') && members.iter().all(has_role);
    is_result_enum
        || if updates.has_map_argument { wraps_data } else { updates.has_scalar_write || members.iter().any(has_role) }
}

impl Updates {
    fn find(records: &Records, stated: &Reading) -> Updates {
        let fields = Fields::assign(records, stated);
        let mut updates = Updates::default();
        let mut returns_pair = false;
        let mut has_list_argument = false;
        for row in 0..records.len() {
            let name = fields.filled(Role::F, row).and_then(|field| field.text(row)).unwrap_or_default();
            let class = Class::of(&operations::normalize(name));
            let is_completion = fields.get(Role::Type).is_some_and(|field| {
                fields::meaning_of(field, &word_of(&field.value(row)), stated) != Some(Meaning::Invoke)
            });
            let cell = |role| fields.filled(role, row).map_or_default(|field| field.value(row));

            let response =
                if is_completion && fields.filled(Role::Result, row).is_none() { Role::Value } else { Role::Result };
            returns_pair |= class == Class::Write && is_versioned_pair(&cell(response));
            if class != Class::Read && !is_completion {
                let argument = cell(Role::Value);
                updates.has_map_argument |= argument.as_map().is_some();
                has_list_argument |= class == Class::Write && argument.as_list().is_some();
                updates.has_scalar_write |= class == Class::Write && !argument.is_nil();
            }
        }
        updates.has_scalar_write &= !has_list_argument;
        updates.has_pair_response = returns_pair && updates.has_scalar_write;
        updates
    }
}

/// Returns whether `value` is a pair other than an error, such as `[:error :timeout]`.
fn is_versioned_pair(value: &Value) -> bool {
    value.as_list().is_some_and(|items| items.len() == 2)
        && Meaning::of_word(value).is_none_or(|word| word == Meaning::Ok)
}

/// Returns whether each map is a variant of an enum as serde writes it, such as `{"Ok": 8}` or `{"Put": {"key": 1}}`.
fn is_enum(field: &Field) -> bool {
    let names = member_names(field).unwrap_or_default();
    let mut maps = field.stored_values().filter_map(|(_, value)| as_envelope(value));
    let is_variant = |name: &&str| *name == "Ok" || Role::of_field(name).is_none();
    maps.all(|map| map.len() == 1)
        && names.iter().all(|name| name.starts_with(char::is_uppercase))
        && names.iter().any(is_variant)
}

/// Moves the members of the field `name` to new fields. The other cells stay.
fn expand(records: &mut Records, name: &str) {
    let number = records.field_number(name);
    let nested = std::mem::replace(&mut records.fields[number], Field::new(name));
    let is_enum = is_enum(&nested);
    let has_maps = member_names(&nested).is_some_and(|names| !names.is_empty());

    for row in 0..records.len() {
        let cell = nested.value(row);
        let members: Vec<(String, &Value)> = match (as_envelope(&cell), cell.as_list()) {
            (Some(map), _) if is_enum => map.iter().flat_map(|(tag, content)| variant_members(tag, content)).collect(),
            (Some(map), _) => map.iter().map(|(member, value)| (word_of(member).into_owned(), value)).collect(),
            (_, Some(pair)) if !has_maps && is_versioned_pair(&cell) && !is_cas(records, row) => {
                (0..).map(|position: u8| position.to_string()).zip(pair).collect()
            }
            _ => {
                records.fields[number].set(row, Token::Value(cell.into_owned()));
                continue;
            }
        };
        for (member, value) in members {
            let member_number = records.field_number(&format!("{name}.{member}"));
            let field = &mut records.fields[member_number];
            if !field.has_row(row) {
                field.set(row, Token::Value(value.clone()));
            }
        }
    }
}

/// Returns whether a record names a compare-and-set, whose argument is a pair too.
fn is_cas(records: &Records, row: usize) -> bool {
    records.fields.iter().filter_map(|field| field.text(row)).any(|word| operations::normalize(word) == "cas")
}

/// A variant that is an operation has the members of its content. Any other variant has a value.
fn variant_members<'v>(tag: &'v Value, content: &'v Value) -> Vec<(String, &'v Value)> {
    let mut members = vec![(TAG.to_owned(), tag)];
    match content.as_map().filter(|_| tag.as_text().is_some_and(operations::is_known)) {
        Some(map) => members.extend(map.iter().map(|(member, value)| (word_of(member).into_owned(), value))),
        None if tag.as_text() == Some("Err") => members.push(("error".to_owned(), content)),
        None => members.push(("value".to_owned(), content)),
    }
    members
}
