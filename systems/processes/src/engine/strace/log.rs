//! Writes the lines of one node's system call log.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, BufWriter, Write};
use std::time::Duration;

use super::arguments::Invocation;
use crate::engine::ThreadId;

/// The size at which a log is cut off.
const MAX_LOG_BYTES: u64 = 4 << 30;

/// The thread and the time that a line starts with.
#[derive(Clone, Copy, Debug)]
pub(super) struct LinePrefix {
    pub(super) virtual_tid: i32,
    /// The simulated time on the node, which advances slightly while a thread runs.
    pub(super) time: Duration,
    /// The simulated time of the cluster, which advances only while all threads are blocked.
    pub(super) cluster_time: Duration,
}

/// The log of one node.
#[derive(Debug)]
pub(super) struct SyscallLog {
    file: BufWriter<File>,
    written_bytes: u64,
    /// The first error, after which nothing more is written.
    error: Option<io::Error>,
    unfinished_calls: BTreeMap<ThreadId, Invocation>,
    /// The thread whose call is on the last line, and the cluster time of that call, if the line has no result yet.
    open_line: Option<(ThreadId, Duration)>,
}

impl SyscallLog {
    pub(super) fn new(file: File) -> SyscallLog {
        let file = BufWriter::new(file);
        SyscallLog { file, written_bytes: 0, error: None, unfinished_calls: BTreeMap::new(), open_line: None }
    }

    /// Writes the name of a call and its input arguments, unless the thread is only repeating its unfinished call.
    pub(super) fn begin_call(&mut self, id: ThreadId, prefix: LinePrefix, call: Invocation) {
        if self.unfinished_calls.get(&id).is_some_and(|unfinished_call| unfinished_call.number == call.number) {
            return;
        }
        self.finish_call(id, prefix, None);
        self.start_line(prefix, &call.format_entry());
        self.unfinished_calls.insert(id, call);
        self.open_line = Some((id, prefix.cluster_time));
    }

    /// Writes the output arguments and the result of a thread's unfinished call, if it has one. `result` is `None` if
    /// the call never returns.
    pub(super) fn finish_call(&mut self, id: ThreadId, prefix: LinePrefix, result: Option<i64>) {
        let Some(call) = self.unfinished_calls.remove(&id) else { return };
        if self.open_line.take_if(|open_line| *open_line == (id, prefix.cluster_time)).is_none() {
            self.start_line(prefix, &format!("<... {} resumed>", call.name()));
        }
        self.write(&call.format_exit(result));
        self.write("\n");
    }

    /// Writes a complete line.
    pub(super) fn write_line(&mut self, prefix: LinePrefix, text: &str) {
        self.start_line(prefix, text);
        self.write("\n");
    }

    /// Flushes the log, and returns the first error that occurred while writing it.
    pub(super) fn finish(mut self) -> io::Result<()> {
        self.close_open_line();
        let flush_result = self.file.flush();
        self.error.map_or(flush_result, Err)
    }

    fn start_line(&mut self, LinePrefix { virtual_tid, time, .. }: LinePrefix, text: &str) {
        self.close_open_line();
        self.write(&format!("{virtual_tid:<5} {}.{:06} {text}", time.as_secs(), time.subsec_micros()));
    }

    fn close_open_line(&mut self) {
        if self.open_line.take().is_some() {
            self.write(" <unfinished ...>\n");
        }
    }

    fn write(&mut self, text: &str) {
        if self.error.is_some() {
            return;
        }
        self.written_bytes += text.len() as u64;
        self.error = if self.written_bytes > MAX_LOG_BYTES {
            Some(io::Error::other(format!("the log was cut off at the limit of {} GiB", MAX_LOG_BYTES >> 30)))
        } else {
            self.file.write_all(text.as_bytes()).err()
        };
    }
}
