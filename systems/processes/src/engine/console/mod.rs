//! Runs a command on a node with this process's standard streams, as `docker exec -it` does.
//!
//! The command depends on real input and real time, so the run is not deterministic after the command has started.
//!
//! The kernel does not know the node's process groups. The engine therefore keeps track of the terminal's foreground
//! group, and sends the signals that a terminal would send.

mod streams;

use std::fs;
use std::os::fd::{AsRawFd, OwnedFd};
use std::path::Path;
use std::time::Duration;

use nix::errno::Errno;
use nix::libc;
use nix::poll::PollFlags;
use nix::sys::stat::fstat;

use crate::engine::{Action, Call, CallResult, DescriptorKind, Engine, ProcessId, Thread, Wait, WatchedFd, sys};
use crate::exec::ConsoleState;
use crate::{Error, NodeId, Program};
use streams::{FileId, Streams};

/// The value of `Process::exec_number` for the processes of a console. Other commands count up from 1.
const CONSOLE_EXEC_NUMBER: u64 = 0;

/// The real time between two checks of the window size while the command waits for input.
const IDLE_POLL_INTERVAL: Duration = Duration::from_millis(100);

/// A command that is connected to this process's standard streams.
#[derive(Debug)]
pub(crate) struct Console {
    /// The process that the engine started.
    root: ProcessId,
    exit_status: Option<i32>,
    /// The virtual ID of the process group that receives the terminal's signals.
    foreground_group: i32,
    streams: Streams,
}

/// The kind of event that a blocked thread of the command is waiting for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Awaited {
    Input,
    /// Input, or an event that needs simulated time.
    InputOrTime,
    /// A timer, the disk or the network.
    Time,
    /// Another thread or process.
    OtherThread,
}

impl Console {
    /// Records the exit of a process. This ends the command if the process is its root.
    pub(crate) fn record_exit(&mut self, process: ProcessId, status: i32) {
        if process == self.root {
            self.exit_status = Some(status);
        }
    }

    /// Returns whether `path` is the device of the command's terminal.
    pub(crate) fn has_terminal_at(&self, path: &Path) -> bool {
        self.streams.terminal_path() == Some(path)
    }
}

impl Engine {
    /// Starts a program on a node and connects it to this process's standard streams.
    pub fn open_console(&mut self, node: NodeId, program: &Program) -> Result<(), Error> {
        let (streams, stdio) = Streams::open().map_err(Error::system("connecting a command to the terminal"))?;
        let root = self.spawn(node, program, stdio)?;
        let process = self.tasks.process_mut(root);
        process.exec_number = Some(CONSOLE_EXEC_NUMBER);
        let console = Console { root, exit_status: None, foreground_group: process.pgid, streams };
        self.nodes[node.0].execs.console = Some(console);
        Ok(())
    }

    /// Copies pending input and output of a node's console. If there is none, waits for up to `max_wait` of real time.
    pub fn relay_console(&mut self, node: NodeId, max_wait: Duration) -> Result<ConsoleState, Error> {
        let mut console = self.nodes[node.0].execs.console.take().expect("the node has an open console");
        let relay_error = || Error::system("copying the input and output of a command");
        if !self.tasks.processes.contains_key(&console.root) || console.exit_status.is_some() {
            console.streams.drain().map_err(relay_error())?;
            return Ok(ConsoleState::Exited(console.exit_status.unwrap_or(-libc::SIGKILL)));
        }
        let state = self.console_wait_state(node, console.streams.input_id);
        let max_wait = if state == ConsoleState::NeedsInput { IDLE_POLL_INTERVAL } else { max_wait };
        let activity = console.streams.relay(max_wait).map_err(relay_error())?;
        if let Some(signal) = activity.ending_signal {
            return Ok(ConsoleState::Exited(-signal));
        }
        for &signal in &activity.signals {
            for (&id, process) in &self.tasks.processes {
                if process.node == node && process.pgid == console.foreground_group {
                    sys::kill(process.pid, signal);
                    self.signals.mark_maybe_pending(id);
                }
            }
        }
        let node_state = &mut self.nodes[node.0];
        node_state.needs_readiness_check = true;
        node_state.execs.console = Some(console);
        Ok(if activity.has_moved_data || !activity.signals.is_empty() { ConsoleState::Active } else { state })
    }

    fn console_wait_state(&self, node: NodeId, input: FileId) -> ConsoleState {
        let is_in_command = |thread: &&Thread| {
            thread.node == node && self.tasks[thread.process].exec_number == Some(CONSOLE_EXEC_NUMBER)
        };
        let threads = self.tasks.threads.values().filter(is_in_command);
        let awaited: Vec<Awaited> = threads.map(|thread| classify_wait(thread, input)).collect();
        match [Awaited::Input, Awaited::InputOrTime, Awaited::Time].map(|kind| awaited.contains(&kind)) {
            [true, false, false] => ConsoleState::NeedsInput,
            [false, false, _] => ConsoleState::NeedsTime,
            _ => ConsoleState::NeedsInputOrTime,
        }
    }

    /// Handles the job control requests for the terminal of a console. Returns `None` for any other `ioctl`.
    pub(crate) fn handle_console_ioctl(&mut self, call: &Call, request: u64) -> CallResult<Option<Action>> {
        let Some(console) = &self.nodes[call.node.0].execs.console else { return Ok(None) };
        let (input, fd) = (console.streams.input_id, call.fd());
        let is_handled = [libc::TIOCGPGRP, libc::TIOCSPGRP, libc::TCSETS, libc::TCSETSW, libc::TCSETSF];
        if !is_handled.contains(&request)
            || self.descriptor(call, fd)?.kind != DescriptorKind::Other
            || FileId::of(&*self.copy_descriptor(call, fd)?) != Ok(input)
        {
            return Ok(None);
        }
        let console = self.nodes[call.node.0].execs.console.as_mut().ok_or(Errno::ENOTTY)?;
        match request {
            libc::TIOCGPGRP => call.memory().write(call.args[2], &console.foreground_group.to_le_bytes())?,
            libc::TIOCSPGRP => console.foreground_group = i32::from_le_bytes(call.memory().read(call.args[2])?),
            _ => return Ok(Some(Action::PassToKernel)),
        }
        Ok(Some(Action::Return(0)))
    }
}

fn classify_wait(thread: &Thread, input: FileId) -> Awaited {
    let watched_fds: &[WatchedFd] = match &thread.wait {
        Some(Wait::FdReady(watched_fds)) => watched_fds,
        Some(Wait::Connection(_) | Wait::Condition(_)) => return Awaited::Time,
        _ => &[],
    };
    let is_input = |fd: &WatchedFd| fd.events.contains(PollFlags::POLLIN) && FileId::of(&*fd.fd_copy) == Ok(input);
    let is_pipe = |fd: &WatchedFd| fstat(&*fd.fd_copy).is_ok_and(|stat| stat.st_mode & libc::S_IFMT == libc::S_IFIFO);
    let needs_time = thread.deadline.is_some() || watched_fds.iter().any(|fd| !is_input(fd) && !is_pipe(fd));
    let needs_input = watched_fds.iter().any(|fd| is_input(fd) || is_epoll_on(&fd.fd_copy, input));
    match (needs_input, needs_time) {
        (true, false) => Awaited::Input,
        (true, true) => Awaited::InputOrTime,
        (false, true) => Awaited::Time,
        (false, false) => Awaited::OtherThread,
    }
}

/// Returns whether `fd` is an epoll instance that watches `file`. See `proc_pid_fdinfo(5)`.
fn is_epoll_on(fd: &OwnedFd, file: FileId) -> bool {
    let kernel_device = libc::major(file.device) << 20 | libc::minor(file.device);
    let suffix = format!(" ino:{:x} sdev:{kernel_device:x}", file.inode);
    let fdinfo = fs::read_to_string(format!("/proc/self/fdinfo/{}", fd.as_raw_fd())).unwrap_or_default();
    fdinfo.lines().any(|line| line.starts_with("tfd:") && line.ends_with(&suffix))
}
