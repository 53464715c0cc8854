//! The `[recovery]` table, which bounds how a system may behave during and after faults.

use std::fmt;
use std::time::Duration;

use serde::{Deserialize, Serialize};

use crate::config_types::optional_keys::with_optional_keys;
use crate::config_types::{ProgramCluster, some_duration};

/// How long a system may make no progress after the last fault. The default exceeds the longest TCP retransmission
/// timeout and the reconnection delays of common client libraries.
const DEFAULT_STALL_TIMEOUT: Duration = Duration::from_mins(5);

/// How long netsplit waits for late work. The default exceeds the one-hour visibility timeout of common job queues.
const DEFAULT_MAX_WAIT: Duration = Duration::from_mins(65);

with_optional_keys! {
    /// The settings of the recovery checks. The checks run only if a plan has these settings.
    #[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
    #[serde(default, deny_unknown_fields)]
    #[non_exhaustive]
    pub struct RecoverySettings {
        /// The time after a fault within which the system must work again.
        #[serde(with = "some_duration")]
        pub within: Option<Duration>,
        /// The share of the main phase's requests that must succeed.
        pub min_success_rate: Option<Percentage>,
        /// The period before a crash or a power loss whose acknowledged writes may be lost.
        #[serde(with = "some_duration")]
        pub max_data_loss: Option<Duration>,
        /// The longest simulated time that netsplit waits for the system after the main phase.
        #[serde(with = "some_duration")]
        pub max_wait: Option<Duration>,
        /// The services whose crash may lose data within `max_data_loss`. By default, these are the services that store data.
        pub data_stores: Vec<String>,
        /// The services that may exit on their own, whether or not they are restarted.
        pub allow_exit: Vec<String>,
        /// Whether a request may stay open forever.
        pub allow_hung_requests: bool,
    }
}

/// The minimum time during which clients write data that must survive the first fault.
const DURABLE_WRITES_TIME: Duration = Duration::from_secs(5);

impl ProgramCluster {
    /// Returns the fault-free time at the start of the main phase. If the config allows the loss of recent writes, an
    /// earlier fault could not destroy anything that must survive.
    pub fn lead_in(&self) -> Duration {
        let max_loss = self.application.recovery.as_ref().and_then(|settings| settings.max_data_loss);
        max_loss.map_or(Duration::ZERO, |max_loss| max_loss + DURABLE_WRITES_TIME.max(max_loss / 3))
    }
}

impl RecoverySettings {
    /// Returns how long netsplit waits for a system that is working but has late work.
    pub fn late_work_timeout(&self) -> Duration {
        self.max_wait.unwrap_or(DEFAULT_MAX_WAIT.max(self.within.unwrap_or_default()))
    }

    /// Limits the default wait for late work to the wait for a system that makes no progress.
    pub fn skip_wait_for_redelivery(&mut self) {
        self.max_wait = self.max_wait.or(Some(self.stall_timeout()));
    }

    /// Returns how long netsplit waits for a system that makes no progress.
    pub fn stall_timeout(&self) -> Duration {
        DEFAULT_STALL_TIMEOUT.max(self.within.unwrap_or_default()).min(self.late_work_timeout())
    }
}

/// A percentage with up to two decimals, written as a string such as `99.5%`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "serde_json::Value", into = "String")]
pub struct Percentage {
    /// The value in hundredths of a percent.
    basis_points: u16,
}

impl Percentage {
    /// Returns whether `count` is at least this percentage of `total`.
    pub fn is_reached_by(self, count: usize, total: usize) -> bool {
        count * 10_000 >= total * usize::from(self.basis_points)
    }

    fn parse(text: &str) -> Option<Percentage> {
        let number = text.strip_suffix('%')?.trim();
        let (whole, fraction) = number.split_once('.').unwrap_or((number, ""));
        let basis_points: u16 = format!("{whole}{fraction:0<2}").parse().ok()?;
        (!whole.is_empty() && fraction.len() <= 2 && basis_points <= 10_000).then_some(Percentage { basis_points })
    }
}

impl TryFrom<serde_json::Value> for Percentage {
    type Error = &'static str;

    fn try_from(value: serde_json::Value) -> Result<Percentage, Self::Error> {
        value
            .as_str()
            .and_then(Percentage::parse)
            .ok_or("write a percentage from \"0%\" to \"100%\", such as \"99.5%\"")
    }
}

impl From<Percentage> for String {
    fn from(percentage: Percentage) -> String {
        percentage.to_string()
    }
}

impl fmt::Display for Percentage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let number = format!("{}.{:02}", self.basis_points / 100, self.basis_points % 100);
        write!(f, "{}%", number.trim_end_matches('0').trim_end_matches('.'))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_percentage_round_trips_and_other_text_is_rejected() {
        for basis_points in 0..=10_000 {
            let percentage = Percentage { basis_points };
            assert_eq!(Percentage::parse(&percentage.to_string()), Some(percentage));
        }
        for text in ["90", "0.9", "%", ".5%", "100.01%", "-1%", "1.234%", "1e2%", "99999%"] {
            assert_eq!(Percentage::parse(text), None, "{text}");
        }
    }
}
