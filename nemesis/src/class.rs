//! Fault classes, which group the kinds of faults by how they act on the simulation.

/// The mechanism of a fault. The injector and the checks treat all faults of one class alike.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FaultClass {
    /// Blocks all messages on some links.
    Partition,
    /// Adds latency to the links of its hosts.
    Latency,
    /// Drops, duplicates, reorders, corrupts or queues individual messages on the links of its hosts.
    Messages,
    /// Kills processes. Their peers see the connections close.
    Kill,
    /// Turns off machines. Their peers are not notified.
    PowerOff,
    /// Copies disks, and restarts their machines from the copies at the end of the step.
    Restore,
    /// Changes the member list of the cluster.
    Membership,
    /// Suspends processes.
    Pause,
    /// Changes the order in which the threads of a real program run.
    ThreadOrder,
    /// Skews wall clocks.
    Clock,
    /// Makes disk operations fail or slow down while the process keeps running.
    Disk,
    /// Signals processes to exit, and keeps them down once they have exited.
    Stop,
    /// Acts on individual connections, requests or processes of real programs.
    Program,
}

impl FaultClass {
    /// Returns whether the fault's hosts are down until the fault ends.
    pub fn stops_processes(self) -> bool {
        matches!(self, FaultClass::Kill | FaultClass::PowerOff | FaultClass::Stop)
    }

    /// Returns whether the fault acts only on the network, so that it can also target the clients.
    pub fn is_network_only(self) -> bool {
        matches!(self, FaultClass::Partition | FaultClass::Latency | FaultClass::Messages)
    }

    /// Returns whether the fault degrades every link of its hosts without blocking the links.
    pub fn degrades_links(self) -> bool {
        matches!(self, FaultClass::Latency | FaultClass::Messages)
    }
}
