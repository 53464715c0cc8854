//! Reports a campaign's progress and results to the terminal, the GitHub Actions job summary and GitHub issues.

use std::fs;
use std::io::Write;
use std::path::{Path, PathBuf};

use netsplit_campaign::CampaignError;
use netsplit_campaign::execution::directory::PAGE_FILE;
use netsplit_campaign::findings::assessments::Assessments;
use netsplit_campaign::findings::outcome::{FindingChange, Outcome, UnfinishedRuns};
use netsplit_campaign::findings::triggers::OtherTriggers;
use netsplit_campaign::output::github::Artifact;
use netsplit_campaign::output::{github, next_steps, summary};
use netsplit_campaign::run::Event;
use netsplit_core::regressions::RegressionStatus;
use netsplit_core::report::table::Table;
use netsplit_core::rerun_command::Launcher;
use netsplit_core::text::format_count;
use tempfile::TempDir;

use crate::cli::arguments::OpenArgument;
use crate::cli::output::{self, print_important, print_important_verbatim, print_info, print_verbatim};
use crate::cli::{CliError, Result, ignored_flags, write_error};

/// Options for reporting a campaign, in addition to its output directory and the terminal.
#[derive(Clone, Debug, clap::Args)]
#[command(next_help_heading = "Results")]
pub(in crate::cli) struct ReportingOptions {
    /// Compare the results with an earlier campaign. Pass that campaign's output directory or the URL of its GitHub
    /// Actions artifact. If unfinished campaigns followed it, repeat the option for each, oldest first [default: the
    /// previous campaign in the same output location]
    #[arg(long, value_name = "DIR|URL")]
    since: Vec<PathBuf>,
    /// Open a GitHub issue for each finding (distinct failure), and close the issue once the finding is fixed. Requires
    /// the GitHub CLI (`gh`)
    #[arg(long)]
    issues: bool,
    /// Print the issues instead of opening or closing them
    #[arg(long, requires = "issues")]
    dry_run: bool,
    /// Maximum number of GitHub issues to open. Findings that already have an issue do not count
    #[arg(long = "max-issues", alias = "most-issues", value_name = "N", default_value_t = 5)]
    most_issues: usize,
    #[command(flatten)]
    open: OpenArgument,
}

/// The earlier campaigns that the current campaign is compared with.
#[derive(Default)]
pub(in crate::cli) struct Baseline {
    /// The local directories that contain their results, oldest first.
    pub(in crate::cli) dirs: Vec<PathBuf>,
    /// Holds the downloaded artifacts. The directories are deleted on drop.
    downloads: Vec<TempDir>,
}

impl ReportingOptions {
    /// Resolves each `--since` to a local directory. If the argument is a URL, downloads the artifact first.
    pub(in crate::cli) fn resolve_baseline(&self) -> Result<Baseline> {
        let mut baseline = Baseline::default();
        for location in &self.since {
            match location.to_str().filter(|text| text.starts_with("http://") || text.starts_with("https://")) {
                Some(url) => {
                    let download = download_artifact(url)?;
                    baseline.dirs.push(download.path().to_owned());
                    baseline.downloads.push(download);
                }
                None => baseline.dirs.push(location.clone()),
            }
        }
        Ok(baseline)
    }
}

fn download_artifact(url: &str) -> Result<TempDir> {
    let usage_error = |reason: &dyn std::fmt::Display| {
        CliError::usage(format!(
            "--since {}: {reason}; download the results and pass their directory instead",
            url.escape_debug()
        ))
    };
    let artifact = Artifact::from_url(url).ok_or_else(|| usage_error(&"not a GitHub Actions artifact URL"))?;
    let temp_dir = tempfile::tempdir().map_err(CliError::internal)?;
    artifact.fetch(temp_dir.path()).map_err(|error| usage_error(&error))?;
    Ok(temp_dir)
}

/// Prints a campaign event. Individual runs are not printed here, because the progress bar reports them.
pub(in crate::cli) fn print_event(event: Event<'_>) {
    match event {
        Event::Begins(0) | Event::Ran(_) => {}
        Event::Begins(completed_runs) => {
            print_info(&format!("resumed  {} already completed", format_count(completed_runs, "run")));
        }
        Event::Replays(dir, capsule_count) => {
            print_info(&format!("replay   {} in {}", format_count(capsule_count, "regression test"), dir.display()));
        }
        Event::Replayed(file, replay) => {
            let line = format!("{:<8} {}: {}", replay.kept.label(), file.display(), replay.why);
            match replay.kept {
                RegressionStatus::Same => print_info(&format!("passed   {}", file.display())),
                RegressionStatus::Differs => print_info(&line),
                _ => print_important(&line),
            }
        }
        Event::LeftOut(dir, reason) => print_important(&format!("skipped  {}: {reason}", dir.display())),
        Event::TriesAgain(finding) => print_info(&format!("recheck  {} (from an earlier campaign)", finding.title())),
        Event::Shrinks(finding_count) => print_info(&format!("shrink   {}", format_count(finding_count, "finding"))),
    }
}

/// Reports the campaign's outcome to the terminal and, where applicable, to GitHub. Returns the exit code.
pub(in crate::cli) fn report_outcome(outcome: &Outcome, dir: &Path, options: &ReportingOptions) -> Result<u8> {
    let assessments = Assessments::read(dir).map_err(CampaignError::from)?;
    output::emit_json("campaign", &assessments.with_outcome(outcome));
    print_info("");
    let changes = summary::change_lines(outcome);
    if !changes.is_empty() {
        for line in &changes {
            print_important(line);
        }
        print_info("");
    }
    print_verbatim(without_zero_columns(summary::guarantees_table(outcome, &assessments)).to_plain_text().trim_end());
    print_info("");
    for line in summary::summary_lines(outcome).into_iter().chain(summary::assessment_lines(outcome, &assessments)) {
        print_info(&line);
    }
    for line in summary::known_issue_lines(outcome) {
        print_info(&format!("known    {line}"));
    }
    let triggers = OtherTriggers::read(dir);
    for finding in outcome.new_findings() {
        print_important(&format!("finding  {}: {}", finding.title(), finding.describe_frequency()));
        let violation_summary =
            finding.shrunk.as_ref().map(|shrunk| shrunk.summary.as_str()).filter(|summary| !summary.is_empty());
        for detail in triggers.describe(finding, outcome).as_deref().into_iter().chain(violation_summary) {
            print_important(&format!("         {detail}"));
        }
        for finding_dir in finding.folder.iter().map(|name| dir.join(name)) {
            let commands = [
                Some(Launcher::current().replay_command(&finding_dir.join("capsule.json"))),
                next_steps::debug_command(finding, &finding_dir, outcome),
                next_steps::bisect_command(finding, &finding_dir, outcome),
            ];
            for command in commands.into_iter().flatten() {
                print_important_verbatim(&format!("         {command}"));
            }
        }
    }
    for UnfinishedRuns { kind, runs, first, why, command } in &outcome.unfinished {
        print_important(&format!("{kind:<8} {}: {}: {why}", first.cell, format_count(*runs, "run")));
        print_important_verbatim(&format!("         {command}"));
    }
    print_verbatim(&format!("summary  {}", dir.join("summary.md").display()));
    print_verbatim(&format!("page     {}", dir.join(PAGE_FILE).display()));
    let print_verdict = if outcome.exit_code == 0 { print_info } else { print_important };
    print_verdict(&format!("verdict  {}", outcome.describe()));
    for reason in &outcome.reasons {
        print_verdict(&format!("         {reason}"));
    }
    for warning in outcome.warnings() {
        print_important(&format!("warning  {warning}"));
    }
    options.open.show_file(&dir.join(PAGE_FILE));
    publish_summary(dir)?;
    if std::env::var_os("GITHUB_ACTIONS").is_some() {
        for line in github::annotations(outcome) {
            output::print_workflow_command(&line);
        }
    }
    if options.issues {
        sync_issues(outcome, &triggers, options)?;
    } else {
        ignored_flags::warn(&["--max-issues"], "without `--issues`");
    }
    Ok(outcome.exit_code)
}

/// Omits the rare verdicts that no run had, so that the table fits in a terminal.
fn without_zero_columns(mut table: Table) -> Table {
    /// The system, and the numbers of all, valid and invalid runs.
    const FIXED_COLUMNS: usize = 4;

    for column in (FIXED_COLUMNS..table.head.len()).rev() {
        if table.rows.iter().all(|row| row[column] == "0") {
            for row in table.rows.iter_mut().chain([&mut table.head]) {
                row.remove(column);
            }
        }
    }
    table
}

fn sync_issues(outcome: &Outcome, triggers: &OtherTriggers, options: &ReportingOptions) -> Result<()> {
    let update_error = |error| {
        CliError::internal(format!("cannot update GitHub issues: {error}; use --dry-run to print them instead"))
    };
    let commit_suffix = outcome.commit.as_ref().map_or_default(|commit| format!(" at commit {commit}"));
    let close_comment = format!(
        "Closed by netsplit. The failure no longer reproduces{commit_suffix}, either in the recorded run or in variations of it."
    );
    for FindingChange { finding: title, .. } in outcome.since.iter().flat_map(|comparison| &comparison.gone) {
        // One issue covers all triggers of a signature.
        if outcome.new_findings().any(|finding| title.starts_with(&format!("{} ", finding.signature))) {
            continue;
        }
        if options.dry_run {
            print_important(&format!("\nissue    would close: netsplit: {title}"));
        } else if github::close_issue(title, &close_comment).map_err(update_error)? {
            print_info(&format!("issue    closed: netsplit: {title}"));
        }
    }

    let mut opened_count = 0;
    let mut skipped_count = 0_usize;
    for issue in github::issues(outcome, triggers) {
        if !options.dry_run && issue.is_open().map_err(update_error)? {
            print_info(&format!("issue    already open: {}", issue.title));
        } else if opened_count == options.most_issues {
            skipped_count += 1;
        } else if options.dry_run {
            print_important_verbatim(&format!("\nissue    {}\n\n{}", issue.title, issue.body));
            opened_count += 1;
        } else {
            issue.open().map_err(update_error)?;
            print_info(&format!("issue    opened: {}", issue.title));
            opened_count += 1;
        }
    }
    if skipped_count > 0 {
        print_info(&format!(
            "issue    skipped {} because --max-issues is {}",
            format_count(skipped_count, "finding"),
            options.most_issues
        ));
    }
    Ok(())
}

/// Appends the campaign's summary to the GitHub Actions job summary. Does nothing outside GitHub Actions.
pub(super) fn publish_summary(dir: &Path) -> Result<()> {
    let Some(path) = std::env::var_os("GITHUB_STEP_SUMMARY") else { return Ok(()) };
    let Ok(markdown) = fs::read_to_string(dir.join("summary.md")) else { return Ok(()) };

    let file = fs::OpenOptions::new().append(true).create(true).open(&path);
    file.and_then(|mut file| file.write_all(markdown.as_bytes())).map_err(|error| write_error(path.as_ref(), &error))
}
