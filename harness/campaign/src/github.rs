//! What GitHub shows of a campaign: annotations, and an issue for every finding that has none, which is closed once it is gone.

use std::io::{self, ErrorKind, Write};
use std::path::Path;
use std::process::{Command, Stdio};

use serde_json::Value;
use sha2::{Digest, Sha256};

use super::findings::Finding;
use super::outcome::Outcome;
use super::regressions::Kept;
use super::summary;
use crate::untrusted::single_line;

/// GitHub shows ten annotations of a step, and leaves out the others.
const MOST_ANNOTATIONS: usize = 10;

/// The workflow commands that make annotations.
pub fn annotations(outcome: &Outcome) -> Vec<String> {
    let title = format!("netsplit campaign {}", outcome.campaign.name);
    let level = if outcome.exit_code == 2 { "warning" } else { "error" };
    let reasons = outcome.reasons.iter().map(|reason| (level, reason.clone()));
    let warnings = outcome.warnings().map(|remark| ("warning", remark));
    let notes = outcome.remarks(Kept::Differs).map(|remark| ("notice", remark));
    let all = reasons.chain(warnings).chain(notes).take(MOST_ANNOTATIONS);
    all.map(|(level, text)| format!("::{level} title={}::{}", property(&title), data(&text))).collect()
}

/// As `@actions/core` escapes the text of a command.
fn data(text: &str) -> String {
    text.replace('%', "%25").replace('\r', "%0D").replace('\n', "%0A")
}

/// As it escapes a property.
fn property(text: &str) -> String {
    data(text).replace(':', "%3A").replace(',', "%2C")
}

/// GitHub takes no longer title.
const LONGEST_TITLE: usize = 256;

/// GitHub's search takes 256 characters: so many are left for what is searched, beside what `gh` adds to it.
const LONGEST_SEARCH: usize = 128;

/// An issue to be.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Issue {
    /// Its title, which is the finding's own.
    pub title: String,
    /// A word in its text that no other finding has, by which whoever finds it again finds the issue.
    mark: String,
    /// Its text.
    pub body: String,
}

/// The issues of the findings that are not accepted, at most so many.
pub fn issues(outcome: &Outcome, most: usize) -> Vec<Issue> {
    let issue = |finding: &Finding| {
        let (title, spec) = (title(&finding.title()), &outcome.campaign);
        let mark = mark(&title);
        let foot = format!(
            "\nFound by campaign `{}`, seeds {}, netsplit {}. Finding ID: {mark}.\n",
            spec.name,
            spec.seeds_in_words(),
            spec.netsplit
        );
        let title = single_line(&title).chars().take(LONGEST_TITLE).collect();
        // GitHub looks for mentions after it has decoded entities. A zero-width space keeps quoted text from notifying anyone.
        let body = summary::body(finding, outcome).replace("&#64;", "&#64;&#8203;");
        Issue { title, mark, body: body + &foot }
    };
    outcome.new_findings().take(most).map(issue).collect()
}

fn title(finding: &str) -> String {
    format!("netsplit: {finding}")
}

fn mark(title: &str) -> String {
    format!("{:x}", Sha256::digest(title))[..16].to_owned()
}

/// Closes the open issue of a finding that is gone; whether there was one. `why` becomes its last comment.
pub fn close(finding: &str, why: &str) -> io::Result<bool> {
    let mark = mark(&title(finding));
    let found = open(&format!("in:body {mark}"), |issue| contains(&issue["body"], &mark))?;
    let Some(number) = found.and_then(|issue| issue["number"].as_u64()) else { return Ok(false) };
    gh(&["issue", "close", &number.to_string(), "--comment", why], "")?;
    Ok(true)
}

impl Issue {
    /// Files it through GitHub's own program, unless it is open already; whether it was filed.
    pub fn file(&self) -> io::Result<bool> {
        // Netsplit 0.1.0 wrote no mark: its issues have the title alone.
        let by_mark = || open(&format!("in:body {}", self.mark), |issue| contains(&issue["body"], &self.mark));
        let by_title = || open(&format!("in:title \"{}\"", self.beginning()), |issue| issue["title"] == *self.title);
        if by_mark()?.is_some() || by_title()?.is_some() {
            return Ok(false);
        }
        // No argument of a program may be as long as a text.
        gh(&["issue", "create", "--title", &self.title, "--body-file", "-"], &self.body)?;
        Ok(true)
    }

    /// The words of the title that a search can take.
    fn beginning(&self) -> String {
        let mut length = 0;
        let fits = |word: &&str| {
            length += 1 + word.chars().count();
            length <= LONGEST_SEARCH
        };
        self.title.split([' ', '"']).filter(|word| !word.is_empty()).take_while(fits).collect::<Vec<_>>().join(" ")
    }
}

/// The first open issue that a search finds for which `is_it` holds.
fn open(search: &str, is_it: impl Fn(&Value) -> bool) -> io::Result<Option<Value>> {
    let fields = "number,title,body";
    let listed = ["issue", "list", "--state", "open", "--limit", "100", "--json", fields, "--search", search];
    let open: Vec<Value> = serde_json::from_str(&gh(&listed, "")?).map_err(io::Error::other)?;
    Ok(open.into_iter().find(is_it))
}

fn contains(text: &Value, word: &str) -> bool {
    text.as_str().is_some_and(|text| text.contains(word))
}

/// An artifact of a run of GitHub's Actions.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Artifact {
    host: String,
    repository: String,
    run: String,
    number: String,
}

impl Artifact {
    /// The one whose page has this address: `https://github.com/OWNER/REPOSITORY/actions/runs/1/artifacts/2`.
    pub fn at(address: &str) -> Option<Artifact> {
        let parts: Vec<&str> = address.strip_prefix("https://")?.trim_end_matches('/').split('/').collect();
        let [host, owner, repository, "actions", "runs", run, "artifacts", number] = parts[..] else { return None };
        let is_name = |name: &str| {
            let is_plain = |c: char| c.is_ascii_alphanumeric() || "-_.".contains(c);
            name.starts_with(|c: char| c.is_ascii_alphanumeric() || c == '_') && name.chars().all(is_plain)
        };
        let is_number = |text: &str| !text.is_empty() && text.chars().all(|c| c.is_ascii_digit());
        let is_one = [host, owner, repository].into_iter().all(is_name) && is_number(run) && is_number(number);
        let (host, repository) = (host.to_owned(), format!("{owner}/{repository}"));
        is_one.then(|| Artifact { host, repository, run: run.into(), number: number.into() })
    }

    /// Puts its files into a folder.
    pub fn fetch(&self, folder: &Path) -> io::Result<()> {
        let Artifact { host, repository, run, number } = self;
        let about = format!("repos/{repository}/actions/artifacts/{number}");
        let name = gh(&["api", "--hostname", host, &about, "--jq", ".name"], "")?;
        let (name, from) = (format!("--name={}", name.trim()), format!("{host}/{repository}"));
        let folder = folder.display().to_string();
        gh(&["run", "download", run, "--repo", &from, &name, "--dir", &folder], "").map(drop)
    }
}

/// What GitHub's program says that reads `input`.
fn gh(arguments: &[&str], input: &str) -> io::Result<String> {
    let mut command = Command::new("gh");
    command.args(arguments).stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
    let mut child = command.spawn().map_err(|error| match error.kind() {
        ErrorKind::NotFound => io::Error::other("the GitHub CLI (`gh`) is not installed (https://cli.github.com)"),
        _ => io::Error::other(format!("cannot run `gh`: {error}")),
    })?;
    // One that ends before it has read all says why in its status.
    let _unread = child.stdin.take().expect("stdin is piped").write_all(input.as_bytes());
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
        let title = title("raft/linearizable/stale-read under crash, partition");
        assert_eq!(title, "netsplit: raft/linearizable/stale-read under crash, partition");
        assert_eq!(mark(&title), "03e854ce8b0d5b3e");
    }

    #[test]
    fn an_artifact_is_known_by_its_address_and_nothing_else_is_one() {
        let artifact = Artifact::at("https://github.com/a/b.c/actions/runs/12/artifacts/34").expect("the URL is valid");
        assert_eq!(
            (artifact.repository.as_str(), artifact.run.as_str(), artifact.number.as_str()),
            ("a/b.c", "12", "34")
        );
        for wrong in [
            "http://github.com/a/b/actions/runs/1/artifacts/2",
            "https://github.com/a/b/actions/runs/1",
            "https://github.com/--jq/b/actions/runs/1/artifacts/2",
            "https://github.com/a/b/actions/runs/1/artifacts/2?x",
            "results/last",
        ] {
            assert_eq!(Artifact::at(wrong), None, "{wrong}");
        }
    }

    #[test]
    fn a_workflow_command_stays_one_line_whatever_is_in_it() {
        assert_eq!(data("50 %\r\nof ::error::"), "50 %25%0D%0Aof ::error::");
        assert_eq!(property("a:b,c"), "a%3Ab%2Cc");
    }
}
