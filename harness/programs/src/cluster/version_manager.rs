//! Programs of version managers. What pyenv, rbenv, asdf and mise put on the PATH is a shim, which would start shells at every start of a
//! node, and choose the version by the node's folder: the manager is asked once instead, in the folder of the cluster's file.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::{Mutex, PoisonError};

use netsplit_processes::Engine;

use super::ClusterView;
use super::find_installed_program;
use crate::untrusted;

/// By the name of a program, and the folder in which its version is chosen.
type ResolvedPaths = BTreeMap<(String, PathBuf), Option<PathBuf>>;

static RESOLVED_PATHS: Mutex<ResolvedPaths> = Mutex::new(BTreeMap::new());

impl ClusterView<'_> {
    /// Where the program of this name really is, if a version manager has installed it.
    pub(super) fn resolve_managed_program(&self, name: &str) -> Option<PathBuf> {
        let path = find_installed_program(name).filter(|_| !name.contains('/'))?;
        if !path.parent()?.ends_with("shims") {
            // nvm has no shims, but its `npm` looks for `node` on the PATH.
            return path.ancestors().nth(3)?.ends_with("versions/node").then_some(path);
        }
        // A manager obeys files of the folder, which a stranger's capsule could choose.
        self.check_allowed().ok()?;
        let mut cache = RESOLVED_PATHS.lock().unwrap_or_else(PoisonError::into_inner);
        cache
            .entry((name.to_owned(), self.config_dir()))
            .or_insert_with_key(|(name, config_dir)| query_version_manager(&path, name, config_dir))
            .clone()
    }
}

/// `None` if the manager does not say: then the shim runs, and its complaint is in the log.
fn query_version_manager(shim: &Path, name: &str, dir: &Path) -> Option<PathBuf> {
    let mut command = Command::new(find_version_manager(shim)?);
    command.args(["which", name]).current_dir(dir);
    // pyenv and its kin look for their versions in the home folder unless their shim says otherwise.
    let script = read_shim_script(shim).unwrap_or_default();
    let exported_vars = script.lines().filter_map(|line| line.strip_prefix("export ")?.split_once('='));
    command.envs(
        exported_vars.filter(|(name, _)| name.ends_with("_ROOT")).map(|(name, value)| (name, value.trim_matches('"'))),
    );
    let output = Engine::between_runs(|| command.output()).ok().filter(|output| output.status.success())?;
    Some(PathBuf::from(String::from_utf8(output.stdout).ok()?.trim()))
        .filter(|path| path.is_absolute() && path.is_file())
}

/// A shim ends with `exec MANAGER exec PROGRAM`, or is a link to mise.
fn find_version_manager(shim: &Path) -> Option<PathBuf> {
    shim.canonicalize().ok().filter(|target| target.ends_with("mise")).or_else(|| {
        let script = read_shim_script(shim)?;
        let (manager, _) = script.lines().rev().find_map(|line| line.split_once("exec ")?.1.split_once(" exec "))?;
        Some(manager.trim_matches('"').into())
    })
}

fn read_shim_script(shim: &Path) -> Option<String> {
    untrusted::read_text(shim, 1 << 16).ok()
}
