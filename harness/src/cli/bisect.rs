//! `netsplit bisect`: finds the commit that introduced a bug, by replaying a failing run under `git bisect`.

use std::path::{Path, PathBuf};
use std::process::{Command, Output, Stdio};

use netsplit_campaign::findings::outcome::Outcome;
use netsplit_campaign::output::next_steps;
use netsplit_core::capsule::capsule_path;
use netsplit_core::pipeline::Trial;
use netsplit_core::registry::Registry;
use netsplit_core::{regressions, untrusted};
use serde_json::json;

use super::output::{emit_json, print_important, print_info};
use super::{CliError, Result, interrupt, replay, run_path};

const EXAMPLES: &str = "\
Examples:
  netsplit bisect results/campaigns/nightly-0/findings/NAME
  netsplit bisect lost-write.json --good v1.2.0 --build 'cargo build --release'

This command runs `git bisect` in the current directory, so commit or stash your changes first. \
At each commit, netsplit runs the failure as a regression test, with the config and the code of that commit. \
A commit is skipped if it cannot be built or the test is inconclusive. At the end, netsplit restores your checkout.

Exit codes:
  0    the first bad commit was found
  2    the first bad commit could not be determined
  64   usage error
  70   internal error, such as a failed git command
  130  interrupted";

/// Arguments of `bisect`.
#[derive(clap::Args)]
#[command(after_help = EXAMPLES)]
pub(super) struct Arguments {
    /// Run directory or capsule (replay file) that reproduces the bug [default: the latest run]
    run: Option<PathBuf>,
    /// A commit without the bug [default: the commit of the last campaign without the failure, if RUN is a campaign's
    /// finding]
    #[arg(long, value_name = "COMMIT")]
    good: Option<String>,
    /// A commit with the bug
    #[arg(long, value_name = "COMMIT", default_value = "HEAD")]
    bad: String,
    /// Shell command that builds the system at each commit. By default, nothing is built
    #[arg(long, value_name = "COMMAND", default_value = ":")]
    build: String,
}

pub(super) fn bisect(arguments: &Arguments, registry: &Registry) -> Result<u8> {
    let path = capsule_path(&run_path::resolve(arguments.run.as_deref())?);
    let good_commit = match &arguments.good {
        Some(good_commit) => good_commit.clone(),
        None => last_good_commit(&path)
            .ok_or_else(|| CliError::usage("no good commit is known for this run; specify one with --good COMMIT"))?,
    };
    let good_commit = resolve_commit(&good_commit)?;
    let bad_commit = resolve_commit(&arguments.bad)?;
    if !git(&["status", "--porcelain", "--untracked-files=no"])?.stdout.is_empty() {
        return Err(CliError::usage("the working tree has uncommitted changes; commit or stash them before bisecting"));
    }
    if git(&["bisect", "log"])?.status.success() {
        return Err(CliError::usage("a bisection is in progress; end it with `git bisect reset`"));
    }
    let netsplit_exe = std::env::current_exe().map_err(CliError::internal)?;
    // Copy the capsule out of the repository, because earlier commits may not contain it.
    let temp_dir = tempfile::tempdir().map_err(CliError::internal)?;
    let capsule_copy = temp_dir.path().join("bug.json");
    save_regression_test(&path, &capsule_copy, registry)?;
    interrupt::install_handlers("restoring the original checkout");
    let original_checkout = git_stdout(&["symbolic-ref", "--short", "HEAD"]).or_else(|_| resolve_commit("HEAD"))?;
    // The checkouts of `git bisect` would overwrite and then delete an ignored file that an old commit tracks.
    git_stdout(&["bisect", "start", "--no-checkout"])?;
    let tester = Tester { netsplit_exe, test_file: capsule_copy, build_command: &arguments.build };
    let conclusion = search(&tester, &good_commit, &bad_commit);
    git_stdout(&["bisect", "reset"])?;
    check_out(&original_checkout)?;
    if interrupt::stop_requested() {
        return Err(CliError::interrupted("interrupted; the original checkout was restored".into()));
    }
    match conclusion? {
        Conclusion::Found(commit) => {
            emit_json("bisect", &json!({ "commit": commit }));
            print_important(&git_stdout(&[
                "show",
                "--no-patch",
                "--format=first bad commit: %H%n%an, %as: %s",
                &commit,
            ])?);
            Ok(0)
        }
        Conclusion::Unknown(reason) => {
            emit_json("bisect", &json!({ "commit": null, "reason": reason }));
            print_important(&format!("cannot determine the first bad commit, because {reason}"));
            Ok(2)
        }
    }
}

enum Conclusion {
    Found(String),
    Unknown(String),
}

/// The result of the regression test at one commit.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Mark {
    Good,
    Bad,
    Skip,
}

impl Mark {
    /// Returns the subcommand of `git bisect`.
    fn name(self) -> &'static str {
        match self {
            Mark::Good => "good",
            Mark::Bad => "bad",
            Mark::Skip => "skip",
        }
    }
}

/// Runs the regression test in a new process, because the build may replace netsplit's own binary.
struct Tester<'a> {
    netsplit_exe: PathBuf,
    test_file: PathBuf,
    build_command: &'a str,
}

impl Tester<'_> {
    fn test(&self, commit: &str) -> Result<Mark> {
        let exit_code =
            |command: &mut Command| command.stdin(Stdio::null()).stdout(Stdio::null()).status().ok()?.code();
        let mut mark = Mark::Skip;
        if let Err(error) = check_out(commit) {
            print_important(&error.message);
        } else if exit_code(Command::new("sh").args(["-c", self.build_command])) == Some(0) {
            mark = match exit_code(Command::new(&self.netsplit_exe).arg("replay").arg(&self.test_file).arg("--quiet")) {
                Some(0) => Mark::Good,
                Some(1) => Mark::Bad,
                _ => Mark::Skip,
            };
        }
        print_info(&format!("{:<8} {}", mark.name(), git_stdout(&["show", "--no-patch", "--format=%h %s", commit])?));
        Ok(mark)
    }
}

/// Bisects the range. Both ends are tested too, because a wrong assumption would blame an innocent commit.
fn search(tester: &Tester<'_>, good_commit: &str, bad_commit: &str) -> Result<Conclusion> {
    if tester.test(bad_commit)? != Mark::Bad {
        return Ok(Conclusion::Unknown("the bad commit could not be built or did not show the failure".into()));
    }
    // The good commit may be on another branch, where a later commit fixed the bug. Only the common history counts.
    let merge_bases = git(&["merge-base", "--all", good_commit, bad_commit])?.stdout;
    let mut good_commits: Vec<String> = String::from_utf8_lossy(&merge_bases).lines().map(str::to_owned).collect();
    if good_commits.is_empty() {
        return Ok(Conclusion::Unknown("the commits have no common history; fetch it if the clone is shallow".into()));
    }
    let mut has_seen_good = true;
    for commit in &good_commits {
        match tester.test(commit)? {
            Mark::Bad => {
                let name =
                    if commit == good_commit { "the good commit" } else { "the common ancestor of both commits" };
                let advice = match find_good_ancestor(tester, commit)? {
                    Some(ancestor) => format!("repeat the command with --good {ancestor}, which passes"),
                    None => "pass an older --good, or --build if the code must be compiled".to_owned(),
                };
                return Ok(Conclusion::Unknown(format!("{name} fails too; {advice}")));
            }
            mark => has_seen_good &= mark == Mark::Good,
        }
    }
    git_stdout(&["bisect", "bad", bad_commit])?;
    let mark_good = ["bisect", "good"].into_iter().chain(good_commits.iter().map(String::as_str));
    let mut step = git(&mark_good.collect::<Vec<_>>())?;
    while step.status.success() && !interrupt::stop_requested() {
        let list_arguments =
            ["rev-list", "refs/bisect/bad", "--not"].into_iter().chain(good_commits.iter().map(String::as_str));
        let candidates = git_stdout(&list_arguments.collect::<Vec<_>>())?;
        if candidates.lines().count() <= 1 {
            if has_seen_good {
                return Ok(Conclusion::Found(candidates));
            }
            break;
        }
        let commit = resolve_commit("BISECT_HEAD")?;
        let mark = tester.test(&commit)?;
        step = git(&["bisect", mark.name(), &commit])?;
        if mark == Mark::Good {
            has_seen_good = true;
            good_commits.push(commit);
        }
    }
    Ok(Conclusion::Unknown("the test could not be built or was inconclusive at the skipped commits".into()))
}

/// Tests ever older ancestors of `bad_commit`, and returns the first one that passes. A rare bug can be older than the
/// last campaign that missed it.
fn find_good_ancestor(tester: &Tester<'_>, bad_commit: &str) -> Result<Option<String>> {
    let history = git_stdout(&["rev-list", "--first-parent", "--abbrev-commit", bad_commit])?;
    let oldest = history.lines().count() - 1;

    for (distance, commit) in history.lines().enumerate().skip(1) {
        if !distance.is_power_of_two() && distance != oldest {
            continue;
        }
        // Checking out a commit that lacks the working directory would delete that directory.
        if !git(&["cat-file", "-e", &format!("{commit}:./")])?.status.success() {
            break;
        }
        match tester.test(commit)? {
            Mark::Good => return Ok(Some(commit.to_owned())),
            Mark::Bad if !interrupt::stop_requested() => {}
            Mark::Bad | Mark::Skip => break,
        }
    }
    Ok(None)
}

/// Replays the run at `path` and saves it to `capsule_copy` as a regression test. Fails if the run has no current or
/// recorded bug.
fn save_regression_test(path: &Path, capsule_copy: &Path, registry: &Registry) -> Result<()> {
    let (capsule, case) = replay::load_scenario(path, registry)?;
    let mut trial = Trial::run(case)?;
    // A test that was recorded as valid would also fail for a similar bug.
    trial.results.overall = netsplit_core::judge::Overall::Invalid;
    if trial.signatures().is_empty()
        && capsule.bug.is_none()
        && regressions::recorded_signature(path, &capsule).is_none()
    {
        return Err(CliError::usage(format!(
            "{}: this run does not fail at the current commit; check out a commit that has the bug",
            path.display()
        )));
    }
    regressions::save(capsule_copy, path, &capsule, &trial)
        .map(drop)
        .map_err(|error| CliError::internal(format!("{}: {error}", capsule_copy.display())))
}

/// Returns the commit of the last good night, if the run at `path` is a finding of a campaign.
fn last_good_commit(path: &Path) -> Option<String> {
    let campaign_dir = path.parent()?.parent()?.parent()?;
    let finding_dir_name = path.parent()?.file_name()?.display();
    let outcome: Outcome = untrusted::read_json(&campaign_dir.join("results.json")).ok()?;
    let is_run_dir = |dir: &String| dir.ends_with(&format!("/{finding_dir_name}"));
    let finding = outcome.findings.iter().find(|finding| finding.folder.as_ref().is_some_and(is_run_dir))?;
    next_steps::last_good_commit(finding, &outcome).map(str::to_owned)
}

/// Checks out a branch or a commit. Fails if that would overwrite a file that Git does not track, such as `.env`.
fn check_out(revision: &str) -> Result<()> {
    git_stdout(&["checkout", "--quiet", "--no-overwrite-ignore", revision, "--"]).map(drop)
}

/// Resolves a revision name to a full commit hash.
fn resolve_commit(name: &str) -> Result<String> {
    let output = git(&["rev-parse", "--verify", "--quiet", "--end-of-options", &format!("{name}^{{commit}}")])?;
    let commit = String::from_utf8_lossy(&output.stdout).trim().to_owned();
    if output.status.success() {
        return Ok(commit);
    }
    Err(CliError::usage(format!("`{}` is not a commit in the current git repository", name.escape_debug())))
}

/// Runs git and returns its standard output. Fails if git exits with a nonzero status.
fn git_stdout(arguments: &[&str]) -> Result<String> {
    let output = git(arguments)?;
    if output.status.success() {
        return Ok(String::from_utf8_lossy(&output.stdout).trim_end().to_owned());
    }
    let stderr = String::from_utf8_lossy(&output.stderr);
    Err(CliError::internal(format!("git {}: {}", arguments.join(" "), stderr.trim_end())))
}

fn git(arguments: &[&str]) -> Result<Output> {
    Command::new("git").args(arguments).output().map_err(|error| {
        CliError::usage(format!("cannot run git: {error}; check that git is installed and on the PATH"))
    })
}
