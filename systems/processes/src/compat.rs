//! Hidden aliases that keep the names of earlier releases compiling. New code should not use these names.

use std::net::Ipv4Addr;
use std::time::Duration;

use crate::{Error, Event, Hosts, Links, NetworkEvent};

/// Old names of items in `crate`.
pub(crate) mod in_root {
    pub use crate::run_pinned_to_cpu as kept_to_processor;
    pub use crate::{DiskFault as Trouble, NetworkEvent as Happening, listen_address as listening};
}

#[doc(hidden)]
impl crate::Carrier {
    pub fn settle(&mut self, hosts: &impl Hosts) {
        self.drop_powered_off_flows(hosts);
    }

    pub fn route(&mut self, now: Duration, event: Event, links: &mut impl Links) -> Option<Event> {
        self.route_event(now, event, links)
    }

    pub fn arrive(
        &mut self,
        now: Duration,
        hosts: &mut impl Hosts,
        links: &mut impl Links,
    ) -> Result<Vec<NetworkEvent>, Error> {
        self.deliver_due(now, hosts, links)
    }

    pub fn favour(&mut self, client: Ipv4Addr) {
        self.allow_loopback_access(client);
    }

    pub fn hasten(&mut self, from: Ipv4Addr, to: Ipv4Addr, deadline: Duration) {
        self.expedite(from, to, deadline);
    }
}

impl crate::Engine {
    #[doc(hidden)]
    pub fn folder(&self, node: crate::NodeId) -> &std::path::Path {
        self.node_dir(node)
    }

    #[doc(hidden)]
    pub fn pace(&mut self, end: crate::End) {
        self.enable_flow_control(end);
    }

    #[doc(hidden)]
    pub fn passed_on(&mut self, end: crate::End, bytes: usize) {
        self.acknowledge_sent(end, bytes);
    }

    #[doc(hidden)]
    pub fn trouble_disk(&mut self, node: crate::NodeId, fault: crate::DiskFault) {
        self.set_disk_fault(node, fault);
    }

    #[doc(hidden)]
    pub fn take_held_up(&mut self, node: crate::NodeId) -> u64 {
        self.take_thread_delay_count(node)
    }

    #[doc(hidden)]
    pub fn fixes_addresses() -> bool {
        Self::can_disable_aslr()
    }

    #[doc(hidden)]
    pub fn in_a_row<T>(work: impl FnOnce() -> T) -> T {
        Self::with_batched_runs(work)
    }
}

impl crate::Program {
    #[doc(hidden)]
    #[must_use]
    pub fn talks(self) -> crate::Program {
        self.piped_stdio()
    }
}

impl crate::Cluster {
    #[doc(hidden)]
    pub fn folder(&self, node: crate::NodeId) -> &std::path::Path {
        self.node_dir(node)
    }

    #[doc(hidden)]
    pub fn pace(&mut self, end: crate::End) {
        self.enable_flow_control(end);
    }

    #[doc(hidden)]
    pub fn passed_on(&mut self, end: crate::End, bytes: usize) {
        self.acknowledge_sent(end, bytes);
    }

    #[doc(hidden)]
    pub fn trouble_disk(&mut self, node: crate::NodeId, fault: crate::DiskFault) {
        self.set_disk_fault(node, fault);
    }

    #[doc(hidden)]
    pub fn take_held_up(&mut self, node: crate::NodeId) -> u64 {
        self.take_thread_delay_count(node)
    }
}

impl crate::RealTime {
    #[doc(hidden)]
    pub fn folder(&self, node: crate::NodeId) -> &std::path::Path {
        self.node_dir(node)
    }

    #[doc(hidden)]
    pub fn passed_on(&mut self, end: crate::End, bytes: usize) {
        self.acknowledge_sent(end, bytes);
    }
}

impl crate::Network {
    #[doc(hidden)]
    pub fn cut(&mut self, isolated_hosts: impl IntoIterator<Item = Ipv4Addr>, from: Duration, until: Duration) {
        self.partition(isolated_hosts, from, until);
    }
}
