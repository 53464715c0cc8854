//! Starts gdb at the time of the stop. The run then continues under gdb's control, and stops when gdb disconnects.

use std::io::{self, IsTerminal, Write};
use std::time::Duration;

use netsplit_core::notice;
use netsplit_core::untrusted::sanitize;
use netsplit_processes::{Engine, ProcessInfo};

use super::{DebugError, GdbOptions, Inspector};
use crate::simulate::processes::Programs;

/// The number of characters that are listed from a process's command line.
const MAX_COMMAND_CHARS: usize = 100;

/// The progress of the gdb session.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum GdbState {
    #[default]
    NotStarted,
    Running,
    /// gdb has exited or could not be started.
    Ended,
}

impl Inspector<'_> {
    /// Starts gdb if it is due, and checks whether it has disconnected. The main loop calls this before each step.
    pub(crate) fn poll_gdb(&mut self, now: Duration, programs: Option<&Programs>) {
        let Some((options, programs)) = self.options.gdb.as_ref().zip(programs) else { return };
        let is_due = options.crash_index.is_some() || self.options.stop_at.is_some_and(|stop_at| now >= stop_at);
        if self.gdb_state == GdbState::NotStarted && is_due {
            let is_started = self.keep_error(start(options, now, programs)).is_some();
            self.gdb_state = if is_started { GdbState::Running } else { GdbState::Ended };
        }
        if programs.with_tracing_engine(Engine::poll_gdb) == Some(true) {
            self.finish_gdb(Some(programs));
        }
    }

    /// Waits for gdb to exit, and records its exit code.
    pub(super) fn finish_gdb(&mut self, programs: Option<&Programs>) {
        let Some(programs) = programs.filter(|_| self.gdb_state == GdbState::Running) else { return };
        self.gdb_state = GdbState::Ended;
        let result = match programs.with_tracing_engine(Engine::finish_gdb) {
            Some(Ok(Some(exit_code))) => Ok(exit_code),
            Some(Err(error)) => Err(DebugError::Failed(error.to_string())),
            Some(Ok(None)) | None => Err(DebugError::Failed("gdb did not start: the crash did not recur".into())),
        };
        self.output.action_exit_code = self.keep_error(result);
    }
}

fn start(options: &GdbOptions, now: Duration, programs: &Programs) -> Result<(), DebugError> {
    let GdbOptions { node: name, arguments, .. } = options;
    let no_program_error = || DebugError::Usage(format!("--gdb: {name} does not run a real program"));
    let node = programs.engine_node_id(name).ok_or_else(no_program_error)?;
    let result = programs.with_tracing_engine(|engine| {
        if let Some(crash_index) = options.crash_index {
            engine.attach_gdb_at_crash(crash_index, arguments);
            return Ok(());
        }
        let pid = select_process(options, now, &engine.processes(node))?;
        notice::emit(&format!("debugging pid {pid} on {name} at {:.3}s", now.as_secs_f64()));
        engine.attach_gdb(node, pid, arguments).map_err(|error| DebugError::Failed(error.to_string()))
    });
    result.ok_or_else(no_program_error)?
}

/// Returns the ID of the process to debug. If there is a choice and a terminal, it prompts the user.
fn select_process(options: &GdbOptions, now: Duration, processes: &[ProcessInfo]) -> Result<i32, DebugError> {
    let (node, time) = (&options.node, now.as_secs_f64());
    let is_running = |pid: &i32| processes.iter().any(|process| process.pid == *pid);
    let problem = match (options.pid, processes) {
        (_, []) => {
            let message =
                format!("--gdb: {node} has no running process at {time:.3}s; choose another time with --until");
            return Err(DebugError::Usage(message));
        }
        (Some(pid), _) if is_running(&pid) => return Ok(pid),
        (None, [process]) => return Ok(process.pid),
        (Some(pid), _) => format!("{node} has no process {pid} at {time:.3}s"),
        (None, _) => format!("{node} has {} processes at {time:.3}s", processes.len()),
    };
    let table = format_processes(processes);
    if io::stdin().is_terminal() && io::stderr().is_terminal() {
        let mut response = String::new();
        let result = write!(io::stderr(), "{problem}:\n{table}\nPID to debug: ")
            .and_then(|()| io::stdin().read_line(&mut response));
        let pid = result.ok().and_then(|_| response.trim().parse().ok()).filter(is_running);
        return pid.ok_or_else(|| DebugError::Usage("--gdb: expected one of the listed PIDs".into()));
    }
    table.lines().for_each(notice::emit);
    Err(DebugError::Usage(format!("--gdb: {problem}; select one of the processes above with --pid")))
}

fn format_processes(processes: &[ProcessInfo]) -> String {
    let rows = processes.iter().map(|ProcessInfo { pid, parent_pid, thread_count, command_line, .. }| {
        let parent = parent_pid.map_or_else(|| "-".to_owned(), |parent_pid| parent_pid.to_string());
        format!("{pid:>7} {parent:>7} {thread_count:>7}  {}", sanitize(command_line, MAX_COMMAND_CHARS))
    });
    format!("    PID  PARENT THREADS  COMMAND\n{}", rows.collect::<Vec<_>>().join("\n"))
}
