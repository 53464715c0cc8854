//! The log of a run: what every node traced, in simulated time.

use std::cell::{Cell, RefCell};
use std::io;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use netsplit_runtime::node::pause::PauseGate;
use tracing::Level;
use tracing_subscriber::filter::Targets;
use tracing_subscriber::fmt::MakeWriter;
use tracing_subscriber::fmt::format::Writer;
use tracing_subscriber::fmt::time::FormatTime;
use tracing_subscriber::layer::SubscriberExt;

use crate::untrusted::escape_for_file;

/// The maximum size of a run's log. Later lines are dropped.
const MAX_LOG_BYTES: usize = 128 << 20;

/// The lines so far.
#[derive(Clone, Default)]
pub(crate) struct Log(Arc<Mutex<Vec<u8>>>);

impl Log {
    /// Adds text of netsplit's own.
    pub(crate) fn append(&self, text: &str) {
        self.0.lock().expect("the mutex is not poisoned").extend_from_slice(text.as_bytes());
    }

    /// Removes the log and returns it with control characters and CI commands escaped.
    pub(crate) fn take(&self) -> String {
        let bytes = std::mem::take(&mut *self.0.lock().expect("the mutex is not poisoned"));
        escape_for_file(&String::from_utf8_lossy(&bytes))
    }
}

/// What is worth a line: what systems say of themselves, and warnings of what they are built on.
pub fn log_filter() -> Targets {
    Targets::new()
        .with_default(Level::WARN)
        .with_target("netsplit", Level::INFO)
        .with_target("netsplit_systems", Level::INFO)
}

/// Runs `body` with everything that is traced on this thread going to `log`.
pub(crate) fn capture<T>(log: &Log, body: impl FnOnce() -> T) -> T {
    let subscriber = tracing_subscriber::fmt()
        .with_timer(SimulatedTimer)
        .with_ansi(false)
        .with_target(false)
        .with_writer(log.clone())
        .finish()
        .with(log_filter());
    tracing::subscriber::with_default(subscriber, body)
}

thread_local! {
    /// The time between two steps, when no host runs that could be asked for it.
    static TIME_BETWEEN_STEPS: Cell<Duration> = const { Cell::new(Duration::ZERO) };
    /// The host whose program wrote what is traced, where no task of that host does it.
    static HOST_OVERRIDE: RefCell<Option<Arc<str>>> = const { RefCell::new(None) };
}

/// What is traced between two steps from now on, such as the faults, is traced at this time.
pub(crate) fn set_time_between_steps(now: Duration) {
    TIME_BETWEEN_STEPS.set(now);
}

/// The simulated time, in a step and between two.
pub(crate) fn now() -> Duration {
    turmoil::sim_elapsed().unwrap_or_else(|| TIME_BETWEEN_STEPS.get())
}

/// What is traced in `trace` is this host's.
pub fn with_host(host: &str, trace: impl FnOnce()) {
    let previous_host = HOST_OVERRIDE.replace(Some(host.into()));
    trace();
    HOST_OVERRIDE.set(previous_host);
}

/// What a node logged.
pub struct Line<'l> {
    /// The simulated time of the line.
    pub at: Duration,
    /// The host that logged the line.
    pub host: &'l str,
    /// The message.
    pub text: &'l str,
}

/// The lines of a log that nodes wrote, as [`SimulatedTimer`] begins them.
pub fn lines(log: &str) -> impl Iterator<Item = Line<'_>> {
    log.lines().filter_map(|line| {
        let (time, rest) = line.trim_start().split_once("s ")?;
        let (host, rest) = rest.split_once(' ')?;
        let (level, text) = rest.trim_start().split_once(' ')?;
        let at = Duration::try_from_secs_f64(time.parse().ok()?).ok()?;
        (!host.is_empty() && level.parse::<Level>().is_ok()).then_some(Line { at, host, text })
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
