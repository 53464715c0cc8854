//! `netsplit bisect`: the commit that brought a bug, by `git bisect` over the run that shows it.

use std::ffi::OsStr;
use std::path::{Path, PathBuf};
use std::process::{Command, Output, Stdio};

use super::output::{say, say_finding};
use super::{Failure, interrupt, named_run, replay};
use crate::capsule::capsule_of;
use crate::registry::Registry;
use crate::untrusted;
use netsplit_campaign::commits;
use netsplit_campaign::outcome::Outcome;
use netsplit_campaign::regressions;

const EXAMPLES: &str = "\
Examples:
  netsplit bisect results/campaigns/nightly-0/findings/NAME
  netsplit bisect lost-write.json --good v1.2.0 --build 'cargo build --release'

This command runs `git bisect` in the current directory, so commit or stash your changes first. \
At each commit, netsplit replays the failing run, and also tries that run with slightly different timing. \
Commits that cannot be built or run are skipped. At the end, netsplit restores your original checkout.

Exit codes:
  0    the first bad commit was found
  2    the first bad commit could not be determined
  64   usage error
  70   internal error, such as a failed git command
  130  interrupted";

/// Done at every commit: `$0` replays the capsule `$1` after the commands `$2`. Of `git bisect run`, 125 passes a commit over.
const STEP: &str = "\
(eval \"$2\") || exit 125
\"$0\" replay \"$1\" --quiet
case $? in 0|2) exit 0 ;; 1|3) exit 1 ;; *) exit 125 ;; esac";

/// Arguments of `bisect`.
#[derive(clap::Args)]
#[command(after_help = EXAMPLES)]
pub(super) struct Arguments {
    /// Run directory or capsule (replay file) that reproduces the bug [default: the latest run]
    #[arg(value_name = "RUN")]
    run: Option<PathBuf>,
    /// A commit without the bug [default: the commit that the previous campaign tested, if RUN is a new failure from a
    /// campaign]
    #[arg(long, value_name = "COMMIT")]
    good: Option<String>,
    /// A commit with the bug
    #[arg(long, value_name = "COMMIT", default_value = "HEAD")]
    bad: String,
    /// Shell command that builds the system at each commit. By default, nothing is built
    #[arg(long, value_name = "COMMAND", default_value = ":")]
    build: String,
}

pub(super) fn bisect(arguments: &Arguments, registry: &Registry) -> Result<u8, Failure> {
    let path = capsule_of(&named_run::path(arguments.run.as_deref())?);
    let good = match &arguments.good {
        Some(good) => good.clone(),
        None => before(&path).ok_or_else(|| {
            Failure::wrong_use("no good commit is known for this run; specify one with --good COMMIT")
        })?,
    };
    let [good, bad] = [&good, &arguments.bad].map(|name| commit(name));
    let (good, bad) = (good?, bad?);
    if !git(&["status", "--porcelain", "--untracked-files=no"])?.stdout.is_empty() {
        return Err(Failure::wrong_use(
            "the working tree has uncommitted changes; commit or stash them before bisecting",
        ));
    }
    let program = std::env::current_exe().map_err(Failure::harness)?;
    // Earlier commits may not have the capsule.
    let folder = tempfile::tempdir().map_err(Failure::harness)?;
    let kept = folder.path().join("bug.json");
    keep(&path, &kept, registry)?;
    interrupt::listen("restoring the original checkout");
    answered(&["bisect", "start", &bad, &good])?;
    let run =
        [OsStr::new("sh"), "-c".as_ref(), STEP.as_ref(), program.as_ref(), kept.as_ref(), arguments.build.as_ref()];
    let ended = command(&["bisect", "run"]).args(run).stdin(Stdio::null()).stderr(Stdio::inherit()).output();
    let first = answered(&["rev-parse", "--verify", "--quiet", "refs/bisect/bad"]);
    answered(&["bisect", "reset"])?;
    if interrupt::came() {
        return Err(Failure {
            exit_code: interrupt::INTERRUPTED,
            message: "interrupted; the original checkout was restored".into(),
        });
    }
    let ended = ended.map_err(Failure::harness)?;
    if !ended.status.success() {
        say_finding("cannot determine the first bad commit, because some candidate commits could not be built or run");
        say(String::from_utf8_lossy(&ended.stdout).trim_end());
        return Ok(2);
    }
    say_finding(&answered(&["show", "--no-patch", "--format=first bad commit: %H%n%an, %as: %s", &first?])?);
    Ok(0)
}

/// Keeps the run at `path` for the bug that it shows now.
fn keep(path: &Path, kept: &Path, registry: &Registry) -> Result<(), Failure> {
    let (capsule, trial) = replay::rerun(path, registry)?;
    if trial.signatures().is_empty() && capsule.bug.is_none() {
        return Err(Failure::wrong_use(format!(
            "{}: this run does not fail at the current commit; check out a commit that has the bug",
            path.display()
        )));
    }
    let written = regressions::keep(kept, path, capsule, &trial);
    written.map(drop).map_err(|error| Failure::harness(format!("{}: {error}", kept.display())))
}

/// The commit of the campaign before the one that found the run at `path`, if it is new in that one.
fn before(path: &Path) -> Option<String> {
    let campaign = path.parent()?.parent()?.parent()?;
    let name = path.parent()?.file_name()?.to_string_lossy().into_owned();
    let outcome: Outcome = untrusted::json(&campaign.join("results.json")).ok()?;
    let is_it = |folder: &String| folder.ends_with(&format!("/{name}"));
    let title = outcome.findings.iter().find(|finding| finding.folder.as_ref().is_some_and(is_it))?.title();
    let since = outcome.since.filter(|since| since.new.iter().any(|change| change.finding == title))?;
    commits::plain(&since.commit?).map(str::to_owned)
}

/// The whole number of the commit that somebody names.
fn commit(name: &str) -> Result<String, Failure> {
    let found = git(&["rev-parse", "--verify", "--quiet", "--end-of-options", &format!("{name}^{{commit}}")])?;
    let commit = String::from_utf8_lossy(&found.stdout).trim().to_owned();
    if found.status.success() {
        return Ok(commit);
    }
    Err(Failure::wrong_use(format!("`{}` is not a commit in the current git repository", name.escape_debug())))
}

/// What git says to this; an `Err` if it refuses.
fn answered(arguments: &[&str]) -> Result<String, Failure> {
    let output = git(arguments)?;
    if output.status.success() {
        return Ok(String::from_utf8_lossy(&output.stdout).trim_end().to_owned());
    }
    let (what, why) = (arguments.join(" "), String::from_utf8_lossy(&output.stderr).trim_end().to_owned());
    Err(Failure::harness(format!("git {what}: {why}")))
}

fn git(arguments: &[&str]) -> Result<Output, Failure> {
    command(arguments).output().map_err(|error| {
        Failure::wrong_use(format!("cannot run git: {error}; check that git is installed and on the PATH"))
    })
}

fn command(arguments: &[&str]) -> Command {
    let mut git = Command::new("git");
    git.args(arguments);
    git
}
