//! Applies network faults to the links of turmoil's network.

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::time::Duration;

use turmoil::Sim;

use super::state::{FaultState, PartitionState};
use crate::CutKind;

/// A link whose base latency changes in every tick. Its names are resolved once, because that costs more than the change.
pub struct VaryingLink {
    key: (String, String),
    addresses: [IpAddr; 2],
}

impl VaryingLink {
    /// Looks up the link between two hosts of `sim`.
    pub fn new(sim: &Sim<'_>, host_a: &str, host_b: &str) -> VaryingLink {
        VaryingLink { key: link_key(host_a, host_b), addresses: [sim.lookup(host_a), sim.lookup(host_b)] }
    }
}

/// The most recently applied state of each link.
pub(super) struct Links {
    /// The base latency of each link, in milliseconds.
    base_latencies_ms: BTreeMap<(String, String), u64>,
    /// The partition state of each link.
    partition_states: BTreeMap<(String, String), PartitionState>,
    /// The extra latency that faults add to each link, in milliseconds.
    extra_delays_ms: BTreeMap<(String, String), u64>,
}

impl Links {
    pub(super) fn new(base_latencies_ms: BTreeMap<(String, String), u64>) -> Links {
        let base_latencies_ms = base_latencies_ms.into_iter().map(|((a, b), ms)| (link_key(&a, &b), ms)).collect();
        Links { base_latencies_ms, partition_states: BTreeMap::new(), extra_delays_ms: BTreeMap::new() }
    }

    /// Updates the link between `host_a` and `host_b` to match `state`.
    pub(super) fn apply_state(&mut self, sim: &Sim<'_>, state: &FaultState, host_a: &str, host_b: &str) {
        let link = link_key(host_a, host_b);
        let partition_state = state.partition_state(&link.0, &link.1);
        let previous_state = self.partition_states.insert(link.clone(), partition_state).unwrap_or_default();
        if previous_state != partition_state {
            apply_partition_state(sim, &link.0, &link.1, partition_state);
        }
        let delay_ms = state.delay_ms(&link.0, &link.1);
        if self.extra_delays_ms.insert(link.clone(), delay_ms).unwrap_or_default() != delay_ms {
            self.set_delay(sim, &link, delay_ms);
        }
    }

    /// Replaces the base latency of a link, for the messages that are sent from now on.
    pub(super) fn set_base_latency(&mut self, sim: &Sim<'_>, link: &VaryingLink, latency_ms: u64) {
        if let Some(base_ms) = self.base_latencies_ms.get_mut(&link.key) {
            *base_ms = latency_ms;
        }

        let delay_ms = self.extra_delays_ms.get(&link.key).copied().unwrap_or_default();
        sim.set_link_latency(link.addresses[0], link.addresses[1], Duration::from_millis(latency_ms + delay_ms));
    }

    /// Prevents delivery of everything sent between `host_a` and `host_b` until [`Links::restore_delivery`] is called.
    ///
    /// Messages that are already in flight still arrive, as they do when a real machine dies. A partition would drop
    /// them. One limitation: if the link stalls later, the silenced messages are delivered when that stall ends.
    pub(super) fn suppress_delivery(&self, sim: &Sim<'_>, host_a: &str, host_b: &str) {
        self.set_delay(sim, &link_key(host_a, host_b), INFINITE_DELAY_MS);
    }

    /// Restores normal delivery after [`Links::suppress_delivery`].
    pub(super) fn restore_delivery(&self, sim: &Sim<'_>, host_a: &str, host_b: &str) {
        let link = link_key(host_a, host_b);
        self.set_delay(sim, &link, self.extra_delays_ms.get(&link).copied().unwrap_or_default());
    }

    /// Sets the extra latency for messages that are sent on the link from now on.
    fn set_delay(&self, sim: &Sim<'_>, link: &(String, String), delay_ms: u64) {
        if let Some(latency_ms) = self.base_latencies_ms.get(link) {
            sim.set_link_latency(link.0.as_str(), link.1.as_str(), Duration::from_millis(latency_ms + delay_ms));
        }
    }
}

/// A delay of one year, which is longer than any run.
const INFINITE_DELAY_MS: u64 = 365 * 24 * 60 * 60 * 1000;

/// Applies `partition_state` to the link between `host_a` and `host_b`.
///
/// Held messages are released first, which has no effect until the next simulation step. They are held again if the
/// link still stalls, and lost if the link now drops.
fn apply_partition_state(sim: &Sim<'_>, host_a: &str, host_b: &str, partition_state: PartitionState) {
    sim.release(host_a, host_b);
    let [forward, backward] = partition_state;
    if forward == Some(CutKind::Stall) || backward == Some(CutKind::Stall) {
        sim.hold(host_a, host_b);
    }
    if forward == Some(CutKind::Drop) {
        sim.partition_oneway(host_a, host_b);
    }
    if backward == Some(CutKind::Drop) {
        sim.partition_oneway(host_b, host_a);
    }
}

fn link_key(host_a: &str, host_b: &str) -> (String, String) {
    let (host_a, host_b) = if host_a < host_b { (host_a, host_b) } else { (host_b, host_a) };
    (host_a.to_owned(), host_b.to_owned())
}
