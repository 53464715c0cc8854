//! Converts a service of a Compose project to a [`Service`].

use std::collections::BTreeSet;
use std::path::Path;
use std::time::Duration;

use crate::compose::{self as compose, Condition, Container, Diagnostic, Project, Restart, paths};
use netsplit_core::plan::to_millis;

use super::failure::{BrokenService, Failure};
use super::program::{LocalProgram, ProgramFinder};
use super::settings::{ComposeKeys, Override};
use super::shell::provide_extended_shell;
use super::warnings::Warnings;
use crate::application::images;
use crate::config_types::{HealthCheck, Port, RestartPolicy, Service, StartCondition};

/// Docker's default for both the interval and the timeout of a health check.
const DEFAULT_HEALTH_CHECK_TIME: Duration = Duration::from_secs(30);

/// The maximum number of ports that are kept for a service. A port range can declare thousands of ports.
const MAX_PORTS: usize = 64;

/// The settings without effect on which a service can depend to serve requests.
const ESSENTIAL_SETTINGS: [&str; 3] = ["network_mode", "post_start", "pre_start"];

/// The names of the Linux signals, starting with signal 1.
const SIGNAL_NAMES: &str = "HUP INT QUIT ILL TRAP ABRT BUS FPE KILL USR1 SEGV USR2 PIPE ALRM TERM STKFLT CHLD CONT \
    STOP TSTP TTIN TTOU URG XCPU XFSZ VTALRM PROF WINCH IO PWR SYS";

/// Converts the services of one project, and collects the warnings about them.
pub(super) struct Lowering<'a> {
    pub(super) project: &'a Project,
    pub(super) settings: &'a ComposeKeys,
    pub(super) warnings: Warnings,
}

impl Lowering<'_> {
    /// Returns the service called `name`, and its program unless it uses a supported image.
    pub(super) fn lower(&mut self, name: &str) -> Result<(Service, Option<LocalProgram>), Failure> {
        let (project, settings) = (self.project, self.settings);
        let definition = &project.services[name];
        let no_override = Override::default();
        let table = settings.overrides.get(name).unwrap_or(&no_override);
        let mut container = self.create_container(definition, table)?;
        let error = |message: &str| definition.location.diagnostic(format!("service `{name}`: {message}"));
        provide_extended_shell(&mut container);
        let config_dir = settings.directory.as_path();
        let health_check = container.health_check.command.clone();
        container.health_check.command = ProgramFinder { container: &container, config_dir }.adapt(health_check);
        let finder = ProgramFinder { container: &container, config_dir };
        if images::is_supported(&container.base_image) {
            let entrypoint = finder.adapt(container.entrypoint.clone());
            let mut service = self.convert(name, &container).map_err(|message| error(&message))?;
            service.image = Some(container.base_image.clone());
            service.command = container.command.clone().unwrap_or_default();
            let warnings = images::apply(&mut service, entrypoint.as_deref(), config_dir)
                .map_err(|reason| error(&reason.to_string()))?;
            self.warnings.extend(warnings.iter().map(|warning| error(warning)));
            self.warnings.add_service(name, definition, &container);
            return Ok((service, None));
        }
        let (command, program) = finder.resolve_command().map_err(|missing| {
            let is_dependency = project.services.values().any(|other| other.depends_on.contains_key(name));
            BrokenService { name, definition, table, image: &container.base_image, is_dependency }.explain(&missing)
        })?;
        self.warnings.add_service(name, definition, &container);
        if definition.build.is_none() && table.command.is_none() && finder.runtime().is_none() {
            self.warnings.extend([error(&format!(
                "the files of the image `{}` are not available, so its command finds only local programs; {}",
                container.base_image,
                super::failure::CHECKOUT_ADVICE
            ))]);
        }
        let service = self.convert(name, &container).map_err(|message| error(&message))?;
        Ok((Service { command, ..service }, Some(program)))
    }

    /// Creates the container of a service, and applies the overrides of its command and its working directory.
    fn create_container(&mut self, definition: &compose::Service, table: &Override) -> Result<Container, Diagnostic> {
        let mut container = match Container::new(definition) {
            // A service with a local command can run without its Dockerfile.
            Err(error) if table.command.is_some() => {
                self.warnings.extend([error.location.diagnostic(format!("the build is ignored: {}", error.message))]);
                let mut definition = definition.clone();
                (definition.build, definition.image) = (None, None);
                Container::new(&definition)?
            }
            result => result?,
        };
        if table.command.is_some() {
            (container.entrypoint, container.command) = (None, table.command.clone());
        }
        if let Some(directory) = &table.working_dir {
            container.set_local_working_dir(directory);
        } else if !images::is_supported(&container.base_image) {
            let has_project_files = container.mount_working_dir();
            let context = definition.build.as_ref().and_then(|build| build.context.as_ref());
            if table.command.is_some() && !has_project_files {
                container
                    .set_local_working_dir(context.filter(|path| path.is_dir()).unwrap_or(&self.settings.directory));
            } else if container.mounts.iter().next().is_some() {
                container.working_dir.get_or_insert_with(|| "/".to_owned());
            }
        }
        Ok(container)
    }

    /// Converts everything except the command and the image.
    fn convert(&self, name: &str, container: &Container) -> Result<Service, String> {
        let (services, definition) = (&self.project.services, &self.project.services[name]);
        let mut environment = container.environment.clone();
        if let Some(path) = environment.get_mut("PATH") {
            // The base image's `PATH` is unknown, so a reference to it has left an empty entry.
            *path = path.split(':').filter(|entry| !entry.is_empty()).collect::<Vec<_>>().join(":");
        }
        let mut seen_ports = BTreeSet::new();
        let ports = container.ports.iter().filter(|port| {
            port.is_tcp && port.target != 0 && (seen_ports.insert(port.target) || port.published.is_some())
        });
        let dependencies = definition.depends_on.iter().filter(|(target, _)| services.contains_key(*target));
        let unused_settings = container.unused.iter().map(|setting| setting.name.clone());
        let check = &container.health_check;
        let check_time = |time: Option<Duration>| {
            to_millis(time.filter(|time| !time.is_zero()).unwrap_or(DEFAULT_HEALTH_CHECK_TIME))
        };
        Ok(Service {
            replicas: definition.replicas as usize,
            environment,
            files: container.files.clone(),
            working_dir: container.working_dir.clone(),
            mounts: container
                .mounts
                .iter()
                .map(|(target, path)| (target.to_owned(), self.portable_path(path)))
                .collect(),
            directories: container.directories.iter().filter(|path| needs_creating(path, container)).cloned().collect(),
            aliases: definition.aliases.iter().filter(|alias| !services.contains_key(*alias)).cloned().collect(),
            ignored_settings: unused_settings.filter(|name| ESSENTIAL_SETTINGS.contains(&name.as_str())).collect(),
            addresses: definition.addresses.clone(),
            ports: ports.take(MAX_PORTS).map(|port| Port { target: port.target, published: port.published }).collect(),
            depends_on: dependencies
                .map(|(target, entry)| (target.clone(), start_condition(entry.condition)))
                .collect(),
            health_check: check.command.clone().filter(|command| !command.is_empty()).map(|command| HealthCheck {
                command,
                interval_ms: check_time(check.start_interval.or(check.interval)),
                timeout_ms: check_time(check.timeout),
            }),
            restart: match definition.restart {
                Restart::No => RestartPolicy::No,
                Restart::OnFailure { .. } => RestartPolicy::OnFailure,
                Restart::Always => RestartPolicy::Always,
            },
            max_restarts: match definition.restart {
                Restart::OnFailure { max_attempts } => max_attempts,
                Restart::No | Restart::Always => None,
            },
            stop_signal: container.stop_signal.as_deref().map(signal_number).transpose()?,
            stop_grace_ms: definition.stop_grace_period.map(to_millis),
            ..Service::default()
        })
    }

    /// Returns `path` relative to the config file, unless the two have only the root directory in common.
    fn portable_path(&self, path: &Path) -> String {
        let directory = &self.settings.directory;
        if directory.ancestors().any(|ancestor| ancestor.parent().is_some() && path.starts_with(ancestor)) {
            paths::relative_to(directory, path)
        } else {
            path.display().to_string()
        }
    }
}

/// Returns whether a directory of the container is not already provided by a mount.
fn needs_creating(directory: &str, container: &Container) -> bool {
    directory != "/" && !container.mounts.resolve(directory).is_some_and(|path| path.exists())
}

fn start_condition(condition: Condition) -> StartCondition {
    match condition {
        Condition::Started => StartCondition::Started,
        Condition::Healthy => StartCondition::Healthy,
        Condition::Completed => StartCondition::Completed,
    }
}

/// Converts a signal such as `SIGINT`, `int` or `2` to its Linux number.
fn signal_number(signal: &str) -> Result<i32, String> {
    let name = signal.to_ascii_uppercase();
    let name = name.strip_prefix("SIG").unwrap_or(&name);
    let by_name = SIGNAL_NAMES.split(' ').zip(1..).find(|(known, _)| *known == name).map(|(_, number)| number);
    let real_time =
        name.strip_prefix("RTMIN+").and_then(|offset| offset.parse::<u8>().ok()).map(|offset| 34 + i32::from(offset));
    by_name
        .or(real_time)
        .or(name.parse().ok())
        .ok_or_else(|| format!("unknown stop signal `{signal}`; use a name such as `SIGTERM`"))
}
