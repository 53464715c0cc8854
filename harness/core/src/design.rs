//! A user's own design and its typed parameters. The `variant` module parses their values.

use std::ops::RangeInclusive;
use std::time::Duration;

use netsplit_runtime::node::Node;
use netsplit_runtime::system::parameters::{self, Consequences, Domain, Parameters, Value};
use netsplit_runtime::system::{Claim, LossReason, System};

use crate::deployment::NodeSettings;
use crate::variant::parse_value;

/// The names that netsplit itself uses, in a system's name or in a study.
const RESERVED_NAMES: [&str; 5] = ["name", "nodes", "timeout", "region", "regions"];

/// A system with parameters. Pass it to [`Registry::with_design`](crate::registry::Registry::with_design).
#[derive(Clone)]
#[must_use]
pub struct Design {
    system: System,
    parameters: Vec<parameters::Parameter>,
    claims: Option<fn(Values) -> &'static [Claim]>,
    loss_reasons: Option<&'static [LossReason]>,
    has_initial_leader: bool,
}

impl Design {
    /// Creates a design that has only the parameters `nodes` and `timeout`.
    pub fn new(system: &System) -> Design {
        Design { system: *system, parameters: Vec::new(), claims: None, loss_reasons: None, has_initial_leader: false }
    }

    /// Declares a parameter. Panics if its name is taken or not a single word, or if its default is not a valid value.
    #[track_caller]
    pub fn with_parameter<T>(mut self, parameter: &Parameter<T>) -> Design {
        let Parameter { name, about, domain, default, .. } = *parameter;
        let is_word =
            !name.is_empty() && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_".contains(&byte));
        assert!(is_word, "`{name}` is not a name for a parameter; use letters, digits and hyphens");
        let is_taken = RESERVED_NAMES.contains(&name) || self.parameters.iter().any(|other| other.name == name);
        assert!(!is_taken, "the parameter name `{name}` is taken; choose another name");

        let declaration = parameters::Parameter { name, about, domain, default: default.to_string().leak() };
        if let Err(reason) = parse_value(&declaration, declaration.default) {
            panic!("the default {reason}");
        }

        self.parameters.push(declaration);
        self
    }

    /// Replaces the system's claims with claims that depend on the parameters.
    pub fn with_claims(self, claims: fn(Values) -> &'static [Claim]) -> Design {
        Design { claims: Some(claims), ..self }
    }

    /// Declares the only reasons for which the design may lose an acknowledged write. Any other loss then fails a run.
    pub fn with_loss_reasons(self, reasons: &'static [LossReason]) -> Design {
        Design { loss_reasons: Some(reasons), ..self }
    }

    /// Declares that n1 leads at the start of every run. Otherwise, studies assume that any node can be elected.
    pub fn led_by_first_node(self) -> Design {
        Design { system: System { leads: true, ..self.system }, has_initial_leader: true, ..self }
    }

    /// Returns the entries of a registry, which holds static references.
    pub(crate) fn leak(self) -> (&'static System, &'static parameters::Design) {
        let design: &'static Design = Box::leak(Box::new(self));
        let derive = move |parameters, node_count| Ok(design.derive(Values { parameters, node_count }));
        let entry = parameters::Design {
            system: design.system.name,
            parameters: &design.parameters,
            weaknesses: &[],
            presets: &[],
            described_defaults: |_| Parameters::DEFAULTS,
            has_initial_leader: design.has_initial_leader,
            derive: Box::leak(Box::new(derive)),
        };

        let defaults = Values { parameters: Parameters::DEFAULTS, node_count: NodeSettings::RUST_NODES.default_nodes };
        (Box::leak(Box::new(design.derive(defaults).system)), Box::leak(Box::new(entry)))
    }

    fn derive(&self, values: Values) -> Consequences {
        let claims = self.claims.map_or(self.system.claims, |claims| claims(values));

        // Any duration can be the interval of replication, and the final reads must not come before that.
        let durations = self.parameters.iter().filter_map(|parameter| {
            values.parameters.duration(parameter).or_else(|| humantime::parse_duration(parameter.default).ok())
        });
        let convergence_time = durations.max().unwrap_or_default();

        Consequences {
            convergence_time,
            loss_reasons: self.loss_reasons,
            ..Consequences::new(System { claims, ..self.system })
        }
    }
}

/// The values of all parameters in one run.
#[derive(Clone, Copy, Debug)]
pub struct Values {
    parameters: Parameters,
    node_count: usize,
}

impl Values {
    /// Returns the number of nodes.
    pub fn node_count(self) -> usize {
        self.node_count
    }
}

impl From<&Node> for Values {
    fn from(node: &Node) -> Values {
        Values { parameters: node.parameters, node_count: node.peers.len() + 1 }
    }
}

/// A setting of type `T` that can follow a design's name, as in `my-design:copies=3`.
#[derive(Clone, Copy, Debug)]
#[must_use]
pub struct Parameter<T> {
    name: &'static str,
    about: &'static str,
    domain: Domain,
    default: Value,
    convert: fn(Value) -> Option<T>,
}

impl<T> Parameter<T> {
    /// Sets the description that `list` prints.
    pub const fn about(self, about: &'static str) -> Parameter<T> {
        Parameter { about, ..self }
    }

    /// Returns the value for a `&Node` or for [`Values`].
    pub fn get(&self, values: impl Into<Values>) -> T {
        let given = values.into().parameters.0.iter().find(|(name, _)| *name == self.name);
        let value = given.map_or(self.default, |(_, value)| *value);
        (self.convert)(value).expect("no parameter of another type has the same name")
    }
}

impl Parameter<usize> {
    /// Creates a parameter whose value is a whole number.
    pub const fn number(name: &'static str, default: usize, range: RangeInclusive<usize>) -> Self {
        Parameter {
            name,
            about: "",
            domain: Domain::Number(*range.start(), *range.end()),
            default: Value::Count(default),
            convert: |value| if let Value::Count(number) = value { Some(number) } else { None },
        }
    }
}

impl Parameter<Duration> {
    /// Creates a parameter whose value is a whole number of milliseconds. A long value delays the final reads.
    pub const fn duration(name: &'static str, default: Duration, range: RangeInclusive<Duration>) -> Self {
        Parameter {
            name,
            about: "",
            domain: Domain::Duration(*range.start(), *range.end()),
            default: Value::Duration(default),
            convert: |value| if let Value::Duration(time) = value { Some(time) } else { None },
        }
    }
}

impl Parameter<bool> {
    /// Creates a parameter whose value is `true` or `false`.
    pub const fn switch(name: &'static str, default: bool) -> Self {
        Parameter {
            name,
            about: "",
            domain: Domain::Switch,
            default: Value::Switch(default),
            convert: |value| if let Value::Switch(is_on) = value { Some(is_on) } else { None },
        }
    }
}

impl Parameter<&'static str> {
    /// Creates a parameter whose value is one of `words`.
    pub const fn choice(name: &'static str, default: &'static str, words: &'static [&'static str]) -> Self {
        Parameter {
            name,
            about: "",
            domain: Domain::Choice(words),
            default: Value::Word(default),
            convert: |value| if let Value::Word(word) = value { Some(word) } else { None },
        }
    }
}
