//! Decides whether a rule has examined real data.
//!
//! A misspelled pointer, URL or key gives an empty result, which satisfies most conditions. A rule therefore passes only
//! if some evaluation saw data, and if no key was absent at every evaluation on one of the replicas.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value as Json;

use super::no_data;
use super::rows::{Presence, Rows, Shape};
use crate::config_types::{Check, Condition, Keys};
use crate::diagnosis::checks::describe::code;
use crate::diagnosis::records::checks::Inconclusive;

/// What one result proves about a rule. A later variant replaces an earlier one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Weight {
    /// The result is empty as required, but a part of the selector was not tested.
    Provisional,
    /// The URL, the key or the selected member does not exist.
    Absent,
    /// The query works, but its result could not have broken the rule.
    Empty,
    /// The condition needs a list, but the result is a single value.
    NotList,
    Data,
}

fn requires_emptiness(condition: Condition<'_>) -> bool {
    matches!(condition, Condition::NoRows)
        || matches!(condition, Condition::Equals(Json::Array(items)) if items.is_empty())
}

/// Weighs the result of a rule's own query. `has_key` is true if the result describes one key of `for_each`.
pub(super) fn weigh(condition: Condition<'_>, rows: &Rows, has_key: bool) -> Weight {
    let wraps_only_empty_lists = || {
        let mut lists = rows.items[0]
            .as_object()
            .into_iter()
            .flat_map(|members| members.values())
            .filter_map(Json::as_array)
            .peekable();
        !has_key && lists.peek().is_some() && lists.all(Vec::is_empty)
    };
    let is_one_list = || rows.items.len() == 1 && rows.packed_list().is_some();
    match (rows.presence, condition) {
        _ if !rows.empty_redis_keys.is_empty() && requires_emptiness(condition) => Weight::Empty,
        (Presence::Unreached, _) => Weight::Provisional,
        // The other query has confirmed the absence, or `allow_missing` accepts it.
        (Presence::Absent, Condition::SameAs(_)) => Weight::Empty,
        (Presence::Absent | Presence::Unselected, _) => Weight::Absent,
        (Presence::Empty, _) if !requires_emptiness(condition) => Weight::Empty,
        (_, Condition::Unique) if rows.shape == Shape::Single || is_one_list() => Weight::NotList,
        (_, Condition::SomeRows) if rows.shape == Shape::Single && wraps_only_empty_lists() => Weight::NotList,
        _ => Weight::Data,
    }
}

/// A replica and a key.
pub(super) type Subject = (Option<String>, Option<String>);

/// The results that one rule has seen so far.
#[derive(Default)]
pub(super) struct Evidence {
    /// The weightiest result for each subject, and its description unless it is data.
    results: BTreeMap<Subject, (Weight, String)>,
    /// The subjects of the latest evaluation. A key that no longer exists needs no data.
    current_subjects: BTreeSet<Subject>,
    empty_redis_keys: BTreeSet<String>,
    /// Whether each key of a command such as `MGET` has existed.
    named_rows: BTreeMap<String, bool>,
    pub(super) has_data: bool,
}

impl Evidence {
    pub(super) fn start_evaluation(&mut self) {
        self.current_subjects.clear();
    }

    /// Adds a result. `describe` returns a clause with the query and its response.
    pub(super) fn add(&mut self, subject: Subject, weight: Weight, rows: &Rows, describe: impl FnOnce() -> String) {
        self.has_data |= weight == Weight::Data;
        self.empty_redis_keys.extend(rows.empty_redis_keys.iter().filter(|_| weight == Weight::Empty).cloned());
        self.current_subjects.insert(subject.clone());
        for (name, row) in rows.names.iter().zip(&rows.items) {
            *self.named_rows.entry(name.clone()).or_default() |= !row.is_null();
        }
        if self.results.get(&subject).is_none_or(|(best, _)| *best <= weight) {
            self.results.insert(subject, (weight, if weight == Weight::Data { String::new() } else { describe() }));
        }
    }

    /// Returns the reason if the results are not enough for a pass.
    pub(super) fn find_gap(&self, check: &Check) -> Option<Inconclusive> {
        let condition = check.condition();
        let is_comparison = matches!(condition, Condition::SameAs(_));
        let best = self.results.values().max_by_key(|(weight, _)| *weight);
        let absent = self
            .current_subjects
            .iter()
            .map(|subject| &self.results[subject])
            .find(|(weight, _)| *weight == Weight::Absent);
        let absent = absent.filter(|_| !check.allow_missing);
        let needs_every_key = !check.allow_missing && !is_comparison;
        if let Some((name, _)) = self.named_rows.iter().find(|(_, exists)| needs_every_key && !**exists) {
            let reason = format!("{} never existed. Check the query, or set `allow_missing = true`", code(name));
            return Some(no_data(reason));
        }
        // A misspelled key in a list looks empty, and the data of the other keys must not cover for it.
        let has_listed_keys = matches!(check.for_each, Some(Keys::List(_))) && !check.allow_missing;
        let is_empty =
            |weight| weight == Weight::Empty || weight == Weight::Provisional && !requires_emptiness(condition);
        let empty = self.results.values().find(|(weight, _)| has_listed_keys && is_empty(*weight));
        let reason = match absent.or(empty).or(best) {
            Some((Weight::Data, _)) => return None,
            Some((Weight::Provisional, _)) if requires_emptiness(condition) => return None,
            Some((Weight::NotList, result)) => format!("{result}, which is not a list. Select the list with `value`"),
            _ if check.allow_missing && !is_comparison => return None,
            None => "`for_each` never returned a key. Check its query".to_owned(),
            Some((_, result)) if is_comparison && !self.has_data => {
                format!("{result}, so nothing was compared. Check both queries")
            }
            Some((_, result)) => {
                format!("{result}. Check the query, or set `allow_missing = true` if the value may be absent")
            }
        };
        let accepts_empty_key = absent.is_none()
            && matches!(condition, Condition::NoRows | Condition::Equals(_) | Condition::InRange { .. });
        let redis_keys = self.empty_redis_keys.iter().filter(|_| accepts_empty_key).cloned().collect();
        Some(Inconclusive::NoData { reason, redis_keys })
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::super::rows::Content;
    use super::super::rows::tests::{redis, select, table, text};
    use super::*;

    /// Each result is a key and the response for that key.
    fn is_conclusive(check: &str, results: &[(&str, Content)]) -> bool {
        let check: Check = toml::from_str(&check.replace("; ", "\n")).unwrap();
        let mut evidence = Evidence::default();
        for (key, content) in results {
            let rows = select(content, check.value.as_deref().unwrap_or_default());
            evidence.add((None, Some((*key).to_owned())), weigh(check.condition(), &rows, false), &rows, String::new);
        }
        evidence.find_gap(&check).is_none()
    }

    #[test]
    fn a_result_that_could_not_break_the_rule_is_no_evidence() {
        let stats = || text(r#"{"n": 0, "none": [], "all": [{"id": 1}]}"#);
        for (check, content, expected) in [
            ("equals = 0; value = '/n'", stats(), true),
            ("equals = 0; value = '/m'", stats(), false),
            ("equals = 0; value = '/m'; allow_missing = true", stats(), true),
            ("no_rows = true; value = '/none/*/id'", stats(), true),
            ("no_rows = true; value = '/all/*/di'", stats(), false),
            ("no_rows = true; value = '/non'", stats(), false),
            ("no_rows = true", table("id", json!([])), true),
            ("at_most = 0", table("sum", json!([[null]])), false),
            ("at_most = 0; value = 'errors {value}'", text("error 1"), false),
            ("unique = true; allow_missing = true", stats(), false),
            ("unique = true; value = '/all/0/id'", stats(), false),
            ("unique = true; value = '/all/*/id'", stats(), true),
            ("unique = true; value = '/none/*/id'", stats(), false),
            ("some_rows = true", text(r#"{"items": []}"#), false),
            ("equals = 0", redis("LLEN k", json!(0)), false),
            ("at_most = 900", redis("TTL k", json!(-2)), false),
            ("at_most = 900", redis("TTL k", json!(-1)), true),
            ("at_least = 0", redis("MGET a b", json!([1, null])), false),
            ("at_least = 0", redis("MGET a b", json!([1, 1])), true),
            ("same_as.get = '/'; allow_missing = true", redis("GET k", Json::Null), false),
        ] {
            assert_eq!(is_conclusive(check, &[("", content)]), expected, "{check}");
        }
    }

    #[test]
    fn the_data_of_one_listed_key_does_not_cover_for_another() {
        let lists = || [("a", text(r#"[{"n": 1}]"#)), ("b", text("[]"))];
        for (check, results, expected) in [
            ("at_least = 0; value = '/*/n'", lists(), false),
            ("at_least = 0; value = '/*/n'; allow_missing = true", lists(), true),
            ("no_rows = true; value = '/*/n'", lists(), true),
            ("at_least = 0", [("a", table("n", json!([[1]]))), ("b", table("n", json!([])))], false),
            ("same_as.get = '/'", [("a", redis("GET a", json!(1))), ("b", redis("GET b", Json::Null))], false),
        ] {
            assert_eq!(is_conclusive(&format!("{check}; for_each = ['a', 'b']"), &results), expected, "{check}");
        }
    }

    #[test]
    fn every_key_must_exist_at_some_time() {
        let get = |key, reply| (key, redis("GET k", reply));
        assert!(!is_conclusive("at_least = 0", &[]));
        let lengths = [("a", redis("LLEN a", json!(1))), ("b", redis("LLEN b", json!(0)))];
        assert!(!is_conclusive("at_most = 5; for_each = ['a', 'b']", &lengths));
        assert!(!is_conclusive("at_least = 0", &[get("a", json!("1")), get("b", Json::Null)]));
        assert!(is_conclusive("at_least = 0", &[get("a", Json::Null), get("a", json!("1")), get("a", Json::Null)]));
        assert!(!is_conclusive("no_rows = true; value = '/*/di'", &[("", text("[]")), ("", text(r#"[{"id": 1}]"#))]));
    }
}
