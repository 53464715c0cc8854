//! Represents an operation as a call, which is an interval between two points of a history.

/// The return time of a call that never returned.
pub const PENDING: u64 = u64::MAX;

/// A decoded operation, with the interval during which it may have taken effect.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Call<Op, Ret> {
    /// The index of the invocation, which identifies the call in evidence.
    pub index: u64,
    /// The process that invoked the call.
    pub process: u64,
    /// The invocation time. A call precedes another call if its return time is less than the other call's invocation
    /// time.
    pub call: u64,
    /// The return time, or [`PENDING`]. A pending call may have taken effect at any time after its invocation, or
    /// never.
    pub ret: u64,
    /// The requested operation.
    pub op: Op,
    /// The response, if the call returned.
    pub ret_value: Option<Ret>,
}

impl<Op, Ret> Call<Op, Ret> {
    /// Returns whether the call never returned.
    pub fn is_pending(&self) -> bool {
        self.ret == PENDING
    }

    /// Returns whether this call returned before `other` was invoked, according to their times or their process.
    pub(crate) fn precedes(&self, other: &Call<Op, Ret>) -> bool {
        self.ret < other.call || !self.is_pending() && self.process == other.process && self.call < other.call
    }
}
