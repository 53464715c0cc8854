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
use crate::engine::calls::{Call, Fault};
use crate::engine::descriptors::Descriptors;
use crate::engine::direct::Sites;
use crate::engine::event_files::EventFile;
use crate::engine::filters::Filters;
use crate::engine::partial::Partial;
use crate::engine::processor::Registers;
use crate::engine::seccomp::Changed;
use crate::engine::siginfo::Siginfo;
use crate::engine::signals::News;
use crate::engine::spinning::Spin;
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
    pub(crate) number: i32,
    pub(crate) process: ProcessId,
    pub(crate) node: NodeId,
    pub(crate) wait: Option<Wait>,
    /// When the wait is over at the latest.
    pub(crate) deadline: Option<Duration>,
    /// The point on the wall clock until which it waits, if its call names one.
    pub(crate) wall: Option<Duration>,
    /// That of the wait that it was woken from to look again.
    pub(crate) waited_until: Option<Duration>,
    /// Its registers when it last called the system.
    pub(crate) entry: Registers,
    pub(crate) next: Next,
    /// What is to be done at the end of the system call that it is in.
    pub(crate) after: Option<After>,
    /// Why the kernel may execute the call at which the thread is stopped. Cleared when the thread is resumed.
    pub(crate) approval: Option<Approval>,
    /// A signal arrived while the thread was runnable. If the thread starts to wait instead of running, the signal must end that wait.
    pub(crate) has_signal: bool,
    /// The kernel executes a call that the watchdog's signal could cut short, so the watchdog waits for the end of the call.
    pub(crate) in_long_call: bool,
    /// The signal that it gets when it runs on.
    pub(crate) signal: i32,
    /// The signals that are blocked while it waits, if its call says so.
    pub(crate) mask: Option<u64>,
    /// The signals that `sigtimedwait` waits for.
    pub(crate) awaited: u64,
    /// What the kernel is given when the signal comes that interrupted its call.
    pub(crate) restart: Option<i64>,
    /// It has waited for a sync, which is over.
    pub(crate) synced: bool,
    /// The progress of a blocking transfer that takes several steps.
    pub(crate) partial: Option<Partial>,
    /// The filter of system calls that it is setting.
    pub(crate) filter: Option<Changed>,
    /// Where it waits by spinning.
    pub(crate) spin: Option<Spin>,
    /// The addresses and contents of the memory that could end its endless loop, while it makes way.
    pub(crate) spin_inputs: Vec<(u64, Vec<u8>)>,
    /// How often in a row the engine looked at it since it was silent.
    pub(crate) looks: u32,
    /// How often it made way in a loop.
    pub(crate) ways: usize,
    /// How many breakpoints are set for it.
    pub(crate) breakpoints: usize,
    /// The number of the child that the kernel is to tell it of.
    pub(crate) reaps: i32,
    /// How often in a row it looked for input without waiting and found none.
    pub(crate) empty_looks: u32,
    /// The processor time that it has used.
    pub(crate) used: Duration,
}

/// How a thread goes on from where it stands.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Next {
    /// It runs, through the system call at whose entry it may stand.
    Resume,
    /// The call is not made, and answers this.
    Answer(i64),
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
    Futex { address: u64, shared: bool, bits: u32, seen: u32, place: u64 },
    /// A descriptor is ready. Then the system call is made, which does not block any more.
    Ready(Rc<Vec<Watched>>),
    /// The network says what became of a connection.
    Connection(End),
    /// A child ends.
    Child,
    /// A child that borrowed this process's memory gives it back.
    Borrower(ProcessId),
    /// A signal.
    Signal,
    /// Its deadline: its node has done enough for one moment.
    HeldBack,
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
pub(crate) struct Watched {
    pub(crate) copy: Rc<OwnedFd>,
    pub(crate) events: PollFlags,
}

/// What the engine does at the end of a system call, before the program sees its result.
#[derive(Clone, Debug)]
pub(crate) enum After {
    /// Its arguments were changed.
    Restore,
    /// It accepted a connection on the listener with this inode.
    Accept { listener: u64, room: u32 },
    /// It made a thread or a process, whose number goes to these addresses.
    Clone { thread: bool, parent_number: u64, child_number: u64, child: Option<i32> },
    /// It sent a signal to this process.
    Signalled(ProcessId),
    /// It opened a file of this inode to read it, which the engine has made.
    MadeUp { inode: u64 },
    /// This descriptor was made non-blocking for the call.
    Blocking { copy: Rc<OwnedFd> },
    /// It described a file.
    About { address: u64 },
    /// It tried to get a lock without waiting.
    Lock,
    /// This sees to its result, and says what the program gets.
    Follow(Follower),
}

/// What sees to the result of a system call, and says what the program gets.
pub(crate) type Follower = fn(&mut Engine, &Call, i64) -> Result<i64, Fault>;

#[derive(Debug)]
#[expect(clippy::struct_excessive_bools, reason = "the flags are independent")]
pub(crate) struct Process {
    pub(crate) pid: Pid,
    pub(crate) number: i32,
    pub(crate) node: NodeId,
    pub(crate) parent: Option<ProcessId>,
    /// Its process group and its session, each by the number of the process that began it.
    pub(crate) group: i32,
    pub(crate) session: i32,
    /// When it began, by the time since the cluster did.
    pub(crate) began: Duration,
    /// It is the parent of those that its descendants leave behind: `PR_SET_CHILD_SUBREAPER`.
    pub(crate) adopts: bool,
    pub(crate) hardening: Hardening,
    pub(crate) filters: Filters,
    /// A signal has stopped it.
    pub(crate) stopped: bool,
    /// A signal was pending when the engine last looked for threads to take it.
    pub(crate) has_pending_signal: bool,
    /// It gets no signal when a child is stopped or goes on: `SA_NOCLDSTOP`.
    pub(crate) ignores_stops: bool,
    /// What its parent was not told yet, while it lives.
    pub(crate) news: Option<News>,
    /// Its children that have ended and that it did not wait for yet, by their numbers.
    pub(crate) ended_children: BTreeMap<i32, EndedChild>,
    /// What comes with the signals that the engine sent it.
    pub(crate) sent: Vec<Siginfo>,
    /// What is known of its descriptors; empty for those that it did not use yet.
    pub(crate) descriptors: Descriptors,
    pub(crate) sites: Sites,
    pub(crate) timers: BTreeMap<i32, Timer>,
    /// Where its threads wait by spinning.
    pub(crate) spins: Vec<Spin>,
    /// The timerfds and signalfds that have their home in this process, by descriptor.
    pub(crate) event_files: BTreeMap<i32, EventFile>,
    /// What the kernel calls its first thread, once somebody has asked.
    pub(crate) name: OnceCell<String>,
    /// The file name of its program.
    pub(crate) program: String,
    /// The processor time that its threads have used.
    pub(crate) used: Duration,
    /// The same of its children that it has waited for, and of theirs.
    pub(crate) used_by_children: Duration,
}

/// How a process locked itself up. Its children are so too.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Hardening {
    /// It asked that nobody reads its memory.
    pub(crate) undumpable: bool,
    /// It gave up privileges for ever.
    pub(crate) unprivileged: bool,
    /// It has a filter of its own for system calls.
    pub(crate) filtered: bool,
}

/// A process that has ended, until its parent has waited for it.
#[derive(Clone, Copy, Debug)]
pub(crate) struct EndedChild {
    pub(crate) pid: Pid,
    pub(crate) group: i32,
    pub(crate) used: Duration,
}

impl Process {
    /// One that the engine starts, as a script does that leads the group: its own number is free for a session of its own.
    pub(crate) fn new(pid: Pid, number: i32, node: NodeId, began: Duration, program: String) -> Process {
        Process {
            pid,
            number,
            node,
            parent: None,
            group: number - 1,
            session: number - 1,
            began,
            adopts: false,
            hardening: Hardening::default(),
            filters: Filters::new(),
            stopped: false,
            has_pending_signal: false,
            ignores_stops: false,
            news: None,
            ended_children: BTreeMap::new(),
            sent: Vec::new(),
            descriptors: Descriptors::default(),
            sites: Sites::default(),
            timers: BTreeMap::new(),
            spins: Vec::new(),
            event_files: BTreeMap::new(),
            name: OnceCell::new(),
            program,
            used: Duration::ZERO,
            used_by_children: Duration::ZERO,
        }
    }

    /// A child that this one makes.
    pub(crate) fn child(&self, id: ProcessId, pid: Pid, number: i32, began: Duration) -> Process {
        // A signalfd reports the signals of the process that reads it. A timerfd is shared with the parent.
        let signalfds = self.event_files.iter().filter(|(_, file)| file.signals.is_some());
        Process {
            parent: Some(id),
            group: self.group,
            session: self.session,
            hardening: self.hardening,
            filters: self.filters.clone(),
            ignores_stops: self.ignores_stops,
            event_files: signalfds.map(|(&number, file)| (number, file.clone())).collect(),
            sites: self.sites.clone(),
            ..Process::new(pid, number, self.node, began, self.program.clone())
        }
    }
}

impl Thread {
    pub(crate) fn new(tid: Pid, number: i32, process: ProcessId, node: NodeId, entry: Registers) -> Thread {
        Thread {
            tid,
            number,
            process,
            node,
            wait: None,
            deadline: None,
            wall: None,
            waited_until: None,
            entry,
            next: Next::Resume,
            after: None,
            approval: None,
            has_signal: false,
            in_long_call: false,
            signal: 0,
            mask: None,
            awaited: 0,
            restart: None,
            partial: None,
            synced: false,
            filter: None,
            spin: None,
            spin_inputs: Vec::new(),
            looks: 0,
            ways: 0,
            breakpoints: 0,
            reaps: 0,
            empty_looks: 0,
            used: Duration::ZERO,
        }
    }

    /// It ended alone, and not with its process.
    pub(crate) fn exited_alone(&self) -> bool {
        self.entry.orig_rax == libc::SYS_exit as u64
    }
}
