//! Copies a program's log output into the run's log, with simulated timestamps.

use std::collections::VecDeque;
use std::fs::File;
use std::io::{Read, Seek, SeekFrom};
use std::path::PathBuf;
use std::time::Duration;

use console::strip_ansi_codes;
use netsplit_core::recording::log_capture::{now, with_host};
use netsplit_runtime::annotations::OutputLine;

use crate::diagnosis::crashes::EXIT_WINDOW;
use crate::diagnosis::exit_status::describe_status;
use crate::diagnosis::stack_trace::StackTrace;
use crate::program_output::LineBuffer;

/// The maximum number of bytes that one program contributes to the run's log.
const MAX_LOG_BYTES_PER_PROGRAM: usize = 8 << 20;

/// The maximum number of a program's lines in the run's log.
const MAX_LOG_LINES_PER_PROGRAM: usize = 250_000;

/// Longer lines are truncated.
const MAX_LINE_BYTES: usize = 64 << 10;

/// Once a program has reached its log limit, only this many bytes at the end of a burst of output are read. These bytes
/// may explain why the program exited.
const TAIL_BYTES: u64 = 1 << 20;

/// The number of bytes read from the log file at a time.
const CHUNK_BYTES: usize = 8 << 10;

/// The number of log lines that are quoted to explain an exit.
const EXIT_REASON_LINES: usize = 3;

/// The number of lines beyond the log limit that are kept in case the program exits.
const MAX_OMITTED_LINES: usize = 1000;

/// The number of lines that are searched for a stack trace after an exit.
const MAX_TRACE_LINES: usize = 60;

/// The number of later lines, excluding backtraces, after which an error line no longer counts as the reason for an
/// exit.
const MAX_REASON_AGE_LINES: usize = 200;

/// Keywords that mark a line as the likely reason for an exit. The lines that follow it are often only a backtrace.
const ERROR_KEYWORDS: [&str; 4] = ["error", "fatal", "panic", "exception"];

/// The maximum length of a line that is kept to explain an exit, in characters.
const MAX_REASON_LINE_CHARS: usize = 400;

/// Follows the file that receives a program's standard output and standard error.
pub(super) struct LogFile {
    path: PathBuf,
    file: Option<File>,
    /// The number of bytes that count toward the program's log limit.
    logged_bytes: usize,
    logged_lines: usize,
    buffer: LineBuffer,
    /// The last lines beyond the log limit, with their times. Only they can show that an exit was a crash.
    omitted_lines: VecDeque<(Duration, String)>,
    /// The last lines, which may hold a stack trace or the reason for an exit.
    trace_lines: VecDeque<String>,
    /// The innermost frame of the stack trace that preceded the most recent exit.
    error_location: Option<String>,
    /// The last error line, the line after it and the latest line, together with the number of lines since the error.
    /// The latest line is kept because the error may be a harmless startup warning.
    error_context: (Vec<String>, usize),
    /// The status (or negated signal) and the last output of the program's most recent exit.
    last_exit: Option<(i32, String)>,
    /// The lines that were copied to the run's log.
    pub(super) lines: Vec<OutputLine>,
}

impl LogFile {
    /// Creates a reader for the file at `path`, which may not exist yet.
    pub(super) fn new(path: PathBuf) -> LogFile {
        LogFile {
            path,
            file: None,
            logged_bytes: 0,
            logged_lines: 0,
            buffer: LineBuffer::new(MAX_LINE_BYTES),
            omitted_lines: VecDeque::new(),
            trace_lines: VecDeque::new(),
            error_location: None,
            error_context: (Vec::new(), 0),
            last_exit: None,
            lines: Vec::new(),
        }
    }

    /// Copies the lines that the program has completed since the last call to the run's log.
    pub(super) fn copy_new_lines(&mut self, node: &str) {
        let Some(mut file) = self.file.take().or_else(|| File::open(&self.path).ok()) else { return };
        // This costs one system call if nothing was logged, which is the case for most steps. After a read error, the
        // next call tries again.
        let (mut bytes, mut burst_bytes, mut burst_lines) = ([0; CHUNK_BYTES], 0, 0);
        while let Ok(bytes_read @ 1..) = file.read(&mut bytes) {
            for line in self.buffer.push(&bytes[..bytes_read]) {
                self.record_line(node, &line);
                burst_lines += 1;
            }
            burst_bytes += bytes_read;
            // Blank lines and truncated lines do not count toward the program's log limit, so the size of the burst is
            // limited too.
            let is_flood = burst_bytes > 2 * MAX_LOG_BYTES_PER_PROGRAM || burst_lines > 2 * MAX_LOG_LINES_PER_PROGRAM;
            if (is_flood || self.is_over_limit()) && self.skip_to_tail(node, &mut file).is_ok() {
                break;
            }
        }
        self.file = Some(file);
    }

    /// Reads only the last [`TAIL_BYTES`] of the unread part of the file. It stops there even if the program is still
    /// writing.
    fn skip_to_tail(&mut self, node: &str, file: &mut File) -> std::io::Result<()> {
        let tail_start = file.metadata()?.len().saturating_sub(TAIL_BYTES);
        if file.stream_position()? < tail_start {
            file.seek(SeekFrom::Start(tail_start))?;
            let partial_line = self.buffer.take_partial_line();
            self.record_line(node, &partial_line);
            if !self.is_over_limit() {
                with_host(node, || tracing::warn!("part of a burst of log output is omitted"));
            }
        }
        let mut tail = Vec::new();
        file.take(TAIL_BYTES).read_to_end(&mut tail)?;
        for line in self.buffer.push(&tail) {
            self.record_line(node, &line);
        }
        Ok(())
    }

    /// Returns whether the program has reached its limit of bytes or lines in the run's log.
    fn is_over_limit(&self) -> bool {
        self.logged_bytes > MAX_LOG_BYTES_PER_PROGRAM || self.logged_lines > MAX_LOG_LINES_PER_PROGRAM
    }

    fn record_line(&mut self, node: &str, line: &[u8]) {
        let line = String::from_utf8_lossy(line);
        // Many programs color their logs even if the output is not a terminal.
        let line = strip_ansi_codes(&line);
        let line = line.trim_end();
        if line.is_empty() {
            return;
        }
        if !self.is_over_limit() {
            self.logged_bytes += line.len();
            self.logged_lines += 1;
            if self.is_over_limit() {
                let max_mib = MAX_LOG_BYTES_PER_PROGRAM >> 20;
                with_host(node, || {
                    tracing::warn!(
                        "the program logged more than {max_mib} MiB or {MAX_LOG_LINES_PER_PROGRAM} lines, so later lines are \
                         omitted"
                    );
                });
            } else {
                with_host(node, || tracing::info!("{line}"));
                self.lines.push(OutputLine { time: now(), host: node.into(), text: line.into() });
            }
        }
        let excerpt: String = line.chars().take(MAX_REASON_LINE_CHARS).collect();
        if self.is_over_limit() {
            if self.omitted_lines.len() == MAX_OMITTED_LINES {
                self.omitted_lines.pop_front();
            }
            self.omitted_lines.push_back((now(), excerpt.clone()));
        }
        self.remember_line(excerpt);
    }

    /// Remembers a line in case it is needed to explain an exit.
    fn remember_line(&mut self, line: String) {
        let (error_lines, lines_since_error) = &mut self.error_context;
        if is_error_line(&line) {
            (*error_lines, *lines_since_error) = (vec![line.clone()], 0);
        } else if !error_lines.is_empty() && !is_backtrace_line(&line) {
            *lines_since_error += 1;
            error_lines.truncate(EXIT_REASON_LINES - 1);
            error_lines.push(line.clone());
        }
        self.trace_lines.push_back(line);
        if self.trace_lines.len() > MAX_TRACE_LINES {
            self.trace_lines.pop_front();
        }
    }

    /// Records and describes the program's exit, using its last log lines. A negative `status` is a negated signal
    /// number.
    pub(super) fn describe_exit(&mut self, node: &str, status: i32) -> String {
        self.copy_new_lines(node);
        let partial_line = self.buffer.take_partial_line();
        self.record_line(node, &partial_line);
        for (_, line) in self.omitted_lines.drain(..).filter(|(time, _)| *time + EXIT_WINDOW >= now()) {
            with_host(node, || tracing::info!("{line}"));
        }

        let status_text = format_status(status);
        let output = self.last_lines();
        let trace_lines: Vec<&str> = self.trace_lines.iter().map(String::as_str).collect();
        self.error_location = StackTrace::find_last(&trace_lines).and_then(|trace| trace.location);
        self.trace_lines.clear();
        self.error_context = Default::default();
        let reason = if output.is_empty() {
            format!("its program ended with {status_text} and logged nothing")
        } else {
            format!("its program ended with {status_text}: {output}")
        };
        self.last_exit = Some((status, output));
        reason
    }

    /// Returns a number that changes whenever the program logs a line.
    pub(super) fn activity_counter(&self) -> usize {
        self.logged_bytes
    }

    /// Returns the status (or negated signal) of the program's most recent exit, if it has exited.
    pub(super) fn exit_status(&self) -> Option<i32> {
        self.last_exit.as_ref().map(|(status, _)| *status)
    }

    /// Describes a program that did not start: whether it exited, and its last output.
    pub(super) fn describe_state(&self) -> String {
        let (state, output) = match &self.last_exit {
            Some((status, output)) => (describe_status(*status), output.clone()),
            None => ("is still running".to_owned(), self.last_lines()),
        };
        if output.is_empty() {
            format!("The program {state} and printed nothing.")
        } else {
            let location = self.error_location.as_ref().map_or_default(|frame| format!(" ({frame})"));
            format!("The program {state}. Its last output was: \"{output}\"{location}.")
        }
    }

    /// Returns the lines around the most recent error, or the last lines if there is no recent error.
    fn last_lines(&self) -> String {
        let (error_lines, lines_since_error) = &self.error_context;
        if !error_lines.is_empty() && *lines_since_error <= MAX_REASON_AGE_LINES {
            return error_lines.join(" | ");
        }
        let first_index = self.trace_lines.len().saturating_sub(EXIT_REASON_LINES);
        self.trace_lines.range(first_index..).map(String::as_str).collect::<Vec<_>>().join(" | ")
    }
}

/// Formats an exit status as `status 1`, or as `signal 9` if it is negative.
pub(super) fn format_status(status: i32) -> String {
    if status < 0 { format!("signal {}", -status) } else { format!("status {status}") }
}

fn is_error_line(line: &str) -> bool {
    let line = line.to_lowercase();
    ERROR_KEYWORDS.iter().any(|word| line.contains(word)) && !is_backtrace_line(&line)
}

/// Returns whether a line is part of a Go, Java, JavaScript or Python backtrace.
fn is_backtrace_line(line: &str) -> bool {
    line.starts_with([' ', '\t']) || line.starts_with("goroutine ") || line.contains("(0x") || line.contains("({0x")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn strips_ansi_colors() {
        let dir = tempfile::tempdir().unwrap();
        let log_path = dir.path().join("log");
        std::fs::write(&log_path, "\u{1b}[2m12:00:01\u{1b}[0m \u{1b}[31mERROR\u{1b}[0m no disk\n").unwrap();
        let output = LogFile::new(log_path).describe_exit("n1", 1);
        assert_eq!(output, "its program ended with status 1: 12:00:01 ERROR no disk");
    }
    #[test]
    fn finds_the_exit_reason_above_a_long_backtrace() {
        let frames = "main.start({0xc000012345, 0x3})\n\t/src/error.go:12 +0x1d\n".repeat(40);
        for (log, expected_reason) in [
            (format!("starting\npanic: no leader\ngoroutine 1 [running]:\n{frames}"), "panic: no leader"),
            ("harmless error\nstarting\nloading\nloaded\nbad file\n".into(), "harmless error | starting | bad file"),
            (format!("one error\n{}bye\n", "working\n".repeat(300)), "working | working | bye"),
        ] {
            let dir = tempfile::tempdir().unwrap();
            let path = dir.path().join("log");
            std::fs::write(&path, log).unwrap();
            let output = LogFile::new(path).describe_exit("n1", 2);
            assert_eq!(output, format!("its program ended with status 2: {expected_reason}"));
        }
    }

    #[test]
    fn excessive_output_is_truncated_and_the_last_error_is_still_found() {
        let long_line = format!("{}\n", "x".repeat(MAX_LINE_BYTES - 1));
        for (excessive_output, max_bytes) in
            [(long_line.repeat(320), MAX_LOG_BYTES_PER_PROGRAM + (1 << 16)), ("x".repeat(20 << 20), 3 * MAX_LINE_BYTES)]
        {
            let dir = tempfile::tempdir().unwrap();
            let (path, log) = (dir.path().join("log"), netsplit_core::recording::log_capture::SharedLog::default());
            std::fs::write(&path, excessive_output + "\nfatal: out of disk").unwrap();
            let output =
                netsplit_core::recording::log_capture::capture(&log, || LogFile::new(path).describe_exit("n1", 2));
            assert_eq!(output, "its program ended with status 2: fatal: out of disk");
            assert!((MAX_LINE_BYTES..max_bytes).contains(&log.take().to_string().len()));
        }
    }
}
