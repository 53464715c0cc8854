//! A compact notation for writing histories in tests, with one event per line, as in `3@n1 ok read x=[1 2]`.
//!
//! A line has the form `process[@node] kind f [key=]value`. A value is `nil`, a number, a word, `[a b]` or `{k v}`. The
//! time of an event is its position in milliseconds. The process `~` is the nemesis.

use std::str::SplitWhitespace;
use std::time::Duration;

use crate::{Actor, Checker, Event, History, Kind, Value, Verdict};

/// Parses a history in this notation. Empty lines are skipped.
pub(crate) fn parse_history(lines: &str) -> History {
    let lines = lines.lines().map(str::trim).filter(|line| !line.is_empty());
    let mut history = History::default();
    for line in lines {
        push_event(&mut history, line);
    }
    history
}

/// Expands shorthand for register operations that complete immediately into history lines.
///
/// Each token is one operation. It consists of the process, the operation (`r` for read, `w` for write or `c` for
/// create), the key and the value. The value 0 means nil.
pub(crate) fn expand_register_ops(shorthand: &str) -> String {
    let expand_token = |token: &str| {
        let (process, op_code, key, value) = (&token[..1], &token[1..2], &token[2..3], token[3..].replace('0', "nil"));
        let op_name = match op_code {
            "r" => "read",
            "w" => "write",
            "c" => "create",
            _ => panic!("unknown operation: {token}"),
        };
        format!("{process} invoke {op_name} {key}={value}\n{process} ok {op_name} {key}={value}\n")
    };
    shorthand.split(' ').map(expand_token).collect()
}

/// Checks a history in this notation. Returns `valid`, `vacuous`, `unknown` or the names of the anomalies.
pub(crate) fn check_and_summarize(checker: &dyn Checker, lines: &str) -> String {
    match checker.check(&parse_history(lines)) {
        Verdict::Valid { vacuous: None } => "valid".to_owned(),
        Verdict::Valid { vacuous: Some(_) } => "vacuous".to_owned(),
        Verdict::Unknown(_) => "unknown".to_owned(),
        Verdict::Invalid(evidence) => evidence.iter().map(|item| item.anomaly.as_str()).collect::<Vec<_>>().join(" "),
    }
}

fn push_event(history: &mut History, line: &str) {
    let position = history.len();
    let mut tokens = line.splitn(4, ' ');
    let mut next_token = || tokens.next().unwrap_or("nil");
    let (actor, kind, f, rest) = (next_token(), next_token(), next_token(), next_token());
    let (process, node) = actor.split_once('@').map_or((actor, None), |(process, node)| (process, Some(node)));
    let (key, value) = rest.split_once('=').unwrap_or(("nil", rest));
    history.push(Event {
        index: position as u64,
        time: Duration::from_millis(position as u64),
        process: process.parse().map_or(Actor::Other("nemesis"), Actor::Process),
        node,
        kind: match kind {
            "invoke" => Kind::Invoke,
            "ok" => Kind::Ok,
            "fail" => Kind::Fail,
            "info" => Kind::Info,
            _ => panic!("unknown event type: {line}"),
        },
        f,
        key: &parse_value(key),
        value: &parse_value(value),
        error: None,
    });
}

fn parse_value(text: &str) -> Value {
    let spaced_text = ["[", "]", "{", "}"]
        .iter()
        .fold(text.to_owned(), |text, bracket| text.replace(bracket, &format!(" {bracket} ")));
    let mut tokens = spaced_text.split_whitespace();
    parse_token(tokens.next().unwrap_or("nil"), &mut tokens)
}

/// Parses the value that starts with `token` and continues in `rest`.
fn parse_token(token: &str, rest: &mut SplitWhitespace<'_>) -> Value {
    match token {
        "[" => Value::list(parse_until(rest, "]")),
        "{" => Value::map(parse_until(rest, "}").chunks(2).map(|pair| (pair[0].clone(), pair[1].clone()))),
        "nil" => Value::Nil,
        token => token.parse().map_or_else(|_| Value::text(token), Value::Int),
    }
}

fn parse_until(rest: &mut SplitWhitespace<'_>, closing_bracket: &str) -> Vec<Value> {
    let mut items = Vec::new();
    while let Some(token) = rest.next().filter(|token| *token != closing_bracket) {
        items.push(parse_token(token, rest));
    }
    items
}
