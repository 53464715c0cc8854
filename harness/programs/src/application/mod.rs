//! Reads, validates and runs the parts of a config that describe an application.

pub(crate) mod actions;
pub mod checks;
pub mod compose;
mod fault_settings;
pub(crate) mod faults;
pub mod images;
pub(crate) mod services;
pub(crate) mod test_commands;

use serde::Deserialize;
use toml::Spanned;
use toml::de::{DeTable, DeValue, Deserializer};

use crate::config_types::Application;

/// Removes the application's keys from the top level of a config file, and parses them.
pub(crate) fn take_keys(document: &mut Spanned<DeTable<'_>>) -> Result<Application, toml::de::Error> {
    let mut entries: DeTable<'_> =
        Application::KEYS.iter().filter_map(|key| document.get_mut().remove_entry(*key)).collect();
    entries.iter_mut().for_each(|(_, value)| convert_dates(value.get_mut()));
    Application::deserialize(Deserializer::from(Spanned::new(document.span(), entries)))
}

/// Replaces each TOML date by its text, because JSON has no dates.
fn convert_dates(value: &mut DeValue<'_>) {
    match value {
        DeValue::Datetime(date) => *value = DeValue::String(date.to_string().into()),
        DeValue::Array(items) => items.iter_mut().for_each(|item| convert_dates(item.get_mut())),
        DeValue::Table(members) => members.iter_mut().for_each(|(_, member)| convert_dates(member.get_mut())),
        _ => {}
    }
}
