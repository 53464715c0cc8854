//! The facts about a campaign that do not follow from its options and its runs.

use std::path::Path;
use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::directory::{self, JOURNAL_FILE, SESSION_FILE};
use crate::specification::spec::Spec;
use crate::{Result, untrusted};

/// The limit on a message about a skipped scenario. The file may be a download.
const MAX_MESSAGE_CHARS: usize = 500;

/// The contents of [`SESSION_FILE`].
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Session {
    /// A message for each requested scenario that was skipped.
    pub(crate) skipped: Vec<String>,
    /// The real time since the campaign was started or resumed. A merge has the time of its slowest shard.
    ///
    /// A finished campaign without a budget has none, because its files must be the same on every machine.
    pub(crate) elapsed_ms: Option<u64>,
    pub(crate) ending: Ending,
    /// The number of runs in the journal when the campaign ended. A shorter journal is damaged.
    pub(crate) runs: u64,
}

/// The reason that no further run started.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Ending {
    Completed,
    Budget,
    FirstFailure,
    Interrupted,
    /// The campaign was killed, or its files are missing.
    #[default]
    Unknown,
}

impl Session {
    /// Reads the session in `dir`. A campaign of an older version has none.
    pub(crate) fn read(dir: &Path) -> Option<Session> {
        let session: Session = untrusted::read_json(&dir.join(SESSION_FILE)).ok()?;
        let skipped = session.skipped.iter().map(|message| untrusted::sanitize(message, MAX_MESSAGE_CHARS)).collect();
        Some(Session { skipped, ..session })
    }

    pub(crate) fn write(&self, dir: &Path) -> Result<()> {
        directory::write_atomic(dir, SESSION_FILE, &untrusted::pretty_json(self))
    }

    /// Combines the sessions of two shards.
    pub(crate) fn merge(self, other: &Session) -> Session {
        Session { elapsed_ms: self.elapsed_ms.max(other.elapsed_ms), ending: self.ending.max(other.ending), ..self }
    }

    /// Returns a message if the journal in `dir`, which has `run_count` runs, has lost some.
    pub(crate) fn describe_missing_runs(&self, dir: &Path, run_count: u64) -> Option<String> {
        (run_count < self.runs)
            .then(|| format!("{} has {run_count} of {} runs", dir.join(JOURNAL_FILE).display(), self.runs))
    }

    /// Says what ended the campaign, and when.
    pub(crate) fn describe(&self, spec: &Spec) -> String {
        let format_seconds = |seconds| humantime::format_duration(Duration::from_secs(seconds));
        let reason = match self.ending {
            Ending::Completed => "all planned runs were executed".to_owned(),
            Ending::Budget => {
                let budget = format_seconds(spec.budget_seconds.unwrap_or_default());
                format!("the budget of {budget} left no time for more runs")
            }
            Ending::FirstFailure => "--fail-fast stopped the campaign".to_owned(),
            Ending::Interrupted => "the campaign was interrupted".to_owned(),
            Ending::Unknown => "a shard was killed, or its files are missing or damaged".to_owned(),
        };
        let Some(elapsed_ms) = self.elapsed_ms else { return reason };
        format!("{reason}; {} of wall-clock time elapsed", format_seconds(elapsed_ms.div_ceil(1000)))
    }
}
