//! Brings the results of two queries into the same form, so that their rows can be compared.

use std::collections::BTreeSet;

use serde_json::Value as Json;

use super::rows::{Rows, Shape, pairs_to_object};
use super::typed::{canonical, unpack};
use crate::requests::to_plain_text;

/// Returns the rows of `rows` in the form in which they are compared with `other`.
pub(super) fn align(rows: &Rows, other: &Rows) -> Vec<Json> {
    let other_row = other.items.first().map_or_default(unpack);
    match (&rows.shape, &other.shape) {
        // A counter does not exist before its first increment.
        _ if rows.items.is_empty()
            && !rows.empty_redis_keys.is_empty()
            && rows.shape == Shape::Single
            && is_zero(other) =>
        {
            other.items.clone()
        }
        (Shape::Columns(names), Shape::Columns(other_names))
            if BTreeSet::from_iter(names) != BTreeSet::from_iter(other_names) =>
        {
            rows.to_tuples(names)
        }
        (Shape::Columns(names), Shape::Pairs) if lists_pairs(names, other) => rows.to_tuples(names),
        (Shape::Columns(names), Shape::List)
            if other_row.is_array()
                && other.packed_list().is_none_or(|list| !list.items.iter().any(Json::is_object)) =>
        {
            rows.to_tuples(names)
        }
        (Shape::Pairs, Shape::Columns(names)) if lists_pairs(names, rows) => pairs(rows),
        (Shape::Pairs, _) if other.shape == Shape::Pairs || other_row.is_array() => pairs(rows),
        (Shape::Pairs, _) if other_row.is_object() && (!rows.items.is_empty() || other.shape == Shape::Single) => {
            vec![pairs_to_object(&rows.items)]
        }
        _ => match rows.packed_list() {
            Some(list)
                if !other_row.is_array() && (other.shape == Shape::List || list.items.iter().all(Json::is_object)) =>
            {
                list.items
            }
            _ => rows.items.clone(),
        },
    }
}

fn is_zero(rows: &Rows) -> bool {
    matches!(rows.items.as_slice(), [value] if canonical(value) == canonical(&0.into()))
}

/// Returns whether each SQL row stands for one field of the hash, as opposed to one row for the whole hash.
fn lists_pairs(columns: &[String], hash: &Rows) -> bool {
    columns.len() == 2 && !hash.items.iter().step_by(2).any(|field| columns.contains(&to_plain_text(field)))
}

fn pairs(rows: &Rows) -> Vec<Json> {
    rows.items.chunks(2).map(Json::from).collect()
}

/// Returns whether a SQL result has other fields than the result that it is compared with. The query fixes its columns,
/// so this is usually a mistake in the rule.
pub(super) fn has_other_fields(rows: &Rows, other: &Rows) -> bool {
    let fields = |rows: &Rows, other: &Rows| {
        align(rows, other).first().map(|row| match unpack(row) {
            Json::Object(members) => members.into_iter().map(|(name, _)| name).collect(),
            Json::Array(cells) => vec![String::new(); cells.len()],
            _ => Vec::new(),
        })
    };
    let has_columns = [rows, other].iter().any(|rows| matches!(rows.shape, Shape::Columns(_)));
    has_columns && fields(rows, other).zip(fields(other, rows)).is_some_and(|(first, second)| first != second)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::super::conditions::same_rows;
    use super::super::rows::tests::{redis, select, table, text};
    use super::*;

    #[test]
    fn hashes_tables_and_documents_are_compared_by_their_contents() {
        let hash = || redis("HGETALL k", json!(["ann", "10", "bob", "20"]));
        for (first, second, is_same) in [
            (hash(), redis("HGETALL j", json!(["bob", "20", "ann", "10"])), true),
            (hash(), redis("HGETALL j", json!(["ann", "20", "bob", "10"])), false),
            (hash(), table("name balance", json!([["bob", 20], ["ann", 10]])), true),
            (hash(), table("name balance", json!([["bob", 10], ["ann", 20]])), false),
            (hash(), table("bob ann", json!([[20, 10]])), true),
            (hash(), text(r#"{"ann": 10, "bob": 20}"#), true),
            (redis("HGETALL k", json!([])), text("{}"), true),
            (redis("GET n", Json::Null), redis("SCARD k", json!(0)), true),
            (redis("GET n", Json::Null), redis("SCARD k", json!(1)), false),
            (table("a b", json!([[1, 2]])), table("a sum", json!([[1, 2]])), true),
            (table("a b", json!([[1, 2]])), table("b a", json!([[1, 2]])), false),
            (table("a b", json!([[1, 2]])), text("[[1, 2]]"), true),
            (table("a b", json!([[1, 2]])), redis("GET k", json!(r#"[{"a": 1, "b": 2}]"#)), true),
            (table("a[]", json!([["{x,y}"]])), text(r#"["x", "y"]"#), true),
            (table("a[]", json!([["{x,y}"]])), text(r#"[["y", "x"]]"#), false),
        ] {
            let [first, second] = [first, second].map(|content| select(&content, ""));
            assert_eq!(
                same_rows(&align(&first, &second), &align(&second, &first), "", None).is_none(),
                is_same,
                "{first:?} {second:?}"
            );
        }
    }
}
