//! `netsplit bisect`: finds the commit that introduced a bug, by replaying a failing run under `git bisect`.

use std::ffi::OsStr;
use std::path::{Path, PathBuf};
use std::process::{Command, Output, Stdio};

use super::output::{print_important, print_info};
use super::{CliError, interrupt, replay, run_path};
use crate::capsule::capsule_path;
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

/// The shell script that `git bisect run` executes at each commit. It runs the build command `$2`, and then replays the
/// capsule `$1` with the netsplit binary `$0`. Exit code 125 makes git skip the commit.
const STEP_SCRIPT: &str = "\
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

pub(super) fn bisect(arguments: &Arguments, registry: &Registry) -> Result<u8, CliError> {
    let path = capsule_path(&run_path::resolve(arguments.run.as_deref())?);
    let good_commit = match &arguments.good {
        Some(good_commit) => good_commit.clone(),
        None => previous_campaign_commit(&path)
            .ok_or_else(|| CliError::usage("no good commit is known for this run; specify one with --good COMMIT"))?,
    };
    let [good_commit, bad_commit] = [&good_commit, &arguments.bad].map(|name| resolve_commit(name));
    let (good_commit, bad_commit) = (good_commit?, bad_commit?);
    if !git(&["status", "--porcelain", "--untracked-files=no"])?.stdout.is_empty() {
        return Err(CliError::usage("the working tree has uncommitted changes; commit or stash them before bisecting"));
    }
    let netsplit_exe = std::env::current_exe().map_err(CliError::internal)?;
    // Copy the capsule out of the repository, because earlier commits may not contain it.
    let temp_dir = tempfile::tempdir().map_err(CliError::internal)?;
    let capsule_copy = temp_dir.path().join("bug.json");
    save_regression_test(&path, &capsule_copy, registry)?;
    interrupt::install_handlers("restoring the original checkout");
    git_stdout(&["bisect", "start", &bad_commit, &good_commit])?;
    let step_command = [
        OsStr::new("sh"),
        "-c".as_ref(),
        STEP_SCRIPT.as_ref(),
        netsplit_exe.as_ref(),
        capsule_copy.as_ref(),
        arguments.build.as_ref(),
    ];
    let bisect_output =
        git_command(&["bisect", "run"]).args(step_command).stdin(Stdio::null()).stderr(Stdio::inherit()).output();
    let first_bad_commit = git_stdout(&["rev-parse", "--verify", "--quiet", "refs/bisect/bad"]);
    git_stdout(&["bisect", "reset"])?;
    if interrupt::stop_requested() {
        return Err(CliError {
            exit_code: interrupt::EXIT_INTERRUPTED,
            message: "interrupted; the original checkout was restored".into(),
        });
    }
    let bisect_output = bisect_output.map_err(CliError::internal)?;
    if !bisect_output.status.success() {
        print_important(
            "cannot determine the first bad commit, because some candidate commits could not be built or run",
        );
        print_info(String::from_utf8_lossy(&bisect_output.stdout).trim_end());
        return Ok(2);
    }
    print_important(&git_stdout(&[
        "show",
        "--no-patch",
        "--format=first bad commit: %H%n%an, %as: %s",
        &first_bad_commit?,
    ])?);
    Ok(0)
}

/// Replays the run at `path` and saves it to `capsule_copy` as a regression test. Fails if the run has no current or
/// recorded bug.
fn save_regression_test(path: &Path, capsule_copy: &Path, registry: &Registry) -> Result<(), CliError> {
    let (capsule, trial) = replay::rerun(path, registry)?;
    if trial.signatures().is_empty() && capsule.bug.is_none() {
        return Err(CliError::usage(format!(
            "{}: this run does not fail at the current commit; check out a commit that has the bug",
            path.display()
        )));
    }
    let result = regressions::save(capsule_copy, path, capsule, &trial);
    result.map(drop).map_err(|error| CliError::internal(format!("{}: {error}", capsule_copy.display())))
}

/// Returns the commit that the previous campaign tested, if the run at `path` is a new finding of its campaign.
fn previous_campaign_commit(path: &Path) -> Option<String> {
    let campaign_dir = path.parent()?.parent()?.parent()?;
    let finding_dir_name = path.parent()?.file_name()?.to_string_lossy().into_owned();
    let outcome: Outcome = untrusted::read_json(&campaign_dir.join("results.json")).ok()?;
    let is_run_dir = |dir: &String| dir.ends_with(&format!("/{finding_dir_name}"));
    let title = outcome.findings.iter().find(|finding| finding.folder.as_ref().is_some_and(is_run_dir))?.title();
    let comparison = outcome.since.filter(|comparison| comparison.new.iter().any(|change| change.finding == title))?;
    commits::parse_hash(&comparison.commit?).map(str::to_owned)
}

/// Resolves a revision name to a full commit hash.
fn resolve_commit(name: &str) -> Result<String, CliError> {
    let output = git(&["rev-parse", "--verify", "--quiet", "--end-of-options", &format!("{name}^{{commit}}")])?;
    let commit = String::from_utf8_lossy(&output.stdout).trim().to_owned();
    if output.status.success() {
        return Ok(commit);
    }
    Err(CliError::usage(format!("`{}` is not a commit in the current git repository", name.escape_debug())))
}

/// Runs git and returns its standard output. Fails if git exits with a nonzero status.
fn git_stdout(arguments: &[&str]) -> Result<String, CliError> {
    let output = git(arguments)?;
    if output.status.success() {
        return Ok(String::from_utf8_lossy(&output.stdout).trim_end().to_owned());
    }
    let (command_line, stderr) = (arguments.join(" "), String::from_utf8_lossy(&output.stderr).trim_end().to_owned());
    Err(CliError::internal(format!("git {command_line}: {stderr}")))
}

fn git(arguments: &[&str]) -> Result<Output, CliError> {
    git_command(arguments).output().map_err(|error| {
        CliError::usage(format!("cannot run git: {error}; check that git is installed and on the PATH"))
    })
}

fn git_command(arguments: &[&str]) -> Command {
    let mut git = Command::new("git");
    git.args(arguments);
    git
}
