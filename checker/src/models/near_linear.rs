//! What a specification can say of itself, so that its histories are decided in nearly linear time.

use super::Calls;
use super::counter::Counter;
use super::queue::Queue;
use super::set::GrowSet;
use super::stack::Stack;
use crate::Value;

/// A step of a register: the value that it showed and the value that it left behind.
#[derive(Clone, Copy, Debug)]
pub struct RegisterStep<'a> {
    /// The value that it held just before.
    pub from: Option<&'a Value>,
    /// The value that it holds just after, where that changes.
    pub to: Option<&'a Value>,
}

/// The calls of an object for which [`linearizable`](crate::linearizable) has a near-linear engine.
#[derive(Clone, Copy, Debug)]
pub enum KnownObject<'c> {
    /// A counter.
    Counter {
        /// What it begins with.
        initial: i64,
        /// Its calls.
        calls: &'c Calls<Counter>,
    },
    /// A set that only grows.
    GrowSet(&'c Calls<GrowSet>),
    /// A queue.
    Queue {
        /// Whether values leave it in the order in which they came.
        ordered: bool,
        /// Its calls.
        calls: &'c Calls<Queue>,
    },
    /// A stack.
    Stack(&'c Calls<Stack>),
}

/// What a near-linear engine found. Calls are named by their positions.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Decision {
    /// A legal order exists.
    Linearizable,
    /// These calls, ascending, already contradict each other.
    Not {
        /// The anomaly's name in evidence.
        why: &'static str,
        /// The calls.
        calls: Vec<usize>,
    },
}

impl Decision {
    /// A contradiction between these calls, in any order.
    pub(crate) fn violation(why: &'static str, calls: impl IntoIterator<Item = usize>) -> Decision {
        let mut calls: Vec<usize> = calls.into_iter().collect();
        calls.sort_unstable();
        calls.dedup();
        Decision::Not { why, calls }
    }
}
