//! What the nemesis does to the machine of a program: it turns the clock, troubles the disk, pauses and kills.
//!
//! The nemesis knows machines by their [`Machine`], and changes its parts. What it changed is done to the programs before they go on.

use std::time::Duration;

use netsplit_nemesis::inject::Machine;
use netsplit_processes::{Cluster, DiskUse, Error, NodeId, Trouble};

use super::engine::Programs;
use crate::plan::SYNC_TAKES;

/// A machine, and what of its state the engine knows.
pub(super) struct Settings {
    machine: Machine,
    /// How long a sync takes when nothing is wrong.
    sync_takes: Duration,
    /// Until then a sync takes the usual time: the time that a server has to come up is meant for such a disk.
    main_phase_begins: Duration,
    is_preparing: bool,
    is_paused: bool,
    ahead_ms: i64,
    trouble: Option<Trouble>,
    thread_order: Option<u32>,
}

impl Settings {
    /// Nothing is wrong with the machine yet.
    pub(super) fn new(machine: Machine, sync_takes: Duration, main_phase_begins: Duration) -> Settings {
        Settings {
            machine,
            sync_takes,
            main_phase_begins,
            is_preparing: false,
            is_paused: false,
            ahead_ms: 0,
            trouble: None,
            thread_order: None,
        }
    }

    /// Does to a node what the nemesis did to its machine. While that is prepared, nobody waits for a sync, and what was made then is on
    /// the disk for good: it stands for a machine that was set up long ago.
    pub(super) fn settle(&mut self, engine: &mut Cluster, node: NodeId, is_preparing: bool) -> Result<(), Error> {
        if std::mem::replace(&mut self.is_preparing, is_preparing) && !is_preparing {
            engine.sync_disk(node);
        }
        let is_paused = self.machine.pause_gate.is_shut();
        if std::mem::replace(&mut self.is_paused, is_paused) != is_paused {
            if is_paused { engine.pause(node) } else { engine.resume(node) }
        }
        let ahead_ms = self.machine.clock.ahead_ms();
        if std::mem::replace(&mut self.ahead_ms, ahead_ms) != ahead_ms {
            engine.set_clock(node, ahead_ms);
        }
        let wrong = self.machine.disk.present_trouble();
        let sync_takes = if engine.now() < self.main_phase_begins { SYNC_TAKES } else { self.sync_takes };
        let trouble = Trouble {
            full: wrong.full,
            sync_fails: wrong.sync_fails,
            sync_lies: wrong.sync_lies,
            sync_takes: if is_preparing { Duration::ZERO } else { sync_takes + wrong.sync_delay },
        };
        if self.trouble.replace(trouble) != Some(trouble) {
            engine.trouble_disk(node, trouble);
        }
        let thread_order = self.machine.threads.present_order();
        if std::mem::replace(&mut self.thread_order, thread_order) != thread_order {
            engine.interleave(node, thread_order.map(u64::from))?;
        }
        Ok(())
    }

    /// Tells the nemesis what its troubles of the disk met with.
    pub(super) fn report(&self, engine: &mut Cluster, node: NodeId) {
        let DiskUse { refused_writes, syncs, is_syncing } = engine.take_disk_use(node);
        let wrong = self.machine.disk.present_trouble();
        let hits_syncs = wrong.sync_fails || wrong.sync_lies || !wrong.sync_delay.is_zero();
        self.machine.threads.held(engine.take_held_up(node));
        self.machine.disk.stand_for(refused_writes + if hits_syncs { syncs } else { 0 }, is_syncing);
    }
}

impl Programs {
    /// The host of a node was stopped, and its program is killed with all that it started.
    pub(crate) fn kill(&self, node: usize) {
        self.0.borrow_mut().connections.retain(|_, connection| connection.node != node);
        self.act(node, Cluster::kill);
    }

    /// A node's machine loses what it has not synced, as [`Cluster::lose_power`] has it. Says how many bytes that were.
    pub(crate) fn lose_power(&self, node: usize, torn_permille: u16) -> u64 {
        self.act(node, |engine, id| engine.lose_power(id, torn_permille))
    }

    /// A node's machine is replaced by a new one, on which only the files of its program are. Says how many bytes are gone.
    pub(crate) fn forget(&self, node: usize) -> u64 {
        self.0.borrow_mut().nodes[node].is_new = true;
        self.act(node, Cluster::replace_disk)
    }

    /// Flips one bit of what a node's files hold, as [`Cluster::flip_bit`] has it.
    pub(crate) fn flip_bit(&self, node: usize, at_permille: u16, bit: u8) -> bool {
        self.act(node, |engine, id| engine.flip_bit(id, at_permille, bit))
    }

    /// Does something to a node. If the engine can't, the run ends.
    fn act<T: Default>(&self, node: usize, action: impl FnOnce(&mut Cluster, NodeId) -> Result<T, Error>) -> T {
        let state = &mut *self.0.borrow_mut();
        action(&mut state.engine, state.nodes[node].id).unwrap_or_else(|error| {
            state.fail(error);
            T::default()
        })
    }
}
