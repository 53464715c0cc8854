//! Combines a service with its Dockerfile, as Docker does when it creates a container.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use crate::compose::VolumeSource::{Anonymous, Bind, Content, External, Named, Tmpfs};
use crate::compose::dockerfile::{self, Image};
use crate::compose::mounts::is_system_directory;
use crate::compose::paths::{join_in_container, strip_directory};
use crate::compose::{
    BuildOutput, HealthCheck, Location, Mounts, Port, Result, Service, UnusedSetting, Variables, VolumeSource,
};

/// The path at which a local working directory is mounted if the container has no other path for it.
const FALLBACK_WORKING_DIR: &str = "/workspace";

/// The top-level directories whose contents belong to this machine's kernel or to Docker.
const MACHINE_DIRECTORIES: [&str; 6] = ["/dev", "/proc", "/sys", "/run", "/var/run", "/var/lib/docker"];

/// The command, the environment and the files of a service. The settings of the base image are not included, because
/// the image is not available.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Container {
    /// The service's image, or the image that its Dockerfile is based on.
    pub base_image: String,
    /// The entrypoint, or `None` if the base image determines it.
    pub entrypoint: Option<Vec<String>>,
    /// The command, or `None` if the base image determines it.
    pub command: Option<Vec<String>>,
    /// The environment variables.
    pub environment: Variables,
    /// The working directory, or `None` if the base image determines it.
    pub working_dir: Option<String>,
    /// The local files that are copied or mounted into the container. All of them exist.
    pub mounts: Mounts,
    /// The contents of the files that are defined inline, keyed by absolute path.
    pub files: BTreeMap<String, String>,
    /// The directories that must exist, such as the mount points of named volumes.
    pub directories: BTreeSet<String>,
    /// The published ports, followed by the exposed ports.
    pub ports: Vec<Port>,
    /// The health check.
    pub health_check: HealthCheck,
    /// The name or number of the signal that stops the container.
    pub stop_signal: Option<String>,
    /// The copied or mounted files that do not exist on this machine, keyed by their absolute path in the container.
    pub missing_outputs: BTreeMap<String, BuildOutput>,
    /// The settings and the Dockerfile instructions that have no effect.
    pub unused: Vec<UnusedSetting>,
}

impl Container {
    /// Reads the Dockerfile of `service`, if it has one, and applies the settings of the service.
    pub fn new(service: &Service) -> Result<Container> {
        let image = match &service.build {
            Some(build) => dockerfile::evaluate(build)?,
            None => Image::from_base(service.image.clone().unwrap_or_default()),
        };
        let mut environment = image.environment;
        for (name, value) in &service.environment {
            match value {
                Some(value) => environment.insert(name.clone(), value.clone()),
                None => environment.remove(name),
            };
        }
        let working_dir = service.working_dir.as_ref().map(|path| join_in_container("/", path));
        let unused_instructions = image.unused.into_iter().map(|(name, location)| UnusedSetting { name, location });
        let mut container = Container {
            base_image: image.base,
            entrypoint: service.entrypoint.clone().or(image.entrypoint),
            // Docker discards the image's command if the service replaces the entrypoint.
            command: service.command.clone().or(image.command.filter(|_| service.entrypoint.is_none())),
            environment,
            working_dir: working_dir.or(Some(image.working_dir)).filter(|path| !path.is_empty()),
            mounts: image.mounts,
            files: image.files,
            directories: image.directories.into_iter().chain(image.created_directories).collect(),
            ports: [&service.ports[..], &service.expose, &image.ports].concat(),
            health_check: service.health_check.clone().or(image.health_check),
            stop_signal: service.stop_signal.clone().or(image.stop_signal),
            missing_outputs: image.missing_outputs,
            unused: service.unused.iter().cloned().chain(unused_instructions).collect(),
        };
        // The targets are sorted, so an outer volume is mounted before the volumes inside it.
        for (target, volume) in &service.volumes {
            container.add_volume(target, &volume.source, &volume.location);
        }
        let mounts = &container.mounts;
        container.missing_outputs.retain(|target, output| {
            let local_path = mounts.resolve(target);
            let exists = local_path.as_ref().is_some_and(|path| path.exists());
            output.local_path = output.local_path.take().or(local_path);
            !exists
        });
        Ok(container)
    }

    fn add_volume(&mut self, target: &str, source: &VolumeSource, location: &Location) {
        match source {
            Bind(path) if !belongs_to_machine(path, target) && path.exists() => {
                self.files.retain(|file, _| strip_directory(file, target).is_none());
                self.mounts.bind(target, path);
            }
            Content(content) => {
                self.files.insert(target.to_owned(), content.clone());
            }
            Bind(path) if belongs_to_machine(path, target) => self.add_unused(target, location),
            External => self.add_unused(target, location),
            Bind(path) if path.extension().is_some() => {
                let output =
                    BuildOutput { local_path: Some(path.clone()), go_package: None, location: location.clone() };
                self.missing_outputs.insert(target.to_owned(), output);
            }
            // Docker creates a missing bind mount as an empty directory. It fills a new volume with the image's files,
            // so a volume at `/app/node_modules` keeps the installed packages.
            Bind(_) | Named(_) | Anonymous | Tmpfs => {
                self.directories.insert(target.to_owned());
            }
        }
    }

    fn add_unused(&mut self, target: &str, location: &Location) {
        self.unused.push(UnusedSetting { name: format!("volumes: {target}"), location: location.clone() });
    }

    /// Sets the working directory to a directory on this machine, and mounts that directory if necessary.
    pub fn set_local_working_dir(&mut self, directory: &Path) {
        let target = self.mounts.find_target(directory).unwrap_or_else(|| FALLBACK_WORKING_DIR.to_owned());
        if self.mounts.resolve(&target).as_deref() != Some(directory) {
            self.mounts.bind(&target, directory);
        }
        self.working_dir = Some(target);
    }

    /// Makes the working directory correspond to the local directory that its files come from. Returns whether there is
    /// such a directory.
    pub fn mount_working_dir(&mut self) -> bool {
        let working_dir = self.working_dir.clone().unwrap_or_else(|| "/".to_owned());
        let Some(origin) = self.mounts.mount_origin(&working_dir) else { return false };
        if is_system_directory(&working_dir) {
            self.set_local_working_dir(&origin);
            // Relative paths must also reach the files that were copied from other local directories.
            let (new_dir, mounts) = (self.working_dir.clone().unwrap_or_default(), self.mounts.clone());
            for (target, source) in mounts.iter().filter(|(_, source)| *source != origin.as_path()) {
                if let Some(name) = strip_directory(target, &working_dir).filter(|name| !name.contains('/')) {
                    self.mounts.copy(&join_in_container(&new_dir, name), source);
                }
            }
        }
        true
    }
}

/// Returns whether a bind mount gives the container access to the machine itself, such as Docker's socket or the
/// machine's time zone. A simulated node must not have this access.
fn belongs_to_machine(source: &Path, target: &str) -> bool {
    let is_special_file = source.metadata().is_ok_and(|metadata| !metadata.is_file() && !metadata.is_dir());
    let is_in_machine_directory = MACHINE_DIRECTORIES.iter().any(|directory| source.starts_with(directory));
    is_special_file
        || source.parent().is_none()
        || (is_in_machine_directory && !source.starts_with("/run/media") && !source.starts_with("/dev/shm"))
        || (source.starts_with("/etc") && source == Path::new(target))
}
