//! Applies network faults to the links of turmoil's network.

use std::collections::BTreeMap;
use std::time::Duration;

use turmoil::Sim;

use super::state::{Flow, State};
use crate::CutKind;

/// The most recently applied state of each link.
pub(super) struct Links {
    latencies: BTreeMap<(String, String), u64>,
    flows: BTreeMap<(String, String), Flow>,
    delays: BTreeMap<(String, String), u64>,
}

impl Links {
    pub(super) fn new(latencies: BTreeMap<(String, String), u64>) -> Links {
        let latencies = latencies.into_iter().map(|((a, b), ms)| (link_key(&a, &b), ms)).collect();
        Links { latencies, flows: BTreeMap::new(), delays: BTreeMap::new() }
    }

    /// Updates the link between `a` and `b` to match `state`. Returns `true` if this update healed a partition that was
    /// dropping messages.
    pub(super) fn apply_state(&mut self, sim: &Sim<'_>, state: &State, a: &str, b: &str) -> bool {
        let link = link_key(a, b);
        let flow = state.flow(&link.0, &link.1);
        let previous = self.flows.insert(link.clone(), flow).unwrap_or_default();
        if previous != flow {
            set_flow(sim, &link.0, &link.1, flow);
        }
        let delay_ms = state.delay_ms(&link.0, &link.1);
        if self.delays.insert(link.clone(), delay_ms).unwrap_or_default() != delay_ms {
            self.set_delay(sim, &link, delay_ms);
        }
        let is_dropping = |kind: &Option<CutKind>| *kind == Some(CutKind::Drop);
        previous.iter().zip(&flow).any(|(previous, current)| is_dropping(previous) && !is_dropping(current))
    }

    /// Prevents delivery of everything sent between `a` and `b` until [`Links::unsilence`] is called.
    ///
    /// Messages that are already in flight still arrive, as they do when a real machine dies. A partition would drop
    /// them. One limitation: if the link stalls later, the silenced messages are delivered when that stall ends.
    pub(super) fn silence(&self, sim: &Sim<'_>, a: &str, b: &str) {
        self.set_delay(sim, &link_key(a, b), NEVER_MS);
    }

    /// Restores normal delivery after [`Links::silence`].
    pub(super) fn unsilence(&self, sim: &Sim<'_>, a: &str, b: &str) {
        let link = link_key(a, b);
        self.set_delay(sim, &link, self.delays.get(&link).copied().unwrap_or_default());
    }

    /// Sets the extra latency for messages that are sent on the link from now on.
    fn set_delay(&self, sim: &Sim<'_>, link: &(String, String), delay_ms: u64) {
        if let Some(latency_ms) = self.latencies.get(link) {
            sim.set_link_latency(link.0.as_str(), link.1.as_str(), Duration::from_millis(latency_ms + delay_ms));
        }
    }
}

/// A delay of one year, which is longer than any run.
const NEVER_MS: u64 = 365 * 24 * 60 * 60 * 1000;

/// Applies `flow` to the link between `a` and `b`.
///
/// Held messages are released first, which has no effect until the next simulation step. They are held again if the
/// link still stalls, and lost if the link now drops.
fn set_flow(sim: &Sim<'_>, a: &str, b: &str, flow: Flow) {
    sim.release(a, b);
    let [forward, backward] = flow;
    if forward == Some(CutKind::Stall) || backward == Some(CutKind::Stall) {
        sim.hold(a, b);
    }
    if forward == Some(CutKind::Drop) {
        sim.partition_oneway(a, b);
    }
    if backward == Some(CutKind::Drop) {
        sim.partition_oneway(b, a);
    }
}

fn link_key(a: &str, b: &str) -> (String, String) {
    let (a, b) = if a < b { (a, b) } else { (b, a) };
    (a.to_owned(), b.to_owned())
}
