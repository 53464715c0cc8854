//! What befalls nodes: crashes, pauses, and clocks that go wrong.

use crate::engine::Engine;
use crate::error::Error;
use crate::program::NodeId;

impl Engine {
    /// Kills all that runs on a node, by SIGKILL. Its files stay as they are, and its connections break.
    pub fn kill(&mut self, node: NodeId) -> Result<(), Error> {
        self.kill_all(|process| process.node == node)?;
        self.events.discard_exits(node);
        Ok(())
    }

    /// Holds all that runs on a node. Bytes still arrive, and time passes for it.
    pub fn pause(&mut self, node: NodeId) {
        self.nodes[node.0].paused = true;
    }

    /// Lets a paused node run on.
    pub fn resume(&mut self, node: NodeId) {
        self.nodes[node.0].paused = false;
        self.nodes[node.0].may_be_ready = true;
        self.advance_to(self.time.now());
    }

    /// Sets a node's wall clock ahead of the true time by so many milliseconds, or behind it.
    pub fn set_clock(&mut self, node: NodeId, ahead_ms: i64) {
        self.nodes[node.0].clock.set_skew(ahead_ms.saturating_mul(1_000_000));
        self.handle_wall_clock_change(node);
    }
}
