//! The moments at which a program met a difference between the simulation and a real deployment.

use std::time::Duration;

/// Something that a program did, and that the simulation did not reproduce. A verdict must not depend on a gap.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Gap {
    /// The simulated time.
    pub at: Duration,
    /// The name of the program's node.
    pub node: String,
    /// The difference.
    pub kind: GapKind,
    /// The address or the path that the program used.
    pub subject: String,
}

/// The differences that can change a verdict.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum GapKind {
    /// A multicast or broadcast datagram was dropped, although another node listens on its port.
    DroppedMulticast,
    /// The program used a file that another node has written in its own copy of a volume.
    UnsharedFile,
    /// A power loss kept the writes to a mapping that `mprotect` had made writable.
    UntrackedMapping,
    /// A power loss kept an unsynced rename or a new directory in a shared volume.
    DurableSharedEntry,
    /// The program looked up or connected to a host outside the cluster.
    OutsideHost,
}
