//! Names and paths of earlier releases.
//!
//! The crate root re-exports the top-level items. Each `*_aliases` module is re-exported by the module that it names.

use turmoil::Sim;

use crate::inject::{Injector, Machines};
use crate::{Fault, Step};

pub use crate::message_faults as weather;
#[expect(deprecated, reason = "re-exports a deprecated name")]
pub use fault_aliases::Mishap;

/// Earlier names in `fault`.
pub(crate) mod fault_aliases {
    use crate::MessageFault;

    pub use crate::step::{Schedule, Step};

    /// The earlier name of [`MessageFault`].
    #[deprecated(since = "0.2.0", note = "renamed to `MessageFault`")]
    pub type Mishap = MessageFault;
}

/// Earlier names in `inject`.
pub(crate) mod inject_aliases {
    use crate::inject::{FaultImpact, FaultImpacts};

    /// The earlier name of [`FaultImpact`].
    #[deprecated(since = "0.2.0", note = "renamed to `FaultImpact`")]
    pub type Strike = FaultImpact;

    /// The earlier name of [`FaultImpacts`].
    #[deprecated(since = "0.2.0", note = "renamed to `FaultImpacts`")]
    pub type Strikes = FaultImpacts;
}

#[doc(hidden)]
impl Fault {
    /// The earlier name of [`Fault::describe`].
    #[deprecated(since = "0.2.0", note = "renamed to `describe`")]
    pub fn told(&self, hosts: &[String]) -> String {
        self.describe(hosts)
    }

    /// The earlier name of [`Fault::affects_messages`].
    #[deprecated(since = "0.2.0", note = "renamed to `affects_messages`")]
    pub fn is_weather(&self) -> bool {
        self.affects_messages()
    }
}

/// Old names of items in `crate`.
pub(crate) mod in_root {
    pub use crate::DiskFaultKind as DiskTrouble;
    pub use crate::{durations as lengths, idle_periods as lull, single_host as lone_host};
}

/// Old names of items in `crate::fault`.
pub(crate) mod in_fault {
    pub use crate::fault::DiskFaultKind as DiskTrouble;
}

/// Old names of items in `crate::durations`.
pub(crate) mod in_lengths {
    pub use crate::durations::vary_durations as varied;
}

/// Old names of items in `crate::single_host`.
pub(crate) mod in_lone_host {
    pub use crate::single_host::partition_from_clients as cut_from_clients;
}

/// Old names of items in `crate::idle_periods`.
pub(crate) mod in_lull {
    pub use crate::idle_periods::IDLE_PERIODS as LULL;
    pub use crate::idle_periods::generate_idle_periods as draw;
}

/// Old names of items in `crate::swarm`.
pub(crate) mod in_swarm {
    pub use crate::swarm::SwarmMember as Member;
    pub use crate::swarm::generate_mix as draw;
}

/// Old names of items in `crate::target`.
pub(crate) mod in_target {
    pub use crate::target::sample_hosts as some;
}

/// Old names of items in `crate::uneven_disks`.
pub(crate) mod in_uneven_disks {
    pub use crate::uneven_disks::generate_sync_times as draw;
}

#[doc(hidden)]
impl Fault {
    pub fn aimed_at(&self, leader: Option<&str>) -> Vec<String> {
        self.resolve_targets(leader)
    }

    pub fn aimed_between(&self, leader: Option<&str>, message: Option<&(String, String)>) -> Vec<String> {
        self.resolve_targets_with_message(leader, message)
    }

    pub fn is_void(&self) -> bool {
        self.is_noop()
    }

    pub fn hits_messages(&self) -> bool {
        self.affects_messages()
    }

    pub fn cut_kind(&self) -> Option<crate::CutKind> {
        self.partition_kind()
    }

    pub fn flaw(&self, cluster: &crate::Cluster) -> Option<String> {
        self.validation_error(cluster)
    }
}

#[doc(hidden)]
impl crate::inject::ThreadControl {
    pub fn order(&self, seed: Option<u32>) {
        self.set_order_seed(seed);
    }

    pub fn present_order(&self) -> Option<u32> {
        self.order_seed()
    }

    pub fn held(&self, count: u64) {
        self.record_stalls(count);
    }

    pub fn take_held(&self) -> u64 {
        self.take_stalls()
    }
}

impl crate::Cluster {
    #[doc(hidden)]
    pub fn everyone(&self) -> Vec<String> {
        self.hosts_with_clients()
    }
}

#[doc(hidden)]
impl Step {
    pub fn pulses(&self, phase_end_ms: u64) -> Vec<(u64, u64)> {
        self.active_intervals(phase_end_ms)
    }

    pub fn pulse_count(&self, phase_end_ms: u64) -> u64 {
        self.active_interval_count(phase_end_ms)
    }

    pub fn begins_by_ms(&self, end_ms: u64) -> u64 {
        self.latest_start_ms(end_ms)
    }

    #[must_use]
    pub fn begun(&self, at_ms: u64) -> Step {
        self.with_actual_start(at_ms)
    }
}

impl crate::swarm::SwarmMember {
    #[doc(hidden)]
    pub fn every_s(&self) -> u32 {
        self.mean_interval_secs()
    }
}

impl crate::Target {
    #[doc(hidden)]
    pub fn is_of_message(&self) -> bool {
        self.is_message_endpoint()
    }
}

/// Old names of items in `crate::inject`.
pub(crate) mod in_inject {
    pub use crate::inject::ThreadControl as Threads;
}

/// Old names of items in `crate::message_faults`.
pub(crate) mod in_message_faults {
    pub use crate::message_faults::LATE_MESSAGES as LATE;
}

#[doc(hidden)]
impl<M: Machines> Injector<M> {
    pub fn meets_a_sync(&self, step: &Step) -> bool {
        self.is_trigger_met(step)
    }

    pub fn look_again(&self) {
        self.clear_in_flight();
    }

    pub fn aim(&mut self, step: &Step, now_ms: u64) -> Vec<String> {
        self.resolve_targets(step, now_ms)
    }

    pub fn aimed(&self, step: &Step) -> Vec<String> {
        self.resolved_targets(step)
    }

    pub fn exited(&mut self, sim: &mut Sim<'_>, host: &str) {
        self.mark_exited(sim, host);
    }

    pub fn bury(&mut self, sim: &mut Sim<'_>, host: &str) {
        self.kill_permanently(sim, host);
    }

    pub fn revive(&mut self, sim: &mut Sim<'_>, host: &str) {
        self.restart_exited(sim, host);
    }
}
