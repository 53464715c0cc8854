//! Transactions with predicates against every serial order, on small histories of a store that shows old states.

use std::collections::BTreeMap;

use super::definitions_oracle_tests::orders;
use crate::history::random::{self, SplitMix};
use crate::judge;
use crate::models::Options;
use crate::{Actor, Event, History, Kind, Value, Verdict};

type State = BTreeMap<i64, i64>;

#[derive(Clone, Copy, Debug)]
enum Step {
    Read(i64),
    /// Shows all keys whose value has this remainder by two, or all.
    Matching(Option<i64>),
    Write(i64, i64),
    Delete(i64),
}

/// The keys 0 and 1 are there at first.
const INITIAL: [(i64, i64); 2] = [(0, 10), (1, 11)];

impl Step {
    /// Takes the step; returns what is asked and what is answered.
    fn run(self, state: &mut State) -> [Value; 2] {
        let item = |f: &str, key: Value, value: Value| Value::list([Value::text(f), key, value]);
        let map = |shown: State| Value::map(shown.into_iter().map(|(key, value)| (Value::Int(key), Value::Int(value))));
        match self {
            Step::Read(key) => {
                let seen = state.get(&key).map_or(Value::Nil, |value| Value::Int(*value));
                [Value::Nil, seen].map(|value| item("r", Value::Int(key), value))
            }
            Step::Matching(remainder) => {
                let is_shown = |value: &i64| remainder.is_none_or(|remainder| value % 2 == remainder);
                let shown = state.iter().filter(|(_, value)| is_shown(value)).map(|(key, value)| (*key, *value));
                let predicate = remainder.map_or(Value::text("true"), |remainder| {
                    Value::list([Value::text("mod"), Value::Int(2), Value::Int(remainder)])
                });
                [Value::Nil, map(shown.collect())].map(|value| item("rp", predicate.clone(), value))
            }
            Step::Write(key, value) => {
                let f = if state.insert(key, value).is_some() { "w" } else { "insert" };
                [(); 2].map(|()| item(f, Value::Int(key), Value::Int(value)))
            }
            Step::Delete(key) => {
                state.remove(&key);
                [(); 2].map(|()| Value::list([Value::text("delete"), Value::Int(key)]))
            }
        }
    }
}

fn run(steps: &[Step], state: &mut State) -> [Value; 2] {
    let ends: Vec<[Value; 2]> = steps.iter().map(|step| step.run(state)).collect();
    [0, 1].map(|end| Value::list(ends.iter().map(|step| step[end].clone())))
}

/// Transactions that change each key once at most.
fn draw(random: &mut SplitMix) -> Vec<Vec<Step>> {
    let mut below = |n: i64| i64::try_from(random.below(n.cast_unsigned())).unwrap();
    let mut txns = vec![Vec::new(); usize::try_from(2 + below(2)).unwrap()];
    for key in 0..4 {
        let writer = usize::try_from(below(4)).unwrap();
        let step = if key < 2 && below(2) == 0 { Step::Delete(key) } else { Step::Write(key, 20 + below(4)) };
        txns.get_mut(writer).into_iter().for_each(|txn: &mut Vec<Step>| txn.push(step));
    }
    for txn in &mut txns {
        for _ in 0..=below(2) {
            let step = if below(3) == 0 {
                Step::Read(below(4))
            } else {
                Step::Matching([None, Some(0), Some(1)][usize::try_from(below(3)).unwrap()])
            };
            let at = usize::try_from(below(i64::try_from(txn.len()).unwrap() + 1)).unwrap();
            txn.insert(at, step);
        }
    }
    txns
}

#[test]
fn serializable_is_what_some_serial_order_explains() {
    let (mut counts, mut open) = ([0_u64; 2], 0_u64);
    for seed in 0..random::histories() / 4 {
        let random = &mut SplitMix(seed);
        let txns = draw(random);
        // each sees what some of those before it wrote
        let ends: Vec<[Value; 2]> = (0..txns.len())
            .map(|txn| {
                let mut state = State::from(INITIAL);
                for before in txns[..txn].iter().filter(|_| random.below(2) == 0) {
                    run(before, &mut state);
                }
                run(&txns[txn], &mut state)
            })
            .collect();
        let all: Vec<usize> = (0..txns.len()).collect();
        let truth = orders(&all).iter().any(|order| {
            let mut state = State::from(INITIAL);
            order.iter().all(|txn| run(&txns[*txn], &mut state)[1] == ends[*txn][1])
        });

        let initial = Value::map(INITIAL.map(|(key, value)| (Value::Int(key), Value::Int(value))));
        let mut events = vec![(9, Kind::Invoke, "init", initial.clone()), (9, Kind::Ok, "init", initial)];
        for (end, kind) in [Kind::Invoke, Kind::Ok].into_iter().enumerate() {
            events.extend((0..).zip(&ends).map(|(process, ends)| (process, kind, "txn", ends[end].clone())));
        }
        let event = |(index, (process, kind, f, value)): (u64, (u64, Kind, &str, Value))| Event {
            index,
            time: std::time::Duration::ZERO,
            process: Actor::Process(process),
            node: None,
            kind,
            f: f.into(),
            key: Value::Nil,
            value,
            error: None,
        };
        let history = History { events: (0..).zip(events).map(event).collect() };
        let verdict = judge::judge("rw-register/serializable", None, &history, Options::default()).unwrap().verdict;
        if matches!(verdict, Verdict::Unknown(_)) {
            open += 1;
            continue;
        }
        assert_eq!(verdict.is_invalid(), !truth, "seed {seed}: {txns:?}\n{ends:#?}\n{verdict:#?}");
        counts[usize::from(truth)] += 1;
    }
    println!("(violated, satisfied): {counts:?}, undecided: {open}");
    assert!(random::histories() < 20_000 || counts.iter().all(|count| *count > open), "{counts:?}, {open}");
}
