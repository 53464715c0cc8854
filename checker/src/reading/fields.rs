//! Gives each field its role, by its name or its words.

use std::collections::BTreeMap;

use super::Reading;
use super::clock::{Clock, Time};
use super::settings::word_of;
use crate::Value;
use crate::excerpt::{list_names, quote_name};
use crate::records::{Code, Field, FormatError, Records};
use crate::vocabulary::operations;
use crate::vocabulary::outcomes::{Meaning, parse_kind};
use crate::vocabulary::roles::{self, Role, Unit};

/// The member that holds the variant of an enum. See [`nesting`](super::nesting).
pub(super) const TAG: &str = "tag";

/// Jepsen's list of the keys that a log consumer gained or lost during an operation.
pub(super) const REBALANCES: &str = "rebalance-log";

/// The roles that several fields can share without being a key.
const SHARED_ROLES: [Role; 4] = [Role::Value, Role::Result, Role::Outcome, Role::Error];

/// The fields of a file, by role.
pub(super) struct Fields<'r> {
    /// The fields of each role, best first.
    by_role: Vec<Vec<&'r Field>>,
    /// The fields that have cells but no role.
    pub(super) unknown: Vec<&'r Field>,
}

impl<'r> Fields<'r> {
    /// Assigns the roles that `stated` lists, and infers the others.
    pub(super) fn assign(records: &'r Records, stated: &Reading) -> Fields<'r> {
        let mut fields = Fields { by_role: Role::all().map(|_| Vec::new()).collect(), unknown: Vec::new() };
        fields.unknown.extend(records.fields.iter().filter(|field| !field.is_empty() && field.name != REBALANCES));
        for (role, names) in &stated.fields {
            names.iter().filter_map(|name| records.field(name)).for_each(|field| fields.give(*role, field));
        }

        let is_open = |role: &Role| !stated.fields.contains_key(role);
        if is_open(&Role::F) {
            fields.assign_operation_name(stated);
        }
        if is_open(&Role::Type) {
            fields.assign_event_type(stated);
        }
        for role in Role::all().filter(is_open).filter(|role| !matches!(role, Role::F | Role::Type)) {
            fields.assign_by_name(role);
        }

        let is_steps = |field: &&Field| field.stored_values().next().is_some_and(|(_, cell)| is_list_of_steps(cell));
        if is_open(&Role::Value)
            && !fields.has(Role::F)
            && !fields.has(Role::Value)
            && let Some(field) = fields.unknown.iter().copied().find(is_steps)
        {
            fields.give(Role::Value, field);
        }
        if is_open(&Role::End) && is_open(&Role::Duration) && fields.has_ends_as_durations(records) {
            fields.by_role.swap(Role::End as usize, Role::Duration as usize);
        }

        // Next to an end, a time can only be the start.
        if is_open(&Role::Start) && fields.has(Role::End) && !fields.has(Role::Start) && !fields.has(Role::Type) {
            fields.by_role.swap(Role::Start as usize, Role::Time as usize);
        }
        fields
    }

    /// Returns whether a field such as `response_time` has the times at which the operations ended.
    fn has_ends_as_durations(&self, records: &Records) -> bool {
        let (Some(start), Some(duration), None) =
            (self.get(Role::Start), self.get(Role::Duration), self.get(Role::End))
        else {
            return false;
        };
        let mut clocks = [start, duration].map(|field| Clock::new(field, Unit::Seconds));
        let (mut last_start, mut first_end) = (i128::MIN, i128::MAX);
        let all_follow = (0..records.len()).all(|row| {
            let [Time::At(start), Time::At(end)] = clocks.each_mut().map(|clock| clock.read(row)) else { return true };
            (last_start, first_end) = (last_start.max(start), first_end.min(end));
            start <= end
        });
        all_follow && first_end < last_start && duration.name.to_lowercase().contains("response")
    }

    fn give(&mut self, role: Role, field: &'r Field) {
        self.unknown.retain(|other| other.name != field.name);
        self.by_role[role as usize].push(field);
    }

    /// Returns the unknown fields whose names imply `role`, best first.
    fn named(&self, role: Role) -> Vec<&'r Field> {
        let rank = |field: &Field| implied_role(&field.name).filter(|(implied, _)| *implied == role);
        let mut named: Vec<&Field> = self.unknown.iter().copied().filter(|field| rank(field).is_some()).collect();
        named.sort_by_key(|field| (field.name.contains('.'), rank(field)));
        named
    }

    fn assign_by_name(&mut self, role: Role) {
        let (tables, named): (Vec<_>, Vec<_>) =
            self.named(role).into_iter().partition(|field| roles::is_table(last_part(&field.name)));
        let count = if SHARED_ROLES.contains(&role) { named.len() } else { 1 };
        for field in tables.into_iter().take(1).chain(named.into_iter().take(count)) {
            self.give(role, field);
        }
    }

    /// A field such as `type` or `name` may hold the operation's name, so the words count more than the field's name.
    fn assign_operation_name(&mut self, stated: &Reading) {
        let is_operation = |field: &Field, word: &str| {
            stated.operations.contains_key(&(field.name.clone(), word.to_owned())) || operations::is_known(word)
        };
        let has_operation = |field: &&Field| words(field).any(|word| is_operation(field, &word));
        let has_only_operations = |field: &&Field| {
            implied_role(&field.name).is_none()
                && has_operation(field)
                && words(field).all(|word| is_operation(field, &word))
        };

        let named = self.named(Role::F);
        let best = named.iter().copied().chain(self.named(Role::Type)).find(has_operation);
        let best = best.or_else(|| self.unknown.iter().copied().find(has_only_operations)).or(named.first().copied());
        let Some(best) = best else { return };

        // An enum has its variants without data in the field itself, and the others in its tag.
        let base_name = best.name.strip_suffix(&format!(".{TAG}")).unwrap_or(&best.name);
        let variants = [base_name.to_owned(), format!("{base_name}.{TAG}")];
        for field in self.unknown.clone().into_iter().filter(|field| variants.contains(&field.name)) {
            self.give(Role::F, field);
        }
    }

    /// The type is the field that tells invocations from completions.
    fn assign_event_type(&mut self, stated: &Reading) {
        let has_start = !self.named(Role::Start).is_empty() || self.has(Role::Start);
        let end = self.get(Role::End).or(self.named(Role::End).first().copied()).filter(|_| has_start);
        let marks_invocations = |field: &&Field| {
            let is_invocation = |word: &str| meaning_of(field, word, stated) == Some(Meaning::Invoke);
            let lacks_end = |(code, cell): (Code, &Value)| {
                is_invocation(&word_of(cell)) && end.is_none_or(|end| end.is_nil(field.first_row_of(code)))
            };
            words(field).any(|word| is_invocation(&word))
                && (!has_start
                    || words(field).any(|word| !is_invocation(&word)) && field.stored_values().any(lacks_end))
        };
        let has_jepsen_types =
            |field: &&Field| field.name == "type" && words(field).all(|word| parse_kind(&word).is_some());

        let unnamed = self.unknown.iter().copied().filter(|field| implied_role(&field.name).is_none() && !has_start);
        let candidates = [self.named(Role::Type), self.named(Role::Outcome), unnamed.collect()].concat();
        let best = candidates.iter().copied().find(marks_invocations);
        if let Some(best) = best.or_else(|| candidates.iter().copied().find(has_jepsen_types).filter(|_| !has_start)) {
            self.give(Role::Type, best);
        }
    }

    pub(super) fn all(&self, role: Role) -> &[&'r Field] {
        &self.by_role[role as usize]
    }

    pub(super) fn get(&self, role: Role) -> Option<&'r Field> {
        self.all(role).first().copied()
    }

    pub(super) fn has(&self, role: Role) -> bool {
        !self.all(role).is_empty()
    }

    /// Returns the best field of `role` that has a cell in `row`.
    #[inline]
    pub(super) fn filled(&self, role: Role, row: usize) -> Option<&'r Field> {
        self.all(role).iter().copied().find(|field| !field.is_nil(row))
    }

    pub(super) fn names(&self, role: Role) -> Vec<String> {
        self.all(role).iter().map(|field| field.name.clone()).collect()
    }

    /// Returns the fields of each role that has any.
    pub(super) fn to_settings(&self) -> BTreeMap<Role, Vec<String>> {
        Role::all().filter(|role| self.has(*role)).map(|role| (role, self.names(role))).collect()
    }

    /// Returns the names of the fields that `reading` does not use.
    pub(super) fn unused_names(&self, reading: &Reading) -> Vec<String> {
        let is_used = |name: &String| {
            reading.fields.values().any(|names| names.contains(name))
                || reading.words.keys().any(|(field, _)| field == name)
        };
        self.unknown.iter().map(|field| field.name.clone()).filter(|name| !is_used(name)).collect()
    }
}

/// Fails if `stated` names a field that the file lacks, or gives a word of an outcome field the name of an operation.
pub(super) fn check_stated(records: &Records, fields: &Fields<'_>, stated: &Reading) -> Result<(), FormatError> {
    let mut names = stated.fields.values().flatten().chain(stated.words.keys().map(|(name, _)| name));
    if let Some(name) = names.find(|name| records.field(name).is_none()) {
        let reason = format!("there is no field {}; the fields are {}", quote_name(name), list_fields(records));
        return Err(records.error_at(0, reason));
    }

    let is_misplaced = |name: &String| name != Role::F.name() && !fields.names(Role::F).contains(name);
    match stated.operations.iter().find(|((name, _), _)| is_misplaced(name)) {
        Some(((name, _), meaning)) => Err(records.error_at(
            0,
            format!(
                "{} is not an outcome, and {} does not name the operations; use ok, fail, info, absent or invoke",
                quote_name(meaning),
                quote_name(name)
            ),
        )),
        None => Ok(()),
    }
}

/// Lists the fields of a file for a message.
pub(super) fn list_fields(records: &Records) -> String {
    list_names(&records.fields.iter().map(|field| &field.name).collect::<Vec<_>>())
}

/// Returns what a word of `field` means, according to the user or else to the vocabulary.
pub(super) fn meaning_of(field: &Field, word: &str, stated: &Reading) -> Option<Meaning> {
    stated.meaning(&field.name, word).or_else(|| Meaning::of_word(&word.into()))
}

/// Returns the distinct words of a field, or none if it has too many to be a field of words.
fn words(field: &Field) -> impl Iterator<Item = String> {
    const MAX_WORDS: usize = 64;
    let count = if field.stored_values().nth(MAX_WORDS).is_some() { 0 } else { MAX_WORDS };
    field.stored_values().take(count).map(|(_, value)| word_of(value).into_owned())
}

pub(super) fn is_list_of_steps(value: &Value) -> bool {
    value.as_list().is_some_and(|steps| steps.iter().all(|step| step.as_list().is_some()))
}

/// Returns `status` for `result.status`.
pub(super) fn last_part(name: &str) -> &str {
    name.rsplit('.').next().unwrap_or(name)
}

/// Returns the role and the rank of a name such as `client_id`, `client.id` or `output.value`.
pub(super) fn implied_role(name: &str) -> Option<(Role, usize)> {
    let Some((parent, _)) = name.split_once('.') else { return Role::of_field(name) };
    let member = last_part(name);
    let own_role = Role::of_field(name).or_else(|| Role::of_field(member));
    match (Role::of_field(parent), own_role) {
        (Some((Role::Result, rank)), Some((Role::Value, _))) => Some((Role::Result, rank)),
        (Some((Role::F, rank)), _) if member == TAG => Some((Role::F, rank)),
        _ => own_role,
    }
}
