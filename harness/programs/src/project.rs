//! Finds a capsule's project on this machine, and names the project's files by relative path.
//!
//! A plan stores the path of the config file as the user typed it. In another checkout, or from another working
//! directory, that path may lead nowhere. [`Capsule::read`] therefore searches for the config file near the capsule and
//! near the working directory, and updates the plan. Approvals are tied to the directory that was found.

use std::fs;
use std::path::{Component, Path, PathBuf};
use std::sync::{Once, OnceLock};

use netsplit_core::capsule::Capsule;
use netsplit_core::recording::Recording;
use netsplit_core::untrusted::sanitize;
use netsplit_core::{commits, notice};

use crate::config_types::template::Template;
use crate::config_types::{self, ProgramCluster, ProgramConfig, ProgramDigests};
use crate::diagnosis::records::crashes::format_log_section;

/// The maximum number of a project's files that are looked up to recognize the project.
const MAX_PROBED_FILES: usize = 200;

/// The maximum number of trailing components of the recorded path that are searched for.
const MAX_SUFFIX_COMPONENTS: usize = 32;

static CHOSEN_PROJECT: OnceLock<PathBuf> = OnceLock::new();

/// Makes this process look for the project of every capsule in `dir` only. Only the first call has an effect.
pub fn choose_project(dir: PathBuf) {
    CHOSEN_PROJECT.get_or_init(|| dir);
}

/// Returns whether the user has chosen the config at `path`, by working in its directory or in its Git repository.
pub fn is_in_checkout(path: &Path) -> bool {
    let (Ok(path), Ok(cwd)) = (path.canonicalize(), Path::new(".").canonicalize()) else { return false };
    let chosen_dir = CHOSEN_PROJECT.get().and_then(|dir| dir.canonicalize().ok());
    path.parent() == Some(&cwd) || chosen_dir.is_some_and(|dir| path.starts_with(dir)) || commits::is_tracked(&path)
}

/// Returns the digests of `files_read`. The files of the checkout are keyed by their path relative to the config file's
/// directory, and all other files by their absolute path.
pub(crate) fn file_digests(cluster: Option<&ProgramCluster>, files_read: &[PathBuf]) -> ProgramDigests {
    let dirs = cluster.and_then(|cluster| Some((cluster.checkout_dir()?, cluster.config_dir().canonicalize().ok()?)));
    let name_and_digest = |path: &PathBuf| {
        let (name, path) = match &dirs {
            Some((checkout_dir, config_dir)) if path.starts_with(checkout_dir) => {
                let path = comparable_file(path)?;
                (relative_path(config_dir, &path), path)
            }
            _ => (path.clone(), path.clone()),
        };
        Some((name.to_str()?.to_owned(), digest_of_regular_file(&path)?))
    };
    files_read.iter().filter_map(name_and_digest).collect()
}

/// Returns the log, followed by the crashes and their backtraces.
pub fn log_with_crashes(recording: &Recording) -> String {
    if recording.crashes().is_empty() {
        return recording.log.to_string();
    }
    recording.log.to_string() + &format_log_section(recording.crashes())
}

/// Returns whether the capsule from `path` needs a project or a config file that is not here.
pub fn lacks_project(capsule: &Capsule, path: &Path) -> bool {
    let has_config = capsule.plan.program_config().is_some_and(|cluster| cluster.file.is_some());
    require_project(capsule).is_err() || has_config && find_current_config(capsule, path).is_err()
}

/// Returns today's version of the capsule's config file. Unlike a replay, this prefers the working directory to the
/// recorded location, however much the project has changed.
pub(crate) fn find_current_config(capsule: &Capsule, capsule_path: &Path) -> Result<PathBuf, String> {
    let located = anchor(capsule).unwrap_or_default();
    let cwd = std::env::current_dir().unwrap_or_default();
    let mut candidates = Vec::new();
    if CHOSEN_PROJECT.get().is_none() && (located.is_absolute() || !located.is_file()) {
        let capsule_path = capsule_path.canonicalize().unwrap_or_default();
        let dirs = || {
            capsule_path
                .ancestors()
                .skip(1)
                .take_while(|dir| located.is_relative() || dir.starts_with(&cwd))
                .chain([&*cwd])
        };
        // A part of a relative path would lead to the config of another project.
        let names = if located.is_absolute() { suffixes(&located) } else { vec![located.clone()] };
        candidates.extend(names.iter().flat_map(|name| dirs().map(move |dir| dir.join(name))));
    }
    match candidates.iter().chain([&located]).find(|path| path.is_file()) {
        Some(path) => Ok(path.strip_prefix(&cwd).unwrap_or(path).to_owned()),
        None => Err(format!(
            "its config `{}` does not exist; run this command in the project, or correct `plan.cluster.file` in the test",
            sanitize(&located.display().to_string(), 300)
        )),
    }
}

/// Fails if a secret or a value from the environment is not available here.
pub fn require_external_values(capsule: &Capsule) -> Result<(), String> {
    let Some(cluster) = capsule.plan.program_config() else { return Ok(()) };
    let names = Vec::from_iter(cluster.missing_external_values());
    if names.is_empty() {
        return Ok(());
    }
    let advice = crate::config::read(&anchor(capsule).unwrap_or_default()).err().map(|error| error.to_string());
    Err(format!(
        "the capsule does not store {}, and the project does not provide it now: {}",
        sanitize(&names.join(", "), 300),
        advice.as_deref().unwrap_or("set it as in the recorded run, or check out the recorded commit")
    ))
}

/// Points `cluster`, the config of `capsule`, at the project on this machine. It stays unchanged if the project is not
/// found.
pub(crate) fn locate_project(cluster: &mut ProgramCluster, capsule: &mut Capsule, capsule_path: &Path) {
    static NOTE: Once = Once::new();
    let (Some(recorded), Ok(cwd)) = (anchor(capsule), std::env::current_dir()) else { return };
    let found = match CHOSEN_PROJECT.get() {
        Some(dir) => {
            let candidates = suffixes(&recorded).into_iter().map(|suffix| dir.join(suffix));
            candidates.reduce(|best, next| if best.is_file() { best } else { next })
        }
        None => search(capsule, &recorded, capsule_path, &cwd),
    };
    let is_recorded = |path: &PathBuf| path.canonicalize().is_ok_and(|path| recorded.canonicalize().ok() == Some(path));
    let Some(found) = found.filter(|found| !is_recorded(found)) else { return };
    if let Some(file) = &mut cluster.file {
        *file = found.strip_prefix(&cwd).unwrap_or(&found).display().to_string();
    } else {
        let program = found.display().to_string();
        if let Some(digest) = capsule.programs.remove(cluster.command[0].as_str()) {
            capsule.programs.insert(program.clone(), digest);
        }
        let mut program = Some(Template::literal(&program));
        cluster.command = cluster.command.clone().map(|word| program.take().unwrap_or(word));
    }
    if let (None, Some(dir)) = (CHOSEN_PROJECT.get(), found.parent().filter(|dir| *dir != cwd)) {
        NOTE.call_once(|| notice::emit(&format!("note: using the project in {}", dir.display())));
    }
}

/// Returns the path of the file that marks the project: the config file, or the program of a Maelstrom test.
fn anchor(capsule: &Capsule) -> Option<PathBuf> {
    let cluster = capsule.plan.program_config()?;
    let program = || cluster.maelstrom.as_ref().map(|_| cluster.command[0].as_str());
    cluster.file.as_deref().or_else(program).map(PathBuf::from)
}

/// Returns the location of the file that was at `recorded`, if it is somewhere else now.
fn search(capsule: &Capsule, recorded: &Path, capsule_path: &Path, cwd: &Path) -> Option<PathBuf> {
    let files = project_files(capsule);
    let cluster = capsule.plan.program_config()?;
    if files.is_empty() && cluster.application.is_empty() && cluster.file.is_some() {
        return None;
    }
    let has_files = |anchor: &Path| {
        files.is_empty() || 2 * files.iter().filter(|name| anchor.with_file_name(name).exists()).count() > files.len()
    };
    let is_project = |anchor: &PathBuf| anchor.is_file() && has_files(anchor);
    let capsule_path = capsule_path.canonicalize().ok()?;
    let capsule_dirs = || capsule_path.ancestors().skip(1);
    let suffixes = suffixes(recorded);
    let nearby =
        suffixes.iter().flat_map(|suffix| capsule_dirs().chain(cwd.ancestors()).map(move |dir| dir.join(suffix)));
    let mut nearby = nearby.filter(is_project);
    if recorded.is_absolute() && recorded.is_file() {
        // A checkout with the same config is a copy, and takes precedence over the original.
        let digest = config_types::file_digest(recorded).ok()?;
        let local = suffixes.iter().map(|suffix| cwd.join(suffix)).filter(is_project);
        return local.chain(nearby).find(|anchor| config_types::file_digest(anchor).is_ok_and(|other| other == digest));
    }
    // A capsule in a subproject belongs to that subproject, even if the working directory has a similar project.
    let mut subprojects = capsule_dirs().take_while(|dir| dir.starts_with(cwd)).map(|dir| dir.join(recorded));
    let is_in_place = (recorded.is_file() || !files.is_empty()) && has_files(recorded);
    subprojects.find(is_project).or_else(|| if is_in_place { None } else { nearby.next() })
}

/// Returns some of the project's files that the run used, relative to the config file's directory.
fn project_files(capsule: &Capsule) -> Vec<&str> {
    let commands = capsule.plan.program_config().into_iter().flat_map(ProgramCluster::all_commands);
    let installed_programs: Vec<&str> = commands.map(|command| command[0].as_str()).collect();
    let names = capsule.programs.keys().filter(|name| !installed_programs.contains(&name.as_str()));
    // Dependencies may not be installed yet, so they do not identify a checkout.
    let is_own_file = |name: &&str| {
        Path::new(name).is_relative() && !name.split('/').any(|part| ["node_modules", "site-packages"].contains(&part))
    };
    names.chain(capsule.files.keys()).map(String::as_str).filter(is_own_file).take(MAX_PROBED_FILES).collect()
}

/// Returns an error with a suggested fix if the run needs a project that was not found.
pub fn require_project(capsule: &Capsule) -> Result<(), String> {
    let (Some(cluster), Some(anchor)) = (capsule.plan.program_config(), anchor(capsule)) else { return Ok(()) };
    let files = project_files(capsule);
    let has_mounts = cluster.application.services.values().any(|service| !service.mounts.is_empty());
    let needs_project = has_mounts || !files.is_empty() || cluster.file.is_none() && anchor.is_absolute();
    if !needs_project || anchor.is_file() || files.iter().any(|name| anchor.with_file_name(name).exists()) {
        return Ok(());
    }
    let anchor = sanitize(&anchor.display().to_string(), 300);
    Err(match CHOSEN_PROJECT.get() {
        Some(_) => format!("`{anchor}` does not exist; pass the directory that contains this file to --project"),
        None => format!(
            "cannot find the capsule's project, because `{anchor}` is not near the capsule or the current \
                 directory; run this command in a checkout of the project, or pass `--project DIR` to `netsplit replay`"
        ),
    })
}

/// Describes how the run's programs and files on this machine differ from the recorded programs and files. Returns
/// `None` if they match.
pub fn describe_file_changes(capsule: &Capsule, cluster: Option<&ProgramCluster>) -> Option<String> {
    let mut current = cluster.map_or_default(ProgramCluster::program_digests);
    let project_dir = cluster.map_or_default(ProgramCluster::config_dir);
    for name in capsule.files.keys() {
        current.extend(digest_of_regular_file(&project_dir.join(name)).map(|digest| (name.clone(), digest)));
    }
    let recorded = capsule.programs.iter().chain(&capsule.files).map(|(name, digest)| (name.clone(), digest.clone()));
    config_types::describe_program_changes(&recorded.collect(), &current)
}

/// Returns the relative paths with which `path` ends, longest first.
fn suffixes(path: &Path) -> Vec<PathBuf> {
    let components: Vec<Component<'_>> = path.components().filter(|part| *part != Component::CurDir).collect();
    let starts = components.len().saturating_sub(MAX_SUFFIX_COMPONENTS)..components.len();
    let suffixes = starts.map(|start| components[start..].iter().collect::<PathBuf>());
    suffixes.filter(|suffix| matches!(suffix.components().next(), Some(Component::Normal(_)))).collect()
}

fn digest_of_regular_file(path: &Path) -> Option<String> {
    // An untrusted capsule could name a device, and reading a device might never finish.
    path.is_file().then(|| config_types::file_digest(path).ok())?
}

/// Returns the file whose contents represent `path` in every checkout. Python's bytecode and the files that describe a
/// virtualenv contain the checkout's path, so bytecode is represented by its source, and those files are omitted.
fn comparable_file(path: &Path) -> Option<PathBuf> {
    let dir = path.parent()?;
    if dir.ends_with("__pycache__") {
        let (module, _) = path.file_name()?.to_str()?.split_once('.')?;
        return Some(dir.with_file_name(format!("{module}.py")));
    }
    let is_launcher = || {
        dir.ends_with("bin")
            && dir.with_file_name("pyvenv.cfg").is_file()
            && fs::metadata(path).is_ok_and(|metadata| metadata.len() < 8 << 10)
    };
    let is_install_record =
        dir.extension().is_some_and(|extension| extension == "dist-info") && !path.ends_with("METADATA");
    (!path.ends_with("pyvenv.cfg") && !is_install_record && !is_launcher()).then(|| path.to_owned())
}

/// Returns the path that leads from the directory `base` to `path`. Both paths must be canonical.
fn relative_path(base: &Path, path: &Path) -> PathBuf {
    let shared_count = base.components().zip(path.components()).take_while(|(left, right)| left == right).count();
    let upward = base.components().skip(shared_count).map(|_| Component::ParentDir);
    upward.chain(path.components().skip(shared_count)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn suffixes_stay_below_the_searched_directory() {
        assert_eq!(suffixes(Path::new("/a/b/c.toml")), ["a/b/c.toml", "b/c.toml", "c.toml"].map(PathBuf::from));
        assert_eq!(suffixes(Path::new("./../b/c.toml")), ["b/c.toml", "c.toml"].map(PathBuf::from));
    }

    #[test]
    fn bytecode_is_compared_by_its_source() {
        let source = comparable_file(Path::new("/p/lib/__pycache__/a.cpython-311.pyc"));
        assert_eq!(relative_path(Path::new("/p/tests"), &source.unwrap()), Path::new("../lib/a.py"));
        assert_eq!(comparable_file(Path::new("/p/.venv/pyvenv.cfg")), None);
    }
}
