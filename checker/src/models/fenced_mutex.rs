//! A lock that issues an increasing fencing token with each acquisition. This is the `fenced-mutex` model from Jepsen's
//! Hazelcast tests.
//!
//! The `fencing` checker orders tokens by the time they were issued. This model orders them by lock ownership, which is
//! stricter. A process that waited for the lock must get a larger token than the previous holder, even if the two
//! requests were concurrent.

use std::sync::Arc;

use super::mutex::MutexRet::{Done, Refused};
use super::mutex::{Mutex, MutexOp, MutexSpec};
use super::{DecodedOp, Model, Specification, Undecodable};
use crate::finding::Anomaly;
use crate::{Evidence, Operation, Outcome};

/// The state of a fenced lock: its holder and the most recently issued token.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct FencedMutex {
    lock: Mutex,
    last_token: i64,
}

/// A response from a fenced lock.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum FencedRet {
    /// The lock was acquired with this token.
    Granted(i64),
    /// The lock was released.
    Released,
    /// The request was refused. An acquire is refused if the lock is held, and a release if the process is not the
    /// holder.
    Refused,
}

impl Model for FencedMutex {
    type Op = MutexOp;
    type Ret = FencedRet;

    fn step(&self, op: &MutexOp, ret: Option<&FencedRet>) -> Option<FencedMutex> {
        let (mutex_ret, last_token) = match ret {
            Some(FencedRet::Granted(token)) if *token <= self.last_token => return None,
            Some(FencedRet::Granted(token)) => (Some(Done), *token),
            Some(FencedRet::Released) => (Some(Done), self.last_token),
            Some(FencedRet::Refused) => (Some(Refused), self.last_token),
            None => (None, self.last_token),
        };
        Some(FencedMutex { lock: self.lock.step(op, mutex_ret.as_ref())?, last_token })
    }

    fn is_read(_: &MutexOp, ret: Option<&FencedRet>) -> bool {
        ret == Some(&FencedRet::Refused)
    }

    fn legal(&self, op: &MutexOp) -> String {
        match (op, self.last_token) {
            (MutexOp::Acquire(_), last_token) if self.lock.0.is_none() && last_token > i64::MIN => {
                format!("no process held the lock, and the last token was {last_token}")
            }
            _ => self.lock.legal(op),
        }
    }
}

/// Decodes history operations as operations on a lock with owners and fencing tokens.
#[derive(Clone, Copy, Debug)]
pub struct FencedMutexSpec;

/// The specification of the same lock without tokens.
const UNFENCED_SPEC: MutexSpec = MutexSpec { owners: true };

impl Specification for FencedMutexSpec {
    type Model = FencedMutex;

    fn initial(&self) -> FencedMutex {
        FencedMutex { lock: UNFENCED_SPEC.initial(), last_token: i64::MIN }
    }

    fn decode(&self, operation: &Operation<'_>) -> Result<Option<DecodedOp<FencedMutex>>, Undecodable> {
        let Some((op, _)) = UNFENCED_SPEC.decode(operation)? else { return Ok(None) };
        let ret = match (op, operation.outcome()) {
            (_, Outcome::Fail | Outcome::Info) => None,
            (_, Outcome::Ok(response)) if response.as_refused().is_some() => Some(FencedRet::Refused),
            (MutexOp::Release(_), Outcome::Ok(_)) => Some(FencedRet::Released),
            (MutexOp::Acquire(_), Outcome::Ok(response)) => {
                let token = response
                    .as_int()
                    .ok_or_else(|| Undecodable::wrong_shape(operation, response, "an integer token"))?;
                Some(FencedRet::Granted(token))
            }
        };
        Ok(Some((op, ret)))
    }

    fn tests(&self, _: &MutexOp, ret: Option<&FencedRet>) -> bool {
        ret.is_some()
    }

    fn classify(&self, operations: &[Operation<'_>], evidence: &Evidence) -> Option<Arc<dyn Anomaly>> {
        UNFENCED_SPEC.classify(operations, evidence)
    }

    fn say(&self, op: &MutexOp, ret: Option<&FencedRet>) -> String {
        let describe = |mutex_ret| UNFENCED_SPEC.say(op, mutex_ret);
        match ret {
            Some(FencedRet::Granted(token)) => format!("{}, token {token}", describe(Some(&Done))),
            Some(FencedRet::Released) => describe(Some(&Done)),
            Some(FencedRet::Refused) => describe(Some(&Refused)),
            None => describe(None),
        }
    }
}
