//! The value that each parameter of a design has in one variant, including the defaults.

use std::collections::BTreeMap;

use netsplit_runtime::node::majority;
use netsplit_runtime::system::System;
use netsplit_runtime::system::parameters::{Design, Domain, Parameter, Parameters, Value};

use crate::registry::Registry;
use crate::variant::parse_value;

/// The settings of a variant.
#[non_exhaustive]
pub struct VariantSettings {
    /// The design, also if the variant is a preset.
    pub design: &'static Design,
    /// The values, without those whose default is only a description.
    pub values: Vec<Setting>,
    given: Parameters,
}

/// The value of one parameter of a design.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct Setting {
    /// The parameter.
    pub parameter: &'static Parameter,
    /// The value. A quorum of a majority is a count.
    pub value: Value,
    /// Whether the system's name gives the value. Otherwise it is the default.
    pub is_given: bool,
}

impl VariantSettings {
    /// Returns the settings of `system` in a cluster of `node_count` nodes, or `None` if it has no design.
    pub fn new(registry: &Registry, system: &System, node_count: usize) -> Option<VariantSettings> {
        let base = system.base_name();
        let name =
            registry.preset(base).map_or(system.name.to_owned(), |preset| system.name.replacen(base, &preset, 1));
        let variant = registry.variant(&name, Some(node_count)).ok()?;
        let design = registry.design(variant.system.base_name())?;
        let given = variant.parameters;

        let mut values = Vec::new();
        for parameter in design.parameters {
            let default = (design.described_defaults)(given).get(parameter);
            let value = match given.get(parameter).or(default).or(parse_value(parameter, parameter.default).ok()) {
                Some(Value::Majority) if matches!(parameter.domain, Domain::Quorum) => {
                    Value::Count(majority(node_count))
                }
                Some(value) => value,
                None => continue,
            };
            values.push(Setting { parameter, value, is_given: given.get(parameter).is_some() });
        }
        Some(VariantSettings { design, values, given })
    }

    /// Returns the name of the variant that differs only in the value of `parameter`.
    pub fn name_with(&self, parameter: &Parameter, value: Value) -> String {
        // The default of a choice can depend on the other parameters, so the name keeps it fixed.
        let defaults = (self.design.described_defaults)(self.given).0.iter();
        let choices = defaults.filter(|(_, value)| matches!(value, Value::Word(_)));

        let mut values: BTreeMap<&str, Value> = choices.chain(self.given.0).copied().collect();
        values.insert(parameter.name, value);
        values.iter().fold(self.design.system.to_owned(), |text, (name, value)| format!("{text}:{name}={value}"))
    }
}
