//! Applies machine faults to real programs: clock skew, disk faults, pauses and crashes.
//!
//! The nemesis changes the components of a [`Machine`]. This module forwards those changes to the engine before the
//! programs continue.

use std::time::Duration;

use netsplit_core::plan::case::Case;
use netsplit_core::plan::{DEFAULT_SYNC_LATENCY, to_millis};
use netsplit_nemesis::Fault;
use netsplit_nemesis::inject::Machine;
use netsplit_processes::{Cluster, DiskFault, DiskUse, Error, NodeId};

use super::engine::Programs;
use crate::config_types::ProgramConfig;

/// A simulated machine, and the state that was last applied to the engine.
#[derive(Default)]
pub(super) struct MachineState {
    machine: Machine,
    /// The fsync latency when no disk fault is active.
    sync_latency: Duration,
    /// The start of the main phase. Until then the disk has the default fsync latency, because the startup timeout
    /// assumes a normal disk.
    main_phase_start: Duration,
    /// Whether the whole disk still has to be synced at the start of the main phase.
    needs_startup_sync: bool,
    is_preparing: bool,
    /// Whether the nemesis has paused the node in the engine.
    pub(super) is_paused: bool,
    clock_offset_ms: i64,
    applied_disk_fault: Option<DiskFault>,
    thread_order: Option<u32>,
    /// The periods in milliseconds in which a kill waits for the node to be between two file operations.
    kill_windows: Vec<std::ops::Range<u64>>,
}

impl MachineState {
    /// Creates the state of a machine without any faults.
    pub(super) fn new(machine: Machine, sync_latency: Duration, main_phase_start: Duration) -> MachineState {
        MachineState { machine, sync_latency, main_phase_start, ..MachineState::default() }
    }

    /// Creates the state for one of the plan's nodes.
    pub(super) fn for_node(case: &Case, node: &String, machine: Machine) -> MachineState {
        // The `mid_sync` crashes of an application's own program happen between two file operations, because such a
        // program may never sync. The same applies to the server in a drill.
        let is_own_program = case.program_config().is_some_and(|cluster| {
            let service = cluster.service_name_of(node).and_then(|name| cluster.find_service(name));
            let is_drill = crate::config_types::drills::find(&case.nemesis).is_some();
            (cluster.is_application() || is_drill) && service.is_none_or(|service| !service.is_dependency)
        });
        let kills = case.schedule.iter().filter(|step| {
            is_own_program
                && step.mid_sync
                && matches!(step.fault, Fault::Crash { .. })
                && step.fault.resolve_targets(None).contains(node)
        });
        let has_api = case.program_config().is_some_and(|cluster| cluster.application.api.is_some());
        MachineState {
            kill_windows: kills.map(|step| step.at_ms..step.latest_start_ms(case.length_ms)).collect(),
            // The exercises promise that the files that a server with an `api` creates at its first start are durable.
            needs_startup_sync: has_api,
            ..MachineState::new(machine, case.sync_latency(node), case.main_phase().start)
        }
    }

    /// Applies the nemesis's changes to the node in the engine.
    ///
    /// While the node is being prepared, syncs take no time. Afterward its whole disk is synced, as if the machine had
    /// been set up long ago.
    pub(super) fn apply_to_engine(
        &mut self,
        engine: &mut Cluster,
        node: NodeId,
        is_preparing: bool,
    ) -> Result<(), Error> {
        if std::mem::replace(&mut self.is_preparing, is_preparing) && !is_preparing {
            engine.sync_disk(node)?;
        }
        if self.needs_startup_sync && engine.now() >= self.main_phase_start {
            self.needs_startup_sync = false;
            engine.sync_disk(node)?;
        }
        let is_paused = self.machine.pause_gate.is_paused();
        if std::mem::replace(&mut self.is_paused, is_paused) != is_paused {
            if is_paused { engine.pause(node) } else { engine.resume(node) }
        }
        let clock_offset_ms = self.machine.clock.skew_ms();
        if std::mem::replace(&mut self.clock_offset_ms, clock_offset_ms) != clock_offset_ms {
            engine.set_clock(node, clock_offset_ms);
        }
        let active_faults = self.machine.disk.current_fault();
        let sync_latency = if engine.now() < self.main_phase_start { DEFAULT_SYNC_LATENCY } else { self.sync_latency };
        let disk_faults = DiskFault {
            full: active_faults.full,
            sync_fails: active_faults.sync_fails,
            sync_lies: active_faults.sync_lies,
            sync_takes: if is_preparing { Duration::ZERO } else { sync_latency + active_faults.sync_delay },
        };
        if self.applied_disk_fault.replace(disk_faults) != Some(disk_faults) {
            engine.set_disk_fault(node, disk_faults);
        }
        let now_ms = to_millis(engine.now());
        engine.stall_file_operations(node, self.kill_windows.iter().any(|window| window.contains(&now_ms)));
        let thread_order = self.machine.threads.order_seed();
        if std::mem::replace(&mut self.thread_order, thread_order) != thread_order {
            engine.interleave(node, thread_order.map(u64::from))?;
        }
        Ok(())
    }

    /// Reports to the nemesis how many operations its disk and thread faults affected.
    pub(super) fn report_impact(&self, engine: &mut Cluster, node: NodeId) {
        let DiskUse { refused_writes, syncs, is_syncing } = engine.take_disk_use(node);
        let active_faults = self.machine.disk.current_fault();
        let affects_syncs = active_faults.sync_fails || active_faults.sync_lies || !active_faults.sync_delay.is_zero();
        self.machine.threads.record_stalls(engine.take_thread_delay_count(node));
        self.machine.disk.mirror_real_disk(refused_writes + if affects_syncs { syncs } else { 0 }, is_syncing);
    }
}

impl Programs {
    /// Kills a node's program and all its child processes, because the node's host was stopped.
    pub(crate) fn kill(&self, node_index: usize) {
        self.0.borrow_mut().connections.retain(|_, connection| connection.node_index != node_index);
        self.with_engine(node_index, Cluster::kill);
    }

    /// Discards a node's unsynced data, as described in [`Cluster::lose_power`]. Returns the number of bytes lost.
    pub(crate) fn lose_power(&self, node_index: usize, torn_permille: u16) -> u64 {
        self.with_engine(node_index, |engine, id| engine.lose_power(id, torn_permille))
    }

    /// Replaces a node's disk with a new disk that contains only the program's initial files. Returns the number of
    /// bytes lost.
    pub(crate) fn wipe_disk(&self, node_index: usize) -> u64 {
        self.0.borrow_mut().nodes[node_index].needs_initial_files = true;
        self.with_engine(node_index, Cluster::replace_disk)
    }

    /// Flips one bit in a node's files, as described in [`Cluster::flip_bit`].
    pub(crate) fn flip_bit(&self, node_index: usize, at_permille: u16, bit: u8) -> bool {
        self.with_engine(node_index, |engine, id| engine.flip_bit(id, at_permille, bit))
    }

    /// Applies `action` to a node in the engine. An engine error ends the run.
    fn with_engine<T: Default>(
        &self,
        node_index: usize,
        action: impl FnOnce(&mut Cluster, NodeId) -> Result<T, Error>,
    ) -> T {
        let state = &mut *self.0.borrow_mut();
        action(&mut state.engine, state.nodes[node_index].id).unwrap_or_else(|error| {
            state.fail(error);
            T::default()
        })
    }
}
