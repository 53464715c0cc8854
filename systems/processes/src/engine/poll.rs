//! Handles `poll`, `select` and epoll. The engine polls its copies of the descriptors, and lets the kernel run the call
//! once one is ready.

use std::rc::Rc;
use std::time::Duration;

use nix::errno::Errno;
use nix::poll::{PollFd, PollFlags, PollTimeout, poll};
use std::os::fd::AsFd;
use syscalls::Sysno as S;

use crate::engine::Engine;
use crate::engine::calls::{Action, Call, CallError};
use crate::engine::memory::Memory;
use crate::engine::tasks::{ExitAction, Thread, ThreadId, Wait, WatchedFd};

/// The number of consecutive empty nonblocking polls that take no virtual time. Later polls become short waits, because
/// time must advance in a busy loop.
pub(crate) const FREE_EMPTY_POLLS: u32 = 100;

/// The minimum number of free empty polls that a thread has after receiving input.
const FREE_POLLS_AFTER_INPUT: u32 = 8;

/// The maximum wait that replaces an empty nonblocking poll.
const MAX_POLL_BACKOFF: Duration = Duration::from_millis(10);

/// The maximum number of descriptors in a `select` set.
const FD_SETSIZE: usize = 1024;

impl Engine {
    pub(crate) fn handle_poll(&mut self, call: &Call) -> Result<Action, CallError> {
        let timeout = read_timeout(call)?;
        let sigmask = read_sigmask(call)?;
        let watched = match call.number {
            S::epoll_wait | S::epoll_pwait | S::epoll_pwait2 => {
                vec![WatchedFd { copy: self.copy_descriptor(call, call.int_arg(0))?, events: PollFlags::POLLIN }]
            }
            S::poll | S::ppoll => self.watched_by_poll(call)?,
            _ => self.watched_by_select(call)?,
        };
        let ready = is_ready(&watched) || self.flush_loopback(call)? && is_ready(&watched);
        let thread = self.thread(call.thread);
        if ready {
            thread.empty_polls = thread.empty_polls.min(FREE_EMPTY_POLLS - FREE_POLLS_AFTER_INPUT);
            return self.complete_ready_poll(call, timeout, watched);
        }
        let timeout = if timeout == Some(Duration::ZERO) {
            match charge_empty_poll(thread) {
                Duration::ZERO => return Ok(Action::Kernel),
                wait => Some(wait),
            }
        } else {
            thread.empty_polls = 0;
            timeout
        };
        thread.wait_sigmask = sigmask;
        if sigmask.is_some() && self.process(call).has_pending_signal {
            // The mask may unblock the signal, which then ends the wait at once.
            self.signals.mark(call.process);
        }
        Ok(Action::Wait(Wait::Ready(Rc::new(watched)), timeout.map(|timeout| self.deadline(call, timeout))))
    }

    /// Lets the kernel run a call for which a descriptor is ready. `select` and `pselect6` write back their remaining
    /// timeout, so the engine writes the virtual value and gives the kernel a zero timeout.
    fn complete_ready_poll(
        &mut self,
        call: &Call,
        timeout: Option<Duration>,
        watched: Vec<WatchedFd>,
    ) -> Result<Action, CallError> {
        let updates_timeout = matches!(call.number, S::select | S::pselect6);
        let Some(timeout) = timeout.filter(|_| updates_timeout) else {
            return Ok(if timeout == Some(Duration::ZERO) {
                Action::Kernel
            } else {
                self.approve_ready(call, watched)
            });
        };
        let waited_until = self.tasks.threads[&call.thread].previous_deadline;
        let remaining = waited_until.map_or(timeout, |until| until.saturating_sub(self.time.now()).min(timeout));
        let write_timeout = if call.number == S::select { Memory::write_timeval } else { Memory::write_timespec };
        write_timeout(call.memory(), call.args[4], remaining)?;
        let zero_timeout_address = self.node(call).clock.write_scratch(&[0; 16]);
        Ok(Action::KernelThen(call.with_args(|args| args[4] = zero_timeout_address), ExitAction::Restore))
    }

    fn watched_by_poll(&mut self, call: &Call) -> Result<Vec<WatchedFd>, CallError> {
        let nfds = usize::try_from(call.args[1]).ok().filter(|&nfds| nfds <= 65536).ok_or(Errno::EINVAL)?;
        let entries = call.memory().read_bytes(call.args[0], nfds * 8)?;
        let mut watched = Vec::new();
        for entry in entries.chunks_exact(8) {
            let fd = i32::from_le_bytes([entry[0], entry[1], entry[2], entry[3]]);
            let events = PollFlags::from_bits_retain(i16::from_le_bytes([entry[4], entry[5]]));
            if fd >= 0 {
                match self.copy_descriptor(call, fd) {
                    Ok(copy) => watched.push(WatchedFd { copy, events }),
                    // The kernel reports a closed descriptor at once.
                    Err(CallError::Errno(Errno::EBADF)) => {
                        return Ok(vec![WatchedFd {
                            copy: self.descriptor_channel.always_ready(),
                            events: PollFlags::POLLIN,
                        }]);
                    }
                    Err(error) => return Err(error),
                }
            }
        }
        Ok(watched)
    }

    fn watched_by_select(&mut self, call: &Call) -> Result<Vec<WatchedFd>, CallError> {
        let nfds = (call.args[0] as usize).min(FD_SETSIZE);
        let set_arguments = [(1, PollFlags::POLLIN), (2, PollFlags::POLLOUT), (3, PollFlags::POLLPRI)];
        let mut events = vec![PollFlags::empty(); nfds];
        for (argument, event) in set_arguments.into_iter().filter(|&(argument, _)| call.args[argument] != 0) {
            let set = call.memory().read_bytes(call.args[argument], fd_set_bytes(nfds))?;
            for (fd, events) in events.iter_mut().enumerate().filter(|(fd, _)| set[fd / 8] >> (fd % 8) & 1 == 1) {
                let _ = fd;
                *events |= event;
            }
        }
        let mut watched = Vec::new();
        for (fd, events) in events.into_iter().enumerate().filter(|(_, events)| !events.is_empty()) {
            watched.push(WatchedFd { copy: self.copy_descriptor(call, fd as i32)?, events });
        }
        Ok(watched)
    }
}

/// Returns the signal mask that the call applies while it waits, if it has one.
fn read_sigmask(call: &Call) -> Result<Option<u64>, Errno> {
    let address = match call.number {
        S::epoll_pwait | S::epoll_pwait2 => call.args[4],
        S::ppoll => call.args[3],
        // The argument points to a structure that contains the mask's address.
        S::pselect6 if call.args[5] != 0 => call.memory().read_u64(call.args[5])?,
        _ => 0,
    };
    if address == 0 { Ok(None) } else { call.memory().read_u64(address).map(Some) }
}

fn fd_set_bytes(nfds: usize) -> usize {
    nfds.div_ceil(64) * 8
}

/// Returns the call's timeout. `None` means that the call waits forever.
fn read_timeout(call: &Call) -> Result<Option<Duration>, Errno> {
    let memory = call.memory();
    let milliseconds = |value: u64| u64::try_from(value as i32).ok().map(Duration::from_millis);
    let timespec_at = |address| if address == 0 { Ok(None) } else { memory.read_timespec(address).map(Some) };
    match call.number {
        S::epoll_wait | S::epoll_pwait => Ok(milliseconds(call.args[3])),
        S::epoll_pwait2 => timespec_at(call.args[3]),
        S::poll => Ok(milliseconds(call.args[2])),
        S::ppoll => timespec_at(call.args[2]),
        S::select if call.args[4] != 0 => memory.read_timeval(call.args[4]).map(Some),
        S::select => Ok(None),
        _ => timespec_at(call.args[4]),
    }
}

/// Counts an empty nonblocking poll, and returns how long the thread must wait for it. The wait grows exponentially
/// once the free polls are used up.
fn charge_empty_poll(thread: &mut Thread) -> Duration {
    thread.empty_polls += 1;
    match thread.empty_polls.checked_sub(FREE_EMPTY_POLLS + 1) {
        None => Duration::ZERO,
        Some(excess_polls) => MAX_POLL_BACKOFF.min(Duration::from_millis(1 << excess_polls.min(10))),
    }
}

/// The number of descriptors per `poll` call. The kernel limits this to `RLIMIT_NOFILE`, which is 1024 on most
/// machines.
const POLL_BATCH_SIZE: usize = 512;

/// Returns whether any of the descriptors is ready.
pub(crate) fn is_ready(watched: &[WatchedFd]) -> bool {
    if let [single] = watched {
        let mut polled = [PollFd::new(single.copy.as_fd(), single.events)];
        return poll(&mut polled, PollTimeout::ZERO).is_ok_and(|ready| ready > 0);
    }
    poll_each(&watched.iter().collect::<Vec<_>>()).contains(&true)
}

/// Returns the readiness of each descriptor.
pub(crate) fn poll_each(watched: &[&WatchedFd]) -> Vec<bool> {
    let ready = |batch: &[&WatchedFd]| {
        let mut polled: Vec<PollFd> =
            batch.iter().map(|watched| PollFd::new(watched.copy.as_fd(), watched.events)).collect();
        let any_ready = poll(&mut polled, PollTimeout::ZERO).is_ok_and(|ready| ready > 0);
        polled.iter().map(|polled| any_ready && polled.any().unwrap_or(true)).collect::<Vec<bool>>()
    };
    watched.chunks(POLL_BATCH_SIZE).flat_map(ready).collect()
}

impl Engine {
    /// Returns the result of a call that timed out waiting for a descriptor.
    pub(crate) fn timeout_result(&mut self, id: ThreadId) -> i64 {
        match self.thread(id).partial_transfer.take() {
            Some(partial) => partial.done as i64,
            None => clear_poll_results(&self.tasks.threads[&id]).map_or_else(|error| -(error as i64), |()| 0),
        }
    }
}

/// Clears the output arguments of a poll call that timed out. Returns `EAGAIN` for any other call.
fn clear_poll_results(thread: &Thread) -> Result<(), Errno> {
    let memory = Memory(thread.tid);
    let (number, args) = crate::engine::processor::decode_syscall(&thread.entry_registers);
    match S::new(number as usize) {
        Some(S::poll | S::ppoll) => (0..args[1]).try_for_each(|entry| memory.write(args[0] + entry * 8 + 6, &[0, 0])),
        Some(S::select | S::pselect6) => {
            let empty_set = vec![0; fd_set_bytes((args[0] as usize).min(FD_SETSIZE))];
            if args[4] != 0 {
                memory.write(args[4], &[0; 16])?;
            }
            args[1..4].iter().filter(|&&set| set != 0).try_for_each(|&set| memory.write(set, &empty_set))
        }
        Some(S::epoll_wait | S::epoll_pwait | S::epoll_pwait2) => Ok(()),
        // This is a socket call whose timeout has expired.
        _ => Err(Errno::EAGAIN),
    }
}
