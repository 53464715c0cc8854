//! Compares each model's engines with brute force on small random histories.
//!
//! Each history is generated from a legal order, and most of the histories are then damaged in one place.
//! `NETSPLIT_RANDOM_HISTORIES` sets the total number of histories across all models.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use super::general::{self, SearchResult};
use super::linear_pass::{self, Violation};
#[cfg(feature = "porcupine")]
use super::porcupine;
use super::rejections::{RejectionSpec, Response};
use super::{Decision, decide_without_search};
use crate::Value;
use crate::history::random::{self, SplitMix};
use crate::limits::{Budget, Limits};
use crate::models::counter::{Counter, CounterOp, CounterSpec};
use crate::models::fenced_mutex::{FencedMutexSpec, FencedRet};
use crate::models::kv::{KvOp, KvSpec};
use crate::models::link::LinkSpec;
use crate::models::multi_register::{MicroOp, MultiRegisterSpec};
use crate::models::mutex::{MutexOp, MutexRet, MutexSpec};
use crate::models::queue::{QueueOp, QueueRet, QueueSpec};
use crate::models::reentrant_mutex::ReentrantMutexSpec;
use crate::models::register::{Register, RegisterOp, RegisterRet, RegisterSpec};
use crate::models::set::{SetOp, SetSpec};
use crate::models::stack::{StackOp, StackRet, StackSpec};
use crate::models::{Call, Calls, Model, PENDING, Specification};

type Op<S> = <<S as Specification>::Model as Model>::Op;
type Ret<S> = <<S as Specification>::Model as Model>::Ret;
type GeneratedCalls<S> = Vec<Call<Op<S>, Ret<S>>>;
/// Calls, each with the time at which it takes effect.
type TimedCalls<S> = Vec<(u64, Call<Op<S>, Ret<S>>)>;

/// Generates random histories for one model.
struct Generator<S: Specification> {
    specification: S,
    /// Generates an operation. The second argument is a number that is unique to the call.
    generate_op: fn(&mut SplitMix, i64) -> Op<S>,
    /// Returns the responses that the operation could have in any state.
    possible_responses: fn(&mut SplitMix, &Op<S>) -> Vec<Ret<S>>,
}

fn pick<T: Clone>(rng: &mut SplitMix, items: &[T]) -> T {
    items[usize::try_from(rng.below(items.len() as u64)).unwrap()].clone()
}

impl<S: Specification> Generator<S> {
    /// Generates up to seven calls within a short time range. Each call takes effect at a random point in its interval
    /// and gets a response that is legal there. Most of the histories are then damaged.
    fn generate_calls(&self, rng: &mut SplitMix) -> GeneratedCalls<S> {
        let time_range = 3 + rng.below(12);
        let mut timed_calls: TimedCalls<S> = (0..=rng.below(7))
            .map(|process| {
                let (call, duration) = (1 + rng.below(time_range), rng.below(time_range));
                let op = (self.generate_op)(rng, process.cast_signed());
                let call = Call { index: 0, process, call, ret: call + duration, op, ret_value: None };
                (call.call + rng.below(duration + 1), call)
            })
            .collect();
        timed_calls.sort_by_key(|(point, _)| *point);
        let mut state = self.specification.initial();
        for (_, call) in &mut timed_calls {
            let is_legal = |ret: &Ret<S>| state.step(&call.op, Some(ret)).is_some();
            let legal_responses: Vec<Ret<S>> =
                (self.possible_responses)(rng, &call.op).into_iter().filter(is_legal).collect();
            let is_pending = legal_responses.is_empty() || rng.below(6) == 0;
            call.ret_value = (!legal_responses.is_empty()).then(|| pick(rng, &legal_responses));
            if !is_pending || rng.below(2) == 0 {
                state = state.step(&call.op, call.ret_value.as_ref()).unwrap_or(state);
            }
            if is_pending {
                (call.ret, call.ret_value) = (PENDING, None);
            }
        }
        let mut calls: GeneratedCalls<S> = timed_calls.into_iter().map(|(_, call)| call).collect();
        self.damage(rng, &mut calls);
        calls.retain(|call| !(call.is_pending() && S::Model::is_read(&call.op, None)));
        calls.sort_by_key(|call| call.call);
        for (index, call) in (0..).zip(&mut calls) {
            call.index = index;
        }
        calls
    }

    /// Replaces one response, or drops or repeats one call, or swaps two calls. Sometimes changes nothing.
    fn damage(&self, rng: &mut SplitMix, calls: &mut GeneratedCalls<S>) {
        let completed_indices: Vec<usize> = (0..calls.len()).filter(|&i| calls[i].ret_value.is_some()).collect();
        if completed_indices.is_empty() {
            return;
        }
        let position = pick(rng, &completed_indices);
        let other_position = pick(rng, &completed_indices);
        match rng.below(10) {
            0..5 => {
                let responses = (self.possible_responses)(rng, &calls[position].op);
                calls[position].ret_value = Some(pick(rng, &responses));
            }
            5 => drop(calls.remove(position)),
            6 => calls.push(calls[position].clone()),
            7 => {
                if let Ok([first, second]) = calls.get_disjoint_mut([position, other_position]) {
                    std::mem::swap(&mut first.op, &mut second.op);
                    std::mem::swap(&mut first.ret_value, &mut second.ret_value);
                }
            }
            _ => {}
        }
    }

    /// Asserts that the linear pass accuses only invalid histories, and that an unwritten value is invalid on its own.
    fn check_linear_pass(&self, calls: &Calls<S::Model>, is_valid: bool, seed: u64)
    where
        S::Model: 'static,
    {
        // Make all times distinct, as in a real history. Calls with equal times stay concurrent.
        let mut calls = calls.to_vec();
        for call in &mut calls {
            call.call = 32 * call.call + call.index;
            call.ret = call.ret.saturating_mul(32).saturating_add(16 + call.index);
        }

        let initial = self.specification.initial();
        let Some(violation) = linear_pass::find(&initial, &calls, u64::MAX) else { return };
        assert!(!is_valid, "linear pass, seed {seed}: {violation:?} in {calls:#?}");
        if let Violation::NeverWritten(position) = violation {
            assert!(!has_legal_order(&initial, &calls[position..=position], 0), "seed {seed}: {calls:#?}");
        }
    }

    /// Compares all engines on `history_count` histories. Returns two `[invalid, valid]` pairs: the total counts, and
    /// the counts that a near-linear engine decided.
    fn compare_engines(&self, history_count: u64) -> [[u64; 2]; 2]
    where
        S::Model: 'static,
    {
        let budget = Budget::start(Limits { time: Duration::MAX, ..Limits::default() });
        let initial = self.specification.initial();
        let mut counts = [[0; 2]; 2];
        for seed in 0..history_count {
            let calls = self.generate_calls(&mut SplitMix(seed));
            let is_valid = has_legal_order(&initial, &calls, 0);
            counts[0][usize::from(is_valid)] += 1;
            let is_skippable = self.specification.needless(&calls);
            match general::search(&initial, &calls, &is_skippable, &budget) {
                SearchResult::Linearizable => assert!(is_valid, "general engine, seed {seed}: {calls:#?}"),
                SearchResult::NotLinearizable(_) => assert!(!is_valid, "general engine, seed {seed}: {calls:#?}"),
                SearchResult::Unknown(cause) => panic!("seed {seed}: {cause}"),
            }
            self.check_linear_pass(&calls, is_valid, seed);
            let decision = decide_without_search(&self.specification, &calls);
            counts[1][usize::from(is_valid)] += u64::from(decision.is_some());
            match decision {
                Some(Decision::Linearizable) => assert!(is_valid, "near-linear engine, seed {seed}: {calls:#?}"),
                Some(Decision::Not { calls: counterexample, .. }) => {
                    let counterexample: GeneratedCalls<S> =
                        counterexample.iter().map(|&position| calls[position].clone()).collect();
                    let is_counterexample_invalid = !has_legal_order(&initial, &counterexample, 0);
                    assert!(
                        !is_valid && is_counterexample_invalid,
                        "near-linear engine, seed {seed}: {counterexample:#?} of {calls:#?}"
                    );
                }
                None => {}
            }
            // porcupine-rs is slow, so only a sample of the histories is cross-checked.
            #[cfg(feature = "porcupine")]
            if seed % 64 == 0 {
                let porcupine_valid = porcupine::run_porcupine(&initial, &calls, &budget).unwrap();
                assert_eq!(porcupine_valid, is_valid, "porcupine-rs, seed {seed}: {calls:#?}");
            }
        }
        counts
    }
}

/// Returns whether any order of `calls` is legal, by trying every order. `linearized_mask` is a bit set of the calls
/// already linearized.
pub(super) fn has_legal_order<M: Model>(state: &M, calls: &Calls<M>, linearized_mask: u32) -> bool {
    let is_remaining = |i: usize| linearized_mask >> i & 1 == 0;
    let is_required = |i: &usize| is_remaining(*i) && !calls[*i].is_pending();
    let Some(earliest_return_time) = (0..calls.len()).filter(is_required).map(|i| calls[i].ret).min() else {
        return true;
    };
    (0..calls.len()).filter(|&i| is_remaining(i) && calls[i].call <= earliest_return_time).any(|i| {
        let next_state = state.step(&calls[i].op, calls[i].ret_value.as_ref());
        next_state.is_some_and(|next_state| has_legal_order(&next_state, calls, linearized_mask | 1 << i))
    })
}

/// Returns the number of histories to generate for each model.
fn histories_per_model() -> u64 {
    random::history_count() / 10
}

/// Compares the engines and asserts that both verdicts are common. If `expect_near_linear` is set, also asserts that
/// the near-linear engine often decides.
#[track_caller]
fn assert_engines_agree<S: Specification<Model: 'static>>(generator: &Generator<S>, expect_near_linear: bool) {
    let counts = generator.compare_engines(histories_per_model());
    println!("illegal and legal histories, and how many of each the near-linear engine decided: {counts:?}");
    let min_count = histories_per_model() / 20;
    assert!(
        random::history_count() < 20_000 || counts[0].iter().all(|&verdict_count| verdict_count >= min_count),
        "{counts:?}"
    );
    assert!(
        random::history_count() < 20_000
            || !expect_near_linear
            || counts[1].iter().all(|&decided_count| decided_count >= min_count),
        "{counts:?}"
    );
}

fn random_int(rng: &mut SplitMix, bound: u64) -> i64 {
    rng.below(bound).cast_signed()
}

fn refused_or_done(current: i64) -> [RegisterRet; 2] {
    [RegisterRet::Done, RegisterRet::Refused(if current == 0 { Value::Nil } else { Value::Int(current) })]
}

#[test]
fn engines_agree_on_registers_with_claim_create_and_delete() {
    let op = |rng: &mut SplitMix, call_id: i64| {
        let small_value = Value::Int(random_int(rng, 4));
        match rng.below(8) {
            0..3 => RegisterOp::Read,
            3 => RegisterOp::Write(Value::Int(call_id)),
            4 => RegisterOp::Cas(small_value, Value::Int(call_id)),
            5 => RegisterOp::Claim(Value::Int(call_id)),
            6 => RegisterOp::Create(small_value),
            _ => RegisterOp::Delete,
        }
    };
    let responses = |rng: &mut SplitMix, op: &RegisterOp| match op {
        RegisterOp::Read => [Value::Nil].into_iter().chain((0..7).map(Value::Int)).map(RegisterRet::Value).collect(),
        _ => (0..7).flat_map(refused_or_done).skip(usize::from(rng.below(2) == 0)).collect(),
    };
    for initial in [Value::Nil, Value::Int(1)] {
        let specification = RegisterSpec::new(initial);
        assert_engines_agree(&Generator { specification, generate_op: op, possible_responses: responses }, false);
    }
    assert_engines_agree(&Generator { specification: LinkSpec, generate_op: op, possible_responses: responses }, false);
}

#[test]
fn engines_agree_on_registers_with_rejections() {
    let op = |rng: &mut SplitMix, _: i64| {
        let [old, new] = [(); 2].map(|()| Value::Int(random_int(rng, 3)));
        match rng.below(5) {
            0 => RegisterOp::Read,
            1 => RegisterOp::Write(new),
            2 => RegisterOp::Claim(new),
            _ => RegisterOp::Cas(old, new),
        }
    };
    let responses = |_: &mut SplitMix, op: &RegisterOp| match op {
        RegisterOp::Read => {
            let values = [Value::Nil].into_iter().chain((0..3).map(Value::Int));
            values.map(|value| Response::Other(RegisterRet::Value(value))).collect()
        }
        RegisterOp::Write(_) => vec![Response::Other(RegisterRet::Done)],
        _ => vec![Response::Other(RegisterRet::Done), Response::Rejected],
    };
    let specification =
        RejectionSpec { register: RegisterSpec::new(Value::Nil), rejections: BTreeSet::new(), keys: BTreeSet::new() };
    assert_engines_agree(&Generator { specification, generate_op: op, possible_responses: responses }, false);
}

#[test]
fn engines_agree_on_the_claim_model() {
    let op = |rng: &mut SplitMix, call_id: i64| match rng.below(2) {
        0 => RegisterOp::Read,
        _ => RegisterOp::Claim(Value::Int(call_id + 1)),
    };
    let responses = |_: &mut SplitMix, op: &RegisterOp| match op {
        RegisterOp::Read => [Value::Nil].into_iter().chain((1..8).map(Value::Int)).map(RegisterRet::Value).collect(),
        _ => (0..8).flat_map(refused_or_done).collect(),
    };
    assert_engines_agree(
        &Generator {
            specification: RegisterSpec::new(Register(Value::Nil).0),
            generate_op: op,
            possible_responses: responses,
        },
        false,
    );
}

#[test]
fn engines_agree_on_multi_register_transactions() {
    let op = |rng: &mut SplitMix, call_id: i64| {
        let random_micro_op = |rng: &mut SplitMix| {
            let key = Value::Int(random_int(rng, 2));
            if rng.below(3) == 0 { MicroOp::Write(key, Value::Int(call_id % 3)) } else { MicroOp::Read(key, None) }
        };
        Arc::from([random_micro_op(rng), random_micro_op(rng)])
    };
    let responses = |rng: &mut SplitMix, op: &Arc<[MicroOp]>| {
        let with_random_result = |rng: &mut SplitMix, micro_op: &MicroOp| match micro_op {
            MicroOp::Read(key, _) => MicroOp::Read(key.clone(), Some(Value::Int(random_int(rng, 3)))),
            write @ MicroOp::Write(..) => write.clone(),
        };
        (0..24).map(|_| op.iter().map(|micro_op| with_random_result(rng, micro_op)).collect()).collect()
    };
    let initial = BTreeMap::from([0, 1].map(|key| (Value::Int(key), Value::Int(0))));
    assert_engines_agree(
        &Generator { specification: MultiRegisterSpec { initial }, generate_op: op, possible_responses: responses },
        false,
    );
}

#[test]
fn engines_agree_on_string_keys() {
    let op = |rng: &mut SplitMix, call_id: i64| match rng.below(4) {
        0 => KvOp::Put(Arc::from(format!("{call_id}"))),
        1 => KvOp::Append(Arc::from(format!("{}", call_id % 3))),
        _ => KvOp::Get,
    };
    let responses = |rng: &mut SplitMix, op: &KvOp| match op {
        KvOp::Get => {
            let random_text =
                |rng: &mut SplitMix| (0..rng.below(3)).map(|_| pick(rng, &["0", "1", "2", "3"])).collect();
            (0..40).map(|_| Some(Arc::from(String::as_str(&random_text(rng))))).collect()
        }
        _ => vec![None],
    };
    assert_engines_agree(
        &Generator { specification: KvSpec::default(), generate_op: op, possible_responses: responses },
        false,
    );
}

fn random_set_op(rng: &mut SplitMix, call_id: i64) -> SetOp {
    if rng.below(2) == 0 { SetOp::Read } else { SetOp::Add(Value::Int(call_id)) }
}

#[test]
fn engines_agree_on_sets() {
    let responses = |_: &mut SplitMix, op: &SetOp| match op {
        SetOp::Read => {
            let set_from_bits = |bits: i64| (0..7).filter(|bit| bits >> bit & 1 == 1).map(Value::Int).collect();
            (0..128).map(|bits| Some(Arc::new(set_from_bits(bits)))).collect()
        }
        SetOp::Add(_) | SetOp::Remove(_) => vec![None],
    };
    assert_engines_agree(
        &Generator { specification: SetSpec, generate_op: random_set_op, possible_responses: responses },
        true,
    );
    let op_with_duplicates = |rng: &mut SplitMix, call_id: i64| random_set_op(rng, call_id % 3);
    assert_engines_agree(
        &Generator { specification: SetSpec, generate_op: op_with_duplicates, possible_responses: responses },
        false,
    );
    let op_with_removes = |rng: &mut SplitMix, call_id: i64| match rng.below(3) {
        0 => SetOp::Remove(Value::Int(call_id % 3)),
        _ => random_set_op(rng, call_id % 3),
    };
    assert_engines_agree(
        &Generator { specification: SetSpec, generate_op: op_with_removes, possible_responses: responses },
        false,
    );
}

fn random_queue_op(rng: &mut SplitMix, call_id: i64) -> QueueOp {
    if rng.below(2) == 0 { QueueOp::Dequeue } else { QueueOp::Enqueue(Value::Int(call_id)) }
}

fn queue_responses(_: &mut SplitMix, op: &QueueOp) -> Vec<QueueRet> {
    match op {
        QueueOp::Dequeue => (0..7).map(|n| QueueRet::Value(Value::Int(n))).chain([QueueRet::Empty]).collect(),
        QueueOp::Enqueue(_) => vec![QueueRet::Done],
    }
}

#[test]
fn engines_agree_on_ordered_and_unordered_queues() {
    for ordered in [true, false] {
        assert_engines_agree(
            &Generator {
                specification: QueueSpec { ordered },
                generate_op: random_queue_op,
                possible_responses: queue_responses,
            },
            true,
        );
        let op_with_duplicates = |rng: &mut SplitMix, call_id: i64| random_queue_op(rng, call_id % 3);
        assert_engines_agree(
            &Generator {
                specification: QueueSpec { ordered },
                generate_op: op_with_duplicates,
                possible_responses: queue_responses,
            },
            false,
        );
    }
}

#[test]
fn engines_agree_on_stacks() {
    let op = |rng: &mut SplitMix, call_id: i64| match rng.below(2) {
        0 => StackOp::Pop,
        _ => StackOp::Push(Value::Int(call_id)),
    };
    let responses = |_: &mut SplitMix, op: &StackOp| match op {
        StackOp::Pop => (0..7).map(|n| StackRet::Value(Value::Int(n))).chain([StackRet::Empty]).collect(),
        StackOp::Push(_) => vec![StackRet::Done],
    };
    assert_engines_agree(&Generator { specification: StackSpec, generate_op: op, possible_responses: responses }, true);
    let op_with_duplicates = |rng: &mut SplitMix, call_id: i64| match rng.below(2) {
        0 => StackOp::Pop,
        _ => StackOp::Push(Value::Int(call_id % 3)),
    };
    assert_engines_agree(
        &Generator { specification: StackSpec, generate_op: op_with_duplicates, possible_responses: responses },
        false,
    );
}

#[test]
fn engines_agree_on_counters() {
    let responses = |_: &mut SplitMix, op: &CounterOp| match op {
        CounterOp::Read => (-8..=16).map(Some).collect(),
        CounterOp::Add(_) => vec![None],
    };
    let responses_with_sums = |_: &mut SplitMix, op: &CounterOp| {
        let acknowledgment = (*op != CounterOp::Read).then_some(None);
        (-8..=16).map(Some).chain(acknowledgment).collect()
    };
    let op_generators: [fn(&mut SplitMix, i64) -> CounterOp; 3] = [
        |rng, _| if rng.below(2) == 0 { CounterOp::Read } else { CounterOp::Add(1) },
        |rng, _| if rng.below(2) == 0 { CounterOp::Read } else { CounterOp::Add(-2) },
        |rng, call_id| if rng.below(2) == 0 { CounterOp::Read } else { CounterOp::Add(call_id % 3 - 1) },
    ];
    for (op, expect_near_linear) in op_generators.into_iter().zip([true, true, false]) {
        for possible_responses in [responses, responses_with_sums] {
            assert_engines_agree(
                &Generator { specification: CounterSpec { initial: 2 }, generate_op: op, possible_responses },
                expect_near_linear,
            );
        }
    }
    assert_eq!(CounterSpec { initial: 2 }.initial(), Counter(2));
}

#[test]
fn engines_agree_on_locks_with_and_without_owners() {
    let op = |rng: &mut SplitMix, _: i64| {
        let process = rng.below(2);
        if rng.below(2) == 0 { MutexOp::Acquire(process) } else { MutexOp::Release(process) }
    };
    let responses = |_: &mut SplitMix, _: &MutexOp| vec![MutexRet::Done, MutexRet::Refused];
    assert_engines_agree(
        &Generator { specification: MutexSpec { owners: true }, generate_op: op, possible_responses: responses },
        false,
    );
    assert_engines_agree(
        &Generator { specification: ReentrantMutexSpec, generate_op: op, possible_responses: responses },
        false,
    );
    let fenced_responses = |_: &mut SplitMix, op: &MutexOp| match op {
        MutexOp::Acquire(_) => (1..5).map(FencedRet::Granted).chain([FencedRet::Refused]).collect(),
        MutexOp::Release(_) => vec![FencedRet::Released, FencedRet::Refused],
    };
    assert_engines_agree(
        &Generator { specification: FencedMutexSpec, generate_op: op, possible_responses: fenced_responses },
        false,
    );
    let ownerless_op = |rng: &mut SplitMix, _: i64| match rng.below(2) {
        0 => MutexOp::Acquire(0),
        _ => MutexOp::Release(0),
    };
    assert_engines_agree(
        &Generator {
            specification: MutexSpec { owners: false },
            generate_op: ownerless_op,
            possible_responses: responses,
        },
        false,
    );
}
