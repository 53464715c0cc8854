//! The commits that a campaign tested, as `git` knows them in the present folder.

use std::path::Path;
use std::process::Command;

use netsplit_processes::Engine;

/// So many commits are named, the last ones.
const MOST: &str = "--max-count=20";

/// The commit that is checked out where `folder` is, if git knows one.
pub fn of(folder: &Path) -> Option<String> {
    let mut git = Command::new("git");
    git.args(["describe", "--always", "--abbrev=40", "--dirty", "--exclude=*"]).current_dir(folder);
    let output = Engine::between_runs(|| git.output()).ok().filter(|output| output.status.success())?;
    String::from_utf8(output.stdout).ok().map(|text| text.trim().to_owned()).filter(|text| !text.is_empty())
}

/// The number of a commit without what was changed beside it; `None` if it is none, whoever wrote it.
pub fn plain(commit: &str) -> Option<&str> {
    let commit = commit.strip_suffix("-dirty").unwrap_or(commit);
    let is_commit = (7..=64).contains(&commit.len()) && commit.chars().all(|c| c.is_ascii_hexdigit());
    is_commit.then_some(commit)
}

/// The last commits that were not there at `commit`, each with its subject, the newest first.
pub fn after(commit: &str) -> Vec<String> {
    let Some(commit) = plain(commit) else { return Vec::new() };
    let mut git = Command::new("git");
    git.args(["log", "--format=%h %s", MOST, &format!("{commit}..HEAD")]);
    let output = Engine::between_runs(|| git.output()).ok().filter(|output| output.status.success());
    let text = output.map(|output| String::from_utf8_lossy(&output.stdout).into_owned()).unwrap_or_default();
    text.lines().map(|line| line.chars().filter(|c| !c.is_control()).take(200).collect()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_option_of_git_s_passes_for_a_commit() {
        assert_eq!(plain("0123456789abcdef-dirty"), Some("0123456789abcdef"));
        for wrong in ["--output=x", "HEAD", "", "012345", "0123456 x"] {
            assert_eq!(plain(wrong), None, "{wrong}");
        }
    }
}
