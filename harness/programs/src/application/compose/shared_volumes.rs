//! Decides which volumes of a Compose project the nodes share.
//!
//! A volume is shared if several containers mount it. A bind mount counts as a volume if its directory is empty or
//! missing, because such a directory holds data instead of code.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use crate::compose::paths::{file_name, strip_directory};
use crate::compose::{Diagnostic, Location, Project, VolumeSource};

use super::{display_path, format_names};
use crate::config_types::{Service, SharedVolume};

/// The mount points that a link cannot replace, because a node needs their contents.
const SYSTEM_DIRECTORIES: &str = "/ /bin /dev /dev/shm /etc /etc/ssl /etc/ssl/certs /home /lib /node /opt /run /sbin \
    /tmp /usr /usr/bin /usr/lib /usr/local /usr/local/bin /usr/local/lib /usr/local/share /usr/sbin /usr/share /var \
    /var/lib /var/log /var/run /var/tmp";

/// The names of directories with installed packages. Every node already sees the same local packages.
const PACKAGE_DIRECTORIES: [&str; 5] = [".venv", "node_modules", "site-packages", "vendor", "venv"];

/// The maximum number of project files with which a shared volume can start. Every run copies these files.
const MAX_INITIAL_FILES: usize = 2000;

/// One mount of a volume.
struct VolumeMount<'p> {
    service: &'p str,
    target: &'p str,
    location: &'p Location,
}

/// Adds the shared volumes to `services`, and returns a warning for each volume that cannot be shared. The paths in
/// the services are relative to `config_dir`.
pub(super) fn share_volumes(
    project: &Project,
    services: &mut BTreeMap<String, Service>,
    config_dir: &Path,
) -> Vec<Diagnostic> {
    let mut warnings = Vec::new();
    for (number, (source, mut mounts)) in (1..).zip(find_volumes(project)) {
        mounts.retain(|mount| services.contains_key(mount.service));
        let mut service_names: Vec<&str> = mounts.iter().map(|mount| mount.service).collect();
        service_names.dedup();
        let node_count: usize = service_names.iter().map(|name| services[*name].replicas).sum();
        if node_count < 2 || mounts.iter().all(|mount| PACKAGE_DIRECTORIES.contains(&file_name(mount.target))) {
            continue;
        }
        let find_in = |mount: &VolumeMount<'_>| find_obstacle(mount, &services[mount.service], config_dir);
        if source.is_absolute() && !is_data_dir(source) {
            add_copies(services, &mounts, number);
            continue;
        }
        if let Some((location, reason)) = mounts.iter().find_map(|mount| Some((mount.location, find_in(mount)?))) {
            warnings.push(location.diagnostic(format!(
                "the volume `{}` is not shared, because {reason}; each replica of {} has its own copy",
                display_path(source),
                format_names(service_names.into_iter())
            )));
            add_copies(services, &mounts, number);
            continue;
        }
        for mount in mounts {
            let service = services.get_mut(mount.service).expect("the mounts of other services were removed");
            let initial_contents = find_project_dir(service, mount.target, config_dir);
            let volume = SharedVolume { number, initial_contents };
            service.shared_volumes.insert(mount.target.to_owned(), volume);
        }
    }
    warnings
}

/// Gives each of `mounts` its own copy of a volume. A run is inconclusive if the nodes then miss each other's writes.
fn add_copies(services: &mut BTreeMap<String, Service>, mounts: &[VolumeMount<'_>], number: u32) {
    for mount in mounts {
        let service = services.get_mut(mount.service).expect("the mounts of other services were removed");
        service.volume_copies.insert(mount.target.to_owned(), number);
    }
}

/// Returns the mounts of each volume, keyed by its name or by the absolute path of its directory.
fn find_volumes(project: &Project) -> BTreeMap<&Path, Vec<VolumeMount<'_>>> {
    let mut volumes: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for (service, definition) in &project.services {
        for (target, volume) in &definition.volumes {
            let key = match &volume.source {
                VolumeSource::Named(name) => Path::new(name),
                VolumeSource::Bind(path) if path.is_dir() || is_data_dir(path) => path,
                _ => continue,
            };
            volumes.entry(key).or_default().push(VolumeMount { service, target, location: &volume.location });
        }
    }
    volumes
}

/// Returns whether a directory is missing, or has only hidden files such as `.gitkeep`.
fn is_data_dir(path: &Path) -> bool {
    match std::fs::read_dir(path) {
        Ok(entries) => entries.flatten().all(|entry| entry.file_name().as_encoded_bytes().starts_with(b".")),
        // A missing file of the machine, such as `/etc/timezone`, can also lack an extension.
        Err(_) => !path.exists() && path.extension().is_none() && !path.starts_with("/etc"),
    }
}

/// Returns the reason why a mount prevents the sharing of its volume, if there is one.
fn find_obstacle(mount: &VolumeMount<'_>, service: &Service, config_dir: &Path) -> Option<String> {
    let VolumeMount { service: name, target, .. } = mount;
    let is_nested = |path: &String| strip_directory(path, target).is_some_and(|rest| !rest.is_empty());
    let initial_file_count =
        find_project_dir(service, target, config_dir).map_or(0, |path| count_files(config_dir.join(path)));
    // Of the supported images, only nginx stores no data. Storage faults must reach the files of the other images.
    if service.image.as_ref().is_some_and(|image| !image.contains("nginx")) {
        Some(format!("`{name}` is a database or a message broker, which needs a disk of its own"))
    } else if SYSTEM_DIRECTORIES.split(' ').any(|directory| directory == *target) {
        Some(format!("`{target}` is a system directory (mount the volume at a subdirectory instead)"))
    } else if service.mounts.keys().any(is_nested) {
        Some(format!("`{name}` mounts or copies other files below `{target}`"))
    } else if initial_file_count > MAX_INITIAL_FILES {
        Some(format!("`{target}` of `{name}` starts with more than {MAX_INITIAL_FILES} files"))
    } else {
        None
    }
}

/// Returns the existing directory of the project that `service` sees at `target`, relative to `config_dir`.
fn find_project_dir(service: &Service, target: &str, config_dir: &Path) -> Option<String> {
    // A mount sorts after the mounts that contain it.
    let mut mounts = service.mounts.iter().rev();
    let path =
        mounts.find_map(|(mounted_at, source)| Some(format!("{source}/{}", strip_directory(target, mounted_at)?)))?;
    config_dir.join(&path).is_dir().then(|| path.trim_end_matches('/').to_owned())
}

/// Counts the entries below a directory. The count stops soon after [`MAX_INITIAL_FILES`].
fn count_files(directory: PathBuf) -> usize {
    let (mut pending_dirs, mut count) = (vec![directory], 0);
    while let Some(directory) = pending_dirs.pop().filter(|_| count <= MAX_INITIAL_FILES) {
        for entry in std::fs::read_dir(directory).into_iter().flatten().flatten().take(MAX_INITIAL_FILES + 1) {
            count += 1;
            pending_dirs.extend(entry.file_type().is_ok_and(|file_type| file_type.is_dir()).then(|| entry.path()));
        }
    }
    count
}
