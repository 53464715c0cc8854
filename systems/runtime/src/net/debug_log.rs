//! Writes the steps of hosts to the debug log.

use std::fmt::Arguments;

use tracing::Level;

use super::message_text::format_message;
use crate::causes::Parents;

/// Logs a step at the level `DEBUG` if it belongs to an operation. Other steps, such as heartbeats, get the level `TRACE`.
pub(crate) fn log_step(text: Arguments<'_>) {
    if tracing::enabled!(Level::DEBUG) && Parents::current().operation.is_some() {
        tracing::debug!("{text}");
    } else {
        tracing::trace!("{text}");
    }
}

/// Formats a frame or a Redis reply as a part of one log line.
pub(crate) fn describe(bytes: &[u8]) -> String {
    format_message(bytes).unwrap_or_else(|| format!("{} bytes", bytes.len())).replace('\n', "\\n")
}
