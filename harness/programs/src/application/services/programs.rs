//! Builds the program of a service's node, and lists the project's files that the services name.

use std::path::{Path, PathBuf};

use crate::application::images;
use crate::config_types::{Mounts, NodeProgram, ProgramCluster, Service};

impl ProgramCluster {
    /// Returns the commands and the environment of a service. The simulation creates the service's files itself,
    /// because they are not confined to the node's directory.
    pub(crate) fn service_program(&self, service: &Service, mounts: &Mounts) -> NodeProgram {
        let mut environment = service.environment.clone();
        environment.insert("PATH".to_owned(), self.service_search_path(service, images::program_dirs(service), mounts));
        NodeProgram {
            command: service.command.clone(),
            prepare: service.prepare.clone(),
            environment,
            ..NodeProgram::default()
        }
    }

    /// Returns the paths that the services mount or name in their commands, relative to the config file's directory. A
    /// word of a command does not have to be the path of an existing file.
    pub(crate) fn service_paths(&self) -> Vec<PathBuf> {
        let mut paths = Vec::new();
        for service in self.application.services.values() {
            paths.extend(service.mounts.values().map(PathBuf::from));
            paths.extend(service.commands().flatten().filter_map(|word| project_path(service, word)));
        }
        paths.iter().map(|path| path.strip_prefix(".").unwrap_or(path).components().collect()).collect()
    }
}

/// Translates a path that a service uses to a path in the project. Returns `None` if the path is not mounted.
fn project_path(service: &Service, path: &str) -> Option<PathBuf> {
    let path = Path::new(service.working_dir.as_deref().unwrap_or_default()).join(path);
    if !path.has_root() {
        return Some(path);
    }
    // A mount sorts after the mounts that contain it.
    service
        .mounts
        .iter()
        .rev()
        .find_map(|(target, source)| Some(Path::new(source).join(path.strip_prefix(target).ok()?)))
}
