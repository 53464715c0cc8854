//! The parameters of `crdt`.

use std::time::Duration;

use netsplit_runtime::system::parameters::{Consequences, Design, Domain, Parameter, Parameters, Value, Weakness};

use super::CRDT;
use super::catalog::LOSS_REASONS;

const GOSSIP: Parameter = Parameter {
    name: "gossip",
    about: "The pause between two pulls of changes from the same peer. With more than nine nodes, the pauses are longer.",
    domain: Domain::Duration(Duration::from_millis(10), Duration::from_mins(1)),
    default: "200ms",
};

const WEAKNESSES: &[Weakness] = &[Weakness {
    parameter: GOSSIP.name,
    value: None,
    effect: "a node waits that long before it pulls the changes of a peer again",
    safer_values: &[Value::Duration(Duration::from_millis(200))],
    hazard: None,
    example: None,
}];

pub(crate) const DESIGN: Design = Design {
    system: CRDT.name,
    parameters: &[GOSSIP],
    weaknesses: WEAKNESSES,
    presets: &[],
    described_defaults: |_| Parameters::DEFAULTS,
    has_initial_leader: false,
    derive: &|parameters, node_count| {
        let interval = pull_interval(parameters);
        let convergence_time = interval + super::gossip::max_extra_delay(interval, node_count.saturating_sub(1));
        Ok(Consequences { convergence_time, loss_reasons: Some(LOSS_REASONS), ..Consequences::new(CRDT) })
    },
};

/// Returns the minimum interval between two pulls from the same peer.
pub(super) fn pull_interval(parameters: Parameters) -> Duration {
    parameters.duration(&GOSSIP).unwrap_or(Duration::from_millis(200))
}
