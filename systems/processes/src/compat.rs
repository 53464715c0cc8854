//! Hidden aliases that keep the names of earlier releases compiling. New code should not use these names.

/// Old names of items in `crate`.
pub(crate) mod in_root {
    pub use crate::run_pinned_to_cpu as kept_to_processor;
    pub use crate::{DiskFault as Trouble, NetworkEvent as Happening, listen_address as listening};
}

impl crate::Carrier {
    #[doc(hidden)]
    pub fn favour(&mut self, client: std::net::Ipv4Addr) {
        self.allow_loopback_access(client);
    }

    #[doc(hidden)]
    pub fn hasten(&mut self, from: std::net::Ipv4Addr, to: std::net::Ipv4Addr, deadline: std::time::Duration) {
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
