//! `signalfd`: an event descriptor stands for it, since the kernel tells the engine of its own signals only, not of the program's.

use nix::errno::Errno;
use nix::unistd::Pid;
use syscalls::Sysno as S;

use crate::engine::Engine;
use crate::engine::calls::{Action, Call, Fault};
use crate::engine::delivery::Signals;
use crate::engine::event_files::{EventFile, drain};
use crate::engine::processor::PAGE;
use crate::engine::siginfo::Siginfo;
use crate::engine::tasks::ProcessId;

/// The size of a `signalfd_siginfo`.
const INFORMATION: usize = 128;

impl Engine {
    pub(crate) fn signal_descriptor(&mut self, call: &Call) -> Result<Action, Fault> {
        let mask = call.memory().word(call.args[1])?;
        let mut number = call.int(0);
        if number == -1 {
            let flags = if call.number == S::signalfd4 { call.args[3] } else { 0 };
            number = self.create_event_file(call, flags, Some(mask))?;
        } else {
            self.descriptor(call, number)?;
            let found = self.find_event_file(call, number).filter(|(.., file)| file.signals.is_some());
            let (process, home, mut file) = found.ok_or(Errno::EINVAL)?;
            file.signals = Some(mask);
            let home = if process == call.process { home } else { number };
            self.process(call).event_files.insert(home, file);
        }
        self.signals.mark(call.process);
        Ok(Action::Answer(i64::from(number)))
    }

    /// Makes the descriptors of a process ready whose signals are pending.
    pub(crate) fn ring_signal_descriptors(&mut self, id: ProcessId) {
        let process = &self.tasks.processes[&id];
        for EventFile { copy, signals, .. } in process.event_files.values() {
            if signals.is_some_and(|mask| pending_in(process.pid, mask)) {
                // It is ready already when this fails.
                let _ = nix::unistd::write(copy, &1_u64.to_le_bytes());
                self.nodes[process.node.0].may_be_ready = true;
            }
        }
    }

    /// Takes the next signal, as a read of the descriptor does.
    pub(crate) fn read_signal(&mut self, call: &Call, mask: u64) -> Result<Action, Fault> {
        let copy = self.copy(call, call.int(0))?;
        if !pending_in(call.tid, mask) {
            // The signal that made the descriptor ready may have been taken in another way.
            drain(&copy)?;
            let nonblocking = self.descriptor(call, call.int(0))?.nonblocking;
            return if nonblocking { Err(Errno::EAGAIN.into()) } else { self.wait_for_input(call) };
        }
        if (call.args[2] as usize) < INFORMATION {
            return Err(Errno::EINVAL.into());
        }
        // the mask, a time-out of zero, and room for what the kernel tells of the signal
        let note = self.node(call).clock.note(&[&mask.to_le_bytes()[..], &[0; 16 + 128]].concat());
        debug_assert!(note > PAGE);
        let signal = self.call_first(call, S::rt_sigtimedwait.id() as u64, [note, note + 24, note + 8, 8, 0, 0])?;
        if signal <= 0 {
            return Err(Errno::EAGAIN.into());
        }
        let info = self.translate(call.process, Siginfo(call.memory().read(note + 24)?));
        call.memory().write(call.args[1], &info.for_descriptor())?;
        if !pending_in(call.tid, mask) {
            drain(&copy)?;
        }
        Ok(Action::Answer(INFORMATION as i64))
    }
}

/// Whether one of these signals waits for the process to take it.
fn pending_in(tid: Pid, mask: u64) -> bool {
    Signals::of(tid).is_some_and(|signals| signals.pending() & mask != 0)
}
