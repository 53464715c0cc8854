//! Carries `tracing` spans from host to host, so that a debug log can attribute each line to a client's operation.
//!
//! A real system sends a trace ID with each message. That would change the bytes of a run, so the simulated hosts share
//! a table instead: the sender stores its span under something that identifies the message, and the receiver looks it
//! up. The table exists only while debug logging is enabled, and it affects nothing but the log.

use std::collections::BTreeMap;
use std::fmt::{Arguments, Display};
use std::ops::RangeInclusive;
use std::sync::{Arc, Mutex};

use tracing::{Level, Span};

use super::message_text::format_message;
use super::{Backend, Net, Stream};

/// The stored spans of a run, keyed by a name and a number.
pub(super) type SpanTable = Arc<Mutex<BTreeMap<(String, u64), Span>>>;

/// The part of a run's span table that belongs to one protocol or one connection. Clones share the same spans.
#[derive(Clone, Debug, Default)]
pub struct SharedSpans(Option<Scope>);

#[derive(Clone, Debug)]
struct Scope {
    table: SpanTable,
    prefix: Arc<str>,
}

impl Scope {
    fn full_name(&self, name: impl Display) -> String {
        format!("{} {name}", self.prefix)
    }
}

impl SharedSpans {
    /// Returns `false` if no span is ever stored.
    pub fn is_enabled(&self) -> bool {
        self.0.is_some()
    }

    /// Stores the current span under `name` and `number`, and replaces any earlier span.
    pub fn share(&self, name: impl Display, number: u64) {
        let Some(scope) = &self.0 else { return };
        let key = (scope.full_name(name), number);
        let span = Span::current();

        let mut table = scope.table.lock().expect("the mutex is not poisoned");
        if span.is_none() {
            table.remove(&key);
        } else {
            table.insert(key, span);
        }
    }

    /// Returns the span under `name` and `number`, or else a disabled span.
    pub fn get(&self, name: impl Display, number: u64) -> Span {
        self.range(name, number..=number).pop().unwrap_or_else(Span::none)
    }

    /// Returns the spans under `name` and any of `numbers`.
    pub fn range(&self, name: impl Display, numbers: RangeInclusive<u64>) -> Vec<Span> {
        let Some(scope) = &self.0 else { return Vec::new() };
        if numbers.is_empty() {
            return Vec::new();
        }

        let name = scope.full_name(name);
        let keys = (name.clone(), *numbers.start())..=(name, *numbers.end());
        scope.table.lock().expect("the mutex is not poisoned").range(keys).map(|(_, span)| span.clone()).collect()
    }

    /// Stores the current span for the next request on a connection that carries one request at a time.
    pub fn share_request(&self) {
        self.share("request", 0);
    }

    /// Returns the span of the latest [`SharedSpans::share_request`].
    pub(crate) fn request(&self) -> Span {
        self.get("request", 0)
    }
}

impl Net {
    /// Returns the spans that all hosts share under `prefix`. Real hosts share nothing.
    #[doc(hidden)]
    pub fn shared_spans(&self, prefix: impl Display) -> SharedSpans {
        match &self.backend {
            Backend::Simulated { recorder, .. } if tracing::enabled!(Level::DEBUG) => {
                SharedSpans(Some(Scope { table: recorder.spans.clone(), prefix: prefix.to_string().into() }))
            }
            _ => SharedSpans(None),
        }
    }
}

impl Stream {
    /// Returns the spans that the two ends of this connection share.
    #[doc(hidden)]
    pub fn shared_spans(&self) -> SharedSpans {
        let mut hosts = [self.net.host(), &self.peer];
        if !self.connection.is_initiator {
            hosts.reverse();
        }
        self.net.shared_spans(format_args!("{}:{} {}", hosts[0], self.connection.port, hosts[1]))
    }
}

/// Returns the current span, or a disabled span without debug logging.
pub fn current() -> Span {
    if tracing::enabled!(Level::DEBUG) { Span::current() } else { Span::none() }
}

/// Logs a step at the level `DEBUG` if it belongs to a span. Other steps, such as heartbeats, get the level `TRACE`.
pub(crate) fn log_step(text: Arguments<'_>) {
    if current().is_none() {
        tracing::trace!("{text}");
    } else {
        tracing::debug!("{text}");
    }
}

/// Formats a frame or a Redis reply as a part of one log line.
pub(crate) fn describe(bytes: &[u8]) -> String {
    format_message(bytes).unwrap_or_else(|| format!("{} bytes", bytes.len())).replace('\n', "\\n")
}
