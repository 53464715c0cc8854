//! The result of one requirement for one design.

use serde::Serialize;

use crate::inputs::Situation;
use crate::table::figures::Source;

/// How a design relates to a requirement or to all of them, from best to worst.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum Status {
    /// The whole interval is within the limit.
    Met,
    /// The interval has the limit inside it.
    TooClose,
    /// The comparison has no such figure for the design.
    NotMeasured,
    /// The whole interval is beyond the limit, or a run showed a violation.
    Missed,
}

/// Something that the study does not state, and that a result depends on.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Assumption {
    /// The requirement is met only under this condition, such as `if clocks agree`.
    Condition(String),
    /// Faster disks could meet the limit.
    DiskSync,
    /// The study has times below the resolution of the simulation.
    Rounding,
    /// The leader was in a random region.
    Leader,
    /// Clients avoided a failed node at once.
    FailoverDelay,
}

/// The result of one requirement for one design.
#[derive(Clone, Debug, Serialize)]
#[non_exhaustive]
pub struct RequirementResult {
    /// The requirement as the study states it.
    pub requirement: String,
    /// Whether the design meets the requirement.
    pub status: Status,
    /// The measured result, with any assumption that it depends on.
    pub evidence: String,
    #[serde(skip)]
    pub(super) assumption: Option<Assumption>,
    /// The runs of which more could change the status.
    #[serde(skip)]
    pub(super) open_sources: Vec<Source>,
    /// Whether the requirement forbids an anomaly that no run showed, but that no guarantee rules out.
    #[serde(skip)]
    pub(super) is_unproven: bool,
    /// The required failure in which a figure exceeds a limit that applies only without that failure.
    #[serde(skip)]
    pub(super) exceeded_in: Option<Situation>,
}

impl RequirementResult {
    /// Creates a result without the text of its requirement, which the decision adds.
    pub(super) fn new(status: Status, evidence: impl Into<String>) -> RequirementResult {
        RequirementResult {
            requirement: String::new(),
            status,
            evidence: evidence.into(),
            assumption: None,
            open_sources: Vec::new(),
            is_unproven: false,
            exceeded_in: None,
        }
    }

    pub(super) fn missed(evidence: impl Into<String>) -> RequirementResult {
        RequirementResult::new(Status::Missed, evidence)
    }

    pub(super) fn met_unless(is_missed: bool, evidence: impl Into<String>) -> RequirementResult {
        RequirementResult::new(if is_missed { Status::Missed } else { Status::Met }, evidence)
    }
}
