//! Reads, validates and runs the parts of a config that describe an application.

pub(crate) mod actions;
mod checks;
pub mod compose;
mod fault_settings;
pub(crate) mod faults;
pub mod images;
pub(crate) mod services;
pub(crate) mod test_commands;

use netsplit_core::config::application::Application;
use serde::Deserialize;
use toml::Spanned;
use toml::de::{DeTable, Deserializer};

/// Removes the application's keys from the top level of a config file, and parses them.
pub(crate) fn take_keys(document: &mut Spanned<DeTable<'_>>) -> Result<Application, toml::de::Error> {
    let entries: DeTable<'_> =
        Application::KEYS.iter().filter_map(|key| document.get_mut().remove_entry(*key)).collect();
    Application::deserialize(Deserializer::from(Spanned::new(document.span(), entries)))
}
