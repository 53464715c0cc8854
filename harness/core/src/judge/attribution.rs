//! The cause of a violation, as experiments with other settings have shown it.

use netsplit_runtime::catalog::DeliberateBug;
use netsplit_runtime::system::description::FailureMode;
use netsplit_runtime::system::parameters::{Parameter, Value, Weakness};

use crate::plan::case::Case;

/// The change that removed a violation, and the run that shows it.
#[derive(Clone)]
pub(crate) struct Attribution {
    pub(crate) change: Change,
    pub(crate) control: Control,
}

#[derive(Clone, Copy)]
pub(crate) enum Change {
    /// One parameter has another value. A user's design declares no weaknesses.
    Setting { parameter: &'static Parameter, from: Value, to: Value, weakness: Option<&'static Weakness> },
    /// The variant has the remedy for a deliberate bug, or for the configuration of a built-in server.
    Remedy(&'static FailureMode, Option<&'static DeliberateBug>),
    /// No single setting was enough, but another design was.
    Design,
}

/// A control that does not have the violation.
#[derive(Clone)]
pub(crate) struct Control {
    pub(crate) case: Case,
    /// Whether the variant guarantees the violated property under these faults, so that it did not pass by chance.
    pub(crate) is_guaranteed: bool,
    pub(crate) price: Price,
}

/// The cost at which a control avoids the violation, in ascending order. Each index is from the original run.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Price {
    Nothing,
    /// The first operation no longer completes before the second one starts.
    Slower(u64, u64),
    /// The writes are refused, as the second claim of an alias must be.
    Refused(Vec<u64>),
    /// The operations no longer succeed.
    Unavailable(Vec<u64>),
}
