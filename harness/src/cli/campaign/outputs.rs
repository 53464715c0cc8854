//! What is printed of a campaign: as it happens, and what it came to, in every place where somebody looks.

use std::fs;
use std::io::Write;
use std::path::{Path, PathBuf};

use tempfile::TempDir;

use crate::again::Caller;
use crate::cli::output::{self, say, say_finding};
use crate::cli::{Failure, unwritten};
use crate::report::count;
use netsplit_campaign::github::Artifact;
use netsplit_campaign::outcome::Outcome;
use netsplit_campaign::regressions::Kept;
use netsplit_campaign::run::Event;
use netsplit_campaign::{github, summary};

/// How a campaign is reported beyond its folder and the terminal.
#[derive(Clone, Debug, clap::Args)]
#[command(next_help_heading = "Results")]
pub(in crate::cli) struct Outputs {
    /// Compare the results with an earlier campaign. Pass that campaign's output directory or the URL of its GitHub
    /// Actions artifact [default: the previous campaign in the same output location]
    #[arg(long, value_name = "DIR|URL")]
    since: Option<PathBuf>,
    /// Open a GitHub issue for each finding (distinct failure), and close the issue once the finding is fixed. Requires
    /// the GitHub CLI (`gh`)
    #[arg(long)]
    issues: bool,
    /// Print the issues instead of opening or closing them
    #[arg(long, requires = "issues")]
    dry_run: bool,
    /// Maximum number of findings to report as GitHub issues
    #[arg(long = "max-issues", alias = "most-issues", value_name = "N", default_value_t = 5)]
    most_issues: usize,
}

/// The campaign that another is compared with.
pub(in crate::cli) struct Earlier {
    pub(in crate::cli) place: PathBuf,
    /// Removed when it is not needed any more.
    _fetched: Option<TempDir>,
}

impl Outputs {
    /// The campaign that `--since` names, here by now.
    pub(in crate::cli) fn since(&self) -> Result<Option<Earlier>, Failure> {
        let Some(named) = &self.since else { return Ok(None) };
        let address = named.to_str().filter(|named| named.starts_with("http://") || named.starts_with("https://"));
        let Some(address) = address else { return Ok(Some(Earlier { place: named.clone(), _fetched: None })) };
        let refused = |why: &dyn std::fmt::Display| {
            Failure::wrong_use(format!(
                "--since {}: {why}; download the results and pass their directory instead",
                address.escape_debug()
            ))
        };
        let artifact = Artifact::at(address).ok_or_else(|| refused(&"not a GitHub Actions artifact URL"))?;
        let folder = tempfile::tempdir().map_err(Failure::harness)?;
        artifact.fetch(folder.path()).map_err(|error| refused(&error))?;
        Ok(Some(Earlier { place: folder.path().to_owned(), _fetched: Some(folder) }))
    }
}

/// Says what happens beside the runs.
pub(in crate::cli) fn say_event(event: Event<'_>) {
    match event {
        Event::Begins(0) | Event::Ran(_) => {}
        Event::Begins(done) => say(&format!("resumed  {} already completed", count(done, "run"))),
        Event::Replays(folder, capsules) => {
            say(&format!("replay   {} in {}", count(capsules, "regression test"), folder.display()));
        }
        Event::Replayed(file, one) => {
            let line = format!("{:<8} {}: {}", one.kept.word(), file.display(), one.why);
            match one.kept {
                Kept::Same => {}
                Kept::Differs => say(&line),
                Kept::Unreached | Kept::Broken | Kept::Stale | Kept::Skipped => say_finding(&line),
            }
        }
        Event::LeftOut(folder, why) => say_finding(&format!("skipped  {}: {why}", folder.display())),
        Event::TriesAgain(finding) => say(&format!("recheck  {} (from an earlier campaign)", finding.title())),
        Event::Shrinks(findings) => say(&format!("shrink   {}", count(findings, "finding"))),
    }
}

/// Says what it came to, in every place where somebody looks; its exit code.
pub(in crate::cli) fn tell(outcome: &Outcome, folder: &Path, telling: &Outputs) -> Result<u8, Failure> {
    output::tell("campaign", outcome);
    say("");
    let changes = summary::changes(outcome);
    if !changes.is_empty() {
        for line in &changes {
            say_finding(line);
        }
        say("");
    }
    say(summary::systems(outcome).plain().trim_end());
    say("");
    for line in summary::lines(outcome) {
        say(&line);
    }
    for line in summary::accepted(outcome) {
        say(&format!("known    {line}"));
    }
    for finding in outcome.new_findings() {
        say_finding(&format!("finding  {}: {}", finding.title(), summary::frequency(finding)));
        let evidence =
            finding.shrunk.as_ref().map(|shrunk| shrunk.summary.as_str()).filter(|summary| !summary.is_empty());
        if let Some(summary) = evidence {
            say_finding(&format!("         {summary}"));
        }
        for files in finding.folder.iter().map(|name| folder.join(name)) {
            say_finding(&format!("         {}", Caller::here().replay(&files.join("capsule.json"))));
            if let Some(bisect) = summary::bisect(finding, &files, outcome) {
                say_finding(&format!("         {bisect}"));
            }
        }
    }
    for one in &outcome.unfinished {
        say_finding(&format!("{:<8} {}: {}: {}", one.kind, one.first.cell, count(one.runs, "run"), one.why));
        say_finding(&format!("         {}", one.command));
    }
    say(&format!("summary  {}", folder.join("summary.md").display()));
    let say_verdict = if outcome.exit_code == 0 { say } else { say_finding };
    say_verdict(&format!("verdict  {}", outcome.describe()));
    for reason in &outcome.reasons {
        say_verdict(&format!("         {reason}"));
    }
    for warning in outcome.warnings() {
        say_finding(&format!("warning  {warning}"));
    }
    append_to_page(&summary::markdown(outcome))?;
    if std::env::var_os("GITHUB_ACTIONS").is_some() {
        for line in github::annotations(outcome) {
            output::print_workflow_command(&line);
        }
    }
    if telling.issues {
        issues(outcome, telling)?;
    }
    Ok(outcome.exit_code)
}

fn issues(outcome: &Outcome, telling: &Outputs) -> Result<(), Failure> {
    let commit = outcome.commit.as_ref().map(|commit| format!(" at commit {commit}")).unwrap_or_default();
    let why = format!(
        "Closed by netsplit. The failure no longer reproduces{commit}, either in the recorded run or in variations of it."
    );
    for gone in outcome.since.iter().flat_map(|since| &since.gone) {
        if telling.dry_run {
            say_finding(&format!("\nissue    would close: netsplit: {}", gone.finding));
        } else if github::close(&gone.finding, &why).map_err(|error| not_told(&error))? {
            say(&format!("issue    closed: netsplit: {}", gone.finding));
        }
    }
    for issue in github::issues(outcome, telling.most_issues) {
        if telling.dry_run {
            say_finding(&format!("\nissue    {}\n\n{}", issue.title, issue.body));
            continue;
        }
        let filed = issue.file().map_err(|error| not_told(&error))?;
        say(&format!("issue    {} {}", if filed { "opened:" } else { "already open:" }, issue.title));
    }
    let more = outcome.findings.len().saturating_sub(telling.most_issues);
    if more > 0 {
        say(&format!("issue    skipped {} because --max-issues is {}", count(more, "finding"), telling.most_issues));
    }
    Ok(())
}

fn not_told(error: &std::io::Error) -> Failure {
    Failure::harness(format!("cannot update GitHub issues: {error}; use --dry-run to print them instead"))
}

/// Shows what a campaign that was stopped has left in its folder where a CI shows what one came to.
pub(super) fn show_known(folder: &Path) -> Result<(), Failure> {
    fs::read_to_string(folder.join("summary.md")).map_or(Ok(()), |known| append_to_page(&known))
}

/// Adds a text to the page of a GitHub job, if this is one.
fn append_to_page(text: &str) -> Result<(), Failure> {
    std::env::var_os("GITHUB_STEP_SUMMARY").map_or(Ok(()), |page| append(Path::new(&page), text))
}

/// Adds a text to the end of a file.
fn append(path: &Path, text: &str) -> Result<(), Failure> {
    let opened = fs::OpenOptions::new().append(true).create(true).open(path);
    opened.and_then(|mut file| file.write_all(text.as_bytes())).map_err(|error| unwritten(path, &error))
}
