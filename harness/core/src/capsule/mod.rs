//! Reads and writes the output files of a run, in `results/runs/<system>-<workload>-<nemesis>-<seed>/`. All files are
//! written atomically.

mod bug;
pub mod migration;
mod provenance;
mod storage;

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::{fs, io};

use netsplit_checker::History;
use netsplit_checker::formats::{self, Format};
use serde::{Deserialize, Serialize};

use self::migration::READABLE_FORMATS;
use crate::judge::{Overall, Results};
pub use crate::output_dir::latest::{require_replaceable_latest, resolve_latest, update_latest_link};
#[doc(inline)]
pub use crate::output_dir::write_atomically;
use crate::output_dir::{self, Claim, Conflict};
use crate::plan::case::Case;
use crate::plan::{BadConfig, Plan};
use crate::recording::Recording;
pub use crate::recording::{digest, transcript};
use crate::registry::Registry;
use crate::system_name::split_model;
use crate::untrusted::{self, sanitize};
pub use bug::{Bug, RequiredOperation};
pub use provenance::Provenance;
pub use storage::{ProgramDigests, Storage};

/// The value of the `what` field, which identifies a file as a capsule.
const FILE_TYPE_MARKER: &str = "netsplit capsule";

/// The revision of the simulator, which includes the example systems, the engine for real programs and the checkers.
/// Increment it with every change that can give a stored plan another digest or another verdict.
const SIMULATOR_REVISION: u32 = 8;

/// The maximum size of a capsule file, in bytes. An hour at the default rate takes about 45 MiB.
const MAX_CAPSULE_BYTES: u64 = 256 << 20;

/// The name of the file that contains the nodes' logs. It is the only output of a run that did not finish.
pub const LOG_FILE: &str = "log.txt";

/// The maximum number of characters of the nemesis name that appear in a run's directory name.
const MAX_NEMESIS_NAME_CHARS: usize = 100;

/// A replay file. It contains a plan, and the verdict and digest that running the plan must produce.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, expecting = "a netsplit capsule")]
pub struct Capsule {
    /// The file type marker, which is always `"netsplit capsule"`.
    pub what: String,
    /// The version of netsplit that wrote the capsule.
    pub netsplit: String,
    /// The version of the real Redis server that the run used, if any.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub redis_version: Option<String>,
    /// The SHA-256 hash of each real program that the nodes ran.
    #[serde(default, skip_serializing_if = "ProgramDigests::is_empty")]
    pub programs: ProgramDigests,
    /// The SHA-256 hash of each host file that the programs read, keyed by path. The paths of the project's files are
    /// relative to the config file's directory.
    #[serde(default, skip_serializing_if = "ProgramDigests::is_empty")]
    pub files: ProgramDigests,
    /// The revision of the simulator that recorded the verdict and the digest, or 0 if the capsule names none.
    #[serde(default, alias = "engine")]
    pub simulator: u32,
    /// The verdict of the run.
    pub verdict: Overall,
    /// The digest of the run.
    pub digest: String,
    /// The bug that this capsule reproduces, if it is a regression test. Only `--keep` and `--renew` write this field.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub bug: Option<Bug>,
    /// The plan to execute.
    pub plan: Plan,
    /// The contents of a run of real programs, and the machine that ran it. A regression test has no provenance.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub provenance: Option<Provenance>,
}

/// The reason that a file cannot be loaded as a capsule.
#[derive(Debug, thiserror::Error)]
pub enum CapsuleError {
    /// The file is unreadable, is not a regular file, or exceeds the size limit.
    #[error("{0}")]
    Io(#[from] io::Error),
    /// The file is not valid JSON, or does not match the capsule schema.
    #[error("line {line}: {reason}", line = .0.line(), reason = format_json_error(.0))]
    Json(#[from] serde_json::Error),
    /// The file is not marked as a netsplit capsule.
    #[error("line 1: not a netsplit capsule; a capsule starts with `\"what\": \"{FILE_TYPE_MARKER}\"`")]
    NotOurs,
    /// The capsule uses a format that this version of netsplit does not support.
    #[error(
        "the capsule uses format {format}, but this version of netsplit supports only formats {} to {}; \
         replay it with {}, or run the seed again with `netsplit run`",
        READABLE_FORMATS.start(),
        READABLE_FORMATS.end(),
        writer(version)
    )]
    Format {
        /// The format version of the capsule's plan.
        format: u32,
        /// The version of netsplit that wrote the capsule.
        version: String,
    },
    /// The named field has an invalid value.
    #[error("the capsule's `{0}` field is invalid")]
    Field(&'static str),
    /// The capsule's plan is invalid.
    #[error("the capsule's plan is invalid: {0}")]
    Plan(#[from] BadConfig),
}

/// Describes the netsplit version that wrote a capsule with an unsupported format.
fn writer(version: &str) -> String {
    if version == env!("CARGO_PKG_VERSION") {
        return format!("the build of netsplit {version} that wrote it");
    }
    format!("netsplit {version}, which wrote it")
}

/// Returns the parser's error message without the position, which is printed separately. The message quotes the file,
/// so it is sanitized for the terminal.
fn format_json_error(error: &serde_json::Error) -> String {
    let text = error.to_string();
    let reason = text.rsplit_once(" at line ").map_or(text.as_str(), |(reason, _)| reason);
    sanitize(reason, 300)
}

/// The capsule fields that every version of netsplit can read.
#[derive(Deserialize)]
#[serde(expecting = "a netsplit capsule")]
struct Header {
    /// The file type marker.
    what: Option<String>,
    /// The version of netsplit that wrote the capsule.
    netsplit: Option<String>,
    plan: Option<PlanHeader>,
}

#[derive(Deserialize)]
struct PlanHeader {
    format: Option<u32>,
    system: Option<String>,
    workload: Option<String>,
}

/// Returns the system and workload names from a capsule of any version, or `None` if the file is not a capsule.
pub fn read_system_and_workload(path: &Path) -> Option<(String, String)> {
    let header: Header = serde_json::from_slice(&untrusted::read_bytes(path, MAX_CAPSULE_BYTES).ok()?).ok()?;
    let plan = header.plan.filter(|_| header.what.as_deref() == Some(FILE_TYPE_MARKER))?;
    plan.system.map(|system| split_model(&system).0.to_owned()).zip(plan.workload)
}

/// Returns the path of the capsule file. `path` is either the file itself or a run's directory.
pub fn capsule_path(path: &Path) -> PathBuf {
    let path = resolve_latest(path);
    if path.is_dir() { path.join("capsule.json") } else { path }
}

impl Capsule {
    /// Creates the capsule for a finished run.
    pub fn new(plan: &Plan, results: &Results) -> Capsule {
        Capsule {
            what: FILE_TYPE_MARKER.into(),
            netsplit: env!("CARGO_PKG_VERSION").into(),
            redis_version: plan.deployment.redis_version(),
            programs: plan.deployment.stored_program_digests(),
            files: ProgramDigests::new(),
            simulator: SIMULATOR_REVISION,
            verdict: results.overall,
            digest: results.digest.clone(),
            bug: None,
            plan: plan.clone(),
            provenance: None,
        }
    }

    /// Returns whether another revision of the simulator recorded the capsule. Only the same revision must reproduce its
    /// digest and its verdict.
    pub fn is_from_other_revision(&self) -> bool {
        self.simulator != SIMULATOR_REVISION
    }

    /// Adds the hashes of the host files that the run's programs read.
    #[must_use]
    pub fn with_file_digests(self, recording: &Recording) -> Capsule {
        Capsule { files: self.plan.deployment.file_digests(&recording.files_read), ..self }
    }

    /// Reads a capsule. The file may be untrusted, so sizes and names are validated before anything runs. A plan of an
    /// earlier format is [converted](migration).
    ///
    /// If the project is not at its recorded path, the plan is updated to refer to a checkout near the capsule or the
    /// working directory.
    pub fn read(path: &Path, registry: &Registry) -> Result<(Capsule, Case), CapsuleError> {
        let bytes = untrusted::strip_bom(untrusted::read_bytes(path, MAX_CAPSULE_BYTES)?)?;
        if !bytes.trim_ascii_start().starts_with(b"{") {
            return Err(CapsuleError::NotOurs);
        }
        // Parse the header first, so that a capsule from another version produces a version error instead of an
        // unknown-field error. Parse only the first JSON document, so that a multi-document file such as a history does
        // not produce a trailing-characters error.
        let header = serde_json::Deserializer::from_slice(&bytes).into_iter::<Header>().next();
        let header = header.expect("the input starts with a brace")?;
        if header.what.as_deref() != Some(FILE_TYPE_MARKER) {
            return Err(CapsuleError::NotOurs);
        }
        if let Some(format) =
            header.plan.and_then(|plan| plan.format).filter(|format| !READABLE_FORMATS.contains(format))
        {
            let version = header.netsplit.map_or("(unknown version)".into(), |version| sanitize(&version, 32));
            return Err(CapsuleError::Format { format, version });
        }
        let mut capsule: Capsule = serde_json::from_slice(&bytes)?;
        capsule.plan.deployment = registry.deploy(&capsule.plan)?;
        migration::upgrade(&mut capsule);
        capsule.validate_printed_fields()?;
        capsule.plan.deployment.clone().restore(&mut capsule, path);
        let case = Case::from_plan(capsule.plan.clone(), registry)?;
        Ok((capsule, case))
    }

    /// Returns a copy without secrets and values from the environment.
    fn to_stored(&self) -> Capsule {
        let mut stored = self.clone();
        stored.plan.deployment = self.plan.deployment.without_secrets().unwrap_or(stored.plan.deployment);
        stored
    }

    /// Validates the fields that are printed without escaping.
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

/// Returns the name of a run's output directory.
pub fn run_dir_name(plan: &Plan) -> String {
    run_dir_name_for(&plan.system, plan)
}

/// Like [`run_dir_name`], with another spelling of the plan's system.
pub fn run_dir_name_for(system: &str, plan: &Plan) -> String {
    let to_safe_char = |c: char| if c.is_ascii_alphanumeric() { c } else { '-' };
    let nemesis: String =
        plan.nemeses_and_thresholds().chars().take(MAX_NEMESIS_NAME_CHARS).map(to_safe_char).collect();
    format!("{}-{}-{nemesis}-{}", crate::variant::file_name(system), plan.workload, plan.seed)
}

/// The names of the files that a run directory can have.
pub const RUN_FILES: [&str; 8] =
    ["capsule.json", "results.json", "history.jsonl", "history.csv", LOG_FILE, "report.html", "report.md", FIGURE_FILE];

/// The name of the figure that `report.md` embeds.
pub const FIGURE_FILE: &str = "figure.svg";

/// The output files of a run, as pairs of file name and contents.
pub type OutputFiles = Vec<(&'static str, Vec<u8>)>;

/// Builds the output files of a run from the contents of the history files and of `results.json`.
pub(crate) fn serialize_files(
    capsule: &Capsule,
    recording: &Recording,
    history: &History,
    results: &impl Serialize,
) -> io::Result<OutputFiles> {
    let serialize_history = |format| {
        let mut bytes = Vec::new();
        formats::write(format, history, &mut bytes).map(|()| bytes)
    };
    let provenance = capsule.plan.deployment.provenance(recording);
    Ok(vec![
        ("capsule.json", untrusted::pretty_json(&Capsule { provenance, ..capsule.to_stored() }).into_bytes()),
        ("results.json", untrusted::pretty_json(results).into_bytes()),
        ("history.jsonl", serialize_history(Format::Jsonl)?),
        ("history.csv", serialize_history(Format::Csv)?),
        (LOG_FILE, capsule.plan.deployment.log_file(recording).into_bytes()),
    ])
}

/// Writes a run's output files to `dir`, and removes those of an earlier run. Other files in `dir` are kept, and it is an
/// error if one of them has a needed name. A new directory appears only after all files are written.
pub fn write_run_dir(dir: &Path, files: &OutputFiles) -> io::Result<()> {
    match dir.symlink_metadata() {
        Ok(metadata) if metadata.is_dir() => replace_run_files(dir, files),
        Ok(_) => Err(Conflict::error(dir)),
        Err(_) => {
            let temp_dir = output_dir::temp_path(dir);
            let result = replace_run_files(&temp_dir, files).and_then(|()| fs::rename(&temp_dir, dir));
            if result.is_err() {
                let _cleanup_result = fs::remove_dir_all(&temp_dir);
            }
            result
        }
    }
}

fn replace_run_files(dir: &Path, files: &OutputFiles) -> io::Result<()> {
    let names: BTreeSet<&str> = files.iter().map(|(name, _)| *name).chain(RUN_FILES).collect();
    let claim = Claim::new(dir, &Vec::from_iter(names))?;
    claim.clear()?;
    files.iter().try_for_each(|(name, bytes)| claim.write(name, bytes))
}

/// Creates an output directory and verifies that it is writable, so that a bad directory is reported before anything
/// runs. The error message suggests a fix.
pub fn create_output_dir(dir: &Path) -> Result<(), String> {
    let error_message = |action: &str, error: &io::Error| {
        format!("cannot {action} directory {}: {error}; choose another directory with --out", dir.display())
    };
    fs::create_dir_all(dir).map_err(|error| error_message("create", &error))?;
    let probe_path = dir.join(format!(".{}.unfinished", std::process::id()));
    fs::write(&probe_path, "")
        .and_then(|()| fs::remove_file(&probe_path))
        .map_err(|error| error_message("write to", &error))
}

/// Atomically writes a capsule file. Fails if `file` exists and is not netsplit's output.
pub fn write_capsule(file: &Path, capsule: &Capsule) -> io::Result<()> {
    output_dir::write_file(file, untrusted::pretty_json(&capsule.to_stored()))
}
