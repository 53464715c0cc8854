//! Normalizes a user's choice of system, so that equivalent names produce the same runs.
//!
//! This applies only to new runs. A stored name keeps the meaning that it had when it was stored.

use netsplit_runtime::system::parameters::{NODES, Parameter, Parameters, TIMEOUT, Value};

use crate::deployment::LOCAL_REQUEST_TIMEOUT;
use crate::model::Model;
use crate::plan::LinkLatency;
use crate::registry::{Registry, UnknownNameError};
use crate::system_name;
use crate::variant::{declared_parameters, parse_value};

/// A system to test, and the model to check it against.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Selection {
    /// The name of the system, with the parameters that differ from their defaults, apart from `nodes`.
    pub name: String,
    /// The number of nodes, if the name gave it.
    pub nodes: Option<usize>,
    /// The model that replaces the system's own guarantee.
    pub model: Option<Model>,
    sized_name: String,
}

impl Selection {
    /// Resolves `name` for links with this `latency`. Without a `model`, a preset gets its own model.
    pub fn new(
        registry: &Registry,
        name: &str,
        model: Option<Model>,
        latency: LinkLatency,
    ) -> Result<Selection, UnknownNameError> {
        let variant = registry.variant(name, None)?;
        let base_name = variant.system.base_name();

        let model = model.or(registry.implied_model(variant.system));

        if variant.parameters.is_empty() {
            let name = variant.system.name.to_owned();
            return Ok(Selection { sized_name: name.clone(), name, nodes: None, model });
        }

        let has_default_timeouts = latency.most_ms <= LinkLatency::default().most_ms
            && variant.request_timeout().is_none_or(|timeout| timeout < 2 * LOCAL_REQUEST_TIMEOUT);
        let parameters = without_defaults(registry, base_name, variant.parameters, has_default_timeouts);
        Ok(Selection {
            name: format!("{base_name}{}", without(parameters, &NODES)),
            sized_name: format!("{base_name}{parameters}"),
            nodes: variant.node_count(),
            model,
        })
    }

    /// Returns the name in a campaign. It has the model, and the number of nodes so that this can differ between systems.
    pub fn campaign_name(&self) -> String {
        system_name::with_model(&self.sized_name, self.model)
    }
}

fn without(parameters: Parameters, parameter: &Parameter) -> Parameters {
    let others: Vec<_> = parameters.0.iter().copied().filter(|(name, _)| *name != parameter.name).collect();
    Parameters(others.leak())
}

/// Removes each parameter that has the value which applies without it. `nodes` stays, because it overrides `--nodes`.
fn without_defaults(registry: &Registry, system: &str, given: Parameters, has_default_timeouts: bool) -> Parameters {
    let design = registry.design(system);
    let is_default = |parameter: &Parameter, value: Value, others: Parameters| {
        if let Ok(default) = parse_value(parameter, parameter.default) {
            return value == default;
        }

        let default = if parameter.name == TIMEOUT.name {
            Some(Value::Duration(LOCAL_REQUEST_TIMEOUT))
        } else {
            design.and_then(|design| (design.described_defaults)(others).get(parameter))
        };
        default == Some(value) && (has_default_timeouts || !matches!(value, Value::Duration(_)))
    };

    let mut kept = given;
    for parameter in declared_parameters(design) {
        let Some(value) = kept.get(&parameter) else { continue };

        let others = without(kept, &parameter);
        if parameter.name != NODES.name && is_default(&parameter, value, others) {
            kept = others;
        }
    }
    kept
}

#[cfg(test)]
mod tests {
    use super::*;

    fn select(name: &str, latency: LinkLatency) -> Selection {
        Selection::new(&Registry::builtin(), name, None, latency).unwrap()
    }

    #[test]
    fn every_listed_default_can_be_left_out() {
        let registry = Registry::builtin();
        let mut count = 0;
        for system in registry.systems() {
            for parameter in declared_parameters(registry.design(system.name)) {
                let value = parameter.default.split(',').next().unwrap();
                // The default of `handoff` depends on the quorums.
                if parameter.name != "handoff" && parse_value(&parameter, value).is_ok() {
                    let name = format!("{}:{}={value}", system.name, parameter.name);
                    assert_eq!(select(&name, LinkLatency::default()).name, system.name, "{name}");
                    count += 1;
                }
            }
        }
        assert!(count > 2 * registry.systems().len());
    }

    #[test]
    fn a_value_that_changes_the_run_stays() {
        let local = LinkLatency::default();
        let distant = LinkLatency { least_ms: 100, most_ms: 100 };
        for (name, latency, expected) in [
            ("redis-failover:wait=0:replication=stream", local, "redis-failover:replication=stream"),
            ("redis-failover:wait=1:replication=batch", local, "redis-failover:wait=1:replication=batch"),
            ("redis-failover:wait=1:replication=stream", local, "redis-failover:wait=1"),
            ("raft:election-timeout=300ms:timeout=3s", local, "raft:election-timeout=300ms:timeout=3s"),
            ("raft:election-timeout=300ms:reads=log", distant, "raft:election-timeout=300ms"),
            ("crdt:gossip=200ms:timeout=1s", distant, "crdt:timeout=1s"),
        ] {
            assert_eq!(select(name, latency).name, expected);
        }
    }
}
