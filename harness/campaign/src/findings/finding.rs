//! A finding, as stored in the results of a campaign.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use crate::execution::protocol::ShrinkSummary;
use crate::judge::Signature;
use crate::report::format_count;
use crate::specification::spec::Cell;

/// A distinct failure that occurred in one or more runs of a campaign.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Finding {
    /// The system, checker and anomaly.
    pub signature: Signature,
    /// The fault families that are needed to trigger the failure.
    pub families: BTreeSet<String>,
    /// The number of runs with this failure.
    pub runs: u64,
    /// The first run with this failure.
    pub first: FirstRun,
    /// Maps each type of anomalous operation to the first run in which it occurred. This distinguishes, for example, a
    /// stale `read` from a `cas` that wrongly succeeded.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub shown_by: BTreeMap<String, FirstRun>,
    /// The smallest run that reproduces the failure, if one is available.
    pub shrunk: Option<ShrinkSummary>,
    /// The reason that the run was not shrunk.
    pub not_shrunk: Option<String>,
    /// The directory of the finding's report and capsule, relative to the campaign's directory.
    pub folder: Option<String>,
}

impl Finding {
    /// Returns the finding's title, such as `raft/linearizable/stale-read under crash, partition`.
    ///
    /// The wording must not change, because the title identifies the finding in stored results and in GitHub issues.
    pub fn title(&self) -> String {
        format!("{} under {}", self.signature, self.faults())
    }

    /// Returns whether a title has this finding's signature. Stored results name earlier findings only by their titles.
    pub(crate) fn has_signature_of(&self, title: &str) -> bool {
        Finding::signature_in(title) == self.signature.to_string()
    }

    pub(crate) fn signature_in(title: &str) -> &str {
        title.rsplit_once(" under ").map_or(title, |(signature, _)| signature)
    }

    /// Describes how often the finding occurred, such as `3 runs failed`.
    pub fn describe_frequency(&self) -> String {
        match self.runs {
            0 => "a failing run from an earlier campaign still fails".to_owned(),
            runs => format!("{} failed", format_count(runs, "run")),
        }
    }

    pub(crate) fn faults(&self) -> String {
        let families: Vec<&str> = self.families.iter().map(String::as_str).collect();
        if families.is_empty() { "no fault".to_owned() } else { families.join(", ") }
    }
}

/// Identifies the first run in which a failure occurred.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FirstRun {
    /// The run's number within the campaign.
    pub number: u64,
    /// The run's scenario.
    #[serde(flatten)]
    pub cell: Cell,
    /// The run's seed.
    pub seed: u64,
}
