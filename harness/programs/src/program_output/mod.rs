//! Bounded buffers, rate limits and parsers for the output of programs under test.

mod line_buffer;
mod rate_limit;
pub(crate) mod sdk;

pub(crate) use line_buffer::LineBuffer;
pub(crate) use rate_limit::RateLimit;

/// The maximum length of a line that a client program or a Maelstrom node prints on its standard output.
pub(crate) const MAX_LINE_BYTES: usize = 16 << 20;

/// The maximum number of bytes that netsplit buffers for the programs of a run in one second of simulated time.
pub(crate) const MAX_BYTES_PER_SECOND: usize = 128 << 20;
