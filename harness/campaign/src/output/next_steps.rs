//! The next steps for a finding, which the page, the summary and the issues share: the commits since the last good night,
//! and the commands to replay, bisect and keep it.

use std::path::Path;

use netsplit_core::report::SAVE_FLAGS;
use netsplit_programs::ProgramRegistry;
use netsplit_programs::diagnosis::violation_time::SHELL_FLAGS;

use crate::commits;
use crate::findings::Finding;
use crate::findings::outcome::{HistoryEntry, Outcome};
use crate::registry::Registry;
use crate::rerun_command::Launcher;
use crate::untrusted::shell_quote;

/// The campaign's directory in a shell command. A campaign cannot know where its artifact will be unpacked.
const CAMPAIGN_DIR: &str = "\"${CAMPAIGN:-.}\"";

/// Introduces the [`commands`].
pub(crate) const INSTRUCTIONS: &str = "Set `CAMPAIGN` to the directory with these results, as in \
    `CAMPAIGN=~/Downloads/netsplit-nightly`. Then run these commands in your project:";

/// The two campaigns between which a finding appeared.
pub(crate) struct SuspectRange<'a> {
    good_date: &'a str,
    good_commit: &'a str,
    bad_commit: &'a str,
}

impl<'a> SuspectRange<'a> {
    /// Returns `None` unless the history has a campaign of another commit from before the finding appeared.
    pub(crate) fn find(finding: &Finding, nights: &'a [HistoryEntry]) -> Option<SuspectRange<'a>> {
        let bad_index =
            nights.iter().rposition(|night| night.new.iter().any(|title| finding.has_signature_of(title)))?;
        let bad = &nights[bad_index];

        // A night without a finished run shows nothing, and a night on the bad commit merely missed the bug.
        let good = nights[..bad_index].iter().rfind(|night| night.simulated_ms > 0 && night.commit != bad.commit)?;
        Some(SuspectRange {
            good_date: &good.date,
            good_commit: commits::parse_hash(good.commit.as_ref()?)?,
            bad_commit: commits::parse_hash(bad.commit.as_ref()?)?,
        })
    }

    /// Introduces the [`Self::commits`].
    pub(crate) fn describe(&self) -> String {
        format!(
            "The last campaign without this failure ran on {}. `git log {}..{}` lists the commits from then until it \
             first appeared.",
            self.good_date,
            abbreviate_commit(self.good_commit),
            abbreviate_commit(self.bad_commit)
        )
    }

    /// Returns the hashes and the untrusted subjects of the latest commits, if this checkout has them.
    pub(crate) fn commits(&self) -> Vec<String> {
        commits::log_between(self.good_commit, self.bad_commit)
    }
}

/// Returns the shell commands for a finding, each after a comment.
pub(crate) fn commands(finding: &Finding, outcome: &Outcome) -> String {
    let mut lines = Vec::new();
    let mut add = |comment: &str, command: String| lines.push(format!("# {comment}:\n{command}\n"));

    if let Some(commit) = outcome.commit.as_deref().and_then(commits::parse_hash) {
        add("Check out the tested commit, and build it if necessary", format!("git checkout {commit}"));
    }
    if let Some(dir) = project_subdirectory(outcome) {
        add("Enter the project's directory", format!("cd \"$(git rev-parse --show-toplevel)\"/{}", shell_quote(&dir)));
    }
    // Without its date, a seed does not identify a run of real programs.
    if finding.runs > 0 && outcome.campaign.cluster.as_ref().is_none_or(|cluster| cluster.date.is_some()) {
        let params = outcome.campaign.run_params(&finding.first.cell, finding.first.seed);
        add("Reproduce the original run", params.rerun_command());
    }

    let Some(folder) = finding.folder.as_ref().filter(|folder| is_plain_path(folder)) else { return lines.concat() };
    let dir = format!("{CAMPAIGN_DIR}/{folder}");
    let replay = replay_command(finding, &dir);
    if outcome.campaign.cluster.is_some() {
        add("Replay the recorded run, if you trust these results to run programs", format!("{replay} --run-programs"));
    } else {
        add("Replay the recorded run", replay);
    }

    if let Some(command) = bisect_command(finding, Path::new(&dir), outcome) {
        add("Find the commit that introduced the failure. Compiled code needs --build COMMAND", command);
    }

    let name = folder.rsplit('/').next().unwrap_or(folder);
    let arguments = format!("replay {dir} --keep netsplit-regressions/{name}.json");
    add("Keep the run as a regression test", Launcher::for_system(&finding.signature.system).command(&arguments));

    // This command comes last, because it may open a shell.
    if let Some(command) = debug_command(finding, Path::new(&dir), outcome) {
        add("Stop the recorded run at the violation, and inspect it", command);
    }
    lines.concat()
}

/// Returns the command that replays a finding from the campaign directory.
pub(crate) fn replay_command(finding: &Finding, dir: &str) -> String {
    Launcher::for_system(&finding.signature.system).replay_command(&Path::new(dir).join("capsule.json"))
}

/// Returns the command that stops the run in `dir` at its violation. Returns `None` if the run cannot be replayed.
pub fn debug_command(finding: &Finding, dir: &Path, outcome: &Outcome) -> Option<String> {
    let (system, cluster) = (&finding.signature.system, outcome.campaign.cluster.as_ref());
    let is_server =
        cluster.is_some() || Registry::builtin().builtin_servers().iter().any(|server| server.name == system);
    let flags = if is_server { SHELL_FLAGS } else { SAVE_FLAGS };
    let command = Launcher::for_system(system).debug_command(&dir.join("capsule.json"), flags);
    command.filter(|_| !cluster.is_some_and(|cluster| cluster.real_time))
}

/// Returns the command that finds the commit that introduced a finding, if a good commit is known.
pub fn bisect_command(finding: &Finding, dir: &Path, outcome: &Outcome) -> Option<String> {
    let good_commit = abbreviate_commit(last_good_commit(finding, outcome)?);
    Some(format!("{} --good {good_commit}", Launcher::for_system(&finding.signature.system).bisect_command(dir)))
}

/// Returns the commit of the last campaign from before a finding appeared.
pub fn last_good_commit<'a>(finding: &Finding, outcome: &'a Outcome) -> Option<&'a str> {
    SuspectRange::find(finding, &outcome.nights).map(|range| range.good_commit)
}

/// Abbreviates a commit hash to 12 characters.
pub(crate) fn abbreviate_commit(commit: &str) -> &str {
    commits::parse_hash(commit).and_then(|commit| commit.get(..12)).unwrap_or(commit)
}

/// Returns the working directory relative to the root of its repository, if it is below that root and the path of the
/// campaign's config starts there.
fn project_subdirectory(outcome: &Outcome) -> Option<String> {
    let config = Path::new(outcome.campaign.cluster.as_ref()?.file.as_ref()?);
    let working_dir = std::env::current_dir().ok().filter(|_| config.is_file())?;
    let root = working_dir.ancestors().find(|dir| dir.join(".git").exists())?;
    let relative = working_dir.strip_prefix(root).ok()?.to_str()?;
    (!relative.is_empty()).then(|| relative.to_owned())
}

/// Returns whether `path` has only the characters that netsplit uses. The path can come from a downloaded file.
fn is_plain_path(path: &str) -> bool {
    path.chars().all(|c| c.is_ascii_alphanumeric() || "-_/".contains(c))
}
