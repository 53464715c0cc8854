//! Checks the rejected conditional writes of a register.
//!
//! A *rejection* is a `cas`, `claim` or `create` that reported that its condition did not hold, but not the current
//! value. It is recorded as `fail` with the value `false`, so every checker knows that it had no effect. It also
//! observes the register: at some point during the operation, the condition must have been false.

use std::collections::BTreeSet;

use super::Linearizable;
use crate::models::register::{Register, RegisterOp, RegisterRet};
use crate::models::{Call, Calls, DecodedOp, Model, RegisterSpec, Specification, Undecodable};
use crate::{Checker, Event, History, Kind, Operation, Value, Verdict};

/// Returns whether `event` completes a rejection.
pub(crate) fn is_rejection(event: Event<'_>) -> bool {
    event.kind == Kind::Fail
        && *event.value == Value::Bool(false)
        && event.error.is_none()
        && matches!(event.f, "cas" | "claim" | "create")
}

/// A linearizability checker for registers that also checks rejections.
///
/// The near-linear engine needs to know the value that each operation observed, so it first checks the history without
/// rejections. Only the keys that have a rejection then need a search.
pub(crate) struct WithRejections(pub(crate) Linearizable<RegisterSpec>);

impl WithRejections {
    /// Returns the verdict for `history`, given its `verdict` without the rejections.
    fn check_rejections(&self, history: &History, verdict: Verdict) -> Verdict {
        if !matches!(verdict, Verdict::Valid { .. }) || !history.events().any(is_rejection) {
            return verdict;
        }
        let Linearizable { specification: register, limits, engine } = &self.0;
        let mut specification =
            RejectionSpec { register: register.clone(), rejections: BTreeSet::new(), keys: BTreeSet::new() };
        let mut completed_history = history.clone();
        for operation in history.operations().unwrap_or_default() {
            let Some(position) = operation.completed_at() else { continue };
            let completion = history.event(position);
            // A failed claim of the value `false` only repeats its argument.
            if is_rejection(completion)
                && completion.value != operation.argument()
                && register.decode(&operation).is_ok()
            {
                // A specification never sees failed operations.
                completed_history.set_kind(position, Kind::Ok);
                specification.rejections.insert(operation.index());
                specification.keys.insert(register.key(&operation).clone());
            }
        }
        if specification.rejections.is_empty() {
            return verdict;
        }

        let checker = Linearizable::new(specification).limits(*limits).engine(*engine);
        let mut verdict = checker.check(&completed_history);
        if let Verdict::Invalid(violations) = &mut verdict {
            // The generic names describe reads, and the history without its rejections has no wrong read.
            for evidence in violations {
                "non-linearizable".clone_into(&mut evidence.anomaly);
                if let [rejection] = evidence.operations[..] {
                    let reason =
                        format!("#{rejection} was rejected, although its condition held for the initial value");
                    evidence.steps = vec![format!("no write could have taken effect before #{rejection}")];
                    evidence.summary = reason;
                    evidence.typed = None;
                }
            }
        }
        verdict
    }
}

impl Checker for WithRejections {
    fn name(&self) -> &'static str {
        self.0.name()
    }

    fn check(&self, history: &History) -> Verdict {
        self.check_rejections(history, self.0.check(history))
    }
}

/// A register whose conditional writes can be rejected.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct RejectingRegister(Register);

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) enum Response {
    Other(RegisterRet),
    Rejected,
}

impl Response {
    fn other(&self) -> Option<&RegisterRet> {
        match self {
            Response::Other(ret) => Some(ret),
            Response::Rejected => None,
        }
    }
}

impl Model for RejectingRegister {
    type Op = RegisterOp;
    type Ret = Response;

    fn step(&self, op: &RegisterOp, ret: Option<&Response>) -> Option<RejectingRegister> {
        if ret != Some(&Response::Rejected) {
            return self.0.step(op, ret.and_then(Response::other)).map(RejectingRegister);
        }
        (op.observed_value(None) != Some(&self.0.0)).then(|| self.clone())
    }

    fn is_read(op: &RegisterOp, ret: Option<&Response>) -> bool {
        ret == Some(&Response::Rejected) || Register::is_read(op, ret.and_then(Response::other))
    }

    fn legal(&self, op: &RegisterOp) -> String {
        self.0.legal(op)
    }
}

/// Decodes the operations on the keys that have a rejection.
pub(super) struct RejectionSpec {
    pub(super) register: RegisterSpec,
    /// The invocation indices of the rejections.
    pub(super) rejections: BTreeSet<u64>,
    pub(super) keys: BTreeSet<Value>,
}

impl Specification for RejectionSpec {
    type Model = RejectingRegister;

    fn initial(&self) -> RejectingRegister {
        RejectingRegister(self.register.initial())
    }

    fn key<'h>(&self, operation: &Operation<'h>) -> &'h Value {
        self.register.key(operation)
    }

    fn decode(&self, operation: &Operation<'_>) -> Result<Option<DecodedOp<RejectingRegister>>, Undecodable> {
        if !self.keys.contains(self.key(operation)) {
            return Ok(None);
        }
        let Some((op, ret)) = self.register.decode(operation)? else { return Ok(None) };
        let is_rejected = self.rejections.contains(&operation.index());
        Ok(Some((op, if is_rejected { Some(Response::Rejected) } else { ret.map(Response::Other) })))
    }

    fn tests(&self, _: &RegisterOp, ret: Option<&Response>) -> bool {
        ret == Some(&Response::Rejected)
    }

    fn keeps_late_response(&self, ret: &Response) -> bool {
        *ret == Response::Rejected
    }

    fn say(&self, op: &RegisterOp, ret: Option<&Response>) -> String {
        if ret == Some(&Response::Rejected) {
            return format!("{}, rejected", self.register.say(op, Some(&RegisterRet::Done)));
        }
        self.register.say(op, ret.and_then(Response::other))
    }

    /// An unobserved pending write may still explain a rejection, unless it began after the last rejection.
    fn needless(&self, calls: &Calls<RejectingRegister>) -> Vec<bool> {
        let rejections = calls.iter().filter(|call| call.ret_value == Some(Response::Rejected));
        let last_rejection = rejections.map(|call| call.ret).max();
        let to_register_call = |call: &Call<RegisterOp, Response>| Call {
            index: call.index,
            process: call.process,
            call: call.call,
            ret: call.ret,
            op: call.op.clone(),
            ret_value: call.ret_value.as_ref().and_then(Response::other).cloned(),
        };
        let is_unobserved = self.register.needless(&calls.iter().map(to_register_call).collect::<Vec<_>>());
        calls
            .iter()
            .zip(is_unobserved)
            .map(|(call, is_unobserved)| is_unobserved && Some(call.call) > last_rejection)
            .collect()
    }
}
