//! Cross-checks linearizability with porcupine-rs.
//!
//! porcupine-rs runs on a separate thread, which is abandoned when the time limit expires. Only `check_operations` is
//! used, because the library's event and info APIs return wrong results on a timeout.

use std::fmt;
use std::marker::PhantomData;
use std::sync::{Arc, mpsc};
use std::time::Duration;

use porcupine_rs as porcupine;

use super::split::ObjectHistory;
use super::{DISAGREEMENT_PREFIX, Linearizable, ObjectResult, call, evidence};
use crate::history::Events;
use crate::limits::Budget;
use crate::models::{Call, Calls, Model, Specification, Undecodable};
use crate::{Cause, Evidence, Verdict};

/// Adapts a [`Model`] to the porcupine-rs model trait. That trait's `init` takes no arguments, so a synthetic first
/// operation supplies the initial state.
#[derive(Clone)]
struct Adapter<M>(PhantomData<M>);

/// A call, or the synthetic operation that sets the initial state.
#[derive(Clone)]
enum Input<M: Model> {
    Init(M),
    Call(Arc<Call<M::Op, M::Ret>>),
}

impl<M: Model> fmt::Debug for Input<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Input::Init(state) => write!(f, "begin {state:?}"),
            Input::Call(call) => write!(f, "#{}", call.index),
        }
    }
}

impl<M: Model + 'static> porcupine::Model for Adapter<M> {
    type State = Option<M>;
    type Op = Input<M>;
    type Metadata = ();

    fn init() -> Option<M> {
        None
    }

    fn step(state: &Option<M>, op: &Input<M>) -> (bool, Option<M>) {
        match (state, op) {
            (None, Input::Init(initial)) => (true, Some(initial.clone())),
            (Some(state), Input::Call(call)) => match state.step(&call.op, call.ret_value.as_ref()) {
                Some(next_state) => (true, Some(next_state)),
                // A pending call has no effect in a state where it is not legal.
                None => (call.is_pending(), Some(state.clone())),
            },
            _ => (false, state.clone()),
        }
    }
}

/// Returns whether porcupine-rs finds `calls` linearizable. Fails if the check panics or takes longer than `timeout`.
///
/// A pending call is given a return time after all other events. If it never took effect, it can be ordered last, where
/// no call observes it.
pub(crate) fn run_porcupine<M: Model + 'static>(
    initial: &M,
    calls: &Calls<M>,
    timeout: Duration,
) -> Result<bool, Cause> {
    let last_event_time =
        calls.iter().flat_map(|call| [call.call, if call.is_pending() { 0 } else { call.ret }]).max().unwrap_or(0);
    let init_operation = porcupine::Operation {
        client_id: Some(0),
        call_time: -2,
        return_time: -1,
        op: Input::Init(initial.clone()),
        metadata: None,
    };
    // A call must precede a return with the same time, so double all times and add 1 to the return times.
    let scaled_time =
        |timestamp: u64, offset: i64| i64::try_from(timestamp).unwrap_or(i64::MAX / 4).min(i64::MAX / 4) * 2 + offset;
    let call_operations = calls.iter().filter(|call| !(call.is_pending() && M::is_read(&call.op, None))).map(|call| {
        let return_time = if call.is_pending() { last_event_time + 1 } else { call.ret };
        porcupine::Operation {
            client_id: Some(u32::try_from(call.process).unwrap_or(u32::MAX)),
            call_time: scaled_time(call.call, 0),
            return_time: scaled_time(return_time, 1),
            op: Input::Call(Arc::new(call.clone())),
            metadata: None,
        }
    });
    let operations: Vec<porcupine::Operation<Adapter<M>>> =
        std::iter::once(init_operation).chain(call_operations).collect();
    let (sender, receiver) = mpsc::channel();
    std::thread::spawn(move || sender.send(porcupine::check_operations(&operations)));
    match receiver.recv_timeout(timeout) {
        Ok(is_linearizable) => Ok(is_linearizable),
        Err(mpsc::RecvTimeoutError::Timeout) => Err(Cause::Time(timeout)),
        Err(mpsc::RecvTimeoutError::Disconnected) => Err(Cause::Undecided("porcupine-rs panicked".to_owned())),
    }
}

impl<S: Specification<Model: 'static>> Linearizable<S> {
    /// Checks one object with porcupine-rs.
    pub(super) fn check_with_porcupine<E: Events>(
        &self,
        object_history: &ObjectHistory<'_, E>,
        budget: &Budget,
    ) -> Result<ObjectResult, Undecodable> {
        let calls = call::decode_calls(&self.specification, object_history)?;
        let is_nonvacuous = self.is_nonvacuous(&calls);
        let verdict = match run_porcupine(&self.specification.initial(), &calls, budget.time_left()) {
            Ok(true) => Verdict::VALID,
            Err(cause) => Verdict::Unknown(cause),
            Ok(false) => {
                let mut evidence_budget = evidence::EvidenceBudget::for_object(budget);
                let explanation = evidence::explain(&self.specification, &calls, &mut evidence_budget);
                Verdict::Invalid(vec![explanation.unwrap_or_else(|| unminimized_evidence(&calls, calls.len() - 1))])
            }
        };
        Ok(ObjectResult { verdict, is_nonvacuous })
    }
}

/// Returns evidence that lists every call invoked up to the culprit's return. This is the fallback when there are too
/// many calls to minimize.
fn unminimized_evidence<Op, Ret>(calls: &[Call<Op, Ret>], culprit: usize) -> Evidence {
    let culprit_return_time = calls[culprit].ret;
    let index = calls[culprit].index;
    Evidence {
        anomaly: "non-linearizable".to_owned(),
        summary: format!("no order of the operations up to the return of #{index} is legal"),
        operations: calls.iter().filter(|call| call.call <= culprit_return_time).map(|call| call.index).collect(),
        culprit: Some(index),
        ..Evidence::default()
    }
}

/// Combines the results of two engines. If one verdict is unknown, the other is used. Opposite verdicts are reported as
/// unknown.
pub(super) fn combine_results(netsplit_result: &ObjectResult, porcupine_result: &ObjectResult) -> ObjectResult {
    let verdict = match (&netsplit_result.verdict, &porcupine_result.verdict) {
        (Verdict::Unknown(_), other_verdict) | (other_verdict, Verdict::Unknown(_)) => other_verdict.clone(),
        (netsplit_result, porcupine_result) if netsplit_result.is_invalid() == porcupine_result.is_invalid() => {
            netsplit_result.clone()
        }
        (netsplit_result, _) => {
            let verdict_name = |invalid: bool| if invalid { "invalid" } else { "valid" };
            let (netsplit_verdict, porcupine_verdict) =
                (verdict_name(netsplit_result.is_invalid()), verdict_name(!netsplit_result.is_invalid()));
            Verdict::Unknown(Cause::Undecided(format!(
                "{DISAGREEMENT_PREFIX}: netsplit's engine reports {netsplit_verdict}, but porcupine-rs reports {porcupine_verdict}"
            )))
        }
    };
    ObjectResult { verdict, is_nonvacuous: netsplit_result.is_nonvacuous }
}
