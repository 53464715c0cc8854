//! Node faults: crashes, signals, pauses, failed lookups, address changes and clock skew.

use std::net::Ipv4Addr;

use crate::engine::{Engine, ProcessId, sys};
use crate::{Error, NodeId};

impl Engine {
    /// Kills every process on a node with `SIGKILL`. The node's files are unchanged, and its connections break.
    pub fn kill(&mut self, node: NodeId) -> Result<(), Error> {
        self.nodes[node.0].execs.record_node_kill();
        self.find_untracked_mappings(node);
        self.kill_all(|process| process.node == node)?;
        self.events.discard_exits(node);
        Ok(())
    }

    /// Sends a signal to a node's main process. Returns `false` if the node has no main process.
    pub fn signal_main(&mut self, node: NodeId, signal: i32) -> Result<bool, Error> {
        let Some(main) = self.nodes[node.0].main else { return Ok(false) };
        if signal == nix::libc::SIGKILL {
            self.kill_process(main)?;
        } else {
            sys::kill(self.tasks[main].pid, signal);
            self.signals.mark_maybe_pending(main);
        }
        Ok(true)
    }

    /// Kills one descendant of a node's main process that has no children, and returns its program name. `index` counts
    /// from the oldest such process and wraps around. Returns `None` if the main process has no descendants.
    pub fn kill_child(&mut self, node: NodeId, index: usize) -> Result<Option<String>, Error> {
        let Some(main) = self.nodes[node.0].main else { return Ok(None) };
        let processes = &self.tasks.processes;
        let parent_of = |id: &ProcessId| processes.get(id)?.parent;
        let is_descendant = |id: &ProcessId| std::iter::successors(parent_of(id), parent_of).any(|id| id == main);
        let has_children = |id: &ProcessId| processes.values().any(|process| process.parent == Some(*id));
        let leaves: Vec<ProcessId> =
            processes.keys().copied().filter(|id| is_descendant(id) && !has_children(id)).collect();
        let Some(victim) = index.checked_rem(leaves.len()).map(|index| leaves[index]) else { return Ok(None) };
        let program_name = processes[&victim].program_name.clone();
        self.kill_process(victim)?;
        Ok(Some(program_name))
    }

    fn kill_process(&mut self, id: ProcessId) -> Result<(), Error> {
        self.release_all_robust_mutexes(id);
        let pid = self.tasks[id].pid;
        self.kill_all(|process| process.pid == pid)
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

    /// Sets whether a node's programs can resolve the names of other nodes.
    pub fn set_name_resolution(&mut self, node: NodeId, is_enabled: bool) {
        let has_failed_lookup = &mut self.nodes[node.0].has_failed_lookup;
        *has_failed_lookup = (!is_enabled).then_some(*has_failed_lookup == Some(true));
    }

    /// Returns whether a node's programs have looked up a name since name resolution was disabled or since the last
    /// call.
    pub fn take_failed_lookup(&mut self, node: NodeId) -> bool {
        self.nodes[node.0].has_failed_lookup.as_mut().is_some_and(std::mem::take)
    }

    /// Changes the IP address of a node whose programs are about to be restarted.
    pub fn set_address(&mut self, node: NodeId, address: Ipv4Addr) {
        self.nodes[node.0].machine.address = address;
    }

    /// Skews a node's wall clock by `ahead_ms` milliseconds. A negative value puts the clock behind the true time.
    pub fn set_clock(&mut self, node: NodeId, ahead_ms: i64) {
        self.nodes[node.0].clock.set_skew(ahead_ms.saturating_mul(1_000_000));
        self.handle_wall_clock_change(node);
    }
}
