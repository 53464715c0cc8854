//! Converts the response of a service or the output of a command to rows.

use serde_json::{Map, Value as Json};

use crate::requests::Table;
use crate::requests::selector::apply_selector;

/// The body of a response.
pub(super) enum Content {
    Text(String),
    Structured(Json),
}

/// Converts a row with one column to its value, and a row with several columns to an object.
pub(super) fn table_to_rows(Table { columns, rows, .. }: Table) -> Json {
    let to_row = |mut cells: Vec<Json>| {
        if cells.len() == 1 {
            return cells.remove(0);
        }
        let mut members = Map::new();
        for (position, (column, cell)) in columns.iter().zip(cells).enumerate() {
            let name = if members.contains_key(column) { format!("{column}_{}", position + 1) } else { column.clone() };
            members.insert(name, cell);
        }
        Json::Object(members)
    };
    rows.into_iter().map(to_row).collect()
}

/// Converts a response to rows. A list has one row for each element, and plain text has one row for each line.
pub(super) fn to_rows(content: &Content, selector: Option<&str>, key: &str) -> Result<Vec<Json>, String> {
    let parse_json = |text: &str| {
        let is_json = text.starts_with(['{', '[', '"']) || text == "null";
        is_json.then(|| serde_json::from_str::<Json>(text).ok()).flatten()
    };
    let response = match content {
        Content::Structured(json) => json.clone(),
        Content::Text(text) if text.trim().is_empty() => Json::Null,
        Content::Text(text) if selector.is_some() => text.as_str().into(),
        Content::Text(text) => parse_json(text.trim()).unwrap_or_else(|| {
            let lines = text.lines().map(str::trim).filter(|line| !line.is_empty());
            lines.map(|line| parse_json(line).unwrap_or_else(|| line.into())).collect()
        }),
    };
    let mut rows = Vec::new();
    match (response, selector) {
        (Json::Null, _) => {}
        (response, Some(selector)) => {
            flatten_into(apply_selector(selector, key, response, true).map_err(|error| error.to_string())?, &mut rows);
        }
        (Json::Array(items), None) => rows = items,
        (value, None) => rows.push(value),
    }
    Ok(rows)
}

fn flatten_into(value: Json, rows: &mut Vec<Json>) {
    match value {
        Json::Array(items) => items.into_iter().for_each(|item| flatten_into(item, rows)),
        value => rows.push(value),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn every_kind_of_response_becomes_rows() {
        let text = |text: &str| Content::Text(text.to_owned());
        for (content, selector, expected) in [
            (text(" \n"), None, json!([])),
            (text("null"), None, json!([])),
            (text("[1, 2]"), None, json!([1, 2])),
            (text("{\n\"a\": 1}"), None, json!([{"a": 1}])),
            (text("1e5\n\n{\"a\":1}\n"), None, json!(["1e5", {"a": 1}])),
            (text(r#"[{"order":"x"},{"order":"y"}]"#), Some("/*/order"), json!(["x", "y"])),
            (text(r#"[{"items":[1,2]},{"items":[3]}]"#), Some("/*/items"), json!([1, 2, 3])),
            (text("[]"), Some("/*/order"), json!([])),
            (text(r#"{"k":7}"#), Some("/{key}"), json!([7])),
            (text("jobs 3\nerrors 4"), Some("errors {value}"), json!(["4"])),
            (Content::Structured(Json::Null), Some("/price"), json!([])),
            (Content::Structured(json!(r#"{"price":9}"#)), Some("/price"), json!([9])),
            (Content::Structured(json!([null])), None, json!([null])),
        ] {
            assert_eq!(Json::from(to_rows(&content, selector, "k").unwrap()), expected);
        }
        assert!(to_rows(&text("<html>"), Some("/id"), "").is_err());
    }

    #[test]
    fn columns_with_the_same_name_stay_distinct() {
        let table =
            Table { columns: vec!["n".into(), "n".into()], rows: vec![vec![json!(1), json!(2)]], ..Table::default() };
        assert_eq!(table_to_rows(table), json!([{"n": 1, "n_2": 2}]));
    }
}
