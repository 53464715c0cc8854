//! Builds the `PATH` of services and of the user's commands.
//!
//! A container image provides its own interpreter and packages. Here they come from the project's virtualenv, its
//! `node_modules` and the installed programs. The host's `PATH` is not copied, because a run should depend on as little
//! of the shell's environment as possible. Only the directories of the programs that are likely to be used are added.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use crate::config_types::{Mounts, ProgramCluster, Service, find_installed_program};

/// The directories that end every `PATH`.
const SYSTEM_DIRS: [&str; 6] = ["/usr/local/sbin", "/usr/local/bin", "/usr/sbin", "/usr/bin", "/sbin", "/bin"];

/// The programs that scripts often start without naming them in a command.
const INTERPRETERS: [&str; 10] = ["python3", "python", "node", "bun", "deno", "ruby", "php", "java", "erl", "elixir"];

/// The directories of a package that contain its programs, relative to the package.
pub(crate) const PACKAGE_BIN_DIRS: [&str; 4] = ["node_modules/.bin", ".venv/bin", "venv/bin", "vendor/bin"];

/// The maximum number of words in commands that are looked up as programs.
const MAX_WORDS: usize = 200;

impl ProgramCluster {
    /// Returns the `PATH` of a service. `image_dirs` are the directories of the programs that replace its image.
    pub(super) fn service_search_path(&self, service: &Service, image_dirs: Vec<PathBuf>, mounts: &Mounts) -> String {
        let own_dirs = service.environment.get("PATH").into_iter().flat_map(|path| path.split(':')).map(PathBuf::from);
        let commands = service.commands().flatten().map(String::as_str);
        let first_dirs = own_dirs.chain(image_dirs).collect();
        self.search_path(first_dirs, &source_dirs(service), commands, mounts)
    }

    /// Returns the `PATH` of the commands that do not run on a service's node.
    pub(crate) fn project_search_path(&self, mounts: &Mounts) -> String {
        self.search_path(Vec::new(), &[], [].into_iter(), mounts)
    }

    /// Joins, in this order: `first_dirs`, the programs of the packages in `source_dirs`, the active virtualenv, the
    /// programs of the project, the installed programs that are likely to be used, and the system's directories.
    fn search_path<'w>(
        &self,
        first_dirs: Vec<PathBuf>,
        source_dirs: &[PathBuf],
        commands: impl Iterator<Item = &'w str>,
        mounts: &Mounts,
    ) -> String {
        let project_dir = self.config_dir();
        let bin_dirs_of = |package: &Path| PACKAGE_BIN_DIRS.map(|name| project_dir.join(package).join(name));
        let is_package = |dir: &&Path| dir.file_name().is_some() || dir.ends_with("..") && mounts.starts_above_config();
        let packages = source_dirs.iter().flat_map(|dir| dir.ancestors()).filter(is_package);
        let active_virtualenv = std::env::var_os("VIRTUAL_ENV").map(|dir| Path::new(&dir).join("bin"));
        let package_dirs: Vec<PathBuf> = (packages.flat_map(bin_dirs_of).chain(active_virtualenv))
            .chain(bin_dirs_of(Path::new("")))
            .filter(|dir| dir.is_absolute() && dir.is_dir())
            .collect();
        let other_commands = self.literal_commands().concat();
        let names = program_names(commands).chain(INTERPRETERS.map(str::to_owned));
        let installed_dirs: Vec<PathBuf> = (names.chain(program_names(other_commands.iter().map(String::as_str))))
            .filter(|name| !package_dirs.iter().any(|dir| dir.join(name).is_file()))
            .filter_map(|name| self.resolve_managed_program(&name).or_else(|| find_installed_program(&name)))
            .filter_map(|program| program.parent().map(Path::to_owned))
            .filter(|dir| dir.is_absolute() && !SYSTEM_DIRS.iter().any(|system_dir| dir == Path::new(system_dir)))
            // A shim whose version manager has no version of the program would hide the system's program.
            .filter(|dir| !dir.ends_with("shims"))
            .collect();
        let all_dirs =
            first_dirs.into_iter().chain(package_dirs).chain(installed_dirs).chain(SYSTEM_DIRS.map(PathBuf::from));
        let mut seen_dirs = BTreeSet::new();
        let dirs = all_dirs.map(|dir| mounts.path_in_node(dir).display().to_string());
        dirs.filter(|dir| !dir.is_empty() && seen_dirs.insert(dir.clone())).collect::<Vec<_>>().join(":")
    }
}

/// Returns the directories of the project that a service's working directory consists of, relative to the project.
fn source_dirs(service: &Service) -> Vec<PathBuf> {
    let Some(working_dir) = service.working_dir.as_deref().map(Path::new) else { return Vec::new() };
    let source_of = |(target, source): (&String, &String)| {
        let mounted_above = working_dir.strip_prefix(target).ok().map(|rest| Path::new(source).join(rest));
        mounted_above.or_else(|| Path::new(target).starts_with(working_dir).then(|| PathBuf::from(source)))
    };
    service.mounts.iter().rev().filter_map(source_of).collect()
}

/// Returns the words that could be the names of programs. A word can be a whole shell script, so it is split first.
fn program_names<'w>(words: impl Iterator<Item = &'w str>) -> impl Iterator<Item = String> {
    let tokens = words.flat_map(|word| word.split(|c: char| c.is_whitespace() || ";&|()`'\"".contains(c)));
    let is_name = |token: &&str| {
        token.starts_with(|first: char| first.is_ascii_alphabetic())
            && token.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_.+".contains(&byte))
    };
    let mut seen_names = BTreeSet::new();
    tokens.filter(is_name).filter(move |name| seen_names.insert(*name)).take(MAX_WORDS).map(str::to_owned)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::config_types::ProgramCluster;

    #[test]
    fn the_nearest_package_comes_first() {
        let project = tempfile::tempdir().unwrap();
        for dir in ["node_modules/.bin", "apps/vote/.venv/bin", "apps/other/.venv/bin"] {
            std::fs::create_dir_all(project.path().join(dir)).unwrap();
        }
        let config = json!({ "command": "true", "file": project.path().join("netsplit.toml") });
        let cluster: ProgramCluster = serde_json::from_value(config).unwrap();
        let service =
            json!({ "mounts": { "/app": "apps/vote" }, "working_dir": "/app/src", "environment": { "PATH": "/own" } });
        let service: Service = serde_json::from_value(service).unwrap();
        let path = cluster.service_search_path(&service, Vec::new(), &cluster.mounts());
        let position = |suffix: &str| path.split(':').position(|dir| Path::new(dir).ends_with(suffix));
        assert_eq!(
            (position("own"), position("vote/.venv/bin"), position("other/.venv/bin")),
            (Some(0), Some(1), None)
        );
        assert!(position("project/node_modules/.bin") > Some(1) && path.ends_with(":/bin"), "{path}");
    }
}
