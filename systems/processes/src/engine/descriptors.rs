//! A program's descriptors: what they are, and the engine's copies of those on which threads wait.
//!
//! A copy comes by `SCM_RIGHTS`: the thread, which stands at the entry of a system call, is made to send it first. `pidfd_getfd`
//! would be simpler, but Docker's default rules forbid it. No copy outlives the descriptor: else nobody would see a pipe end.

use std::collections::BTreeMap;
use std::fs;
use std::ops::{Deref, DerefMut};
use std::os::fd::OwnedFd;
use std::os::unix::fs::{FileTypeExt, MetadataExt};
use std::rc::Rc;

use nix::errno::Errno;
use nix::fcntl::{FcntlArg, fcntl};
use nix::libc;
use nix::unistd::{Pid, Whence, lseek};

use crate::engine::Engine;
use crate::engine::calls::{Call, Fault};
use crate::engine::processor;
use crate::engine::sys::{self, LINE_FD, Until};
use crate::error::Error;

#[derive(Clone, Debug)]
pub(crate) struct Descriptor {
    pub(crate) kind: Kind,
    pub(crate) inode: u64,
    /// Reading and writing never wait.
    pub(crate) nonblocking: bool,
    /// The kernel's id of an eventfd. All eventfds share one inode.
    pub(crate) event_id: Option<u32>,
    pub(crate) copy: Option<Rc<OwnedFd>>,
    /// How often the program wrote to it, if it is a file.
    pub(crate) writes: u32,
    /// Reading, and writing if it is no file, needs no look of the engine.
    pub(crate) direct: bool,
}

/// A process's descriptors by their numbers, and whether any of them may have changed.
#[derive(Debug, Default)]
pub(crate) struct Descriptors {
    known: BTreeMap<i32, Descriptor>,
    changed: bool,
}

impl Descriptors {
    /// Whether one may have changed since this was last asked.
    pub(crate) fn take_changed(&mut self) -> bool {
        std::mem::take(&mut self.changed)
    }
}

impl Deref for Descriptors {
    type Target = BTreeMap<i32, Descriptor>;

    fn deref(&self) -> &Self::Target {
        &self.known
    }
}

impl DerefMut for Descriptors {
    fn deref_mut(&mut self) -> &mut Self::Target {
        self.changed = true;
        &mut self.known
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Kind {
    /// A file or a folder.
    File,
    /// `/dev/urandom` or `/dev/random`.
    Random,
    Socket,
    Pipe,
    /// The pipe that is the standard output of a program that talks.
    Output,
    /// Anything else: events, epoll, `/dev/null`.
    Other,
}

impl Engine {
    /// What the descriptor is.
    pub(crate) fn descriptor(&mut self, call: &Call, number: i32) -> Result<Descriptor, Errno> {
        if let Some(known) = self.process(call).descriptors.get(&number) {
            return Ok(known.clone());
        }
        let found = fs::metadata(format!("/proc/{}/fd/{number}", call.tid)).map_err(|_| Errno::EBADF)?;
        let (inode, device) = (found.ino(), found.rdev());
        let output = self.node(call).talk.as_ref().map(|talk| talk.output_inode);
        let kind = match found.file_type() {
            file if file.is_file() || file.is_dir() => Kind::File,
            file if file.is_socket() => Kind::Socket,
            file if file.is_fifo() && Some(inode) == output => Kind::Output,
            file if file.is_fifo() => Kind::Pipe,
            file if file.is_char_device() && (device == libc::makedev(1, 8) || device == libc::makedev(1, 9)) => {
                Kind::Random
            }
            _ => Kind::Other,
        };
        let waits = matches!(kind, Kind::Socket | Kind::Pipe | Kind::Other);
        let information = waits.then(|| information(call, number, None)).transpose()?;
        let nonblocking = information.as_ref().is_none_or(|information| information.flags & libc::O_NONBLOCK != 0);
        let event_id = information.and_then(|information| information.event_id);
        let descriptor = Descriptor { kind, inode, nonblocking, event_id, copy: None, writes: 0, direct: false };
        self.process(call).descriptors.insert(number, descriptor.clone());
        Ok(descriptor)
    }

    /// The engine's own copy of it.
    pub(crate) fn copy(&mut self, call: &Call, number: i32) -> Result<Rc<OwnedFd>, Fault> {
        if let Some(copy) = self.descriptor(call, number)?.copy {
            return Ok(copy);
        }
        let copy = Rc::new(self.send_copy(call, number)?);
        if let Some(known) = self.process(call).descriptors.get_mut(&number) {
            known.copy = Some(copy.clone());
        }
        Ok(copy)
    }

    /// The copy of a file's descriptor, if there is one or it pays to have one: to ask a copy is faster than to ask `/proc`.
    pub(crate) fn copy_of_file(&mut self, call: &Call, number: i32) -> Result<Option<Rc<OwnedFd>>, Fault> {
        const PAYS: u32 = 8;
        let mut known = self.descriptor(call, number)?;
        if let Some(known) = self.process(call).descriptors.get_mut(&number) {
            known.writes += 1;
        }
        if known.copy.is_none() && known.writes >= PAYS {
            known.copy = Some(self.copy(call, number)?);
        }
        Ok(known.copy)
    }

    fn send_copy(&mut self, call: &Call, number: i32) -> Result<OwnedFd, Fault> {
        // a `msghdr`, its one `iovec`, a byte to send, and the control message with the descriptor
        let note = crate::engine::processor::PAGE + 256;
        let header = [0, 0, note + 56, 1, note + 80, 24, 0];
        let data = [note + 72, 1, 0];
        let control = [20, (libc::SOL_SOCKET as u64) | (libc::SCM_RIGHTS as u64) << 32, number as u64];
        let message: Vec<u8> = header.iter().chain(&data).chain(&control).flat_map(|word| word.to_le_bytes()).collect();
        let address = self.node(call).clock.note(&message);
        debug_assert_eq!(address, note);
        let flags = (libc::MSG_DONTWAIT | libc::MSG_NOSIGNAL) as u64;
        let sent = self.call_first(call, libc::SYS_sendmsg as u64, [LINE_FD as u64, address, flags, 0, 0, 0])?;
        if sent < 0 {
            return Err(Errno::from_raw(-sent as i32).into());
        }
        self.descriptor_channel.receive()?.ok_or_else(|| Errno::EMFILE.into())
    }

    /// Makes the thread, which stands at the entry of a system call, do another one first.
    pub(crate) fn call_first(&mut self, call: &Call, number: u64, arguments: [u64; 6]) -> Result<i64, Fault> {
        let trouble = || Error::system("injecting a system call into a program");
        let set = |registers| nix::sys::ptrace::setregs(call.tid, registers).map_err(trouble());
        set(processor::replaced(&call.entry, number, arguments))?;
        self.run_through(call, Until::CallEnds, sys::Stop::CallEnds)?;
        let result = nix::sys::ptrace::getregs(call.tid).map_err(trouble())?.rax as i64;
        set(processor::again(&call.entry))?;
        self.run_through(call, Until::Stop, sys::Stop::Event(libc::PTRACE_EVENT_SECCOMP))?;
        set(call.entry)?;
        self.send_postponed(call);
        Ok(result)
    }

    fn run_through(&mut self, call: &Call, until: Until, wanted: sys::Stop) -> Result<(), Fault> {
        sys::run(call.tid, until, 0).map_err(Error::system("injecting a system call into a program"))?;
        loop {
            let (_, stop) = sys::wait(Some(call.tid)).map_err(Error::system("waiting for a program"))?;
            match stop {
                stop if stop == wanted => return Ok(()),
                // It is sent again when this is done.
                sys::Stop::Signal(_) => {
                    self.postpone(call);
                    sys::run(call.tid, until, 0).map_err(Error::system("injecting a system call into a program"))?;
                }
                _ => return Err(self.died_in_call(call)),
            }
        }
    }
}

/// What the kernel tells of an open descriptor.
pub(crate) struct Information {
    pub(crate) flags: i32,
    pub(crate) position: u64,
    pub(crate) event_id: Option<u32>,
}

/// What the kernel tells of a descriptor: a copy of it spares the way through `/proc`.
pub(crate) fn information(call: &Call, number: i32, copy: Option<&OwnedFd>) -> Result<Information, Errno> {
    if let Some(copy) = copy {
        let position = lseek(copy, 0, Whence::SeekCur).map_or(0, |position| position as u64);
        return Ok(Information { flags: fcntl(copy, FcntlArg::F_GETFL)?, position, event_id: None });
    }
    read_fdinfo(call.tid, number)
}

/// Reads `/proc/<tid>/fdinfo/<number>`.
pub(crate) fn read_fdinfo(tid: Pid, number: i32) -> Result<Information, Errno> {
    let text = fs::read_to_string(format!("/proc/{tid}/fdinfo/{number}")).map_err(|_| Errno::EBADF)?;
    let field = |name| text.lines().find_map(|line| line.strip_prefix(name)).unwrap_or_default().trim();
    let flags = i32::from_str_radix(field("flags:"), 8).unwrap_or_default();
    Ok(Information {
        flags,
        position: field("pos:").parse().unwrap_or_default(),
        event_id: field("eventfd-id:").parse().ok(),
    })
}
