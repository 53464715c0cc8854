//! The runs that a folder holds, as their capsules and results tell of them.

use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use super::cache::RunCache;
use crate::judge::{Overall, Results, total_operations};
use crate::untrusted;

/// Folders are looked through to this depth.
const MAX_DEPTH: usize = 3;

/// The page that tells a run.
pub(super) const REPORT: &str = "report.html";

/// What is served of a run, with what a person calls it.
pub(super) const FILES: [(&str, &str); 4] =
    [(REPORT, "report"), ("history.jsonl", "history"), ("log.txt", "log"), ("capsule.json", "capsule")];

/// The longest name that is shown, in characters: longer ones are nobody's, or have an end that is shown in the report.
const MAX_NAME_CHARS: usize = 80;

/// A run, as a row of the index shows it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Run {
    /// Its folder, from the folder that was looked through; its parts are joined by `/`.
    pub folder: String,
    /// The system.
    pub system: String,
    /// The workload.
    pub workload: String,
    /// The nemesis.
    pub nemesis: String,
    /// The seed.
    pub seed: u64,
    /// What the run shows.
    pub verdict: Overall,
    /// What was found, each kind once, in the order of the evidence.
    pub anomalies: Vec<String>,
    /// How many operations clients asked for.
    pub operations: u64,
    /// How many of a thousand were answered; `None` of none.
    pub answered_permille: Option<u32>,
    /// Faults that hit something, and all.
    pub faults: (usize, usize),
    /// Which of the files that are served it has.
    #[serde(skip)]
    pub files: Vec<&'static str>,
}

/// The runs of a folder.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Runs {
    /// In the order of their folders' names.
    pub all: Vec<Run>,
    /// Folders that look like a run and can't be read, with the reason.
    pub unreadable: Vec<(String, String)>,
}

impl Runs {
    /// Those below `root/below`, for every `below`; their folders are given from `root`. Links are not followed.
    pub fn scan(root: &Path, below: &[&str]) -> io::Result<Runs> {
        Ok(Runs::scan_cached(root, below, &mut RunCache::default()))
    }

    /// The same, without a look into the files of those that are known.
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
        // One that can't be read, or is gone by now, hides no other.
        match list_subdirs(dir) {
            Ok(subdirs) => subdirs.iter().for_each(|subdirs| self.scan_dir(root, subdirs, depth + 1, cache)),
            Err(error) if error.kind() == io::ErrorKind::NotFound => {}
            Err(error) => self.unreadable.push((relative_name(root, dir), error.to_string())),
        }
    }
}

/// The folders in a folder that a run may be in, in the order of their names.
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

/// What the index needs of a capsule. It is not checked: it may be of a system that is not registered here.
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

/// The run in a folder, by what its files tell.
pub(super) fn read_run(dir: &Path, name: &str) -> Result<Run, String> {
    let Capsule { verdict, plan } = read_json(&dir.join("capsule.json"))?;
    let results: Results = read_json(&dir.join("results.json"))?;
    let mut anomalies: Vec<String> = Vec::new();
    let stuck = results.stuck.iter().map(|_| "stuck");
    for anomaly in results.evidence().map(|(_, evidence)| evidence.anomaly.as_str()).chain(stuck) {
        let anomaly = sanitize_name(anomaly);
        if !anomalies.contains(&anomaly) {
            anomalies.push(anomaly);
        }
    }
    let overall = &results.stats.overall;
    let effective_faults = results.effects.iter().filter(|effect| effect.is_effective()).count();
    Ok(Run {
        folder: name.to_owned(),
        system: sanitize_name(&plan.system),
        workload: sanitize_name(&plan.workload),
        nemesis: sanitize_name(&plan.nemesis),
        seed: plan.seed,
        verdict,
        anomalies,
        operations: total_operations(overall),
        answered_permille: overall.availability_permille,
        faults: (effective_faults, results.effects.len()),
        files: existing_files(dir),
    })
}

/// Which of the files that are served a folder has.
pub(super) fn existing_files(dir: &Path) -> Vec<&'static str> {
    FILES.iter().map(|(file, _)| *file).filter(|file| dir.join(file).is_file()).collect()
}

/// A name from a file that may be untrusted.
fn sanitize_name(name: &str) -> String {
    untrusted::sanitize(name, MAX_NAME_CHARS)
}

fn read_json<T: DeserializeOwned>(path: &Path) -> Result<T, String> {
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    untrusted::read_json(path).map_err(|error| format!("{name}: {error}"))
}
