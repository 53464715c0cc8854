//! GitHub integration for campaigns: workflow annotations, artifact downloads, and one issue per finding, which is
//! closed when the finding is fixed.

use std::io::{self, ErrorKind, Write};
use std::path::Path;
use std::process::{Command, Stdio};

use serde_json::Value;
use sha2::{Digest, Sha256};

use super::summary;
use crate::findings::Finding;
use crate::findings::outcome::Outcome;
use crate::findings::triggers::OtherTriggers;
use crate::regressions::RegressionStatus;
use crate::untrusted::to_single_line;

/// GitHub shows at most ten annotations per step and drops the rest.
const MAX_ANNOTATIONS: usize = 10;

/// Returns the workflow commands that create annotations for the outcome.
pub fn annotations(outcome: &Outcome) -> Vec<String> {
    let title = format!("netsplit {}", outcome.campaign.title());
    let level = if outcome.exit_code == 2 { "warning" } else { "error" };
    let reasons = outcome.reasons.iter().map(|reason| (level, reason.clone()));
    let warnings = outcome.warnings().map(|remark| ("warning", remark));
    let notes = outcome.regression_messages(RegressionStatus::Differs).map(|remark| ("notice", remark));
    let messages = reasons.chain(warnings).chain(notes).take(MAX_ANNOTATIONS);
    messages
        .map(|(level, text)| format!("::{level} title={}::{}", escape_property(&title), escape_data(&text)))
        .collect()
}

/// Escapes the message of a workflow command, as `@actions/core` does.
fn escape_data(text: &str) -> String {
    text.replace('%', "%25").replace('\r', "%0D").replace('\n', "%0A")
}

/// Escapes a property of a workflow command, as `@actions/core` does.
fn escape_property(text: &str) -> String {
    escape_data(text).replace(':', "%3A").replace(',', "%2C")
}

/// The maximum length of a GitHub issue title.
const MAX_TITLE_CHARS: usize = 256;

/// The maximum length of a search phrase. GitHub allows 256 characters per query, which must include the qualifiers
/// that `gh` adds.
const MAX_SEARCH_CHARS: usize = 128;

/// A GitHub issue to open for a finding.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Issue {
    /// The issue's title, derived from the finding's title.
    pub title: String,
    /// A unique ID in the issue's body. Later campaigns search for it to find the existing issue.
    finding_id: String,
    /// The issue's body.
    pub body: String,
}

/// Returns an issue for each finding that is not a known issue. Each issue lists the other triggers of its finding.
pub fn issues(outcome: &Outcome, triggers: &OtherTriggers) -> Vec<Issue> {
    let make_issue = |finding: &Finding| {
        let (title, spec) = (issue_title(&finding.title()), &outcome.campaign);
        let finding_id = compute_finding_id(&issue_title(&finding.signature.to_string()));
        let footer = format!(
            "\nFound by campaign `{}`, seeds {}, netsplit {}. Finding ID: {finding_id}.\n",
            spec.name,
            spec.format_seeds(),
            spec.netsplit
        );
        let title = to_single_line(&title).chars().take(MAX_TITLE_CHARS).collect();
        // GitHub looks for mentions after it has decoded entities. A zero-width space keeps quoted text from notifying
        // anyone.
        let body = summary::issue_body(finding, outcome).replace("&#64;", "&#64;&#8203;");
        Issue { title, finding_id, body: body + &summary::list_triggers(finding, outcome, triggers) + &footer }
    };
    outcome.new_findings().map(make_issue).collect()
}

fn issue_title(finding_title: &str) -> String {
    format!("netsplit: {finding_title}")
}

fn compute_finding_id(title: &str) -> String {
    hex::encode(&Sha256::digest(title)[..8])
}

/// Closes the open issue of a fixed finding, with `comment` as the closing comment. Returns `false` if there is no open
/// issue.
pub fn close_issue(finding_title: &str, comment: &str) -> io::Result<bool> {
    // Older versions derived the ID from the whole title.
    for name in [Finding::signature_in(finding_title), finding_title] {
        let issue = find_by_id(&compute_finding_id(&issue_title(name)))?;
        if let Some(number) = issue.and_then(|issue| issue["number"].as_u64()) {
            run_gh(&["issue", "close", &number.to_string(), "--comment", comment], "")?;
            return Ok(true);
        }
    }
    Ok(false)
}

impl Issue {
    /// Returns whether the finding already has an open issue.
    pub fn is_open(&self) -> io::Result<bool> {
        // Issues from netsplit 0.1.0 have no finding ID, so also search by title.
        let find_by_title =
            || find_open_issue(&format!("in:title \"{}\"", self.title_prefix()), |issue| issue["title"] == *self.title);
        Ok(find_by_id(&self.finding_id)?.is_some() || find_by_title()?.is_some())
    }

    /// Opens the issue with the GitHub CLI.
    pub fn open(&self) -> io::Result<()> {
        // Pass the body on standard input, because it may exceed the length limit for an argument.
        run_gh(&["issue", "create", "--title", &self.title, "--body-file", "-"], &self.body).map(drop)
    }

    /// Returns the leading words of the title that fit in a search query.
    fn title_prefix(&self) -> String {
        let mut length = 0;
        let fits_in_query = |word: &&str| {
            length += 1 + word.chars().count();
            length <= MAX_SEARCH_CHARS
        };
        self.title
            .split([' ', '"'])
            .filter(|word| !word.is_empty())
            .take_while(fits_in_query)
            .collect::<Vec<_>>()
            .join(" ")
    }
}

/// Searches the open issues, and returns the first result that satisfies `predicate`.
fn find_open_issue(search: &str, predicate: impl Fn(&Value) -> bool) -> io::Result<Option<Value>> {
    let fields = "number,title,body";
    let list_args = ["issue", "list", "--state", "open", "--limit", "100", "--json", fields, "--search", search];
    let open_issues: Vec<Value> = serde_json::from_str(&run_gh(&list_args, "")?).map_err(io::Error::other)?;
    Ok(open_issues.into_iter().find(predicate))
}

/// Returns the open issue whose body contains `finding_id`.
fn find_by_id(finding_id: &str) -> io::Result<Option<Value>> {
    let has_id = |issue: &Value| issue["body"].as_str().is_some_and(|body| body.contains(finding_id));
    find_open_issue(&format!("in:body {finding_id}"), has_id)
}

/// An artifact of a GitHub Actions workflow run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Artifact {
    host: String,
    repository: String,
    run_id: String,
    id: String,
}

impl Artifact {
    /// Parses an artifact URL of the form `https://github.com/OWNER/REPOSITORY/actions/runs/1/artifacts/2`.
    pub fn from_url(url: &str) -> Option<Artifact> {
        let parts: Vec<&str> = url.strip_prefix("https://")?.trim_end_matches('/').split('/').collect();
        let [host, owner, repository, "actions", "runs", run_id, "artifacts", artifact_id] = parts[..] else {
            return None;
        };
        let is_name = |name: &str| {
            let is_name_char = |c: char| c.is_ascii_alphanumeric() || "-_.".contains(c);
            name.starts_with(|c: char| c.is_ascii_alphanumeric() || c == '_') && name.chars().all(is_name_char)
        };
        let is_number = |text: &str| !text.is_empty() && text.chars().all(|c| c.is_ascii_digit());
        let is_valid =
            [host, owner, repository].into_iter().all(is_name) && is_number(run_id) && is_number(artifact_id);
        let (host, repository) = (host.to_owned(), format!("{owner}/{repository}"));
        is_valid.then(|| Artifact { host, repository, run_id: run_id.into(), id: artifact_id.into() })
    }

    /// Downloads the artifact's files into `dir`.
    pub fn fetch(&self, dir: &Path) -> io::Result<()> {
        let Artifact { host, repository, run_id, id: artifact_id } = self;
        let api_path = format!("repos/{repository}/actions/artifacts/{artifact_id}");
        let name = run_gh(&["api", "--hostname", host, &api_path, "--jq", ".name"], "")?;
        let (name, repo_spec) = (format!("--name={}", name.trim()), format!("{host}/{repository}"));
        let dir = dir.display().to_string();
        run_gh(&["run", "download", run_id, "--repo", &repo_spec, &name, "--dir", &dir], "").map(drop)
    }
}

/// Runs the GitHub CLI with `input` on standard input, and returns its standard output.
fn run_gh(arguments: &[&str], input: &str) -> io::Result<String> {
    let mut command = Command::new("gh");
    command.args(arguments).stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
    let mut child = command.spawn().map_err(|error| match error.kind() {
        ErrorKind::NotFound => io::Error::other("the GitHub CLI (`gh`) is not installed (https://cli.github.com)"),
        _ => io::Error::other(format!("cannot run `gh`: {error}")),
    })?;
    // Ignore a write error. If `gh` exits before reading all of its input, the exit status reports the cause.
    let _write_result = child.stdin.take().expect("stdin is piped").write_all(input.as_bytes());
    let output = child.wait_with_output()?;
    if output.status.success() {
        return Ok(String::from_utf8_lossy(&output.stdout).into_owned());
    }
    Err(io::Error::other(format!(
        "`gh` failed ({}): {}",
        output.status,
        String::from_utf8_lossy(&output.stderr).trim()
    )))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_issue_title_and_id_match_those_of_released_versions() {
        let title = issue_title("raft/linearizable/stale-read under crash, partition");
        assert_eq!(title, "netsplit: raft/linearizable/stale-read under crash, partition");
        assert_eq!(compute_finding_id(&title), "03e854ce8b0d5b3e");
    }

    #[test]
    fn parses_only_valid_artifact_urls() {
        let artifact =
            Artifact::from_url("https://github.com/a/b.c/actions/runs/12/artifacts/34").expect("the URL is valid");
        assert_eq!(
            (artifact.repository.as_str(), artifact.run_id.as_str(), artifact.id.as_str()),
            ("a/b.c", "12", "34")
        );
        for invalid_url in [
            "http://github.com/a/b/actions/runs/1/artifacts/2",
            "https://github.com/a/b/actions/runs/1",
            "https://github.com/--jq/b/actions/runs/1/artifacts/2",
            "https://github.com/a/b/actions/runs/1/artifacts/2?x",
            "results/last",
        ] {
            assert_eq!(Artifact::from_url(invalid_url), None, "{invalid_url}");
        }
    }

    #[test]
    fn escapes_workflow_command_text() {
        assert_eq!(escape_data("50 %\r\nof ::error::"), "50 %25%0D%0Aof ::error::");
        assert_eq!(escape_property("a:b,c"), "a%3Ab%2Cc");
    }
}
