//! Manages the lifetime of timerfds and signalfds, which the engine emulates with eventfds.
//!
//! The engine stores the state of each such file under one descriptor of one process, called the owning descriptor.
//! Programs can duplicate that descriptor without the engine noticing, so duplicates are recognized by the eventfd's
//! ID. When the owning descriptor is closed, the state moves to a remaining duplicate.

use std::os::fd::OwnedFd;
use std::rc::Rc;

use nix::errno::Errno;
use nix::poll::PollFlags;
use nix::unistd::Pid;
use syscalls::Sysno as S;

use crate::engine::descriptors::{find_descriptors, read_fdinfo};
use crate::engine::poll::is_ready;
use crate::engine::timers::TIMERFD_ID_BASE;
use crate::engine::{Call, CallResult, Engine, ProcessId, WatchedFd};

/// An eventfd that emulates a timerfd or a signalfd.
#[derive(Clone, Debug)]
pub(crate) struct EventFile {
    /// The kernel's ID of the eventfd. Kernels before 5.2 report no ID, so duplicates are not recognized on those
    /// kernels.
    eventfd_id: Option<u32>,
    /// The engine's duplicate of the descriptor, which also keeps the kernel from reusing the ID.
    pub(crate) engine_copy: Rc<OwnedFd>,
    /// The signal mask of a signalfd, or `None` for a timerfd.
    pub(crate) signal_mask: Option<u64>,
}

impl Engine {
    /// Creates an event file in the calling process, and returns its descriptor.
    pub(crate) fn create_event_file(&mut self, call: &Call, flags: u64, signal_mask: Option<u64>) -> CallResult<i32> {
        let fd = self.run_syscall(call, S::eventfd2, &[0, flags])? as i32;
        let file = EventFile {
            eventfd_id: self.descriptor(call, fd)?.eventfd_id,
            engine_copy: self.copy_descriptor(call, fd)?,
            signal_mask,
        };
        self.process(call).event_files.insert(fd, file);
        Ok(fd)
    }

    /// Looks up the event file that the caller's descriptor `fd` refers to. Returns the owning process, the owning
    /// descriptor and the file.
    pub(crate) fn find_event_file(&mut self, call: &Call, fd: i32) -> Option<(ProcessId, i32, EventFile)> {
        if let Some(file) = self.process(call).event_files.get(&fd) {
            return Some((call.process, fd, file.clone()));
        }
        let eventfd_id = self.descriptor(call, fd).ok()?.eventfd_id?;
        // Each process has its own owning descriptor for an inherited signalfd, so search the caller first.
        let caller = (&call.process, &self.tasks[call.process]);
        std::iter::once(caller).chain(&self.tasks.processes).find_map(|(&owner_id, process)| {
            let (&fd, file) = process.event_files.iter().find(|(_, file)| file.eventfd_id == Some(eventfd_id))?;
            Some((owner_id, fd, file.clone()))
        })
    }

    /// Moves or drops the event files whose owning descriptors in `process` are being closed.
    pub(crate) fn release_event_files(&mut self, process: ProcessId, is_closed: impl Fn(i32) -> bool) {
        let Some(owner) = self.tasks.processes.get_mut(&process) else { return };
        let node = owner.node;
        let closed_files: Vec<_> = owner.event_files.extract_if(.., |&fd, _| is_closed(fd)).collect();
        let timers: Vec<_> = closed_files.iter().map(|(fd, _)| owner.timers.remove(&(TIMERFD_ID_BASE + fd))).collect();
        for ((_, file), timer) in closed_files.into_iter().zip(timers) {
            let may_inherit = |other: ProcessId| other == process || timer.is_some();
            let mut candidates =
                self.tasks.processes.iter_mut().filter(|(id, other)| other.node == node && may_inherit(**id));
            let new_owner = candidates.find_map(|(&id, other)| {
                let duplicates = find_duplicates(other.pid, file.eventfd_id?);
                Some((duplicates.into_iter().filter(|&fd| id != process || !is_closed(fd)).min()?, other))
            });
            if let Some((fd, new_owner)) = new_owner {
                new_owner.timers.extend(timer.map(|timer| (TIMERFD_ID_BASE + fd, timer)));
                new_owner.event_files.insert(fd, file);
            }
        }
    }

    /// Releases the event files that `execve` has closed.
    pub(crate) fn release_event_files_after_exec(&mut self, process: ProcessId) {
        let pid = self.tasks[process].pid;
        self.release_event_files(process, |fd| read_fdinfo(pid, fd).is_err());
    }
}

/// Lists the descriptors of a process that refer to the eventfd `eventfd_id`.
fn find_duplicates(pid: Pid, eventfd_id: u32) -> Vec<i32> {
    find_descriptors(pid, "anon_inode:[eventfd]")
        .filter(|&fd| read_fdinfo(pid, fd).is_ok_and(|fd_info| fd_info.eventfd_id == Some(eventfd_id)))
        .collect()
}

/// Resets the counter of an eventfd, so that the eventfd is no longer ready.
pub(crate) fn drain_eventfd(eventfd: &Rc<OwnedFd>) -> Result<(), Errno> {
    if is_ready(&[WatchedFd { fd_copy: eventfd.clone(), events: PollFlags::POLLIN }]) {
        nix::unistd::read(eventfd, &mut [0; 8])?;
    }
    Ok(())
}
