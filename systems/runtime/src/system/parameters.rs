//! The parameters of a design, as in `quorum:r=1:w=3`.
//!
//! A *design* is a system that declares parameters. A *variant* is a system together with values for them. A
//! *preset* is a variant with a name and a catalog entry of its own, which is checked for linearizability.

use std::fmt;
use std::num::NonZeroU8;
use std::panic::RefUnwindSafe;
use std::time::Duration;

use super::{LossReason, System};
use crate::node::majority;

/// A setting that a system's name can carry.
#[derive(Clone, Copy, Debug)]
pub struct Parameter {
    /// The name in front of the equals sign.
    pub name: &'static str,
    /// What the parameter controls, in complete sentences.
    pub about: &'static str,
    /// The valid values.
    pub domain: Domain,
    /// The value that applies if none is given, or a description of that value.
    pub default: &'static str,
}

/// The valid values of a parameter.
#[derive(Clone, Copy, Debug)]
pub enum Domain {
    /// A number of nodes in the cluster.
    Nodes,
    /// A number of replicas from 1 to the number of nodes, `majority`, `all`, or the word `local` or `each`.
    Quorum,
    /// A number of replicas besides the primary, `majority` or `all`.
    OtherReplicas,
    /// A whole number in an inclusive range.
    Number(usize, usize),
    /// A whole number of milliseconds in an inclusive range.
    Duration(Duration, Duration),
    /// `true` or `false`.
    Switch,
    /// One of these words.
    Choice(&'static [&'static str]),
    /// The name of a region of a study, or the sizes of all regions for [`REGIONS`].
    Region,
}

/// The value of a parameter.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Value {
    /// A whole number, such as a number of nodes.
    Count(usize),
    /// The smallest majority of the nodes.
    Majority,
    /// All nodes.
    All,
    /// A whole number of milliseconds.
    Duration(Duration),
    /// `true` or `false`.
    Switch(bool),
    /// A choice, a region, the sizes of the regions, or a quorum that depends on them.
    Word(&'static str),
}

impl Value {
    /// Returns the number that this value of `parameter` means in a cluster of `node_count` nodes.
    pub fn count(self, parameter: &Parameter, node_count: usize) -> Option<usize> {
        let primary_count = usize::from(matches!(parameter.domain, Domain::OtherReplicas));
        match self {
            Value::Count(count) => Some(count),
            Value::Majority => Some(majority(node_count) - primary_count),
            Value::All => Some(node_count.saturating_sub(primary_count)),
            _ => None,
        }
    }
}

impl fmt::Display for Value {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Value::Count(count) => write!(f, "{count}"),
            Value::Majority => f.write_str("majority"),
            Value::All => f.write_str("all"),
            Value::Duration(time) if time.subsec_nanos() == 0 => write!(f, "{}s", time.as_secs()),
            Value::Duration(time) => write!(f, "{}ms", time.as_millis()),
            Value::Switch(is_on) => write!(f, "{is_on}"),
            Value::Word(word) => f.write_str(word),
        }
    }
}

/// The number of nodes. Every simulated system has this parameter.
pub const NODES: Parameter = Parameter {
    name: "nodes",
    about: "The number of nodes. It takes precedence over `--nodes`.",
    domain: Domain::Nodes,
    default: "5",
};

/// The request timeout. Every simulated system has this parameter.
pub const TIMEOUT: Parameter = Parameter {
    name: "timeout",
    about: "How long a client waits for a response. The nodes multiply their own timeouts, including those that detect a \
            failed leader, by its whole seconds, or by more if the links are slow.",
    domain: Domain::Duration(Duration::from_millis(10), Duration::from_secs(30)),
    default: "1s, or more on slow links",
};

/// The location of a design's central host.
pub const REGION: Parameter = Parameter {
    name: "region",
    about: "The region of a study that has the Redis server, the first primary or the first Raft leader.",
    domain: Domain::Region,
    default: "the first region, except that Raft elects any node",
};

/// The division of the nodes into regions.
pub const REGIONS: Parameter = Parameter {
    name: "regions",
    about: "The number of nodes in each region. `2-1` separates n1 and n2 from n3.",
    domain: Domain::Region,
    default: "one region",
};

/// Parses a value of [`REGIONS`], such as `2-2-1`. Returns `None` unless every size is a positive number.
pub fn parse_region_sizes(text: &str) -> Option<Vec<usize>> {
    text.split('-').map(|size| size.parse::<NonZeroU8>().ok().map(|size| usize::from(size.get()))).collect()
}

/// The values that were given for some parameters, by name.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Parameters(pub &'static [(&'static str, Value)]);

impl Parameters {
    /// No values, so that every default applies.
    pub const DEFAULTS: Parameters = Parameters(&[]);

    /// Returns whether every default applies.
    pub fn is_empty(self) -> bool {
        self.0.is_empty()
    }

    /// Returns the value that was given for `parameter`.
    pub fn get(self, parameter: &Parameter) -> Option<Value> {
        self.0.iter().find(|(name, _)| *name == parameter.name).map(|(_, value)| *value)
    }

    /// Returns the number that was given for `parameter`, in a cluster of `node_count` nodes.
    pub fn count(self, parameter: &Parameter, node_count: usize) -> Option<usize> {
        self.get(parameter)?.count(parameter, node_count)
    }

    /// Returns the duration that was given for `parameter`.
    pub fn duration(self, parameter: &Parameter) -> Option<Duration> {
        if let Value::Duration(time) = self.get(parameter)? { Some(time) } else { None }
    }

    /// Returns the position that was given for the switch `parameter`.
    pub fn switch(self, parameter: &Parameter) -> Option<bool> {
        if let Value::Switch(is_on) = self.get(parameter)? { Some(is_on) } else { None }
    }

    /// Returns the choice or the region that was given for `parameter`.
    pub fn word(self, parameter: &Parameter) -> Option<&'static str> {
        if let Value::Word(word) = self.get(parameter)? { Some(word) } else { None }
    }

    /// Returns the sizes that were given for [`REGIONS`].
    pub fn region_sizes(self) -> Option<Vec<usize>> {
        parse_region_sizes(self.word(&REGIONS)?)
    }
}

/// Formats the values as they follow a system's name, as in `:r=1:w=3`.
impl fmt::Display for Parameters {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.iter().try_for_each(|(name, value)| write!(f, ":{name}={value}"))
    }
}

/// A value of a parameter that can cause an anomaly. A report blames it only if another value removes the anomaly.
#[derive(Clone, Copy, Debug)]
pub struct Weakness {
    /// The name of the parameter.
    pub parameter: &'static str,
    /// The value, or `None` for every count below a safer count, and every duration above a safer duration.
    pub value: Option<Value>,
    /// What the design does with the value. This clause follows the setting in a sentence.
    pub effect: &'static str,
    /// The values to try instead, cheapest first.
    pub safer_values: &'static [Value],
    /// The event without which the value does no harm. Another value can then hide an anomaly only by its timing.
    pub hazard: Option<Hazard>,
    /// The variant whose marker comment shows the code.
    pub example: Option<&'static str>,
}

/// An event that a [`Weakness`] needs.
#[derive(Clone, Copy, Debug)]
pub enum Hazard {
    /// A fault of this family.
    Fault(&'static str),
    /// A change of the leader.
    Failover,
}

/// A system that declares parameters.
#[derive(Clone, Copy)]
pub struct Design {
    /// The name of the system.
    pub system: &'static str,
    /// The parameters, besides [`NODES`] and [`TIMEOUT`].
    pub parameters: &'static [Parameter],
    /// The values that can cause an anomaly.
    pub weaknesses: &'static [Weakness],
    /// The name of each preset, and the values that make the design behave the same.
    pub presets: &'static [(&'static str, Parameters)],
    /// Returns the values of the parameters whose [`Parameter::default`] is a description, given the other parameters.
    /// A duration is the default only while the timeouts are not multiplied.
    pub described_defaults: fn(Parameters) -> Parameters,
    /// Whether the first leader is chosen in advance instead of elected.
    pub has_initial_leader: bool,
    /// Returns what follows from the values in a cluster of this many nodes, or why they contradict each other.
    pub derive: &'static Derive,
}

/// The type of [`Design::derive`].
pub type Derive = dyn Fn(Parameters, usize) -> Result<Consequences, &'static str> + Sync + RefUnwindSafe;

/// What follows from the values of a design's parameters.
#[derive(Clone, Copy)]
pub struct Consequences {
    /// The guarantees and their descriptions. The harness fills in the name.
    pub system: System,
    /// The time for which a node can miss a write although the network is healthy.
    pub convergence_time: Duration,
    /// How long a node serves a link from its cache. It is zero if the nodes have no cache.
    pub cache_lifetime: Duration,
    /// The longest time that an election takes, if a parameter determines it.
    pub election_time: Duration,
    /// The only reasons for which the variant may lose a write, or `None` if it does not declare them.
    pub loss_reasons: Option<&'static [LossReason]>,
}

impl Consequences {
    /// Describes a variant that loses no write, and neither converges nor elects a leader more slowly than usual.
    pub const fn new(system: System) -> Consequences {
        Consequences {
            system,
            convergence_time: Duration::ZERO,
            cache_lifetime: Duration::ZERO,
            election_time: Duration::ZERO,
            loss_reasons: Some(&[]),
        }
    }
}
