//! Holds a thread between two file operations, so that a kill can happen there. Otherwise, no time passes between them.

use std::time::Duration;

use nix::libc;
use rand_chacha::rand_core::Rng;
use syscalls::Sysno as S;

use crate::NodeId;
use crate::engine::paths::open_flags;
use crate::engine::{Action, Call, DescriptorKind, Engine, Wait};

/// The length of a stall. Two operations that are less far apart count as parts of one update.
const STALL_TIME: Duration = Duration::from_millis(20);

/// The state of a node whose file operations are stalled.
#[derive(Debug, Default)]
pub(super) struct Stalls {
    /// The time and the kind of the last operation.
    previous: Option<(Duration, Operation)>,
}

#[derive(Clone, Copy, Debug)]
enum Operation {
    /// Removes a file's contents or its name, which is when a kill is most harmful.
    Removal,
    Write,
}

impl Engine {
    /// Sets whether some file operations that closely follow another one wait for the disk, as a sync does.
    pub fn stall_file_operations(&mut self, node: NodeId, is_enabled: bool) {
        let stalls = &mut self.nodes[node.0].disk.stalls;
        *stalls = is_enabled.then(|| stalls.take().unwrap_or_default());
    }

    /// Returns the wait that precedes a call, if any.
    pub(crate) fn stall_before(&mut self, call: &Call) -> Option<Action> {
        self.node(call).disk.stalls.as_ref()?;
        let (operation, now) = (self.classify_file_operation(call)?, self.time.now());
        let node = self.node(call);
        let (time, previous_operation) = node.disk.stalls.as_mut()?.previous.replace((now, operation))?;
        let quarters = match previous_operation {
            Operation::Removal => 3,
            Operation::Write => 1,
        };
        let is_due = now < time + STALL_TIME && node.rng.next_u32() % 4 < quarters;
        is_due.then(|| Action::Wait(Wait::Disk, Some(self.deadline_after(call, STALL_TIME))))
    }

    fn classify_file_operation(&mut self, call: &Call) -> Option<Operation> {
        match call.number {
            S::open | S::openat | S::openat2 | S::creat => {
                (open_flags(call).ok()? & (libc::O_TRUNC | libc::O_EXCL) != 0).then_some(Operation::Removal)
            }
            S::truncate | S::ftruncate | S::unlink | S::unlinkat | S::rename | S::renameat | S::renameat2 => {
                Some(Operation::Removal)
            }
            S::write | S::writev | S::pwrite64 | S::pwritev | S::pwritev2 | S::sendfile => {
                let (descriptor, node) = (self.descriptor(call, call.fd()).ok()?, self.node(call));
                let is_output = descriptor.inode == node.log_inode || Some(descriptor.inode) == node.captured_inode;
                (descriptor.kind == DescriptorKind::File && !is_output).then_some(Operation::Write)
            }
            _ => None,
        }
    }
}
