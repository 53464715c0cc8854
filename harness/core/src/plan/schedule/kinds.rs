//! Discovers the fault kinds and their fields by querying the serde implementation of `Fault`.

use std::fmt;

use netsplit_nemesis::Fault;
use serde::Deserialize;
use serde::de::value::MapDeserializer;

use crate::suggestions::resolve_fault_alias;

/// Returns the names of all fault kinds.
pub(super) fn fault_kinds() -> &'static [&'static str] {
    expected_names(&[("fault", "?")])
}

/// Nemeses whose fault has another name in a schedule, as `(nemesis, kind)`.
const NEMESIS_TO_KIND: [(&str, &str); 5] = [
    ("partition", "cut"),
    ("flapping", "flap"),
    ("bandwidth", "throttle"),
    ("bit-flip", "flip-bit"),
    ("resize", "leave"),
];

/// Returns the fault kind that a name or an alias refers to.
pub(super) fn resolve_kind(name: &str) -> Option<&'static str> {
    let name = resolve_fault_alias(name);
    let name = NEMESIS_TO_KIND.iter().find(|(nemesis, _)| *nemesis == name).map_or(name, |(_, kind)| kind);
    fault_kinds().iter().copied().find(|kind| *kind == name)
}

/// Resolves a key that is an alias of a fault kind. The aliases `clock` and `delay` are also field names, so they are
/// returned unchanged.
pub(super) fn resolve_key(key: &str) -> &str {
    resolve_kind(key).filter(|_| !is_field(key)).unwrap_or(key)
}

/// Returns whether any kind of fault has a field with this key.
pub(super) fn is_field(key: &str) -> bool {
    let mut all_fields = fault_kinds().iter().flat_map(|kind| fields_of_kind(kind));
    all_fields.any(|field| field.strip_suffix(super::MS_SUFFIX).unwrap_or(field) == key)
}

/// Returns the field names of a fault kind.
pub(super) fn fields_of_kind(kind: &str) -> &'static [&'static str] {
    expected_names(&[("fault", kind), ("?", "")])
}

/// Returns the values that a field accepts, or nothing if the field is not a choice between names.
pub(super) fn values_of_field(kind: &str, field: &str) -> &'static [&'static str] {
    expected_names(&[("fault", kind), (field, "?")])
}

/// Returns the field whose value is written under the kind's own name, as in `crash = ["n1"]`.
pub(super) fn main_field(kind: &str) -> Option<&'static str> {
    super::HOST_FIELDS.into_iter().find(|field| fields_of_kind(kind).contains(field))
}

/// Deserializes a deliberately invalid fault, and returns the names that serde expected in place of the first unknown
/// name.
fn expected_names(fault_entries: &[(&str, &str)]) -> &'static [&'static str] {
    let result = Fault::deserialize(MapDeserializer::new(fault_entries.iter().copied()));
    result.err().map_or(&[], |ExpectedNames(names)| names)
}

/// A deserialization error that captures the names that serde expected.
#[derive(Debug, thiserror::Error)]
#[error("one of {0:?}")]
struct ExpectedNames(&'static [&'static str]);

impl serde::de::Error for ExpectedNames {
    fn custom<T: fmt::Display>(_: T) -> ExpectedNames {
        ExpectedNames(&[])
    }

    fn unknown_variant(_: &str, expected: &'static [&'static str]) -> ExpectedNames {
        ExpectedNames(expected)
    }

    fn unknown_field(_: &str, expected: &'static [&'static str]) -> ExpectedNames {
        ExpectedNames(expected)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn serde_reports_fault_kinds_and_fields() {
        assert!(fault_kinds().contains(&"cut") && fault_kinds().contains(&"power-loss"), "{:?}", fault_kinds());
        assert_eq!(fields_of_kind("cut"), ["kind", "sides"]);
        assert_eq!(main_field("cut"), Some("sides"));
        assert_eq!(main_field("crash"), Some("hosts"));
        assert!(fields_of_kind("no such kind").contains(&"cut"), "for an unknown kind, serde lists the kinds");
    }
}
