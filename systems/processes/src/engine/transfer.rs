//! Reading and writing: a thread that would wait in the kernel waits here.

use std::os::fd::OwnedFd;
use std::rc::Rc;

use nix::errno::Errno;
use nix::fcntl::{FcntlArg, OFlag, fcntl};
use nix::poll::PollFlags;
use syscalls::Sysno as S;

use crate::engine::Engine;
use crate::engine::calls::{Action, Call, Fault};
use crate::engine::descriptors::{Descriptor, Kind};
use crate::engine::files::news::{tells_of_files, told_of_files};
use crate::engine::memory::Memory;
use crate::engine::poll::is_ready;
use crate::engine::processor::{self, Registers};
use crate::engine::tasks::{After, Wait, Watched};

/// A write to the standard output takes the time of so many reads of the clock, 20 µs: who prints in a loop sees time pass.
const PRINT: u64 = 640;

/// Reads only what is in memory.
const RWF_NOWAIT: u64 = 8;

impl Engine {
    pub(crate) fn handle_transfer(&mut self, call: &Call) -> Result<Action, Fault> {
        if let Some(action) = self.handle_socket_transfer(call)? {
            return Ok(action);
        }
        let action = match call.number {
            S::read | S::readv | S::preadv2 => self.handle_read(call),
            S::write | S::writev | S::pwrite64 | S::pwritev | S::pwritev2 => self.handle_write(call),
            S::copy_file_range | S::sendfile | S::splice | S::tee => self.handle_copy(call),
            _ => self.handle_memory_copy(call),
        }?;
        if matches!(action, Action::Kernel) && self.may_be_cut_short(call) {
            self.thread(call.thread).in_long_call = true;
        }
        Ok(action)
    }

    /// Returns whether the kernel checks for signals in the middle of this call, and the call may take long enough to attract the watchdog.
    fn may_be_cut_short(&mut self, call: &Call) -> bool {
        const LONG_BYTES: u64 = 1 << 20;
        match call.number {
            S::sendfile => call.args[3] >= LONG_BYTES,
            S::copy_file_range | S::splice => call.args[4] >= LONG_BYTES,
            // For example, a read of `/dev/zero`.
            S::read if call.args[2] >= LONG_BYTES => {
                self.descriptor(call, call.int(0)).is_ok_and(|descriptor| descriptor.kind == Kind::Other)
            }
            _ => false,
        }
    }

    fn handle_read(&mut self, call: &Call) -> Result<Action, Fault> {
        if let Some(&mask) = self.process(call).signal_descriptors.get(&call.int(0)) {
            return self.read_signal(call, mask);
        }
        if self.take_cancelled(call) {
            return Err(Errno::ECANCELED.into());
        }
        let Descriptor { kind, nonblocking, .. } = self.descriptor(call, call.int(0))?;
        match kind {
            Kind::Random if call.number == S::read => {
                let count = call.args[2].min(1 << 20) as usize;
                let bytes = crate::engine::random::bytes(&mut self.node(call).random, count);
                call.memory().write(call.args[1], &bytes)?;
                Ok(Action::Answer(count as i64))
            }
            Kind::Random => Err(self.not_repeatable(call, "readv of /dev/urandom")),
            // Whether the real machine has a part of a file in memory is not to be seen.
            Kind::File if call.number == S::preadv2 => {
                let registers = call.with(|args| args[5] &= !RWF_NOWAIT);
                Ok(Action::Then(registers, After::Restore))
            }
            Kind::Other if call.number == S::read && tells_of_files(call, call.int(0)) => {
                let wait = if nonblocking { Action::Kernel } else { self.wait_for_input(call)? };
                Ok(if let Action::Kernel = wait {
                    Action::Then(call.entry, After::Follow(told_of_files))
                } else {
                    wait
                })
            }
            _ if nonblocking => Ok(Action::Kernel),
            _ => self.wait_for_input(call),
        }
    }

    pub(crate) fn wait_for_input(&mut self, call: &Call) -> Result<Action, Fault> {
        let watched = vec![Watched { copy: self.copy(call, call.int(0))?, events: PollFlags::POLLIN }];
        if is_ready(&watched) {
            return Ok(Action::Kernel);
        }
        let inode = self.descriptor(call, call.int(0))?.inode;
        let patience = self.sockets.patience.get(&inode).copied();
        Ok(Action::Wait(Wait::Ready(Rc::new(watched)), patience.map(|patience| self.deadline(call, patience))))
    }

    fn handle_write(&mut self, call: &Call) -> Result<Action, Fault> {
        let Descriptor { kind, nonblocking, inode, .. } = self.descriptor(call, call.int(0))?;
        match kind {
            Kind::Output => self.print(call),
            Kind::File => self.handle_file_write(call, inode),
            _ if nonblocking => Ok(Action::Kernel),
            _ => self.write_when_ready(call),
        }
    }

    /// Lets the kernel write as much as there is room for; [`Engine::wrote`] sees to the rest.
    pub(crate) fn write_when_ready(&mut self, call: &Call) -> Result<Action, Fault> {
        self.write_when_ready_to(call, call.int(0))
    }

    /// The same for a call that writes to this descriptor.
    pub(crate) fn write_when_ready_to(&mut self, call: &Call, number: i32) -> Result<Action, Fault> {
        let copy = self.copy(call, number)?;
        let watched = vec![Watched { copy: copy.clone(), events: PollFlags::POLLOUT }];
        if !is_ready(&watched) {
            return Ok(Action::Wait(Wait::Ready(Rc::new(watched)), None));
        }
        set_nonblocking(&copy, true)?;
        Ok(Action::Then(call.entry, After::Blocking { copy }))
    }

    /// The kernel wrote what there was room for. A program that asked to wait gets its answer when all is written.
    pub(crate) fn wrote(&mut self, call: &Call, copy: &Rc<OwnedFd>, result: i64) -> Result<Registers, Fault> {
        set_nonblocking(copy, false)?;
        let (original, before) = self.thread(call.thread).partial.take().unwrap_or((call.entry, 0));
        let now = match result {
            0.. => Some(result as u64),
            _ if result == -(Errno::EAGAIN as i64) => None,
            _ => return Ok(processor::ended(&original, if before > 0 { before as i64 } else { result })),
        };
        let written = before + now.unwrap_or_default();
        let Some(next) = rest(call, &original, written, now)? else {
            return Ok(processor::ended(&original, written as i64));
        };
        self.thread(call.thread).partial = Some((original, written));
        Ok(processor::again(&next))
    }

    /// Standard output is taken from the program's memory: a pipe that is full would hold the program in the kernel.
    fn print(&mut self, call: &Call) -> Result<Action, Fault> {
        let [_, address, count, ..] = call.args;
        let parts =
            if call.number == S::write { vec![(address, count)] } else { parts(call.memory(), address, count)? };
        let mut bytes = Vec::new();
        for (start, length) in parts {
            bytes.extend(call.memory().bytes(start, length as usize)?);
        }
        let count = bytes.len();
        self.count_written(call, count as u64)?;
        let node = self.node(call);
        node.clock.pass(PRINT);
        node.talk.as_mut().expect("only a node that talks has such a descriptor").printed.extend(bytes);
        Ok(Action::Answer(count as i64))
    }
}

/// The call that goes on where a program's own one has written so many bytes; `None` if that is all. `now` is what the last one wrote, if
/// there was room for any.
fn rest(call: &Call, original: &Registers, written: u64, now: Option<u64>) -> Result<Option<Registers>, Errno> {
    let (number, args) = processor::call(original);
    let [first, address, count, flags, ..] = args;
    let number = S::new(number as usize).unwrap_or(call.number);
    let (parts, flags) = match number {
        S::write | S::sendto => (vec![(address, count)], flags),
        S::writev => (parts(call.memory(), address, count)?, 0),
        S::sendmsg => {
            let [place, number] = [16, 24].map(|field| call.memory().word(address + field));
            (parts(call.memory(), place?, number?)?, count)
        }
        // It tells by itself how far it got in the file, and answers 0 at its end.
        S::sendfile => {
            let is_over = written >= flags || now == Some(0);
            return Ok((!is_over).then(|| call.with(|args| args[3] = flags - written)));
        }
        // These may write less than they were asked for, but not nothing.
        _ => return Ok(now.is_none().then_some(call.entry)),
    };
    if written == 0 && now.is_none() {
        return Ok(Some(*original));
    }
    let mut before = 0;
    for (start, length) in parts {
        if written < before + length {
            let done = written - before;
            let part = [first, start + done, length - done, flags, 0, 0];
            let number = if matches!(number, S::write | S::writev) { S::write } else { S::sendto };
            return Ok(Some(call.as_another(number, |args| *args = part)));
        }
        before += length;
    }
    Ok(None)
}

/// Where the parts are that a call takes its bytes from, and their lengths.
pub(crate) fn parts(memory: Memory, address: u64, count: u64) -> Result<Vec<(u64, u64)>, Errno> {
    let bytes = memory.bytes(address, count.min(1024) as usize * 16)?;
    let word = |bytes: &[u8]| u64::from_le_bytes(bytes.try_into().expect("8 bytes"));
    Ok(bytes.chunks_exact(16).map(|part| (word(&part[..8]), word(&part[8..]))).collect())
}

pub(crate) fn set_nonblocking(copy: &OwnedFd, nonblocking: bool) -> Result<(), Errno> {
    let mut flags = OFlag::from_bits_retain(fcntl(copy, FcntlArg::F_GETFL)?);
    flags.set(OFlag::O_NONBLOCK, nonblocking);
    fcntl(copy, FcntlArg::F_SETFL(flags)).map(drop)
}
