//! What is run: programs, and the machines that they believe to be on.

use std::ffi::OsString;
use std::net::Ipv4Addr;
use std::path::{Path, PathBuf};
use std::time::Duration;

/// What programs call their node's folder: the same in every run, wherever it is.
pub(crate) const NODE_DIR_PATH: &str = "/proc/self/fd/1021";

/// The path at which programs see their [project directory](Program::project), wherever that is on the host.
///
/// The three parent directories of this path lead to the three parent directories of the project, so relative paths such as `../lib` work.
pub const PROJECT_DIRECTORY: &str = "/netsplit-mount/host/src/project";

/// The number of a node, counted from 0 in the order in which they were added.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct NodeId(pub usize);

/// A machine of the cluster. Its programs see its name, its address, its clock and its folder.
#[derive(Clone, Debug)]
pub struct Machine {
    /// Its name, which is also that of its folder. The others find its address by it.
    pub name: String,
    /// Its address in the cluster's network.
    pub address: Ipv4Addr,
}

/// A program with all that it is given.
#[derive(Clone, Debug)]
pub struct Program {
    pub(crate) path: PathBuf,
    pub(crate) arguments: Vec<OsString>,
    pub(crate) environment: Vec<(OsString, OsString)>,
    pub(crate) has_piped_stdio: bool,
    pub(crate) project: Option<PathBuf>,
    pub(crate) shared_directories: Vec<PathBuf>,
}

impl Program {
    /// The program at `path`, which is absolute. It gets no variable of this process, but those that every run has.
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
        }
    }

    /// The same program with its texts changed; what is no text stays.
    pub(crate) fn map_strings(mut self, transform: impl Fn(&str) -> String) -> Program {
        let apply = |text: &OsString| text.to_str().map_or_else(|| text.clone(), |text| transform(text).into());
        self.arguments = self.arguments.iter().map(apply).collect();
        self.environment = self.environment.iter().map(|(name, value)| (name.clone(), apply(value))).collect();
        self
    }

    /// The value of a variable where the node's folder is really this one.
    pub(crate) fn resolve_node_dir(value: &OsString, dir: &Path) -> OsString {
        if value == NODE_DIR_PATH { dir.into() } else { value.clone() }
    }

    /// Adds arguments.
    #[must_use]
    pub fn args(mut self, arguments: impl IntoIterator<Item = impl Into<OsString>>) -> Program {
        self.arguments.extend(arguments.into_iter().map(Into::into));
        self
    }

    /// Sets a variable of its environment.
    #[must_use]
    pub fn env(mut self, name: impl Into<OsString>, value: impl Into<OsString>) -> Program {
        let name = name.into();
        self.environment.retain(|(existing, _)| *existing != name);
        self.environment.push((name, value.into()));
        self
    }

    /// Shows a host directory to the program's node at [`PROJECT_DIRECTORY`]. Changes to it stay private to the node.
    ///
    /// A program that uses this path runs the same way wherever the directory is on the host. [`RealTime`](crate::RealTime) ignores it.
    #[must_use]
    pub fn project(mut self, directory: impl Into<PathBuf>) -> Program {
        self.project = Some(directory.into());
        self
    }

    /// Shares an existing host directory with the program's node. Changes to it are real: the host, other nodes and later runs see them.
    #[must_use]
    pub fn share(mut self, directory: impl Into<PathBuf>) -> Program {
        self.shared_directories.push(directory.into());
        self
    }

    /// Returns the location of the program on the host, for error messages.
    pub(crate) fn host_path(&self) -> PathBuf {
        match (&self.project, self.path.strip_prefix(PROJECT_DIRECTORY)) {
            (Some(project), Ok(relative)) => project.join(relative),
            _ => self.path.clone(),
        }
    }

    /// Its standard input and output are the engine's: see [`Event::Printed`](crate::Event::Printed). Else its input is empty and
    /// its output goes to the file `log` in the node's folder, where its errors go in any case.
    #[must_use]
    pub fn piped_stdio(mut self) -> Program {
        self.has_piped_stdio = true;
        self
    }
}

/// What the programs of one node may take together. Whoever takes more is killed, and the run ends with its name.
#[derive(Clone, Copy, Debug)]
pub struct Bounds {
    /// Threads of all its processes.
    pub threads: usize,
    /// Resident memory.
    pub memory_bytes: u64,
    /// All that is ever written to files, to connections and to the standard output.
    pub written_bytes: u64,
    /// Processor time without a system call. Ten times as much may pass before a program waits for something.
    pub silence: Duration,
}

impl Default for Bounds {
    fn default() -> Bounds {
        Bounds { threads: 1000, memory_bytes: 4 << 30, written_bytes: 8 << 30, silence: Duration::from_secs(20) }
    }
}

/// What is wrong with a disk; all of it together can be.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct DiskFault {
    /// Nothing can be written that takes new room.
    pub full: bool,
    /// No sync succeeds. What it was to write is lost with the power, even when a later one succeeds: Linux takes it for written.
    pub sync_fails: bool,
    /// A sync says that it succeeded, and did nothing.
    pub sync_lies: bool,
    /// How long a sync takes.
    pub sync_takes: Duration,
}

/// What programs did with their node's disk.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct DiskUse {
    /// Writes that a full disk refused.
    pub refused_writes: u64,
    /// Syncs that ended, whether they succeeded or not.
    pub syncs: u64,
    /// Whether one is under way now.
    pub is_syncing: bool,
}
