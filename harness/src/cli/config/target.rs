//! Resolves the target of a command, which is a registered system, a built-in server or a config file.

use std::path::{Path, PathBuf};

use netsplit_core::registry::Registry;
use netsplit_nemesis::NONE;
use netsplit_programs::ProgramRegistry;
use netsplit_programs::config_types::ProgramConfig;
use netsplit_programs::servers::BuiltInServer;

use super::{PlanArguments, start_date};
use crate::cli::output::print_progress;
use crate::cli::programs::{with_measured_startup, with_observed_timeouts};
use crate::cli::{CliError, Result};

impl PlanArguments {
    /// Returns a registry that has the target. For a registered system, this is `registry` itself.
    pub(super) fn target_registry(&self, registry: &Registry) -> Result<Registry> {
        let registry = resolve_registry(self.config_file().as_deref(), self.system_name(), registry)?;
        if self.config_file().is_none() && self.system_name().is_none() && Path::new("netsplit.toml").is_file() {
            print_progress(
                "note: this command does not use netsplit.toml; to test your own programs, pass that file as an argument",
            );
        }
        self.complete_cluster(registry)
    }

    /// Adds the flags for real programs, and what a probe observes, to the registry's config. Rust nodes have no config.
    fn complete_cluster(&self, registry: Registry) -> Result<Registry> {
        let registry = self.date.apply(registry)?;
        let Some(mut cluster) = registry.program_config().cloned() else {
            return if self.real_time { Err(needs_programs("--real-time")) } else { Ok(registry) };
        };

        if self.real_time {
            cluster = cluster.into_real_time();
        }
        if cluster.real_time {
            crate::cli::ignored_flags::warn(&["--date"], "in real-time mode, in which programs see the real date");
        }
        let registry = registry.with_cluster(&cluster);

        // Only generated faults depend on the programs' timeouts.
        if self.schedule.is_none() && self.fault.is_empty() && self.nemesis.as_deref() != Some(NONE.name) {
            Ok(with_observed_timeouts(registry))
        } else {
            Ok(with_measured_startup(registry))
        }
    }

    /// Returns the config file that the positional argument names.
    fn config_file(&self) -> Option<PathBuf> {
        config_path(self.target.as_deref()?)
    }

    /// Returns the positional argument, unless it is a path.
    pub(super) fn system_name(&self) -> Option<&str> {
        self.target.as_deref().filter(|target| config_path(target).is_none())
    }
}

/// Interprets a positional argument as the path of a config file, or returns `None` if it is a system name.
///
/// The decision depends only on the argument's spelling, so a local file named `raft` cannot hide the system. A
/// directory refers to the `netsplit.toml` inside it.
pub(in crate::cli) fn config_path(argument: &str) -> Option<PathBuf> {
    let path = Path::new(argument);
    let is_toml = path.extension().is_some_and(|extension| extension.eq_ignore_ascii_case("toml"));
    let is_path = is_toml || argument.contains(std::path::is_separator) || matches!(argument, "." | "..");
    is_path.then(|| if path.is_dir() { path.join("netsplit.toml") } else { path.to_owned() })
}

/// Returns the registry to use for a command.
///
/// If a config file is given, its cluster is registered and its programs are allowed to run. If `system_name` names a
/// built-in server, that server's cluster is registered. Otherwise, `registry` is returned unchanged.
pub(in crate::cli) fn resolve_registry(
    config_file: Option<&Path>,
    system_name: Option<&str>,
    registry: &Registry,
) -> Result<Registry> {
    let Some(file) = config_file else {
        return Ok(match system_name.and_then(|name| find_server(name, registry)) {
            Some(server) => {
                registry.with_cluster(&server.cluster().with_default_date(&start_date::for_built_in_server()?))
            }
            None => registry.clone(),
        });
    };
    let (config_file, warnings) = netsplit_programs::config::read_with_warnings(file).map_err(CliError::usage)?;
    for warning in warnings {
        print_progress(&format!("note: {warning}"));
    }
    config_file.allow();
    Ok(registry.with_cluster(&config_file.with_default_date(&start_date::for_config()?)))
}

pub(super) fn needs_programs(flag: &str) -> CliError {
    CliError::usage(format!("`{flag}` applies only to real programs; use it with a config file or a built-in server"))
}

/// Returns the built-in server with exactly this name.
pub(in crate::cli) fn find_server(name: &str, registry: &Registry) -> Option<&'static BuiltInServer> {
    registry.builtin_servers().iter().find(|server| server.name == name)
}
