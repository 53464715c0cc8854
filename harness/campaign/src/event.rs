//! The progress events of a campaign or a merge.

use std::path::Path;

use crate::execution::record::RunRecord;
use crate::findings::Finding;
use crate::regressions::Regression;

/// A progress event from a running campaign.
#[derive(Clone, Copy, Debug)]
pub enum Event<'a> {
    /// The output directory is ready. Holds the number of runs that were already complete, without the canary.
    Begins(u64),
    /// Regression tests are about to be replayed. Holds their directory and their count.
    Replays(&'a Path, usize),
    /// The regression test in this file was replayed.
    Replayed(&'a Path, &'a Regression),
    /// A run finished and was written to the journal.
    Ran(&'a RunRecord),
    /// This directory cannot be merged as a shard, for the given reason.
    LeftOut(&'a Path, &'a str),
    /// The run that produced this finding in an earlier campaign is about to be retried.
    TriesAgain(&'a Finding),
    /// This many findings are about to be shrunk.
    Shrinks(usize),
}
