//! The files of a run: `results/runs/<system>-<workload>-<nemesis>-<seed>/`, each written whole or not at all.

mod bug;
mod latest;

pub use crate::recording::{digest, transcript};
pub use bug::{Bug, RequiredOperation};
pub use latest::{point_latest, resolve_latest};

use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use netsplit_checker::formats::{self, Format};
use serde::{Deserialize, Serialize};

use crate::cluster::PROGRAMS_FORMAT;
use crate::cluster::{self, ProgramDigests};
use crate::deployment;
use crate::judge::{Overall, Results};
use crate::plan::case::Case;
use crate::plan::{BadConfig, FORMAT, Plan};
use crate::recording::Recording;
use crate::registry::Registry;
use crate::untrusted::{self, sanitize};

/// What every capsule says that it is.
const FILE_TYPE_MARKER: &str = "netsplit capsule";

/// The version of what the engine shows to real programs. One that shows more of Linux than another may give other runs of the same plan.
const ENGINE_VERSION: u32 = 5;

/// The largest capsule that is read, in bytes.
const MAX_CAPSULE_BYTES: u64 = 64 << 20;

/// What the nodes of a run logged. It alone is left of a run that did not come to its end.
pub const LOG_FILE: &str = "log.txt";

/// The longest part of a folder's name that comes from the plan's nemesis, in characters.
const MAX_NEMESIS_NAME_CHARS: usize = 100;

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
    #[serde(default, skip_serializing_if = "ProgramDigests::is_empty")]
    pub programs: ProgramDigests,
    /// The SHA-256 of the files of this machine that these programs have read, by their paths.
    #[serde(default, skip_serializing_if = "ProgramDigests::is_empty")]
    pub files: ProgramDigests,
    /// The version of the engine that ran these programs: [`ENGINE_VERSION`], or 1 where it is missing.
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
pub enum CapsuleError {
    /// It can't be read, is no file, or is larger than any capsule.
    #[error("{0}")]
    Io(#[from] io::Error),
    /// It is no JSON, or not a capsule's.
    #[error("line {line}: {reason}", line = .0.line(), reason = plain(.0))]
    Json(#[from] serde_json::Error),
    /// It is JSON of something else.
    #[error("line 1: not a netsplit capsule; a capsule starts with `\"what\": \"{FILE_TYPE_MARKER}\"`")]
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
    sanitize(reason, 300)
}

/// What of a capsule every version of netsplit can read.
#[derive(Deserialize)]
#[serde(expecting = "a netsplit capsule")]
struct Header {
    what: Option<String>,
    netsplit: Option<String>,
    plan: Option<PlanHeader>,
}

#[derive(Deserialize)]
struct PlanHeader {
    format: Option<u64>,
    system: Option<String>,
    workload: Option<String>,
}

/// The system and the workload that a capsule names, of whatever version it is; `None` if the file is no capsule.
pub fn read_system_and_workload(path: &Path) -> Option<(String, String)> {
    let header: Header = serde_json::from_slice(&untrusted::read_bytes(path, MAX_CAPSULE_BYTES).ok()?).ok()?;
    let plan = header.plan.filter(|_| header.what.as_deref() == Some(FILE_TYPE_MARKER))?;
    plan.system.zip(plan.workload)
}

/// The file of a capsule that somebody names by itself, or by the folder of its run.
pub fn capsule_path(path: &Path) -> PathBuf {
    let path = resolve_latest(path);
    if path.is_dir() { path.join("capsule.json") } else { path }
}

impl Capsule {
    /// The capsule of a run.
    pub fn new(plan: &Plan, results: &Results, redis_version: Option<String>) -> Capsule {
        let deployment = deployment::for_cluster(plan.cluster.as_ref());
        Capsule {
            what: FILE_TYPE_MARKER.into(),
            netsplit: env!("CARGO_PKG_VERSION").into(),
            redis_version,
            programs: plan.cluster.as_ref().map(cluster::ProgramCluster::program_digests).unwrap_or_default(),
            files: ProgramDigests::new(),
            engine: deployment.settings().uses_engine.then_some(ENGINE_VERSION),
            verdict: results.overall,
            digest: results.digest.clone(),
            bug: None,
            plan: plan.clone(),
        }
    }

    /// Whether its programs ran on an engine that showed them other things than this one: then this run may be another one, and right.
    #[doc(hidden)]
    pub fn has_different_engine_version(&self) -> bool {
        deployment::for_cluster(self.plan.cluster.as_ref()).settings().uses_engine
            && self.engine != Some(ENGINE_VERSION)
    }

    /// With what is known of the files that the run's programs have read.
    #[must_use]
    #[doc(hidden)]
    pub fn with_file_digests(self, recording: &Recording) -> Capsule {
        Capsule { files: cluster::file_digests(recording.files_read.iter().map(PathBuf::as_path)), ..self }
    }

    /// Reads a capsule, which may be untrusted: sizes and names are checked before anything starts.
    pub fn read(path: &Path, registry: &Registry) -> Result<(Capsule, Case), CapsuleError> {
        let bytes = untrusted::strip_bom(untrusted::read_bytes(path, MAX_CAPSULE_BYTES)?)?;
        if !bytes.trim_ascii_start().starts_with(b"{") {
            return Err(CapsuleError::NotOurs);
        }
        // Another version's capsule has other fields: say that, and not which field is unexpected. Nor is it said of a file
        // of several documents, as a history is, that it goes on.
        let header = serde_json::Deserializer::from_slice(&bytes).into_iter::<Header>().next();
        let header = header.expect("the input starts with a brace")?;
        if header.what.as_deref() != Some(FILE_TYPE_MARKER) {
            return Err(CapsuleError::NotOurs);
        }
        if let Some(format) = header
            .plan
            .and_then(|plan| plan.format)
            .filter(|format| ![FORMAT, PROGRAMS_FORMAT].map(u64::from).contains(format))
        {
            let version = header.netsplit.map_or("(unknown version)".into(), |version| sanitize(&version, 32));
            return Err(CapsuleError::Format { format, version });
        }
        let capsule: Capsule = serde_json::from_slice(&bytes)?;
        capsule.validate_printed_fields()?;
        let case = Case::from_plan(capsule.plan.clone(), registry)?;
        Ok((capsule, case))
    }

    /// What is shown as it is must be what it claims to be.
    fn validate_printed_fields(&self) -> Result<(), CapsuleError> {
        let is_version = |text: &String| text.len() <= 32 && text.bytes().all(|byte| byte.is_ascii_graphic());
        let is_digest = |text: &String| text.len() == 64 && text.bytes().all(|byte| byte.is_ascii_hexdigit());
        let checks = [
            ("digest", is_digest(&self.digest)),
            ("programs", self.programs.values().all(is_digest)),
            ("files", self.files.values().all(is_digest)),
            ("netsplit", is_version(&self.netsplit)),
            ("redis_version", self.redis_version.as_ref().is_none_or(is_version)),
            ("bug", self.bug.as_ref().is_none_or(Bug::is_safe_to_print)),
        ];
        checks
            .into_iter()
            .try_for_each(|(name, is_valid)| if is_valid { Ok(()) } else { Err(CapsuleError::Field(name)) })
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
pub fn run_dir_name(plan: &Plan) -> String {
    let to_safe_char = |c: char| if c.is_ascii_alphanumeric() { c } else { '-' };
    let nemesis: String = plan.nemesis.chars().take(MAX_NEMESIS_NAME_CHARS).map(to_safe_char).collect();
    format!("{}-{}-{nemesis}-{}", plan.system, plan.workload, plan.seed)
}

/// The files of a run by their names.
pub type Files = Vec<(&'static str, Vec<u8>)>;

/// What is written of a run.
pub fn output_files(
    capsule: &Capsule,
    recording: &Recording,
    results: &Results,
    reports: Reports,
) -> io::Result<Files> {
    let history = |format| {
        let mut bytes = Vec::new();
        formats::write(format, &recording.history, &mut bytes).map(|()| bytes)
    };
    Ok(vec![
        ("capsule.json", untrusted::pretty_json(capsule).into_bytes()),
        ("results.json", untrusted::pretty_json(results).into_bytes()),
        ("history.jsonl", history(Format::Jsonl)?),
        ("history.csv", history(Format::Csv)?),
        (LOG_FILE, recording.log.as_bytes().to_vec()),
        ("report.html", reports.html.into_bytes()),
        ("report.md", reports.markdown.into_bytes()),
    ])
}

/// Writes the files of a run into `dir`, which appears when all of it is written; what it held before is replaced.
pub fn write(dir: &Path, files: &Files) -> io::Result<()> {
    let temp_path = dir.with_extension("unfinished");
    if temp_path.exists() {
        fs::remove_dir_all(&temp_path)?;
    }
    fs::create_dir_all(&temp_path)?;
    let write_file = |(name, bytes): &(&str, Vec<u8>)| fs::write(temp_path.join(name), bytes);
    if let Err(error) = files.iter().try_for_each(write_file) {
        let _cleanup_result = fs::remove_dir_all(&temp_path);
        return Err(error);
    }
    if dir.exists() {
        fs::remove_dir_all(dir)?;
    }
    fs::rename(&temp_path, dir)
}

/// Makes a folder that files go to. One that can't be written is refused before anything is run; an `Err` says what to do.
pub fn create_output_dir(out: &Path) -> Result<(), String> {
    let error_message = |action: &str, error: &io::Error| {
        format!("cannot {action} directory {}: {error}; choose another directory with --out", out.display())
    };
    fs::create_dir_all(out).map_err(|error| error_message("create", &error))?;
    let probe = out.join(format!(".{}.unfinished", std::process::id()));
    fs::write(&probe, "").and_then(|()| fs::remove_file(&probe)).map_err(|error| error_message("write to", &error))
}

/// Replaces a capsule's file, whole or not at all.
pub fn write_capsule(file: &Path, capsule: &Capsule) -> io::Result<()> {
    write_atomically(file, untrusted::pretty_json(capsule))
}

/// Replaces a file, whole or not at all.
pub fn write_atomically(file: &Path, content: impl AsRef<[u8]>) -> io::Result<()> {
    let temp_path = file.with_extension("unfinished");
    // A link in its place would be written through.
    let _ignored = fs::remove_file(&temp_path);
    let result = fs::write(&temp_path, content).and_then(|()| fs::rename(&temp_path, file));
    if result.is_err() {
        let _cleanup_result = fs::remove_file(&temp_path);
    }
    result
}
