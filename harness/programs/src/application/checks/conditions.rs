//! Compares the rows of a result with the condition of a check.

use std::cmp::Ordering;
use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Number, Value as Json};

use super::rows::{Rows, Shape, pairs_to_object};
use super::typed::{canonical, canonical_id, unpack};
use crate::config_types::{Check, Condition};
use crate::diagnosis::records::checks::{CheckKind, Mismatch, Sample};
use crate::requests::{excerpt, excerpt_with_ellipsis, one_or_many, to_plain_text};

/// The maximum number of values by which a row is identified.
const MAX_IDENTIFIERS: usize = 30;

/// A mismatch, and the values in the first offending row.
pub(super) type Offense = (Mismatch, Vec<String>);

/// Applies a condition that depends only on the rows. Returns an error if the rows do not fit the condition.
pub(super) fn find_offense(
    check: &Check,
    condition: Condition<'_>,
    kind: CheckKind,
    rows: &Rows,
) -> Result<Option<Offense>, String> {
    // A selector returns null for a field that does not exist, and neither an empty map nor an empty key has rows.
    let is_empty_map =
        matches!(rows.items.as_slice(), [Json::Object(map)] if map.is_empty() && rows.shape == Shape::Single);
    let exists =
        |row: &&Json| !is_empty_map && rows.empty_redis_keys.is_empty() && (check.value.is_none() || !row.is_null());
    let existing_rows = || rows.items.iter().filter(exists).cloned().collect::<Vec<_>>();
    // The fields of a hash and the members of a sorted set only name their values.
    let plain_values = || match rows.shape {
        Shape::Pairs => rows.items.iter().skip(1).step_by(2).cloned().collect(),
        _ => rows.items.clone(),
    };
    let is_excused = check.allow_missing && kind != CheckKind::Sometimes && values(&rows.items).next().is_none();
    Ok(match condition {
        Condition::NoRows => no_rows(&existing_rows()),
        Condition::SomeRows => some_rows(&existing_rows()),
        _ if is_excused => None,
        Condition::Equals(expected @ Json::Object(_)) if rows.shape == Shape::Pairs => {
            equals(&[pairs_to_object(&rows.items)], expected)
        }
        Condition::Equals(expected) if matches!(rows.items.as_slice(), [row] if canonical(row) == canonical(expected)) => {
            None
        }
        Condition::Equals(expected) => match &rows.shape {
            Shape::Columns(names) if expected[0].is_array() => equals(&rows.to_tuples(names), expected),
            _ => equals(&rows.items, expected),
        },
        Condition::InRange { min, max } => in_range(&plain_values(), [min, max], kind)?,
        Condition::Unique => unique(&plain_values()),
        Condition::SameAs(_) | Condition::Contains(_) | Condition::Succeeds => None,
    })
}

/// Describes a result briefly, as in `17 (1 of 5 rows)`.
pub(super) fn describe(rows: &[Json]) -> String {
    match rows {
        [] => "no rows".to_owned(),
        [row] => display(row),
        _ => format!("{} (1 of {} rows)", display(values(rows).next().unwrap_or(&Json::Null)), rows.len()),
    }
}

/// Describes the result that a condition has examined. A limit concerns the extremes, as in `-1 to 5 (8 rows)`.
pub(super) fn describe_sample(condition: Condition<'_>, rows: &Rows) -> String {
    if rows.shape == Shape::Pairs && !rows.items.is_empty() {
        return display(&pairs_to_object(&rows.items));
    }
    let numbers = || values(&rows.items).filter_map(|value| Some((to_plain_text(value).parse::<f64>().ok()?, value)));
    let by_number = |first: &(f64, &Json), second: &(f64, &Json)| first.0.total_cmp(&second.0);
    match (condition, numbers().min_by(by_number), numbers().max_by(by_number)) {
        (Condition::InRange { .. }, Some((_, min)), Some((_, max))) if min != max => {
            format!("{} to {} ({} rows)", display(min), display(max), rows.items.len())
        }
        _ => describe(&rows.items),
    }
}

/// Checks that there are no rows.
fn no_rows(rows: &[Json]) -> Option<Offense> {
    Some((Mismatch::UnexpectedRows(sample(rows)), identifiers(rows.first()?)))
}

/// Checks that there is at least one row.
fn some_rows(rows: &[Json]) -> Option<Offense> {
    rows.is_empty().then(|| (Mismatch::NoRows, Vec::new()))
}

/// Checks that the result is the single value `expected`, or the rows in the list `expected` in the same order. A
/// missing value counts as 0, like a counter that was never incremented.
fn equals(rows: &[Json], expected: &Json) -> Option<Offense> {
    let expected_rows = one_or_many(expected);
    let is_missing_zero = values(rows).next().is_none() && canonical(expected) == canonical(&Json::from(0));
    let is_equal = is_missing_zero || rows.iter().map(canonical).eq(expected_rows.iter().map(canonical));
    (!is_equal).then(|| (Mismatch::NotEqual { actual: sample(rows), expected: display(expected) }, Vec::new()))
}

/// Checks that every value is within the limits. Returns an error if a value is not a number.
fn in_range(rows: &[Json], [min, max]: [Option<&Number>; 2], kind: CheckKind) -> Result<Option<Offense>, String> {
    let is_in_range = |value: &Json| -> Result<bool, String> {
        let compare = |limit: &Number| {
            compare_numbers(to_plain_text(value).trim(), limit)
                .ok_or_else(|| format!("{} is not a number; select a single numeric column or field", display(value)))
        };
        let (against_min, against_max) = (min.map(compare).transpose()?, max.map(compare).transpose()?);
        Ok(against_min != Some(Ordering::Less) && against_max != Some(Ordering::Greater))
    };
    let mut outliers = Vec::new();
    for value in values(rows) {
        if !is_in_range(value)? {
            outliers.push(value);
        }
    }
    // Without a value, nothing breaks an invariant and nothing shows that a state was reached.
    let holds = match (values(rows).next(), kind) {
        (Some(_), _) => outliers.is_empty(),
        (None, CheckKind::Eventually) => is_in_range(&Json::from(0))?,
        (None, kind) => kind != CheckKind::Sometimes,
    };
    Ok((!holds).then(|| (Mismatch::OutOfRange(sample(outliers)), Vec::new())))
}

/// Compares a number in text form with `limit`. Integers are compared exactly.
fn compare_numbers(text: &str, limit: &Number) -> Option<Ordering> {
    match (text.parse::<i128>(), limit.as_i128()) {
        (Ok(value), Some(limit)) => Some(value.cmp(&limit)),
        _ => text.parse::<f64>().ok()?.partial_cmp(&limit.as_f64()?),
    }
}

/// Checks that no value occurs twice. Null values are ignored, as in a unique index.
fn unique(rows: &[Json]) -> Option<Offense> {
    let id_of = |value: &Json| canonical_id(&to_plain_text(value));
    let mut counts = count_values(rows, id_of);
    let duplicates: Vec<(&Json, usize)> = values(rows)
        .filter_map(|value| Some((value, counts.remove(&id_of(value)).filter(|count| *count > 1)?)))
        .collect();
    let first_identifiers = identifiers(duplicates.first()?.0);
    Some((
        Mismatch::Duplicates(duplicates.iter().map(|(value, count)| (display(value), *count)).collect()),
        first_identifiers,
    ))
}

/// Checks that two results have the same rows in any order. `other_query` and `other_node` describe the second result.
pub(super) fn same_rows(
    rows: &[Json],
    other_rows: &[Json],
    other_query: &str,
    other_node: Option<&str>,
) -> Option<Offense> {
    let (actual, expected) = (subtract(rows, other_rows), subtract(other_rows, rows));
    let first_row = actual.first().or(expected.first())?;
    let [own_cells, other_cells] =
        [&actual, &expected].map(|rows| rows.first().map_or_default(|row| identifiers(&unpack(row))));
    let distinct_values = [(&own_cells, &other_cells), (&other_cells, &own_cells)]
        .map(|(cells, others)| cells.iter().filter(|cell| !others.contains(cell)).cloned().collect());
    let mismatch = Mismatch::Disagreement {
        distinct_values,
        has_common_rows: actual.len() < values(rows).count(),
        actual: sample(actual.iter().copied()),
        expected: sample(expected.iter().copied()),
        other_query: other_query.to_owned(),
        other_node: other_node.map(str::to_owned),
    };
    Some((mismatch, identifiers(first_row)))
}

/// Returns the values of `rows` that remain after each value of `other_rows` has removed one equal value.
fn subtract<'r>(rows: &'r [Json], other_rows: &[Json]) -> Vec<&'r Json> {
    let mut counts = count_values(other_rows, canonical);
    let is_unmatched = |value: &&Json| match counts.get_mut(&canonical(value)) {
        Some(count) if *count > 0 => {
            *count -= 1;
            false
        }
        _ => true,
    };
    values(rows).filter(is_unmatched).collect()
}

/// Counts the values of `rows` that have the same key.
fn count_values(rows: &[Json], key_of: fn(&Json) -> String) -> BTreeMap<String, usize> {
    let mut counts = BTreeMap::new();
    for value in values(rows) {
        *counts.entry(key_of(value)).or_default() += 1;
    }
    counts
}

/// Returns the IDs in a result. Returns an error if a row has several columns.
pub(super) fn ids(rows: &[Json]) -> Result<BTreeSet<String>, String> {
    let to_id = |value: &Json| match value {
        Json::Array(_) | Json::Object(_) => {
            Err(format!("{} is not an ID; select a single column, or a single field with `value`", display(value)))
        }
        _ => Ok(to_plain_text(value)),
    };
    values(rows).map(to_id).collect()
}

/// Returns the rows that are not null.
pub(super) fn values(rows: &[Json]) -> impl Iterator<Item = &Json> {
    rows.iter().filter(|row| !row.is_null())
}

fn display(value: &Json) -> String {
    excerpt_with_ellipsis(&to_plain_text(value))
}

fn sample<'r>(rows: impl IntoIterator<Item = &'r Json>) -> Sample<String> {
    let Sample { items, total } = rows.into_iter().collect();
    Sample { items: items.into_iter().map(display).collect(), total }
}

/// Returns the values by which a request may refer to `row`. A Redis key such as `cart:17` is also split into its
/// parts.
fn identifiers(row: &Json) -> Vec<String> {
    let cells: Vec<&Json> = match row {
        Json::Object(members) => members.values().collect(),
        Json::Array(items) => items.iter().collect(),
        _ => vec![row],
    };
    let texts =
        cells.into_iter().filter(|cell| cell.is_string() || cell.is_number()).map(|cell| excerpt(&to_plain_text(cell)));
    let with_last_part = |text: String| {
        let last_part = text.rsplit_once(':').map(|(_, last_part)| last_part.to_owned());
        std::iter::once(text).chain(last_part)
    };
    texts.flat_map(with_last_part).take(MAX_IDENTIFIERS).collect()
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use serde_json::json;

    use super::*;

    fn rows(rows: &Json) -> &[Json] {
        rows.as_array().unwrap()
    }

    #[test]
    fn equality_ignores_the_representation_of_a_value() {
        for (result, expected, is_equal) in [
            (json!(["5"]), json!(5), true),
            (json!(["100.00"]), json!(100), true),
            (json!(["100"]), json!(1), false),
            (json!(["007"]), json!(7), false),
            (json!(["true"]), json!(true), true),
            (json!([r#"{"b": "1.50", "a": 2}"#]), json!({"a": 2, "b": 1.5}), true),
            (json!([1, 2]), json!([1, 2]), true),
            (json!([2, 1]), json!([1, 2]), false),
            (json!([5, 5]), json!(5), false),
            (json!([null]), json!(0), true),
            (json!([]), json!(0), true),
            (json!([]), json!(1), false),
            (json!([null]), json!("null"), false),
        ] {
            assert_eq!(equals(rows(&result), &expected).is_none(), is_equal, "{result} and {expected}");
        }
    }

    #[test]
    fn limits_are_inclusive_and_exact() {
        let holds = |result: Json, min: Option<i64>, max: Option<i64>, kind| {
            let limits = [min.map(Number::from), max.map(Number::from)];
            in_range(rows(&result), [limits[0].as_ref(), limits[1].as_ref()], kind).map(|offense| offense.is_none())
        };
        assert_eq!(holds(json!([0, "3", 2.5, null]), Some(0), Some(3), CheckKind::Always), Ok(true));
        assert_eq!(holds(json!([0, "-0.01"]), Some(0), None, CheckKind::Always), Ok(false));
        assert_eq!(holds(json!([i64::MAX]), None, Some(i64::MAX - 1), CheckKind::Always), Ok(false));
        assert!(holds(json!(["NaN"]), Some(0), None, CheckKind::Always).is_err());
        assert!(holds(json!([{"a": 1}]), Some(0), None, CheckKind::Always).is_err());
        assert_eq!(holds(json!([null]), Some(1), None, CheckKind::Always), Ok(true));
        assert_eq!(holds(json!([]), Some(1), None, CheckKind::Eventually), Ok(false));
        assert_eq!(holds(json!([]), None, Some(0), CheckKind::Eventually), Ok(true));
        assert_eq!(holds(json!([]), None, Some(0), CheckKind::Sometimes), Ok(false));
    }

    #[test]
    fn the_sample_of_a_limit_shows_the_extremes() {
        let sample = |condition, shape| {
            let items = vec![json!(2), json!("-1"), json!(10), json!(3)];
            describe_sample(condition, &Rows { items, shape, ..Rows::default() })
        };
        assert_eq!(sample(Condition::InRange { min: None, max: None }, Shape::List), "-1 to 10 (4 rows)");
        assert_eq!(sample(Condition::Unique, Shape::List), "2 (1 of 4 rows)");
        assert_eq!(sample(Condition::Unique, Shape::Pairs), r#"{"10":3,"2":"-1"}"#);
    }

    proptest! {
        #[test]
        fn duplicates_and_differences_agree_with_sorting(
            mut first in prop::collection::vec(0..4_u8, 0..5),
            mut second in prop::collection::vec(0..4_u8, 0..5),
        ) {
            let numbers: Vec<Json> = first.iter().map(|number| json!(number)).collect();
            let texts: Vec<Json> = second.iter().map(|number| json!(number.to_string())).collect();
            first.sort_unstable();
            second.sort_unstable();
            prop_assert_eq!(same_rows(&numbers, &texts, "", None).is_none(), first == second);
            prop_assert_eq!(unique(&numbers).is_none(), first.windows(2).all(|pair| pair[0] != pair[1]));
        }
    }
}
