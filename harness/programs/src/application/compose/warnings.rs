//! Reports the parts of a Compose project that have no effect, or another effect than they have with Docker.

use std::collections::BTreeMap;

use crate::compose::{Container, Diagnostic, Location, Project, Service};

use super::{display_path, format_names};

/// The Dockerfile instructions that have no effect and that a user cannot remove.
const BUILD_INSTRUCTIONS: [&str; 2] = ["RUN", "USER"];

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

    /// Returns the note about [`BUILD_INSTRUCTIONS`], or `None` if no Dockerfile has them.
    pub(super) fn build_note(&self) -> Option<Diagnostic> {
        let names = BUILD_INSTRUCTIONS.into_iter().filter(|name| self.unused.contains_key(*name));
        let location = &self.unused[names.clone().next()?];
        Some(location.diagnostic(format!(
            "netsplit does not build images, so apart from a plain `mkdir`, these instructions have no effect: {}; \
             install the project's dependencies and build its programs locally",
            format_names(names)
        )))
    }

    /// Adds the warnings that concern several services, and returns all warnings.
    pub(super) fn finish(mut self, project: &Project) -> Vec<Diagnostic> {
        self.unused.retain(|name, _| !BUILD_INSTRUCTIONS.contains(&name.as_str()));
        let services = || project.services.values();
        if let Some(service) = services().find(|one| services().any(|other| one.networks.is_disjoint(&other.networks)))
        {
            self.add_unused("networks (all services can reach each other)", &service.location);
        }
        if let Some(location) = self.unused.values().next() {
            let names: Vec<&str> = self.unused.keys().map(String::as_str).collect();
            self.messages.push(location.diagnostic(format!(
                "the services run as local programs, so these settings have no effect: {}",
                names.join(", ")
            )));
        }
        self.messages
    }
}
