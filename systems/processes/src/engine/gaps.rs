//! Records the [gaps](Gap) of a run, so that the engine's caller can tell whether they affect its verdict.

use std::time::Duration;

use crate::engine::Engine;
use crate::{Error, Gap, GapKind, NodeId};

impl Engine {
    /// Returns the gaps so far. Writes to the copies of a volume count only from the time `since`, because every node
    /// prepares its own files when it starts.
    pub fn gaps(&self, since: Duration) -> Result<Vec<Gap>, Error> {
        Ok([self.gaps.clone(), self.find_unshared_files(since)?].concat())
    }

    /// Records a gap at the current time. The repetitions of one instant are recorded once.
    pub fn record_gap(&mut self, node: NodeId, kind: GapKind, subject: String) {
        let gap = Gap { at: self.time.now(), node: self.nodes[node.0].machine.name.clone(), kind, subject };
        if self.gaps.last() != Some(&gap) {
            self.gaps.push(gap);
        }
    }
}
