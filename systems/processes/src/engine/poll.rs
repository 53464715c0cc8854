//! Handles `poll`, `select` and epoll. The engine polls its copies of the descriptors, and lets the kernel run the call
//! once one is ready.

use std::time::Duration;

use nix::errno::Errno;
use nix::poll::{PollFd, PollFlags, PollTimeout, poll};
use std::os::fd::AsFd;
use syscalls::Sysno as S;

use crate::engine::{Action, Call, CallError, CallResult, Engine, Memory, Thread, ThreadId, Wait, WatchedFd};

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
    pub(crate) fn handle_poll(&mut self, call: &Call) -> CallResult {
        let timeout = read_timeout(call)?;
        let sigmask = read_sigmask(call)?;
        let watched_fds = match call.number {
            S::epoll_wait | S::epoll_pwait | S::epoll_pwait2 => {
                vec![self.watch_fd(call, call.fd(), PollFlags::POLLIN)?]
            }
            S::poll | S::ppoll => self.read_poll_fds(call)?,
            _ => self.read_select_fds(call)?,
        };
        let any_ready = is_ready(&watched_fds) || self.flush_loopback(call)? && is_ready(&watched_fds);
        let thread = self.thread(call.thread);
        if any_ready {
            thread.empty_poll_count = thread.empty_poll_count.min(FREE_EMPTY_POLLS - FREE_POLLS_AFTER_INPUT);
            return self.complete_ready_poll(call, timeout, watched_fds);
        }
        let timeout = if timeout == Some(Duration::ZERO) {
            match charge_empty_poll(thread) {
                Duration::ZERO => return Ok(Action::PassToKernel),
                backoff => Some(backoff),
            }
        } else {
            thread.empty_poll_count = 0;
            timeout
        };
        thread.wait_sigmask = sigmask;
        if sigmask.is_some() && self.process(call).has_pending_signal {
            // The mask may unblock the signal, which then ends the wait at once.
            self.signals.mark_maybe_pending(call.process);
        }
        Ok(Action::Wait(Wait::FdReady(watched_fds), timeout.map(|timeout| self.deadline_after(call, timeout))))
    }

    /// Copies the caller's descriptor `fd`, so that the engine can poll it for `events`.
    pub(crate) fn watch_fd(&mut self, call: &Call, fd: i32, events: PollFlags) -> CallResult<WatchedFd> {
        Ok(WatchedFd { fd_copy: self.copy_descriptor(call, fd)?, events })
    }

    /// Blocks a read or a write until a descriptor is ready, or until the timeout of the call's socket expires.
    pub(crate) fn wait_until_ready(&mut self, call: &Call, watched_fds: Vec<WatchedFd>, is_write: bool) -> Action {
        Action::Wait(Wait::FdReady(watched_fds), self.socket_deadline(call, is_write))
    }

    /// Lets the kernel run a call for which a descriptor is ready. `select` and `pselect6` write back their remaining
    /// timeout, so the engine writes the virtual value and gives the kernel a zero timeout.
    fn complete_ready_poll(
        &mut self,
        call: &Call,
        timeout: Option<Duration>,
        watched_fds: Vec<WatchedFd>,
    ) -> CallResult {
        let updates_timeout = matches!(call.number, S::select | S::pselect6);
        let Some(timeout) = timeout.filter(|_| updates_timeout) else {
            return Ok(if timeout == Some(Duration::ZERO) {
                Action::PassToKernel
            } else {
                self.approve_ready(call, watched_fds)
            });
        };
        let previous_deadline = self.tasks[call.thread].previous_deadline;
        let remaining_timeout =
            previous_deadline.map_or(timeout, |deadline| deadline.saturating_sub(self.time.now()).min(timeout));
        let write_timeout = if call.number == S::select { Memory::write_timeval } else { Memory::write_timespec };
        write_timeout(call.memory(), call.args[4], remaining_timeout)?;
        let zero_timeout_address = self.node(call).clock.write_scratch(&[0; 16]);
        Ok(call.pass_with_args(|args| args[4] = zero_timeout_address))
    }

    fn read_poll_fds(&mut self, call: &Call) -> CallResult<Vec<WatchedFd>> {
        let nfds = usize::try_from(call.args[1]).ok().filter(|&nfds| nfds <= 65536).ok_or(Errno::EINVAL)?;
        let entries = call.memory().read_bytes(call.args[0], nfds * 8)?;
        let mut watched_fds = Vec::new();
        for &[fd @ .., events_low, events_high, _, _] in entries.as_chunks::<8>().0 {
            let fd = i32::from_le_bytes(fd);
            let events = PollFlags::from_bits_retain(i16::from_le_bytes([events_low, events_high]));
            if fd >= 0 {
                match self.copy_descriptor(call, fd) {
                    Ok(fd_copy) => watched_fds.push(WatchedFd { fd_copy, events }),
                    // The kernel reports a closed descriptor at once.
                    Err(CallError::Errno(Errno::EBADF)) => {
                        return Ok(vec![WatchedFd {
                            fd_copy: self.descriptor_channel.always_ready.clone(),
                            events: PollFlags::POLLIN,
                        }]);
                    }
                    Err(error) => return Err(error),
                }
            }
        }
        Ok(watched_fds)
    }

    fn read_select_fds(&mut self, call: &Call) -> CallResult<Vec<WatchedFd>> {
        let nfds = (call.args[0] as usize).min(FD_SETSIZE);
        let set_arguments = [(1, PollFlags::POLLIN), (2, PollFlags::POLLOUT), (3, PollFlags::POLLPRI)];
        let mut events = vec![PollFlags::empty(); nfds];
        for (arg_index, event) in set_arguments.into_iter().filter(|&(arg_index, _)| call.args[arg_index] != 0) {
            let fd_set = call.memory().read_bytes(call.args[arg_index], fd_set_bytes(nfds))?;
            for (_, events) in events.iter_mut().enumerate().filter(|(fd, _)| fd_set[fd / 8] >> (fd % 8) & 1 == 1) {
                *events |= event;
            }
        }
        let requested_events = (0..).zip(events).filter(|(_, events)| !events.is_empty());
        requested_events.map(|(fd, events)| self.watch_fd(call, fd, events)).collect()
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
    let timeout_from_millis = |value: u64| u64::try_from(value as i32).ok().map(Duration::from_millis);
    let timespec_at = |address| if address == 0 { Ok(None) } else { memory.read_timespec(address).map(Some) };
    match call.number {
        S::epoll_wait | S::epoll_pwait => Ok(timeout_from_millis(call.args[3])),
        S::epoll_pwait2 => timespec_at(call.args[3]),
        S::poll => Ok(timeout_from_millis(call.args[2])),
        S::ppoll => timespec_at(call.args[2]),
        S::select if call.args[4] != 0 => memory.read_timeval(call.args[4]).map(Some),
        S::select => Ok(None),
        _ => timespec_at(call.args[4]),
    }
}

/// Counts an empty nonblocking poll, and returns how long the thread must wait for it. The wait grows exponentially
/// once the free polls are used up.
fn charge_empty_poll(thread: &mut Thread) -> Duration {
    thread.empty_poll_count += 1;
    match thread.empty_poll_count.checked_sub(FREE_EMPTY_POLLS + 1) {
        None => Duration::ZERO,
        Some(excess_polls) => MAX_POLL_BACKOFF.min(Duration::from_millis(1 << excess_polls.min(10))),
    }
}

/// The number of descriptors per `poll` call. The kernel limits this to `RLIMIT_NOFILE`, which is 1024 on most
/// machines.
const POLL_BATCH_SIZE: usize = 512;

/// Returns whether any of the descriptors is ready.
pub(crate) fn is_ready(watched_fds: &[WatchedFd]) -> bool {
    if let [watched_fd] = watched_fds {
        let mut poll_fds = [PollFd::new(watched_fd.fd_copy.as_fd(), watched_fd.events)];
        return poll(&mut poll_fds, PollTimeout::ZERO).is_ok_and(|ready_count| ready_count > 0);
    }
    poll_each(&watched_fds.iter().collect::<Vec<_>>()).contains(&true)
}

/// Returns the readiness of each descriptor.
pub(crate) fn poll_each(watched_fds: &[&WatchedFd]) -> Vec<bool> {
    let poll_batch = |batch: &[&WatchedFd]| {
        let mut poll_fds: Vec<PollFd> =
            batch.iter().map(|watched_fd| PollFd::new(watched_fd.fd_copy.as_fd(), watched_fd.events)).collect();
        let any_ready = poll(&mut poll_fds, PollTimeout::ZERO).is_ok_and(|ready_count| ready_count > 0);
        poll_fds.iter().map(|poll_fd| any_ready && poll_fd.any().unwrap_or(true)).collect::<Vec<bool>>()
    };
    watched_fds.chunks(POLL_BATCH_SIZE).flat_map(poll_batch).collect()
}

impl Engine {
    /// Returns the result of a call that timed out waiting for a descriptor.
    pub(crate) fn timeout_result(&mut self, id: ThreadId) -> i64 {
        match self.thread(id).partial_transfer.take() {
            Some(partial) => partial.bytes_transferred as i64,
            None => clear_poll_results(&self.tasks[id]).map_or_else(|error| -(error as i64), |()| 0),
        }
    }
}

/// Clears the output arguments of a poll call that timed out. Returns `EAGAIN` for any other call.
fn clear_poll_results(thread: &Thread) -> Result<(), Errno> {
    let memory = Memory(thread.tid);
    let (number, args) = thread.syscall();
    match number {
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
