//! Assigns each fault to a family and a class.

use super::{DiskFaultKind, Fault, MessageFault};
use crate::class::FaultClass;
use crate::family::Family;
use crate::program_faults::CallEffect;

impl Fault {
    /// Returns the name of the fault's family, as used in findings and claims.
    pub fn family(&self) -> &'static str {
        self.typed_family().name()
    }

    /// Returns the family of the fault.
    pub(crate) fn typed_family(&self) -> Family {
        match self {
            Fault::Cut { .. } | Fault::CutLinks { .. } | Fault::Isolate { .. } => Family::Partition,
            Fault::OneWay { .. } => Family::OneWay,
            Fault::Flap { .. } => Family::Flapping,
            Fault::Crash { .. } => Family::Crash,
            Fault::PowerLoss { .. } => Family::PowerLoss,
            Fault::Amnesia { .. } => Family::Amnesia,
            Fault::Replace { .. } => Family::Replace,
            Fault::Restore { .. } => Family::Restore,
            Fault::Leave { .. } => Family::Resize,
            Fault::Pause { .. } => Family::Pause,
            Fault::Interleave { .. } => Family::Interleave,
            Fault::Skew { .. } => Family::Skew,
            Fault::Slow { .. } | Fault::Throttle { .. } => Family::Slow,
            Fault::Weather { mishap, .. } => match mishap {
                MessageFault::Loss => Family::Loss,
                MessageFault::Duplication => Family::Duplication,
                MessageFault::Reordering | MessageFault::Delay | MessageFault::Echo => Family::Reordering,
                MessageFault::Corruption => Family::Corruption,
            },
            Fault::Disk { trouble, .. } => match trouble {
                DiskFaultKind::Full => Family::DiskFull,
                DiskFaultKind::SyncFails => Family::FailedSync,
                DiskFaultKind::SyncLies => Family::LyingSync,
                DiskFaultKind::Slow(_) => Family::SlowDisk,
            },
            Fault::FlipBit { .. } => Family::BitFlip,
            Fault::Reset { .. } | Fault::BlackHole { .. } => Family::Connection,
            Fault::Stop { new_address: true, .. } => Family::NewAddress,
            Fault::Stop { version: Some(_), .. } => Family::Upgrade,
            Fault::Stop { .. } => Family::Stop,
            Fault::KillChild { .. } => Family::KillChild,
            Fault::Call { effect: CallEffect::Crash, .. } => Family::CallCrash,
            Fault::Call { .. } => Family::Call,
            Fault::Exec { .. } => Family::Command,
            Fault::Dns { .. } => Family::Dns,
        }
    }

    /// Returns whether an operator performs the step, and therefore waits until the previous operation is complete.
    pub fn is_operation(&self) -> bool {
        matches!(self, Fault::Stop { .. } | Fault::Replace { .. } | Fault::Restore { .. } | Fault::Leave { .. })
    }

    /// Returns the class of the fault.
    pub fn class(&self) -> FaultClass {
        match self {
            Fault::Cut { .. }
            | Fault::CutLinks { .. }
            | Fault::Isolate { .. }
            | Fault::OneWay { .. }
            | Fault::Flap { .. } => FaultClass::Partition,
            Fault::Slow { .. } => FaultClass::Latency,
            Fault::Weather { .. } | Fault::Throttle { .. } => FaultClass::Messages,
            Fault::Crash { .. } | Fault::FlipBit { .. } => FaultClass::Kill,
            Fault::PowerLoss { .. } | Fault::Amnesia { .. } | Fault::Replace { .. } => FaultClass::PowerOff,
            Fault::Restore { .. } => FaultClass::Restore,
            Fault::Leave { .. } => FaultClass::Membership,
            Fault::Pause { .. } => FaultClass::Pause,
            Fault::Interleave { .. } => FaultClass::ThreadOrder,
            Fault::Skew { .. } => FaultClass::Clock,
            Fault::Disk { .. } => FaultClass::Disk,
            Fault::Stop { .. } => FaultClass::Stop,
            Fault::Reset { .. }
            | Fault::BlackHole { .. }
            | Fault::KillChild { .. }
            | Fault::Call { .. }
            | Fault::Exec { .. }
            | Fault::Dns { .. } => FaultClass::Program,
        }
    }
}
