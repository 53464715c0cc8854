//! Limits on the output that a program produces without flow control, and on the input that it leaves unread.
//!
//! A program that exceeds a limit ends the run with [`Error::Excess`](crate::Error::Excess).

/// The maximum number of bytes that a node writes to its log file in one run.
pub(crate) const MAX_LOG_BYTES: u64 = 256 << 20;

/// The maximum number of bytes that may wait for a program to read its standard input.
pub(crate) const MAX_UNREAD_INPUT_BYTES: usize = 64 << 20;

/// Describes a program that exceeded [`MAX_LOG_BYTES`].
pub(crate) fn log_limit_message() -> String {
    format!("logged more than {} MiB", MAX_LOG_BYTES >> 20)
}

/// Describes a program that exceeded [`MAX_UNREAD_INPUT_BYTES`].
pub(crate) fn input_limit_message() -> String {
    format!("left more than {} MiB of its standard input unread", MAX_UNREAD_INPUT_BYTES >> 20)
}
