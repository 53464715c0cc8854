//! Resolves a command's RUN argument, which can be a run directory, a capsule or a run name. An output directory means
//! its latest run, and the default is the latest run in [`DEFAULT_RUNS_DIR`].

use std::path::{Path, PathBuf};

use netsplit_core::capsule::resolve_latest;

use super::{CliError, Result};

/// The default output directory of `netsplit run`.
pub(super) const DEFAULT_RUNS_DIR: &str = "results/runs";

/// Returns the path of the run directory or capsule. A path that exists neither as given nor in [`DEFAULT_RUNS_DIR`] is
/// returned unchanged, so that the caller reports the error when it reads the path.
pub(super) fn resolve(run_arg: Option<&Path>) -> Result<PathBuf> {
    let runs_dir = Path::new(DEFAULT_RUNS_DIR);
    let Some(run_arg) = run_arg else {
        return latest_run_in(runs_dir).ok_or_else(|| {
            CliError::usage(format!(
                "no runs found in {DEFAULT_RUNS_DIR}; pass a run directory, or create a run with `netsplit run`"
            ))
        });
    };
    let path_in_runs_dir = runs_dir.join(run_arg);
    let is_name = !run_arg.exists() && run_arg.components().count() == 1 && path_in_runs_dir.exists();
    let path = resolve_latest(if is_name { &path_in_runs_dir } else { run_arg });
    Ok(latest_run_in(&path).unwrap_or(path))
}

/// Returns the latest run of an output directory, or `None` if `dir` has no runs or is itself a run.
fn latest_run_in(dir: &Path) -> Option<PathBuf> {
    let latest_run = resolve_latest(&dir.join("latest"));
    (latest_run.is_dir() && !dir.join("capsule.json").exists()).then_some(latest_run)
}

/// Like [`resolve`], but prefers the shrunk version of a latest run that the user did not name.
pub(super) fn resolve_preferring_shrunk(run_arg: Option<&Path>) -> Result<PathBuf> {
    let path = resolve(run_arg)?;
    let is_implied = run_arg.is_none_or(|dir| latest_run_in(dir).is_some());
    let shrunk_dir = if is_implied { find_shrunk(&path) } else { None };
    Ok(shrunk_dir.unwrap_or(path))
}

/// Returns the directory of the shrunk version of `latest`. A shrunk run that is older than `latest` is ignored,
/// because it came from an earlier run with the same name.
fn find_shrunk(latest: &Path) -> Option<PathBuf> {
    let original_run = latest.canonicalize().ok()?;
    let name = format!("{}-shrunk", original_run.file_name()?.to_str()?);
    let capsule_mtime = |dir: &Path| dir.join("capsule.json").metadata()?.modified();
    let is_newer = capsule_mtime(&original_run.with_file_name(&name)).ok()? >= capsule_mtime(&original_run).ok()?;
    is_newer.then(|| latest.with_file_name(name))
}

/// Returns the directory for runs that are derived from this capsule: the parent of its run directory, or else
/// [`DEFAULT_RUNS_DIR`].
pub(super) fn derived_runs_dir(capsule_path: &Path) -> PathBuf {
    let run_dir = capsule_path.parent().filter(|_| capsule_path.file_name().is_some_and(|name| name == "capsule.json"));
    let parent_dir = run_dir.and_then(Path::parent).filter(|parent_dir| !parent_dir.as_os_str().is_empty());
    parent_dir.map_or_else(|| PathBuf::from(DEFAULT_RUNS_DIR), Path::to_owned)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn uses_the_shrunk_run_unless_the_original_is_newer() {
        let runs_dir = tempfile::tempdir().unwrap();
        let write_capsule = |name: &str| {
            std::fs::create_dir_all(runs_dir.path().join(name)).unwrap();
            let file = runs_dir.path().join(name).join("capsule.json");
            std::fs::write(&file, "").unwrap();
            file
        };
        let (original_capsule, latest_run) = (write_capsule("a"), runs_dir.path().join("a"));
        assert_eq!(find_shrunk(&latest_run), None);
        write_capsule("a-shrunk");
        assert_eq!(find_shrunk(&latest_run), Some(runs_dir.path().join("a-shrunk")));
        let future_time = std::time::SystemTime::UNIX_EPOCH + std::time::Duration::from_hours(1 << 20);
        let original_file = std::fs::File::options().write(true).open(original_capsule).unwrap();
        original_file.set_modified(future_time).unwrap();
        assert_eq!(find_shrunk(&latest_run), None);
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
