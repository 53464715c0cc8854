//! Describes the programs to run and the simulated machines that they run on.

use std::ffi::{OsStr, OsString};
use std::net::Ipv4Addr;
use std::path::{Path, PathBuf};
use std::time::Duration;

pub(crate) use netsplit_runtime::platform::PROJECT_DIRECTORY;

/// The path through which programs access their node's directory. The path is the same in every run, regardless of the
/// directory's location on the host.
pub(crate) const NODE_DIR_PATH: &str = "/proc/self/fd/1021";

/// Identifies a node. Nodes are numbered from 0 in the order in which they were added.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct NodeId(pub usize);

/// A simulated machine in the cluster. Each machine has its own name, address, clock and directory.
#[derive(Clone, Debug)]
pub struct Machine {
    /// The host name, which is also the name of the machine's directory. Other machines can resolve this name to the
    /// address.
    pub name: String,
    /// The machine's IP address in the cluster's network.
    pub address: Ipv4Addr,
}

/// A program to run, with its arguments, environment and mounted directories.
#[derive(Clone, Debug)]
pub struct Program {
    pub(crate) path: PathBuf,
    pub(crate) arguments: Vec<OsString>,
    pub(crate) environment: Vec<(OsString, OsString)>,
    pub(crate) has_piped_stdio: bool,
    /// The host directory to mount at [`PROJECT_DIRECTORY`], if any.
    pub(crate) project: Option<PathBuf>,
    pub(crate) shared_directories: Vec<PathBuf>,
    /// The directory in which the program starts, as the node sees it. The default is the node's directory.
    pub(crate) working_directory: Option<PathBuf>,
}

impl Program {
    /// Creates a program from its `path` on the node. A name without a slash is searched on the program's `PATH`.
    ///
    /// The program does not inherit this process's environment. It starts with fixed values for `PATH`, `HOME`, `LANG`
    /// and `TZ`.
    pub fn new(path: impl Into<PathBuf>) -> Program {
        let default_env =
            [("PATH", "/usr/local/bin:/usr/bin:/bin"), ("HOME", NODE_DIR_PATH), ("LANG", "C.UTF-8"), ("TZ", "UTC")];
        let environment = default_env.map(|(name, value)| (name.into(), value.into())).to_vec();
        Program {
            path: path.into(),
            arguments: Vec::new(),
            environment,
            has_piped_stdio: false,
            project: None,
            shared_directories: Vec::new(),
            working_directory: None,
        }
    }

    /// Returns another program with the environment, mounts and working directory of this program.
    #[must_use]
    pub fn with_command(
        &self,
        path: impl Into<PathBuf>,
        arguments: impl IntoIterator<Item = impl Into<OsString>>,
    ) -> Program {
        Program { path: path.into(), arguments: Vec::new(), ..self.clone() }.args(arguments)
    }

    /// Sets the directory in which the program starts, as the node sees it. [`RealTime`](crate::RealTime) ignores this
    /// setting.
    #[must_use]
    pub fn current_dir(mut self, directory: impl Into<PathBuf>) -> Program {
        self.working_directory = Some(directory.into());
        self
    }

    /// Returns the value of an environment variable.
    pub fn variable(&self, name: &str) -> Option<&OsStr> {
        self.environment.iter().find(|(existing_name, _)| existing_name == name).map(|(_, value)| value.as_os_str())
    }

    /// Applies `transform` to each argument and environment value. Values that are not valid UTF-8 are left unchanged.
    pub(crate) fn map_strings(mut self, transform: impl Fn(&str) -> String) -> Program {
        let transform_value =
            |text: &OsString| text.to_str().map_or_else(|| text.clone(), |text| transform(text).into());
        self.arguments = self.arguments.iter().map(transform_value).collect();
        self.environment =
            self.environment.iter().map(|(name, value)| (name.clone(), transform_value(value))).collect();
        self
    }

    /// Returns an environment value with the placeholder [`NODE_DIR_PATH`] replaced by the node's actual directory.
    pub(crate) fn resolve_node_dir(value: &OsString, dir: &Path) -> OsString {
        if value == NODE_DIR_PATH { dir.into() } else { value.clone() }
    }

    /// Adds arguments.
    #[must_use]
    pub fn args(mut self, arguments: impl IntoIterator<Item = impl Into<OsString>>) -> Program {
        self.arguments.extend(arguments.into_iter().map(Into::into));
        self
    }

    /// Sets an environment variable.
    #[must_use]
    pub fn env(mut self, name: impl Into<OsString>, value: impl Into<OsString>) -> Program {
        let name = name.into();
        self.environment.retain(|(existing_name, _)| *existing_name != name);
        self.environment.push((name, value.into()));
        self
    }

    /// Mounts a host directory at [`PROJECT_DIRECTORY`] on the program's node. Changes to the directory stay private to
    /// the node.
    ///
    /// A program that uses this path runs the same way wherever the directory is on the host.
    /// [`RealTime`](crate::RealTime) ignores this setting.
    #[must_use]
    pub fn project(mut self, directory: impl Into<PathBuf>) -> Program {
        self.project = Some(directory.into());
        self
    }

    /// Shares an existing host directory with the program's node. Changes to it are real: the host, other nodes and
    /// later runs see them.
    #[must_use]
    pub fn share(mut self, directory: impl Into<PathBuf>) -> Program {
        self.shared_directories.push(directory.into());
        self
    }

    /// Returns the location of the program on the host, for error messages.
    pub(crate) fn host_path(&self) -> PathBuf {
        match (&self.project, self.path.strip_prefix(PROJECT_DIRECTORY)) {
            (Some(project), Ok(relative_path)) => project.join(relative_path),
            _ => self.path.clone(),
        }
    }

    /// Connects the program's standard input and output to the engine. See [`Event::Printed`](crate::Event::Printed).
    ///
    /// By default, standard input is empty and standard output goes to the file `log` in the node's directory. Standard
    /// error always goes to that file.
    #[must_use]
    pub fn piped_stdio(mut self) -> Program {
        self.has_piped_stdio = true;
        self
    }
}

/// An entry of a node's file system that exists before the node's first program starts.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum InitialEntry {
    /// A directory. An existing directory keeps its contents.
    Directory,
    /// A file with these contents, which replaces any existing entry. The file is executable if it starts with `#!`.
    File(String),
    /// A symbolic link to this absolute path, which replaces any existing entry. A directory that the node cannot do
    /// without, such as `/usr/bin`, instead gets a link to each entry of the target directory.
    Link(PathBuf),
    /// A link to a directory that all nodes with this volume share. The only storage fault that affects the
    /// directory is a power loss.
    SharedVolume {
        /// The name of the volume, which must be a valid file name.
        name: String,
        /// The absolute path of a directory whose contents are copied into the volume if the volume is empty.
        initial_contents: Option<PathBuf>,
    },
    /// An existing file that is made executable. Nothing happens if the file does not exist.
    Executable,
}

/// The resource limits for all programs on one node combined. A program that exceeds a limit is killed, and the run
/// ends with an error that names the program.
#[derive(Clone, Copy, Debug)]
pub struct Bounds {
    /// The maximum number of threads across all processes.
    pub threads: usize,
    /// The maximum resident memory.
    pub memory_bytes: u64,
    /// The maximum total number of bytes written to files, connections and standard output.
    pub written_bytes: u64,
    /// The maximum CPU time without a system call. A program may use ten times this much CPU time without blocking.
    pub silence: Duration,
}

impl Default for Bounds {
    fn default() -> Bounds {
        Bounds { threads: 1000, memory_bytes: 4 << 30, written_bytes: 8 << 30, silence: Duration::from_secs(20) }
    }
}

/// The faults that affect a disk. The faults can be combined.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct DiskFault {
    /// Whether the disk is full. Writes that need new space fail.
    pub full: bool,
    /// Whether every sync fails. Linux marks the affected data as clean, so a power loss discards that data even if a
    /// later sync succeeds.
    pub sync_fails: bool,
    /// Whether syncs report success without making any data durable.
    pub sync_lies: bool,
    /// The duration of each sync.
    pub sync_takes: Duration,
}

/// Statistics about the disk activity of a node's programs.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct DiskUse {
    /// The number of writes that failed because the disk was full.
    pub refused_writes: u64,
    /// The number of completed syncs, including failed syncs.
    pub syncs: u64,
    /// Whether a sync is in progress.
    pub is_syncing: bool,
}
