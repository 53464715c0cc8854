//! Compares the near-linear stack engine with brute force on difficult histories. Every value is pushed once and nearly
//! every value is popped, so only the order or an empty pop can be wrong.

use super::random_models_tests::has_legal_order;
use super::{Decision, unique_stack};
use crate::Value;
use crate::history::random::{self, SplitMix};
use crate::models::Specification;
use crate::models::stack::{Stack, StackOp, StackRet, StackSpec};
use crate::models::{Call, PENDING};

type StackCall = Call<StackOp, StackRet>;

/// Generates pushes and pops of up to five values within a short time range, plus up to two pops that found the stack
/// empty.
fn generate_calls(rng: &mut SplitMix) -> Vec<StackCall> {
    let (time_range, max_duration) = (2 + rng.below(20), 1 + rng.below(8));
    let mut calls = Vec::new();
    let mut push_call = |start: u64, duration: u64, op: StackOp, response: Option<StackRet>| {
        let ret = if response.is_some() { start + duration } else { PENDING };
        calls.push(Call { index: 0, process: 0, call: start, ret, op, ret_value: response });
    };
    let lose_responses = rng.below(2) == 0;
    for value in (0..2 + rng.below(4)).map(|value| Value::Int(value.cast_signed())) {
        let [time_a, time_b] = [rng.below(time_range), rng.below(time_range)];
        let is_response_lost = |rng: &mut SplitMix| lose_responses && rng.below(8) == 0;
        let push_response = (!is_response_lost(rng)).then_some(StackRet::Done);
        push_call(time_a.min(time_b), rng.below(max_duration), StackOp::Push(value.clone()), push_response);
        let pop_response = (!is_response_lost(rng)).then_some(StackRet::Value(value));
        if pop_response.is_some() || rng.below(4) == 0 {
            push_call(time_a.max(time_b), rng.below(max_duration), StackOp::Pop, pop_response);
        }
    }
    for _ in 0..rng.below(3) {
        push_call(rng.below(time_range), rng.below(max_duration), StackOp::Pop, Some(StackRet::Empty));
    }
    calls.sort_by_key(|call| call.call);
    calls
}

#[test]
fn the_stack_engine_agrees_with_brute_force() {
    let initial: Stack = StackSpec.initial();
    let (mut valid_count, mut out_of_order_count, mut long_cycle_count, mut not_empty_count, mut undecided_count) =
        (0, 0, 0, 0, 0);
    for seed in 0..random::history_count() {
        let calls = generate_calls(&mut SplitMix(seed));
        let is_valid = has_legal_order(&initial, &calls, 0);
        match unique_stack::decide(&calls) {
            Some(Decision::Linearizable) => assert!(is_valid, "seed {seed}: {calls:#?}"),
            Some(Decision::Not { why: anomaly, calls: counterexample_positions }) => {
                let counterexample_calls: Vec<StackCall> =
                    counterexample_positions.iter().map(|&index| calls[index].clone()).collect();
                assert!(
                    !is_valid && !has_legal_order(&initial, &counterexample_calls, 0),
                    "seed {seed}: {counterexample_calls:#?} of {calls:#?}"
                );
                out_of_order_count += u64::from(anomaly == "out-of-order");
                long_cycle_count += u64::from(anomaly == "out-of-order" && counterexample_calls.len() > 4);
                not_empty_count += u64::from(anomaly == "not-empty");
            }
            None => undecided_count += 1,
        }
        valid_count += u64::from(is_valid);
    }
    println!(
        "{valid_count} legal, {out_of_order_count} crossed ({long_cycle_count} with more than two values), {not_empty_count} not empty, {undecided_count} \
         undecided"
    );
    let min_count = random::history_count() / 200;
    assert!(
        random::history_count() < 20_000
            || [valid_count, out_of_order_count, long_cycle_count, not_empty_count]
                .iter()
                .all(|&count| count >= min_count)
    );
    assert!(undecided_count < random::history_count() / 4);
}
