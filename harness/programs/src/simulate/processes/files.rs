//! Creates the directory for a run of real programs, and the files that the programs find there at startup.

use std::collections::BTreeMap;
use std::path::{Component, Path, PathBuf};
use std::process::{ChildStdin, Command, Stdio};
use std::sync::LazyLock;
use std::{fs, io};

use netsplit_processes::Engine;
use tempfile::TempDir;

use super::ProgramError;
use crate::config_types::{self, Mounts, ProgramCluster};

/// The directory that contains all files of a run's programs. It is removed on drop.
pub(super) struct RunDir(TempDir);

impl RunDir {
    pub(super) fn new() -> Result<RunDir, ProgramError> {
        let root = ROOT_DIR.as_ref().map_err(|error| ProgramError::Folder(error.to_string()))?;
        tempfile::Builder::new()
            .prefix("run-")
            .tempdir_in(&root.dir)
            .map(RunDir)
            .map_err(|error| ProgramError::Folder(error.to_string()))
    }

    pub(super) fn path(&self) -> &Path {
        self.0.path()
    }
}

/// The parent directory of all runs in this process.
struct RootDir {
    dir: PathBuf,
    /// The pipe to the cleanup process. It closes when this process exits for any reason, which triggers the cleanup.
    _cleanup_pipe: ChildStdin,
}

static ROOT_DIR: LazyLock<io::Result<RootDir>> = LazyLock::new(RootDir::new);

/// A shell script that waits for its standard input to close and then removes the directory. It retries because a
/// program that is being killed may still write there. It ignores signals, which are meant for the netsplit process.
const CLEANUP_SCRIPT: &str =
    "trap '' HUP INT TERM; read end; for try in 1 2 3 4 5 6 7 8 9; do rm -rf \"$0\" && exit; sleep 0.2; done";

impl RootDir {
    fn new() -> io::Result<RootDir> {
        let dir = tempfile::Builder::new().prefix("netsplit-programs-").tempdir()?.keep();
        let mut cleanup_command = Command::new("sh");
        cleanup_command
            .args(["-c", CLEANUP_SCRIPT])
            .arg(&dir)
            .stdin(Stdio::piped())
            .stdout(Stdio::null())
            .stderr(Stdio::null());
        // Spawn from another thread, because an engine's thread must have no children other than its programs.
        let child = std::thread::scope(|scope| {
            let handle = scope.spawn(|| Engine::between_runs(|| cleanup_command.spawn()));
            handle.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic))
        });
        let pipe = child?.stdin.take().ok_or(io::ErrorKind::BrokenPipe)?;
        Ok(RootDir { dir, _cleanup_pipe: pipe })
    }
}

/// The files that are copied from the config file's directory into each program's directory.
#[derive(Default)]
pub(super) struct CopiedFiles {
    source_dir: PathBuf,
    names: Vec<String>,
}

impl CopiedFiles {
    pub(super) fn new(cluster: &ProgramCluster) -> CopiedFiles {
        CopiedFiles { source_dir: cluster.config_dir(), names: cluster.copy.clone() }
    }

    pub(super) fn copy_into(&self, dir: &Path, node: &str) -> Result<(), ProgramError> {
        self.names.iter().try_for_each(|name| {
            self.copy_entry(name, dir).map_err(|error| {
                let reason = format!("copying it from {} failed: {error}", self.source_dir.display());
                ProgramError::File { node: node.to_owned(), name: name.clone(), reason }
            })
        })
    }

    fn copy_entry(&self, name: &str, dir: &Path) -> io::Result<()> {
        for entry in config_types::list_recursively(&self.source_dir, name)? {
            let (from, to) = (self.source_dir.join(&entry), dir.join(&entry));
            if from.is_dir() {
                fs::create_dir_all(to)?;
            } else {
                fs::create_dir_all(to.parent().unwrap_or(dir))?;
                fs::copy(from, to)?;
            }
        }
        Ok(())
    }
}

/// Writes a node's initial files to its directory.
pub(super) fn write_initial_files(
    dir: &Path,
    node: &str,
    files: &BTreeMap<String, String>,
) -> Result<(), ProgramError> {
    for (name, content) in files {
        let file_error = |reason: String| ProgramError::File { node: node.to_owned(), name: name.clone(), reason };
        let is_inside_dir = Path::new(name).components().all(|part| matches!(part, Component::Normal(_)));
        if !is_inside_dir || name.is_empty() {
            return Err(file_error("the path must be relative and stay inside the node's directory".into()));
        }
        let path = dir.join(name);
        let result = fs::create_dir_all(path.parent().unwrap_or(dir)).and_then(|()| fs::write(&path, content));
        result.map_err(|error| file_error(error.to_string()))?;
    }
    Ok(())
}

/// Returns the path of a program. A bare name is looked up among the installed programs.
pub(super) fn resolve_program(program: &str) -> Result<PathBuf, ProgramError> {
    if program.contains('/') {
        return Ok(std::path::absolute(program).unwrap_or_else(|_| program.into()));
    }
    config_types::find_installed_program(program).ok_or_else(|| ProgramError::NotInstalled(program.to_owned()))
}

/// Returns the `PATH` for a program that is installed outside the default directories. Its scripts and preparation
/// commands may call other programs from the same directory.
pub(super) fn search_path_for(program: &str, mounts: &Mounts) -> Option<String> {
    const DEFAULT_PATH: &str = "/usr/local/bin:/usr/bin:/bin";
    let program_path = config_types::find_installed_program(program).filter(|_| !program.contains('/'))?;
    let program_path = mounts.path_in_node(program_path);
    let dir = program_path.parent()?.to_str()?;
    DEFAULT_PATH.split(':').all(|default_dir| default_dir != dir).then(|| format!("{dir}:{DEFAULT_PATH}"))
}
