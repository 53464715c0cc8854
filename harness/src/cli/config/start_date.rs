//! Chooses the date on which real programs start. Like the seed, it can change a whole run.

use netsplit_core::date;
use netsplit_core::registry::Registry;
use netsplit_programs::config_types::ProgramConfig;

use super::target::needs_programs;
use crate::cli::{CliError, Result};

const BUILT_IN_DATE: &str = "2027-01-02";

/// The flag `--date`.
#[derive(clap::Args)]
pub(in crate::cli) struct DateArgument {
    /// The date that real programs see at the start of a run, such as 2027-03-01 [default: `date` in the config]
    #[arg(long, value_name = "DATE", value_parser = parse)]
    date: Option<String>,
}

impl DateArgument {
    /// Replaces the date in the registry's config.
    pub(in crate::cli) fn apply(&self, registry: Registry) -> Result<Registry> {
        if self.date.is_none() {
            return Ok(registry);
        }

        let mut cluster = registry.program_config().cloned().ok_or_else(|| needs_programs("--date"))?;
        cluster.date.clone_from(&self.date);
        Ok(registry.with_cluster(&cluster))
    }
}

/// Returns the date for a config that has none. Its programs may have certificates that are valid only now.
pub(in crate::cli) fn for_config() -> Result<String> {
    Ok(from_environment()?.unwrap_or_else(date::today))
}

pub(super) fn for_built_in_server() -> Result<String> {
    Ok(from_environment()?.unwrap_or_else(|| BUILT_IN_DATE.to_owned()))
}

fn from_environment() -> Result<Option<String>> {
    let value = std::env::var_os("NETSPLIT_DATE").filter(|value| !value.is_empty());
    let date = value.map(|value| parse(&value.to_string_lossy())).transpose();
    date.map_err(|problem| CliError::usage(format!("NETSPLIT_DATE: {problem}")))
}

fn parse(text: &str) -> Result<String, String> {
    date::parse_date(text).map(|_| text.to_owned())
}
