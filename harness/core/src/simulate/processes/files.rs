//! The folder of a run of programs, and what is in it before they start.

use std::collections::BTreeMap;
use std::path::{Component, Path, PathBuf};
use std::process::{ChildStdin, Command, Stdio};
use std::sync::LazyLock;
use std::{fs, io};

use netsplit_processes::Engine;
use tempfile::TempDir;

use super::NoPrograms;
use crate::cluster::{self, Mounts, ProgramCluster};

/// The folder that all files of a run's programs are in. It is removed with this.
pub(super) struct RunFolder(TempDir);

impl RunFolder {
    pub(super) fn new() -> Result<RunFolder, NoPrograms> {
        let root = ROOT.as_ref().map_err(|error| NoPrograms::Folder(error.to_string()))?;
        let made = tempfile::Builder::new().prefix("run-").tempdir_in(&root.folder);
        made.map(RunFolder).map_err(|error| NoPrograms::Folder(error.to_string()))
    }

    pub(super) fn path(&self) -> &Path {
        self.0.path()
    }
}

/// The folder of all runs of this process.
struct Root {
    folder: PathBuf,
    /// Its end is this process's, however that comes.
    _line: ChildStdin,
}

static ROOT: LazyLock<io::Result<Root>> = LazyLock::new(Root::new);

/// Waits until the line is closed, and removes the folder, in which a program that is being killed may still write. An interrupt is for
/// the process that it waits for.
const SWEEP: &str =
    "trap '' HUP INT TERM; read end; for try in 1 2 3 4 5 6 7 8 9; do rm -rf \"$0\" && exit; sleep 0.2; done";

impl Root {
    fn new() -> io::Result<Root> {
        let folder = tempfile::Builder::new().prefix("netsplit-programs-").tempdir()?.keep();
        let mut sweeper = Command::new("sh");
        sweeper.args(["-c", SWEEP]).arg(&folder).stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::null());
        // The thread of an engine has no other children than its programs.
        let started = std::thread::scope(|scope| {
            let starting = scope.spawn(|| Engine::between_runs(|| sweeper.spawn()));
            starting.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic))
        });
        let line = started?.stdin.take().ok_or(io::ErrorKind::BrokenPipe)?;
        Ok(Root { folder, _line: line })
    }
}

/// What every program finds in its folder of that of the cluster's file.
#[derive(Default)]
pub(super) struct Copies {
    from: PathBuf,
    names: Vec<String>,
}

impl Copies {
    pub(super) fn of(cluster: &ProgramCluster) -> Copies {
        Copies { from: cluster.here(), names: cluster.copy.clone() }
    }

    pub(super) fn write(&self, folder: &Path, node: &str) -> Result<(), NoPrograms> {
        self.names.iter().try_for_each(|name| {
            self.copy(name, folder).map_err(|error| {
                let reason = format!("copying it from {} failed: {error}", self.from.display());
                NoPrograms::File { node: node.to_owned(), name: name.clone(), reason }
            })
        })
    }

    fn copy(&self, name: &str, folder: &Path) -> io::Result<()> {
        for entry in cluster::entries(&self.from, name)? {
            let (from, to) = (self.from.join(&entry), folder.join(&entry));
            if from.is_dir() {
                fs::create_dir_all(to)?;
            } else {
                fs::create_dir_all(to.parent().unwrap_or(folder))?;
                fs::copy(from, to)?;
            }
        }
        Ok(())
    }
}

/// Writes the files of a node's program to its folder.
pub(super) fn write(folder: &Path, node: &str, files: &BTreeMap<String, String>) -> Result<(), NoPrograms> {
    for (name, content) in files {
        let failed = |reason: String| NoPrograms::File { node: node.to_owned(), name: name.clone(), reason };
        let stays = Path::new(name).components().all(|part| matches!(part, Component::Normal(_)));
        if !stays || name.is_empty() {
            return Err(failed("the path must be relative and stay inside the node's directory".into()));
        }
        let path = folder.join(name);
        let written = fs::create_dir_all(path.parent().unwrap_or(folder)).and_then(|()| fs::write(&path, content));
        written.map_err(|error| failed(error.to_string()))?;
    }
    Ok(())
}

/// Where a program is: at this path, or if it is a name, where it is installed.
pub(super) fn installed(program: &str) -> Result<PathBuf, NoPrograms> {
    if program.contains('/') {
        return Ok(std::path::absolute(program).unwrap_or_else(|_| program.into()));
    }
    cluster::installed(program).ok_or_else(|| NoPrograms::NotInstalled(program.to_owned()))
}

/// The PATH for a program that is installed outside the usual folders: its scripts, and those that prepare it, call what stands beside it.
pub(super) fn path_beside(program: &str, mounts: &Mounts) -> Option<String> {
    const USUAL: &str = "/usr/local/bin:/usr/bin:/bin";
    let found = cluster::installed(program).filter(|_| !program.contains('/'))?;
    let found = mounts.path_in_node(found);
    let folder = found.parent()?.to_str()?;
    USUAL.split(':').all(|usual| usual != folder).then(|| format!("{folder}:{USUAL}"))
}
