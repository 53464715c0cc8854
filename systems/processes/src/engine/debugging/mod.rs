//! Makes traced processes available to gdb, either live or as core dumps.
//!
//! gdb cannot attach to a process that the engine already traces, and the kernel's core dumps depend on the host's
//! settings. The engine therefore provides the data itself. Nothing in this module changes the run, unless the user
//! modifies the process from gdb.
//!
//! | Module | Purpose |
//! |---|---|
//! | `crashes` | Detects and records crashes. |
//! | `core_file` | Writes ELF core dumps. |
//! | `gdb` | Serves gdb's remote protocol while the simulation continues. |
//! | `image` | Reads a process's memory, and finds its executable and libraries on the host. |
//! | `registers` | Reads and writes a thread's registers in the formats that gdb expects. |

mod core_file;
mod crashes;
mod gdb;
mod image;
mod registers;

use std::fs;

use nix::unistd::Pid;

use crate::NodeId;
use crate::debugging::ProcessInfo;
use crate::engine::{Engine, ProcessId, Thread};

/// The engine's state for crashes and for gdb.
#[derive(Debug, Default)]
pub(crate) struct Debugging {
    crashes: crashes::CrashLog,
    /// The gdb session, from the time that gdb starts until it has exited.
    session: Option<gdb::Session>,
    /// The index of the crash at which gdb starts, and the user's arguments for gdb.
    awaited_crash: Option<(usize, Vec<String>)>,
}

impl Engine {
    /// Returns the running processes of a node in the order of their creation.
    pub fn processes(&self, node: NodeId) -> Vec<ProcessInfo> {
        let processes = self.tasks.processes.iter().filter(|(_, process)| process.node == node);
        let infos = processes.map(|(&id, process)| {
            let parent = process.parent.and_then(|parent| self.tasks.processes.get(&parent));
            ProcessInfo {
                pid: process.virtual_pid,
                parent_pid: parent.map(|parent| parent.virtual_pid),
                thread_count: self.live_threads(id).count(),
                command_line: self.live_threads(id).next().map_or_default(|thread| command_line(thread.tid)),
            }
        });
        infos.collect()
    }

    /// Returns the threads of a process, except for a main thread that has exited before the other threads.
    fn live_threads(&self, process: ProcessId) -> impl Iterator<Item = &Thread> {
        let threads = self.tasks.process_threads(process);
        threads.filter(|thread| nix::sys::ptrace::getregs(thread.tid).is_ok())
    }

    /// Calls `work` in the middle of a turn of `process`, without counting the time toward the watchdog's limits.
    fn without_watchdog<T>(&mut self, process: ProcessId, work: impl FnOnce(&mut Engine) -> T) -> T {
        self.watchdog.record_idle();
        let result = work(self);
        self.watchdog.set_running_process(self.tasks[process].pid);
        result
    }
}

/// Returns the arguments of a thread's process, separated by spaces.
fn command_line(tid: Pid) -> String {
    let arguments = fs::read(format!("/proc/{tid}/cmdline")).unwrap_or_default();
    String::from_utf8_lossy(&arguments).replace('\0', " ").trim_end().to_owned()
}
