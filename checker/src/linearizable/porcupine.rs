//! Decides linearizability with porcupine-rs.
//!
//! The library's own timeout needs threads and depends on the machine. The model counts its steps instead, and refuses
//! every step once a limit is reached, which makes the search end at once. Only `check_operations` is used, because the
//! library's event and info APIs return wrong results on a timeout.

use std::any::Any;
use std::fmt;
use std::hash::{Hash, Hasher};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};

use porcupine_rs as porcupine;

use super::split::ObjectHistory;
use super::{Disagreement, Linearizable, ObjectResult, call, evidence, has_ties, specified_link};
use crate::limits::{Budget, Limits};
use crate::models::{Call, Calls, Model, Specification, Undecodable};
use crate::specification::shortener::Shortener;
use crate::{Cause, Evidence, Verdict};

/// The number of steps between two looks at the clock.
const STEPS_PER_CLOCK_READ: u64 = 1024;

/// The size of an entry in the library's cache, apart from its bit for each call.
const CACHE_ENTRY_BYTES: u64 = 128;

/// Counts the steps of one search, and remembers the limit that ended it.
struct StepCounter {
    budget: Budget,
    /// A step adds at most one entry to the library's cache.
    bytes_per_step: u64,
    steps: AtomicU64,
    reached_limit: OnceLock<Cause>,
}

impl StepCounter {
    /// Counts a step, and returns whether the limits allow it.
    fn allows_step(&self) -> bool {
        if self.reached_limit.get().is_some() {
            return false;
        }

        let steps = self.steps.fetch_add(1, Ordering::Relaxed);
        let Limits { states, bytes, .. } = self.budget.limits;
        let cause = if steps >= states {
            Some(Cause::States(states))
        } else if steps.saturating_mul(self.bytes_per_step) > bytes {
            Some(Cause::Memory(bytes))
        } else if steps.is_multiple_of(STEPS_PER_CLOCK_READ) {
            self.budget.check_deadline().err()
        } else {
            None
        };

        let Some(cause) = cause else { return true };
        self.reached_limit.get_or_init(|| cause);
        false
    }
}

/// A state of a [`Model`], together with the calls of the history. The model's type is erased, so that all models share
/// one compiled copy of porcupine-rs.
trait State: Any + Send + Sync {
    /// Returns the state after the call at this position, or `None` if the call is not legal in this state.
    fn step(&self, position: usize) -> Option<Arc<dyn State>>;
    fn is_equal(&self, other: &dyn State) -> bool;
    fn write_hash(&self, hasher: &mut dyn Hasher);
    fn model(&self) -> &dyn fmt::Debug;
}

struct ModelState<M: Model> {
    model: M,
    search: Arc<Search<M>>,
}

/// The data that all states of one search share.
struct Search<M: Model> {
    calls: Box<Calls<M>>,
    counter: StepCounter,
}

impl<M: Model + 'static> State for ModelState<M> {
    fn step(&self, position: usize) -> Option<Arc<dyn State>> {
        if !self.search.counter.allows_step() {
            return None;
        }

        let call = &self.search.calls[position];
        let model = match self.model.step(&call.op, call.ret_value.as_ref()) {
            Some(next_model) => next_model,
            // A pending call has no effect in a state where it is not legal.
            None if call.is_pending() => self.model.clone(),
            None => return None,
        };
        Some(Arc::new(ModelState { model, search: self.search.clone() }))
    }

    fn is_equal(&self, other: &dyn State) -> bool {
        (other as &dyn Any).downcast_ref::<Self>().is_some_and(|other| self.model == other.model)
    }

    fn write_hash(&self, mut hasher: &mut dyn Hasher) {
        self.model.hash(&mut hasher);
    }

    fn model(&self) -> &dyn fmt::Debug {
        &self.model
    }
}

impl PartialEq for dyn State {
    fn eq(&self, other: &dyn State) -> bool {
        self.is_equal(other)
    }
}

impl Eq for dyn State {}

impl Hash for dyn State {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.write_hash(hasher);
    }
}

impl fmt::Debug for dyn State {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.model().fmt(f)
    }
}

/// Adapts a [`State`] to the porcupine-rs model trait. That trait's `init` takes no arguments, so a synthetic first
/// operation supplies the initial state.
#[derive(Clone)]
struct Adapter;

/// The position of a call, or the synthetic operation that sets the initial state.
#[derive(Clone, Debug)]
enum Input {
    Init(Arc<dyn State>),
    Call(usize),
}

impl porcupine::Model for Adapter {
    type State = Option<Arc<dyn State>>;
    type Op = Input;
    type Metadata = ();

    fn init() -> Self::State {
        None
    }

    fn step(state: &Self::State, op: &Input) -> (bool, Self::State) {
        let next_state = match (state, op) {
            (None, Input::Init(initial)) => Some(initial.clone()),
            (Some(state), Input::Call(position)) => state.step(*position),
            _ => None,
        };
        (next_state.is_some(), next_state)
    }
}

/// Returns whether porcupine-rs finds `calls` linearizable. Fails if the search exceeds `budget`, in which each step
/// of the model counts as a state.
///
/// A pending call is given a return time after all other events. If it never took effect, it can be ordered last, where
/// no call observes it.
pub(crate) fn run_porcupine<M: Model + 'static>(initial: &M, calls: &Calls<M>, budget: &Budget) -> Result<bool, Cause> {
    let counter = StepCounter {
        budget: *budget,
        bytes_per_step: CACHE_ENTRY_BYTES + calls.len() as u64 / 8,
        steps: AtomicU64::new(0),
        reached_limit: OnceLock::new(),
    };
    let search = Arc::new(Search { calls: calls.into(), counter });

    let last_event_time =
        calls.iter().map(|call| if call.is_pending() { call.call } else { call.ret }).max().unwrap_or(0);
    let mut operations = vec![porcupine::Operation::<Adapter> {
        client_id: Some(0),
        call_time: -2,
        return_time: -1,
        op: Input::Init(Arc::new(ModelState { model: initial.clone(), search: search.clone() })),
        metadata: None,
    }];

    // A call must precede a return with the same time, so double all times and add 1 to the return times.
    let scaled_time =
        |timestamp: u64, offset: i64| i64::try_from(timestamp).unwrap_or(i64::MAX / 4).min(i64::MAX / 4) * 2 + offset;
    for (position, call) in calls.iter().enumerate() {
        if call.is_pending() && M::is_read(&call.op, None) {
            continue;
        }
        let return_time = if call.is_pending() { last_event_time + 1 } else { call.ret };
        operations.push(porcupine::Operation {
            client_id: Some(u32::try_from(call.process).unwrap_or(u32::MAX)),
            call_time: scaled_time(call.call, 0),
            return_time: scaled_time(return_time, 1),
            op: Input::Call(position),
            metadata: None,
        });
    }

    let is_linearizable = porcupine::check_operations(&operations);
    match search.counter.reached_limit.get() {
        Some(cause) => Err(cause.clone()),
        None => Ok(is_linearizable),
    }
}

impl<S: Specification<Model: 'static>> Linearizable<S> {
    /// Like [`run_porcupine`], but with the link shortener's specification if that describes the object.
    pub(super) fn run_on_object(
        &self,
        object: &ObjectHistory<'_>,
        calls: &Calls<S::Model>,
        budget: &Budget,
    ) -> Result<bool, Cause> {
        match self.specification.link_kind().and_then(|kind| specified_link::decode_calls(kind, object)) {
            Some(calls) => run_porcupine(&<Shortener as porcupine::Model>::init(), &calls, budget),
            None => run_porcupine(&self.specification.initial(), calls, budget),
        }
    }

    /// Checks one object with porcupine-rs. That library only knows intervals, so it cannot prove a history with ties.
    pub(super) fn check_with_porcupine(
        &self,
        object_history: &ObjectHistory<'_>,
        budget: &Budget,
    ) -> Result<ObjectResult, Undecodable> {
        let calls = call::decode_calls(&self.specification, object_history)?;
        let is_nonvacuous = self.is_nonvacuous(&calls);
        let search = |search_budget: &Budget| match self.run_on_object(object_history, &calls, search_budget) {
            Ok(true) => Verdict::VALID,
            Err(cause) => Verdict::Unknown(cause),
            Ok(false) => {
                let mut evidence_budget = evidence::EvidenceBudget::for_object(budget);
                let explanation = evidence::explain(&self.specification, &calls, &mut evidence_budget);
                Verdict::Invalid(vec![explanation.unwrap_or_else(|| unminimized_evidence(&calls))])
            }
        };
        let verdict = self.search_or_refute(object_history, &calls, budget, &search)?;
        if verdict == Verdict::VALID && has_ties(object_history, &calls) {
            return self.check_with_best_engine(object_history, budget);
        }
        Ok(ObjectResult { verdict, is_nonvacuous })
    }
}

/// Returns evidence that lists every call. This is the fallback when there are too many calls to minimize.
fn unminimized_evidence<Op, Ret>(calls: &[Call<Op, Ret>]) -> Evidence {
    let summary = format!("no order of the operations up to the return of #{} is legal", calls[calls.len() - 1].index);
    Evidence { anomaly: "non-linearizable".to_owned(), summary, ..evidence::list(calls) }
}

/// Combines the results of two engines. If one verdict is unknown, the other is used. Opposite verdicts are reported as
/// unknown.
pub(super) fn combine_results(netsplit_result: &ObjectResult, porcupine_result: &ObjectResult) -> ObjectResult {
    let verdict = match (&netsplit_result.verdict, &porcupine_result.verdict) {
        (Verdict::Unknown(_), other_verdict) | (other_verdict, Verdict::Unknown(_)) => other_verdict.clone(),
        (netsplit_result, porcupine_result) if netsplit_result.is_invalid() == porcupine_result.is_invalid() => {
            netsplit_result.clone()
        }
        (Verdict::Invalid(_), _) => Disagreement::OwnRejects.to_verdict(),
        (Verdict::Valid { .. }, _) => Disagreement::PorcupineRejects.to_verdict(),
    };
    ObjectResult { verdict, is_nonvacuous: netsplit_result.is_nonvacuous }
}
