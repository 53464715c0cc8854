//! Describes the crashes of real programs, with backtraces from gdb.
//!
//! A run only saves core dumps. gdb runs when a crash is printed or logged, so shrinking does not pay for it.

use std::io::{self, Read};
use std::process::{Command, Stdio};
use std::sync::mpsc;
use std::time::Duration;

use netsplit_core::untrusted::{sanitize, shell_quote};
pub use netsplit_runtime::annotations::crashes::{CoreDump, ProgramCrash};
use netsplit_runtime::platform::between_runs;

/// The advice for a machine without gdb.
pub const GDB_INSTALL_HINT: &str = "install gdb, for example with `apt install gdb` or `dnf install gdb`";

/// The maximum number of frames in a backtrace.
pub const MAX_FRAMES: usize = 32;

const MAX_FRAME_CHARS: usize = 300;
const MAX_GDB_OUTPUT_BYTES: u64 = 1 << 20;

/// The real time after which gdb is killed.
const GDB_TIMEOUT: Duration = Duration::from_mins(1);

/// The settings for a backtrace. gdb must neither run scripts that come with a program nor use the network.
const GDB_SETTINGS: [&str; 4] =
    ["set auto-load off", "set width 0", "set print frame-arguments presence", "set print entry-values no"];

/// Returns the section of the run's log that lists `crashes`. It is empty if no program has crashed.
pub fn format_log_section(crashes: &[ProgramCrash]) -> String {
    crashes.iter().flat_map(|crash| describe(crash, MAX_FRAMES)).map(|line| line + "\n").collect()
}

/// Returns a line that describes a crash, followed by up to `max_frames` indented frames. The text is safe to print.
pub fn describe(crash: &ProgramCrash, max_frames: usize) -> Vec<String> {
    let ProgramCrash { node, pid, time, .. } = crash;
    let address = crash.fault_address.map_or_default(|address| format!(", fault address {address:#x}"));
    let mut lines = vec![format!(
        "{} (pid {pid}) on {node} crashed at {:.3}s with {}{address}",
        sanitize(&crash.program, 100),
        time.as_secs_f64(),
        signal_name(crash.signal),
    )];
    match &crash.core {
        None => {}
        Some(Err(error)) => lines.push(format!("  cannot write a core dump: {}", sanitize(error, MAX_FRAME_CHARS))),
        Some(Ok(core)) => match core.backtrace.get_or_init(|| read_backtrace(core)) {
            Ok(frames) => {
                lines.extend(frames.iter().take(max_frames).map(|frame| format!("  {frame}")));
                lines.extend((frames.len() > max_frames).then(|| "  (more frames follow)".to_owned()));
            }
            Err(reason) => lines.push(format!("  no backtrace: {reason}")),
        },
    }
    lines
}

/// Returns the shell command that opens a core dump.
pub fn gdb_command(core: &CoreDump) -> String {
    let arguments = core.gdb_arguments.iter().map(|argument| shell_quote(&argument.to_string_lossy()));
    format!("gdb {}", arguments.collect::<Vec<_>>().join(" "))
}

fn signal_name(signal: i32) -> String {
    let name = match signal {
        4 => "SIGILL (illegal instruction)",
        5 => "SIGTRAP (breakpoint instruction)",
        6 => "SIGABRT (abort)",
        7 => "SIGBUS (bus error)",
        8 => "SIGFPE (arithmetic error)",
        11 => "SIGSEGV (segmentation fault)",
        31 => "SIGSYS (forbidden system call)",
        _ => return format!("signal {signal}"),
    };
    name.to_owned()
}

/// Returns the frames of the crashing thread. There is one frame more than [`MAX_FRAMES`] if the stack is deeper.
fn read_backtrace(core: &CoreDump) -> Result<Vec<String>, String> {
    let output = run_gdb(core).map_err(|error| match error.kind() {
        io::ErrorKind::NotFound => GDB_INSTALL_HINT.to_owned(),
        _ => format!("gdb failed: {error}"),
    })?;
    // The directory of the core dump differs between replays.
    let dir_prefix = format!("{}/", core.path.parent().unwrap_or(&core.path).display());
    let frames: Vec<&str> = output.lines().filter(|line| line.starts_with('#')).collect();
    // gdb also prints the innermost frame when it opens the file.
    let start = frames.iter().rposition(|frame| frame.starts_with("#0 ")).ok_or("gdb cannot read the core dump")?;
    Ok(frames[start..].iter().map(|frame| sanitize(&frame.replace(&dir_prefix, ""), MAX_FRAME_CHARS)).collect())
}

/// Runs gdb's `backtrace` command on a core dump, and returns gdb's output.
fn run_gdb(core: &CoreDump) -> io::Result<String> {
    let mut command = Command::new("gdb");
    command.args(["-nx", "-batch"]).args(GDB_SETTINGS.into_iter().flat_map(|setting| ["-iex", setting]));
    command.args(&core.gdb_arguments).args(["-ex", &format!("backtrace {}", MAX_FRAMES + 1)]);
    command.env_remove("DEBUGINFOD_URLS").env("LC_ALL", "C");
    command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::null());
    let mut child = between_runs(|| command.spawn())?;
    let stdout = child.stdout.take().expect("the standard output is piped");
    let (sender, receiver) = mpsc::channel();
    std::thread::spawn(move || {
        let mut output = Vec::new();
        // Sending fails only after the timeout.
        let _ = sender.send(stdout.take(MAX_GDB_OUTPUT_BYTES).read_to_end(&mut output).map(|_| output));
    });
    let output = receiver.recv_timeout(GDB_TIMEOUT).unwrap_or_else(|_| Err(io::ErrorKind::TimedOut.into()));
    child.kill()?;
    child.wait()?;
    Ok(String::from_utf8_lossy(&output?).into_owned())
}
