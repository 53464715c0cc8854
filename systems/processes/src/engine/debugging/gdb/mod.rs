//! Lets gdb debug one process inside the simulation, through the remote protocol in appendix E of the gdb manual.
//!
//! The engine remains the only tracer, so the process stays confined, and gdb needs no permission to use `ptrace`. The
//! whole cluster is stopped while gdb has control. When gdb resumes the process, the engine schedules all threads as
//! usual, so the process takes the same path as without gdb.
//!
//! | Module | Purpose |
//! |---|---|
//! | `connection` | Starts gdb, and exchanges packets. |
//! | `requests` | Responds to gdb's requests while the process is stopped. |
//! | `execution` | Implements breakpoints and single-stepping. |
//! | `watchpoints` | Implements watchpoints with the debug registers. |

mod connection;
mod execution;
mod requests;
mod watchpoints;

use std::collections::BTreeSet;
use std::ffi::OsString;
use std::io;

use nix::libc;

use self::connection::Connection;
use self::execution::ArmedThread;
use self::watchpoints::Watchpoint;
use super::image::{self, AddressSpace};
use crate::engine::sys::Exit;
use crate::engine::{Engine, ProcessId, ThreadId};
use crate::{Error, NodeId};

/// The state of debugging, or the reason that gdb could not be started at a crash.
#[derive(Debug)]
pub(super) struct Session(io::Result<Box<Target>>);

/// The process that gdb debugs, and gdb's settings for it. Thread IDs are the IDs that programs see.
#[derive(Debug)]
struct Target {
    connection: Connection,
    node: NodeId,
    process: ProcessId,
    memory: AddressSpace,
    /// The exit status, once the process has exited.
    exit: Option<Exit>,
    /// The thread that register requests refer to.
    selected_thread: i32,
    breakpoints: BTreeSet<u64>,
    watchpoints: Vec<Watchpoint>,
    /// The thread that must stop after one instruction.
    stepping_thread: Option<i32>,
    /// The only thread that gdb has resumed. Other threads still run in their turn, but they ignore breakpoints.
    only_thread: Option<i32>,
    armed_thread: Option<ArmedThread>,
    /// The address of glibc's description of `link_map::l_tls_modid`, once gdb has looked it up.
    tls_descriptor_address: Option<u64>,
}

/// A stop that is reported to gdb.
#[derive(Debug)]
struct Stop {
    thread: i32,
    /// The Linux number of the signal, or 0 for none.
    signal: i32,
    /// The fields of the stop reply that give the reason, such as `swbreak:;`.
    reason: String,
    /// Whether the thread is between two instructions of the program. Otherwise the engine depends on its registers.
    allows_register_writes: bool,
}

impl Stop {
    fn new(thread: i32, signal: i32) -> Stop {
        Stop { thread, signal, reason: String::new(), allows_register_writes: false }
    }

    fn to_packet(&self) -> String {
        format!("T{:02x}{}thread:{:x};", gdb_signal_number(self.signal), self.reason, self.thread)
    }
}

impl Engine {
    /// Starts gdb for a process, and returns when gdb has resumed the process or has disconnected.
    pub fn attach_gdb(&mut self, node: NodeId, pid: i32, arguments: &[String]) -> Result<(), Error> {
        let process = self.tasks.find_process(node, pid).map_err(Error::system("finding the process to debug"))?;
        let stop = self.stop_of_first_thread(process, libc::SIGTRAP);
        let target = self.start_gdb(process, &stop, arguments).map_err(Error::system("starting gdb"))?;
        self.debugging.session = Some(Session(Ok(target)));
        Ok(())
    }

    /// Starts gdb at the faulting instruction of the crash with this index, counting from the start of the run.
    pub fn attach_gdb_at_crash(&mut self, crash_index: usize, arguments: &[String]) {
        self.debugging.awaited_crash = Some((crash_index, arguments.to_vec()));
    }

    /// Handles Ctrl-C in gdb and the exit of the debugged process. Returns whether gdb has started and disconnected.
    pub fn poll_gdb(&mut self) -> bool {
        self.with_target(|engine, target| {
            if !engine.report_exit(target) && target.connection.take_interrupt() {
                engine.report_stop(target, &engine.stop_of_first_thread(target.process, libc::SIGINT));
            }
        });
        self.debugging.session.is_some() && self.target().is_none()
    }

    /// Tells gdb that the run has ended, and waits until gdb exits. Returns gdb's exit code, or `None` if gdb has not
    /// been started.
    pub fn finish_gdb(&mut self) -> Result<Option<u8>, Error> {
        self.watchdog.record_idle();
        self.with_target(|engine, target| {
            if !engine.report_exit(target) {
                let message = format!("netsplit: the run has ended at {}.", engine.time_text());
                target.connection.print_line(&message);
                engine.report_stop(target, &engine.stop_of_first_thread(target.process, 0));
                target.exit = Some(Exit::Signal(libc::SIGKILL));
                engine.report_exit(target);
            }
        });
        let Some(Session(target)) = self.debugging.session.take() else { return Ok(None) };
        target.and_then(|target| target.connection.finish()).map(Some).map_err(Error::system("running gdb"))
    }

    /// Returns whether gdb debugs a process of this node.
    pub(crate) fn is_debugged(&self, node: NodeId) -> bool {
        self.target().is_some_and(|target| target.node == node)
    }

    /// Records the exit of a process, so that the next [`Engine::poll_gdb`] can report it.
    pub(crate) fn record_exit_for_gdb(&mut self, process: ProcessId, exit: Exit) {
        self.with_target(|_, target| {
            if target.process == process {
                (target.exit, target.armed_thread) = (Some(exit), None);
            }
        });
    }

    /// Gives gdb control if it debugs the crashing process or waits for this crash.
    pub(super) fn report_crash_to_gdb(&mut self, id: ThreadId, signal: i32, crash_index: usize) {
        let thread = &self.tasks[id];
        let (process, stop) = (thread.process, Stop::new(thread.virtual_tid, signal));
        if let Some((_, arguments)) = self.debugging.awaited_crash.take_if(|(index, _)| *index == crash_index) {
            self.debugging.session = Some(Session(self.start_gdb(process, &stop, &arguments)));
            return;
        }
        self.with_target(|engine, target| {
            if target.process == process {
                engine.report_stop(target, &stop);
            }
        });
    }

    /// Starts gdb, and responds to its requests until it resumes the process.
    fn start_gdb(&mut self, process: ProcessId, stop: &Stop, user_arguments: &[String]) -> io::Result<Box<Target>> {
        let node = self.tasks[process].node;
        // A breakpoint could land inside the jump of a patched call site.
        self.restore_sites(node).map_err(io::Error::other)?;
        let tid = self.tasks.host_tid(node, stop.thread)?;
        let mut arguments: Vec<OsString> = ["-q", "-iex", "set sysroot /"].map(OsString::from).into();
        arguments.extend(image::source_arguments(&self.nodes[node.0], Some(&self.nodes[node.0].dir)));
        arguments.extend(["-se".into(), image::executable_path(tid).into()]);
        let mut target = Box::new(Target {
            memory: AddressSpace::open(tid)?,
            connection: Connection::start(arguments, user_arguments)?,
            node,
            process,
            exit: None,
            selected_thread: stop.thread,
            breakpoints: BTreeSet::new(),
            watchpoints: Vec::new(),
            stepping_thread: None,
            only_thread: None,
            armed_thread: None,
            tls_descriptor_address: None,
        });
        self.serve_requests(&mut target, stop);
        Ok(target)
    }

    /// Reports a stop, and responds to gdb's requests until it resumes the process.
    fn report_stop(&self, target: &mut Target, stop: &Stop) {
        target.connection.send(stop.to_packet().as_bytes());
        self.serve_requests(target, stop);
    }

    /// Reports the exit of the process and disconnects. Returns `false` if the process is still running.
    fn report_exit(&self, target: &mut Target) -> bool {
        let packet = match target.exit {
            None => return false,
            Some(Exit::Code(code)) => format!("W{code:02x}"),
            Some(Exit::Signal(signal)) => format!("X{:02x}", gdb_signal_number(signal)),
        };
        target.connection.print_line(&format!("netsplit: the process has ended at {}.", self.time_text()));
        target.connection.send(packet.as_bytes());
        // gdb reports an error if the socket closes before gdb has finished with it.
        while target.connection.receive().is_some() {
            target.connection.send(b"");
        }
        true
    }

    fn stop_of_first_thread(&self, process: ProcessId, signal: i32) -> Stop {
        let thread = self.live_threads(process).next().map(|thread| thread.virtual_tid);
        Stop::new(thread.unwrap_or(self.tasks[process].virtual_pid), signal)
    }

    /// Formats the virtual time as `--until` accepts it.
    fn time_text(&self) -> String {
        format!("{:.3}s", self.time.now().as_secs_f64())
    }

    /// Returns the target if gdb is connected.
    fn target(&self) -> Option<&Target> {
        let target = self.debugging.session.as_ref()?.0.as_deref().ok();
        target.filter(|target| target.connection.is_open())
    }

    /// Calls `work` if gdb is connected. `work` cannot modify the engine, so it cannot affect scheduling.
    fn with_target<T>(&mut self, work: impl FnOnce(&Engine, &mut Target) -> T) -> Option<T> {
        self.target()?;
        let mut session = self.debugging.session.take()?;
        let result = session.0.as_deref_mut().ok().map(|target| work(self, target));
        self.debugging.session = Some(session);
        result
    }
}

/// Converts a Linux signal number to the number that the remote protocol uses on every platform.
fn gdb_signal_number(signal: i32) -> i32 {
    const GDB_SIGNAL_UNKNOWN: i32 = 143;
    match signal {
        libc::SIGBUS => 10,
        libc::SIGSYS => 12,
        libc::SIGUSR1 => 30,
        libc::SIGUSR2 => 31,
        0..=libc::SIGTERM | libc::SIGXCPU..=libc::SIGPROF => signal,
        _ => GDB_SIGNAL_UNKNOWN,
    }
}
