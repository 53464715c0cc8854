//! Builds and translates `siginfo_t` values, so that programs see virtual IDs and no values that vary between runs.

use nix::libc;

use crate::NodeId;
use crate::engine::identity::VIRTUAL_UID;
use crate::engine::seccomp_filters::AUDIT_ARCH_X86_64;
use crate::engine::{Engine, ProcessId};

/// The byte offsets of the fields of a `siginfo_t`. See `sigaction(2)`.
const SIGNO_OFFSET: usize = 0;
const CODE_OFFSET: usize = 8;
const PID_OFFSET: usize = 16;
const UID_OFFSET: usize = 20;
const STATUS_OFFSET: usize = 24;
const CPU_TIMES_OFFSET: usize = 32;
const TIMER_ID_OFFSET: usize = PID_OFFSET;
const OVERRUN_OFFSET: usize = UID_OFFSET;
const VALUE_OFFSET: usize = 24;

/// The raw bytes of a `siginfo_t`.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Siginfo(pub(crate) [u8; 128]);

impl Siginfo {
    fn new(signal: i32, code: i32) -> Siginfo {
        let mut info = Siginfo([0; 128]);
        info.write_i32(SIGNO_OFFSET, signal);
        info.write_i32(CODE_OFFSET, code);
        info
    }

    /// Creates the `SIGCHLD` information for a child's state change. `code` is one of the `CLD_*` constants.
    pub(crate) fn for_child(code: i32, child_pid: i32, status: i32) -> Siginfo {
        let mut info = Siginfo::new(libc::SIGCHLD, code);
        info.set_sender(child_pid);
        info.write_i32(STATUS_OFFSET, status);
        info
    }

    /// Names a program as the origin of the signal.
    fn set_sender(&mut self, virtual_pid: i32) {
        self.write_i32(PID_OFFSET, virtual_pid);
        self.write_i32(UID_OFFSET, VIRTUAL_UID as i32);
    }

    /// Creates the information for a timer signal. `value` is the value that the timer was created with.
    pub(crate) fn for_timer(signal: i32, timer_id: i32, value: u64) -> Siginfo {
        let mut info = Siginfo::new(signal, libc::SI_TIMER);
        info.write_i32(TIMER_ID_OFFSET, timer_id);
        info.0[VALUE_OFFSET..VALUE_OFFSET + 8].copy_from_slice(&value.to_le_bytes());
        info
    }

    /// Creates the `SIGSYS` information for a system call that the program's own seccomp filter trapped.
    pub(crate) fn for_seccomp_trap(call_address: u64, syscall_number: i32) -> Siginfo {
        const SYS_SECCOMP: i32 = 1;
        let mut info = Siginfo::new(libc::SIGSYS, SYS_SECCOMP);
        info.0[PID_OFFSET..PID_OFFSET + 8].copy_from_slice(&call_address.to_le_bytes());
        info.write_i32(VALUE_OFFSET, syscall_number);
        info.write_i32(VALUE_OFFSET + 4, AUDIT_ARCH_X86_64 as i32);
        info
    }

    fn read_i32(&self, offset: usize) -> i32 {
        i32::from_le_bytes(self.0[offset..offset + 4].try_into().expect("four bytes"))
    }

    fn write_i32(&mut self, offset: usize, value: i32) {
        self.0[offset..offset + 4].copy_from_slice(&value.to_le_bytes());
    }

    pub(crate) fn signal(&self) -> i32 {
        self.read_i32(SIGNO_OFFSET)
    }

    /// Returns `si_code`, which says where the signal came from.
    pub(crate) fn code(&self) -> i32 {
        self.read_i32(CODE_OFFSET)
    }

    /// Converts the information to a `signalfd_siginfo`.
    pub(crate) fn to_signalfd_siginfo(self) -> [u8; 128] {
        let mut info = [0; 128];
        let mut copy_field = |source_offset: usize, target_offset: usize, length: usize| {
            info[target_offset..target_offset + length].copy_from_slice(&self.0[source_offset..source_offset + length]);
        };
        copy_field(SIGNO_OFFSET, 0, 4);
        copy_field(CODE_OFFSET, 8, 4);
        if self.code() == libc::SI_TIMER {
            copy_field(TIMER_ID_OFFSET, 24, 4);
            copy_field(OVERRUN_OFFSET, 32, 4);
        } else {
            copy_field(PID_OFFSET, 12, 4);
            copy_field(UID_OFFSET, 16, 4);
        }
        if self.signal() == libc::SIGCHLD {
            copy_field(STATUS_OFFSET, 40, 4);
        } else {
            copy_field(VALUE_OFFSET, 44, 4);
            copy_field(VALUE_OFFSET, 48, 8);
        }
        info
    }
}

impl Engine {
    /// Converts the kernel's `siginfo_t` to the version that the receiving process should see.
    pub(crate) fn translate_siginfo(&mut self, receiver: ProcessId, mut info: Siginfo) -> Siginfo {
        let node = self.tasks[receiver].node;
        match info.code() {
            libc::SI_TIMER => {
                let overruns = self.record_timer_signal_delivery(receiver, info.read_i32(TIMER_ID_OFFSET));
                info.write_i32(OVERRUN_OFFSET, overruns);
            }
            libc::CLD_EXITED..=libc::CLD_CONTINUED if info.signal() == libc::SIGCHLD => {
                info.set_sender(self.virtual_pid_for_host_pid(node, info.read_i32(PID_OFFSET)));
                info.0[CPU_TIMES_OFFSET..CPU_TIMES_OFFSET + 16].fill(0);
            }
            libc::SI_USER | libc::SI_TKILL if info.read_i32(PID_OFFSET) == std::process::id() as i32 => {
                // The engine sent this signal on behalf of the kernel.
                let sent_siginfos = &mut self.tasks.process_mut(receiver).sent_siginfos;
                let position = sent_siginfos.iter().position(|sent_info| sent_info.signal() == info.signal());
                return position
                    .map_or(Siginfo::new(info.signal(), libc::SI_KERNEL), |index| sent_siginfos.remove(index));
            }
            // The kernel fills in the sender's host IDs only for these two codes. For all other codes, the sender
            // provides its own virtual IDs.
            libc::SI_USER | libc::SI_TKILL => {
                info.set_sender(self.virtual_pid_for_host_pid(node, info.read_i32(PID_OFFSET)));
            }
            _ => {}
        }
        info
    }

    /// Returns the virtual PID of a live or exited process on a node, or 0 if the host PID is unknown.
    pub(crate) fn virtual_pid_for_host_pid(&self, node: NodeId, host_pid: i32) -> i32 {
        match self.tasks.node_processes(node).find(|process| process.pid.as_raw() == host_pid) {
            Some(process) => process.virtual_pid,
            None => self.nodes[node.0].exited_pids.get(&host_pid).copied().unwrap_or_default(),
        }
    }
}
