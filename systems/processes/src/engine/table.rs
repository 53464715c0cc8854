//! Calls that change a program's table of descriptors, and the end of calls that the engine follows.

use nix::errno::Errno;
use nix::libc;
use syscalls::Sysno as S;

use crate::engine::Engine;
use crate::engine::approval::Approval;
use crate::engine::calls::{Action, Call, Fault};
use crate::engine::descriptors::{Descriptor, Kind, read_fdinfo};
use crate::engine::processor::{self, Registers};
use crate::engine::sys::{FOLDER_FD, LINE_FD};
use crate::engine::tasks::{After, Wait};

impl Engine {
    pub(crate) fn handle_descriptor(&mut self, call: &Call) -> Result<Action, Fault> {
        let [first, second, ..] = call.args;
        match call.number {
            S::close => {
                self.forget_descriptor(call, first as i32)?;
                Ok(Action::Kernel)
            }
            S::close_range => self.close_range(call),
            S::dup2 | S::dup3 => {
                // A call that fails leaves its target open.
                let is_event_file = self.process(call).event_files.contains_key(&call.int(1));
                if call.int(0) != call.int(1) && !(is_event_file && self.descriptor(call, call.int(0)).is_err()) {
                    self.forget_descriptor(call, second as i32)?;
                }
                Ok(Action::Kernel)
            }
            S::fcntl => self.handle_fcntl(call),
            S::flock => {
                // Who waits for a lock tries again now and then.
                if second as i32 & libc::LOCK_NB != 0 {
                    return Ok(Action::Kernel);
                }
                let nonblocking = second | libc::LOCK_NB as u64;
                Ok(Action::Then(call.with(|args| args[1] = nonblocking), After::Lock))
            }
            _ => self.handle_ioctl(call),
        }
    }

    fn forget_descriptor(&mut self, call: &Call, number: i32) -> Result<(), Errno> {
        if (FOLDER_FD..=LINE_FD).contains(&number) {
            return Err(Errno::EBADF);
        }
        self.process(call).descriptors.remove(&number);
        self.release_event_files(call.process, |closed| closed == number);
        self.thread(call.thread).approval = Some(Approval::Closes(number));
        Ok(())
    }

    /// Closes a range of descriptors, or marks them close-on-exec, except for the engine's own.
    fn close_range(&mut self, call: &Call) -> Result<Action, Fault> {
        let [first, last, flags] = [0, 1, 2].map(|argument| call.args[argument] as u32);
        if first > last || flags & !(libc::CLOSE_RANGE_UNSHARE | libc::CLOSE_RANGE_CLOEXEC) != 0 {
            return Err(Errno::EINVAL.into());
        }
        let (below, above) = (last.min(FOLDER_FD as u32 - 1), first.max(LINE_FD as u32 + 1));
        if above <= last {
            let args = [above, last, flags, 0, 0, 0].map(u64::from);
            if let error @ ..0 = self.call_first(call, S::close_range.id() as u64, args)? {
                return Ok(Action::Answer(error));
            }
        }
        if flags & libc::CLOSE_RANGE_CLOEXEC == 0 {
            let is_closed = |number: i32| (first..=last).contains(&(number as u32));
            self.process(call).descriptors.retain(|&number, _| !is_closed(number));
            self.release_event_files(call.process, is_closed);
        }
        if first > below {
            return Ok(Action::Answer(0));
        }
        Ok(Action::Then(call.with(|args| args[1] = u64::from(below)), After::Restore))
    }

    /// Handles a call that sets or clears `O_NONBLOCK`. The flag belongs to the open file, which other descriptors may share.
    fn set_nonblocking(&mut self, call: &Call, on: bool) -> Result<Action, Fault> {
        let Descriptor { kind, inode, event_id, nonblocking, .. } = self.descriptor(call, call.int(0))?;
        if nonblocking == on || matches!(kind, Kind::File | Kind::Random | Kind::Output) {
            return Ok(Action::Kernel);
        }
        let mut related = Vec::new();
        for (&id, process) in self.tasks.processes.iter().filter(|(_, process)| process.node == call.node) {
            let is_related = |known: &Descriptor| (known.kind, known.inode, known.event_id) == (kind, inode, event_id);
            related.extend(process.descriptors.iter().filter(|(_, known)| is_related(known)).map(|(&fd, _)| (id, fd)));
        }
        // A socket has one open file. Other inodes may have several, such as the two ends of a pipe, and then only the kernel knows which
        // descriptors the call affects.
        let asks_kernel = kind != Kind::Socket && related.len() > 1;
        let result = asks_kernel.then(|| self.call_first(call, call.number.id() as u64, call.args)).transpose()?;
        for (id, number) in related {
            let process = self.tasks.processes.get_mut(&id).expect("no process has run since it was listed");
            let tid = if id == call.process { call.tid } else { process.pid };
            let flags = asks_kernel.then(|| read_fdinfo(tid, number).ok()).flatten().map(|found| found.flags);
            let on = flags.map_or(on, |flags| flags & libc::O_NONBLOCK != 0);
            if let Some(known) = process.descriptors.get_mut(&number).filter(|known| known.nonblocking != on) {
                (known.nonblocking, known.direct) = (on, known.direct && on);
            }
        }
        Ok(result.map_or(Action::Kernel, Action::Answer))
    }

    fn handle_fcntl(&mut self, call: &Call) -> Result<Action, Fault> {
        match call.int(1) {
            libc::F_SETFL => self.set_nonblocking(call, call.int(2) & libc::O_NONBLOCK != 0),
            libc::F_SETLKW | F_OFD_SETLKW => {
                let now = if call.int(1) == libc::F_SETLKW { libc::F_SETLK } else { F_OFD_SETLKW - 1 };
                Ok(Action::Then(call.with(|args| args[1] = now as u64), After::Lock))
            }
            libc::F_SETOWN | F_SETOWN_EX | libc::F_GETOWN | F_GETOWN_EX => self.handle_owner(call),
            _ => Ok(Action::Kernel),
        }
    }

    /// Who gets a signal when there is input. A group of processes is its caller alone.
    fn handle_owner(&mut self, call: &Call) -> Result<Action, Fault> {
        let (command, memory) = (call.int(1), call.memory());
        if matches!(command, libc::F_GETOWN | F_GETOWN_EX) {
            return Ok(Action::Then(call.entry, After::Follow(told_owner)));
        }
        let number = if command == F_SETOWN_EX { memory.half(call.args[2] + 4)? as i32 } else { call.int(2) };
        let owner = if number > 0 { self.tasks.find_process(call.node, number)? } else { call.process };
        self.signals.add_io_owner(owner);
        let pid = self.tasks.processes[&owner].pid.as_raw() as u64;
        let named = call.with(|args| (args[1], args[2]) = (libc::F_SETOWN as u64, pid));
        Ok(Action::Then(named, After::Restore))
    }

    fn handle_ioctl(&mut self, call: &Call) -> Result<Action, Fault> {
        let request = call.args[1] as u32;
        match u64::from(request) {
            libc::FIONBIO => self.set_nonblocking(call, call.memory().half(call.args[2])? != 0),
            libc::FIOASYNC
            | libc::FIOCLEX
            | libc::FIONCLEX
            | libc::FIONREAD
            | libc::TCGETS
            | libc::TIOCGWINSZ
            | libc::TIOCGPGRP
            | TCGETS2 => Ok(Action::Kernel),
            request => {
                if let Some(action) = self.handle_terminal(call, request)? {
                    return Ok(action);
                }
                self.descriptor(call, call.int(0))?;
                self.ask_interface(call)?.ok_or(Errno::ENOTTY.into())
            }
        }
    }

    /// What the program sees at the end of a call that the engine follows.
    pub(crate) fn follow(&mut self, call: &Call, after: After, result: i64) -> Result<Registers, Fault> {
        let result = match after {
            After::Clone { child, .. } => child.map_or(result, i64::from),
            After::Signalled(process) => {
                if result == 0 {
                    self.signal_sent(process)?;
                }
                result
            }
            After::Blocking { copy } => return self.wrote(call, &copy, result),
            After::Accept { listener, room } => self.accepted(call, listener, room, result)?,
            After::MadeUp { inode } => {
                if let Ok(number @ 0..) = i32::try_from(result) {
                    let known = Descriptor {
                        kind: Kind::File,
                        inode,
                        nonblocking: true,
                        event_id: None,
                        copy: None,
                        writes: 0,
                        direct: true,
                    };
                    self.process(call).descriptors.insert(number, known);
                }
                result
            }
            After::About { address } => self.after_stat(call, address, result)?,
            After::Follow(follower) => follower(self, call, result)?,
            After::Lock if result == -(Errno::EAGAIN as i64) || result == -(Errno::EACCES as i64) => {
                let soon = self.next_try(call);
                self.hold(call.thread, Wait::Retry, Some(soon));
                return Ok(processor::again(&call.entry));
            }
            After::Restore | After::Lock => result,
        };
        Ok(processor::ended(&call.entry, result))
    }
}

/// The program gets the number that it knows.
fn told_owner(engine: &mut Engine, call: &Call, result: i64) -> Result<i64, Fault> {
    if call.int(1) == libc::F_GETOWN {
        return Ok(i64::from(engine.number_of(call.node, result as i32)));
    }
    if result == 0 {
        let place = call.args[2] + 4;
        let number = engine.number_of(call.node, call.memory().half(place)? as i32);
        call.memory().write(place, &number.to_le_bytes())?;
    }
    Ok(result)
}

const F_SETOWN_EX: i32 = 15;
const F_GETOWN_EX: i32 = 16;
const F_OFD_SETLKW: i32 = 38;
const TCGETS2: u64 = 0x802c_542a;
