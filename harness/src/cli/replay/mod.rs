//! `netsplit replay`: runs a capsule again and compares the result with the recording.

mod changes;
mod debug_flags;
mod failure;
mod gdb_flags;
mod inspect;
mod other_revision;
mod out_dir;
mod regression;
mod stop;

use std::fs;
use std::path::{Path, PathBuf};

use netsplit_core::capsule::{self, Capsule, CapsuleError, capsule_path};
use netsplit_core::judge::stored::Label;
use netsplit_core::pipeline::Trial;
use netsplit_core::plan::RedisKind;
use netsplit_core::plan::case::Case;
use netsplit_core::recording::transcript::Difference;
use netsplit_core::recording::{Recording, digest};
use netsplit_core::registry::Registry;
use netsplit_core::regressions::{self, RegressionStatus};
use netsplit_programs::config_types::{NO_REPLAY_REASON, ProgramConfig};
use netsplit_programs::{project, redis_server};
use serde_json::json;

pub(super) use self::other_revision::describe_revision;
use super::output::{self, print_info, print_verbatim, warn};
use super::programs::require_engine;
use super::run::format_scenario;
use super::{CliError, Result, ignored_flags, portability, run_path};

/// Arguments of `replay`.
#[derive(clap::Args)]
#[command(after_help = "Examples:
  Replay the latest run:
    netsplit replay

  Replay a run with more logging, and save its log and each node's files:
    netsplit replay RUN --env LOG_LEVEL=debug --out debug

  Query the service `db` at the moment of the failure:
    netsplit replay RUN --until violation --exec db psql

  Save the latest run as a regression test:
    netsplit replay --keep netsplit-regressions/lost-write.json")]
pub(super) struct Arguments {
    /// A run directory, the name of a run in results/runs, or a capsule (replay file) [default: the latest run
    /// in results/runs]
    run: Option<PathBuf>,
    /// Save the replayed run to this file as a regression test, creating directories as needed. If you save the file in
    /// netsplit-regressions/, `netsplit campaign` and `cargo test` will run the test
    #[arg(long, value_name = "FILE")]
    keep: Option<PathBuf>,
    /// Replay a variation of the run with small changes, such as different timing. Each NUMBER selects a different
    /// variation
    #[arg(long, value_name = "NUMBER")]
    shift: Option<u64>,
    #[command(flatten)]
    consent: ProgramConsent,
    #[command(flatten)]
    changes: changes::ChangeFlags,
    #[command(flatten)]
    debug: debug_flags::DebugFlags,
}

/// The user's permission to run the programs that a capsule names. It is required because a capsule from an untrusted
/// source can name any program on this machine.
#[derive(clap::Args)]
pub(super) struct ProgramConsent {
    /// Allow netsplit to run the programs named in the capsule, with the permissions of your user account. netsplit
    /// remembers this choice. You do not need this flag for programs that you have already run from a config file
    #[arg(long)]
    run_programs: bool,
    /// The directory that contains the run's config file, or the root of its checkout [default: search near the capsule
    /// and the current directory]
    #[arg(long, value_name = "DIR")]
    project: Option<PathBuf>,
}

impl ProgramConsent {
    /// Applies `--project`. If `--run-programs` is set, allows the programs of the capsule at `path` to run, and
    /// remembers that choice.
    pub(super) fn apply(&self, path: &Path, registry: &Registry) -> Result<()> {
        if let Some(dir) = &self.project {
            let canonical_dir = dir.canonicalize().ok().filter(|dir| dir.is_dir()).ok_or_else(|| {
                CliError::usage(format!(
                    "--project: {} is not a directory; pass a checkout of the project",
                    dir.display()
                ))
            })?;
            // The choice applies to every capsule that is read afterward.
            project::choose_project(canonical_dir);
        }
        if !self.run_programs && !ignored_flags::is_given("--project") {
            return Ok(());
        }

        match read_capsule(path, registry)?.1.program_config() {
            Some(cluster) if self.run_programs => {
                cluster.allow();
                cluster.allow_persistently();
            }
            Some(_) => {}
            None => ignored_flags::warn(&["--run-programs", "--project"], "to a run of a simulated system"),
        }
        Ok(())
    }
}

/// Replays a run and returns the exit code of its verdict.
///
/// A replay that differs from its capsule is an internal error, unless `--keep` is set, the capsule is a regression
/// test, or another revision of the simulator recorded it.
pub(super) fn replay(arguments: &Arguments, registry: &Registry) -> Result<u8> {
    let path = capsule_path(&run_path::resolve(arguments.run.as_deref())?);
    arguments.consent.apply(&path, registry)?;
    arguments.keep.as_deref().map(regression::require_replaceable).transpose()?;
    if arguments.debug.is_used() || arguments.changes.is_used() {
        return inspect::replay(&path, arguments, registry);
    }
    if arguments.shift.is_some() || arguments.keep.is_some() || read_capsule(&path, registry)?.0.bug.is_some() {
        return regression::run(&path, arguments, registry);
    }
    let (capsule, trial) = rerun(&path, registry)?;
    let is_replayable = !trial.case.is_nondeterministic();
    if is_replayable && capsule.is_from_other_revision() {
        return other_revision::report(&path, &capsule, &trial, registry);
    }

    let comparison = if is_replayable { verify_replay(&path, &capsule, &trial) } else { Ok(()) };
    output::emit_json("replay", &print_result(&path, &capsule, &trial, comparison.is_ok()));
    if comparison.is_err() {
        print_info(&failure::FailureStatus::new(&path, &capsule, &trial).describe());
    }
    comparison?;
    print_info(if is_replayable {
        "The replay is identical to the recorded run."
    } else {
        "This was a new run of the same plan, because real-time runs cannot be replayed exactly."
    });
    Ok(trial.results.overall.exit_code())
}

/// Names the run first, because the default argument can select another run than the user expects.
fn print_run_and_verdict(path: &Path, capsule: &Capsule, trial: &Trial) {
    let case = &trial.case;
    print_info(&format!("run      {} · {} · seed {}", case.system.name, format_scenario(case), case.plan.seed));
    print_verbatim(&format!("capsule  {}", path.display()));
    print_info(&format!("verdict  {} (capsule: {})", trial.results.overall.label(), capsule.verdict.label()));
}

/// Prints the verdict and the digest, and returns the JSON document that has them.
fn print_result(path: &Path, capsule: &Capsule, trial: &Trial, is_same: bool) -> serde_json::Value {
    let results = &trial.results;
    let assessment = trial.assessment();
    print_run_and_verdict(path, capsule, trial);
    print_info(&format!("checked  {}", netsplit_core::report::assessment_text::guarantees(assessment)));
    print_info(&format!("digest   {} (capsule: {})", results.digest, capsule.digest));
    super::crashes::print_crashes(&trial.recording);

    json!({
        "capsule": path, "verdict": results.overall, "guarantees": assessment.guarantees(), "digest": results.digest,
        "same": is_same, "same_simulator": !capsule.is_from_other_revision(),
    })
}

/// Applies the scenario of a capsule to the current config.
pub(super) fn load_scenario(path: &Path, registry: &Registry) -> Result<(Capsule, Case)> {
    read_capsule(path, registry)?;
    regressions::load(path, registry).map_err(|error| {
        let message = format!("{}: {error}", path.display());
        match error.status() {
            status @ RegressionStatus::Unreached => CliError { exit_code: status.exit_code(), message },
            _ => CliError::usage(message),
        }
    })
}

/// Reads a capsule with the config that it runs: the current one for a regression test, and otherwise the recorded one.
pub(super) fn read_for_run(path: &Path, registry: &Registry) -> Result<(Capsule, Case)> {
    let (capsule, case) = read_capsule(path, registry)?;
    if capsule.bug.is_some() { load_scenario(path, registry) } else { Ok((capsule, case)) }
}

/// Reads a capsule. If `path` is not a capsule, the error suggests passing a run directory instead.
pub(super) fn read_capsule(path: &Path, registry: &Registry) -> Result<(Capsule, Case)> {
    Capsule::read(path, registry).map_err(|error| {
        let has_log = path.with_file_name(capsule::LOG_FILE).is_file();
        let hint = match error {
            CapsuleError::Io(_) if has_log => "; the run did not finish (see its log.txt for the reason)",
            CapsuleError::Io(_) | CapsuleError::NotOurs => "; pass a run directory, such as `results/runs/latest`",
            _ => "",
        };
        CliError::usage(format!("{}: {error}{hint}", path.display()))
    })
}

/// Reads a capsule and runs it again. Fails if the capsule is invalid or cannot run on this machine.
pub(super) fn rerun(path: &Path, registry: &Registry) -> Result<(Capsule, Trial)> {
    let (capsule, case) = read_for_run(path, registry)?;
    require_runnable(path, &capsule, &case)?;
    Ok((capsule, Trial::run(case)?))
}

/// Fails if a server that the run needs is not installed, and warns if the run's programs have changed.
pub(super) fn require_runnable(path: &Path, capsule: &Capsule, case: &Case) -> Result<()> {
    if let Some(cluster) = case.program_config() {
        // With `--config`, the run uses another project than the capsule.
        if capsule.plan.program_config().is_some_and(|recorded| recorded.file == cluster.file) {
            project::require_project(capsule).map_err(|error| CliError::in_file(path, error))?;
        }
        project::require_external_values(&Capsule { plan: case.plan.clone(), ..capsule.clone() })
            .map_err(|error| CliError::in_file(path, error))?;
        crate::cli::check_installation(cluster)?;
    }
    if let Some(difference) = project::describe_file_changes(capsule, case.program_config()) {
        warn(&format!("warning: {difference}; the replay may differ from the recorded run"));
    }

    if case.redis == RedisKind::Server {
        require_engine()?;
        let installed_version = redis_server::installed_version().map_err(CliError::usage)?;
        if capsule.redis_version.as_deref() != Some(installed_version.as_str()) {
            let recorded_version = capsule.redis_version.as_deref().unwrap_or("an unknown version");
            return Err(CliError::in_file(
                path,
                format_args!(
                    "the run was recorded with redis-server {recorded_version}, but {installed_version} is installed; install the recorded version, or \
                 run the seed again with `netsplit run`"
                ),
            ));
        }
    }
    Ok(())
}

/// Returns an error if the run cannot be replayed exactly, which shrinking requires.
pub(super) fn require_replayable(path: &Path, registry: &Registry) -> Result<()> {
    let (_, case) = read_capsule(path, registry)?;
    if case.is_nondeterministic() { Err(CliError::in_file(path, NO_REPLAY_REASON)) } else { Ok(()) }
}

/// Returns whether `trial` has the digest and the verdict that `capsule` recorded.
pub(super) fn matches_capsule(trial: &Trial, capsule: &Capsule) -> bool {
    trial.results.digest == capsule.digest && trial.results.overall == capsule.verdict
}

/// Compares a replay with its capsule at `path`. The error describes the first difference.
pub(super) fn verify_replay(path: &Path, capsule: &Capsule, trial: &Trial) -> Result<()> {
    if matches_capsule(trial, capsule) {
        return portability::verify_contents(path, capsule, &trial.recording);
    }
    if trial.results.digest == capsule.digest {
        return Err(CliError::internal("the replay differs from the recorded run only in its verdict"));
    }
    let causes = portability::describe_causes(path, capsule, &trial.recording);
    Err(CliError::internal(describe_difference(path, &trial.recording) + &causes))
}

/// Describes the first difference between the replayed history and the saved history next to the capsule.
fn describe_difference(capsule_file: &Path, recording: &Recording) -> String {
    let prefix = "the replay differs from the recorded run";
    let history_path = capsule_file.with_file_name("history.jsonl");
    let Ok(recorded_history) = fs::read_to_string(&history_path) else {
        return format!(
            "{prefix}; cannot locate the first difference because {} is not readable",
            history_path.display()
        );
    };
    let replayed_history = digest::canonical_history(recording);
    match Difference::find_first(Label::strip(&recorded_history), &String::from_utf8_lossy(&replayed_history)) {
        Some(difference) => {
            format!("{prefix}, starting at event {}{}", difference.line, difference.describe("recorded", "replay"))
        }
        None => format!("{prefix}: the client operations match, but the network messages differ"),
    }
}
