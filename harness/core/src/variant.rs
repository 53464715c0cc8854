//! Resolves a system's name with parameters, such as `quorum:r=1:w=3`.
//!
//! The [`parameters`] module of the runtime defines the terms.

use std::collections::BTreeMap;
use std::sync::Mutex;
use std::time::Duration;

use netsplit_runtime::catalog::Catalog;
use netsplit_runtime::redis::AppendFsync;
use netsplit_runtime::system::parameters::{
    self, Consequences, Design, Domain, NODES, Parameter, Parameters, REGIONS, TIMEOUT, Value, parse_region_sizes,
};
use netsplit_runtime::system::{LossReason, System};

use crate::deployment::{MAX_NODES, NodeSettings, Timing};
use crate::hooks::Hooks;
use crate::suggestions::unknown_name_message;
use crate::system_name::PARAMETER_SEPARATOR;

/// The maximum length of a region's name in bytes.
const MAX_REGION_BYTES: usize = 32;

/// A system together with the values of its parameters, in a cluster of a known size.
#[derive(Clone, Copy)]
#[non_exhaustive]
pub struct Variant {
    /// The system, whose name includes the parameters in their declared order.
    pub system: &'static System,
    /// The values that the name gives.
    pub parameters: Parameters,
    /// See [`Consequences::convergence_time`].
    pub convergence_time: Duration,
    /// See [`Consequences::cache_lifetime`].
    pub cache_lifetime: Duration,
    /// See [`Consequences::election_time`].
    pub election_time: Duration,
    /// See [`Consequences::loss_reasons`].
    pub loss_reasons: Option<&'static [LossReason]>,
}

/// Returns the correction for a name whose parameters are not separated by colons, as in `quorum:r=1,w=1`.
pub(crate) fn suggest_colons(name: &str) -> Option<String> {
    let parts: Vec<&str> =
        name.split([PARAMETER_SEPARATOR, ',', ';', ' ', '(', ')']).filter(|part| !part.is_empty()).collect();
    let (system, parameters) = parts.split_first()?;
    let corrected = if system.contains('=') { format!("SYSTEM:{}", parts.join(":")) } else { parts.join(":") };
    let is_misspelled = name.contains('=') && corrected != name && parameters.iter().all(|part| part.contains('='));
    let corrected: String = corrected.escape_debug().take(160).collect();
    is_misspelled.then(|| format!("a colon precedes each parameter, so write `{corrected}`"))
}

/// Returns a form of a system's name that is a valid file name on every platform. A name without parameters is unchanged.
pub fn file_name(system: &str) -> String {
    system.replace(PARAMETER_SEPARATOR, "_")
}

/// Returns the parameters of a simulated system, whose design is `design` if it has one.
pub fn declared_parameters(design: Option<&Design>) -> Vec<Parameter> {
    design.into_iter().flat_map(|design| design.parameters).copied().chain([NODES, TIMEOUT]).collect()
}

/// Describes the valid values of a parameter.
pub fn describe_values(parameter: &Parameter) -> String {
    match parameter.domain {
        _ if parameter.name == REGIONS.name => "sizes that add up to N, joined by hyphens".to_owned(),
        Domain::Nodes => format!("1 to {MAX_NODES}"),
        Domain::Quorum => "1 to N, majority, all, local or each".to_owned(),
        Domain::OtherReplicas => "0 to N-1, majority or all".to_owned(),
        Domain::Number(min, max) => format!("{min} to {max}"),
        Domain::Duration(min, max) => format!("{} to {}", Value::Duration(min), Value::Duration(max)),
        Domain::Switch => "true or false".to_owned(),
        Domain::Choice(words) => words.join(", "),
        Domain::Region => "the name of a region".to_owned(),
    }
}

/// Returns whether `name` can be the name of a region. It must be usable in a system's name and in a column's name.
pub fn is_region_name(name: &str) -> bool {
    (1..=MAX_REGION_BYTES).contains(&name.len())
        && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_".contains(&byte))
}

/// Parses the value of a parameter. The error describes the valid values.
pub fn parse_value(parameter: &Parameter, text: &str) -> Result<Value, String> {
    let count = |min: u64| {
        let count = text.parse().ok().filter(|count| (min..=MAX_NODES).contains(count))?;
        usize::try_from(count).ok().map(Value::Count)
    };
    let value = match (parameter.domain, text) {
        (Domain::Quorum | Domain::OtherReplicas, "majority") => Some(Value::Majority),
        (Domain::Quorum | Domain::OtherReplicas, "all") => Some(Value::All),
        (Domain::Quorum, "local") => Some(Value::Word("local")),
        (Domain::Quorum, "each") => Some(Value::Word("each")),
        (Domain::Nodes | Domain::Quorum, _) => count(1),
        (Domain::OtherReplicas, _) => count(0),
        (Domain::Number(min, max), _) => {
            text.parse().ok().filter(|number| (min..=max).contains(number)).map(Value::Count)
        }
        (Domain::Duration(min, max), _) => {
            let is_valid =
                |time: &Duration| (min..=max).contains(time) && time.subsec_nanos().is_multiple_of(1_000_000);
            humantime::parse_duration(text).ok().filter(is_valid).map(Value::Duration)
        }
        (Domain::Switch, "true" | "on") => Some(Value::Switch(true)),
        (Domain::Switch, "false" | "off") => Some(Value::Switch(false)),
        (Domain::Switch, _) => None,
        (Domain::Choice(words), _) => words.iter().find(|word| **word == text).map(|word| Value::Word(word)),
        (Domain::Region, _) if parameter.name == REGIONS.name => parse_region_sizes(text)
            .filter(|sizes| sizes.iter().sum::<usize>() as u64 <= MAX_NODES)
            .map(|sizes| Value::Word(sizes.iter().map(usize::to_string).collect::<Vec<_>>().join("-").leak())),
        (Domain::Region, _) => is_region_name(text).then(|| Value::Word(text.to_owned().leak())),
    };
    value.ok_or_else(|| {
        let text: String = text.escape_debug().take(40).collect();
        format!("`{text}` is not a value of `{}`; valid values: {}", parameter.name, describe_values(parameter))
    })
}

/// Parses assignments, and returns them in the order of `declared`.
fn parse_assignments(declared: &[Parameter], assignments: &[&str]) -> Result<Vec<(&'static str, Value)>, String> {
    let mut values = BTreeMap::new();
    for assignment in assignments {
        let (name, text) = assignment.split_once('=').unwrap_or((assignment, ""));
        let Some(index) = declared.iter().position(|parameter| parameter.name == name) else {
            let names: Vec<&str> = declared.iter().map(|parameter| parameter.name).collect();
            let name: String = name.escape_debug().take(40).collect();
            return Err(unknown_name_message(("parameter", "parameters"), &name, &names));
        };
        let parameter = &declared[index];
        if text.is_empty() {
            return Err(format!("`{name}` needs a value; write `{name}=VALUE` with {}", describe_values(parameter)));
        }
        if values.insert(index, (parameter.name, parse_value(parameter, text)?)).is_some() {
            return Err(format!("`{name}` is given twice"));
        }
    }
    Ok(values.into_values().collect())
}

impl Variant {
    /// Applies `assignments` to `base`. If `node_count` is `None`, the cluster has its default size.
    pub(crate) fn new(
        base: &'static System,
        design: Option<&Design>,
        assignments: &[&str],
        node_count: Option<usize>,
    ) -> Result<Variant, String> {
        /// The addresses of the base system and its design, the assignments and the number of nodes.
        type Key = (usize, Option<usize>, Vec<String>, Option<usize>);
        /// A registry hands out static references, so each variant is leaked once.
        static VARIANTS: Mutex<BTreeMap<Key, Variant>> = Mutex::new(BTreeMap::new());

        if assignments.is_empty() && design.is_none() {
            return Variant::derive(base, design, Parameters::DEFAULTS, node_count);
        }
        let design_address = design.map(|design| std::ptr::from_ref(design).addr());
        let texts = assignments.iter().map(|assignment| (*assignment).to_owned()).collect();
        let key = (std::ptr::from_ref(base).addr(), design_address, texts, node_count);
        let mut variants = VARIANTS.lock().expect("the mutex is not poisoned");
        if let Some(variant) = variants.get(&key) {
            return Ok(*variant);
        }
        let mut declared = declared_parameters(design);
        declared.extend(Hooks::of(base).thresholds.iter().map(|threshold| threshold.parameter));
        let parameters = Parameters(parse_assignments(&declared, assignments)?.leak());
        let variant = Variant::derive(base, design, parameters, node_count)?;
        variants.insert(key, variant);
        Ok(variant)
    }

    fn derive(
        base: &'static System,
        design: Option<&Design>,
        parameters: Parameters,
        node_count: Option<usize>,
    ) -> Result<Variant, String> {
        let given_count = parameters.count(&NODES, 0);
        if let Some((given, actual)) = given_count.zip(node_count).filter(|(given, actual)| given != actual) {
            return Err(format!("the cluster has {actual} nodes instead of {given}"));
        }
        let region_total = parameters.region_sizes().map(|sizes| sizes.iter().sum());
        let node_count = given_count.or(node_count).or(region_total);
        if let Some((total, actual)) = region_total.zip(node_count).filter(|(total, actual)| total != actual) {
            return Err(format!(
                "the sizes in `regions` add up to {total}, but the number of nodes is {actual}; change the sizes, or set \
                 `nodes={total}`"
            ));
        }
        if let Some((design, node_count)) = design.zip(node_count) {
            design.parameters.iter().try_for_each(|parameter| check_replicas(parameter, parameters, node_count))?;
        }
        let node_count = node_count.unwrap_or(NodeSettings::RUST_NODES.default_nodes);
        let Consequences { system, convergence_time, cache_lifetime, election_time, loss_reasons } = match design {
            Some(design) => (design.derive)(parameters, node_count)?,
            None if Catalog::linked().systems.iter().any(|system| std::ptr::eq(system, base)) => {
                Consequences::new(*base)
            }
            None => Consequences { loss_reasons: None, ..Consequences::new(*base) },
        };
        let system = match design {
            Some(design) if sets_only_sizes(base, parameters) => resized(base, design, &system),
            _ => system,
        };
        let system = if parameters.is_empty() && system.claims == base.claims {
            base
        } else if parameters.is_empty() {
            Box::leak(Box::new(system))
        } else {
            let values: Vec<String> = parameters.0.iter().map(|(name, value)| format!("{name} = {value}")).collect();
            let name = format!("{}{parameters}", base.base_name());
            let about = format!("`{}` with {}", base.name, values.join(", "));
            Box::leak(Box::new(System { name: name.leak(), about: about.leak(), ..system }))
        };
        Ok(Variant { system, parameters, convergence_time, cache_lifetime, election_time, loss_reasons })
    }

    /// Returns the number of nodes, if the name gives it.
    pub fn node_count(&self) -> Option<usize> {
        self.parameters.count(&NODES, 0)
    }

    /// Returns the request timeout, if the name gives it.
    pub fn request_timeout(&self) -> Option<Duration> {
        self.parameters.duration(&TIMEOUT)
    }

    /// Returns the region of the central host, if the name gives it.
    pub fn region(&self) -> Option<&'static str> {
        self.parameters.word(&parameters::REGION)
    }

    /// Returns the `appendfsync` setting of the Redis host, if the system has such a host.
    pub fn appendfsync(&self) -> Option<AppendFsync> {
        self.system.redis.map(|policy| AppendFsync::of_host(policy, self.parameters))
    }

    /// Lengthens the phases of a run, so that slow gossip or a slow election does not look like a failure.
    pub(crate) fn adapt_timing(&self, timing: Timing) -> Timing {
        // The default phases are long enough for the defaults of the built-in designs.
        let is_builtin = Catalog::linked().designs.iter().any(|design| design.system == self.system.base_name());
        if sets_only_sizes(self.system, self.parameters) && is_builtin {
            return timing;
        }
        // The first election can end in a split vote, and a change can need two hops.
        let extra_time = 3 * self.election_time + 2 * self.convergence_time;
        Timing {
            startup_time: timing.startup_time + extra_time,
            settle_time: timing.settle_time + extra_time,
            recovery_time: timing.recovery_time + extra_time,
            request_timeout: self.request_timeout().unwrap_or(timing.request_timeout),
            ..timing
        }
    }
}

/// Returns whether the parameters set only the number of nodes and the thresholds of `system`.
fn sets_only_sizes(system: &System, parameters: Parameters) -> bool {
    parameters.0.iter().all(|(name, _)| *name == NODES.name || Hooks::of(system).has_threshold(name))
}

/// Returns `base` in a cluster of another size, for which `derived` follows from the design. Claims that do not come from
/// the design stay as they are.
fn resized(base: &System, design: &Design, derived: &System) -> System {
    let defaults = (design.derive)(Parameters::DEFAULTS, NodeSettings::RUST_NODES.default_nodes);
    let has_derived_claims = defaults.is_ok_and(|defaults| defaults.system.claims == base.claims);
    System { claims: if has_derived_claims { derived.claims } else { base.claims }, ..*base }
}

/// Checks that a number of replicas does not exceed the cluster.
fn check_replicas(parameter: &Parameter, parameters: Parameters, node_count: usize) -> Result<(), String> {
    let max = match parameter.domain {
        Domain::Quorum => node_count,
        Domain::OtherReplicas => node_count.saturating_sub(1),
        _ => return Ok(()),
    };
    match parameters.count(parameter, node_count) {
        Some(count) if count > max => {
            let name = parameter.name;
            Err(format!("`{name}` is {count}, but it can be at most {max} if the number of nodes is {node_count}"))
        }
        _ => Ok(()),
    }
}

#[cfg(test)]
mod tests;
