//! `netsplit replay`: runs a capsule again and compares.

use std::fs;
use std::path::{Path, PathBuf};

use super::output::{self, say, warn};
use super::{Failure, cores, named_run, tell_evidence};
use crate::capsule::digest;
use crate::capsule::transcript::Difference;
use crate::capsule::{self, BadCapsule, Capsule, capsule_of};
use crate::cluster::{self, NO_REPLAY};
use crate::judge::Overall;
use crate::pipeline::Trial;
use crate::plan::case::Case;
use crate::plan::{Plan, RedisKind};
use crate::recording::Recording;
use crate::registry::Registry;
use crate::simulate::{redis_server, require_engine};
use netsplit_campaign::regressions::{self, Kept};
use serde_json::json;

/// Arguments of `replay`.
#[derive(clap::Args)]
#[command(after_help = "Examples:
  Replay the latest run:
    netsplit replay

  Save the latest run as a regression test:
    netsplit replay --keep netsplit-regressions/lost-write.json")]
pub(super) struct Arguments {
    /// A run directory, the name of a run in results/runs, or a capsule (replay file) [default: the latest run]
    #[arg(value_name = "RUN")]
    run: Option<PathBuf>,
    /// Save the replayed run to this file as a regression test, creating directories as needed. If you save the file in
    /// netsplit-regressions/, `netsplit campaign` and `cargo test` will run the test
    #[arg(long, value_name = "FILE")]
    keep: Option<PathBuf>,
    /// Replay a variation instead of the original run. A variation is a copy of the run with small changes, such as
    /// different timing. Each NUMBER selects a different variation
    #[arg(long, value_name = "NUMBER")]
    shift: Option<u64>,
    #[command(flatten)]
    consent: Consent,
}

/// Whether a capsule may run programs of this machine, which a stranger's would name as well.
#[derive(clap::Args)]
pub(super) struct Consent {
    /// Allow netsplit to run the programs named in the capsule, with the permissions of your user account. netsplit
    /// remembers this choice. You do not need this flag for programs that you have already run from a config file
    #[arg(long = "run-programs")]
    run_programs: bool,
}

impl Consent {
    /// Lets the programs of the capsule at `path` run, if that was said.
    pub(super) fn apply(&self, path: &Path, registry: &Registry) -> Result<(), Failure> {
        if self.run_programs
            && let (_, Case { plan: Plan { cluster: Some(cluster), .. }, .. }) = read(path, registry)?
        {
            cluster.allow();
            cluster.remember();
        }
        Ok(())
    }
}

/// The exit code is that of the run's verdict; a run that differs from its capsule is a failure of the harness, unless it is to
/// be kept as it is, or is kept for a bug.
pub(super) fn replay(arguments: &Arguments, registry: &Registry) -> Result<u8, Failure> {
    let path = capsule_of(&named_run::path(arguments.run.as_deref())?);
    arguments.consent.apply(&path, registry)?;
    if let Some(number) = arguments.shift {
        return replay_shifted(&path, number, arguments.keep.as_deref(), registry);
    }
    let (capsule, trial) = rerun(&path, registry)?;
    let results = &trial.results;
    say(&format!("verdict  {} (capsule: {})", results.overall.label(), capsule.verdict.label()));
    say(&format!("digest   {} (capsule: {})", results.digest, capsule.digest));
    let repeats = !trial.case.cannot_repeat();
    let same = if repeats { compare(&path, &capsule, &trial) } else { Ok(()) };
    let document =
        json!({ "capsule": path, "verdict": results.overall, "digest": results.digest, "same": same.is_ok() });
    output::tell("replay", &document);
    if let Some(file) = &arguments.keep {
        keep(file, &path, capsule, &trial)?;
        if look_again(file, registry) == Kept::Same {
            say("The bug is fixed: it does not occur in this run or in any variation of it.");
        }
        return Ok(results.overall.exit_code());
    }
    if capsule.bug.is_some() {
        let kept = look_again(&path, registry);
        if kept == Kept::Same {
            say("The replay is identical to the recorded run, and no variation reproduces the bug.");
        }
        let overall = match (kept, results.overall) {
            (Kept::Broken, overall) => overall.max(Overall::Invalid),
            // The shifts say that the bug is mended, where its own small run has nothing left to say.
            (Kept::Same | Kept::Differs, Overall::Vacuous) => Overall::Valid,
            (_, overall) => overall,
        };
        return Ok(overall.exit_code());
    }
    if same.is_err() && capsule.is_of_other_engine() {
        say(&on_other_engine(&capsule, &trial));
        return Ok(results.overall.exit_code());
    }
    same?;
    say(if repeats {
        "The replay is identical to the recorded run."
    } else {
        "This was a new run of the same plan, because real-time runs cannot be replayed exactly."
    });
    Ok(results.overall.exit_code())
}

/// What is said of a run that differs since this version of netsplit shows its programs other things than the one that wrote the capsule.
pub(super) fn on_other_engine(capsule: &Capsule, trial: &Trial) -> String {
    let (was, is) = (capsule.verdict, trial.results.overall);
    let shows = match trial.signatures().first() {
        Some(signature) if is == was => format!("The failure still occurs: {signature}"),
        None if is == was => format!("The verdict is still {}.", is.label()),
        Some(signature) => format!("The recorded verdict was {}, but the run now fails with {signature}", was.label()),
        None => format!("The verdict changed from {} to {}.", was.label(), is.label()),
    };
    format!("The replay differs because the capsule was recorded with a different version of the engine. {shows}")
}

/// Says what a kept capsule comes to, unless all is as it was: it is held to its bug, and not to the bytes of its run.
fn look_again(file: &Path, registry: &Registry) -> Kept {
    let one = regressions::replay(file, registry, cores(), &|| ());
    if one.kept != Kept::Same {
        say(&format!("{:<8} {}", one.kept.word(), one.why));
    }
    one.kept
}

/// Runs a shift of the plan, which has no digest to be held to; what it shows is printed.
fn replay_shifted(path: &Path, number: u64, keep_as: Option<&Path>, registry: &Registry) -> Result<u8, Failure> {
    let (capsule, case) = read(path, registry)?;
    let case = case.with(regressions::shifted(&case, number)).map_err(Failure::wrong_use)?;
    let trial = Trial::of(case).map_err(Failure::harness)?;
    let results = &trial.results;
    say(&format!("verdict  {} (variation {number} of {})", results.overall.label(), path.display()));
    results.evidence().for_each(|(_, evidence)| tell_evidence(evidence));
    results.stuck.iter().for_each(|stuck| say(&stuck.to_string()));
    let document = json!({ "capsule": path, "shift": number, "verdict": results.overall, "digest": results.digest });
    output::tell("replay", &document);
    if let Some(file) = keep_as {
        keep(file, path, capsule, &trial)?;
    }
    Ok(results.overall.exit_code())
}

/// Keeps a run for the bug that it shows, or that the run of the capsule at `path` once showed.
fn keep(file: &Path, path: &Path, capsule: Capsule, trial: &Trial) -> Result<(), Failure> {
    let kept = regressions::keep(file, path, capsule, trial).map_err(|error| not_kept(file, &error))?;
    let bug = kept.bug.unwrap_or_default();
    let what = bug.signature.as_ref().map_or_else(|| "any failure".into(), ToString::to_string);
    let commit = bug.commit.map(|commit| format!(", at commit {commit}")).unwrap_or_default();
    say(&format!("saved    {} as a regression test for {what}{commit}", file.display()));
    Ok(())
}

fn not_kept(file: &Path, error: &std::io::Error) -> Failure {
    Failure::wrong_use(format!("cannot write {}: {error}; choose another path with --keep", file.display()))
}

/// Reads a capsule; an `Err` says what to name in place of a file that is none.
pub(super) fn read(path: &Path, registry: &Registry) -> Result<(Capsule, Case), Failure> {
    Capsule::read(path, registry).map_err(|error| {
        let has_log = path.with_file_name(capsule::LOG).is_file();
        let instead = match error {
            BadCapsule::Io(_) if has_log => "; the run did not finish (see its log.txt for the reason)",
            BadCapsule::Io(_) | BadCapsule::NotOurs => "; pass a run directory, such as `results/runs/latest`",
            _ => "",
        };
        Failure::wrong_use(format!("{}: {error}{instead}", path.display()))
    })
}

/// Reads a capsule and runs it again; an `Err` if it is no capsule that can be run here.
pub(super) fn rerun(path: &Path, registry: &Registry) -> Result<(Capsule, Trial), Failure> {
    let named = |error: &dyn std::fmt::Display| Failure::wrong_use(format!("{}: {error}", path.display()));
    let (capsule, case) = read(path, registry)?;
    tell_other_programs(&capsule, &case);
    if case.redis == RedisKind::Server {
        require_engine().map_err(Failure::harness)?;
        let here = redis_server::version().map_err(Failure::wrong_use)?;
        if capsule.redis_version.as_deref() != Some(here.as_str()) {
            let wanted = capsule.redis_version.as_deref().unwrap_or("an unknown version");
            return Err(named(&format_args!(
                "the run was recorded with redis-server {wanted}, but {here} is installed; install the recorded version, or \
                 run the seed again with `netsplit run`"
            )));
        }
    }
    let trial = Trial::of(case).map_err(Failure::harness)?;
    Ok((capsule, trial))
}

/// An `Err` if the run can't be had again, so that a search for a smaller one would compare nothing.
pub(super) fn check_repeats(path: &Path, registry: &Registry) -> Result<(), Failure> {
    let (_, case) = read(path, registry)?;
    let why = || Failure::wrong_use(format!("{}: {NO_REPLAY}", path.display()));
    if case.cannot_repeat() { Err(why()) } else { Ok(()) }
}

/// Says it when the run may be another one, since its programs are.
pub(super) fn tell_other_programs(capsule: &Capsule, case: &Case) {
    let mut here = case.plan.cluster.as_ref().map(cluster::ProgramCluster::identity).unwrap_or_default();
    here.extend(cluster::digests(capsule.files.keys().map(Path::new)));
    let recorded = capsule.programs.iter().chain(&capsule.files);
    let recorded = recorded.map(|(name, digest)| (name.clone(), digest.clone())).collect();
    if let Some(difference) = cluster::difference(&recorded, &here) {
        warn(&format!("warning: {difference}; the replay may differ from the recorded run"));
    }
}

/// An `Err` says what differs first between a run and its capsule, the file at `path`.
pub(super) fn compare(path: &Path, capsule: &Capsule, trial: &Trial) -> Result<(), Failure> {
    if trial.results.digest == capsule.digest && trial.results.overall == capsule.verdict {
        return Ok(());
    }
    Err(Failure::harness(difference(path, &trial.recording)))
}

/// What differs first between the history beside the capsule, if there is one, and the one of this run.
fn difference(capsule: &Path, recording: &Recording) -> String {
    let said = "the replay differs from the recorded run";
    let beside = capsule.with_file_name("history.jsonl");
    let Ok(recorded) = fs::read_to_string(&beside) else {
        return format!("{said}; cannot locate the first difference because {} is not readable", beside.display());
    };
    let here = digest::history(recording);
    match Difference::first(&recorded, &String::from_utf8_lossy(&here)) {
        Some(difference) => {
            format!("{said}, starting at event {}{}", difference.line, difference.describe("recorded", "replay"))
        }
        None => format!("{said}: the client operations match, but the network messages differ"),
    }
}
