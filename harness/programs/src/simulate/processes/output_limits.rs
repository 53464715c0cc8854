//! Ends a run before the output of its programs fills netsplit's memory.
//!
//! The engine limits a single burst. These limits cover output that is spread over time, and they also apply in real
//! time.

use std::time::Duration;

use crate::exec::COMMAND_HOST;
use crate::program_output::{MAX_BYTES_PER_SECOND, MAX_LINE_BYTES, RateLimit};
use netsplit_core::plan::CLIENTS;
use netsplit_processes::{Error, Event};

use super::ProgramError;
use super::engine::{Programs, ProgramsState};

/// The maximum number of lines that one program prints in a second of simulated time.
const MAX_LINES_PER_SECOND: usize = 25_000;

/// The maximum number of bytes that a client program prints between two requests.
const MAX_BYTES_BETWEEN_REQUESTS: usize = 2 * MAX_LINE_BYTES;

/// Measures the standard output of one process.
pub(super) struct StdoutMeter {
    line_rate_limit: RateLimit,
    /// The length of the unfinished line.
    line_bytes: usize,
    /// The output of a client program since its last request.
    pub(super) bytes_since_request: usize,
}

impl StdoutMeter {
    pub(super) fn new() -> StdoutMeter {
        StdoutMeter { line_rate_limit: RateLimit::new(MAX_LINES_PER_SECOND), line_bytes: 0, bytes_since_request: 0 }
    }

    /// Counts `bytes` of output. The error describes the limit that was exceeded.
    fn record_output(&mut self, now: Duration, bytes: &[u8], is_client: bool) -> Result<(), String> {
        let mut start = 0;
        for end in memchr::memchr_iter(b'\n', bytes) {
            self.extend_line(end - start)?;
            (self.line_bytes, start) = (0, end + 1);
            if !self.line_rate_limit.try_consume(now, 1) {
                return Err(format!("printed more than {MAX_LINES_PER_SECOND} lines in one second"));
            }
        }
        self.extend_line(bytes.len() - start)?;
        self.bytes_since_request += if is_client { bytes.len() } else { 0 };
        if self.bytes_since_request > MAX_BYTES_BETWEEN_REQUESTS {
            return Err(format!("printed more than {} MiB for one request", MAX_BYTES_BETWEEN_REQUESTS >> 20));
        }
        Ok(())
    }

    fn extend_line(&mut self, byte_count: usize) -> Result<(), String> {
        self.line_bytes += byte_count;
        if self.line_bytes > MAX_LINE_BYTES {
            return Err(format!("printed a line longer than {} MiB", MAX_LINE_BYTES >> 20));
        }
        Ok(())
    }
}

impl ProgramsState {
    /// Counts the bytes of an event that netsplit has to buffer, and returns an error if they exceed a limit.
    pub(super) fn check_output_limits(&mut self, event: &Event) -> Result<(), Error> {
        let now = self.engine.now();
        let (node, bytes) = match event {
            Event::Printed { node, bytes } => {
                let printing_node = &mut self.nodes[node.0];
                let result = printing_node.stdout_meter.record_output(now, bytes, printing_node.name == CLIENTS);
                result.map_err(|limit_description| limit_error(&printing_node.name, limit_description))?;
                (node.0, bytes)
            }
            Event::Datagram { node, bytes, .. } => (node.0, bytes),
            // A connection between two programs has flow control, so only connections to netsplit's own clients count.
            Event::Sent { end, bytes } => match self.connections.get(end) {
                Some(connection) => (connection.node_index, bytes),
                None => return Ok(()),
            },
            _ => return Ok(()),
        };
        if self.output_rate_limit.try_consume(now, bytes.len()) {
            return Ok(());
        }
        Err(limit_error(
            &self.nodes[node].name,
            format!("exceeded the cluster's output limit of {} MiB in one second", MAX_BYTES_PER_SECOND >> 20),
        ))
    }
}

/// Returns the error for a program on `node` that exceeded the limit that `excess` describes.
fn limit_error(node: &str, excess: String) -> Error {
    Error::Excess { node: node.to_owned(), program: "the program".into(), excess }
}

impl Programs {
    /// Ends the run because of a limit that `node` exceeded.
    pub(crate) fn fail_on_limit(&self, node: &str, limit_description: String) {
        self.0.borrow_mut().fail(limit_error(node, limit_description));
    }
}

/// Converts an error of the engine. A client program that exceeds a limit is a setup error, not a finding about the
/// cluster.
pub(super) fn to_program_error(error: Error) -> ProgramError {
    let is_client = |node: &str| node.trim_end_matches(|c: char| c.is_ascii_digit()) == CLIENTS;
    match error {
        Error::Excess { node, excess, .. } if is_client(&node) => {
            ProgramError::Client(format!("a client program {excess}"))
        }
        Error::Excess { node, program, excess } if node == COMMAND_HOST => {
            ProgramError::Client(format!("the command `{program}` {excess}"))
        }
        error => error.into(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_line_may_have_exactly_the_maximum_length() {
        let (mut meter, half_line) = (StdoutMeter::new(), vec![b'x'; MAX_LINE_BYTES / 2]);
        for bytes in [&half_line[..], &half_line, b"\n", &half_line, &half_line] {
            meter.record_output(Duration::ZERO, bytes, false).unwrap();
        }
        assert_eq!(
            meter.record_output(Duration::ZERO, b"x\n", false).unwrap_err(),
            "printed a line longer than 16 MiB"
        );
    }

    #[test]
    fn only_a_client_is_limited_between_requests() {
        let line = [&vec![b'x'; MAX_LINE_BYTES - 1][..], b"\n"].concat();
        for is_client in [false, true] {
            let mut meter = StdoutMeter::new();
            let results = [(); 3].map(|()| meter.record_output(Duration::ZERO, &line, is_client).is_ok());
            assert_eq!(results, [true, true, !is_client]);
        }
    }
}
