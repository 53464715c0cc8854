//! The engine, which runs the programs of a cluster under ptrace in virtual time.
//!
//! [`Engine`] consists of subsystems that own their state. Code that needs several subsystems, such as a system call
//! handler, is a method of `Engine`.
//!
//! | Subsystem | State |
//! |---|---|
//! | [`Timeline`] | Virtual time and the simulated date |
//! | [`Node`] | One machine's clock, file system, disk and random number generator |
//! | [`TaskTable`] | Traced processes and threads |
//! | [`RunQueue`], [`WaitQueues`] | Runnable threads and blocked threads |
//! | [`SignalQueues`] | Signals that still have to be assigned to a thread or sent again |
//! | [`Sockets`] | The network: sockets, connections and loopback traffic |
//! | [`DescriptorChannel`] | The socket on which programs pass file descriptors to the engine |
//! | [`HostFiles`] | The host files that programs have read, and the replacements for host files |
//! | [`Breakpoints`], [`Vdso`] | Patches to the code of programs |
//! | [`EventLog`], [`OutputCounters`] | Unreported events, the run's digest and the output limits |
//! | [`Watchdog`] | The thread that interrupts or kills programs that exceed their limits |
//!
//! | Topic | Modules |
//! |---|---|
//! | Randomized thread scheduling | `interleave`, `breakpoints`, `program_code`, `instructions` |
//! | Scheduling and running a thread's turn | `scheduler`, `turn`, `entry`, `approval` |
//! | Detecting spin loops | `spin_detection`, `endless_loops`, `taint`, `clock_polling` |
//! | System call dispatch | The table in `dispatch`, and one module for each family of calls |
//! | System calls that skip the ptrace stop | `direct_calls` |
//! | Reading, writing and polling descriptors | `transfer`, `partial_transfer`, `poll` |
//! | Clocks, sleeps and timers | `clock`, `time`, `timers`, `event_files` |
//! | Futexes, and robust and priority-inheritance mutexes | `futex`, `robust_futex` |
//! | Random numbers | `random` |
//! | TCP | `sockets`, `connections`, `connect`, `sending`, `reset` |
//! | Files and power loss | `files`, `disk` |
//! | Each node's private file system | `vfs`, `paths` |
//! | Generated system files, such as those in `/proc` | `system_files`, `process_files`, `network_files` |
//! | Standard input and output | `stdio`, `output`, `output_counters`, `terminals` |
//! | Starting programs, and additional commands on a node | `start`, `program_lookup`, `exec`, `console` |
//! | Files that the engine's caller provides or captures | `memory_files`, `captured_file` |
//! | Signals and their delivery | `signals`, `delivery`, `siginfo`, `signalfd` |
//! | Programs that install seccomp filters | `seccomp`, `seccomp_filters` |
//! | Interpreter scripts | `scripts` |
//! | Process IDs, process groups and waiting for children | `identity`, `children` |
//! | Independence of the host's limits, CPU and checkout | `portable` |
//! | Differences from a real deployment that can change a verdict | `gaps` |
//! | Crashes, core dumps and gdb | `debugging` |
//! | System V IPC | `ipc` |
//! | Logging the system calls of a node | `strace` |
//! | Architecture-specific code | `arch` |
//! | All `unsafe` code | `sys` |
//!
//! The modules import the types that most of them share, such as [`Call`] and [`Thread`], from this module.

mod approval;
mod arch;
mod breakpoints;
mod calls;
mod captured_file;
mod children;
mod clock;
mod clock_polling;
mod connect;
mod connections;
mod console;
mod cpu_affinity;
mod debugging;
mod delivery;
mod descriptor_channel;
mod descriptors;
mod direct_calls;
mod disk;
mod dispatch;
mod endless_loops;
mod entry;
mod event_files;
mod event_log;
mod exec;
mod faults;
mod fd_table;
mod files;
mod futex;
mod gaps;
mod host_files;
mod identity;
mod instructions;
mod interleave;
mod ipc;
mod lifecycle;
mod memory;
mod memory_files;
mod network_files;
mod node;
mod output;
mod output_counters;
mod partial_transfer;
mod paths;
mod poll;
mod portable;
mod process_files;
mod program_code;
mod program_lookup;
mod random;
mod reset;
mod robust_futex;
mod run_queue;
mod scheduler;
mod scripts;
mod seccomp;
mod seccomp_filters;
mod sending;
mod siginfo;
mod signal_queues;
mod signalfd;
mod signals;
mod sockets;
mod spin_detection;
mod stable_hash;
mod start;
mod stdio;
mod strace;
mod sys;
mod syscall_counts;
mod system_files;
mod taint;
mod task_table;
mod tasks;
mod terminals;
mod time;
mod timeline;
mod timers;
mod transfer;
mod tsc;
mod turn;
mod vdso;
mod vfs;
mod wait_queues;
mod watchdog;

use std::fs;
use std::marker::PhantomData;
use std::path::{Path, PathBuf};
use std::time::Duration;

use crate::engine::arch::Registers;
use crate::engine::breakpoints::Breakpoints;
use crate::engine::calls::{Action, Call, CallError, CallResult};
use crate::engine::captured_file::CapturedFile;
use crate::engine::clock::Clock;
use crate::engine::clock_polling::ClockPolling;
use crate::engine::connections::Sockets;
use crate::engine::cpu_affinity::CpuPin;
use crate::engine::descriptor_channel::DescriptorChannel;
use crate::engine::descriptors::{Descriptor, DescriptorKind};
use crate::engine::dispatch::Handler;
use crate::engine::event_log::EventLog;
use crate::engine::host_files::HostFiles;
use crate::engine::memory::Memory;
use crate::engine::node::Node;
use crate::engine::output_counters::OutputCounters;
use crate::engine::portable::host_identity::HostIdentities;
use crate::engine::run_queue::RunQueue;
use crate::engine::signal_queues::SignalQueues;
#[cfg(test)]
pub(crate) use crate::engine::sys::stop_thread;
use crate::engine::task_table::TaskTable;
use crate::engine::tasks::{ExitAction, Process, ProcessId, ResumeAction, Thread, ThreadId, Wait, WatchedFd};
use crate::engine::timeline::Timeline;
use crate::engine::vdso::Vdso;
use crate::engine::vfs::FileSystem;
use crate::engine::wait_queues::WaitQueues;
use crate::engine::watchdog::Watchdog;
#[cfg(doc)]
use crate::event::Event;
use crate::{Bounds, Error, Gap, Machine, NodeId};

/// A cluster of real programs that the caller steps through virtual time.
///
/// The caller repeats three steps:
///
/// 1. Call [`run`](Engine::run), which returns when all threads are blocked.
/// 2. Respond to the [events](Event) according to the simulated network.
/// 3. When nothing is left to do, [advance](Engine::advance_to) to [`next_timer`](Engine::next_timer) or to the
///    network's next delivery, whichever is earlier.
///
/// Programs are killed when the engine is dropped or its thread exits.
///
/// The engine must stay on one thread, because ptrace ties each tracee to the thread that attached to it. That thread
/// should have no other child processes while the engine runs.
#[derive(Debug)]
pub struct Engine {
    // The configuration of the run.
    /// The seed from which every random choice is derived.
    seed: u64,
    /// The directory that contains the files of all nodes. The path is canonical, so it can be compared with the
    /// targets of the links in `/proc`.
    dir: PathBuf,
    /// The resource limits. A program that exceeds a limit ends the run.
    pub(crate) limits: Bounds,
    /// Whether direct calls are disabled, so that every system call traps. Tests use this as a baseline.
    pub(crate) direct_calls_disabled: bool,
    /// The system call handlers, indexed by system call number.
    handlers: Vec<Option<Handler>>,
    /// The environment variables that are added to every program.
    variables: Vec<(String, String)>,

    // The subsystems. `Engine::drop` kills every program before any field is dropped, so no program outlives the
    // clock pages, shared memory segments and descriptors that these fields own.
    time: Timeline,
    clock_polling: ClockPolling,
    // Indexed by `NodeId`. Nodes are never removed, so every `NodeId` stays valid.
    pub(crate) nodes: Vec<Node>,
    pub(crate) tasks: TaskTable,
    // Both queues contain only threads that are in `tasks`, and no thread is both runnable and waiting.
    run_queue: RunQueue,
    wait_queues: WaitQueues,
    pub(crate) signals: SignalQueues,
    sockets: Sockets,
    descriptor_channel: DescriptorChannel,
    host_files: HostFiles,
    host_identities: HostIdentities,
    breakpoints: Breakpoints,
    debugging: debugging::Debugging,
    vdso: Vdso,
    events: EventLog,
    gaps: Vec<Gap>,
    output_counters: OutputCounters,
    captured_file: Option<CapturedFile>,
    syscall_logs: strace::SyscallLogs,
    pub(crate) watchdog: Watchdog,
    // Created after `watchdog`, so that the watchdog's thread does not share a CPU with a spinning program.
    _cpu_pin: CpuPin,
    /// Makes the engine `!Send`, because ptrace ties each tracee to one thread.
    _not_send: PhantomData<*const ()>,
}

impl Engine {
    /// Creates a cluster with no nodes that stores its files under `dir`. The same seed always produces the same run.
    pub fn new(seed: u64, dir: &Path, bounds: Bounds) -> Result<Engine, Error> {
        sys::raise_descriptor_limit();
        fs::create_dir_all(dir).map_err(Error::system("creating the cluster's directory"))?;
        Ok(Engine {
            seed,
            dir: dir.canonicalize().map_err(Error::system("creating the cluster's directory"))?,
            limits: bounds,
            direct_calls_disabled: false,
            handlers: dispatch::build_handler_table(),
            variables: Vec::new(),
            time: Timeline::new(),
            clock_polling: ClockPolling::default(),
            nodes: Vec::new(),
            tasks: TaskTable::default(),
            run_queue: RunQueue::default(),
            wait_queues: WaitQueues::default(),
            signals: SignalQueues::default(),
            descriptor_channel: DescriptorChannel::new()?,
            sockets: Sockets::new()?,
            host_files: HostFiles::default(),
            host_identities: HostIdentities::new(),
            breakpoints: Breakpoints::new(),
            debugging: debugging::Debugging::default(),
            vdso: Vdso::default(),
            events: EventLog::default(),
            gaps: Vec::new(),
            output_counters: OutputCounters::default(),
            captured_file: None,
            syscall_logs: strace::SyscallLogs::default(),
            watchdog: Watchdog::new(bounds),
            _cpu_pin: CpuPin::new(),
            _not_send: PhantomData,
        })
    }

    /// Adds a node with no running programs. Its files are stored in a subdirectory named after the machine.
    pub fn add_node(&mut self, machine: Machine) -> Result<NodeId, Error> {
        let node = NodeId(self.nodes.len());
        let dir = self.dir.join(&machine.name);
        let files = FileSystem::new(&self.dir, &machine.name).map_err(Error::system("creating a node's directory"))?;
        let mut rng = random::node_rng(self.seed, node.0, u64::MAX);
        let clock = Clock::new(&mut rng, self.time.start_date)?;
        self.clock_polling.configure(&clock);
        let mut new_node = Node::new(machine, dir, files, clock, rng);
        new_node.disk.inodes.start_date = self.time.start_date;
        self.nodes.push(new_node);
        Ok(node)
    }

    /// Sets the wall-clock time of all nodes at the start of the run, as the time since the Unix epoch. The default is
    /// a day in November 2023.
    ///
    /// Call this before starting any program. Two runs are identical only if they use the same date.
    pub fn set_date(&mut self, since_epoch: Duration) {
        self.time.start_date = since_epoch;
        for node in &mut self.nodes {
            node.clock.set_date(since_epoch);
            node.disk.inodes.start_date = since_epoch;
        }
    }

    /// Returns the virtual time since the start of the run.
    pub fn now(&self) -> Duration {
        self.time.now()
    }

    /// Returns a digest of all [events](Event) so far and their times. Identical runs have the same digest in any
    /// process of the same build.
    pub fn digest(&self) -> u64 {
        self.events.digest()
    }

    /// Returns the directory in which a node's programs start.
    pub fn node_dir(&self, node: NodeId) -> &Path {
        &self.nodes[node.0].dir
    }

    /// Returns whether a node's main program is still running.
    pub fn is_running(&self, node: NodeId) -> bool {
        self.nodes[node.0].main.is_some()
    }

    /// Returns whether any of a node's programs has run since the last call. If none has, the node's log is unchanged
    /// too.
    pub fn take_ran(&mut self, node: NodeId) -> bool {
        std::mem::take(&mut self.nodes[node.0].has_run)
    }

    pub(crate) fn thread(&mut self, id: ThreadId) -> &mut Thread {
        self.tasks.thread_mut(id)
    }

    pub(crate) fn process(&mut self, call: &Call) -> &mut Process {
        self.tasks.process_mut(call.process)
    }

    pub(crate) fn node(&mut self, call: &Call) -> &mut Node {
        &mut self.nodes[call.node.0]
    }

    /// Returns the error for a process that has exceeded a resource limit.
    fn limit_error(&self, process: ProcessId, description: String) -> Error {
        let (node, program) = self.node_and_program_names(process);
        Error::Excess { node, program, excess: description }
    }

    /// Returns an error if a node has exceeded its thread limit.
    fn check_threads(&self, node: NodeId, process: ProcessId) -> Result<(), Error> {
        let max_threads = self.limits.threads;
        if self.tasks.node_threads(node).count() > max_threads {
            return Err(self.limit_error(process, format!("has more than {max_threads} threads")));
        }
        Ok(())
    }

    /// Returns an error if the watchdog has killed a program.
    fn check_watchdog(&self) -> Result<(), Error> {
        match self.watchdog.take_violation() {
            None => Ok(()),
            Some((offender, excess)) => {
                let node = self.nodes[offender.node.0].machine.name.clone();
                Err(Error::Excess { node, program: offender.program, excess })
            }
        }
    }

    /// Returns the error for a program that died during an injected system call.
    fn died_in_call_error(&self) -> CallError {
        match self.check_watchdog() {
            Err(error) => error.into(),
            Ok(()) => nix::errno::Errno::ESRCH.into(),
        }
    }
}

impl Drop for Engine {
    fn drop(&mut self) {
        // If this fails, the remaining programs are killed when this thread exits.
        let _ = self.kill_all(|_| true);
    }
}
