//! Programs of version managers. What pyenv, rbenv, asdf and mise put on the PATH is a shim, which would start shells at every start of a
//! node, and choose the version by the node's folder: the manager is asked once instead, in the folder of the cluster's file.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::{Mutex, PoisonError};

use netsplit_processes::Engine;

use super::ClusterView;
use super::installed;
use crate::untrusted;

/// By the name of a program, and the folder in which its version is chosen.
type Known = BTreeMap<(String, PathBuf), Option<PathBuf>>;

static KNOWN: Mutex<Known> = Mutex::new(BTreeMap::new());

impl ClusterView<'_> {
    /// Where the program of this name really is, if a version manager has installed it.
    pub(super) fn managed(&self, name: &str) -> Option<PathBuf> {
        let path = installed(name).filter(|_| !name.contains('/'))?;
        if !path.parent()?.ends_with("shims") {
            // nvm has no shims, but its `npm` looks for `node` on the PATH.
            return path.ancestors().nth(3)?.ends_with("versions/node").then_some(path);
        }
        // A manager obeys files of the folder, which a stranger's capsule could choose.
        self.check_allowed().ok()?;
        let mut known = KNOWN.lock().unwrap_or_else(PoisonError::into_inner);
        known.entry((name.to_owned(), self.here())).or_insert_with_key(|(name, here)| which(&path, name, here)).clone()
    }
}

/// `None` if the manager does not say: then the shim runs, and its complaint is in the log.
fn which(shim: &Path, name: &str, folder: &Path) -> Option<PathBuf> {
    let mut command = Command::new(manager(shim)?);
    command.args(["which", name]).current_dir(folder);
    // pyenv and its kin look for their versions in the home folder unless their shim says otherwise.
    let script = script(shim).unwrap_or_default();
    let exported = script.lines().filter_map(|line| line.strip_prefix("export ")?.split_once('='));
    command.envs(
        exported.filter(|(name, _)| name.ends_with("_ROOT")).map(|(name, value)| (name, value.trim_matches('"'))),
    );
    let output = Engine::between_runs(|| command.output()).ok().filter(|output| output.status.success())?;
    Some(PathBuf::from(String::from_utf8(output.stdout).ok()?.trim()))
        .filter(|path| path.is_absolute() && path.is_file())
}

/// A shim ends with `exec MANAGER exec PROGRAM`, or is a link to mise.
fn manager(shim: &Path) -> Option<PathBuf> {
    shim.canonicalize().ok().filter(|target| target.ends_with("mise")).or_else(|| {
        let script = script(shim)?;
        let (manager, _) = script.lines().rev().find_map(|line| line.split_once("exec ")?.1.split_once(" exec "))?;
        Some(manager.trim_matches('"').into())
    })
}

fn script(shim: &Path) -> Option<String> {
    untrusted::text(shim, 1 << 16).ok()
}
