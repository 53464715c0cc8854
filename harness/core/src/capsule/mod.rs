//! The files of a run: `results/runs/<system>-<workload>-<nemesis>-<seed>/`, each written whole or not at all.

mod bug;
mod latest;

pub use crate::recording::{digest, transcript};
pub use bug::{Bug, Needed};
pub use latest::{point_latest, resolve_latest};

use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use netsplit_checker::formats::{self, Format};
use serde::{Deserialize, Serialize};

use crate::cluster::PROGRAMS_FORMAT;
use crate::cluster::{self, Programs};
use crate::deployment;
use crate::judge::{Overall, Results};
use crate::plan::case::Case;
use crate::plan::{BadConfig, FORMAT, Plan};
use crate::recording::Recording;
use crate::registry::Registry;
use crate::untrusted::{self, shown};

/// What every capsule says that it is.
const MARK: &str = "netsplit capsule";

/// The version of what the engine shows to real programs. One that shows more of Linux than another may give other runs of the same plan.
const ENGINE: u32 = 5;

/// The largest capsule that is read, in bytes.
const LARGEST_CAPSULE_BYTES: u64 = 64 << 20;

/// What the nodes of a run logged. It alone is left of a run that did not come to its end.
pub const LOG: &str = "log.txt";

/// The longest part of a folder's name that comes from the plan's nemesis, in characters.
const LONGEST_NEMESIS: usize = 100;

/// A plan with the verdict and the digest that its run must give: the unit of replay.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Capsule {
    /// Says what the file is.
    pub what: String,
    /// The version of netsplit that wrote it.
    pub netsplit: String,
    /// The version of the real Redis that it ran on, if it did.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub redis_version: Option<String>,
    /// The SHA-256 of each program that its nodes ran, if they were real ones.
    #[serde(default, skip_serializing_if = "Programs::is_empty")]
    pub programs: Programs,
    /// The SHA-256 of the files of this machine that these programs have read, by their paths.
    #[serde(default, skip_serializing_if = "Programs::is_empty")]
    pub files: Programs,
    /// The version of the engine that ran these programs: [`ENGINE`], or 1 where it is missing.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub engine: Option<u32>,
    /// What the run shows.
    pub verdict: Overall,
    /// The digest of the run.
    pub digest: String,
    /// The bug that it is kept for, if it is kept for one. Only `--keep` and `--renew` write it; all other capsules are what
    /// netsplit 0.1.0 reads, too, and that refuses these: it would hold their runs to the bytes alone.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub bug: Option<Bug>,
    /// The plan.
    pub plan: Plan,
}

/// Why a file is no capsule that can be run here.
#[derive(Debug, thiserror::Error)]
pub enum BadCapsule {
    /// It can't be read, is no file, or is larger than any capsule.
    #[error("{0}")]
    Io(#[from] io::Error),
    /// It is no JSON, or not a capsule's.
    #[error("line {line}: {reason}", line = .0.line(), reason = plain(.0))]
    Json(#[from] serde_json::Error),
    /// It is JSON of something else.
    #[error("line 1: not a netsplit capsule; a capsule starts with `\"what\": \"{MARK}\"`")]
    NotOurs,
    /// It was written by another version.
    #[error(
        "the capsule uses format {format}, but this version of netsplit supports only formats {FORMAT} and {PROGRAMS_FORMAT}; \
         replay it with {}, or run the seed again with `netsplit run`",
        writer(version)
    )]
    Format {
        /// The format of its plan.
        format: u64,
        /// The version of netsplit that wrote it.
        version: String,
    },
    /// What it says of its run can't be.
    #[error("the capsule's `{0}` field is invalid")]
    Field(&'static str),
    /// Its plan can't be run.
    #[error("the capsule's plan is invalid: {0}")]
    Plan(#[from] BadConfig),
}

/// Who wrote a capsule of another format.
fn writer(version: &str) -> String {
    if version == env!("CARGO_PKG_VERSION") {
        return format!("the build of netsplit {version} that wrote it");
    }
    format!("netsplit {version}, which wrote it")
}

/// The parser's reason without its position, which is printed apart; it quotes the file, so it is made fit for a terminal.
fn plain(error: &serde_json::Error) -> String {
    let text = error.to_string();
    let reason = text.rsplit_once(" at line ").map_or(text.as_str(), |(reason, _)| reason);
    shown(reason, 300)
}

/// What of a capsule every version of netsplit can read.
#[derive(Deserialize)]
#[serde(expecting = "a netsplit capsule")]
struct Head {
    what: Option<String>,
    netsplit: Option<String>,
    plan: Option<HeadOfPlan>,
}

#[derive(Deserialize)]
struct HeadOfPlan {
    format: Option<u64>,
    system: Option<String>,
    workload: Option<String>,
}

/// The system and the workload that a capsule names, of whatever version it is; `None` if the file is no capsule.
pub fn names(path: &Path) -> Option<(String, String)> {
    let head: Head = serde_json::from_slice(&untrusted::bytes(path, LARGEST_CAPSULE_BYTES).ok()?).ok()?;
    let plan = head.plan.filter(|_| head.what.as_deref() == Some(MARK))?;
    plan.system.zip(plan.workload)
}

/// The file of a capsule that somebody names by itself, or by the folder of its run.
pub fn capsule_of(path: &Path) -> PathBuf {
    let path = resolve_latest(path);
    if path.is_dir() { path.join("capsule.json") } else { path }
}

impl Capsule {
    /// The capsule of a run.
    pub fn of(plan: &Plan, results: &Results, redis_version: Option<String>) -> Capsule {
        let deployment = deployment::of(plan.cluster.as_ref());
        Capsule {
            what: MARK.into(),
            netsplit: env!("CARGO_PKG_VERSION").into(),
            redis_version,
            programs: plan.cluster.as_ref().map(cluster::ProgramCluster::identity).unwrap_or_default(),
            files: Programs::new(),
            engine: deployment.settings().uses_engine.then_some(ENGINE),
            verdict: results.overall,
            digest: results.digest.clone(),
            bug: None,
            plan: plan.clone(),
        }
    }

    /// Whether its programs ran on an engine that showed them other things than this one: then this run may be another one, and right.
    #[doc(hidden)]
    pub fn is_of_other_engine(&self) -> bool {
        deployment::of(self.plan.cluster.as_ref()).settings().uses_engine && self.engine != Some(ENGINE)
    }

    /// With what is known of the files that the run's programs have read.
    #[must_use]
    #[doc(hidden)]
    pub fn having_read(self, recording: &Recording) -> Capsule {
        Capsule { files: cluster::digests(recording.files_read.iter().map(PathBuf::as_path)), ..self }
    }

    /// Reads a capsule, which may be untrusted: sizes and names are checked before anything starts.
    pub fn read(path: &Path, registry: &Registry) -> Result<(Capsule, Case), BadCapsule> {
        let bytes = untrusted::unmarked(untrusted::bytes(path, LARGEST_CAPSULE_BYTES)?)?;
        if !bytes.trim_ascii_start().starts_with(b"{") {
            return Err(BadCapsule::NotOurs);
        }
        // Another version's capsule has other fields: say that, and not which field is unexpected. Nor is it said of a file
        // of several documents, as a history is, that it goes on.
        let head = serde_json::Deserializer::from_slice(&bytes).into_iter::<Head>().next();
        let head = head.expect("the input starts with a brace")?;
        if head.what.as_deref() != Some(MARK) {
            return Err(BadCapsule::NotOurs);
        }
        if let Some(format) = head
            .plan
            .and_then(|plan| plan.format)
            .filter(|format| ![FORMAT, PROGRAMS_FORMAT].map(u64::from).contains(format))
        {
            let version = head.netsplit.map_or("(unknown version)".into(), |version| shown(&version, 32));
            return Err(BadCapsule::Format { format, version });
        }
        let capsule: Capsule = serde_json::from_slice(&bytes)?;
        capsule.check_words()?;
        let case = Case::of(capsule.plan.clone(), registry)?;
        Ok((capsule, case))
    }

    /// What is shown as it is must be what it claims to be.
    fn check_words(&self) -> Result<(), BadCapsule> {
        let version = |text: &String| text.len() <= 32 && text.bytes().all(|byte| byte.is_ascii_graphic());
        let is_digest = |text: &String| text.len() == 64 && text.bytes().all(|byte| byte.is_ascii_hexdigit());
        let words = [
            ("digest", is_digest(&self.digest)),
            ("programs", self.programs.values().all(is_digest)),
            ("files", self.files.values().all(is_digest)),
            ("netsplit", version(&self.netsplit)),
            ("redis_version", self.redis_version.as_ref().is_none_or(version)),
            ("bug", self.bug.as_ref().is_none_or(Bug::is_plain)),
        ];
        words.into_iter().try_for_each(|(name, good)| if good { Ok(()) } else { Err(BadCapsule::Field(name)) })
    }
}

/// The report of a run, in both forms.
#[derive(Clone, Debug, Default)]
pub struct Reports {
    /// One page, for a browser.
    pub html: String,
    /// The same, for issues and terminals.
    pub markdown: String,
}

/// The name of the folder of a run's files.
pub fn name(plan: &Plan) -> String {
    let letter = |c: char| if c.is_ascii_alphanumeric() { c } else { '-' };
    let nemesis: String = plan.nemesis.chars().take(LONGEST_NEMESIS).map(letter).collect();
    format!("{}-{}-{nemesis}-{}", plan.system, plan.workload, plan.seed)
}

/// The files of a run by their names.
pub type Files = Vec<(&'static str, Vec<u8>)>;

/// What is written of a run.
pub fn files(capsule: &Capsule, recording: &Recording, results: &Results, reports: Reports) -> io::Result<Files> {
    let history = |format| {
        let mut bytes = Vec::new();
        formats::write(format, &recording.history, &mut bytes).map(|()| bytes)
    };
    Ok(vec![
        ("capsule.json", untrusted::pretty_json(capsule).into_bytes()),
        ("results.json", untrusted::pretty_json(results).into_bytes()),
        ("history.jsonl", history(Format::Jsonl)?),
        ("history.csv", history(Format::Csv)?),
        (LOG, recording.log.as_bytes().to_vec()),
        ("report.html", reports.html.into_bytes()),
        ("report.md", reports.markdown.into_bytes()),
    ])
}

/// Writes the files of a run into `folder`, which appears when all of it is written; what it held before is replaced.
pub fn write(folder: &Path, files: &Files) -> io::Result<()> {
    let unfinished = folder.with_extension("unfinished");
    if unfinished.exists() {
        fs::remove_dir_all(&unfinished)?;
    }
    fs::create_dir_all(&unfinished)?;
    let put = |(name, bytes): &(&str, Vec<u8>)| fs::write(unfinished.join(name), bytes);
    if let Err(error) = files.iter().try_for_each(put) {
        let _left_there = fs::remove_dir_all(&unfinished);
        return Err(error);
    }
    if folder.exists() {
        fs::remove_dir_all(folder)?;
    }
    fs::rename(&unfinished, folder)
}

/// Makes a folder that files go to. One that can't be written is refused before anything is run; an `Err` says what to do.
pub fn make_folder(out: &Path) -> Result<(), String> {
    let refused = |what: &str, error: &io::Error| {
        format!("cannot {what} directory {}: {error}; choose another directory with --out", out.display())
    };
    fs::create_dir_all(out).map_err(|error| refused("create", &error))?;
    let probe = out.join(format!(".{}.unfinished", std::process::id()));
    fs::write(&probe, "").and_then(|()| fs::remove_file(&probe)).map_err(|error| refused("write to", &error))
}

/// Replaces a capsule's file, whole or not at all.
pub fn write_capsule(file: &Path, capsule: &Capsule) -> io::Result<()> {
    write_whole(file, untrusted::pretty_json(capsule))
}

/// Replaces a file, whole or not at all.
pub fn write_whole(file: &Path, content: impl AsRef<[u8]>) -> io::Result<()> {
    let unfinished = file.with_extension("unfinished");
    // A link in its place would be written through.
    let _absent = fs::remove_file(&unfinished);
    let written = fs::write(&unfinished, content).and_then(|()| fs::rename(&unfinished, file));
    if written.is_err() {
        let _left_there = fs::remove_file(&unfinished);
    }
    written
}
