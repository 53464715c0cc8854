//! Writes operations to a file, with random field names, outcome words, nesting, precision and extra fields.

use serde_json::{Value, json};

use crate::random::Random;
use crate::simulation::{Object, Operation, Outcome};

/// The spellings of something: first those that the manual lists, then others.
type Spellings<T> = [&'static [T]; 2];

/// The name of an outcome field, and its words for a success, a failure and a timeout.
type Outcomes = (&'static str, [&'static str; 3]);

const TIMES: Spellings<[&str; 2]> =
    [&[["start", "end"], ["call", "return"], ["start_time", "end_time"], ["begin", "finish"]], &[["t0", "t1"]]];
const CLIENTS: Spellings<&str> = [&["client", "process", "thread", "worker_id"], &["who", "agent"]];
const NAMES: Spellings<&str> = [&["f", "op", "operation", "method"], &["what", "intent"]];
const KEYS: Spellings<&str> = [&["key", "k"], &["sku", "account", "item_id", "slot"]];
const VALUES: Spellings<&str> = [&["value", "val"], &["amount", "data"]];
const OUTCOMES: Spellings<Outcomes> = [
    &[
        ("outcome", ["ok", "fail", "info"]),
        ("status", ["ok", "fail", "timeout"]),
        ("status", ["OK", "ABORTED", "UNKNOWN"]),
        ("status_code", ["200", "409", "503"]),
    ],
    &[
        ("state", ["done", "rejected", "timeout"]),
        ("state", ["applied", "bounced", "limbo"]),
        ("status", ["good", "denied", "lost"]),
        ("outcome", ["Committed", "Conflict", "InDoubt"]),
        ("disposition", ["A", "R", "U"]),
        ("rc", ["0", "1", "2"]),
        ("in_doubt", ["false", "no-effect", "true"]),
    ],
];

#[derive(Clone, Copy, PartialEq, Eq)]
enum Syntax {
    Csv,
    Logfmt,
    Json,
    /// The operation is in `input`, and the value that was read and the outcome are in `output`.
    NestedJson,
}

pub(crate) struct Recorder {
    syntax: Syntax,
    times: [&'static str; 2],
    /// The microseconds in one step of the clock.
    tick: usize,
    client: &'static str,
    name: &'static str,
    key: &'static str,
    value: &'static str,
    /// Whether the values that were read have a field of their own.
    has_result: bool,
    outcomes: Outcomes,
    extra_fields: Vec<&'static str>,
}

/// Returns a spelling that the manual lists, or sometimes another one unless `is_documented`.
fn spell<T: Copy>(spellings: Spellings<T>, odds: usize, is_documented: bool, random: &mut Random) -> T {
    let is_other = !is_documented && random.one_in(odds);
    random.pick(spellings[usize::from(is_other)])
}

impl Recorder {
    pub(crate) fn generate(random: &mut Random, is_documented: bool) -> Recorder {
        Recorder {
            syntax: random.pick(&[Syntax::Csv, Syntax::Logfmt, Syntax::Json, Syntax::NestedJson]),
            times: spell(TIMES, 10, is_documented, random),
            tick: random.pick(&[1, 1000, 2000]),
            client: spell(CLIENTS, 5, is_documented, random),
            name: spell(NAMES, 5, is_documented, random),
            key: spell(KEYS, 2, is_documented, random),
            value: spell(VALUES, 10, is_documented, random),
            has_result: random.one_in(2),
            outcomes: spell(OUTCOMES, 2, is_documented, random),
            extra_fields: ["trace_id", "zone", "bytes", "build"].into_iter().filter(|_| random.one_in(3)).collect(),
        }
    }

    pub(crate) fn round_times(&self, operations: &mut [Operation]) {
        for operation in operations {
            operation.start /= self.tick;
            operation.end /= self.tick;
        }
    }

    /// Returns the settings that say how to read `text`, which this recorder wrote.
    pub(crate) fn settings(&self, text: &str) -> Vec<String> {
        let [input, output] = if self.syntax == Syntax::NestedJson { ["input.", "output."] } else { ["", ""] };
        let (outcome, words) = self.outcomes;
        let mut settings = vec![
            format!("start={}", self.times[0]),
            format!("end={}", self.times[1]),
            format!("client={}", self.client),
            format!("f={input}{}", self.name),
            format!("key={input}{}", self.key),
            format!("value={input}{}", self.value),
            format!("outcome={output}{outcome}"),
            "init=nil".to_owned(),
        ];
        if self.syntax == Syntax::NestedJson || self.has_result {
            settings.extend(text.contains(self.result()).then(|| format!("result={output}{}", self.result())));
        }

        let meanings = words.into_iter().zip(["ok", "fail", "info"]);
        settings.extend(meanings.map(|(word, meaning)| format!("{output}{outcome}:{word}={meaning}")));
        settings
    }

    fn result(&self) -> &'static str {
        if self.has_result { "result" } else { self.value }
    }

    /// Writes one line per operation, when that operation ends.
    pub(crate) fn record(&self, operations: &[Operation], random: &mut Random) -> String {
        let mut by_end: Vec<&Operation> = operations.iter().collect();
        by_end.sort_by_key(|operation| operation.end);
        let rows: Vec<Row> = by_end.into_iter().map(|operation| self.to_row(operation, random)).collect();

        let header = rows[0].iter().map(|(name, _)| *name).collect::<Vec<_>>().join(",");
        let lines = rows.iter().map(|row| format_row(row, self.syntax));
        let lines = (self.syntax == Syntax::Csv).then_some(header).into_iter().chain(lines);
        lines.map(|line| line + "\n").collect()
    }

    fn to_row(&self, operation: &Operation, random: &mut Random) -> Row {
        let name = match (operation.argument, operation.object) {
            (None, _) => "read",
            (_, Object::Register) => "write",
            _ => "add",
        };
        let result = match operation.object {
            _ if operation.argument.is_some() || operation.outcome != Outcome::Ok => Value::Null,
            Object::Register => json!(operation.result.first()),
            Object::Counter => json!(operation.result.iter().sum::<usize>()),
            Object::Set => json!(operation.result),
        };
        let word = self.outcomes.1[operation.outcome as usize];

        let mut input = vec![
            (self.name, json!(name)),
            (self.key, json!(["apple", "pear", "plum"][operation.key])),
            (self.value, json!(operation.argument)),
        ];
        let mut output = vec![(self.outcomes.0, serde_json::from_str(word).unwrap_or_else(|_| json!(word)))];
        if self.has_result || self.syntax == Syntax::NestedJson {
            output.push((self.result(), result));
        } else if operation.argument.is_none() {
            input[2].1 = result;
        }

        let mut row = vec![
            (self.times[0], json!(operation.start)),
            (self.times[1], json!(operation.end)),
            (self.client, json!(operation.client)),
        ];
        if self.syntax == Syntax::NestedJson {
            row.extend([("input", Value::from_iter(input)), ("output", Value::from_iter(output))]);
        } else {
            row.extend(input.into_iter().chain(output));
        }
        row.extend(self.extra_fields.iter().map(|name| (*name, extra_cell(name, random))));
        row
    }
}

type Row = Vec<(&'static str, Value)>;

fn extra_cell(name: &str, random: &mut Random) -> Value {
    match name {
        "trace_id" => json!(format!("t{:08x}", random.below(1 << 32))),
        "zone" => json!(random.pick(&["east", "west"])),
        "bytes" => json!(40 + random.below(2000)),
        _ => json!("v1.4"),
    }
}

fn format_row(row: &Row, syntax: Syntax) -> String {
    let to_text = |cell: &Value| match cell {
        Value::Null => String::new(),
        Value::String(text) => text.clone(),
        Value::Array(_) => format!("\"{cell}\""),
        _ => cell.to_string(),
    };
    match syntax {
        Syntax::Csv => row.iter().map(|(_, cell)| to_text(cell)).collect::<Vec<_>>().join(","),
        Syntax::Logfmt => {
            row.iter().map(|(name, cell)| format!("{name}={}", to_text(cell))).collect::<Vec<_>>().join(" ")
        }
        Syntax::Json | Syntax::NestedJson => Value::from_iter(row.iter().cloned()).to_string(),
    }
}
