//! Node faults: crashes, pauses and clock skew.

use crate::engine::Engine;
use crate::error::Error;
use crate::program::NodeId;

impl Engine {
    /// Kills every process on a node with `SIGKILL`. The node's files are unchanged, and its connections break.
    pub fn kill(&mut self, node: NodeId) -> Result<(), Error> {
        self.nodes[node.0].execs.record_node_kill();
        self.kill_all(|process| process.node == node)?;
        self.events.discard_exits(node);
        Ok(())
    }

    /// Pauses every process on a node. Data still arrives, and the node's clock keeps running.
    pub fn pause(&mut self, node: NodeId) {
        self.nodes[node.0].is_paused = true;
    }

    /// Resumes a paused node.
    pub fn resume(&mut self, node: NodeId) {
        self.nodes[node.0].is_paused = false;
        self.nodes[node.0].needs_readiness_check = true;
        self.advance_to(self.time.now());
    }

    /// Skews a node's wall clock by `ahead_ms` milliseconds. A negative value puts the clock behind the true time.
    pub fn set_clock(&mut self, node: NodeId, ahead_ms: i64) {
        self.nodes[node.0].clock.set_skew(ahead_ms.saturating_mul(1_000_000));
        self.handle_wall_clock_change(node);
    }
}
