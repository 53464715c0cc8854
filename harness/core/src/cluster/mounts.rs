//! The host directories that are mounted for nodes: the project directory, at a fixed path, and the directories listed
//! in `share`.

use std::path::{Path, PathBuf};

use netsplit_processes::{PROJECT_DIRECTORY, Program};

use super::{MOUNTED_PROJECT_FORMAT, ProgramCluster};

/// The host directories that are mounted for the nodes of a run.
#[derive(Clone, Debug, Default)]
pub struct Mounts {
    /// The directory that nodes see at [`PROJECT_DIRECTORY`].
    project_dir: Option<PathBuf>,
    /// The directories listed in `share`, in which a node's writes reach the host's file system.
    shared_dirs: Vec<PathBuf>,
}

impl ProgramCluster {
    /// Returns the mounts for a plan of the given format.
    #[doc(hidden)]
    pub fn mounts(&self, plan_format: u32) -> Mounts {
        let project_dir = match (&self.file, &self.maelstrom) {
            // Real-time runs have no private file system.
            _ if self.real_time => None,
            // Older capsules were recorded with the host's path, and may only replay with that path.
            _ if plan_format < MOUNTED_PROJECT_FORMAT => None,
            (Some(_), _) => Some(self.config_dir()),
            // `netsplit maelstrom test` has no config file, only the absolute path of a program.
            (None, Some(_)) => Path::new(self.command[0].as_str()).parent().map(Path::to_owned),
            (None, None) => None,
        };
        Mounts {
            // A capsule can be replayed where its config file's directory does not exist, if the commands do not use
            // that directory.
            project_dir: project_dir.filter(|project_dir| {
                project_dir.is_absolute() && project_dir.is_dir() && !is_system_directory(project_dir)
            }),
            shared_dirs: self.share.iter().map(|directory| self.config_dir().join(directory)).collect(),
        }
    }
}

/// Returns whether `directory` is or contains a directory of installed programs.
///
/// Installed programs such as `/usr/bin/python3` must keep their paths, which are the same in every checkout anyway.
fn is_system_directory(directory: &Path) -> bool {
    ["/usr/local/bin", "/usr/bin", "/bin"].iter().any(|bin_dir| Path::new(bin_dir).starts_with(directory))
}

impl Mounts {
    /// Returns the path at which nodes see a host path.
    pub fn path_in_node(&self, host_path: PathBuf) -> PathBuf {
        match self.project_dir.as_ref().and_then(|project| host_path.strip_prefix(project).ok()) {
            Some(relative_path) => {
                Path::new(PROJECT_DIRECTORY).components().chain(relative_path.components()).collect()
            }
            None => host_path,
        }
    }

    /// Creates a `Program` for the executable at the host path `path`, with these directories mounted.
    pub fn program(&self, path: PathBuf) -> Program {
        let program = Program::new(self.path_in_node(path));
        self.shared_dirs.iter().fold(self.project_dir.iter().fold(program, Program::project), Program::share)
    }
}
