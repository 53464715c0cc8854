//! Parses the `--latency` of a comparison, which can be finer than that of a single run.

use std::fmt;
use std::str::FromStr;
use std::time::Duration;

use netsplit_core::plan::LinkLatency;

const MAX_MS: u64 = 500;

/// The one-way latency of the links.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Latency {
    /// A value that `netsplit run` accepts.
    Coarse(LinkLatency),
    /// Any other number of milliseconds. It is simulated like a study with one region.
    Fine(u64),
}

impl Default for Latency {
    fn default() -> Latency {
        Latency::Coarse(LinkLatency::default())
    }
}

impl FromStr for Latency {
    type Err = String;

    fn from_str(text: &str) -> Result<Latency, String> {
        match (text.parse(), humantime::parse_duration(text)) {
            (Ok(latency), _) => Ok(Latency::Coarse(latency)),
            (Err(error), Err(_)) => Err(error),
            (Err(_), Ok(time)) => {
                let ms = (1..=MAX_MS).find(|ms| Duration::from_millis(*ms) == time);
                ms.map(Latency::Fine)
                    .ok_or_else(|| format!("the latency must be from 1ms to {MAX_MS}ms, in steps of 1ms"))
            }
        }
    }
}

impl fmt::Display for Latency {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Latency::Coarse(latency) => latency.fmt(f),
            Latency::Fine(ms) => write!(f, "{ms}ms"),
        }
    }
}
