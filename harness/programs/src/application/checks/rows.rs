//! Converts the response of a service or the output of a command to rows.

use std::iter::Peekable;
use std::str::Chars;

use serde_json::Value as Json;

use super::typed::unpack;
use crate::requests::protocol::sql::{ColumnType, QueryResult};
use crate::requests::{Pick, Selector, parse_json, to_plain_text};

/// The Redis commands that return 0 for a key that does not exist.
const COUNTING_COMMANDS: [&str; 15] = [
    "HEXISTS",
    "HSTRLEN",
    "GETBIT",
    "BITCOUNT",
    "ZLEXCOUNT",
    "LLEN",
    "SCARD",
    "ZCARD",
    "HLEN",
    "XLEN",
    "STRLEN",
    "EXISTS",
    "ZCOUNT",
    "PFCOUNT",
    "SISMEMBER",
];

/// The Redis commands whose first argument is not a key.
const KEYLESS_COMMANDS: [&str; 9] =
    ["KEYS", "SCAN", "EVAL", "EVAL_RO", "EVALSHA", "FCALL", "FCALL_RO", "PUBSUB", "XINFO"];

/// The number of dimensions that a PostgreSQL array can have.
const MAX_ARRAY_DEPTH: usize = 6;

/// The body of a response.
pub(super) enum Content {
    Body(String),
    /// The standard output of a command.
    Output(String),
    Table(QueryResult),
    /// A Redis command and its reply.
    Redis(Vec<String>, Json),
}

impl Content {
    /// Returns whether this is the reply to a Redis command such as `SCAN`, and its cursor has not reached the end.
    pub(super) fn is_partial_scan(&self) -> bool {
        let Content::Redis(words, reply) = self else { return false };
        let is_scan = ["SCAN", "HSCAN", "SSCAN", "ZSCAN"].iter().any(|name| words[0].eq_ignore_ascii_case(name));
        is_scan && to_plain_text(&reply[0]) != "0"
    }
}

/// The result of a query.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Rows {
    pub(super) items: Vec<Json>,
    pub(super) shape: Shape,
    pub(super) presence: Presence,
    /// Whether the rows come from several requests.
    pub(super) is_paged: bool,
    /// Whether the rows count as the whole list, although neither the config nor the responses show that they are.
    pub(super) may_be_partial: bool,
    /// The keys of a Redis command whose reply is the same as for keys that do not exist.
    pub(super) empty_redis_keys: Vec<String>,
    /// The key or the field of each row, if a Redis command names several.
    pub(super) names: Vec<String>,
}

/// The form that a result had before it became a list of rows.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) enum Shape {
    #[default]
    Single,
    List,
    /// SQL rows with these columns. There are at least two.
    Columns(Vec<String>),
    /// The fields and the values of a Redis hash or sorted set, in turns.
    Pairs,
}

/// How much of what the query asks for exists.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Presence {
    /// The selector led into an empty list, so the rest of it was not tested.
    Unreached,
    /// The URL or the key does not exist.
    #[default]
    Absent,
    /// The selector does not match the response.
    Unselected,
    /// The place exists, but it holds null or an empty list.
    Empty,
    Values,
}

impl Rows {
    /// A list has one row for each element, and plain text has one row for each line.
    pub(super) fn new(content: &Content, selector: Option<&Selector>) -> Result<Rows, String> {
        let (document, shape) = match content {
            Content::Body(text) | Content::Output(text) if selector.is_some() => (text.as_str().into(), Shape::Single),
            Content::Body(text) | Content::Output(text) => parse_text(text, matches!(content, Content::Output(_))),
            Content::Table(table) => convert_table(table, selector),
            Content::Redis(words, Json::Array(items))
                if returns_pairs(words) && first_name(selector).is_some() && !items.is_empty() =>
            {
                (pairs_to_object(items), Shape::Single)
            }
            Content::Redis(words, reply) => {
                (reply.clone(), if returns_pairs(words) { Shape::Pairs } else { shape_of(reply) })
            }
        };
        let mut rows = match (document, selector) {
            (Json::Null, _) => Rows::from_items(Vec::new(), shape),
            (document, Some(selector)) => select_rows(document, selector)?,
            (Json::Array(items), None) => Rows::from_items(items, shape),
            (value, None) => Rows::from_items(vec![value], shape),
        };
        if let Content::Redis(words, reply) = content {
            rows.note_missing_key(words, reply);
        }
        Ok(rows)
    }

    fn from_items(items: Vec<Json>, shape: Shape) -> Rows {
        let presence = if items.iter().all(Json::is_null) { Presence::Empty } else { Presence::Values };
        Rows { items, shape, presence, ..Rows::default() }
    }

    fn note_missing_key(&mut self, words: &[String], reply: &Json) {
        let command = words[0].to_ascii_uppercase();
        self.names = match &*command {
            "MGET" => words[1..].to_vec(),
            "HMGET" => words.iter().skip(2).cloned().collect(),
            _ => Vec::new(),
        };
        let is_empty =
            reply.as_array().is_some_and(Vec::is_empty) || *reply == 0 && COUNTING_COMMANDS.contains(&&*command);
        let is_missing = match &*command {
            "TTL" | "PTTL" | "EXPIRETIME" | "PEXPIRETIME" => *reply == -2,
            "TYPE" => *reply == "none",
            _ => reply.is_null(),
        };
        if is_empty || is_missing {
            self.presence = if is_empty { Presence::Empty } else { Presence::Absent };
            let key_count = match &*command {
                name if KEYLESS_COMMANDS.contains(&name) => 0,
                "SINTER" | "SDIFF" | "SUNION" | "EXISTS" | "PFCOUNT" => usize::MAX,
                "HGET" | "HEXISTS" | "HSTRLEN" => 2,
                _ => 1,
            };
            self.empty_redis_keys = words.iter().skip(1).take(key_count).cloned().collect();
        }
    }

    /// Replaces each row that is a list, such as the result of `json_agg`, with its elements.
    pub(super) fn flatten(&mut self) {
        for item in std::mem::take(&mut self.items) {
            flatten_into(Some(unpack(&item)).filter(Json::is_array).unwrap_or(item), &mut self.items);
        }
    }

    /// Adds the rows of another page or another user.
    pub(super) fn append(&mut self, mut other: Rows) {
        self.items.append(&mut other.items);
        self.is_paged |= other.is_paged;
        self.presence = self.presence.max(other.presence);
    }

    /// Returns each row as a list of its cells in the columns `names`.
    pub(super) fn to_tuples(&self, names: &[String]) -> Vec<Json> {
        self.items.iter().map(|row| names.iter().map(|name| row[name].clone()).collect()).collect()
    }

    /// Returns the elements if the result is one value that holds a list, such as a Redis string with JSON.
    pub(super) fn packed_list(&self) -> Option<Rows> {
        let [value] = self.items.as_slice() else { return None };
        let Json::Array(items) = unpack(value) else { return None };
        Some(Rows::from_items(items, Shape::List))
    }
}

fn shape_of(json: &Json) -> Shape {
    if json.is_array() { Shape::List } else { Shape::Single }
}

fn returns_pairs(words: &[String]) -> bool {
    words[0].eq_ignore_ascii_case("HGETALL") || words.iter().any(|word| word.eq_ignore_ascii_case("WITHSCORES"))
}

pub(super) fn pairs_to_object(items: &[Json]) -> Json {
    items.as_chunks().0.iter().map(|[key, value]| (to_plain_text(key), value.clone())).collect()
}

/// Returns the first token of a pointer if it is the name of a member.
fn first_name(selector: Option<&Selector>) -> Option<&String> {
    let Selector::Pointer(tokens) = selector? else { return None };
    tokens.first().filter(|token| *token != "*" && token.parse::<usize>().is_err())
}

fn parse_text(text: &str, is_output: bool) -> (Json, Shape) {
    let parse =
        |text: &str| if text.starts_with(['{', '[', '"']) || text == "null" { parse_json(text).ok() } else { None };
    if let Some(json) = parse(text.trim()) {
        let shape = shape_of(&json);
        return (json, shape);
    }
    let lines = text.lines().map(str::trim).filter(|line| !line.is_empty());
    let items: Vec<Json> = lines.map(|line| parse(line).unwrap_or_else(|| line.into())).collect();
    // A single line with separators is probably a whole list in another syntax.
    let is_list = items.len() != 1 || is_output && !text.trim().contains([',', ' ']);
    (items.into(), if is_list { Shape::List } else { Shape::Single })
}

fn select_rows(document: Json, selector: &Selector) -> Result<Rows, String> {
    let is_one_list = selects_one_list(&document, selector);
    let selection = selector.select(document, Pick::All).map_err(|error| error.to_string())?;
    let shape = shape_of(&selection.value);
    let mut items = Vec::new();
    match selection.value {
        Json::Array(elements) if is_one_list => items = elements,
        value => flatten_into(value, &mut items),
    }
    let rows = Rows::from_items(items, shape);
    let presence = match (selection.is_found, selection.is_missed) {
        (true, _) => rows.presence,
        (false, true) => Presence::Unselected,
        (false, false) => Presence::Unreached,
    };
    Ok(Rows { presence, ..rows })
}

/// Returns whether a pointer leads straight to one list. Its elements are then the rows, even if they are tuples.
fn selects_one_list(document: &Json, selector: &Selector) -> bool {
    let Selector::Pointer(tokens) = selector else { return false };
    let path = tokens.strip_suffix(&["*".to_owned()]).unwrap_or(tokens);
    path.iter().try_fold(&unpack(document), |json, token| json.get(token)).is_some_and(Json::is_array)
}

fn flatten_into(value: Json, rows: &mut Vec<Json>) {
    match value {
        Json::Array(items) => items.into_iter().for_each(|item| flatten_into(item, rows)),
        value => rows.push(value),
    }
}

/// Converts each row to an object. A row with one column becomes its value, unless the selector names that column.
fn convert_table(table: &QueryResult, selector: Option<&Selector>) -> (Json, Shape) {
    let mut names: Vec<String> = Vec::new();
    for column in &table.column_names {
        names.push(if names.contains(column) { format!("{column}_{}", names.len() + 1) } else { column.clone() });
    }
    let names_column =
        matches!(selector, Some(Selector::Pointer(tokens)) if tokens.iter().take(2).any(|token| names.contains(token)));
    let to_row = |row: &Vec<Json>| {
        let cells: Vec<Json> =
            row.iter().enumerate().map(|(index, cell)| decode_cell(cell, table.column_types.get(index))).collect();
        match cells.as_slice() {
            [cell] if !names_column || unpack(cell).get(&names[0]).is_some() => cell.clone(),
            _ => names.iter().cloned().zip(cells).collect(),
        }
    };
    (table.rows.iter().map(to_row).collect(), if names.len() > 1 { Shape::Columns(names) } else { Shape::List })
}

fn decode_cell(cell: &Json, column_type: Option<&ColumnType>) -> Json {
    let decoded = cell.as_str().zip(column_type).and_then(|(text, column_type)| match column_type {
        ColumnType::PaddedText => Some(text.trim_end_matches(' ').into()),
        ColumnType::Array | ColumnType::BoolArray => {
            parse_array(&mut text.chars().peekable(), *column_type, MAX_ARRAY_DEPTH)
        }
        ColumnType::Other => None,
    });
    decoded.unwrap_or_else(|| cell.clone())
}

/// Parses an array or one of its elements. Source: the PostgreSQL documentation, "Array Input and Output Syntax".
fn parse_array(text: &mut Peekable<Chars<'_>>, column_type: ColumnType, max_depth: usize) -> Option<Json> {
    if text.next_if_eq(&'{').is_some() {
        let mut items = Vec::new();
        while text.next_if_eq(&'}').is_none() {
            text.peek()?;
            items.push(parse_array(text, column_type, max_depth.checked_sub(1)?)?);
            text.next_if_eq(&',');
        }
        return Some(items.into());
    }
    let mut element = String::new();
    if text.next_if_eq(&'"').is_some() {
        while text.next_if_eq(&'"').is_none() {
            text.next_if_eq(&'\\');
            element.push(text.next()?);
        }
        return Some(element.into());
    }
    element.extend(std::iter::from_fn(|| text.next_if(|next| !",}".contains(*next))));
    match element.as_str() {
        _ if max_depth == MAX_ARRAY_DEPTH => None,
        "NULL" => Some(Json::Null),
        _ if column_type == ColumnType::BoolArray => Some((element == "t").into()),
        _ => Some(element.into()),
    }
}

#[cfg(test)]
pub(super) mod tests {
    use serde_json::json;

    use super::*;

    pub(in super::super) fn text(text: &str) -> Content {
        Content::Body(text.to_owned())
    }

    pub(in super::super) fn redis(command: &str, reply: Json) -> Content {
        Content::Redis(command.split(' ').map(String::from).collect(), reply)
    }

    /// A column whose name ends in `[]` is an array.
    pub(in super::super) fn table(columns: &str, rows: Json) -> Content {
        Content::Table(QueryResult {
            column_names: columns.split(' ').map(String::from).collect(),
            column_types: columns
                .split(' ')
                .map(|name| if name.ends_with("[]") { ColumnType::Array } else { ColumnType::Other })
                .collect(),
            rows: serde_json::from_value(rows).unwrap(),
            ..QueryResult::default()
        })
    }

    pub(in super::super) fn select(content: &Content, selector: &str) -> Rows {
        Rows::new(content, Selector::parse(selector).map(|selector| selector.with_key("k/1")).as_ref()).unwrap()
    }

    #[test]
    fn every_kind_of_response_becomes_rows() {
        for (content, selector, expected) in [
            (text(" \n"), "", json!([])),
            (text("null"), "", json!([])),
            (text("[1, 2]"), "", json!([1, 2])),
            (text("{\n\"a\": 1}"), "", json!([{"a": 1}])),
            (text("1e5\n\n{\"a\":1}\n"), "", json!(["1e5", {"a": 1}])),
            (text(r#"[{"order":"x"},{"order":"y"}]"#), "/*/order", json!(["x", "y"])),
            (text(r#"[{"items":[1,2]},{"items":[3]}]"#), "/*/items", json!([1, 2, 3])),
            (text("[]"), "/*/order", json!([])),
            (text(r#"{"seats":[[1,2],[2,1]]}"#), "/seats", json!([[1, 2], [2, 1]])),
            (text("<li>\n  1\n</li>\n<li>2</li>"), "<li>{value}</li>", json!(["1", "2"])),
            (text("depth 1\nmax_depth 2\ndepth 3"), "\ndepth {value}", json!(["1", "3"])),
            (text(r#"{"k/1":7}"#), "/{key}", json!([7])),
            (text("jobs 3\nerrors 4"), "errors {value}", json!(["4"])),
            (redis("GET k", Json::Null), "/price", json!([])),
            (redis("GET k", json!(r#"{"price":9}"#)), "/price", json!([9])),
            (redis("MGET k", json!([null])), "", json!([null])),
            (redis("HGETALL k", json!(["price", "9"])), "/price", json!(["9"])),
            (table("n n", json!([[1, 2]])), "", json!([{"n": 1, "n_2": 2}])),
            (table("errors", json!([[7]])), "/errors", json!([7])),
            (table("doc", json!([["{\"errors\":7}"]])), "/errors", json!([7])),
            (
                table("a[]", json!([[r#"{{a,NULL},{"b,\"","NULL"}}"#], ["{}"], ["{a"]])),
                "",
                json!([[["a", null], ["b,\"", "NULL"]], [], "{a"]),
            ),
        ] {
            assert_eq!(Json::from(select(&content, selector).items), expected);
        }
        assert!(Rows::new(&text("<html>"), Selector::parse("/id").as_ref()).is_err());
    }

    #[test]
    fn a_scan_is_complete_only_if_its_cursor_is_0() {
        let replies = [("scan 0", "17"), ("SSCAN k 0", "17"), ("SCAN 0", "0"), ("LRANGE k 0 1", "17")];
        let results = replies.map(|(command, first)| redis(command, json!([first, ["a"]])).is_partial_scan());
        assert_eq!(results, [true, true, false, false]);
    }
}
