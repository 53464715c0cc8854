//! Backs up and restores the disks of real programs, and tells a program why its disk is new.

use netsplit_processes::Program;
use netsplit_runtime::node::lifecycle::StartReason;

use super::Programs;
use crate::simulate::ProgramError;

/// The environment variable with the reason for a program's start. An ordinary start does not set it.
const START_REASON_VARIABLE: &str = "NETSPLIT_START_REASON";

/// The most data in a backup, which is kept in memory.
const MAX_BACKUP_BYTES: u64 = 2 << 30;

/// Returns `program` with the environment for a start with this `reason`.
pub(super) fn with_start_reason(program: &Program, reason: StartReason) -> Program {
    let program = program.clone();
    match reason {
        StartReason::Replacement => program.env(START_REASON_VARIABLE, "replacement"),
        StartReason::Restore => program.env(START_REASON_VARIABLE, "restore"),
        _ => program,
    }
}

impl Programs {
    /// Sets the reason for the next start of a node's program.
    pub(crate) fn set_start_reason(&self, node_index: usize, reason: StartReason) {
        self.0.borrow_mut().nodes[node_index].start_reason = reason;
    }

    /// Copies a node's files, as a snapshot of its volume would. A node that is still being prepared has nothing to copy.
    pub(crate) fn back_up_disk(&self, node_index: usize) {
        let state = &mut *self.0.borrow_mut();
        let node = &mut state.nodes[node_index];
        if node.is_preparing || node.needs_initial_files {
            return;
        }

        match state.engine.save_disk(node.id, MAX_BACKUP_BYTES) {
            Ok(Some(archive)) => node.backup = Some(archive),
            Ok(None) => {
                let error = ProgramError::BackupTooLarge(node.name.clone());
                state.fail(error);
            }
            Err(error) => state.fail(error),
        }
    }

    /// Replaces a node's files with their last copy.
    pub(crate) fn restore_disk(&self, node_index: usize) {
        self.wipe_disk(node_index);

        let state = &mut *self.0.borrow_mut();
        let node = &mut state.nodes[node_index];
        let Some(archive) = node.backup.take() else { return };
        node.is_preparing = false;
        node.needs_initial_files = false;
        if let Err(error) = state.engine.restore_disk(node.id, &archive) {
            state.fail(error);
        }
    }
}
