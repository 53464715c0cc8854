//! Normalizes a user's choice of system, so that equivalent names produce the same runs.
//!
//! This applies only to new runs. A stored name keeps the meaning that it had when it was stored.

use netsplit_runtime::system::parameters::{NODES, Parameter, Parameters, TIMEOUT, Value};

use crate::deployment::LOCAL_REQUEST_TIMEOUT;
use crate::plan::{Config, LinkLatency, Setting};
use crate::registry::{Registry, UnknownNameError};
use crate::variant::{Variant, declared_parameters, parse_value};

impl Config {
    /// Gives the system its [shortest name](shortest_name), and moves a number of nodes in that name to [`Config::nodes`].
    /// Without a model, a preset gets its own.
    pub fn normalized(mut self, registry: &Registry) -> Result<Config, UnknownNameError> {
        let variant = registry.variant(&shortest_name(registry, &self.system, self.latency)?, None)?;
        self.model = self.model.or(registry.implied_model(variant.system));
        self.system = with_parameters(variant, without(variant.parameters, &NODES));
        if let Some(count) = variant.node_count() {
            self.nodes = count;
            self.left_to_seed.remove(&Setting::Nodes);
        }
        Ok(self)
    }
}

/// Returns `name` with only the parameters that differ from their defaults on links with this `latency`.
pub fn shortest_name(registry: &Registry, name: &str, latency: LinkLatency) -> Result<String, UnknownNameError> {
    let variant = registry.variant(name, None)?;
    let has_default_timeouts = latency.most_ms <= LinkLatency::default().most_ms
        && variant.request_timeout().is_none_or(|timeout| timeout < 2 * LOCAL_REQUEST_TIMEOUT);
    let parameters = without_defaults(registry, variant.system.base_name(), variant.parameters, has_default_timeouts);
    Ok(with_parameters(variant, parameters))
}

/// Returns the name of the system that has `parameters` in place of those of `variant`.
fn with_parameters(variant: Variant, parameters: Parameters) -> String {
    // A user's own system can have a colon in its name.
    if variant.parameters.is_empty() {
        return variant.system.name.to_owned();
    }
    format!("{}{parameters}", variant.system.base_name())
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

    fn select(name: &str, latency: LinkLatency) -> Config {
        Config { system: name.into(), latency, ..Config::default() }.normalized(&Registry::builtin()).unwrap()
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
                    assert_eq!(select(&name, LinkLatency::default()).system, system.name, "{name}");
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
            assert_eq!(select(name, latency).system, expected);
        }
    }
}
