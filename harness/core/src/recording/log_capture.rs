//! Collects the log of a run: the `tracing` output of every node, with simulated timestamps.

use std::io;
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use netsplit_runtime::context::RunContext;
use netsplit_runtime::node::pause::PauseGate;
use tracing::{Level, Metadata};
use tracing_subscriber::filter::{LevelFilter, ParseError, Targets};
use tracing_subscriber::fmt::MakeWriter;
use tracing_subscriber::layer::SubscriberExt;

use super::log::{Entry, Log};
use crate::untrusted::escape_for_file;

/// The maximum size of a run's log. Later lines are dropped.
const MAX_LOG_BYTES: usize = 128 << 20;

/// The log of a run in progress. Clones share their entries.
#[derive(Clone, Default)]
pub struct SharedLog(Arc<Mutex<LogBuffer>>);

#[derive(Default)]
struct LogBuffer {
    log: Log,
    size_bytes: usize,
}

impl SharedLog {
    /// Appends text from netsplit itself.
    pub fn append(&self, text: &str) {
        self.lock().log.push_note(escape_for_file(text));
    }

    /// Removes and returns the log.
    pub fn take(&self) -> Log {
        std::mem::take(&mut *self.lock()).log
    }

    fn lock(&self) -> MutexGuard<'_, LogBuffer> {
        self.0.lock().expect("the mutex is not poisoned")
    }
}

/// Returns the log filter: `INFO` for netsplit and its systems, `WARN` for all other crates, and whatever `RUST_LOG` adds.
pub fn log_filter() -> Targets {
    let requested = requested_levels().unwrap_or_default();
    let default_level = requested.default_level().unwrap_or(LevelFilter::WARN);
    let own_level =
        requested.iter().find(|(target, _)| *target == "netsplit").map_or(default_level, |(_, level)| level);

    // Verdicts and reports use the default lines, so `RUST_LOG` cannot remove them. turmoil would only repeat the trace.
    Targets::new()
        .with_default(default_level.max(LevelFilter::WARN))
        .with_targets(requested.into_iter().map(|(target, level)| {
            let min_level = if target.starts_with("netsplit") { LevelFilter::INFO } else { LevelFilter::WARN };
            (target, level.max(min_level))
        }))
        .with_target("netsplit", own_level.max(LevelFilter::INFO))
        .with_target("turmoil", Level::WARN)
}

/// Returns whether `RUST_LOG` asks for the steps of the hosts.
pub(crate) fn is_verbose() -> bool {
    let filter = log_filter();
    filter.iter().map(|(_, level)| level).chain(filter.default_level()).any(|level| level > LevelFilter::INFO)
}

fn requested_levels() -> Result<Targets, ParseError> {
    std::env::var("RUST_LOG").map_or_else(|_| Ok(Targets::new()), |directives| directives.parse())
}

/// Runs `body`, and writes all `tracing` output of this thread to `log`.
pub fn capture<T>(log: &SharedLog, body: impl FnOnce() -> T) -> T {
    if let Err(error) = requested_levels() {
        log.append(&format!("RUST_LOG is ignored: {error}\n"));
    }

    let subscriber = tracing_subscriber::fmt()
        .with_max_level(Level::TRACE)
        .without_time()
        .with_level(false)
        .with_ansi(false)
        .with_target(false)
        .with_writer(log.clone())
        .finish()
        .with(log_filter());
    tracing::subscriber::with_default(subscriber, body)
}

/// Sets the timestamp for lines that are logged between two simulation steps, such as fault events.
pub fn set_time_between_steps(now: Duration) {
    RunContext::with(|context| context.time_between_steps.set(now));
}

/// Returns the simulated time at the most recent boundary between two steps.
pub fn time_between_steps() -> Duration {
    RunContext::with(|context| context.time_between_steps.get())
}

/// Returns the simulated time, both during a step and between steps.
pub fn now() -> Duration {
    turmoil::sim_elapsed().unwrap_or_else(time_between_steps)
}

/// Runs `body`, and attributes the lines that it logs to `host`.
pub fn with_host(host: &str, body: impl FnOnce()) {
    let previous_host = RunContext::with(|context| context.log_host.replace(Some(host.into())));
    body();
    RunContext::with(|context| context.log_host.replace(previous_host));
}

impl<'a> MakeWriter<'a> for SharedLog {
    type Writer = EventWriter<'a>;

    fn make_writer(&'a self) -> EventWriter<'a> {
        EventWriter { log: self, level: Level::INFO }
    }

    fn make_writer_for(&'a self, event: &Metadata<'_>) -> EventWriter<'a> {
        EventWriter { log: self, level: *event.level() }
    }
}

/// Adds one event to a log. `tracing` passes it the whole text in one call.
pub struct EventWriter<'a> {
    log: &'a SharedLog,
    level: Level,
}

impl io::Write for EventWriter<'_> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let mut buffer = self.log.lock();
        if buffer.size_bytes >= MAX_LOG_BYTES {
            return Ok(bytes.len());
        }

        let time = Duration::from_millis(u64::try_from((now().as_micros() + 500) / 1000).unwrap_or(u64::MAX));
        let host = RunContext::with(|context| context.log_host.borrow().clone()).or_else(PauseGate::current_host);
        let text = escape_within_line(&String::from_utf8_lossy(bytes.strip_suffix(b"\n").unwrap_or(bytes)));
        buffer.log.entries.push(Entry::Event { time, host, level: self.level, text });

        buffer.size_bytes += size_of::<Entry>() + bytes.len();
        if buffer.size_bytes >= MAX_LOG_BYTES {
            let limit = MAX_LOG_BYTES >> 20;
            buffer.log.push_note(format!("The log reached its limit of {limit} MiB. Later lines are omitted.\n"));
        }
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// Escapes text that follows a timestamp. Some CI commands take effect only at the start of a line.
fn escape_within_line(text: &str) -> String {
    escape_for_file(&format!("s {text}")).split_off(2)
}
