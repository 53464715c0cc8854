//! What kinds of faults there are, and the fields of each: asked of serde, which must know.

use std::fmt;

use netsplit_nemesis::Fault;
use serde::Deserialize;
use serde::de::value::MapDeserializer;

use crate::unknown::resolve_fault_alias;

/// The names of all kinds.
pub(super) fn kinds() -> &'static [&'static str] {
    expected_names(&[("fault", "?")])
}

/// Nemeses whose fault has another name in a schedule, as `(nemesis, kind)`.
const NEMESIS_TO_KIND: [(&str, &str); 4] =
    [("partition", "cut"), ("flapping", "flap"), ("bandwidth", "throttle"), ("bit-flip", "flip-bit")];

/// Returns the kind of fault that a name or an alias stands for.
pub(super) fn resolve_kind(name: &str) -> Option<&'static str> {
    let name = resolve_fault_alias(name);
    let name = NEMESIS_TO_KIND.iter().find(|(nemesis, _)| *nemesis == name).map_or(name, |(_, kind)| kind);
    kinds().iter().copied().find(|kind| *kind == name)
}

/// Replaces a key that is an alias of a kind. The aliases `clock` and `delay` are also fields, and stay fields.
pub(super) fn resolve_key(key: &str) -> &str {
    resolve_kind(key).filter(|_| !is_field(key)).unwrap_or(key)
}

/// Returns whether any kind of fault has a field with this key.
pub(super) fn is_field(key: &str) -> bool {
    let mut all_fields = kinds().iter().flat_map(|kind| fields(kind));
    all_fields.any(|field| field.strip_suffix(super::MS_SUFFIX).unwrap_or(field) == key)
}

/// The names of the fields of a kind.
pub(super) fn fields(kind: &str) -> &'static [&'static str] {
    expected_names(&[("fault", kind), ("?", "")])
}

/// The field of a kind that is written beside its name.
pub(super) fn main_field(kind: &str) -> Option<&'static str> {
    super::HOST_FIELDS.into_iter().find(|field| fields(kind).contains(field))
}

/// What is expected in the place of the first thing that is not.
fn expected_names(fault: &[(&str, &str)]) -> &'static [&'static str] {
    let result = Fault::deserialize(MapDeserializer::new(fault.iter().copied()));
    result.err().map_or(&[], |ExpectedNames(names)| names)
}

/// An error that remembers which names would have been right.
#[derive(Debug)]
struct ExpectedNames(&'static [&'static str]);

impl fmt::Display for ExpectedNames {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "one of {:?}", self.0)
    }
}

impl std::error::Error for ExpectedNames {}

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
        assert!(kinds().contains(&"cut") && kinds().contains(&"power-loss"), "{:?}", kinds());
        assert_eq!(fields("cut"), ["kind", "sides"]);
        assert_eq!(main_field("cut"), Some("sides"));
        assert_eq!(main_field("crash"), Some("hosts"));
        assert!(fields("no such kind").contains(&"cut"), "for an unknown kind, serde lists the kinds");
    }
}
