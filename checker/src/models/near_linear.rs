//! Types that let a specification use a near-linear engine instead of the general search.

use super::Calls;
use super::counter::Counter;
use super::queue::Queue;
use super::set::GrowSet;
use super::stack::Stack;
use crate::{Value, sort};

/// The value that a register operation observed and the value that it wrote.
#[derive(Clone, Copy, Debug)]
pub struct RegisterStep<'a> {
    /// The register's value just before the operation, if the operation observed it.
    pub from: Option<&'a Value>,
    /// The register's value just after the operation, if the operation wrote it.
    pub to: Option<&'a Value>,
}

/// The calls of an object for which [`linearizable`](crate::linearizable) has a near-linear engine.
#[derive(Clone, Copy, Debug)]
pub enum KnownObject<'c> {
    /// A counter.
    Counter {
        /// The counter's initial value.
        initial: i64,
        /// The calls on the counter.
        calls: &'c Calls<Counter>,
    },
    /// A set that only grows.
    GrowSet(&'c Calls<GrowSet>),
    /// A queue.
    Queue {
        /// Whether the queue is first in, first out.
        ordered: bool,
        /// The calls on the queue.
        calls: &'c Calls<Queue>,
    },
    /// A stack.
    Stack(&'c Calls<Stack>),
}

/// The result of a near-linear engine. Calls are identified by their positions.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Decision {
    /// A legal order exists.
    Linearizable,
    /// No legal order exists, because the listed calls contradict each other.
    Not {
        /// The anomaly name used in the evidence.
        why: &'static str,
        /// The positions of the calls, in ascending order.
        calls: Vec<usize>,
    },
}

impl Decision {
    /// Creates a violation from `calls`, which may be unsorted and contain duplicates.
    pub(crate) fn violation(anomaly: &'static str, calls: impl IntoIterator<Item = usize>) -> Decision {
        Decision::Not { why: anomaly, calls: sort::unique(calls) }
    }
}
