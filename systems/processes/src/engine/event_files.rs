//! The lifetime of timerfds and signalfds, which the engine emulates with eventfds.
//!
//! The engine keeps the state of each under one descriptor of one process, its home. Programs can duplicate that
//! descriptor without the engine noticing, so duplicates are recognized by the eventfd's id. When the home is closed,
//! the state moves to a remaining duplicate.

use std::fs;
use std::os::fd::OwnedFd;
use std::rc::Rc;

use nix::errno::Errno;
use nix::poll::PollFlags;
use nix::unistd::Pid;
use syscalls::Sysno as S;

use crate::engine::Engine;
use crate::engine::calls::{Call, CallError};
use crate::engine::descriptors::read_fdinfo;
use crate::engine::poll::is_ready;
use crate::engine::tasks::{ProcessId, WatchedFd};
use crate::engine::timers::TIMERFD_ID_BASE;

/// An eventfd that emulates a timerfd or a signalfd.
#[derive(Clone, Debug)]
pub(crate) struct EventFile {
    /// Kernels before 5.2 have no ids. Duplicates are not recognized there.
    id: Option<u32>,
    /// The engine's descriptor, which also keeps the kernel from reusing the id.
    pub(crate) copy: Rc<OwnedFd>,
    /// The signal mask of a signalfd, or `None` for a timerfd.
    pub(crate) signals: Option<u64>,
}

impl Engine {
    /// Creates an event file in the calling process, and returns its descriptor.
    pub(crate) fn create_event_file(
        &mut self,
        call: &Call,
        flags: u64,
        signals: Option<u64>,
    ) -> Result<i32, CallError> {
        let fd = self.inject_syscall(call, S::eventfd2.id() as u64, [0, flags, 0, 0, 0, 0])? as i32;
        if fd < 0 {
            return Err(Errno::from_raw(-fd).into());
        }
        let file =
            EventFile { id: self.descriptor(call, fd)?.event_id, copy: self.copy_descriptor(call, fd)?, signals };
        self.process(call).event_files.insert(fd, file);
        Ok(fd)
    }

    /// Returns the home of the event file that the caller's descriptor `fd` refers to, and the file.
    pub(crate) fn find_event_file(&mut self, call: &Call, fd: i32) -> Option<(ProcessId, i32, EventFile)> {
        if let Some(file) = self.process(call).event_files.get(&fd) {
            return Some((call.process, fd, file.clone()));
        }
        let id = self.descriptor(call, fd).ok()?.event_id?;
        // Each process has its own home for an inherited signalfd.
        let caller = (&call.process, &self.tasks.processes[&call.process]);
        std::iter::once(caller).chain(&self.tasks.processes).find_map(|(&home, process)| {
            let (&fd, file) = process.event_files.iter().find(|(_, file)| file.id == Some(id))?;
            Some((home, fd, file.clone()))
        })
    }

    /// Moves or drops the event files whose home descriptors in `process` are being closed.
    pub(crate) fn release_event_files(&mut self, process: ProcessId, is_closed: impl Fn(i32) -> bool) {
        let Some(owner) = self.tasks.processes.get_mut(&process) else { return };
        let node = owner.node;
        let closed: Vec<_> = owner.event_files.extract_if(.., |&fd, _| is_closed(fd)).collect();
        let timers: Vec<_> = closed.iter().map(|(fd, _)| owner.timers.remove(&(TIMERFD_ID_BASE + fd))).collect();
        for ((_, file), timer) in closed.into_iter().zip(timers) {
            let may_inherit = |other: ProcessId| other == process || timer.is_some();
            let mut candidates =
                self.tasks.processes.iter_mut().filter(|(id, other)| other.node == node && may_inherit(**id));
            let new_home = candidates.find_map(|(&id, other)| {
                let duplicates = find_duplicates(other.pid, file.id?);
                Some((duplicates.into_iter().filter(|&fd| id != process || !is_closed(fd)).min()?, other))
            });
            if let Some((fd, new_home)) = new_home {
                new_home.timers.extend(timer.map(|timer| (TIMERFD_ID_BASE + fd, timer)));
                new_home.event_files.insert(fd, file);
            }
        }
    }

    /// Releases the event files that `execve` has closed.
    pub(crate) fn release_event_files_after_exec(&mut self, process: ProcessId) {
        let pid = self.tasks.processes[&process].pid;
        self.release_event_files(process, |fd| read_fdinfo(pid, fd).is_err());
    }
}

/// Lists the descriptors of a process that refer to the eventfd `id`.
fn find_duplicates(pid: Pid, id: u32) -> Vec<i32> {
    let entries = fs::read_dir(format!("/proc/{pid}/fd")).into_iter().flatten().flatten();
    entries
        .filter(|entry| fs::read_link(entry.path()).is_ok_and(|target| target.as_os_str() == "anon_inode:[eventfd]"))
        .filter_map(|entry| entry.file_name().to_str()?.parse().ok())
        .filter(|&fd| read_fdinfo(pid, fd).is_ok_and(|fd_info| fd_info.event_id == Some(id)))
        .collect()
}

/// Resets the counter of an eventfd, so that the eventfd is no longer ready.
pub(crate) fn drain(copy: &Rc<OwnedFd>) -> Result<(), Errno> {
    if is_ready(&[WatchedFd { copy: copy.clone(), events: PollFlags::POLLIN }]) {
        nix::unistd::read(copy, &mut [0; 8])?;
    }
    Ok(())
}
