//! Describes the failing run of a test.

use std::fmt;
use std::path::PathBuf;

use netsplit_checker::{Evidence, Verdict};
use netsplit_core::judge::Signature;
use netsplit_core::pipeline::Trial;
use netsplit_core::rerun_command::Launcher;
use netsplit_core::shrink::Size;
use netsplit_core::untrusted::escape_for_terminal;

/// A failing run that has been shrunk, if possible, and saved to disk.
#[derive(Clone, Debug)]
pub struct TestFailure {
    /// The smallest known run that reproduces the failure.
    pub trial: Trial,
    /// The signature of the failure.
    pub signature: Signature,
    /// The directory that contains the report, the history and `capsule.json`.
    pub folder: PathBuf,
    /// The size of the plan before shrinking, and whether the result is minimal. `None` if the run was not shrunk.
    pub(super) shrink_info: Option<(Size, bool)>,
    /// A troubleshooting hint, if the test setup may be wrong.
    pub(super) hint: Option<&'static str>,
    /// The lines that say why nodes exited.
    pub(super) exits: Vec<String>,
    /// The error message, if shrinking failed.
    pub(super) shrink_error: Option<String>,
    /// The regression test's message, if a regression test found the failure.
    pub(super) regression_message: Option<String>,
    /// The test that found the failure. It is used to build the commands that reproduce the failure.
    pub(super) launcher: Launcher,
}

impl TestFailure {
    /// Returns the evidence of the violation, if a checker reported it.
    pub fn evidence(&self) -> Option<&Evidence> {
        self.trial.results.evidence_of(&self.signature)
    }
}

/// Describes the failure and lists the commands that reproduce it.
impl fmt::Display for TestFailure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut text = String::new();
        self.write_unescaped(&mut text)?;
        f.write_str(&escape_for_terminal(&text))
    }
}

impl TestFailure {
    fn write_unescaped(&self, f: &mut impl fmt::Write) -> fmt::Result {
        let case = &self.trial.case;
        writeln!(
            f,
            "{} under {}, seed {}: {}",
            case.system.name,
            case.nemeses_and_thresholds().replace(',', "+"),
            case.seed,
            self.signature.anomaly
        )?;
        if let Some(evidence) = self.evidence() {
            writeln!(f, "  {}", evidence.summary)?;
            evidence.steps.iter().try_for_each(|step| writeln!(f, "    - {step}"))?;
        }
        for result in &self.trial.results.verdicts {
            if let Verdict::Unknown(cause) = &result.verdict {
                writeln!(f, "  {cause}")?;
            }
        }
        self.trial.results.stuck.iter().try_for_each(|stuck| writeln!(f, "  {stuck}"))?;
        self.exits.iter().try_for_each(|line| writeln!(f, "{line}"))?;
        if let Some((original_size, is_minimal)) = &self.shrink_info {
            let size_change = Size::from_plan(case).describe_change_from(original_size);
            let size_change = size_change.as_deref().unwrap_or("no fault or operation was removed");
            writeln!(f, "shrunk  {size_change} ({})", if *is_minimal { "minimal" } else { "stopped at the limit" })?;
        }
        if let Some(hint) = self.hint {
            writeln!(f, "hint    {hint}")?;
        }
        if let Some(error) = &self.shrink_error {
            writeln!(f, "shrinking failed: {error}")?;
        }
        match &self.regression_message {
            Some(message) => writeln!(f, "source  regression test {message}")?,
            None => writeln!(f, "seed    {}", self.launcher.run_command("", &case.seed.to_string()))?,
        }
        writeln!(f, "replay  {}", self.launcher.replay_command(&self.folder.join("capsule.json")))?;
        write!(f, "report  {}", self.folder.join("report.html").display())
    }
}
