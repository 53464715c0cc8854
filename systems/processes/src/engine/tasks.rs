//! What the engine knows of the threads and processes that it runs.

use std::cell::OnceCell;
use std::collections::BTreeMap;
use std::os::fd::OwnedFd;
use std::rc::Rc;
use std::time::Duration;

use nix::libc;
use nix::poll::PollFlags;
use nix::unistd::Pid;

use crate::engine::Engine;
use crate::engine::approval::Approval;
use crate::engine::calls::{Call, CallError};
use crate::engine::descriptors::Descriptors;
use crate::engine::direct::CallSites;
use crate::engine::event_files::EventFile;
use crate::engine::filters::Filters;
use crate::engine::partial::Partial;
use crate::engine::processor::Registers;
use crate::engine::seccomp::PatchedFilter;
use crate::engine::siginfo::Siginfo;
use crate::engine::signals::ChildStateChange;
use crate::engine::spinning::SpinLoop;
use crate::engine::timers::Timer;
use crate::event::End;
use crate::program::NodeId;

/// Threads and processes are numbered in the order of their birth, in the whole cluster and over all lives.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct ThreadId(pub(crate) u64);

/// The number of its first thread.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct ProcessId(pub(crate) u64);

/// A thread, which stands whenever the engine does not run it.
#[derive(Debug)]
pub(crate) struct Thread {
    /// Its real number.
    pub(crate) tid: Pid,
    /// The number that programs see: the same in every run.
    pub(crate) virtual_tid: i32,
    pub(crate) process: ProcessId,
    pub(crate) node: NodeId,
    pub(crate) wait: Option<Wait>,
    /// When the wait is over at the latest.
    pub(crate) deadline: Option<Duration>,
    /// The point on the wall clock until which it waits, if its call names one.
    pub(crate) wall_deadline: Option<Duration>,
    /// That of the wait that it was woken from to look again.
    pub(crate) previous_deadline: Option<Duration>,
    /// Its registers when it last called the system.
    pub(crate) entry_registers: Registers,
    pub(crate) resume_action: ResumeAction,
    /// What is to be done at the end of the system call that it is in.
    pub(crate) exit_action: Option<ExitAction>,
    /// Why the kernel may execute the call at which the thread is stopped. Cleared when the thread is resumed.
    pub(crate) approval: Option<Approval>,
    /// A signal arrived while the thread was runnable. If the thread starts to wait instead of running, the signal must end that wait.
    pub(crate) has_signal: bool,
    /// The kernel executes a call that the watchdog's signal could cut short, so the watchdog waits for the end of the call.
    pub(crate) in_long_call: bool,
    /// The signal that it gets when it runs on.
    pub(crate) resume_signal: i32,
    /// The signals that are blocked while it waits, if its call says so.
    pub(crate) wait_sigmask: Option<u64>,
    /// The signals that `sigtimedwait` waits for.
    pub(crate) awaited_signals: u64,
    /// What the kernel is given when the signal comes that interrupted its call.
    pub(crate) restart_code: Option<i64>,
    /// It has waited for a sync, which is over.
    pub(crate) sync_completed: bool,
    /// The progress of a blocking transfer that takes several steps.
    pub(crate) partial_transfer: Option<Partial>,
    /// The filter of system calls that it is setting.
    pub(crate) pending_filter: Option<PatchedFilter>,
    /// Where it waits by spinning.
    pub(crate) spin: Option<SpinLoop>,
    /// The addresses and contents of the memory that could end its endless loop, while it makes way.
    pub(crate) spin_inputs: Vec<(u64, Vec<u8>)>,
    /// How often in a row the engine looked at it since it was silent.
    pub(crate) spin_inspections: u32,
    /// How often it made way in a loop.
    pub(crate) yield_count: usize,
    /// How many breakpoints are set for it.
    pub(crate) breakpoint_count: usize,
    /// The number of the child that the kernel is to tell it of.
    pub(crate) reaping_pid: i32,
    /// How often in a row it looked for input without waiting and found none.
    pub(crate) empty_polls: u32,
    /// The processor time that it has used.
    pub(crate) cpu_time: Duration,
}

/// How a thread goes on from where it stands.
#[derive(Clone, Copy, Debug)]
pub(crate) enum ResumeAction {
    /// It runs, through the system call at whose entry it may stand.
    Resume,
    /// The call is not made, and answers this.
    Return(i64),
    /// The engine looks at the call again.
    HandleAgain,
    /// A signal interrupts the call, and this error tells the kernel how it goes on after the handler.
    Interrupted(i64),
}

/// What a thread waits for.
#[derive(Clone, Debug)]
pub(crate) enum Wait {
    /// Its deadline.
    Sleep,
    /// Another thread wakes those who wait at this address.
    Futex { address: u64, shared: bool, bitset: u32, expected_value: u32, wait_order: u64 },
    /// A descriptor is ready. Then the system call is made, which does not block any more.
    Ready(Rc<Vec<WatchedFd>>),
    /// The network says what became of a connection.
    Connection(End),
    /// A child ends.
    Child,
    /// A child that borrowed this process's memory gives it back.
    VforkChild(ProcessId),
    /// A signal.
    Signal,
    /// Its deadline: its node has done enough for one moment.
    Throttled,
    /// Another thread, by spinning: it looks again whenever its node did something, or at its deadline if it has one.
    Spin,
    /// A disk, until its deadline.
    Disk,
    /// Its deadline, and then it makes the same call again.
    Retry,
    /// This holds, whenever its node did something or the network brought something. Then the engine looks at the call again.
    Until(fn(&Engine, ThreadId) -> bool),
}

/// A copy of a descriptor, and what is waited for on it.
#[derive(Clone, Debug)]
pub(crate) struct WatchedFd {
    pub(crate) copy: Rc<OwnedFd>,
    pub(crate) events: PollFlags,
}

/// What the engine does at the end of a system call, before the program sees its result.
#[derive(Clone, Debug)]
pub(crate) enum ExitAction {
    /// Its arguments were changed.
    Restore,
    /// It accepted a connection on the listener with this inode.
    Accept { listener: u64, addrlen: u32 },
    /// It made a thread or a process, whose number goes to these addresses.
    Clone { is_thread: bool, parent_tid_ptr: u64, child_tid_ptr: u64, child: Option<i32> },
    /// It sent a signal to this process.
    Signalled(ProcessId),
    /// It opened a file of this inode to read it, which the engine has made.
    OpenGenerated { inode: u64 },
    /// This descriptor was made non-blocking for the call.
    Blocking { copy: Rc<OwnedFd> },
    /// It described a file.
    Stat { address: u64 },
    /// It tried to get a lock without waiting.
    Lock,
    /// This sees to its result, and says what the program gets.
    Callback(ExitCallback),
}

/// What sees to the result of a system call, and says what the program gets.
pub(crate) type ExitCallback = fn(&mut Engine, &Call, i64) -> Result<i64, CallError>;

#[derive(Debug)]
#[expect(clippy::struct_excessive_bools, reason = "the flags are independent")]
pub(crate) struct Process {
    pub(crate) pid: Pid,
    pub(crate) virtual_pid: i32,
    pub(crate) node: NodeId,
    pub(crate) parent: Option<ProcessId>,
    /// Its process group and its session, each by the number of the process that began it.
    pub(crate) group: i32,
    pub(crate) session: i32,
    /// When it began, by the time since the cluster did.
    pub(crate) start_time: Duration,
    /// It is the parent of those that its descendants leave behind: `PR_SET_CHILD_SUBREAPER`.
    pub(crate) is_subreaper: bool,
    pub(crate) hardening: Hardening,
    pub(crate) filters: Filters,
    /// A signal has stopped it.
    pub(crate) stopped: bool,
    /// A signal was pending when the engine last looked for threads to take it.
    pub(crate) has_pending_signal: bool,
    /// It gets no signal when a child is stopped or goes on: `SA_NOCLDSTOP`.
    pub(crate) ignores_child_stops: bool,
    /// What its parent was not told yet, while it lives.
    pub(crate) unreported_state_change: Option<ChildStateChange>,
    /// Its children that have ended and that it did not wait for yet, by their numbers.
    pub(crate) zombie_children: BTreeMap<i32, Zombie>,
    /// What comes with the signals that the engine sent it.
    pub(crate) sent_siginfos: Vec<Siginfo>,
    /// What is known of its descriptors; empty for those that it did not use yet.
    pub(crate) descriptors: Descriptors,
    pub(crate) sites: CallSites,
    pub(crate) timers: BTreeMap<i32, Timer>,
    /// Where its threads wait by spinning.
    pub(crate) spin_loops: Vec<SpinLoop>,
    /// The timerfds and signalfds that have their home in this process, by descriptor.
    pub(crate) event_files: BTreeMap<i32, EventFile>,
    /// What the kernel calls its first thread, once somebody has asked.
    pub(crate) name: OnceCell<String>,
    /// The file name of its program.
    pub(crate) program: String,
    /// The processor time that its threads have used.
    pub(crate) cpu_time: Duration,
    /// The same of its children that it has waited for, and of theirs.
    pub(crate) children_cpu_time: Duration,
}

/// How a process locked itself up. Its children are so too.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Hardening {
    /// It asked that nobody reads its memory.
    pub(crate) undumpable: bool,
    /// It gave up privileges for ever.
    pub(crate) no_new_privs: bool,
    /// It has a filter of its own for system calls.
    pub(crate) has_seccomp_filter: bool,
}

/// A process that has ended, until its parent has waited for it.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Zombie {
    pub(crate) pid: Pid,
    pub(crate) group: i32,
    pub(crate) cpu_time: Duration,
}

impl Process {
    /// One that the engine starts, as a script does that leads the group: its own number is free for a session of its own.
    pub(crate) fn new(pid: Pid, virtual_pid: i32, node: NodeId, start_time: Duration, program: String) -> Process {
        Process {
            pid,
            virtual_pid,
            node,
            parent: None,
            group: virtual_pid - 1,
            session: virtual_pid - 1,
            start_time,
            is_subreaper: false,
            hardening: Hardening::default(),
            filters: Filters::new(),
            stopped: false,
            has_pending_signal: false,
            ignores_child_stops: false,
            unreported_state_change: None,
            zombie_children: BTreeMap::new(),
            sent_siginfos: Vec::new(),
            descriptors: Descriptors::default(),
            sites: CallSites::default(),
            timers: BTreeMap::new(),
            spin_loops: Vec::new(),
            event_files: BTreeMap::new(),
            name: OnceCell::new(),
            program,
            cpu_time: Duration::ZERO,
            children_cpu_time: Duration::ZERO,
        }
    }

    /// A child that this one makes.
    pub(crate) fn new_child(&self, id: ProcessId, pid: Pid, virtual_pid: i32, start_time: Duration) -> Process {
        // A signalfd reports the signals of the process that reads it. A timerfd is shared with the parent.
        let signalfds = self.event_files.iter().filter(|(_, file)| file.signals.is_some());
        Process {
            parent: Some(id),
            group: self.group,
            session: self.session,
            hardening: self.hardening,
            filters: self.filters.clone(),
            ignores_child_stops: self.ignores_child_stops,
            event_files: signalfds.map(|(&virtual_pid, file)| (virtual_pid, file.clone())).collect(),
            sites: self.sites.clone(),
            ..Process::new(pid, virtual_pid, self.node, start_time, self.program.clone())
        }
    }
}

impl Thread {
    pub(crate) fn new(tid: Pid, virtual_tid: i32, process: ProcessId, node: NodeId, entry: Registers) -> Thread {
        Thread {
            tid,
            virtual_tid,
            process,
            node,
            wait: None,
            deadline: None,
            wall_deadline: None,
            previous_deadline: None,
            entry_registers: entry,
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
            spin: None,
            spin_inputs: Vec::new(),
            spin_inspections: 0,
            yield_count: 0,
            breakpoint_count: 0,
            reaping_pid: 0,
            empty_polls: 0,
            cpu_time: Duration::ZERO,
        }
    }

    /// It ended alone, and not with its process.
    pub(crate) fn exited_alone(&self) -> bool {
        self.entry_registers.orig_rax == libc::SYS_exit as u64
    }
}
