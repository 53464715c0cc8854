//! What a campaign and its workers say to each other: one JSON value a line. Node code may print what it likes beside it.

use std::collections::BTreeSet;
use std::path::PathBuf;

use serde::{Deserialize, Serialize};

use super::record::RunSummary;
use super::regressions::Regression;
use super::spec::RunParams;
#[doc(hidden)]
pub use crate::compat::in_protocol::*;
use crate::judge::signature::Signature;
use crate::shrink::Size;

/// What a line of ours begins with.
const LINE_PREFIX: &str = "netsplit campaign-worker: ";

/// What a worker is asked for.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Request {
    /// A run, of which the numbers are wanted.
    Run(RunParams),
    /// The canary's run of a seed.
    Canary(u64),
    /// The smallest run that shows what this one shows.
    Shrink(ShrinkRequest),
    /// What a kept capsule comes to, with so many runs at a time.
    Replay(PathBuf, usize),
    /// The same of a capsule that shows this.
    ReplayFor(PathBuf, Signature, usize),
}

/// A search for the smallest run.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct ShrinkRequest {
    /// The run that it begins with.
    pub draw: RunParams,
    /// Whether it begins with the same run without its faults.
    pub without_faults: bool,
    /// What that shows.
    pub signature: Signature,
    /// How many candidates it may ask about.
    pub most: usize,
    /// How long it may take, in milliseconds of real time; as long as it does, if that is not said.
    pub most_ms: Option<u64>,
    /// Where its files go.
    pub folder: PathBuf,
    /// The folder by the name that its report says: that within the campaign's, which may be moved.
    pub name: PathBuf,
}

/// What a worker answers.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Reply {
    /// Not yet, but it goes on.
    Alive,
    /// The numbers of a run.
    Ran(RunSummary),
    /// Where a search ended.
    Shrunk(ShrinkSummary),
    /// What became of a kept capsule.
    Kept(Regression),
    /// It can't be done.
    Failed(String),
}

/// A search that ended; its files are written.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ShrinkSummary {
    /// The families of the faults that are left.
    pub families: BTreeSet<String>,
    /// What the first operation asks that can't be explained, if there is one: `read`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub culprit: Option<String>,
    /// The sizes before and after.
    pub sizes: (PlanSize, PlanSize),
    /// Whether it is known that nothing more can be left out.
    pub is_minimal: bool,
    /// The evidence in one line.
    pub summary: String,
    /// The evidence, step by step.
    pub steps: Vec<String>,
}

/// How large a plan is.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PlanSize {
    /// Faults.
    pub faults: usize,
    /// Operations of the clients.
    pub operations: usize,
    /// Nodes.
    pub nodes: usize,
    /// Length of the main phase, in milliseconds.
    pub length_ms: u64,
}

impl From<Size> for PlanSize {
    fn from(size: Size) -> PlanSize {
        PlanSize {
            faults: size.faults,
            operations: size.operations,
            nodes: size.nodes,
            length_ms: u64::try_from(size.length.as_millis()).unwrap_or(u64::MAX),
        }
    }
}

/// As a line, which begins on a line of its own whatever was printed before.
pub(super) fn encode_line(message: &impl Serialize) -> String {
    format!("\n{LINE_PREFIX}{}\n", serde_json::to_string(message).expect("our types have a JSON form"))
}

/// The reply in a line, if it is one of ours. Whoever waits for one that was cut off, or is of another version, must hear of it.
pub(super) fn parse_reply(line: &str) -> Option<Reply> {
    let reply = serde_json::from_str(line.trim_end().strip_prefix(LINE_PREFIX)?);
    Some(reply.unwrap_or_else(|error| Reply::Failed(format!("cannot parse the response of a worker process: {error}"))))
}

/// The request in a line, if it is one of ours.
pub(super) fn parse_request(line: &str) -> Option<Request> {
    serde_json::from_str(line.trim_end().strip_prefix(LINE_PREFIX)?).ok()
}
