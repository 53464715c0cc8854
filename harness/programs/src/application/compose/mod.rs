//! Turns the Compose project that a config names into [`Service`] values.
//!
//! The project is read together with the config. The plan stores only the resulting services, so a replay reads
//! the project again only for secrets and for values from the environment.
//!
//! | Module | Purpose |
//! |---|---|
//! | `settings` | Reads the config keys `compose`, `profiles` and `override`. |
//! | `lowering` | Converts one Compose service. |
//! | `program` | Finds the local program that runs a service's command. |
//! | `shared_volumes` | Decides which volumes the nodes share. |
//! | `shell` | Provides a shell for scripts that were written for Alpine Linux. |
//! | `entry_point` | Guesses the URL of the application. |
//! | `failure` | Explains why a service cannot run. |
//! | `warnings` | Reports the settings that have no effect. |

mod entry_point;
mod failure;
mod lowering;
mod program;
mod settings;
mod shared_volumes;
mod shell;
#[cfg(test)]
mod tests;
mod warnings;

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

pub use crate::compose::{Diagnostic, read_env_file};
use crate::compose::{Location, Options, Project, Result, Variables, VolumeSource, format_names, paths};

pub use self::failure::{Failure, LikelyFix};
use self::lowering::Lowering;
pub use self::program::LocalProgram;
use self::settings::ComposeKeys;
use self::warnings::Warnings;
use crate::config_types::{MAX_NODES, Service};
use crate::untrusted::sanitize;

/// The top-level keys of a config that this module reads. A plan does not store them.
pub(crate) const KEYS: [&str; 3] = ["compose", "override", "profiles"];

/// The maximum length of a message, which can quote the project's files.
const MAX_MESSAGE_CHARS: usize = 900;

/// The services of a Compose project. The messages are safe to print.
#[derive(Debug, Default)]
#[non_exhaustive]
pub struct ComposeServices {
    /// The services that can run, keyed by name.
    pub services: BTreeMap<String, Service>,
    /// The program of each service that does not use a supported image.
    pub programs: BTreeMap<String, LocalProgram>,
    /// The services that cannot run on this machine, keyed by name.
    pub failures: BTreeMap<String, Failure>,
    /// The values from the environment and from env files, each after the name of its variable.
    pub(crate) external_values: BTreeSet<(String, String)>,
    /// The secrets that only the services read.
    pub(crate) other_secrets: BTreeSet<(String, String)>,
    /// The Compose files, env files and secret files of the project.
    pub input_files: BTreeSet<PathBuf>,
    /// The tmpfs mounts of the services that have any.
    pub(crate) tmpfs: BTreeMap<String, Vec<PathBuf>>,
    /// The URL at which users most likely reach the application, without a path, and the name of that service. The
    /// service may be unable to run.
    pub entry_point: Option<(String, String)>,
    /// The profiles that the project defines.
    pub profiles: BTreeSet<String>,
    /// The problems that do not prevent a run.
    pub warnings: Vec<Diagnostic>,
    /// The note about the Dockerfile instructions that have no effect. Almost every Dockerfile has such instructions,
    /// so the note is not repeated in every run.
    pub build_note: Option<Diagnostic>,
}

impl ComposeServices {
    /// Fails with the error of the first service that cannot run. The message also names the other such services.
    pub(crate) fn require_all(self) -> Result<ComposeServices> {
        let Some(mut error) = self.failures.values().next().map(|failure| failure.error.clone()) else {
            return Ok(self);
        };
        if self.failures.len() > 1 {
            let others = format_names(self.failures.keys().skip(1).map(String::as_str));
            error.message = format!("{}; these services cannot run either: {others}", error.message);
        }
        Err(error)
    }
}

/// Reads the Compose project of a config, which has the path `config_path` and the content `config_text`. The result is
/// empty if the config has no key `compose`.
pub fn load(config_path: &Path, config_text: &str) -> Result<ComposeServices> {
    load_with_variables(config_path, config_text, &process_variables)
}

/// Returns the Compose files that `docker compose` would use in `directory`. The result is empty if there are none.
pub fn discover_files(directory: &Path) -> Result<Vec<PathBuf>> {
    crate::compose::discover_files(directory, &process_variables()).map_err(for_display)
}

fn process_variables() -> Variables {
    let variables = std::env::vars_os();
    variables.filter_map(|(name, value)| Some((name.into_string().ok()?, value.into_string().ok()?))).collect()
}

fn load_with_variables(
    config_path: &Path,
    config_text: &str,
    variables: &dyn Fn() -> Variables,
) -> Result<ComposeServices> {
    let Some(settings) = ComposeKeys::parse(config_path, config_text).map_err(for_display)? else {
        return Ok(ComposeServices::default());
    };
    let mut result = load_project(&settings, variables()).map_err(for_display)?;
    result.warnings = result.warnings.into_iter().map(for_display).collect();
    result.build_note = result.build_note.map(for_display);
    for failure in result.failures.values_mut() {
        failure.error = for_display(failure.error.clone());
    }
    Ok(result)
}

fn load_project(settings: &ComposeKeys, variables: Variables) -> Result<ComposeServices> {
    let options = Options {
        files: settings.files(&variables)?,
        profiles: settings.profiles.clone(),
        skipped_services: settings.skipped_services(),
        variables,
    };
    let mut project = Project::load(&options)?;
    settings.check_names(&project)?;
    share_builds(&mut project);
    for (name, service) in &mut project.services {
        settings.apply_override(name, service);
    }
    project.services.retain(|_, service| service.replicas > 0);
    check_node_count(&project)?;
    alias_extra_hosts(&mut project);
    let mut result = ComposeServices { warnings: project.warnings.clone(), ..ComposeServices::default() };
    let mut lowering = Lowering { project: &project, settings, warnings: Warnings::default() };
    for (name, definition) in &project.services {
        match lowering.lower(name) {
            Ok((service, program)) => {
                for (target, _) in definition.volumes.iter().filter(|(_, volume)| volume.source == VolumeSource::Tmpfs)
                {
                    result
                        .tmpfs
                        .entry(name.clone())
                        .or_default()
                        .push(super::images::storage_path(&service, target).into());
                }
                result.services.insert(name.clone(), service);
                result.programs.extend(program.map(|program| (name.clone(), program)));
            }
            Err(failure) => {
                result.failures.insert(name.clone(), failure);
            }
        }
    }
    result.warnings.extend(shared_volumes::share_volumes(&project, &mut result.services, &settings.directory));
    result.build_note = lowering.warnings.build_note();
    result.warnings.extend(lowering.warnings.finish(&project));
    result.entry_point = entry_point::find(&project, &result.services);
    result.profiles = project.profiles;
    result.external_values = project.external_values;
    result.input_files = project.input_files;
    result.other_secrets = project.other_secrets;
    Ok(result)
}

/// Gives a service that has no `build` the build of the service that produces its image.
fn share_builds(project: &mut Project) {
    let normalize = |image: &String| image.strip_suffix(":latest").unwrap_or(image).to_owned();
    let builds: BTreeMap<_, _> = (project.services.values())
        .filter_map(|service| Some((normalize(service.image.as_ref()?), service.build.clone()?)))
        .collect();
    for service in project.services.values_mut().filter(|service| service.build.is_none()) {
        service.build = service.image.as_ref().and_then(|image| builds.get(&normalize(image))).cloned();
    }
}

/// Rejects a project with too many containers. The error points to the service with the most replicas.
fn check_node_count(project: &Project) -> Result<()> {
    let total: u64 = project.services.values().map(|service| u64::from(service.replicas)).sum();
    match project.services.iter().max_by_key(|(_, service)| service.replicas) {
        Some((name, service)) if total > MAX_NODES => Err(service.replicas_location.diagnostic(format!(
            "the services have {total} replicas in total, but the limit is {MAX_NODES}; lower the number here, or set \
             `replicas` in the table {} of the config",
            override_header(name)
        ))),
        _ => Ok(()),
    }
}

/// Turns each entry of `extra_hosts` that has the fixed address of a service into an alias of that service.
fn alias_extra_hosts(project: &mut Project) {
    let entries: BTreeSet<_> = project.services.values().flat_map(|service| service.extra_hosts.clone()).collect();
    let mut converted = BTreeSet::new();
    for entry @ (host, address) in &entries {
        let Ok(address) = address.parse() else { continue };
        if let Some(service) = project.services.values_mut().find(|service| service.addresses.contains(&address)) {
            service.aliases.insert(host.clone());
            converted.insert(entry);
        }
    }
    for service in project.services.values_mut() {
        service.extra_hosts.retain(|entry| !converted.contains(entry));
    }
}

/// Returns the header of the config table that overrides a service, such as `[override.web]`.
pub fn override_header(service: &str) -> String {
    if service.contains('.') { format!("[override.\"{service}\"]") } else { format!("[override.{service}]") }
}

/// Escapes the message, and shortens the path if the file is in the current directory.
fn for_display(Diagnostic { location, message }: Diagnostic) -> Diagnostic {
    let file = sanitize(&display_path(&location.file), MAX_MESSAGE_CHARS).into();
    Location { file, ..location }.diagnostic(sanitize(&message, MAX_MESSAGE_CHARS))
}

/// Returns `path` relative to the current directory if it is in that directory.
fn display_path(path: &Path) -> String {
    match std::env::current_dir() {
        Ok(directory) if path.starts_with(&directory) => paths::relative_to(&directory, path),
        _ => path.display().to_string(),
    }
}
