use std::fmt::Write;

use super::find;
use crate::data::{Data, DataType};
use crate::history::notation::parse_history;
use crate::history::random::{SplitMix, history_count};
use crate::registers::convergence::Convergence;
use crate::registers::eventual::Eventual;
use crate::registers::sequential::Sequential;
use crate::registers::timeline::Timeline;
use crate::{Checker, History, Operation, Outcome, Value, double_claims, linearizable, stale_reads};

/// Builds operations that do not overlap, each at a node of its own. The final reads follow the `|`, and `?` marks an
/// unknown outcome.
fn sequential(operations: &str) -> (History, u64) {
    let mut lines = String::new();
    for (process, text) in operations.split([',', '|']).map(str::trim).enumerate() {
        let kind = if text.ends_with('?') { "info" } else { "ok" };
        let text = text.trim_end_matches('?');
        writeln!(lines, "{process}@n{process} invoke {text}\n{process}@n{process} {kind} {text}").unwrap();
    }
    (parse_history(&lines), 2 * operations.split('|').next().unwrap().split(',').count() as u64)
}

#[test]
fn each_kind_of_write_is_lost_only_if_every_final_read_misses_it() {
    use DataType::{Counter, List, Register, Set};

    // The lost, unreplicated, checked and hidden writes.
    for (kind, operations, expected) in [
        (Register, "write 1, write 2, write 3 | read 3, read 3", [0, 0, 1, 2]),
        (Register, "write 1, write 2, write 3 | read 1, read 3", [0, 2, 3, 0]),
        (Register, "write 1, write 2, write 3 | read 1, read nil", [2, 1, 3, 0]),
        (Register, "write 1?, write 2 | read 1", [0, 0, 0, 1]),
        (Register, "write 1?, read 1, write 2 | read 1", [1, 0, 1, 0]),
        (Register, "create 1, write 2, create 1 | read 1", [1, 0, 2, 0]),
        (Register, "create 1, write 2, create 1 | read 2", [0, 0, 1, 1]),
        (Register, "create 1, write 2, delete, create 1 | read 1", [0, 0, 1, 3]),
        (Register, "claim 1, claim 2 | read 2", [1, 0, 2, 0]),
        (Register, "claim 1, delete | read 1", [1, 0, 2, 0]),
        (Register, "write 1, write 2, cas [1 3] | read 3", [1, 0, 2, 1]),
        (Register, "write 1, read nil", [0, 0, 0, 0]),
        (Counter, "add, add, add | read 2, read 3", [0, 1, 3, 0]),
        (Counter, "add, add, add | read 1, read 2", [1, 1, 3, 0]),
        (Counter, "add 5, add -2? | read 3", [0, 0, 1, 0]),
        (Counter, "add 8, add -3 | read 8", [1, 0, 2, 0]),
        (Counter, "add 8, add -3, add -1 | read 4, read 5", [0, 1, 3, 0]),
        (Counter, "add 8, add -3, add 3? | read 8", [0, 0, 2, 0]),
        (Counter, "add, add -3 | read 101", [0, 0, 0, 2]),
        (Register, "txn [[w x 1] [w y 2]] | txn [[r x 1] [r y nil]]", [1, 0, 2, 0]),
        (Counter, "create 7, increment, write 8 | read 1", [0, 0, 1, 0]),
        (Set, "add 1, add 2, add 3, add 4? | read [1], read [1 2]", [1, 1, 3, 0]),
        (List, "txn [[append x 1] [append y 2]] | txn [[r x [1]] [r y nil]]", [1, 0, 2, 0]),
    ] {
        let (history, settled_from) = sequential(operations);
        let losses = find(&Data::new(kind, &history.operations().unwrap(), settled_from));
        let counts = [losses.lost.len() as u64, losses.unreplicated.len() as u64, losses.checked, losses.hidden];
        assert_eq!(counts, expected, "{operations}");
    }
}

#[test]
fn only_a_write_that_came_later_is_blamed_for_replacing_the_lost_one() {
    for (operations, expected) in [
        ("create 1, write 2 | read 1", "from the earlier write #0"),
        ("write 1, cas [1 2], write 3 | read 2", "from the earlier write #2"),
        ("claim 1, claim 2 | read 2", "from the claim #2, but a claim must not replace a value"),
        ("write 1, write 2, cas [1 3] | read 3", "from the compare-and-set #4, which did not build on it"),
    ] {
        let (history, settled_from) = sequential(operations);
        let operations = history.operations().unwrap();
        let data = Data::new(DataType::Register, &operations, settled_from);
        let summary = find(&data).lost[0].to_evidence(&data).summary;
        assert!(summary.contains(expected), "{summary}");
    }
}

#[test]
fn stale_reads_and_double_claims_need_an_order_that_nothing_excuses() {
    for (kind, operations, expected) in [
        (DataType::Register, "write 1, write 2?, read 1, read 1", [0, 0]),
        (DataType::Register, "write 1, write 2?, read 2, read 1", [1, 0]),
        (DataType::Register, "claim 1, read nil, delete, read 1", [2, 0]),
        (DataType::Register, "claim 1, delete?, claim 2", [0, 0]),
        (DataType::Register, "claim 1, delete, claim 2, claim 3", [0, 1]),
        (DataType::Counter, "add, add?, read 1, read 0", [1, 0]),
    ] {
        let (history, settled_from) = sequential(operations);
        let data = Data::new(kind, &history.operations().unwrap(), settled_from);
        let counts = [stale_reads::find(&data).stale.len(), double_claims::find(&data).aliases.len()];
        assert_eq!(counts, expected, "{operations}");
    }
}

/// Returns the value that a write leaves in a register that holds `state`, or `None` if the write is refused.
fn apply(f: &str, argument: &Value, state: &Value) -> Option<Value> {
    match (f, argument.as_list()) {
        ("cas", Some([old, new])) => (old == state).then(|| new.clone()),
        ("claim", _) => state.is_nil().then(|| argument.clone()),
        ("create", _) => (state.is_nil() || state == argument).then(|| argument.clone()),
        ("delete", _) => (!state.is_nil()).then_some(Value::Nil),
        _ => Some(argument.clone()),
    }
}

/// Runs overlapping requests on one register, followed by two final reads. A write that times out can take effect at any
/// later time. A faulty register sometimes returns to an earlier state.
fn simulate(seed: u64, functions: &[&'static str], is_faulty: bool) -> (History, u64) {
    let mut rng = SplitMix(seed);
    let request_count = 2 + rng.below(5);
    let repeats_values = rng.below(3) == 0;

    // Each request has three steps: the invocation, the effect and the completion.
    let mut steps = Vec::new();
    let mut requests = Vec::new();
    for id in 0..request_count + 2 {
        let is_final = id >= request_count;
        let f = if is_final { "read" } else { functions[rng.index(functions.len())] };
        let mut value = || Value::Int(if repeats_values { rng.below(2) } else { id }.cast_signed());
        let argument = match f {
            "read" | "delete" => Value::Nil,
            "create" => Value::Int(0),
            "cas" => Value::list([Value::Int((id / 2).cast_signed()), value()]),
            _ => value(),
        };

        let times_out = f != "read" && rng.below(4) == 0;
        let start = if is_final { 100 + 50 * (id - request_count) } else { rng.below(50) };
        let effect = start + rng.below(if times_out { 200 } else { 8 });
        let end = if times_out { start } else { effect } + rng.below(8);
        steps.extend([(start, 0, requests.len()), (effect, 1, requests.len()), (end, 2, requests.len())]);
        requests.push((f, argument.to_string(), argument, times_out));
    }
    steps.sort_unstable();

    let mut states = vec![Value::Nil];
    let mut lines = String::new();
    for (_, step, id) in steps {
        let (f, text, argument, times_out) = &mut requests[id];
        if step != 1 {
            let kind = ["invoke", "", if *times_out { "info" } else { "ok" }][step];
            writeln!(lines, "{id}@n{} {kind} {f} {}", id % 2, text.replace(',', "")).unwrap();
            continue;
        }

        if is_faulty && rng.below(4) == 0 {
            states.push(states[rng.index(states.len())].clone());
        }
        let state = states.last().unwrap();
        match apply(f, argument, state) {
            _ if *f == "read" => *text = state.to_string(),
            Some(next) => states.push(next),
            None => *text = format!("{{refused {state}}}"),
        }
    }
    (parse_history(&lines), 2 * request_count)
}

/// Tries every order of every subset of `writes`.
fn can_reach(state: &Value, goal: &Value, writes: &[Operation<'_>]) -> bool {
    state == goal
        || (0..writes.len()).any(|position| {
            let mut rest = writes.to_vec();
            let write = rest.remove(position);
            apply(write.f(), write.argument(), state).is_some_and(|next| can_reach(&next, goal, &rest))
        })
}

/// Returns the lost writes and the stale reads according to their definitions.
fn brute_force(operations: &[Operation<'_>]) -> [Vec<u64>; 2] {
    let result = |operation: &Operation<'_>| operation.completion().unwrap().value.clone();
    let written = |write: &Operation<'_>| {
        let argument = write.argument();
        argument.as_list().map_or(argument, |pair| &pair[1]).clone()
    };
    let is_ok = |operation: &Operation<'_>| operation.outcome() != Outcome::Info;
    let (reads, mut writes): (Vec<Operation<'_>>, Vec<_>) = operations.iter().partition(|read| read.f() == "read");
    writes.retain(|write| !is_ok(write) || result(write).as_refused().is_none());
    let (early_reads, final_reads) = reads.split_at(reads.len() - 2);

    let precedes = |write: &Operation<'_>, later: &Operation<'_>| {
        let ended = |operation: &Operation<'_>| is_ok(operation) && operation.completed_at() < Some(later.invoked_at());
        let value = written(write);
        let is_unique = !value.is_nil() && writes.iter().filter(|other| written(other) == value).count() == 1;
        ended(write) || is_unique && reads.iter().any(|read| ended(read) && result(read) == value)
    };
    let is_lost = |write: &&Operation<'_>| {
        let mut others = writes.clone();
        others.retain(|other| other.index() != write.index() && !precedes(other, write));
        is_ok(write) && !final_reads.iter().any(|read| can_reach(&written(write), &result(read), &others))
    };
    let is_stale = |read: &&Operation<'_>| {
        let mut sources = writes.clone();
        sources.retain(|source| written(source) == result(read) && Some(source.invoked_at()) < read.completed_at());
        writes.iter().any(|newer| precedes(newer, read) && sources.iter().all(|source| precedes(source, newer)))
    };

    [
        writes.iter().filter(is_lost).map(Operation::index).collect(),
        early_reads.iter().filter(is_stale).map(Operation::index).collect(),
    ]
}

#[test]
fn agrees_with_brute_force() {
    let mut counts = [0, 0];
    for seed in 0..history_count() {
        let (history, settled_from) = simulate(seed, &["read", "write", "write", "cas", "claim", "delete"], true);
        let operations = history.operations().unwrap();
        let data = Data::new(DataType::Register, &operations, settled_from);

        let lost: Vec<u64> = find(&data).lost.iter().map(|loss| loss.write.index()).collect();
        let stale: Vec<u64> = stale_reads::find(&data).stale.iter().map(Operation::index).collect();
        counts[0] += u64::from(!lost.is_empty());
        counts[1] += u64::from(!stale.is_empty());
        assert_eq!([lost, stale], brute_force(&operations), "seed {seed}: {history:?}");
    }
    assert!(counts.iter().all(|count| *count > history_count() / 100), "{counts:?}");
}

#[test]
fn a_linearizable_history_passes_every_weaker_model() {
    for seed in 0..history_count() {
        let (history, settled_from) = simulate(seed, &["read", "write", "cas", "claim", "create", "delete"], false);
        let checkers: [&dyn Checker; 5] = [
            &linearizable::cas_register(),
            &Sequential::default(),
            &Convergence::default(),
            &Timeline { settled_from },
            &Eventual { settled_from, ..Eventual::default() },
        ];
        for checker in checkers {
            let verdict = checker.check(&history);
            assert!(!verdict.is_invalid(), "{}, seed {seed}: {verdict:?} {history:?}", checker.name());
        }

        let data = Data::new(DataType::Register, &history.operations().unwrap(), settled_from);
        let losses = find(&data);
        assert!(losses.lost.is_empty() && losses.unreplicated.is_empty(), "seed {seed}: {losses:?}");
        assert!(stale_reads::find(&data).stale.is_empty(), "seed {seed}");
        assert!(double_claims::find(&data).aliases.is_empty(), "seed {seed}");
    }
}
