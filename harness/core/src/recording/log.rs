//! Collects the log of a run: the `tracing` output of every node, with simulated timestamps.

use std::cell::{Cell, RefCell};
use std::io;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use netsplit_runtime::node::pause::PauseGate;
use tracing::Level;
use tracing_subscriber::filter::{LevelFilter, ParseError, Targets};
use tracing_subscriber::fmt::MakeWriter;
use tracing_subscriber::fmt::format::Writer;
use tracing_subscriber::fmt::time::FormatTime;
use tracing_subscriber::layer::SubscriberExt;

use crate::untrusted::escape_for_file;

/// The maximum size of a run's log. Later lines are dropped.
const MAX_LOG_BYTES: usize = 128 << 20;

/// A shared buffer that holds the log lines of a run.
#[derive(Clone, Default)]
pub struct Log(Arc<Mutex<Vec<u8>>>);

impl Log {
    /// Appends text from netsplit itself.
    pub fn append(&self, text: &str) {
        self.0.lock().expect("the mutex is not poisoned").extend_from_slice(text.as_bytes());
    }

    /// Removes the log and returns it with control characters and CI commands escaped.
    pub fn take(&self) -> String {
        let bytes = std::mem::take(&mut *self.0.lock().expect("the mutex is not poisoned"));
        escape_for_file(&String::from_utf8_lossy(&bytes))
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
pub fn capture<T>(log: &Log, body: impl FnOnce() -> T) -> T {
    if let Err(error) = requested_levels() {
        log.append(&format!("RUST_LOG is ignored: {error}\n"));
    }

    let subscriber = tracing_subscriber::fmt()
        .with_max_level(Level::TRACE)
        .with_timer(SimulatedTimer)
        .with_ansi(false)
        .with_target(false)
        .with_writer(log.clone())
        .finish()
        .with(log_filter());
    tracing::subscriber::with_default(subscriber, body)
}

thread_local! {
    /// The current time between two simulation steps, when turmoil's clock is unavailable because no host is running.
    static TIME_BETWEEN_STEPS: Cell<Duration> = const { Cell::new(Duration::ZERO) };
    /// The host that log lines are attributed to when they are not emitted by one of that host's tasks.
    static HOST_OVERRIDE: RefCell<Option<Arc<str>>> = const { RefCell::new(None) };
}

/// Sets the timestamp for lines that are logged between two simulation steps, such as fault events.
pub fn set_time_between_steps(now: Duration) {
    TIME_BETWEEN_STEPS.set(now);
}

/// Returns the simulated time at the most recent boundary between two steps.
pub fn time_between_steps() -> Duration {
    TIME_BETWEEN_STEPS.get()
}

/// Returns the simulated time, both during a step and between steps.
pub fn now() -> Duration {
    turmoil::sim_elapsed().unwrap_or_else(|| TIME_BETWEEN_STEPS.get())
}

/// Runs `body`, and attributes the lines that it logs to `host`.
pub fn with_host(host: &str, body: impl FnOnce()) {
    let previous_host = HOST_OVERRIDE.replace(Some(host.into()));
    body();
    HOST_OVERRIDE.set(previous_host);
}

/// A log line written by a node.
pub struct LogLine<'l> {
    /// The simulated time of the line.
    pub time: Duration,
    /// The host that logged the line.
    pub host: &'l str,
    /// The message.
    pub text: &'l str,
}

/// Parses the lines of `log` that nodes wrote. Each such line starts with the prefix that [`SimulatedTimer`] formats.
///
/// Lines at the levels `DEBUG` and `TRACE` are skipped, so that they appear in no verdict or report.
pub fn parse_lines(log: &str) -> impl Iterator<Item = LogLine<'_>> {
    log.lines().filter_map(|line| {
        let (time, rest) = line.trim_start().split_once("s ")?;
        let (host, rest) = rest.split_once(' ')?;
        let (level, text) = rest.trim_start().split_once(' ')?;
        let at = Duration::try_from_secs_f64(time.parse().ok()?).ok()?;
        let is_default_level = level.parse::<Level>().is_ok_and(|level| level <= Level::INFO);
        (!host.is_empty() && is_default_level).then_some(LogLine { time: at, host, text })
    })
}

struct SimulatedTimer;

impl FormatTime for SimulatedTimer {
    fn format_time(&self, out: &mut Writer<'_>) -> std::fmt::Result {
        write!(out, "{:>9.3}s", now().as_secs_f64())?;
        let host = HOST_OVERRIDE.with_borrow(Clone::clone).or_else(PauseGate::current_host);
        host.map_or(Ok(()), |host| write!(out, " {host}"))
    }
}

impl<'a> MakeWriter<'a> for Log {
    type Writer = Log;

    fn make_writer(&'a self) -> Log {
        self.clone()
    }
}

impl io::Write for Log {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let mut log = self.0.lock().expect("the mutex is not poisoned");
        if log.len() < MAX_LOG_BYTES {
            log.extend_from_slice(bytes);
            if log.len() >= MAX_LOG_BYTES {
                writeln!(log, "The log reached its limit of {} MiB. Later lines are omitted.", MAX_LOG_BYTES >> 20)?;
            }
        }
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
