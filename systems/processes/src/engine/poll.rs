//! `poll`, `select` and epoll: the engine looks at its copies of the descriptors, and makes the call when something is ready.

use std::rc::Rc;
use std::time::Duration;

use nix::errno::Errno;
use nix::poll::{PollFd, PollFlags, PollTimeout, poll};
use std::os::fd::AsFd;
use syscalls::Sysno as S;

use crate::engine::Engine;
use crate::engine::calls::{Action, Call, Fault};
use crate::engine::memory::Memory;
use crate::engine::tasks::{After, Thread, ThreadId, Wait, Watched};

/// So many looks without waiting are free, while each finds nothing; then each is a wait, for time must pass in a busy loop.
pub(crate) const FREE_LOOKS: u32 = 100;

/// Input gives so many free looks back.
const FREE_AFTER_INPUT: u32 = 8;

/// The longest wait that stands for a look without waiting.
const LONGEST_LOOK: Duration = Duration::from_millis(10);

/// `select` takes no more descriptors.
const SET_BITS: usize = 1024;

impl Engine {
    pub(crate) fn handle_poll(&mut self, call: &Call) -> Result<Action, Fault> {
        let timeout = timeout(call)?;
        let mask = mask(call)?;
        let watched = match call.number {
            S::epoll_wait | S::epoll_pwait | S::epoll_pwait2 => {
                vec![Watched { copy: self.copy(call, call.int(0))?, events: PollFlags::POLLIN }]
            }
            S::poll | S::ppoll => self.watched_by_poll(call)?,
            _ => self.watched_by_select(call)?,
        };
        let ready = is_ready(&watched) || self.settle_loopback(call)? && is_ready(&watched);
        let thread = self.thread(call.thread);
        if ready {
            thread.empty_looks = thread.empty_looks.min(FREE_LOOKS - FREE_AFTER_INPUT);
            return self.count_down(call, timeout, watched);
        }
        let timeout = if timeout == Some(Duration::ZERO) {
            match look(thread) {
                Duration::ZERO => return Ok(Action::Kernel),
                wait => Some(wait),
            }
        } else {
            thread.empty_looks = 0;
            timeout
        };
        thread.mask = mask;
        if mask.is_some() && self.process(call).has_pending_signal {
            // The mask may unblock the signal, which then ends the wait at once.
            self.signals.mark(call.process);
        }
        Ok(Action::Wait(Wait::Ready(Rc::new(watched)), timeout.map(|timeout| self.deadline(call, timeout))))
    }

    /// Something is ready. `select` and the call that the C library makes for it say how much is left of their time, which the kernel would
    /// say in real time.
    fn count_down(&mut self, call: &Call, timeout: Option<Duration>, watched: Vec<Watched>) -> Result<Action, Fault> {
        let counts = matches!(call.number, S::select | S::pselect6);
        let Some(timeout) = timeout.filter(|_| counts) else {
            return Ok(if timeout == Some(Duration::ZERO) {
                Action::Kernel
            } else {
                self.approve_ready(call, watched)
            });
        };
        let waited_until = self.tasks.threads[&call.thread].waited_until;
        let left = waited_until.map_or(timeout, |until| until.saturating_sub(self.time.now()).min(timeout));
        let write = if call.number == S::select { Memory::write_timeval } else { Memory::write_timespec };
        write(call.memory(), call.args[4], left)?;
        let at_once = self.node(call).clock.note(&[0; 16]);
        Ok(Action::Then(call.with(|args| args[4] = at_once), After::Restore))
    }

    fn watched_by_poll(&mut self, call: &Call) -> Result<Vec<Watched>, Fault> {
        let count = usize::try_from(call.args[1]).ok().filter(|&count| count <= 65536).ok_or(Errno::EINVAL)?;
        let entries = call.memory().bytes(call.args[0], count * 8)?;
        let mut watched = Vec::new();
        for entry in entries.chunks_exact(8) {
            let number = i32::from_le_bytes([entry[0], entry[1], entry[2], entry[3]]);
            let events = PollFlags::from_bits_retain(i16::from_le_bytes([entry[4], entry[5]]));
            if number >= 0 {
                match self.copy(call, number) {
                    Ok(copy) => watched.push(Watched { copy, events }),
                    // The kernel reports a closed descriptor at once.
                    Err(Fault::Answer(Errno::EBADF)) => {
                        return Ok(vec![Watched {
                            copy: self.descriptor_channel.always_ready(),
                            events: PollFlags::POLLIN,
                        }]);
                    }
                    Err(fault) => return Err(fault),
                }
            }
        }
        Ok(watched)
    }

    fn watched_by_select(&mut self, call: &Call) -> Result<Vec<Watched>, Fault> {
        let count = (call.args[0] as usize).min(SET_BITS);
        let kinds = [(1, PollFlags::POLLIN), (2, PollFlags::POLLOUT), (3, PollFlags::POLLPRI)];
        let mut events = vec![PollFlags::empty(); count];
        for (argument, kind) in kinds.into_iter().filter(|&(argument, _)| call.args[argument] != 0) {
            let set = call.memory().bytes(call.args[argument], set_bytes(count))?;
            for (number, events) in
                events.iter_mut().enumerate().filter(|(number, _)| set[number / 8] >> (number % 8) & 1 == 1)
            {
                let _ = number;
                *events |= kind;
            }
        }
        let mut watched = Vec::new();
        for (number, events) in events.into_iter().enumerate().filter(|(_, events)| !events.is_empty()) {
            watched.push(Watched { copy: self.copy(call, number as i32)?, events });
        }
        Ok(watched)
    }
}

/// The signals that the call blocks while it waits, if it says.
fn mask(call: &Call) -> Result<Option<u64>, Errno> {
    let address = match call.number {
        S::epoll_pwait | S::epoll_pwait2 => call.args[4],
        S::ppoll => call.args[3],
        // the address of an address
        S::pselect6 if call.args[5] != 0 => call.memory().word(call.args[5])?,
        _ => 0,
    };
    if address == 0 { Ok(None) } else { call.memory().word(address).map(Some) }
}

fn set_bytes(count: usize) -> usize {
    count.div_ceil(64) * 8
}

/// How long the call waits: nothing is for ever.
fn timeout(call: &Call) -> Result<Option<Duration>, Errno> {
    let memory = call.memory();
    let milliseconds = |value: u64| u64::try_from(value as i32).ok().map(Duration::from_millis);
    let time = |address| if address == 0 { Ok(None) } else { memory.timespec(address).map(Some) };
    match call.number {
        S::epoll_wait | S::epoll_pwait => Ok(milliseconds(call.args[3])),
        S::epoll_pwait2 => time(call.args[3]),
        S::poll => Ok(milliseconds(call.args[2])),
        S::ppoll => time(call.args[2]),
        S::select if call.args[4] != 0 => memory.timeval(call.args[4]).map(Some),
        S::select => Ok(None),
        _ => time(call.args[4]),
    }
}

/// The wait that stands for a look without waiting.
fn look(thread: &mut Thread) -> Duration {
    thread.empty_looks += 1;
    match thread.empty_looks.checked_sub(FREE_LOOKS + 1) {
        None => Duration::ZERO,
        Some(more) => LONGEST_LOOK.min(Duration::from_millis(1 << more.min(10))),
    }
}

/// The kernel takes as many descriptors at once as this process may have open, which is 1024 on most machines.
const AT_ONCE: usize = 512;

/// Whether one of the descriptors is ready.
pub(crate) fn is_ready(watched: &[Watched]) -> bool {
    if let [one] = watched {
        let mut polled = [PollFd::new(one.copy.as_fd(), one.events)];
        return poll(&mut polled, PollTimeout::ZERO).is_ok_and(|ready| ready > 0);
    }
    are_ready(&watched.iter().collect::<Vec<_>>()).contains(&true)
}

/// Which of the descriptors are ready.
pub(crate) fn are_ready(watched: &[&Watched]) -> Vec<bool> {
    let ready = |some: &[&Watched]| {
        let mut polled: Vec<PollFd> =
            some.iter().map(|watched| PollFd::new(watched.copy.as_fd(), watched.events)).collect();
        let any = poll(&mut polled, PollTimeout::ZERO).is_ok_and(|ready| ready > 0);
        polled.iter().map(|polled| any && polled.any().unwrap_or(true)).collect::<Vec<bool>>()
    };
    watched.chunks(AT_ONCE).flat_map(ready).collect()
}

impl Engine {
    /// What a call answers that waited for a descriptor until its time was over.
    pub(crate) fn nothing_came(&mut self, id: ThreadId) -> i64 {
        match self.thread(id).partial.take() {
            Some(partial) => partial.done as i64,
            None => nothing_found(&self.tasks.threads[&id]).map_or_else(|error| -(error as i64), |()| 0),
        }
    }
}

/// What a call leaves behind that found nothing until its time was over.
fn nothing_found(thread: &Thread) -> Result<(), Errno> {
    let memory = Memory(thread.tid);
    let (number, args) = crate::engine::processor::call(&thread.entry);
    match S::new(number as usize) {
        Some(S::poll | S::ppoll) => (0..args[1]).try_for_each(|entry| memory.write(args[0] + entry * 8 + 6, &[0, 0])),
        Some(S::select | S::pselect6) => {
            let nothing = vec![0; set_bytes((args[0] as usize).min(SET_BITS))];
            if args[4] != 0 {
                memory.write(args[4], &[0; 16])?;
            }
            args[1..4].iter().filter(|&&set| set != 0).try_for_each(|&set| memory.write(set, &nothing))
        }
        Some(S::epoll_wait | S::epoll_pwait | S::epoll_pwait2) => Ok(()),
        // a socket on which reading waits only so long
        _ => Err(Errno::EAGAIN),
    }
}
