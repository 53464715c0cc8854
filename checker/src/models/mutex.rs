//! A lock with `acquire` and `release` operations.
//!
//! The Knossos model has no owner, so any process may release the lock. This model can also track the owner.

use std::sync::Arc;

use super::{DecodedOp, Model, Specification, Undecodable};
use crate::finding::{Anomaly, locks};
use crate::{Evidence, Operation};

/// The process that holds the lock, if any. A lock without owners always records process 0.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Mutex(pub Option<u64>);

/// An operation on a lock, with the process that performs it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum MutexOp {
    /// Acquires the lock.
    Acquire(u64),
    /// Releases the lock.
    Release(u64),
}

/// A response from a lock.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum MutexRet {
    /// The operation succeeded.
    Done,
    /// The request was refused. An acquire is refused if the lock is held, and a release if the process is not the
    /// holder.
    Refused,
}

impl Model for Mutex {
    type Op = MutexOp;
    type Ret = MutexRet;

    fn step(&self, op: &MutexOp, ret: Option<&MutexRet>) -> Option<Mutex> {
        let (is_legal, next_holder) = match op {
            MutexOp::Acquire(process) => (self.0.is_none(), Some(*process)),
            MutexOp::Release(process) => (self.0 == Some(*process), None),
        };
        match ret {
            Some(MutexRet::Refused) => (!is_legal).then_some(*self),
            _ => is_legal.then_some(Mutex(next_holder)),
        }
    }

    fn is_read(_: &MutexOp, ret: Option<&MutexRet>) -> bool {
        ret == Some(&MutexRet::Refused)
    }

    fn legal(&self, op: &MutexOp) -> String {
        let (MutexOp::Acquire(process) | MutexOp::Release(process)) = op;
        match self.0 {
            None => "no process held the lock".to_owned(),
            // For a lock without owners, every process is recorded as process 0.
            Some(holder) if holder == *process => "the lock was held".to_owned(),
            Some(holder) => format!("process {holder} held the lock"),
        }
    }
}

/// Decodes history operations as lock operations.
#[derive(Clone, Copy, Debug)]
pub struct MutexSpec {
    /// Whether only the holder may release the lock.
    pub owners: bool,
}

impl Specification for MutexSpec {
    type Model = Mutex;

    fn initial(&self) -> Mutex {
        Mutex(None)
    }

    /// With `owners` set, the history may also contain operations on the data that the lock guards. They are ignored.
    fn decode(&self, operation: &Operation<'_>) -> Result<Option<DecodedOp<Mutex>>, Undecodable> {
        let process = if self.owners { operation.process() } else { 0 };
        let op = match operation.f() {
            "acquire" => MutexOp::Acquire(process),
            "release" => MutexOp::Release(process),
            "create" | "delete" | "read" | "retarget" | "write" if self.owners => return Ok(None),
            _ => return Err(Undecodable::unknown_operation(operation, "acquire, release")),
        };
        let ret = operation.is_ok().then(|| if operation.is_refused() { MutexRet::Refused } else { MutexRet::Done });
        Ok(Some((op, ret)))
    }

    fn tests(&self, _: &MutexOp, ret: Option<&MutexRet>) -> bool {
        ret.is_some()
    }

    fn classify(&self, operations: &[Operation<'_>], evidence: &Evidence) -> Option<Arc<dyn Anomaly>> {
        if !self.owners {
            return None;
        }
        Some(Arc::new(locks::classify(operations, evidence)?))
    }

    fn say(&self, op: &MutexOp, ret: Option<&MutexRet>) -> String {
        let request = match op {
            MutexOp::Acquire(process) if self.owners => format!("acquire by process {process}"),
            MutexOp::Release(process) if self.owners => format!("release by process {process}"),
            MutexOp::Acquire(_) => "acquire".to_owned(),
            MutexOp::Release(_) => "release".to_owned(),
        };
        match ret {
            Some(MutexRet::Done) => request,
            Some(MutexRet::Refused) => format!("{request}, refused"),
            None => format!("{request} (outcome unknown)"),
        }
    }
}
