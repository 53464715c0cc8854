//! Compares the checker for predicate transactions with a brute-force search over serial orders. The small histories
//! come from a store that serves stale states.

use std::collections::BTreeMap;

use super::definitions_oracle_tests::permutations;
use crate::history::random::{self, SplitMix};
use crate::judge;
use crate::linearizable::Options;
use crate::{Actor, Event, History, Kind, Value, Verdict};

type State = BTreeMap<i64, i64>;

#[derive(Clone, Copy, Debug)]
enum Step {
    Read(i64),
    /// Reads all keys whose value has this remainder modulo 2, or all keys for `None`.
    PredicateRead(Option<i64>),
    Write(i64, i64),
    Delete(i64),
}

/// The initial contents of the store.
const INITIAL_ROWS: [(i64, i64); 2] = [(0, 10), (1, 11)];

impl Step {
    /// Applies the step to `state`, and returns its request and its response.
    fn run(self, state: &mut State) -> [Value; 2] {
        let make_step = |f: &str, key: Value, value: Value| Value::list([Value::text(f), key, value]);
        let rows_to_value =
            |rows: State| Value::map(rows.into_iter().map(|(key, value)| (Value::Int(key), Value::Int(value))));
        match self {
            Step::Read(key) => {
                let current = state.get(&key).map_or(Value::Nil, |value| Value::Int(*value));
                [Value::Nil, current].map(|value| make_step("r", Value::Int(key), value))
            }
            Step::PredicateRead(remainder) => {
                let is_match = |value: &i64| remainder.is_none_or(|remainder| value % 2 == remainder);
                let rows = state.iter().filter(|(_, value)| is_match(value)).map(|(key, value)| (*key, *value));
                let predicate = remainder.map_or(Value::text("true"), |remainder| {
                    Value::list([Value::text("mod"), Value::Int(2), Value::Int(remainder)])
                });
                [Value::Nil, rows_to_value(rows.collect())].map(|value| make_step("rp", predicate.clone(), value))
            }
            Step::Write(key, value) => {
                let f = if state.insert(key, value).is_some() { "w" } else { "insert" };
                [(); 2].map(|()| make_step(f, Value::Int(key), Value::Int(value)))
            }
            Step::Delete(key) => {
                state.remove(&key);
                [(); 2].map(|()| Value::list([Value::text("delete"), Value::Int(key)]))
            }
        }
    }
}

fn run_steps(steps: &[Step], state: &mut State) -> [Value; 2] {
    let requests_and_responses: Vec<[Value; 2]> = steps.iter().map(|step| step.run(state)).collect();
    [0, 1].map(|phase| Value::list(requests_and_responses.iter().map(|step| step[phase].clone())))
}

/// Generates transactions that together modify each key at most once.
fn generate_txns(rng: &mut SplitMix) -> Vec<Vec<Step>> {
    let mut random_below = |n: i64| i64::try_from(rng.below(n.cast_unsigned())).unwrap();
    let mut txns = vec![Vec::new(); usize::try_from(2 + random_below(2)).unwrap()];
    for key in 0..4 {
        let writer = usize::try_from(random_below(4)).unwrap();
        let step =
            if key < 2 && random_below(2) == 0 { Step::Delete(key) } else { Step::Write(key, 20 + random_below(4)) };
        txns.get_mut(writer).into_iter().for_each(|txn: &mut Vec<Step>| txn.push(step));
    }
    for txn in &mut txns {
        for _ in 0..=random_below(2) {
            let step = if random_below(3) == 0 {
                Step::Read(random_below(4))
            } else {
                Step::PredicateRead([None, Some(0), Some(1)][usize::try_from(random_below(3)).unwrap()])
            };
            let position = usize::try_from(random_below(i64::try_from(txn.len()).unwrap() + 1)).unwrap();
            txn.insert(position, step);
        }
    }
    txns
}

#[test]
fn serializability_matches_brute_force() {
    let (mut verdict_counts, mut undecided_count) = ([0_u64; 2], 0_u64);
    for seed in 0..random::history_count() / 4 {
        let rng = &mut SplitMix(seed);
        let txns = generate_txns(rng);
        // Each transaction sees the writes of a random subset of the earlier transactions.
        let requests_and_responses: Vec<[Value; 2]> = (0..txns.len())
            .map(|txn| {
                let mut state = State::from(INITIAL_ROWS);
                for earlier_txn in txns[..txn].iter().filter(|_| rng.below(2) == 0) {
                    run_steps(earlier_txn, &mut state);
                }
                run_steps(&txns[txn], &mut state)
            })
            .collect();
        let txn_ids: Vec<usize> = (0..txns.len()).collect();
        let is_serializable = permutations(&txn_ids).iter().any(|order| {
            let mut state = State::from(INITIAL_ROWS);
            order.iter().all(|txn| run_steps(&txns[*txn], &mut state)[1] == requests_and_responses[*txn][1])
        });

        let initial = Value::map(INITIAL_ROWS.map(|(key, value)| (Value::Int(key), Value::Int(value))));
        let mut events = vec![(9, Kind::Invoke, "init", initial.clone()), (9, Kind::Ok, "init", initial)];
        for (phase, kind) in [Kind::Invoke, Kind::Ok].into_iter().enumerate() {
            events.extend(
                (0..)
                    .zip(&requests_and_responses)
                    .map(|(process, request_and_response)| (process, kind, "txn", request_and_response[phase].clone())),
            );
        }
        let mut history = History::default();
        for (index, (process, kind, f, value)) in (0..).zip(&events) {
            history.push(Event { index, value, ..Event::new(Actor::Process(*process), *kind, f) });
        }
        let verdict = judge::judge("rw-register/serializable", None, &history, Options::default()).unwrap().verdict;
        if matches!(verdict, Verdict::Unknown(_)) {
            undecided_count += 1;
            continue;
        }
        assert_eq!(
            verdict.is_invalid(),
            !is_serializable,
            "seed {seed}: {txns:?}\n{requests_and_responses:#?}\n{verdict:#?}"
        );
        verdict_counts[usize::from(is_serializable)] += 1;
    }
    println!("(violated, satisfied): {verdict_counts:?}, undecided: {undecided_count}");
    assert!(
        random::history_count() < 20_000 || verdict_counts.iter().all(|count| *count > undecided_count),
        "{verdict_counts:?}, {undecided_count}"
    );
}
