//! Emulates `signalfd` with an eventfd. When the engine polls a real signalfd, the kernel reports the engine's own
//! signals instead of the program's.

use nix::errno::Errno;
use nix::unistd::Pid;
use syscalls::Sysno as S;

use crate::engine::arch::CLOCK_PAGE_ADDRESS;
use crate::engine::delivery::SignalStatus;
use crate::engine::event_files::{EventFile, drain_eventfd};
use crate::engine::siginfo::Siginfo;
use crate::engine::{Action, Call, CallResult, Engine, ProcessId};

/// The size of a `signalfd_siginfo`.
const SIGNALFD_SIGINFO_BYTES: usize = 128;

impl Engine {
    pub(crate) fn handle_signalfd(&mut self, call: &Call) -> CallResult {
        let mask = call.memory().read_u64(call.args[1])?;
        let mut fd = call.fd();
        if fd == -1 {
            let flags = if call.number == S::signalfd4 { call.args[3] } else { 0 };
            fd = self.create_event_file(call, flags, Some(mask))?;
        } else {
            self.descriptor(call, fd)?;
            let event_file = self.find_event_file(call, fd).filter(|(.., file)| file.signal_mask.is_some());
            let (process, owner_fd, mut file) = event_file.ok_or(Errno::EINVAL)?;
            file.signal_mask = Some(mask);
            let owner_fd = if process == call.process { owner_fd } else { fd };
            self.process(call).event_files.insert(owner_fd, file);
        }
        self.signals.mark_maybe_pending(call.process);
        Ok(Action::Return(i64::from(fd)))
    }

    /// Makes each signalfd of a process readable if a signal in its mask is pending.
    pub(crate) fn notify_signalfds(&mut self, id: ProcessId) {
        let process = &self.tasks[id];
        for EventFile { engine_copy, signal_mask, .. } in process.event_files.values() {
            if signal_mask.is_some_and(|mask| has_pending_signal(process.pid, mask)) {
                // If the write fails, the descriptor is already readable.
                let _ = nix::unistd::write(engine_copy, &1_u64.to_le_bytes());
                self.nodes[process.node.0].needs_readiness_check = true;
            }
        }
    }

    /// Handles a `read` on a signalfd by dequeuing the next pending signal in `mask`.
    pub(crate) fn read_signalfd(&mut self, call: &Call, mask: u64) -> CallResult {
        let eventfd = self.copy_descriptor(call, call.fd())?;
        if !has_pending_signal(call.tid, mask) {
            // The signal that made the descriptor readable may have been consumed in another way.
            drain_eventfd(&eventfd)?;
            let nonblocking = self.descriptor(call, call.fd())?.nonblocking;
            return if nonblocking { Err(Errno::EAGAIN.into()) } else { self.wait_for_input(call) };
        }
        if (call.args[2] as usize) < SIGNALFD_SIGINFO_BYTES {
            return Err(Errno::EINVAL.into());
        }
        // The scratch memory holds the mask, a zero timeout, and space for the `siginfo_t`.
        let scratch_address = self.node(call).clock.write_scratch(&[&mask.to_le_bytes()[..], &[0; 16 + 128]].concat());
        debug_assert!(scratch_address > CLOCK_PAGE_ADDRESS);
        let signal = self.inject_syscall(
            call,
            S::rt_sigtimedwait,
            &[scratch_address, scratch_address + 24, scratch_address + 8, 8],
        )?;
        if signal <= 0 {
            return Err(Errno::EAGAIN.into());
        }
        let info = self.translate_siginfo(call.process, Siginfo(call.memory().read(scratch_address + 24)?));
        call.memory().write(call.args[1], &info.to_signalfd_siginfo())?;
        if !has_pending_signal(call.tid, mask) {
            drain_eventfd(&eventfd)?;
        }
        Ok(Action::Return(SIGNALFD_SIGINFO_BYTES as i64))
    }
}

/// Returns whether any signal in `mask` is pending for the thread.
pub(crate) fn has_pending_signal(tid: Pid, mask: u64) -> bool {
    SignalStatus::read(tid).is_some_and(|signals| signals.pending_mask() & mask != 0)
}
