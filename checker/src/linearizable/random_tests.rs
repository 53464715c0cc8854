//! Compares all engines with brute force on small random register histories. The histories include equal timestamps,
//! pending writes, compare-and-set operations and refusals. `NETSPLIT_RANDOM_HISTORIES` sets the number of histories.

use std::time::Duration;

use super::general::{self, SearchResult};
use super::linear_pass::{self, Violation};
use super::near_linear::{self, NO_RETURN, NONE, Step, ZoneResult};
#[cfg(feature = "porcupine")]
use super::porcupine;
use super::ties;
use crate::Value;
use crate::history::random::{self, SplitMix};
use crate::limits::{Budget, Limits};
use crate::models::register::{Register, RegisterOp, RegisterRet, RegisterSpec};
use crate::models::{Call, PENDING};
use crate::models::{Model, Specification};

type RegisterCall = Call<RegisterOp, RegisterRet>;

/// Generates up to seven calls within a short time range. In half of the histories every written value is unique, which
/// the returned flag reports.
fn random_calls(seed: u64) -> (Vec<RegisterCall>, bool) {
    let mut rng = SplitMix(seed);
    let has_unique_values = rng.below(2) == 0;
    let time_range = 3 + rng.below(12);
    let max_value = 1 + i64::try_from(rng.below(4)).unwrap();
    let with_cas = rng.below(2) == 0;
    let mut last_unique_value = 0;
    let mut calls: Vec<RegisterCall> = (0..=rng.below(7))
        .map(|process| {
            let call = 1 + rng.below(time_range);
            let random_value =
                |rng: &mut SplitMix| Value::Int(rng.below(u64::try_from(max_value).unwrap() + 1).cast_signed());
            let written_value = if has_unique_values {
                last_unique_value += 1;
                Value::Int(last_unique_value)
            } else {
                random_value(&mut rng)
            };
            let kind = rng.below(if with_cas { 8 } else { 5 });
            let (op, ret_value) = match kind {
                0..3 => (RegisterOp::Read, RegisterRet::Value(random_value(&mut rng))),
                3..5 => (RegisterOp::Write(written_value), RegisterRet::Done),
                5 => (
                    RegisterOp::Cas(random_value(&mut rng), written_value),
                    RegisterRet::Refused(random_value(&mut rng)),
                ),
                _ => (RegisterOp::Cas(random_value(&mut rng), written_value), RegisterRet::Done),
            };
            let is_pending = rng.below(5) == 0 && op != RegisterOp::Read;
            let ret = if is_pending { PENDING } else { call + rng.below(time_range) };
            let ret_value = (!is_pending).then_some(ret_value);
            Call { index: 0, process, call, ret, op, ret_value }
        })
        .collect();
    calls.sort_by_key(|call| call.call);
    for (index, call) in (0..).zip(&mut calls) {
        call.index = index;
    }
    (calls, has_unique_values)
}

/// Returns whether any order of `calls` is legal, by trying every order. `linearized_mask` is a bit set of the calls
/// already linearized.
fn has_legal_order(state: &Register, calls: &[RegisterCall], linearized_mask: u32) -> bool {
    let is_remaining = |i: usize| linearized_mask >> i & 1 == 0;
    let is_required = |i: &usize| is_remaining(*i) && !calls[*i].is_pending();
    let Some(earliest_return_time) = (0..calls.len()).filter(is_required).map(|i| calls[i].ret).min() else {
        return true;
    };
    let waits_for_own_call = |i: usize| (0..i).any(|j| is_required(&j) && calls[j].process == calls[i].process);
    let is_next = |i: &usize| is_remaining(*i) && calls[*i].call <= earliest_return_time && !waits_for_own_call(*i);
    (0..calls.len()).filter(is_next).any(|i| {
        let next_state = state.step(&calls[i].op, calls[i].ret_value.as_ref());
        next_state.is_some_and(|next_state| has_legal_order(&next_state, calls, linearized_mask | 1 << i))
    })
}

fn check_with_zones(spec: &RegisterSpec, calls: &[RegisterCall]) -> Option<bool> {
    let value_id = |value: &Value| u32::try_from(value.as_int().unwrap()).unwrap();
    let to_step = |call: &RegisterCall| {
        let access = spec.register_step(&call.op, call.ret_value.as_ref())?;
        let [observed_id, written_id] = [access.from, access.to].map(|value| value.map_or(NONE, value_id));
        let time = |time: u64| u32::try_from(time).unwrap_or(NO_RETURN);
        Some(Step { invoked_at: time(call.call), returned_at: time(call.ret), observed_id, written_id })
    };
    let steps: Vec<Step> = calls.iter().map(to_step).collect::<Option<_>>()?;
    match near_linear::decide(&steps, &ties::among(calls), 10) {
        ZoneResult::Linearizable => Some(true),
        ZoneResult::NotLinearizable(..) => Some(false),
        ZoneResult::NotUnique => None,
    }
}

#[test]
fn the_linear_pass_accuses_only_invalid_histories() {
    let initial = Register(Value::Int(0));
    let mut counts = [0; 2];
    for seed in 0..random::history_count() {
        let (mut calls, _) = random_calls(seed);
        // Make all times distinct, as in a real history. Calls with equal times stay concurrent.
        for call in &mut calls {
            call.call = 32 * call.call + call.index;
            call.ret = call.ret.saturating_mul(32).saturating_add(16 + call.index);
        }

        let Some(violation) = linear_pass::find(&initial, &calls, u64::MAX) else { continue };
        assert!(!has_legal_order(&initial, &calls, 0), "seed {seed}: {violation:?} in {calls:#?}");
        counts[usize::from(matches!(violation, Violation::StaleRead(_)))] += 1;
    }
    assert!(counts.iter().all(|count| *count >= random::history_count() / 200), "unwritten and stale: {counts:?}");
}

#[test]
fn all_engines_agree_with_brute_force() {
    let history_count = random::history_count();
    let spec = RegisterSpec::new(Value::Int(0));
    let initial = Register(Value::Int(0));
    let budget = Budget::start(Limits { time: Duration::MAX, ..Limits::default() });
    let (mut valid_count, mut invalid_count, mut near_linear_counts) = (0_u64, 0_u64, [0_u64; 2]);
    for seed in 0..history_count {
        let (calls, has_unique_values) = random_calls(seed);
        let is_valid = has_legal_order(&initial, &calls, 0);
        *if is_valid { &mut valid_count } else { &mut invalid_count } += 1;
        let is_skippable = spec.needless(&calls);
        let general_is_valid = match general::search(&initial, &calls, &is_skippable, &budget) {
            SearchResult::Linearizable => true,
            SearchResult::NotLinearizable(_) => false,
            SearchResult::Unknown(cause) => panic!("seed {seed}: {cause}"),
        };
        assert_eq!(general_is_valid, is_valid, "general engine, seed {seed}: {calls:#?}");
        let zone_result = check_with_zones(&spec, &calls);
        assert!(
            zone_result.is_none_or(|zone_result| zone_result == is_valid),
            "near-linear engine, seed {seed}, not {is_valid}: {calls:#?}"
        );
        near_linear_counts[usize::from(is_valid)] += u64::from(zone_result.is_some());
        assert!(
            zone_result.is_some()
                || !has_unique_values
                || calls.iter().any(|call| spec.register_step(&call.op, call.ret_value.as_ref()).is_none())
        );
        // porcupine-rs is slow, so only a sample of the histories is cross-checked.
        #[cfg(feature = "porcupine")]
        if seed % 16 == 0 {
            let porcupine_valid = porcupine::run_porcupine(&initial, &calls, &budget).unwrap();
            assert_eq!(porcupine_valid, is_valid, "porcupine-rs, seed {seed}: {calls:#?}");
        }
    }
    println!(
        "{history_count} histories: {valid_count} legal, {invalid_count} illegal; near-linear decided {near_linear_counts:?} (illegal, legal)"
    );
    assert!(history_count < 1000 || near_linear_counts.iter().all(|&decided| decided > history_count / 20));
}

#[test]
fn the_engines_keep_the_order_of_a_client_whose_calls_have_equal_times() {
    let spec = RegisterSpec::new(Value::Int(0));
    let initial = Register(Value::Int(0));
    let budget = Budget::start(Limits { time: Duration::MAX, ..Limits::default() });
    let mut counts = [0; 2];
    for seed in 0..20 * random::history_count() {
        // A coarse clock merges the times, and a call joins a client if it starts no earlier than that client's last end.
        let (mut calls, _) = random_calls(seed);
        let mut rng = SplitMix(!seed);
        let mut last_ends = [0; 3];
        for call in &mut calls {
            call.call = 1 + call.call / 6;
            call.ret = if call.is_pending() { PENDING } else { 1 + call.ret / 6 };
            let client = rng.index(last_ends.len());
            if last_ends[client] <= call.call {
                call.process = 100 + client as u64;
                last_ends[client] = if call.is_pending() { call.call } else { call.ret };
            }
        }

        let is_valid = has_legal_order(&initial, &calls, 0);
        let result = general::search(&initial, &calls, &spec.needless(&calls), &budget);
        assert_eq!(matches!(result, SearchResult::Linearizable), is_valid, "general engine, seed {seed}: {calls:#?}");
        let Some(zone_result) = check_with_zones(&spec, &calls) else { continue };
        assert_eq!(zone_result, is_valid, "near-linear engine, seed {seed}: {calls:#?}");

        for call in &mut calls {
            call.process = call.index;
        }
        counts[usize::from(is_valid)] += u64::from(is_valid || has_legal_order(&initial, &calls, 0));
    }
    assert!(counts.iter().all(|count| *count >= random::history_count() / 20), "refuted by ties, valid: {counts:?}");
}
