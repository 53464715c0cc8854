//! Damages one result of a valid history, and checks the history as `netsplit check` would: from text to verdict.
//!
//! Each history has one client, so its operations have only one order, and the definition of the model decides which
//! results are legal. The tests next to each checker compare concurrent histories with brute force.

use std::collections::BTreeSet;

use netsplit_checker::formats::{self, Format, Imported, Limits, Records};
use netsplit_checker::judge::judge;
use netsplit_checker::linearizable::Options;
use netsplit_checker::{History, Kind, Value, Verdict};

use crate::random::Random;

/// The number of damaged histories for each model.
const DAMAGED_COUNT: u64 = 100;

/// Returns whether the damaged results are legal, given the original results.
type IsLegal = fn(damaged: &[Value], original: &[Value]) -> bool;

/// Models, a history that is valid for them as `f argument -> result`, and the definition of a legal result. Only the
/// results after an arrow are damaged.
const CASES: &[(&[&str], &str, IsLegal)] = &[
    (
        &["register", "cas-register", "sequential", "register/sequential", "causal", "causal-memory"],
        "write 1; read -> 1; cas [1 2]; read -> 2; write 3; read -> 3",
        is_unchanged,
    ),
    (&["cas-register"], "write 5; cas [6 7] -> 0; cas [5 8] -> 1; cas [5 9] -> 0; cas [8 4] -> 1", is_same_outcome),
    (&["claim"], "claim x=5 -> 1; claim x=6 -> 0; claim y=7 -> 1; claim y=8 -> 0", is_same_outcome),
    (&["independent-register"], "write [x 1]; write [y 2]; read [x nil] -> [x 1]; read [y nil] -> [y 2]", is_unchanged),
    (&["kv"], "put a; get -> a; append b; get -> ab; put c; get -> c", is_unchanged),
    (&["counter", "counter-lin"], "add 10; read -> 10; dec 3; read -> 7; inc; read -> 8", is_unchanged),
    (&["counter", "counter-lin"], "inc 1 -> 1; inc 1 -> 2; inc 1 -> 3; add 5 -> 8; dec -> 7; read -> 7", is_unchanged),
    (&["counter", "counter-lin"], "inc -> 0; inc -> 1; add 5 -> 2; dec -> 7; read -> 6", is_unchanged),
    (&["pn-counter(final reads)"], "add 5; add -2; read -> 3; read -> 3", is_unchanged),
    (&["fifo-queue"], "enqueue 1; enqueue 2; dequeue -> 1; enqueue 3; dequeue -> 2; dequeue -> 3", is_unchanged),
    (&["stack"], "push 1; push 2; pop -> 2; push 3; pop -> 3; pop -> 1", is_unchanged),
    (
        &["unordered-queue", "unordered-queue(naive)"],
        "enqueue 1; enqueue 2; enqueue 3; dequeue -> 2; dequeue -> 1; dequeue -> 3",
        is_permutation,
    ),
    (&["total-queue"], "enqueue 1; enqueue 2; enqueue 3; drain -> [1 2 3]", is_permutation),
    (&["at-least-once-queue"], "enqueue 1; enqueue 2; enqueue 3; drain -> [1 2 2 3]", is_same_set),
    (&["set", "set-lin", "set-full"], "add 1; add 2; add 3; read -> [1 2 3]", is_permutation),
    (&["unique-ids"], "generate -> 1; generate -> 2; generate -> 4", |ids, _| {
        ids.iter().collect::<BTreeSet<_>>().len() == ids.len()
    }),
    (&["timestamps"], "next -> 1; next -> 2; next -> 4", |times, _| times.is_sorted_by(|a, b| a < b)),
    (&["revisions"], "next -> 1; next -> 2; next -> 2; next -> 4", |revisions, _| revisions.is_sorted()),
    (&["bank"], "read -> {0 5 1 5}; transfer {from 0 to 1 amount 2}; read -> {0 3 1 7}", |reads, _| {
        let total = |read: &Value| numbers(std::slice::from_ref(read)).iter().sum::<i64>();
        total(&reads[0]) == total(&reads[1])
    }),
    (
        &["kafka", "kafka(subscribe)"],
        "send [[send x 7]]; send [[send x 8]]; send [[send x 9]]; poll [[poll]] -> [[poll {x [[0 7] [4 8] [8 9]]}]]",
        |polls, _| {
            let Some([poll]) = polls[0].as_list() else { return false };
            let messages = poll.as_list().and_then(|poll| poll.get(1)?.as_map());
            let pairs = messages.and_then(|logs| logs.values().next()?.as_list()).unwrap_or_default();
            let values = pairs.iter().map(|pair| pair.as_list().and_then(|pair| pair.get(1)?.as_int()));
            values.eq([7, 8, 9].map(Some)) && pairs.is_sorted()
        },
    ),
    (
        &["multi-register"],
        "txn [[write x 1] [write y 2]]; txn [[read x nil] [write y 3]] -> [[read x 1] [write y 3]]; \
         txn [[read y nil]] -> [[read y 3]]",
        is_unchanged_or_unknown,
    ),
    (
        &["rw-register/strict-serializable", "rw-register(session)/serializable"],
        "txn [[w x 1] [w x 2]]; txn [[r x nil] [w x 3]] -> [[r x 2] [w x 3]]; txn [[r x nil]] -> [[r x 3]]",
        is_unchanged,
    ),
    (
        &["list-append", "list-append/strong-session-serializable"],
        "txn [[append x 1] [append x 2]]; txn [[append x 3] [append x 4]]; txn [[r x nil]] -> [[r x [1 2 3 4]]]",
        is_unchanged,
    ),
];

fn is_unchanged(damaged: &[Value], original: &[Value]) -> bool {
    damaged == original
}

/// In `multi-register`, a read step without a value has an unknown result, which is always legal.
fn is_unchanged_or_unknown(damaged: &[Value], original: &[Value]) -> bool {
    let steps = |results: &[Value]| results.iter().filter_map(Value::as_list).flatten().cloned().collect::<Vec<_>>();
    let is_legal = |(step, original): (&Value, &Value)| match (step.as_list(), original.as_list()) {
        (Some([f, key]), Some([original_f, original_key, _])) => {
            f.as_text() == Some("read") && (f, key) == (original_f, original_key)
        }
        _ => step == original,
    };
    let (damaged, original) = (steps(damaged), steps(original));
    damaged.len() == original.len() && damaged.iter().zip(&original).all(is_legal)
}

/// Any number other than 0 acknowledges a conditional write.
fn is_same_outcome(damaged: &[Value], original: &[Value]) -> bool {
    let is_rejection = |result: &Value| *result == Value::Int(0);
    damaged.iter().map(is_rejection).eq(original.iter().map(is_rejection))
}

fn is_permutation(damaged: &[Value], original: &[Value]) -> bool {
    numbers(damaged) == numbers(original)
}

fn is_same_set(damaged: &[Value], original: &[Value]) -> bool {
    BTreeSet::from_iter(numbers(damaged)) == BTreeSet::from_iter(numbers(original))
}

/// Returns the sorted numbers in `values`, at any depth, without the keys of maps.
fn numbers(values: &[Value]) -> Vec<i64> {
    let numbers_in = |value: &Value| match value {
        Value::List(items) => numbers(items),
        Value::Map(entries) => numbers(&entries.values().cloned().collect::<Vec<_>>()),
        value => value.as_int().into_iter().collect(),
    };
    let mut all_numbers: Vec<i64> = values.iter().flat_map(numbers_in).collect();
    all_numbers.sort_unstable();
    all_numbers
}

fn damage_value(rng: &mut Random, value: &mut Value) {
    *value = match &*value {
        Value::Int(number) => Value::Int(if rng.below(2) == 0 { number + 1 } else { number - 1 }),
        Value::Text(text) => Value::text(format!("{text}z")),
        Value::List(items) => {
            let mut items = items.to_vec();
            rng.damage(&mut items, damage_value);
            Value::list(items)
        }
        Value::Map(entries) => {
            let mut entries: Vec<(Value, Value)> = entries.iter().map(|(k, v)| (k.clone(), v.clone())).collect();
            rng.damage(&mut entries, |rng, (_, value)| damage_value(rng, value));
            Value::map(entries)
        }
        other => other.clone(),
    };
}

/// Returns the history of `operations`, and the positions of the results that follow an arrow.
fn build_history(operations: &str) -> (History, Vec<usize>) {
    let to_line = |index: usize, kind: &str, f: &str, value: &str| {
        let (key, value) = value.split_once('=').unwrap_or(("nil", value));
        format!("{{:index {index} :process 0 :type :{kind} :f :{f} :key {key} :value {value}}}")
    };
    let mut lines = Vec::new();
    let mut result_positions = Vec::new();
    for operation in operations.split("; ") {
        let (request, result) = operation.split_once(" -> ").map_or((operation, None), |(a, b)| (a, Some(b)));
        let (f, argument) = request.split_once(' ').unwrap_or((request, "nil"));
        lines.push(to_line(lines.len(), "invoke", f, argument));
        result_positions.extend(result.map(|_| lines.len()));
        lines.push(to_line(lines.len(), "ok", f, result.unwrap_or(argument)));
    }

    let records = Records::parse(lines.join("\n").as_bytes(), None, Limits::default()).expect("the lines are EDN");
    (Imported::literal(&records).expect("the lines are events").history, result_positions)
}

/// Returns the verdict for the history after a round trip through a file, or `None` if the file is malformed.
fn verdict(model: &str, history: &History) -> Option<Verdict> {
    let mut text = Vec::new();
    formats::write(Format::Edn, history, &mut text).expect("a vector accepts all bytes");
    let imported = formats::read(&text[..], None).ok().filter(|imported| imported.find_defect(true).is_none())?;
    // A result that is no longer an acknowledgment makes the outcome unknown, and the file says less than before.
    if imported.history.events().any(|event| event.kind == Kind::Info) {
        return None;
    }
    Some(judge(model, None, &imported.history, Options::default()).expect("the model exists").verdict)
}

#[test]
fn a_damaged_result_passes_only_if_it_is_legal() {
    let mut mistakes = Vec::new();
    for (models, operations, is_legal) in CASES {
        let (valid_history, positions) = build_history(operations);
        let results = |history: &History| -> Vec<Value> {
            positions.iter().map(|position| history.event(*position).value.clone()).collect()
        };
        let damaged_history = |seed| {
            let mut rng = Random(seed);
            let mut history = valid_history.clone();
            let [position, other_position] = [(); 2].map(|()| positions[rng.below(positions.len())]);
            let mut value = history.event(position).value.clone();
            if position != other_position && rng.below(3) == 0 {
                history.set_value(other_position, &value);
                value = valid_history.event(other_position).value.clone();
            } else {
                damage_value(&mut rng, &mut value);
            }
            history.set_value(position, &value);
            history
        };

        for model in *models {
            let damaged_histories = (0..DAMAGED_COUNT).map(damaged_history);
            let is_wrong = |history: &History| match verdict(model, history) {
                Some(Verdict::VALID) => !is_legal(&results(history), &results(&valid_history)),
                Some(Verdict::Invalid(_)) => is_legal(&results(history), &results(&valid_history)),
                _ => *history == valid_history,
            };
            let mistake = std::iter::once(valid_history.clone()).chain(damaged_histories).find(is_wrong);
            mistakes.extend(mistake.map(|history| {
                format!("{model}: {operations}: {}: {:?}", Value::list(results(&history)), verdict(model, &history))
            }));
        }
    }
    assert!(mistakes.is_empty(), "{}", mistakes.join("\n"));
}
