//! The host directories that are mounted for nodes: the project directory, at a fixed path, and the directories listed
//! in `share`.

use std::path::{Component, Path, PathBuf};

use netsplit_runtime::platform::PROJECT_DIRECTORY;

use crate::config_types::ProgramCluster;

/// The host directories that are mounted for the nodes of a run.
#[derive(Clone, Debug, Default)]
pub struct Mounts {
    /// The directory that nodes see at [`PROJECT_DIRECTORY`].
    pub project_dir: Option<PathBuf>,
    /// If `project_dir` is above the config file's directory, that directory and its path relative to `project_dir`.
    config_dir: Option<(PathBuf, PathBuf)>,
    /// The directories listed in `share`, in which a node's writes reach the host's file system.
    pub shared_dirs: Vec<PathBuf>,
}

impl ProgramCluster {
    /// Returns the directories that the nodes see.
    pub fn mounts(&self) -> Mounts {
        let outer_dir = self.outer_project_dir().filter(|_| !self.real_time);
        let project_dir = match (&self.file, &self.maelstrom) {
            // Real-time runs have no private file system.
            _ if self.real_time => None,
            (Some(_), _) => Some(outer_dir.as_ref().map_or_else(|| self.config_dir(), |(dir, _)| dir.clone())),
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
            config_dir: outer_dir.map(|(_, relative_path)| (self.config_dir(), relative_path)),
            shared_dirs: self.share.iter().map(|directory| self.config_dir().join(directory)).collect(),
        }
    }

    /// Returns the root of the project if the config refers to files above its own directory, as in
    /// `compose = "../compose.yaml"`. Also returns the path from that root to the config file's directory.
    ///
    /// The root never lies above a Git checkout, so that programs do not see the checkout's name.
    fn outer_project_dir(&self) -> Option<(PathBuf, PathBuf)> {
        self.file.as_ref()?;
        let mounted_paths = self.application.services.values().flat_map(|service| service.mounts.values());
        let words = self.all_commands().flat_map(|command| command.iter());
        let paths =
            mounted_paths.map(String::as_str).chain(words.filter_map(|word| word.as_str().strip_prefix("{here}/")));
        let count_levels = |path| Path::new(path).components().take_while(|part| *part == Component::ParentDir).count();
        let level_count = paths.map(count_levels).max().filter(|&level_count| level_count > 0)?;
        let config_dir = self.config_dir().canonicalize().ok()?;
        let checkout = config_dir.ancestors().take(level_count).find(|dir| is_git_checkout(dir));
        let root = checkout.or_else(|| config_dir.ancestors().nth(level_count))?;
        let relative_path = config_dir.strip_prefix(root).ok()?.to_owned();
        (root != config_dir && !is_system_directory(root)).then(|| (root.to_owned(), relative_path))
    }

    /// Returns the canonical path of the directory whose files move with the config file: the Git checkout, or else the
    /// project directory. Returns `None` if the cluster has no project.
    pub fn checkout_dir(&self) -> Option<PathBuf> {
        self.file.as_ref()?;
        let project_dir = self.mounts().project_dir?.canonicalize().ok()?;
        let git_checkout = project_dir.ancestors().find(|dir| is_git_checkout(dir) && !is_system_directory(dir));
        Some(git_checkout.unwrap_or(&project_dir).to_owned())
    }
}

fn is_git_checkout(directory: &Path) -> bool {
    directory.join(".git").exists()
}

/// Returns whether `directory` is or contains a directory of installed programs.
///
/// Installed programs such as `/usr/bin/python3` must keep their paths, which are the same in every checkout anyway.
fn is_system_directory(directory: &Path) -> bool {
    ["/usr/local/bin", "/usr/bin", "/bin"].iter().any(|bin_dir| Path::new(bin_dir).starts_with(directory))
}

impl Mounts {
    /// Returns whether the project directory is above the config file's directory.
    pub fn starts_above_config(&self) -> bool {
        self.config_dir.is_some()
    }

    /// Returns the path at which nodes see a host path.
    pub fn path_in_node(&self, host_path: PathBuf) -> PathBuf {
        let below_config =
            self.config_dir.as_ref().and_then(|(dir, prefix)| Some(prefix.join(host_path.strip_prefix(dir).ok()?)));
        match below_config.as_deref().or_else(|| host_path.strip_prefix(self.project_dir.as_ref()?).ok()) {
            Some(relative_path) => {
                Path::new(PROJECT_DIRECTORY).components().chain(relative_path.components()).collect()
            }
            None => host_path,
        }
    }
}
