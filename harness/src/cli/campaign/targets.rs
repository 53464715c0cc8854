//! Sorts the positional arguments of `campaign` into systems, a config file and a campaign file.

use std::path::{Path, PathBuf};

use netsplit_campaign::specification::options::CampaignOptions;
use netsplit_core::registry::Registry;
use netsplit_core::untrusted;

use crate::cli::arguments::split_systems;
use crate::cli::config::config_path;
use crate::cli::{CliError, Result};

const MAX_CONFIG_BYTES: u64 = 1 << 20;

/// Adds the systems or the config file among `arguments` to `options`. Returns the campaign file, if there is one.
pub(super) fn apply(
    arguments: &[PathBuf],
    options: &mut CampaignOptions,
    registry: &Registry,
) -> Result<Option<PathBuf>> {
    let mut campaign_file = None;
    for argument in arguments {
        let Some(path) = file_path(argument, registry) else {
            options.systems.push(argument.display().to_string());
            continue;
        };

        let slot = if is_config_file(&path) { &mut options.cluster } else { &mut campaign_file };
        if let Some(other) = slot.replace(path) {
            return Err(CliError::usage(format!(
                "a campaign cannot use both {} and {}",
                other.display(),
                argument.display()
            )));
        }
    }

    if options.cluster.is_some() && !options.systems.is_empty() {
        return Err(CliError::usage("a campaign tests either a config file or named systems; run two campaigns"));
    }
    options.systems = split_systems(&options.systems);
    Ok(campaign_file)
}

/// Fails if the campaign would test the example systems by default, although the user named a file or has a config. An
/// emptied or truncated config is also a valid campaign file.
pub(super) fn require_target(arguments: &[PathBuf], options: &CampaignOptions, registry: &Registry) -> Result<()> {
    if options.cluster.is_some() || !options.systems.is_empty() || registry.own_systems().next().is_some() {
        return Ok(());
    }

    match arguments.first() {
        Some(argument) => Err(CliError::in_file(
            &file_path(argument, registry).unwrap_or_else(|| argument.clone()),
            "the file names nothing to test; a config needs `command`, `compose` or `services`, and a campaign file \
             needs `config` or `systems`",
        )),
        None if Path::new("netsplit.toml").is_file() => Err(CliError::usage(
            "the campaign needs a target; pass netsplit.toml for your own programs, or systems from `netsplit list`",
        )),
        None => Ok(()),
    }
}

/// Returns `None` for the name of a system. A campaign file can have any name, even that of a system.
fn file_path(argument: &Path, registry: &Registry) -> Option<PathBuf> {
    let Some(name) = argument.to_str() else { return Some(argument.to_owned()) };
    if argument.is_file() && (registry.system(name).is_err() || read_table(argument).is_some()) {
        return Some(argument.to_owned());
    }
    config_path(name)
}

/// Returns whether the file describes programs to test, instead of the options of a campaign.
fn is_config_file(path: &Path) -> bool {
    read_table(path).is_some_and(|table| ["command", "compose", "services"].iter().any(|key| table.contains_key(*key)))
}

fn read_table(path: &Path) -> Option<toml::Table> {
    // A pipe can be read only once.
    if !path.is_file() {
        return None;
    }
    untrusted::read_text(path, MAX_CONFIG_BYTES).ok()?.parse().ok()
}
