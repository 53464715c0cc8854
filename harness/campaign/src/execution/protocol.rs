//! The protocol between a campaign and its worker processes.
//!
//! Each message is one line that holds a prefix and a JSON value. Other lines are ignored, so node code can print to
//! the same stream.

use std::collections::BTreeSet;
use std::path::PathBuf;

use netsplit_core::judge::assessment::Assessment;
use netsplit_core::judge::scenario_coverage::RunCoverage;
use serde::{Deserialize, Serialize};

use super::record::RunSummary;
use crate::judge::Signature;
use crate::plan::to_millis;
use crate::regressions::Regression;
use crate::shrink::Size;
use crate::specification::spec::RunParams;

/// The prefix that marks a line as a protocol message.
const LINE_PREFIX: &str = "netsplit campaign-worker: ";

/// A request from the campaign to a worker.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Request {
    /// Executes a run and returns its summary.
    Run(RunParams),
    /// Like `Run`, but keeps only the faults of these families.
    RunUnder(RunParams, BTreeSet<String>),
    /// Executes the canary run for a seed.
    Canary(u64),
    /// Shrinks a failing run to the smallest run that has the same finding.
    Shrink(ShrinkRequest),
    /// Replays a regression test, with the given number of parallel jobs.
    Replay(PathBuf, usize),
    /// Like `Replay`, but looks for the bug with the given signature.
    ReplayFor(PathBuf, Signature, usize),
}

/// A request to shrink a failing run.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct ShrinkRequest {
    /// The failing run to start from.
    pub draw: RunParams,
    /// The fault families that are known to suffice. All other faults are removed before shrinking.
    pub families: BTreeSet<String>,
    /// The finding that the shrunk run must still reproduce.
    pub signature: Signature,
    /// The maximum number of candidate plans to try.
    pub most: usize,
    /// The time limit in milliseconds of real time, or `None` for no limit.
    pub most_ms: Option<u64>,
    /// The directory to write the shrunk run's files to.
    pub folder: PathBuf,
    /// The path of that directory as the report displays it. The path is relative to the campaign directory, which may
    /// be moved.
    pub name: PathBuf,
}

/// A response from a worker to the campaign.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Reply {
    /// A heartbeat: the worker is still working on the request.
    Alive,
    /// The summary of a completed run.
    Ran(RunSummary),
    /// The result of shrinking.
    Shrunk(ShrinkSummary),
    /// The result of a regression test.
    Kept(Regression),
    /// The request failed with this error message.
    Failed(String),
}

/// The result of shrinking. The shrunk run's files have already been written.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ShrinkSummary {
    /// The families of the faults that remain after shrinking.
    pub families: BTreeSet<String>,
    /// The function of the first operation that the checker cannot explain, such as `read`, if there is such an
    /// operation.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub culprit: Option<String>,
    /// The size of the plan before and after shrinking.
    pub sizes: (PlanSize, PlanSize),
    /// Whether the shrinker confirmed that nothing more can be removed.
    pub is_minimal: bool,
    /// A one-line summary of the evidence.
    pub summary: String,
    /// A step-by-step explanation of the evidence.
    pub steps: Vec<String>,
}

/// The size of a plan.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PlanSize {
    /// The number of faults.
    pub faults: usize,
    /// The number of client operations.
    pub operations: usize,
    /// The number of nodes.
    pub nodes: usize,
    /// The length of the main phase, in milliseconds.
    pub length_ms: u64,
}

impl From<Size> for PlanSize {
    fn from(size: Size) -> PlanSize {
        PlanSize {
            faults: size.faults,
            operations: size.operations,
            nodes: size.nodes,
            length_ms: to_millis(size.length),
        }
    }
}

/// A reply as it is sent, with the assessment of its run.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Response {
    pub(crate) reply: Reply,
    pub(crate) assessment: Option<Assessment>,
    pub(crate) coverage: RunCoverage,
}

impl Reply {
    /// Returns the error message for a reply that does not fit its request.
    pub(crate) fn describe_unexpected(&self) -> String {
        format!("unexpected response from a worker process: {self:?}")
    }
}

impl From<Reply> for Response {
    fn from(reply: Reply) -> Response {
        Response { reply, assessment: None, coverage: RunCoverage::default() }
    }
}

/// Encodes a message as a protocol line. The leading newline ends any partial line that was printed earlier.
pub(crate) fn encode_line(message: &impl Serialize) -> String {
    format!("\n{LINE_PREFIX}{}\n", serde_json::to_string(message).expect("protocol messages serialize to JSON"))
}

/// Parses a response, or returns `None` if the line is not a protocol message.
///
/// A truncated response, or a response from another version, becomes [`Reply::Failed`] so that the caller does not wait
/// forever.
pub(crate) fn parse_reply(line: &str) -> Option<Response> {
    let reply = serde_json::from_slice(line.trim_end().strip_prefix(LINE_PREFIX)?.as_bytes());
    let describe = |error| Reply::Failed(format!("cannot parse the response of a worker process: {error}"));
    Some(reply.unwrap_or_else(|error| describe(error).into()))
}

/// Parses a request, or returns `None` if the line is not a valid request.
pub(crate) fn parse_request(line: &str) -> Option<Request> {
    serde_json::from_slice(line.trim_end().strip_prefix(LINE_PREFIX)?.as_bytes()).ok()
}
