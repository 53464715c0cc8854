//! Compares each model's engines with brute force on small random histories.
//!
//! Each history is generated from a legal order, and half of the histories then have one response replaced.
//! `NETSPLIT_RANDOM_HISTORIES` sets the total number of histories across all models (default 20,000).

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use super::general::{self, SearchResult};
#[cfg(feature = "porcupine")]
use super::porcupine;
use super::{Decision, decide_without_search};
use crate::Value;
use crate::history::random::{self, SplitMix};
use crate::limits::{Budget, Limits};
use crate::models::counter::{Counter, CounterOp, CounterSpec};
use crate::models::fenced_mutex::{FencedMutexSpec, FencedRet};
use crate::models::kv::{KvOp, KvSpec};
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
    op: fn(&mut SplitMix, i64) -> Op<S>,
    /// Returns the responses that the operation could have in any state.
    responses: fn(&mut SplitMix, &Op<S>) -> Vec<Ret<S>>,
}

fn pick<T: Clone>(rng: &mut SplitMix, items: &[T]) -> T {
    items[usize::try_from(rng.below(items.len() as u64)).unwrap()].clone()
}

impl<S: Specification> Generator<S> {
    /// Generates up to seven calls within a short time range. Each call takes effect at a random point in its interval
    /// and gets a response that is legal there. Half of the histories then have one response replaced.
    fn generate_calls(&self, rng: &mut SplitMix) -> GeneratedCalls<S> {
        let time_range = 3 + rng.below(12);
        let mut order: TimedCalls<S> = (0..=rng.below(7))
            .map(|process| {
                let (call, length) = (1 + rng.below(time_range), rng.below(time_range));
                let op = (self.op)(rng, process.cast_signed());
                let call = Call { index: 0, process, call, ret: call + length, op, ret_value: None };
                (call.call + rng.below(length + 1), call)
            })
            .collect();
        order.sort_by_key(|(point, _)| *point);
        let mut state = self.specification.initial();
        for (_, call) in &mut order {
            let is_legal = |ret: &Ret<S>| state.step(&call.op, Some(ret)).is_some();
            let legal_responses: Vec<Ret<S>> = (self.responses)(rng, &call.op).into_iter().filter(is_legal).collect();
            let pending = legal_responses.is_empty() || rng.below(6) == 0;
            call.ret_value = (!legal_responses.is_empty()).then(|| pick(rng, &legal_responses));
            if !pending || rng.below(2) == 0 {
                state = state.step(&call.op, call.ret_value.as_ref()).unwrap_or(state);
            }
            if pending {
                (call.ret, call.ret_value) = (PENDING, None);
            }
        }
        let completed: Vec<usize> = (0..order.len()).filter(|&i| order[i].1.ret_value.is_some()).collect();
        if rng.below(2) == 0 && !completed.is_empty() {
            let corrupted_call = &mut order[pick(rng, &completed)].1;
            let responses = (self.responses)(rng, &corrupted_call.op);
            corrupted_call.ret_value = Some(pick(rng, &responses));
        }
        let mut calls: GeneratedCalls<S> = order.into_iter().map(|(_, call)| call).collect();
        calls.retain(|call| !(call.is_pending() && S::Model::is_read(&call.op, None)));
        calls.sort_by_key(|call| call.call);
        for (index, call) in (0..).zip(&mut calls) {
            call.index = index;
        }
        calls
    }

    /// Compares all engines on `histories` histories. Returns two `[invalid, valid]` pairs: the total counts, and the
    /// counts that a near-linear engine decided.
    fn compare(&self, histories: u64) -> [[u64; 2]; 2]
    where
        S::Model: 'static,
    {
        let budget = Budget::start(Limits { time: Duration::MAX, ..Limits::default() });
        let initial = self.specification.initial();
        let mut counts = [[0; 2]; 2];
        for seed in 0..histories {
            let calls = self.generate_calls(&mut SplitMix(seed));
            let is_valid = brute_force(&initial, &calls, 0);
            counts[0][usize::from(is_valid)] += 1;
            let skippable = self.specification.needless(&calls);
            match general::search(&initial, &calls, &skippable, &budget) {
                SearchResult::Linearizable => assert!(is_valid, "general engine, seed {seed}: {calls:#?}"),
                SearchResult::NotLinearizable(_) => assert!(!is_valid, "general engine, seed {seed}: {calls:#?}"),
                SearchResult::Unknown(cause) => panic!("seed {seed}: {cause}"),
            }
            let decision = decide_without_search(&self.specification, &calls);
            counts[1][usize::from(is_valid)] += u64::from(decision.is_some());
            match decision {
                Some(Decision::Linearizable) => assert!(is_valid, "near-linear engine, seed {seed}: {calls:#?}"),
                Some(Decision::Not { calls: counterexample, .. }) => {
                    let counterexample: GeneratedCalls<S> =
                        counterexample.iter().map(|&at| calls[at].clone()).collect();
                    let illegal = !brute_force(&initial, &counterexample, 0);
                    assert!(!is_valid && illegal, "near-linear engine, seed {seed}: {counterexample:#?} of {calls:#?}");
                }
                None => {}
            }
            // Each porcupine-rs check starts a thread, so only a sample of the histories is cross-checked.
            #[cfg(feature = "porcupine")]
            if seed % 64 == 0 {
                let porcupine_valid = porcupine::run_porcupine(&initial, &calls, Duration::from_mins(1)).unwrap();
                assert_eq!(porcupine_valid, is_valid, "porcupine-rs, seed {seed}: {calls:#?}");
            }
        }
        counts
    }
}

/// Returns whether any order of `calls` is legal, by trying every order. `linearized` is a bit set of the calls already
/// linearized.
pub(super) fn brute_force<M: Model>(state: &M, calls: &Calls<M>, linearized: u32) -> bool {
    let is_remaining = |i: usize| linearized >> i & 1 == 0;
    let is_required = |i: &usize| is_remaining(*i) && !calls[*i].is_pending();
    let Some(horizon) = (0..calls.len()).filter(is_required).map(|i| calls[i].ret).min() else { return true };
    (0..calls.len()).filter(|&i| is_remaining(i) && calls[i].call <= horizon).any(|i| {
        let next = state.step(&calls[i].op, calls[i].ret_value.as_ref());
        next.is_some_and(|next| brute_force(&next, calls, linearized | 1 << i))
    })
}

/// Returns the number of histories to generate for each model.
fn histories_per_model() -> u64 {
    random::history_count() / 10
}

/// Compares the engines and asserts that both verdicts are common. If `near_linear` is set, also asserts that the
/// near-linear engine often decides.
#[track_caller]
fn check<S: Specification<Model: 'static>>(generator: &Generator<S>, near_linear: bool) {
    let counts = generator.compare(histories_per_model());
    println!("illegal and legal histories, and how many of each the near-linear engine decided: {counts:?}");
    let min_count = histories_per_model() / 20;
    assert!(random::history_count() < 20_000 || counts[0].iter().all(|&verdict| verdict >= min_count), "{counts:?}");
    assert!(
        random::history_count() < 20_000 || !near_linear || counts[1].iter().all(|&decided| decided >= min_count),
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
    check(&Generator { specification: RegisterSpec::new(Value::Nil), op, responses }, false);
}

#[test]
fn engines_agree_on_name_claims() {
    let op = |rng: &mut SplitMix, call_id: i64| match rng.below(2) {
        0 => RegisterOp::Read,
        _ => RegisterOp::Claim(Value::Int(call_id + 1)),
    };
    let responses = |_: &mut SplitMix, op: &RegisterOp| match op {
        RegisterOp::Read => [Value::Nil].into_iter().chain((1..8).map(Value::Int)).map(RegisterRet::Value).collect(),
        _ => (0..8).flat_map(refused_or_done).collect(),
    };
    check(&Generator { specification: RegisterSpec::new(Register(Value::Nil).0), op, responses }, false);
}

#[test]
fn engines_agree_on_multi_register_transactions() {
    let op = |rng: &mut SplitMix, call_id: i64| {
        let micro = |rng: &mut SplitMix| {
            let key = Value::Int(random_int(rng, 2));
            if rng.below(3) == 0 { MicroOp::Write(key, Value::Int(call_id % 3)) } else { MicroOp::Read(key, None) }
        };
        Arc::from([micro(rng), micro(rng)])
    };
    let responses = |rng: &mut SplitMix, op: &Arc<[MicroOp]>| {
        let with_random_result = |rng: &mut SplitMix, micro: &MicroOp| match micro {
            MicroOp::Read(key, _) => MicroOp::Read(key.clone(), Some(Value::Int(random_int(rng, 3)))),
            write @ MicroOp::Write(..) => write.clone(),
        };
        (0..24).map(|_| op.iter().map(|micro| with_random_result(rng, micro)).collect()).collect()
    };
    let initial = BTreeMap::from([0, 1].map(|key| (Value::Int(key), Value::Int(0))));
    check(&Generator { specification: MultiRegisterSpec { initial }, op, responses }, false);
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
            let text = |rng: &mut SplitMix| (0..rng.below(3)).map(|_| pick(rng, &["0", "1", "2", "3"])).collect();
            (0..40).map(|_| Some(Arc::from(String::as_str(&text(rng))))).collect()
        }
        _ => vec![None],
    };
    check(&Generator { specification: KvSpec::default(), op, responses }, false);
}

fn set_op(rng: &mut SplitMix, call_id: i64) -> SetOp {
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
    check(&Generator { specification: SetSpec, op: set_op, responses }, true);
    let op_with_duplicates = |rng: &mut SplitMix, call_id: i64| set_op(rng, call_id % 3);
    check(&Generator { specification: SetSpec, op: op_with_duplicates, responses }, false);
    let op_with_removes = |rng: &mut SplitMix, call_id: i64| match rng.below(3) {
        0 => SetOp::Remove(Value::Int(call_id % 3)),
        _ => set_op(rng, call_id % 3),
    };
    check(&Generator { specification: SetSpec, op: op_with_removes, responses }, false);
}

fn queue_op(rng: &mut SplitMix, call_id: i64) -> QueueOp {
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
        check(&Generator { specification: QueueSpec { ordered }, op: queue_op, responses: queue_responses }, true);
        let op_with_duplicates = |rng: &mut SplitMix, call_id: i64| queue_op(rng, call_id % 3);
        check(
            &Generator { specification: QueueSpec { ordered }, op: op_with_duplicates, responses: queue_responses },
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
    check(&Generator { specification: StackSpec, op, responses }, true);
    let op_with_duplicates = |rng: &mut SplitMix, call_id: i64| match rng.below(2) {
        0 => StackOp::Pop,
        _ => StackOp::Push(Value::Int(call_id % 3)),
    };
    check(&Generator { specification: StackSpec, op: op_with_duplicates, responses }, false);
}

#[test]
fn engines_agree_on_counters() {
    let responses = |_: &mut SplitMix, op: &CounterOp| match op {
        CounterOp::Read => (-8..=16).map(Some).collect(),
        CounterOp::Add(_) => vec![None],
    };
    let op_generators: [fn(&mut SplitMix, i64) -> CounterOp; 3] = [
        |rng, _| if rng.below(2) == 0 { CounterOp::Read } else { CounterOp::Add(1) },
        |rng, _| if rng.below(2) == 0 { CounterOp::Read } else { CounterOp::Add(-2) },
        |rng, call_id| if rng.below(2) == 0 { CounterOp::Read } else { CounterOp::Add(call_id % 3 - 1) },
    ];
    for (op, near_linear) in op_generators.into_iter().zip([true, true, false]) {
        check(&Generator { specification: CounterSpec { initial: 2 }, op, responses }, near_linear);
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
    check(&Generator { specification: MutexSpec { owners: true }, op, responses }, false);
    check(&Generator { specification: ReentrantMutexSpec, op, responses }, false);
    let tokens = |_: &mut SplitMix, op: &MutexOp| match op {
        MutexOp::Acquire(_) => (1..5).map(FencedRet::Granted).chain([FencedRet::Refused]).collect(),
        MutexOp::Release(_) => vec![FencedRet::Released, FencedRet::Refused],
    };
    check(&Generator { specification: FencedMutexSpec, op, responses: tokens }, false);
    let ownerless_op = |rng: &mut SplitMix, _: i64| match rng.below(2) {
        0 => MutexOp::Acquire(0),
        _ => MutexOp::Release(0),
    };
    check(&Generator { specification: MutexSpec { owners: false }, op: ownerless_op, responses }, false);
}
