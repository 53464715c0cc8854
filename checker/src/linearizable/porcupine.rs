//! The second opinion: porcupine-rs, through `check_operations` only, on a thread of its own that is abandoned when the
//! time is over. Its event and information paths answer wrongly on a timeout.

use std::fmt;
use std::marker::PhantomData;
use std::sync::{Arc, mpsc};
use std::time::Duration;

use porcupine_rs as porcupine;

use super::split::ObjectHistory;
use super::{DISAGREEMENT, Linearizable, ObjectResult, call, evidence};
use crate::history::Events;
use crate::limits::Budget;
use crate::models::{Call, Calls, Model, Specification, Undecodable};
use crate::{Cause, Evidence, Verdict};

/// Our model as porcupine-rs' one. Its initial state has no argument, so that the first operation brings it.
#[derive(Clone)]
struct Adapter<M>(PhantomData<M>);

/// An operation, or the beginning.
#[derive(Clone)]
enum Input<M: Model> {
    Begin(M),
    Call(Arc<Call<M::Op, M::Ret>>),
}

impl<M: Model> fmt::Debug for Input<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Input::Begin(state) => write!(f, "begin {state:?}"),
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
            (None, Input::Begin(initial)) => (true, Some(initial.clone())),
            (Some(state), Input::Call(call)) => match state.step(&call.op, call.ret_value.as_ref()) {
                Some(next) => (true, Some(next)),
                // what never returned has no effect where it does not fit
                None => (call.is_pending(), Some(state.clone())),
            },
            _ => (false, state.clone()),
        }
    }
}

/// Whether `calls` are linearizable as porcupine-rs sees it, within `time`. A pending call becomes one that returns after
/// everything; one that never took effect comes last there, where nobody sees it.
pub(crate) fn run_porcupine<M: Model + 'static>(initial: &M, calls: &Calls<M>, time: Duration) -> Result<bool, Cause> {
    let end =
        calls.iter().flat_map(|call| [call.call, if call.is_pending() { 0 } else { call.ret }]).max().unwrap_or(0);
    let begin = porcupine::Operation {
        client_id: Some(0),
        call_time: -2,
        return_time: -1,
        op: Input::Begin(initial.clone()),
        metadata: None,
    };
    // of equal times a call comes before a return: twice the time, and returns one later
    let scaled_time =
        |time: u64, offset: i64| i64::try_from(time).unwrap_or(i64::MAX / 4).min(i64::MAX / 4) * 2 + offset;
    let call_operations = calls.iter().filter(|call| !(call.is_pending() && M::is_read(&call.op, None))).map(|call| {
        let ret = if call.is_pending() { end + 1 } else { call.ret };
        porcupine::Operation {
            client_id: Some(u32::try_from(call.process).unwrap_or(u32::MAX)),
            call_time: scaled_time(call.call, 0),
            return_time: scaled_time(ret, 1),
            op: Input::Call(Arc::new(call.clone())),
            metadata: None,
        }
    });
    let operations: Vec<porcupine::Operation<Adapter<M>>> = std::iter::once(begin).chain(call_operations).collect();
    let (sender, receiver) = mpsc::channel();
    std::thread::spawn(move || sender.send(porcupine::check_operations(&operations)));
    match receiver.recv_timeout(time) {
        Ok(linearizable) => Ok(linearizable),
        Err(mpsc::RecvTimeoutError::Timeout) => Err(Cause::Time(time)),
        Err(mpsc::RecvTimeoutError::Disconnected) => Err(Cause::Undecided("porcupine-rs panicked".to_owned())),
    }
}

impl<S: Specification<Model: 'static>> Linearizable<S> {
    /// The verdict of porcupine-rs on one object.
    pub(super) fn check_with_porcupine<E: Events>(
        &self,
        part: &ObjectHistory<'_, E>,
        budget: &Budget,
    ) -> Result<ObjectResult, Undecodable> {
        let calls = call::decode_calls(&self.specification, part)?;
        let tested = self.is_nonvacuous(&calls);
        let verdict = match run_porcupine(&self.specification.initial(), &calls, budget.time_left()) {
            Ok(true) => Verdict::VALID,
            Err(cause) => Verdict::Unknown(cause),
            Ok(false) => {
                let mut evidence_budget = evidence::EvidenceBudget::for_object(budget);
                let explanation = evidence::explain(&self.specification, &calls, &mut evidence_budget);
                Verdict::Invalid(vec![explanation.unwrap_or_else(|| unminimized_evidence(&calls, calls.len() - 1))])
            }
        };
        Ok(ObjectResult { verdict, tested })
    }
}

/// All calls up to one, where there were too many to minimise.
fn unminimized_evidence<Op, Ret>(calls: &[Call<Op, Ret>], culprit: usize) -> Evidence {
    let end = calls[culprit].ret;
    let index = calls[culprit].index;
    Evidence {
        anomaly: "non-linearizable".to_owned(),
        summary: format!("no order of the operations up to the return of #{index} is legal"),
        operations: calls.iter().filter(|call| call.call <= end).map(|call| call.index).collect(),
        culprit: Some(index),
        ..Evidence::default()
    }
}

/// What two engines say together. One that does not know leaves it to the other.
pub(super) fn combine_results(netsplit_result: &ObjectResult, porcupine_result: &ObjectResult) -> ObjectResult {
    let verdict = match (&netsplit_result.verdict, &porcupine_result.verdict) {
        (Verdict::Unknown(_), known) | (known, Verdict::Unknown(_)) => known.clone(),
        (netsplit_result, porcupine_result) if netsplit_result.is_invalid() == porcupine_result.is_invalid() => {
            netsplit_result.clone()
        }
        (netsplit_result, _) => {
            let verdict_name = |invalid: bool| if invalid { "invalid" } else { "valid" };
            let (ours, theirs) =
                (verdict_name(netsplit_result.is_invalid()), verdict_name(!netsplit_result.is_invalid()));
            Verdict::Unknown(Cause::Undecided(format!(
                "{DISAGREEMENT}: netsplit's engine reports {ours}, but porcupine-rs reports {theirs}"
            )))
        }
    };
    ObjectResult { verdict, tested: netsplit_result.tested }
}
