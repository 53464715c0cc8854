//! Gives a service the surroundings that it has in a container: its files, working directory, environment variables and
//! host names.

use std::net::Ipv4Addr;
use std::path::{Path, PathBuf};

use netsplit_processes::{Error, InitialEntry, Program};

use crate::config_types::application::service::{Service, SharedVolume};
use crate::config_types::node_program::NodeProgram;
use crate::config_types::{Mounts, ProgramCluster};
use crate::simulate::processes::ProgramError;
use crate::simulate::processes::engine::{ProgramsState, mounted_program};

/// The home directory of a service, which is its node's own directory.
const HOME_DIR: &str = "/node";

/// The location of `python` in the official Python images.
const PYTHON_PATH: &str = "/usr/local/bin/python";

/// The programs and the initial file system of a service's node.
pub(crate) struct Container {
    pub(crate) program: Program,
    pub(crate) prepare_program: Option<Program>,
    /// The entries of a new disk, in the order in which they are created.
    pub(crate) entries: Vec<(PathBuf, InitialEntry)>,
}

impl Container {
    /// Returns `None` if `node` does not run a service of the application.
    pub(crate) fn new(
        cluster: &ProgramCluster,
        node: &str,
        node_program: &NodeProgram,
        mounts: &Mounts,
    ) -> Option<Container> {
        let service = cluster.service_definition(node)?;
        let project_dir = mounts.path_in_node(cluster.config_dir());
        let working_dir = service.working_dir.as_ref().map_or_else(|| project_dir.clone(), PathBuf::from);
        let shell = mounted_program(mounts, "/bin/sh".into())
            .current_dir(&working_dir)
            .env("HOME", HOME_DIR)
            .env("HOSTNAME", node);
        let shell = node_program.environment.iter().fold(shell, |program, (name, value)| program.env(name, value));
        let to_program = |command: &[String]| command.split_first().map(|(path, args)| shell.with_command(path, args));
        Some(Container {
            program: to_program(&node_program.command)?,
            prepare_program: to_program(&node_program.prepare),
            entries: list_entries(service, &project_dir, &working_dir),
        })
    }
}

/// Lists the mounts, directories, files and volumes of a service. A mount sorts before the mounts that it contains.
fn list_entries(service: &Service, project_dir: &Path, working_dir: &Path) -> Vec<(PathBuf, InitialEntry)> {
    let link_to = |source: &String| InitialEntry::Link(project_dir.join(source).components().collect());
    let links = service.mounts.iter().map(|(target, source)| (target.into(), link_to(source)));
    let directories = service.directories.iter().map(PathBuf::from).chain([working_dir.to_owned()]);
    let files = service.files.iter().filter(|(path, _)| !service.mounts.contains_key(*path));
    let volumes = service.shared_volumes.iter().map(|(target, SharedVolume { number, initial_contents })| {
        let initial_contents = initial_contents.as_ref().map(|source| project_dir.join(source));
        (target.into(), InitialEntry::SharedVolume { name: number.to_string(), initial_contents })
    });
    // A Dockerfile often makes its entry point executable with `RUN chmod`, which netsplit does not run.
    let scripts = service.commands().filter_map(|command| command.first().filter(|program| program.contains('/')));
    // Files that the service has below a volume's mount point must be created in the volume.
    links
        .chain(volumes)
        .chain(directories.map(|path| (path, InitialEntry::Directory)))
        .chain(files.map(|(path, contents)| (path.into(), InitialEntry::File(contents.clone()))))
        .chain(scripts.map(|script| (working_dir.join(script), InitialEntry::Executable)))
        .collect()
}

impl ProgramsState {
    /// Makes the service names, aliases and fixed addresses of an application reachable from every node.
    pub(crate) fn register_host_names(&mut self, cluster: &ProgramCluster) {
        if cluster.application.dns_server {
            self.engine.enable_dns_server();
        }
        for node in &self.nodes {
            let service_name = cluster.service_name_of(&node.name).filter(|name| *name != node.name);
            let service = cluster.service_definition(&node.name);
            let aliases = service.into_iter().flat_map(|service| &service.aliases).map(String::as_str);
            for name in service_name.into_iter().chain(aliases) {
                self.engine.add_host_alias(node.id, name);
            }
            for address in service.into_iter().flat_map(|service| &service.addresses).skip(1) {
                self.transport.add_host(*address, node.id);
                self.links.add_host(*address, &node.name);
            }
        }
    }

    /// Returns whether `address` is a fixed address of a service other than the address of its node.
    pub(crate) fn is_extra_address(&self, address: Ipv4Addr) -> bool {
        self.services.nodes.values().any(|node| node.definition.addresses.iter().skip(1).any(|extra| *extra == address))
    }

    /// Creates the mounts, directories and files of a service on its node's new disk.
    pub(crate) fn create_service_files(&mut self, node_index: usize) -> Result<(), ProgramError> {
        let node = &self.nodes[node_index];
        for (path, entry) in &node.initial_entries {
            self.engine.create_entry(node.id, &node.program, path, entry).map_err(|error| ProgramError::File {
                node: node.name.clone(),
                name: path.display().to_string(),
                reason: error.to_string(),
            })?;
        }
        if self.services.contains(node_index) {
            self.provide_python(node_index);
        }
        Ok(())
    }

    /// Tells the engine which directories of a node replace a volume that it cannot share.
    pub(crate) fn add_volume_copies(&mut self, node_index: usize) {
        let Some(service) = self.services.nodes.get(&node_index) else { return };
        for (path, volume) in &service.definition.volume_copies {
            self.engine.add_volume_copy(self.nodes[node_index].id, *volume, Path::new(path));
        }
    }

    /// Discards what a container loses in a restart: its process IDs, its shared memory and its tmpfs mounts.
    pub(crate) fn reset_container(&mut self, node_index: usize) -> Result<(), Error> {
        let (node, service) = (&self.nodes[node_index], self.services.nodes.get(&node_index));
        let Some(service) = service.filter(|_| node.start_count > 0) else {
            return Ok(());
        };
        let mount_points: Vec<PathBuf> = node.initial_entries.iter().map(|(path, _)| path.clone()).collect();
        self.engine.reset_container(
            node.id,
            self.services.tmpfs.get(&service.info.name).map_or(&[], Vec::as_slice),
            &mount_points,
        )
    }

    /// Makes `python` an alias of `python3` on a node that lacks it. Images have both, but many hosts do not.
    pub(crate) fn provide_python(&mut self, node_index: usize) {
        if self.find_program(node_index, "python").is_none()
            && let Some(python3) = self.find_program(node_index, "python3")
        {
            let node = &self.nodes[node_index];
            // If this fails, a command that needs `python` reports that it is missing.
            let _ =
                self.engine.create_entry(node.id, &node.program, Path::new(PYTHON_PATH), &InitialEntry::Link(python3));
        }
    }

    /// Searches a node's `PATH` for the program `name`.
    pub(super) fn find_program(&mut self, node_index: usize, name: &str) -> Option<PathBuf> {
        let node = &self.nodes[node_index];
        self.engine.find_program(node.id, &node.program.with_command(name, [""; 0]))
    }

    /// Converts an error from starting a node's program. For a service, the result names the service and the fix.
    pub(crate) fn start_error(&self, node_index: usize, error: Error) -> ProgramError {
        match error {
            Error::NotStarted { program, error } if self.services.contains(node_index) => self.startup_error(
                node_index,
                &format!("cannot run `{program}`: {error}"),
                "netsplit runs the programs on this machine and does not build images. Install the project's \
                 dependencies or build the program first.",
            ),
            error => error.into(),
        }
    }
}
