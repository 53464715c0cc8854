//! The public API of the engine, which is the same on every platform.

use std::collections::BTreeMap;
use std::io;
use std::marker::PhantomData;
use std::net::SocketAddrV4;
use std::path::{Path, PathBuf};
use std::time::Duration;

use crate::{
    Bounds, CapturedWrite, DiskFault, DiskUse, End, Error, Event, ExecId, ExecOutcome, Gap, GapKind, InitialEntry,
    InputFile, Machine, NodeId, Platform, Program, Refusal, Timeouts,
};

#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
type Backend = crate::engine::Engine;

/// Other platforms have no implementation, so no `Engine` can exist there.
#[cfg(not(all(target_os = "linux", target_arch = "x86_64")))]
type Backend = std::convert::Infallible;

/// A cluster of real programs that the caller steps through virtual time.
///
/// Call [`run`](Engine::run) until all threads are blocked, and handle the [events](Event) as the network would. Then
/// [advance](Engine::advance_to) the clock to the [next timer](Engine::next_timer) or the next network delivery, and
/// repeat. The programs are killed when the engine is dropped or its thread exits.
///
/// An engine cannot move to another thread, because ptrace ties a program to the thread that traces it. That thread
/// should have no other child processes while the engine runs.
///
/// The type exists on every platform, but [`Engine::new`] succeeds only on native x86-64 Linux.
#[derive(Debug)]
pub struct Engine {
    backend: Backend,
    /// Keeps the type `!Send` on platforms without a backend too.
    not_send: PhantomData<*const ()>,
}

/// Expands to a block that evaluates `$linux` on x86-64 Linux and `$other` elsewhere. The unused expression is not
/// compiled.
macro_rules! by_platform {
    ($linux:expr, $other:expr) => {{
        #[cfg(all(target_os = "linux", target_arch = "x86_64"))]
        {
            $linux
        }
        #[cfg(not(all(target_os = "linux", target_arch = "x86_64")))]
        {
            $other
        }
    }};
}

/// Declares public methods that call the backend's method of the same name.
macro_rules! forward {
    ($($(#[$doc:meta])* fn $name:ident($this:ty $(, $argument:ident: $kind:ty)*) $(-> $result:ty)?;)*) => {
        $(
            $(#[$doc])*
            #[inline]
            pub fn $name(self: $this $(, $argument: $kind)*) $(-> $result)? {
                by_platform!(self.backend.$name($($argument),*), {
                    $(let _ = $argument;)*
                    match self.backend {}
                })
            }
        )*
    };
}

impl Engine {
    /// Creates an empty cluster that keeps its files under `dir`. The seed determines the run.
    ///
    /// Returns [`Error::WrongSystem`] unless [`Platform::supports_engine`] is true.
    pub fn new(seed: u64, dir: &Path, bounds: Bounds) -> Result<Engine, Error> {
        if !Platform::current().supports_engine() {
            return Err(Error::WrongSystem);
        }
        let backend: Result<Backend, Error> = by_platform!(Backend::new(seed, dir, bounds), {
            let _ = (seed, dir, bounds);
            Err(Error::WrongSystem)
        });
        backend.map(|backend| Engine { backend, not_send: PhantomData })
    }

    /// Returns whether address space randomization can be turned off. Docker's default seccomp profile prevents that,
    /// and runs then differ wherever a program's behavior depends on its addresses.
    pub fn can_disable_aslr() -> bool {
        by_platform!(Backend::can_disable_aslr(), false)
    }

    /// Runs `work` while no engine in this process is running. Use it to spawn a process of your own:
    /// `Engine::between_runs(|| command.output())`. Otherwise the child briefly inherits the descriptors of engines on
    /// other threads, which makes their runs nondeterministic.
    pub fn between_runs<T>(work: impl FnOnce() -> T) -> T {
        netsplit_runtime::platform::between_runs(work)
    }

    /// Runs `work`, which calls [`Engine::run`] repeatedly, and saves CPU time by keeping the thread set up between the
    /// calls. Results do not change. `work` may read clocks, but must not spawn processes except through the engine.
    pub fn with_batched_runs<T>(work: impl FnOnce() -> T) -> T {
        by_platform!(Backend::with_batched_runs(work), work())
    }

    // Nodes and programs.
    forward! {
        /// Returns a description of each limit of the host that is lower than the limit that programs see. Fails if a
        /// limit is too low to start any program.
        fn check_host_limits(&Engine) -> Result<Vec<String>, Error>;
        /// Kills a node's processes, and makes its next program get the ID of its first program. Empties its shared
        /// memory and the directories in `tmpfs`, except for the entries that lead to one of `mount_points`.
        fn reset_container(&mut Engine, node: NodeId, tmpfs: &[PathBuf], mount_points: &[PathBuf]) -> Result<(), Error>;
        /// Adds an idle node. Its directory is named after the machine.
        fn add_node(&mut Engine, machine: Machine) -> Result<NodeId, Error>;
        /// Starts a program in a node's directory. The next [`Engine::run`] returns its first events.
        fn start(&mut Engine, node: NodeId, program: &Program) -> Result<(), Error>;
        /// Makes all nodes resolve each other's names through a DNS server at `127.0.0.11` instead of `/etc/hosts`.
        fn enable_dns_server(&mut Engine);
        /// Adds a host name for a node, which all nodes can resolve. Several nodes can have the same alias.
        fn add_host_alias(&mut Engine, node: NodeId, alias: &str);
        /// Creates an entry at the absolute `path`, with its missing parent directories, in the file system that
        /// `program` will see on a node. The host's files do not change. No program may be running on the node.
        fn create_entry(&mut Engine, node: NodeId, program: &Program, path: &Path, entry: &InitialEntry)
            -> io::Result<()>;
        /// Returns the path at which a node finds `program`, or `None` if the program is not on its `PATH`.
        fn find_program(&mut Engine, node: NodeId, program: &Program) -> Option<PathBuf>;
        /// Returns an archive of the files, directories and symbolic links on a node's disk, or `None` if the files
        /// have more than `max_bytes` in total. Timestamps and hard links are not preserved.
        fn save_disk(&Engine, node: NodeId, max_bytes: u64) -> Result<Option<Vec<u8>>, Error>;
        /// Fills the empty disk of a node from an archive that [`Engine::save_disk`] returned. The files are durable.
        fn restore_disk(&mut Engine, node: NodeId, archive: &[u8]) -> Result<(), Error>;
        /// Runs the programs until all threads are blocked, and returns their events in order.
        fn run(&mut Engine) -> Result<Vec<Event>, Error>;
        /// Returns whether the program that was started on a node is still running.
        fn is_running(&Engine, node: NodeId) -> bool;
        /// Returns whether a node has lost power and not been restarted. Such a node does not respond to packets.
        fn is_off(&Engine, node: NodeId) -> bool;
        /// Returns the working directory in which a node's programs start.
        fn node_dir(&Engine, node: NodeId) -> &Path;
        /// Returns the file that receives a node's standard output and standard error. It exists once a program has
        /// started.
        fn output(&Engine, node: NodeId) -> PathBuf;
        /// Appends to the standard input of a node's program. Does nothing if the program has exited.
        fn write_input(&mut Engine, node: NodeId, bytes: &[u8]);
        /// Closes the standard input of a node's program.
        fn end_input(&mut Engine, node: NodeId);
    }

    // Additional commands and captured files.
    forward! {
        /// Starts an additional program on a node, as `docker exec` does. The command shares the node's files, network,
        /// clock and faults, but has its own output. Its exit does not cause an [`Event::Exited`].
        fn exec(&mut Engine, node: NodeId, program: &Program, input_files: &[InputFile]) -> Result<ExecId, Error>;
        /// Returns whether a command is still running.
        fn is_exec_running(&Engine, id: &ExecId) -> bool;
        /// Returns the outcome of a command, and removes its input files. A command that is still running is killed
        /// with all its processes. The background processes of a command that has exited keep running.
        fn finish_exec(&mut Engine, id: ExecId) -> Result<ExecOutcome, Error>;
        /// Starts an additional program on a node, connected to this process's standard streams. A terminal is in raw
        /// mode until the program has ended. The run is no longer deterministic afterward.
        fn open_console(&mut Engine, node: NodeId, program: &Program) -> Result<(), Error>;
        /// Copies pending input and output of the program that [`Engine::open_console`] started. If there is none,
        /// waits for up to `max_wait` of real time. Call it after each [`Engine::run`] until the program has ended.
        fn relay_console(&mut Engine, node: NodeId, max_wait: Duration) -> Result<crate::ConsoleState, Error>;
        /// Returns the host directories that store the files on a node's disk.
        fn file_layers(&Engine, node: NodeId) -> Vec<crate::FileLayer>;
        /// Sets an environment variable for every program that starts from now on. The value takes precedence over the
        /// program's own value.
        fn set_variable(&mut Engine, name: &str, value: &str);
        /// Captures the writes to the file `file_name` in [`CAPTURE_DIRECTORY`](crate::CAPTURE_DIRECTORY) on all nodes.
        /// The file always looks empty to programs. Call this before starting any program.
        fn capture_file(&mut Engine, file_name: &str);
        /// Returns the writes to the captured file since the last call, in order. Call it after each [`Engine::run`].
        fn take_captured_writes(&mut Engine) -> Vec<CapturedWrite>;
    }

    // Time.
    forward! {
        /// Sets the wall clock time at which the run begins, measured from the Unix epoch. The default is a day in
        /// November 2023. Call it before starting any program. The date is an input to the run, like the seed.
        fn set_date(&mut Engine, since_epoch: Duration);
        /// Makes time pass 32 times faster for programs that read the clock in a loop. Call it before starting any
        /// program. This setting is an input to the run, like the seed.
        fn accelerate_clock_polling(&mut Engine);
        /// Returns the virtual time since the cluster was created.
        fn now(&Engine) -> Duration;
        /// Returns when the earliest thread, timer or alarm is due. Only the network can cause an event before then.
        fn next_timer(&Engine) -> Option<Duration>;
        /// Advances virtual time and wakes the threads that are due. Time never moves backward.
        fn advance_to(&mut Engine, time: Duration);
    }

    // The network.
    forward! {
        /// Sets the idle time before the first keepalive probe, like the kernel setting `net.ipv4.tcp_keepalive_time`.
        /// The default is two hours. Call it before starting any program. It is an input to the run, like the seed.
        fn set_keepalive_time(&mut Engine, seconds: u16);
        /// Opens a connection from `from` to a program that listens on `port`. For a connection between two programs,
        /// pass the address from [`Event::Dials`], so that the engine can pair the two ends and apply backpressure.
        fn dial(&mut Engine, node: NodeId, port: u16, from: SocketAddrV4) -> Result<End, Refusal>;
        /// Completes a program's outgoing connection.
        fn connected(&mut Engine, end: End) -> Result<(), Error>;
        /// Fails a program's outgoing connection. Does nothing if the connection is already established.
        fn refuse(&mut Engine, end: End, reason: Refusal);
        /// Delivers bytes to a program. A closed socket responds with [`Event::Reset`].
        fn deliver(&mut Engine, end: End, bytes: &[u8]);
        /// Returns whether the program's socket accepted the last delivery.
        fn is_open(&Engine, end: End) -> bool;
        /// Returns the number of [delivered](Engine::deliver) bytes that do not yet fit in the program's receive
        /// buffer.
        fn unread_bytes(&Engine, end: End) -> usize;
        /// Signals to a program that its peer has finished sending.
        fn finish(&mut Engine, end: End);
        /// Resets a connection, so that the program's next read or write fails. A pending connection is reset once it
        /// is accepted.
        fn reset(&mut Engine, end: End) -> Result<(), Error>;
        /// Ends a connection whose peer no longer responds. The program sees `ETIMEDOUT`.
        fn expire(&mut Engine, end: End) -> Result<(), Error>;
        /// Returns the timeouts that the program has set on a connection.
        fn timeouts(&Engine, end: End) -> Timeouts;
        /// Turns on backpressure: the program blocks once it has sent 4 MiB that the caller has not acknowledged with
        /// [`Engine::acknowledge_sent`]. By default, only connections between two programs have backpressure.
        fn enable_flow_control(&mut Engine, end: End);
        /// Acknowledges bytes that a program sent after [`Engine::enable_flow_control`].
        fn acknowledge_sent(&mut Engine, end: End, bytes: usize);
        /// Delivers a datagram to a node. Returns `false` if no socket receives it, which the caller reports to the
        /// sender with [`Engine::datagram_refused`]. A node without power drops the datagram silently, and the result
        /// is `true`.
        fn deliver_datagram(&mut Engine, node: NodeId, from: SocketAddrV4, to: SocketAddrV4, bytes: &[u8]) -> bool;
        /// Reports that a program's datagram was refused. If the socket is connected to that peer, its next call fails.
        fn datagram_refused(&mut Engine, node: NodeId, from: SocketAddrV4, to: SocketAddrV4);
    }

    // Faults.
    forward! {
        /// Kills all processes of a node with `SIGKILL`. Its files are kept and its connections break.
        fn kill(&mut Engine, node: NodeId) -> Result<(), Error>;
        /// Sends a signal to a node's main process. Returns `false` if the node's program is not running.
        fn signal_main(&mut Engine, node: NodeId, signal: i32) -> Result<bool, Error>;
        /// Kills one descendant of a node's main process that has no children, and returns its program name. `index`
        /// counts from the oldest such process and wraps around. Returns `None` if there is no descendant.
        fn kill_child(&mut Engine, node: NodeId, index: usize) -> Result<Option<String>, Error>;
        /// Pauses all processes of a node. Bytes still arrive and its clock keeps running.
        fn pause(&mut Engine, node: NodeId);
        /// Resumes a paused node.
        fn resume(&mut Engine, node: NodeId);
        /// Sets whether a node's programs can resolve the names of other nodes.
        fn set_name_resolution(&mut Engine, node: NodeId, is_enabled: bool);
        /// Returns whether a node's programs have looked up a name without name resolution since the last call.
        fn take_failed_lookup(&mut Engine, node: NodeId) -> bool;
        /// Changes the IP address of a node whose programs are about to be restarted. Its names follow the node.
        fn set_address(&mut Engine, node: NodeId, address: std::net::Ipv4Addr);
        /// Offsets a node's wall clock from the true time. A negative offset sets the clock back.
        fn set_clock(&mut Engine, node: NodeId, ahead_ms: i64);
        /// Schedules a node's threads in a random order seeded by `seed`, and delays some of them, as a kernel might.
        /// `None` restores the default order.
        fn interleave(&mut Engine, node: NodeId, seed: Option<u64>) -> Result<(), Error>;
        /// Cuts a node's power without notifying its peers, and returns the number of bytes lost. Files and directories
        /// revert to their last sync, plus `torn_permille` thousandths of the later changes, in whole sectors.
        /// In-memory file systems are emptied.
        fn lose_power(&mut Engine, node: NodeId, torn_permille: u16) -> Result<u64, Error>;
        /// Kills a node without notifying its peers, deletes all its files except `log`, and returns the number of
        /// bytes lost.
        fn replace_disk(&mut Engine, node: NodeId) -> Result<u64, Error>;
        /// Flips one bit, `at_permille` thousandths of the way through a node's files, not counting `log`. Returns
        /// `false` if the files are empty.
        fn flip_bit(&mut Engine, node: NodeId, at_permille: u16, bit: u8) -> Result<bool, Error>;
        /// Sets the fault that affects a node's disk from now on.
        fn set_disk_fault(&mut Engine, node: NodeId, fault: DiskFault);
        /// Makes all writes to a node's disk durable.
        fn sync_disk(&mut Engine, node: NodeId) -> Result<(), Error>;
    }

    // Tracing, which never changes a run.
    forward! {
        /// Writes the system calls, signals and exits of a node's programs to `file` from now on, as `strace` would.
        fn start_syscall_log(&mut Engine, node: NodeId, file: std::fs::File);
        /// Ends a node's system call log, and returns the first error that occurred while writing it.
        fn finish_syscall_log(&mut Engine, node: NodeId) -> io::Result<()>;
        /// Reports every TCP and UDP packet that stays within a node to `tap` from now on.
        fn set_loopback_tap(&mut Engine, tap: crate::Tap);
    }

    // Crashes and debugging.
    forward! {
        /// Writes core dumps of later crashes to `dir`, which is created at the first crash. A run has at most five
        /// core dumps, and a program that crashes again on the same node at the same instruction gets no new dump.
        fn enable_core_dumps(&mut Engine, dir: &Path, contents: crate::CoreContents);
        /// Returns the crashes since the last call, in order. Only the first 1,000 crashes of a run are recorded.
        fn take_crashes(&mut Engine) -> Vec<crate::Crash>;
        /// Returns the running processes of a node in the order of their creation.
        fn processes(&Engine, node: NodeId) -> Vec<crate::ProcessInfo>;
        /// Starts gdb on this process's terminal with additional `arguments`, to debug the process `pid` of a node.
        /// Returns when gdb has resumed the process or has disconnected. [`Engine::run`] then blocks whenever gdb has
        /// control. No other engine may run in this process while gdb starts.
        fn attach_gdb(&mut Engine, node: NodeId, pid: i32, arguments: &[String]) -> Result<(), Error>;
        /// Like [`Engine::attach_gdb`], but starts gdb later, at the faulting instruction of the crash with this index.
        fn attach_gdb_at_crash(&mut Engine, crash_index: usize, arguments: &[String]);
        /// Handles Ctrl-C in gdb and the exit of the debugged process. Call this regularly between runs. Returns
        /// whether gdb has started and disconnected.
        fn poll_gdb(&mut Engine) -> bool;
        /// Tells gdb that the run has ended, and waits until gdb exits. Returns gdb's exit code, or `None` if gdb has
        /// not been started.
        fn finish_gdb(&mut Engine) -> Result<Option<u8>, Error>;
    }

    // Statistics.
    forward! {
        /// Returns a digest of all [events](Event) so far and their times. Equal runs of one build have equal digests.
        fn digest(&Engine) -> u64;
        /// Returns whether a node's programs have run since the last call. If they have not, their output is unchanged
        /// too.
        fn take_ran(&mut Engine, node: NodeId) -> bool;
        /// Returns a node's disk activity since the last call.
        fn take_disk_use(&mut Engine, node: NodeId) -> DiskUse;
        /// Sets whether some file operations that closely follow another one wait for the disk, as a sync does.
        fn stall_file_operations(&mut Engine, node: NodeId, is_enabled: bool);
        /// Returns how often [`Engine::interleave`] has delayed a node's threads since the last call.
        fn take_thread_delay_count(&mut Engine, node: NodeId) -> u64;
        /// Returns a node's intercepted system calls since the last call, with their counts, most frequent first.
        fn take_calls(&mut Engine, node: NodeId) -> Vec<(&'static str, u64)>;
        /// Returns how often programs have set a timer or timeout to each multiple of 500 ms, up to 30 s. Such round
        /// values usually come from a config file.
        fn timers_set(&Engine) -> BTreeMap<Duration, u64>;
        /// Returns the host files that programs have opened for reading, including their executables and libraries.
        fn files_read(&Engine) -> Vec<PathBuf>;
        /// Declares that the directory `path` of a node is its own copy of the volume with the number `volume`.
        fn add_volume_copy(&mut Engine, node: NodeId, volume: u32, path: &Path);
        /// Records a difference from a real deployment that a node has met at the current time.
        fn record_gap(&mut Engine, node: NodeId, kind: GapKind, subject: String);
        /// Returns the differences from a real deployment that programs have met. Writes to the copies of a volume
        /// count only from the time `since`.
        fn gaps(&Engine, since: Duration) -> Result<Vec<Gap>, Error>;
    }
}

/// Lets this crate's tests inspect the backend's state.
#[cfg(all(test, target_os = "linux", target_arch = "x86_64"))]
impl std::ops::Deref for Engine {
    type Target = Backend;

    fn deref(&self) -> &Backend {
        &self.backend
    }
}

#[cfg(all(test, target_os = "linux", target_arch = "x86_64"))]
impl std::ops::DerefMut for Engine {
    fn deref_mut(&mut self) -> &mut Backend {
        &mut self.backend
    }
}
