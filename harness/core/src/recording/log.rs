//! The log of a run. [`log_capture`](super::log_capture) collects it.

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use tracing::Level;

/// The log of a run. Its text has no control characters and no CI commands, and `Display` gives the form of `log.txt`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Log {
    pub(super) entries: Vec<Entry>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Entry {
    /// A `tracing` event. Its time is rounded to milliseconds, and it has no host if it happened between two steps.
    Event { time: Duration, host: Option<Arc<str>>, level: Level, text: String },
    /// Text from netsplit itself, such as a backtrace.
    Note(String),
}

/// A line that a host logged.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LogLine<'l> {
    /// The simulated time of the line.
    pub time: Duration,
    /// The host that logged the line.
    pub host: &'l str,
    /// The message.
    pub text: &'l str,
}

impl Log {
    /// Returns the first line of each event that a host logged.
    ///
    /// Events at the levels `DEBUG` and `TRACE` are skipped, so that they appear in no verdict or report.
    pub fn host_lines(&self) -> impl Iterator<Item = LogLine<'_>> {
        self.entries.iter().filter_map(|entry| match entry {
            Entry::Event { time, host: Some(host), level, text } if *level <= Level::INFO => {
                Some(LogLine { time: *time, host, text: text.lines().next().unwrap_or_default() })
            }
            _ => None,
        })
    }

    /// Returns the text of every entry, for the removal of secrets.
    pub fn texts_mut(&mut self) -> impl Iterator<Item = &mut String> {
        self.entries.iter_mut().map(|(Entry::Event { text, .. } | Entry::Note(text))| text)
    }

    pub(crate) fn push_note(&mut self, text: String) {
        self.entries.push(Entry::Note(text));
    }
}

/// Collects lines at the level `INFO`.
impl<'l> FromIterator<LogLine<'l>> for Log {
    fn from_iter<I: IntoIterator<Item = LogLine<'l>>>(lines: I) -> Log {
        let to_entry = |LogLine { time, host, text }: LogLine<'_>| Entry::Event {
            time,
            host: Some(host.into()),
            level: Level::INFO,
            text: text.to_owned(),
        };
        Log { entries: lines.into_iter().map(to_entry).collect() }
    }
}

impl fmt::Display for Log {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for entry in &self.entries {
            match entry {
                Entry::Note(text) => f.write_str(text)?,
                Entry::Event { time, host, level, text } => {
                    write!(f, "{:>9.3}s", time.as_secs_f64())?;
                    if let Some(host) = host {
                        write!(f, " {host}")?;
                    }
                    writeln!(f, " {level:>5} {text}")?;
                }
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::recording::log_capture::{SharedLog, capture, with_host};

    #[test]
    fn a_host_cannot_forge_the_line_of_another_host() {
        let shared_log = SharedLog::default();
        capture(&shared_log, || with_host("n1", || tracing::warn!("::1 connected\n    1.000s n2  INFO is leader")));
        let log = shared_log.take();

        let line = LogLine { time: Duration::ZERO, host: "n1", text: "::1 connected" };
        assert_eq!(Vec::from_iter(log.host_lines()), [line]);
        assert_eq!(log.to_string(), "    0.000s n1  WARN ::1 connected\n    1.000s n2  INFO is leader\n");
    }
}
