//! `latest`, the name of the most recent run in an output directory.
//!
//! It is a symbolic link where possible. Windows requires a privilege to create links and some file systems have none,
//! so there it is a file that contains the run's name. Readers accept both forms on every platform. A CI artifact or a
//! zip file turns the link into a copy of the run, which the next run replaces.

use std::ffi::OsStr;
use std::path::{Component, Path, PathBuf};
use std::sync::{Mutex, PoisonError};
use std::{fs, io};

use crate::output_dir::{self, Conflict};
use crate::untrusted;

pub(super) const LATEST_NAME: &str = "latest";

/// The maximum length of a file name on common file systems.
const MAX_NAME_BYTES: u64 = 255;

/// Points the `latest` next to a run's directory to that run.
pub fn update_latest_link(dir: &Path) -> io::Result<()> {
    // On Windows, concurrent renames to one name can fail.
    static RENAME_LOCK: Mutex<()> = Mutex::new(());

    let _guard = RENAME_LOCK.lock().unwrap_or_else(PoisonError::into_inner);
    require_replaceable_latest(output_dir::parent_dir(dir))?;
    remove_copy(&dir.with_file_name(LATEST_NAME))?;

    let name = dir.file_name().expect("a run's directory has a name");
    // The temporary name is specific to the run because other processes may use the same output directory.
    let temp_path = dir.with_file_name(format!(".latest-{}.unfinished", name.display()));
    let _ignored = fs::remove_file(&temp_path);
    symlink(name, &temp_path).or_else(|_| fs::write(&temp_path, name.as_encoded_bytes()))?;
    fs::rename(&temp_path, dir.with_file_name(LATEST_NAME))
}

/// Removes `latest` if it is a directory. Hidden files of other programs are moved aside.
fn remove_copy(latest: &Path) -> io::Result<()> {
    if !latest.symlink_metadata().is_ok_and(|metadata| metadata.is_dir()) {
        return Ok(());
    }
    output_dir::claim_and_clear(latest)?;
    if latest.exists() { fs::rename(latest, output_dir::temp_path(latest)) } else { Ok(()) }
}

/// Fails if `out_dir` has an entry `latest` that is neither the name of a run nor a copy of a run.
pub fn require_replaceable_latest(out_dir: &Path) -> io::Result<()> {
    let path = out_dir.join(LATEST_NAME);
    let Ok(metadata) = path.symlink_metadata() else { return Ok(()) };
    if metadata.is_dir() && (path.join("capsule.json").is_file() || path.join("log.txt").is_file()) {
        return output_dir::require_replaceable(out_dir, &[LATEST_NAME]);
    }

    let run_dir = match fs::read_link(&path) {
        Ok(target) if target.parent() == Some(Path::new("")) => Some(out_dir.join(target)),
        Ok(_) => None,
        Err(_) => read_run_name(&path).filter(|run_dir| run_dir.is_dir() || cfg!(not(unix))),
    };
    // The user may have deleted the run.
    let is_run = |run_dir: PathBuf| !run_dir.exists() || output_dir::has_output(&run_dir);
    if metadata.is_dir() || !run_dir.is_some_and(is_run) {
        return Err(Conflict::error(&path));
    }
    Ok(())
}

#[cfg(unix)]
fn symlink(target: &OsStr, link: &Path) -> io::Result<()> {
    std::os::unix::fs::symlink(target, link)
}

#[cfg(not(unix))]
fn symlink(_target: &OsStr, _link: &Path) -> io::Result<()> {
    Err(io::ErrorKind::Unsupported.into())
}

/// Replaces a `latest` file in `path` with the run that it names. Other paths, including symbolic links, are returned
/// unchanged.
pub fn resolve_latest(path: &Path) -> PathBuf {
    let resolved_path = path.ancestors().find_map(|ancestor| {
        let mut run_dir = read_run_name(ancestor).filter(|run_dir| run_dir.is_dir())?;
        run_dir.extend(path.strip_prefix(ancestor).ok()?);
        Some(run_dir)
    });
    resolved_path.unwrap_or_else(|| path.to_owned())
}

/// Returns the sibling path that `file` names, if `file` is a `latest` file.
fn read_run_name(file: &Path) -> Option<PathBuf> {
    if file.file_name()? != LATEST_NAME {
        return None;
    }
    // Collecting the components drops a trailing separator, which would make opening the file fail.
    let file: PathBuf = file.components().collect();
    let name = String::from_utf8(untrusted::read_bytes(&file, MAX_NAME_BYTES).ok()?).ok()?;
    let [Component::Normal(name)] = Path::new(&name).components().collect::<Vec<_>>()[..] else { return None };
    Some(file.with_file_name(name))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn concurrent_runs_can_each_become_the_latest() {
        let out_dir = tempfile::tempdir().unwrap();
        let result = std::thread::scope(|scope| {
            let update_latest = |job: u32| {
                (0..200).try_for_each(|run| update_latest_link(&out_dir.path().join(format!("{job}-{run}"))))
            };
            let jobs: Vec<_> = (0..4).map(|job| scope.spawn(move || update_latest(job))).collect();
            jobs.into_iter().try_for_each(|job| job.join().expect("no job panics"))
        });
        result.expect("the jobs do not interfere");
        assert!(fs::symlink_metadata(out_dir.path().join(LATEST_NAME)).is_ok());
        assert_eq!(fs::read_dir(out_dir.path()).unwrap().count(), 1, "no temporary file is left");
    }

    #[test]
    fn a_run_becomes_the_latest_while_another_job_replaces_the_previous_one() {
        let out_dir = tempfile::tempdir().unwrap();
        let [previous, next] = ["previous", "next"].map(|name| out_dir.path().join(name));
        output_dir::Claim::new(&previous, &["log.txt"]).unwrap().write("log.txt", "old").unwrap();
        update_latest_link(&previous).unwrap();

        let _rewrite = output_dir::claim_and_clear(&previous.join("log.txt")).unwrap();
        update_latest_link(&next).unwrap();
    }

    #[test]
    fn a_latest_file_resolves_only_to_a_sibling_directory() {
        let out_dir = tempfile::tempdir().unwrap();
        let (run_dir, latest_path) = (out_dir.path().join("run"), out_dir.path().join(LATEST_NAME));
        fs::create_dir_all(run_dir.join("nested")).unwrap();
        fs::write(&latest_path, "run").unwrap();
        assert_eq!(resolve_latest(&latest_path), run_dir);
        assert_eq!(resolve_latest(&out_dir.path().join("latest/")), run_dir);
        assert_eq!(resolve_latest(&latest_path.join("log.txt")), run_dir.join("log.txt"));
        for contents in ["", "missing", "..", "run/nested", run_dir.to_str().unwrap(), "{\"index\": 0}\n"] {
            fs::write(&latest_path, contents).unwrap();
            assert_eq!(resolve_latest(&latest_path), latest_path, "{contents}");
        }
    }
}
