//! Limits the details of a recording to those that the report of one failure needs.

use std::collections::BTreeSet;
use std::ops::RangeInclusive;
use std::time::Duration;

use super::Parents;
use crate::context::RunContext;
use crate::net::message_log::now;

/// The work whose messages and reads a run records in detail. The message log and the changes of state stay complete.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Focus {
    /// The time of the work.
    pub period: RangeInclusive<Duration>,
    /// The history indexes of the operations that do not matter at any time.
    pub ignored_operations: BTreeSet<u64>,
}

impl Focus {
    /// Applies the focus to the current run.
    pub fn apply(self) {
        RunContext::with(|context| context.focus.replace(Some(self)));
    }

    /// Returns whether the current run records the details of the work that it is now doing for `parents`.
    pub(crate) fn includes(parents: Parents) -> bool {
        RunContext::with(|context| {
            context.focus.borrow().as_ref().is_none_or(|focus| {
                let is_ignored = parents.operation.is_some_and(|index| focus.ignored_operations.contains(&index));
                !is_ignored && focus.period.contains(&now())
            })
        })
    }
}
