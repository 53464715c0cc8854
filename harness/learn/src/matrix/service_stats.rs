//! Measures the availability, the latency and the traffic of all requests under one nemesis.

use std::time::Duration;

use netsplit_runtime::net::message_log::MessageEvent;

use netsplit_compare::metrics::streams::after_warm_up;
use netsplit_compare::metrics::totals::Totals;
use netsplit_compare::statistics::{Ratio, fraction, percentile};

use crate::plan::case::Case;
use crate::recording::Recording;

/// The availability, latency and traffic of the main phase, without its first fifth.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ServiceStats {
    /// The successful requests, out of all requests.
    pub answered: Ratio,
    /// The successful requests at the majority in the long partitions of `netsplit compare`. Only the nemesis `partition` has them.
    pub majority: Ratio,
    /// The same at the other nodes.
    pub minority: Ratio,
    /// The latencies of the successful requests, except for those that count a click or claim an alias.
    pub latencies: Vec<Duration>,
    /// The number of messages that were sent.
    pub messages: u64,
}

impl ServiceStats {
    /// Measures a recorded run.
    pub fn from_run(case: &Case, recording: &Recording) -> ServiceStats {
        let operations = recording.history.operations().unwrap_or_default();
        let period = after_warm_up(case);
        let sent_messages = recording.record.messages.iter().filter(|message| message.what == MessageEvent::Send);
        let messages = sent_messages.filter(|message| period.contains(&message.time())).count();
        let Totals { served, latencies, .. } = Totals::new(case, recording, &operations);
        ServiceStats { answered: served, latencies, messages: messages as u64, ..ServiceStats::default() }
    }

    /// Adds the figures of another run, and sorts the latencies.
    pub fn merge(&mut self, other: ServiceStats) {
        self.answered.add(other.answered);
        self.messages += other.messages;
        self.latencies.extend(other.latencies);
        self.latencies.sort_unstable();
    }

    /// Reduces the samples to the figures that a table shows.
    pub fn figures(&self) -> ServiceFigures {
        ServiceFigures {
            availability: SuccessRate::from_ratio(self.answered),
            majority: SuccessRate::from_ratio(self.majority),
            minority: SuccessRate::from_ratio(self.minority),
            p50: percentile(&self.latencies, 50),
            p99: percentile(&self.latencies, 99),
            messages_per_operation: fraction(Ratio { hits: self.messages, all: self.answered.all }),
        }
    }
}

/// The figures of [`ServiceStats`], without the samples. A figure is `None` if no request contributed to it.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct ServiceFigures {
    /// The success rate of all requests.
    pub availability: Option<SuccessRate>,
    /// The success rate on the majority side of a partition.
    pub majority: Option<SuccessRate>,
    /// The success rate on the minority side of a partition.
    pub minority: Option<SuccessRate>,
    /// The median latency.
    pub p50: Option<Duration>,
    /// The 99th percentile of the latency.
    pub p99: Option<Duration>,
    /// The network messages per request.
    pub messages_per_operation: Option<f64>,
}

/// The share of requests that succeeded.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct SuccessRate {
    /// The share, from 0 to 1.
    pub fraction: f64,
    /// The sample size, which the tables of earlier releases lack.
    pub requests: Option<u64>,
}

impl SuccessRate {
    fn from_ratio(ratio: Ratio) -> Option<SuccessRate> {
        Some(SuccessRate { fraction: fraction(ratio)?, requests: Some(ratio.all) })
    }
}
