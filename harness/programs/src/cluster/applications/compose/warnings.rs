//! Reports the parts of a Compose project that have no effect, or another effect than they have with Docker.

use std::collections::{BTreeMap, BTreeSet};

use netsplit_compose::{Container, Diagnostic, Location, Project, Restart, Service, VolumeSource};

use super::{display_path, format_names};

/// The warnings about a project. Settings without effect are combined into one warning.
#[derive(Default)]
pub(super) struct Warnings {
    messages: Vec<Diagnostic>,
    /// The first location of each setting that has no effect.
    unused: BTreeMap<String, Location>,
}

impl Warnings {
    /// Adds warnings, except for those that were already added.
    pub(super) fn extend(&mut self, warnings: impl IntoIterator<Item = Diagnostic>) {
        for warning in warnings {
            if !self.messages.contains(&warning) {
                self.messages.push(warning);
            }
        }
    }

    /// Adds the warnings about a service that can run.
    pub(super) fn add_service(&mut self, name: &str, service: &Service, container: &Container) {
        for setting in &container.unused {
            if setting.name == "network_mode" {
                self.extend([setting.location.diagnostic(format!(
                    "`network_mode` has no effect; `{name}` has its own address, so it must reach other services by \
                     name instead of through localhost"
                ))]);
            } else {
                self.add_unused(&setting.name, &setting.location);
            }
        }
        if !service.extra_hosts.is_empty() {
            self.add_unused("extra_hosts", &service.location);
        }
        if matches!(service.restart, Restart::OnFailure { max_attempts: Some(_) }) {
            self.add_unused("restart: on-failure:N", &service.location);
        }
        for (target, output) in &container.missing_outputs {
            let Some(path) = &output.local_path else { continue };
            self.extend([output.location.diagnostic(format!(
                "`{}` does not exist, so the service has no `{target}`; if it is needed, build or create it",
                display_path(path)
            ))]);
        }
    }

    fn add_unused(&mut self, name: &str, location: &Location) {
        self.unused.entry(name.to_owned()).or_insert_with(|| location.clone());
    }

    /// Adds the warnings that concern several services, and returns all warnings.
    pub(super) fn finish(mut self, project: &Project) -> Vec<Diagnostic> {
        self.add_shared_volumes(project);
        let services = || project.services.values();
        if let Some(service) = services().find(|one| services().any(|other| one.networks.is_disjoint(&other.networks)))
        {
            self.add_unused("networks (all services can reach each other)", &service.location);
        }
        // Every Dockerfile has `RUN` instructions, so a warning about another setting is more useful to locate.
        let location = self.unused.iter().min_by_key(|(name, _)| *name == "RUN").map(|(_, location)| location);
        if let Some(location) = location {
            let names: Vec<&str> = self.unused.keys().map(String::as_str).collect();
            self.messages.push(location.diagnostic(format!(
                "the services run as local programs, so these settings have no effect: {}",
                names.join(", ")
            )));
        }
        self.messages
    }

    fn add_shared_volumes(&mut self, project: &Project) {
        let mut users: BTreeMap<&str, (&Location, BTreeSet<&str>)> = BTreeMap::new();
        for (name, service) in &project.services {
            for volume in service.volumes.values() {
                if let VolumeSource::Named(volume_name) = &volume.source {
                    users.entry(volume_name).or_insert((&volume.location, BTreeSet::new())).1.insert(name);
                }
            }
        }
        for (volume, (location, names)) in users {
            if names.iter().map(|name| project.services[*name].replicas).sum::<u32>() > 1 {
                self.extend([location.diagnostic(format!(
                    "the volume `{volume}` is not shared; each replica of {} has its own copy",
                    format_names(names.into_iter())
                ))]);
            }
        }
    }
}
