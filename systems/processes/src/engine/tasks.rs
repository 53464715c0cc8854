//! The engine's state for each traced thread and process.

use std::cell::OnceCell;
use std::collections::BTreeMap;
use std::os::fd::OwnedFd;
use std::rc::Rc;
use std::time::Duration;

use nix::libc;
use nix::poll::PollFlags;
use nix::unistd::Pid;
use syscalls::Sysno as S;

use crate::engine::approval::SyscallApproval;
use crate::engine::descriptors::Descriptors;
use crate::engine::direct_calls::CallSites;
use crate::engine::event_files::EventFile;
use crate::engine::partial_transfer::PartialTransfer;
use crate::engine::portable::limits::VirtualLimits;
use crate::engine::seccomp::PatchedFilter;
use crate::engine::seccomp_filters::SeccompFilters;
use crate::engine::siginfo::Siginfo;
use crate::engine::signals::ChildStateChange;
use crate::engine::spin_detection::SpinLoop;
use crate::engine::timers::Timer;
use crate::engine::{Call, CallResult, Engine, Registers, arch};
use crate::{End, NodeId};

/// Identifies a thread. IDs are assigned in creation order across the whole cluster, and are not reused after a node
/// restarts.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct ThreadId(pub(crate) u64);

/// Identifies a process. The value is the ID of the process's first thread.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct ProcessId(pub(crate) u64);

/// A traced thread. The thread is stopped whenever the engine is not running it.
#[derive(Debug)]
pub(crate) struct Thread {
    /// The thread ID on the host.
    pub(crate) tid: Pid,
    /// The thread ID that programs see. It is the same in every run.
    pub(crate) virtual_tid: i32,
    pub(crate) process: ProcessId,
    pub(crate) node: NodeId,
    /// The condition that the thread is blocked on, or `None` if the thread is not blocked.
    pub(crate) wait: Option<Wait>,
    /// The time at which the current wait times out.
    pub(crate) deadline: Option<Duration>,
    /// The absolute wall-clock deadline of the current wait, if the system call specified one.
    pub(crate) wall_deadline: Option<Duration>,
    /// The deadline of the previous wait, kept while the thread is woken to retry its call.
    pub(crate) previous_deadline: Option<Duration>,
    /// The registers at the entry of the thread's most recent system call.
    pub(crate) entry_registers: Registers,
    /// Specifies how the thread continues when it next runs.
    pub(crate) resume_action: ResumeAction,
    /// The action to take when the current system call returns.
    pub(crate) exit_action: Option<ExitAction>,
    /// The reason that the kernel may execute the call at which the thread is stopped. It is cleared when the thread
    /// resumes.
    pub(crate) approval: Option<SyscallApproval>,
    /// Whether a signal arrived while the thread was runnable. If the thread starts to wait instead of running, the
    /// signal must end that wait.
    pub(crate) has_signal: bool,
    /// Whether the kernel is executing a call that the watchdog's signal could interrupt. The watchdog waits for such a
    /// call to return.
    pub(crate) in_long_call: bool,
    /// The signal to deliver when the thread resumes, or 0 for none.
    pub(crate) resume_signal: i32,
    /// The temporary signal mask for the current wait, if the system call specified one.
    pub(crate) wait_sigmask: Option<u64>,
    /// The signals that `sigtimedwait` waits for.
    pub(crate) awaited_signals: u64,
    /// The restart code to give to the kernel when the signal that interrupted the system call is delivered.
    pub(crate) restart_code: Option<i64>,
    /// Whether the thread has finished waiting for a disk sync.
    pub(crate) sync_completed: bool,
    /// The progress of a blocking transfer that takes several steps.
    pub(crate) partial_transfer: Option<PartialTransfer>,
    /// The seccomp filter that the thread is installing.
    pub(crate) pending_filter: Option<PatchedFilter>,
    /// The spin loop in which the thread is suspended.
    pub(crate) spin_loop: Option<SpinLoop>,
    /// The addresses and contents of the memory that could end the thread's loop. Recorded while the thread yields.
    pub(crate) spin_inputs: Vec<(u64, Vec<u8>)>,
    /// The number of consecutive times that the engine has inspected the thread for running without a system call.
    pub(crate) spin_inspection_count: u32,
    /// The number of times that the thread has yielded inside a loop.
    pub(crate) yield_count: usize,
    /// The number of hardware breakpoints that are set for the thread.
    pub(crate) breakpoint_count: usize,
    /// The virtual PID of the child that the thread's current `wait` call reports.
    pub(crate) reaping_pid: i32,
    /// The number of consecutive nonblocking polls that found no input.
    pub(crate) empty_poll_count: u32,
    /// The CPU time that the thread has used.
    pub(crate) cpu_time: Duration,
}

/// Specifies how a stopped thread resumes.
#[derive(Clone, Copy, Debug)]
pub(crate) enum ResumeAction {
    /// The thread continues. If it is stopped at the entry of a system call, the kernel executes the call.
    Resume,
    /// The system call is skipped and returns this value.
    Return(i64),
    /// The engine handles the system call again.
    HandleAgain,
    /// A signal interrupts the system call. The error code determines whether the kernel restarts the call after the
    /// handler.
    Interrupted(i64),
}

/// The condition that a blocked thread is waiting for.
#[derive(Debug)]
pub(crate) enum Wait {
    /// Waits for the thread's deadline.
    Sleep,
    /// Waits for another thread to wake the futex at this address.
    Futex { address: u64, is_shared: bool, bitset: u32, expected_value: u32, wait_order: u64 },
    /// Waits for one of these descriptors to become ready. The system call then runs without blocking.
    FdReady(Vec<WatchedFd>),
    /// Waits for the network to report the outcome of a connection attempt.
    Connection(End),
    /// Waits for a child process to exit.
    ChildExit,
    /// Waits for a `vfork` child to release this process's memory.
    VforkChild(ProcessId),
    /// Waits for a signal.
    Signal,
    /// Waits for the thread's deadline, because its node has reached the limit of work for one instant of simulated
    /// time.
    Throttled,
    /// Waits in a spin loop for another thread. The loop is rechecked after any activity on the node, or at the
    /// thread's deadline if it has one.
    Spin,
    /// Waits for a disk operation, which completes at the thread's deadline.
    Disk,
    /// Waits for the thread's deadline, and then repeats the system call.
    Retry,
    /// Waits for this predicate to hold, and then handles the system call again. The predicate is evaluated after any
    /// activity on the node or input from the network.
    Condition(fn(&Engine, ThreadId) -> bool),
}

/// The engine's copy of a descriptor, and the events that a thread is waiting for on it.
#[derive(Clone, Debug)]
pub(crate) struct WatchedFd {
    pub(crate) fd_copy: Rc<OwnedFd>,
    pub(crate) events: PollFlags,
}

/// The action that the engine takes when a system call returns, before the program sees the result.
#[derive(Clone, Debug)]
pub(crate) enum ExitAction {
    /// Restores the arguments that the engine rewrote.
    Restore,
    /// Completes an `accept` on the listener with this inode. `addrlen` is the size of the program's address buffer.
    Accept { listener_inode: u64, addrlen: u32 },
    /// Completes the creation of a thread or process. The child's virtual ID is written to the two addresses.
    Clone { is_thread: bool, parent_tid_ptr: u64, child_tid_ptr: u64, child_virtual_tid: Option<i32> },
    /// Records that the call sent a signal to this process.
    SignalSent(ProcessId),
    /// Registers a descriptor for reading a file that the engine generated, which has this inode.
    OpenGenerated { inode: u64 },
    /// Completes a blocking write, for which this descriptor was temporarily made nonblocking.
    BlockingWrite { fd_copy: Rc<OwnedFd> },
    /// Completes a nonblocking attempt to take a lock, and schedules a retry if the lock is held.
    Lock,
    /// Calls this function, which returns the result that the program sees.
    Callback(ExitCallback),
}

/// A function that post-processes the result of a system call and returns the result that the program sees.
pub(crate) type ExitCallback = fn(&mut Engine, &Call, i64) -> CallResult<i64>;

/// A traced process.
#[derive(Debug)]
#[expect(clippy::struct_excessive_bools, reason = "the flags are independent")]
pub(crate) struct Process {
    /// The process ID on the host.
    pub(crate) pid: Pid,
    /// The process ID that programs see. It is the same in every run.
    pub(crate) virtual_pid: i32,
    pub(crate) node: NodeId,
    pub(crate) parent: Option<ProcessId>,
    /// The number of the additional command that the process belongs to, or `None` for the node's own processes.
    pub(crate) exec_number: Option<u64>,
    /// The virtual PID of the process group leader.
    pub(crate) pgid: i32,
    /// The virtual PID of the session leader.
    pub(crate) session_id: i32,
    /// The start time of the process, measured from the start of the cluster.
    pub(crate) start_time: Duration,
    /// Whether the process adopts its orphaned descendants (`PR_SET_CHILD_SUBREAPER`).
    pub(crate) is_subreaper: bool,
    pub(crate) restrictions: SecurityRestrictions,
    pub(crate) seccomp_filters: SeccompFilters,
    pub(crate) virtual_limits: VirtualLimits,
    /// Whether a signal has stopped the process.
    pub(crate) is_stopped: bool,
    /// Whether a signal was pending when the engine last searched for a thread to deliver it to.
    pub(crate) has_pending_signal: bool,
    /// Whether `SIGCHLD` is suppressed when a child stops or continues (`SA_NOCLDSTOP`).
    pub(crate) ignores_child_stops: bool,
    /// A stop or continue event that has not been reported to the parent yet.
    pub(crate) unreported_state_change: Option<ChildStateChange>,
    /// The children that have exited but have not been reaped, keyed by virtual PID.
    pub(crate) zombie_children: BTreeMap<i32, Zombie>,
    /// The `siginfo_t` of each signal that the engine has sent to the process.
    pub(crate) sent_siginfos: Vec<Siginfo>,
    /// Cached information about the process's descriptors. A descriptor has no entry until it is first used.
    pub(crate) descriptors: Descriptors,
    pub(crate) call_sites: CallSites,
    pub(crate) timers: BTreeMap<i32, Timer>,
    /// The spin loops that have been detected in this process.
    pub(crate) spin_loops: Vec<SpinLoop>,
    /// The timerfds and signalfds that this process owns, keyed by descriptor.
    pub(crate) event_files: BTreeMap<i32, EventFile>,
    /// The kernel's name for the main thread. It is read on first use.
    pub(crate) comm_name: OnceCell<String>,
    /// The file name of the executable.
    pub(crate) program_name: String,
    /// The total CPU time of the process's threads.
    pub(crate) cpu_time: Duration,
    /// The total CPU time of the reaped children and their reaped descendants.
    pub(crate) children_cpu_time: Duration,
}

/// The security restrictions that a process has placed on itself. Children inherit them.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct SecurityRestrictions {
    /// Whether the process has forbidden other processes to read its memory (`PR_SET_DUMPABLE`).
    pub(crate) is_undumpable: bool,
    /// Whether the process has permanently given up gaining privileges (`PR_SET_NO_NEW_PRIVS`).
    pub(crate) no_new_privs: bool,
    /// Whether the process has installed its own seccomp filter.
    pub(crate) has_seccomp_filter: bool,
}

/// A process that has exited and that its parent has not reaped yet.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Zombie {
    pub(crate) pid: Pid,
    pub(crate) pgid: i32,
    pub(crate) cpu_time: Duration,
}

impl Process {
    /// Creates a process that the engine starts directly. The process appears to have been started by a script that
    /// leads its process group, so the process can still call `setsid`.
    pub(crate) fn new(pid: Pid, virtual_pid: i32, node: NodeId, start_time: Duration, program: String) -> Process {
        Process {
            pid,
            virtual_pid,
            node,
            parent: None,
            exec_number: None,
            pgid: virtual_pid - 1,
            session_id: virtual_pid - 1,
            start_time,
            is_subreaper: false,
            restrictions: SecurityRestrictions::default(),
            seccomp_filters: SeccompFilters::new(),
            virtual_limits: VirtualLimits::default(),
            is_stopped: false,
            has_pending_signal: false,
            ignores_child_stops: false,
            unreported_state_change: None,
            zombie_children: BTreeMap::new(),
            sent_siginfos: Vec::new(),
            descriptors: Descriptors::default(),
            call_sites: CallSites::default(),
            timers: BTreeMap::new(),
            spin_loops: Vec::new(),
            event_files: BTreeMap::new(),
            comm_name: OnceCell::new(),
            program_name: program,
            cpu_time: Duration::ZERO,
            children_cpu_time: Duration::ZERO,
        }
    }

    /// Creates the state for a child of this process. `id` is the ID of this process.
    pub(crate) fn new_child(&self, id: ProcessId, pid: Pid, virtual_pid: i32, start_time: Duration) -> Process {
        // A signalfd reports the signals of the process that reads it. A timerfd is shared with the parent.
        let signalfds = self.event_files.iter().filter(|(_, file)| file.signal_mask.is_some());
        Process {
            parent: Some(id),
            exec_number: self.exec_number,
            pgid: self.pgid,
            session_id: self.session_id,
            restrictions: self.restrictions,
            seccomp_filters: self.seccomp_filters.clone(),
            virtual_limits: self.virtual_limits.clone(),
            ignores_child_stops: self.ignores_child_stops,
            event_files: signalfds.map(|(&fd, file)| (fd, file.clone())).collect(),
            call_sites: self.call_sites.clone(),
            ..Process::new(pid, virtual_pid, self.node, start_time, self.program_name.clone())
        }
    }
}

impl Thread {
    pub(crate) fn new(
        tid: Pid,
        virtual_tid: i32,
        process: ProcessId,
        node: NodeId,
        entry_registers: Registers,
    ) -> Thread {
        Thread {
            tid,
            virtual_tid,
            process,
            node,
            wait: None,
            deadline: None,
            wall_deadline: None,
            previous_deadline: None,
            entry_registers,
            resume_action: ResumeAction::Resume,
            exit_action: None,
            approval: None,
            has_signal: false,
            in_long_call: false,
            resume_signal: 0,
            wait_sigmask: None,
            awaited_signals: 0,
            restart_code: None,
            partial_transfer: None,
            sync_completed: false,
            pending_filter: None,
            spin_loop: None,
            spin_inputs: Vec::new(),
            spin_inspection_count: 0,
            yield_count: 0,
            breakpoint_count: 0,
            reaping_pid: 0,
            empty_poll_count: 0,
            cpu_time: Duration::ZERO,
        }
    }

    /// Returns whether only this thread exited (`exit`), rather than its whole process.
    pub(crate) fn exited_alone(&self) -> bool {
        self.entry_registers.orig_rax == libc::SYS_exit as u64
    }

    /// Returns whether the thread is blocked until `child` releases the memory of the thread's process.
    pub(crate) fn awaits_vfork_child(&self, child: ProcessId) -> bool {
        matches!(self.wait, Some(Wait::VforkChild(awaited)) if awaited == child)
    }

    /// Returns the last system call that the thread entered, with its arguments.
    pub(crate) fn syscall(&self) -> (Option<S>, [u64; 6]) {
        let (number, args) = arch::decode_syscall(&self.entry_registers);
        (S::new(number as usize), args)
    }
}
