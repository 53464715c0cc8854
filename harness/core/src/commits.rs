//! Queries git for the commits that a campaign tested.

use std::path::Path;
use std::process::Command;

use netsplit_runtime::platform::between_runs;
use sha2::{Digest, Sha256};

/// The `git log` argument that limits the output to the most recent commits.
const MAX_COUNT_ARG: &str = "--max-count=20";

/// Returns the commit that is checked out in `dir`, with a `-dirty` suffix if there are local changes. Returns `None`
/// if git fails.
pub fn current_commit(dir: &Path) -> Option<String> {
    let mut git = Command::new("git");
    git.args(["describe", "--always", "--abbrev=40", "--dirty", "--exclude=*"]).current_dir(dir);
    let output = stdout_of(&mut git)?;
    String::from_utf8(output).ok().map(|text| text.trim().to_owned()).filter(|text| !text.is_empty())
}

/// Returns the SHA-256 of the uncommitted changes to the tracked files of the repository around `dir`. Env files are
/// left out, because they hold passwords.
pub fn changes_digest(dir: &Path) -> Option<String> {
    let mut git = Command::new("git");
    git.args(["diff-index", "--patch", "--binary", "--full-index", "HEAD", "--", ":/"]).current_dir(dir);
    git.args([":(top,exclude,glob)**/*.env", ":(top,exclude,glob)**/.env.*"]);
    let output = stdout_of(&mut git)?;
    Some(hex::encode(Sha256::digest(output)))
}

/// Returns whether the repository around the working directory tracks `file`.
pub fn is_tracked(file: &Path) -> bool {
    let mut git = Command::new("git");
    git.args(["--literal-pathspecs", "ls-files", "--error-unmatch", "--"]).arg(file);
    stdout_of(&mut git).is_some()
}

/// Returns whether the repository around the working directory ignores `file`, so that a fresh clone lacks it.
pub fn is_ignored(file: &Path) -> bool {
    let mut git = Command::new("git");
    git.args(["check-ignore", "--quiet", "--"]).arg(file);
    stdout_of(&mut git).is_some()
}

/// Returns the commit hash without its `-dirty` suffix, or `None` if the untrusted string is not a hash.
pub fn parse_hash(commit: &str) -> Option<&str> {
    let commit = commit.strip_suffix("-dirty").unwrap_or(commit);
    let is_hash = (7..=64).contains(&commit.len()) && commit.chars().all(|c| c.is_ascii_hexdigit());
    is_hash.then_some(commit)
}

/// Returns the hash and subject of the most recent commits after `commit`, newest first.
pub fn log_since(commit: &str) -> Vec<String> {
    log(commit, "HEAD").unwrap_or_default()
}

/// Like [`log_since`], but ends at the commit `last`.
pub fn log_between(commit: &str, last: &str) -> Vec<String> {
    parse_hash(last).and_then(|last| log(commit, last)).unwrap_or_default()
}

fn log(commit: &str, last: &str) -> Option<Vec<String>> {
    let range = format!("{}..{last}", parse_hash(commit)?);
    let output = stdout_of(Command::new("git").args(["log", "--format=%h %s", MAX_COUNT_ARG, &range]))?;
    let text = String::from_utf8_lossy(&output);
    Some(text.lines().map(|line| line.chars().filter(|c| !c.is_control()).take(200).collect()).collect())
}

/// Runs `git`, and returns its output if it succeeds.
fn stdout_of(git: &mut Command) -> Option<Vec<u8>> {
    between_runs(|| git.output()).ok().filter(|output| output.status.success()).map(|output| output.stdout)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rejects_git_options_and_non_hashes() {
        assert_eq!(parse_hash("0123456789abcdef-dirty"), Some("0123456789abcdef"));
        for invalid_input in ["--output=x", "HEAD", "", "012345", "0123456 x"] {
            assert_eq!(parse_hash(invalid_input), None, "{invalid_input}");
        }
    }
}
