//! The run that a command is about: by its folder, its capsule or its name, and the latest where none is named.

use std::path::{Path, PathBuf};

use super::CliError;
use crate::capsule::resolve_latest;

/// Where `netsplit run` puts runs.
pub(super) const DEFAULT_RUNS_DIR: &str = "results/runs";

/// The folder or the capsule; what is neither here nor in [`DEFAULT_RUNS_DIR`] is left for its reader to refuse.
pub(super) fn resolve(run_arg: Option<&Path>) -> Result<PathBuf, CliError> {
    let runs_dir = Path::new(DEFAULT_RUNS_DIR);
    let Some(run_arg) = run_arg else {
        let latest = resolve_latest(&runs_dir.join("latest"));
        let no_runs_error = || {
            CliError::usage(format!(
                "no runs found in {DEFAULT_RUNS_DIR}; pass a run directory, or create a run with `netsplit run`"
            ))
        };
        return if latest.exists() { Ok(latest) } else { Err(no_runs_error()) };
    };
    let path_in_runs_dir = runs_dir.join(run_arg);
    let is_name = !run_arg.exists() && run_arg.components().count() == 1 && path_in_runs_dir.exists();
    Ok(resolve_latest(if is_name { &path_in_runs_dir } else { run_arg }))
}

/// The same, but of the latest run, where none is named, what `netsplit run` cut it down to.
pub(super) fn resolve_preferring_shrunk(run_arg: Option<&Path>) -> Result<PathBuf, CliError> {
    let path = resolve(run_arg)?;
    let shrunk = if run_arg.is_none() { find_shrunk(&path) } else { None };
    Ok(shrunk.unwrap_or(path))
}

/// The run beside this one that came of it. One that is older came of another run of the same name.
fn find_shrunk(latest: &Path) -> Option<PathBuf> {
    let original_run = latest.canonicalize().ok()?;
    let name = format!("{}-shrunk", original_run.file_name()?.to_str()?);
    let capsule_mtime = |dir: &Path| dir.join("capsule.json").metadata()?.modified();
    let is_newer = capsule_mtime(&original_run.with_file_name(&name)).ok()? >= capsule_mtime(&original_run).ok()?;
    is_newer.then(|| latest.with_file_name(name))
}

/// Where runs are put that come of this one: beside its folder.
pub(super) fn derived_runs_dir(capsule: &Path) -> PathBuf {
    let run_dir = capsule.parent().filter(|_| capsule.file_name().is_some_and(|name| name == "capsule.json"));
    let parent_dir = run_dir.and_then(Path::parent).filter(|parent_dir| !parent_dir.as_os_str().is_empty());
    parent_dir.map_or_else(|| PathBuf::from(DEFAULT_RUNS_DIR), Path::to_owned)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn uses_the_shrunk_run_unless_the_original_is_newer() {
        let runs = tempfile::tempdir().unwrap();
        let write = |name: &str| {
            std::fs::create_dir_all(runs.path().join(name)).unwrap();
            let file = runs.path().join(name).join("capsule.json");
            std::fs::write(&file, "").unwrap();
            file
        };
        let (original_capsule, latest) = (write("a"), runs.path().join("a"));
        assert_eq!(find_shrunk(&latest), None);
        write("a-shrunk");
        assert_eq!(find_shrunk(&latest), Some(runs.path().join("a-shrunk")));
        let future_time = std::time::SystemTime::UNIX_EPOCH + std::time::Duration::from_hours(1 << 20);
        let original_capsule = std::fs::File::options().write(true).open(original_capsule).unwrap();
        original_capsule.set_modified(future_time).unwrap();
        assert_eq!(find_shrunk(&latest), None);
    }

    #[test]
    fn derived_runs_go_next_to_the_original() {
        for (capsule, expected_dir) in [
            ("a/b/run/capsule.json", "a/b"),
            ("run/capsule.json", DEFAULT_RUNS_DIR),
            ("kept/one.json", DEFAULT_RUNS_DIR),
        ] {
            assert_eq!(derived_runs_dir(Path::new(capsule)), Path::new(expected_dir));
        }
    }
}
