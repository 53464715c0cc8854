//! Reads, replaces and resolves the hosts that a fault targets.

use super::Fault;
use crate::target::Target;

/// Borrows a fault's list of target hosts, or yields `None` if it has no such list. Works with shared and mutable
/// references.
macro_rules! hosts_of {
    ($fault:expr) => {
        match $fault {
            Fault::Cut { .. } | Fault::CutLinks { .. } | Fault::OneWay { .. } | Fault::Flap { .. } => None,
            Fault::Isolate { hosts, .. }
            | Fault::Crash { hosts }
            | Fault::PowerLoss { hosts, .. }
            | Fault::Amnesia { hosts }
            | Fault::Replace { hosts }
            | Fault::Restore { hosts }
            | Fault::Leave { hosts, .. }
            | Fault::Pause { hosts }
            | Fault::Interleave { hosts, .. }
            | Fault::Skew { hosts, .. }
            | Fault::Slow { hosts, .. }
            | Fault::Weather { hosts, .. }
            | Fault::Throttle { hosts, .. }
            | Fault::Disk { hosts, .. }
            | Fault::FlipBit { hosts, .. }
            | Fault::Reset { hosts, .. }
            | Fault::BlackHole { hosts, .. }
            | Fault::Stop { hosts, .. }
            | Fault::KillChild { hosts, .. }
            | Fault::Call { hosts, .. }
            | Fault::Exec { hosts, .. }
            | Fault::Dns { hosts } => Some(hosts),
        }
    };
}

impl Fault {
    /// Returns the hosts that the fault targets individually. Empty for partitions that are defined by sides or links.
    pub fn targets(&self) -> &[Target] {
        hosts_of!(self).map_or(&[], Vec::as_slice)
    }

    /// Returns a copy with the given targets. A fault that has no individual targets is returned unchanged.
    #[must_use]
    pub fn with_targets(&self, targets: Vec<Target>) -> Fault {
        let mut fault = self.clone();
        if let Some(hosts) = hosts_of!(&mut fault) {
            *hosts = targets;
        }
        fault
    }

    /// Resolves the fault's targets to host names, given the current `leader`.
    pub fn resolve_targets(&self, leader: Option<&str>) -> Vec<String> {
        self.resolve_targets_with_message(leader, None)
    }

    /// Like [`Fault::resolve_targets`], but also resolves the sender and receiver targets from the `(from, to)` pair of
    /// an in-flight message.
    pub fn resolve_targets_with_message(
        &self,
        leader: Option<&str>,
        message_endpoints: Option<&(String, String)>,
    ) -> Vec<String> {
        let host_name = |target: &Target| match target {
            Target::Host(host_name) => Some(host_name.clone()),
            Target::Leader | Target::NextLeader => leader.map(ToOwned::to_owned),
            Target::Sender => message_endpoints.map(|(from, _)| from.clone()),
            Target::Receiver => message_endpoints.map(|(_, to)| to.clone()),
        };
        self.targets().iter().filter_map(host_name).collect()
    }
}
