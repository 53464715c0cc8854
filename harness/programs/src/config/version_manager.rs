//! Resolves programs that were installed by a version manager.
//!
//! pyenv, rbenv, asdf and mise put shims on the `PATH`. A shim would spawn shells every time a node starts, and would
//! select the version based on the node's directory. This module instead queries the version manager once, in the
//! directory of the config file.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::{Mutex, PoisonError};

use netsplit_runtime::platform::between_runs;

use crate::config_types::{ProgramCluster, find_installed_program};
use crate::untrusted;

/// Maps a program name and the directory that selects its version to the program's real path.
type ResolvedPaths = BTreeMap<(String, PathBuf), Option<PathBuf>>;

static RESOLVED_PATHS: Mutex<ResolvedPaths> = Mutex::new(BTreeMap::new());

impl ProgramCluster {
    /// Returns the real path of the program `name` if a version manager installed it.
    pub(crate) fn resolve_managed_program(&self, name: &str) -> Option<PathBuf> {
        let path = find_installed_program(name).filter(|_| !name.contains('/'))?;
        if !path.parent()?.ends_with("shims") {
            // nvm does not use shims, but its `npm` looks for `node` on the `PATH`.
            return path.ancestors().nth(3)?.ends_with("versions/node").then_some(path);
        }
        // A version manager reads config files from the directory, and an untrusted capsule could choose that
        // directory.
        self.check_allowed().ok()?;
        let mut cache = RESOLVED_PATHS.lock().unwrap_or_else(PoisonError::into_inner);
        cache
            .entry((name.to_owned(), self.config_dir()))
            .or_insert_with_key(|(name, config_dir)| query_version_manager(&path, name, config_dir))
            .clone()
    }
}

/// Runs the version manager's `which` command in `dir`. Returns `None` if the command does not print a valid path. In
/// that case the node runs the shim, and any error from the shim appears in the node's log.
fn query_version_manager(shim: &Path, name: &str, dir: &Path) -> Option<PathBuf> {
    let mut command = Command::new(find_version_manager(shim)?);
    command.args(["which", name]).current_dir(dir);
    // pyenv and similar tools look for versions in the home directory unless the shim exports a `*_ROOT` variable.
    let script = read_shim_script(shim).unwrap_or_default();
    let exported_vars = script.lines().filter_map(|line| line.strip_prefix("export ")?.split_once('='));
    command.envs(
        exported_vars.filter(|(name, _)| name.ends_with("_ROOT")).map(|(name, value)| (name, value.trim_matches('"'))),
    );
    let output = between_runs(|| command.output()).ok().filter(|output| output.status.success())?;
    Some(PathBuf::from(String::from_utf8(output.stdout).ok()?.trim()))
        .filter(|path| path.is_absolute() && path.is_file())
}

/// Returns the path of the version manager that owns `shim`. A shim is either a script that ends with
/// `exec MANAGER exec PROGRAM` or a symlink to mise.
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
