//! A lock that its holder can acquire repeatedly and must release the same number of times. This is the
//! `reentrant-mutex` model from Jepsen's Hazelcast tests.

use super::mutex::{MutexOp, MutexRet, MutexSpec};
use super::{DecodedOp, Model, Specification, Undecodable};
use crate::Operation;

/// The process that holds the lock and its hold count, or `None` if the lock is free.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct ReentrantMutex(pub Option<(u64, u32)>);

impl Model for ReentrantMutex {
    type Op = MutexOp;
    type Ret = MutexRet;

    fn step(&self, op: &MutexOp, ret: Option<&MutexRet>) -> Option<ReentrantMutex> {
        let next_state = match (op, self.0) {
            (MutexOp::Acquire(process), None) => Some(Some((*process, 1))),
            (MutexOp::Acquire(process), Some((holder, hold_count))) if holder == *process => {
                Some(Some((holder, hold_count + 1)))
            }
            (MutexOp::Release(process), Some((holder, hold_count))) if holder == *process => {
                Some((hold_count > 1).then_some((holder, hold_count - 1)))
            }
            _ => None,
        };
        match ret {
            Some(MutexRet::Refused) => next_state.is_none().then_some(*self),
            _ => next_state.map(ReentrantMutex),
        }
    }

    fn is_read(_: &MutexOp, ret: Option<&MutexRet>) -> bool {
        ret == Some(&MutexRet::Refused)
    }

    fn legal(&self, _: &MutexOp) -> String {
        match self.0 {
            None => "no process held the lock".to_owned(),
            Some((holder, 1)) => format!("process {holder} held the lock"),
            Some((holder, hold_count)) => format!("process {holder} held the lock {hold_count} times"),
        }
    }
}

/// Decodes history operations as operations on a reentrant lock that is initially free.
#[derive(Clone, Copy, Debug, Default)]
pub struct ReentrantMutexSpec;

/// The specification of a plain lock with owners, which decodes and describes operations in the same way.
const MUTEX_WITH_OWNERS: MutexSpec = MutexSpec { owners: true };

impl Specification for ReentrantMutexSpec {
    type Model = ReentrantMutex;

    fn initial(&self) -> ReentrantMutex {
        ReentrantMutex(None)
    }

    fn decode(&self, operation: &Operation<'_>) -> Result<Option<DecodedOp<ReentrantMutex>>, Undecodable> {
        MUTEX_WITH_OWNERS.decode(operation)
    }

    fn tests(&self, _: &MutexOp, ret: Option<&MutexRet>) -> bool {
        ret.is_some()
    }

    fn say(&self, op: &MutexOp, ret: Option<&MutexRet>) -> String {
        MUTEX_WITH_OWNERS.say(op, ret)
    }
}
