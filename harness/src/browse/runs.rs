//! Finds the runs in a directory and summarizes each run from its capsule and results.

use std::path::{Path, PathBuf};
use std::{fs, io};

use netsplit_core::judge::{Overall, Results, total_operations};
use netsplit_core::system_name::split_model;
use netsplit_core::untrusted;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use super::cache::RunCache;

/// The maximum directory depth to search for runs.
const MAX_DEPTH: usize = 3;

/// The file name of a run's HTML report.
pub(super) const REPORT_FILE: &str = "report.html";

/// The files of a run that the index links to, each with its link text.
pub(super) const LINKED_FILES: [(&str, &str); 4] =
    [(REPORT_FILE, "report"), ("history.jsonl", "history"), ("log.txt", "log"), ("capsule.json", "capsule")];

/// The maximum displayed length of a name, in characters. The report shows longer names in full.
const MAX_NAME_CHARS: usize = 80;

/// The summary of a run, shown as one row of the index.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Run {
    /// The run's directory, relative to the root of the search, with `/` as the separator.
    pub folder: String,
    /// The name of the system under test.
    pub system: String,
    /// The name of the workload.
    pub workload: String,
    /// The name of the nemesis.
    pub nemesis: String,
    /// The run's random seed.
    pub seed: u64,
    /// The run's overall verdict.
    pub verdict: Overall,
    /// The types of anomaly that were found, without duplicates, in the order of the evidence.
    pub anomalies: Vec<String>,
    /// The number of operations that the clients attempted.
    pub operations: u64,
    /// Availability in parts per thousand, or `None` if there were no operations.
    pub answered_permille: Option<u32>,
    /// The number of faults that had an effect, and the total number of faults.
    pub faults: (usize, usize),
    /// The names of the linkable files that exist in the run's directory.
    #[serde(skip)]
    pub files: Vec<&'static str>,
}

/// The runs found in a directory tree.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Runs {
    /// The readable runs, sorted by directory name.
    pub all: Vec<Run>,
    /// Directories that could not be read, each with its error message.
    pub unreadable: Vec<(String, String)>,
}

impl Runs {
    /// Finds the runs in the given subdirectories of `root`, without following symlinks. Run directories are reported
    /// relative to `root`.
    pub fn scan(root: &Path, subdirs: &[&str]) -> io::Result<Runs> {
        Ok(Runs::scan_cached(root, subdirs, &mut RunCache::default()))
    }

    /// Like [`Runs::scan`], but takes unchanged runs from the cache instead of reading their files.
    pub(super) fn scan_cached(root: &Path, subdirs: &[&str], cache: &mut RunCache) -> Runs {
        let mut runs = Runs::default();
        for subdir in subdirs {
            let dir = root.join(subdir);
            if dir.is_dir() {
                runs.scan_dir(root, &dir, 0, cache);
            }
        }
        runs
    }

    fn scan_dir(&mut self, root: &Path, dir: &Path, depth: usize, cache: &mut RunCache) {
        if dir.join("capsule.json").is_file() {
            let name = relative_name(root, dir);
            match cache.get_or_read(dir, &name) {
                Ok(run) => self.all.push(run),
                Err(reason) => self.unreadable.push((name, reason)),
            }
            return;
        }
        if depth == MAX_DEPTH {
            return;
        }
        // A directory that is unreadable or was just deleted must not stop the scan.
        match list_subdirs(dir) {
            Ok(subdirs) => subdirs.iter().for_each(|subdir| self.scan_dir(root, subdir, depth + 1, cache)),
            Err(error) if error.kind() == io::ErrorKind::NotFound => {}
            Err(error) => self.unreadable.push((relative_name(root, dir), error.to_string())),
        }
    }
}

/// Returns the subdirectories that may contain runs, sorted by name. Skips hidden and unfinished directories.
fn list_subdirs(dir: &Path) -> io::Result<Vec<PathBuf>> {
    let mut subdirs = Vec::new();
    for entry in fs::read_dir(dir)? {
        let entry = entry?;
        let name = entry.file_name();
        let is_candidate = name.to_str().is_some_and(|name| !name.starts_with('.') && !name.ends_with(".unfinished"));
        if is_candidate && entry.file_type().is_ok_and(|kind| kind.is_dir()) {
            subdirs.push(entry.path());
        }
    }
    subdirs.sort_unstable();
    Ok(subdirs)
}

fn relative_name(root: &Path, dir: &Path) -> String {
    let relative_path = dir.strip_prefix(root).unwrap_or(dir);
    relative_path.components().map(|part| part.as_os_str().to_string_lossy()).collect::<Vec<_>>().join("/")
}

/// The capsule fields that the index needs. They are not validated, because the system may not be registered in this
/// binary.
#[derive(Deserialize)]
struct Capsule {
    verdict: Overall,
    plan: Plan,
}

#[derive(Deserialize)]
struct Plan {
    system: String,
    workload: String,
    nemesis: String,
    seed: u64,
}

/// Reads the summary of the run in `dir` from its capsule and results.
pub(super) fn read_run(dir: &Path, name: &str) -> Result<Run, String> {
    let Capsule { verdict, plan } = read_json(&dir.join("capsule.json"))?;
    let results: Results = read_json(&dir.join("results.json"))?;
    let mut anomalies = Vec::new();
    let stuck_anomalies = results.stuck.iter().map(|_| "stuck");
    for anomaly in results.evidence().map(|(_, evidence)| evidence.anomaly.as_str()).chain(stuck_anomalies) {
        let anomaly = sanitize_name(anomaly);
        if !anomalies.contains(&anomaly) {
            anomalies.push(anomaly);
        }
    }
    let overall_stats = &results.stats.overall;
    let effective_fault_count = results.effects.iter().filter(|effect| effect.is_effective()).count();
    Ok(Run {
        folder: name.to_owned(),
        system: sanitize_name(split_model(&plan.system).0),
        workload: sanitize_name(&plan.workload),
        nemesis: sanitize_name(&plan.nemesis),
        seed: plan.seed,
        verdict,
        anomalies,
        operations: total_operations(overall_stats),
        answered_permille: overall_stats.availability_permille,
        faults: (effective_fault_count, results.effects.len()),
        files: existing_files(dir),
    })
}

/// Returns the entries of `LINKED_FILES` that exist in the directory.
pub(super) fn existing_files(dir: &Path) -> Vec<&'static str> {
    LINKED_FILES.iter().map(|(file, _)| *file).filter(|file| dir.join(file).is_file()).collect()
}

/// Sanitizes and truncates a name from an untrusted file.
fn sanitize_name(name: &str) -> String {
    untrusted::sanitize(name, MAX_NAME_CHARS)
}

fn read_json<T: DeserializeOwned>(path: &Path) -> Result<T, String> {
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    untrusted::read_json(path).map_err(|error| format!("{name}: {error}"))
}
