//! Finds the exception and its stack trace in the output of a program that crashed.
//!
//! The supported runtimes are Python, Rust, Go, Java, Node.js, Erlang and Elixir. Other runtimes are recognized if they
//! print an error followed by indented `at` lines, as .NET does.

use std::collections::BTreeMap;
use std::ops::Range;
use std::time::Duration;

use netsplit_core::recording::log::Log;

/// A trace that is older than this belongs to an error that the program survived.
const MAX_TRACE_AGE: Duration = Duration::from_secs(2);

/// The maximum delay between a simulation step and the time at which its output is copied to the log.
pub(super) const LOG_DELAY: Duration = Duration::from_millis(10);

/// The maximum number of traces that are collected from a log. Each takes a pass over the output.
const MAX_TRACES: usize = 200;

/// The maximum number of lines that are shown. The middle of a longer trace is omitted.
const MAX_TRACE_LINES: usize = 20;

/// The maximum number of lines between the start of an error message and its first stack frame.
const MAX_MESSAGE_LINES: usize = 8;

const PYTHON_HEADER: &str = "Traceback (most recent call last):";
const PYTHON_CHAIN_MARKERS: [&str; 2] =
    ["During handling of the above exception", "The above exception was the direct"];
const GO_HEADERS: [&str; 2] = ["panic: ", "fatal error: "];
const ERLANG_HEADERS: [&str; 5] =
    ["** (", "** exception ", "escript: exception ", "Runtime terminating during boot", "** Reason for termination"];

/// An exception with its stack trace.
#[derive(Debug, PartialEq, Eq)]
pub struct StackTrace {
    /// The type and message of the exception.
    pub exception: String,
    /// The innermost stack frame, or the location of a Rust panic.
    pub location: Option<String>,
    /// The trace as the program printed it, shortened to [`MAX_TRACE_LINES`] lines.
    pub(super) lines: Vec<String>,
    /// The number of lines from the start of the trace to the end of the output.
    pub(super) lines_to_end: usize,
}

/// The position of a trace in the output.
struct TraceMatch<'l> {
    line_range: Range<usize>,
    exception: String,
    location: Option<&'l str>,
}

impl StackTrace {
    /// Returns the last trace that `node` printed shortly before it exited at `time`.
    pub fn before_exit(run_log: &Log, node: &str, time: Duration) -> Option<StackTrace> {
        let window = time.saturating_sub(MAX_TRACE_AGE)..=time + LOG_DELAY;
        let lines = run_log.host_lines().filter(|line| line.host == node && window.contains(&line.time));
        StackTrace::find_last(&lines.map(|line| line.text).collect::<Vec<_>>())
    }

    /// Returns the traces that each node printed, whether or not it survived them. A node's latest trace comes first.
    pub fn all(run_log: &Log) -> Vec<StackTrace> {
        let mut outputs: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
        for line in run_log.host_lines() {
            outputs.entry(line.host).or_default().push(line.text);
        }

        let mut traces = Vec::new();
        for mut output in outputs.into_values() {
            while let Some(trace) = StackTrace::find_last(&output).filter(|_| traces.len() < MAX_TRACES) {
                output.truncate(output.len() - trace.lines_to_end);
                traces.push(trace);
            }
        }
        traces
    }

    /// Returns the innermost frame for which `is_wanted` returns true.
    pub fn innermost_frame(&self, is_wanted: impl Fn(&str) -> bool) -> Option<&str> {
        let is_python = self.lines.iter().any(|line| line.ends_with(PYTHON_HEADER));
        let mut frames = self.lines.iter().map(|line| line.trim()).filter(|line| is_wanted(line));
        if is_python { frames.next_back() } else { frames.next() }
    }

    /// Returns the last trace in `output`, which has no blank lines.
    pub fn find_last(output: &[&str]) -> Option<StackTrace> {
        let matches = [
            find_python_trace(output),
            find_rust_trace(output),
            find_go_trace(output),
            find_erlang_trace(output),
            find_indented_trace(output),
        ];
        // The last trace wins. If two runtimes match the same lines, the earlier entry is the more specific match.
        let trace_match = matches.into_iter().flatten().rev().max_by_key(|trace_match| trace_match.line_range.end)?;
        let mut lines: Vec<String> =
            output[trace_match.line_range.clone()].iter().map(|&line| line.to_owned()).collect();
        if lines.len() > MAX_TRACE_LINES {
            let omitted_range = MAX_TRACE_LINES / 2..lines.len() - MAX_TRACE_LINES / 2 + 1;
            let note = format!("[{} lines omitted]", omitted_range.len());
            lines.splice(omitted_range, [note]);
        }
        Some(StackTrace {
            exception: trace_match.exception.trim().to_owned(),
            location: trace_match.location.map(|frame| frame.trim().trim_start_matches("at ").to_owned()),
            lines,
            lines_to_end: output.len() - trace_match.line_range.start,
        })
    }
}

fn is_indented(line: &str) -> bool {
    line.starts_with([' ', '\t'])
}

fn starts_with_any(line: &str, prefixes: &[&str]) -> bool {
    prefixes.iter().any(|prefix| line.starts_with(prefix))
}

/// Returns the index of the first line from `start` on that does not satisfy `is_in_block`.
fn end_of_block(output: &[&str], start: usize, is_in_block: impl Fn(&str) -> bool) -> usize {
    start + output.iter().skip(start).take_while(|line| is_in_block(line)).count()
}

/// Python prints the frames first, with the innermost frame last, and then the exception.
fn find_python_trace<'l>(output: &[&'l str]) -> Option<TraceMatch<'l>> {
    let header_before = |end: usize| output[..end].iter().rposition(|line| line.ends_with(PYTHON_HEADER));
    let mut start = header_before(output.len())?;
    let exception_line = end_of_block(output, start + 1, is_indented);
    let location = output[start..exception_line].iter().rfind(|line| line.trim_start().starts_with("File \"")).copied();
    while let Some(cause_start) =
        (start > 0 && starts_with_any(output[start - 1], &PYTHON_CHAIN_MARKERS)).then(|| header_before(start)).flatten()
    {
        start = cause_start;
    }
    Some(TraceMatch {
        line_range: start..exception_line + 1,
        exception: (*output.get(exception_line)?).to_owned(),
        location,
    })
}

/// Rust prints `panicked at LOCATION:`, the message on the next line, and optionally a backtrace.
fn find_rust_trace<'l>(output: &[&'l str]) -> Option<TraceMatch<'l>> {
    let start = output.iter().rposition(|line| line.starts_with("thread ") && line.contains(" panicked at "))?;
    let location = output[start].split_once(" panicked at ")?.1.strip_suffix(':');
    // Before Rust 1.73, the message was part of the first line.
    let message_line = start + usize::from(location.is_some());
    let end = end_of_block(output, message_line + 1, |line| is_indented(line) || line == "stack backtrace:");
    Some(TraceMatch { line_range: start..end, exception: (*output.get(message_line)?).to_owned(), location })
}

/// Go prints the message and then each goroutine, starting with the goroutine that panicked. Each frame has two lines.
fn find_go_trace<'l>(output: &[&'l str]) -> Option<TraceMatch<'l>> {
    let is_goroutine = |line: &str| line.starts_with("goroutine ");
    let start = output.iter().rposition(|line| starts_with_any(line, &GO_HEADERS))?;
    let first_frame_line = start + output[start..].iter().position(|line| is_goroutine(line))? + 1;
    let end = end_of_block(output, first_frame_line, |line| !is_goroutine(line));
    let is_user_frame = |frame: &&[&str; 2]| !starts_with_any(frame[0], &["panic(", "runtime."]);
    let file_line = output[first_frame_line..end].as_chunks().0.iter().find(is_user_frame).map(|frame| frame[1]);
    let location = file_line.and_then(|file_line| file_line.split(" +0x").next());
    Some(TraceMatch { line_range: start..end, exception: output[start].to_owned(), location })
}

/// Erlang and Elixir print the reason, followed by indented frames.
fn find_erlang_trace<'l>(output: &[&'l str]) -> Option<TraceMatch<'l>> {
    let start = output.iter().rposition(|line| starts_with_any(line, &ERLANG_HEADERS))?;
    // A `gen_server` prints the reason on the line after the header.
    let reason_line = start + usize::from(output[start].ends_with("=="));
    let end = end_of_block(output, reason_line + 1, is_indented);
    let exception = output.get(reason_line)?.trim_start_matches("** ").to_owned();
    let location =
        output[reason_line + 1..end].iter().find(|line| line.contains(".ex:") || line.contains(".exs:")).copied();
    let function_frame =
        output[reason_line + 1..end].iter().find_map(|line| line.trim_start().strip_prefix("in function "));
    Some(TraceMatch { line_range: start..end, exception, location: function_frame.or(location) })
}

/// Java and Node.js print the exception, followed by indented lines that start with "at".
fn find_indented_trace<'l>(output: &[&'l str]) -> Option<TraceMatch<'l>> {
    let is_frame = |line: &str| is_indented(line) && line.trim_start().starts_with("at ");
    let is_in_block =
        |line: &str| is_indented(line) || starts_with_any(line, &["Caused by: ", "Emitted 'error' event"]);
    let last_frame = output.iter().rposition(|line| is_frame(line))?;
    let header_line = output[..last_frame].iter().rposition(|line| !is_in_block(line))?;
    let mut message_lines = (header_line.saturating_sub(MAX_MESSAGE_LINES)..=header_line)
        .rev()
        .take_while(|&index| !is_frame(output[index]));
    let start = message_lines
        .find(|&index| !is_indented(output[index]) && looks_like_error(output[index]))
        .unwrap_or(header_line);
    let location = output[start..].iter().find(|line| is_frame(line)).copied();
    Some(TraceMatch {
        line_range: start..end_of_block(output, last_frame, is_in_block),
        exception: output[start].to_owned(),
        location,
    })
}

/// Returns whether a line looks like an error message, in any programming language.
pub(super) fn looks_like_error(line: &str) -> bool {
    let is_frame = is_indented(line) || line.starts_with("panic(");
    !is_frame
        && ["Error", "error:", "Exception", "panic", "fatal", "No such file"].iter().any(|word| line.contains(word))
}

#[cfg(test)]
mod tests {
    use netsplit_core::recording::log::LogLine;

    use super::*;

    fn find_trace(output: &str) -> Option<StackTrace> {
        StackTrace::find_last(&output.lines().collect::<Vec<_>>())
    }

    #[test]
    fn extracts_the_trace_of_each_runtime_from_surrounding_output() {
        let python = "Traceback (most recent call last):\n  File \"a.py\", line 1, in f\nKeyError: 1\n\
                      During handling of the above exception, another exception occurred:\n\
                      Traceback (most recent call last):\n  File \"a.py\", line 9, in <module>\n    f()\n  \
                      File \"a.py\", line 3, in f\n    g()\nValueError: bad";
        let rust = "thread 'main' (7) panicked at src/main.rs:4:5:\nno leader\nstack backtrace:\n   0: app::main\n      \
                    at ./src/main.rs:4:5";
        let go = "panic: nil map\ngoroutine 7 [running]:\npanic({0x1})\n\t/go/panic.go:9 +0x1\nmain.put()\n\t/a/main.go:12 +0x1d";
        let java = "Exception in thread \"main\" java.lang.IllegalStateException: x\n\tat A.b(A.java:3)\n\
                    Caused by: java.io.IOException\n\tat C.d(C.java:4)\n\t... 1 more";
        let node_js = "TypeError: bad\nsecond line\n    at put (/a/s.js:5:9)\n    at run (/a/s.js:8:1)";
        let node_event =
            "Error: lost\n    at put (/a/s.js:5:9)\nEmitted 'error' event on Client instance at:\n    at b";
        let elixir = "** (KeyError) key :a not found\n    (app 0.1.0) lib/a.ex:7: A.put/1";
        let erlang = "escript: exception error: bad argument\n  in function  a:put/1 (a.erl, line 7)";
        for (trace, trailing_output, exception, location) in [
            (python, "exiting", "ValueError: bad", "File \"a.py\", line 3, in f"),
            (rust, "note: Some details are omitted", "no leader", "src/main.rs:4:5"),
            (go, "goroutine 1 [select]:\nmain.main()\n\t/a/main.go:3", "panic: nil map", "/a/main.go:12"),
            (java, "exiting", "Exception in thread \"main\" java.lang.IllegalStateException: x", "A.b(A.java:3)"),
            (node_js, "Node.js v22.1.0", "TypeError: bad", "put (/a/s.js:5:9)"),
            (node_event, "Node.js v22.1.0", "Error: lost", "put (/a/s.js:5:9)"),
            (elixir, "Last message: :put", "(KeyError) key :a not found", "(app 0.1.0) lib/a.ex:7: A.put/1"),
            (erlang, "exiting", "escript: exception error: bad argument", "a:put/1 (a.erl, line 7)"),
        ] {
            let stack_trace = find_trace(&format!("listening\n{trace}\n{trailing_output}")).expect(trace);
            assert_eq!((&*stack_trace.exception, stack_trace.location.as_deref()), (exception, Some(location)));
            assert_eq!(stack_trace.lines.join("\n"), trace);
        }
    }

    #[test]
    fn a_long_trace_keeps_both_ends() {
        let frames = "  File \"a.py\", line 1, in f\n".repeat(500);
        let stack_trace =
            find_trace(&format!("{PYTHON_HEADER}\n{frames}RecursionError")).expect("the output has a trace");
        assert_eq!(stack_trace.lines.len(), MAX_TRACE_LINES);
        assert_eq!([&stack_trace.lines[10], &stack_trace.lines[19]], ["[483 lines omitted]", "RecursionError"]);
    }

    #[test]
    fn incomplete_and_old_traces_are_ignored() {
        for output in
            ["", PYTHON_HEADER, "thread 'a' panicked at b:", "panic: x", "  at noon", "** Reason for termination =="]
        {
            assert_eq!(find_trace(output), None, "{output}");
        }
        let log = Log::from_iter([PYTHON_HEADER, "KeyError: 1"].map(|text| LogLine {
            time: Duration::from_secs(1),
            host: "n1",
            text,
        }));
        let trace_at = |seconds| StackTrace::before_exit(&log, "n1", Duration::from_secs(seconds));
        assert!(trace_at(1).is_some() && trace_at(9).is_none());
    }
}
