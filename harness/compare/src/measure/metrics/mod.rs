//! The metrics. Each is a pure function of a recorded run.

pub mod aliases;
pub mod availability;
pub(crate) mod convergence;
pub(crate) mod cost;
pub mod freshness;
pub mod latency;
pub mod outage;
pub(crate) mod pause;
pub(crate) mod region_fault;
pub(crate) mod staleness;

use std::time::Duration;

use netsplit_checker::{Operation, Outcome, Value};
use netsplit_core::config::application::action_record::is_success;

use super::statistics::Ratio;

/// The count of one kind of anomaly in a history.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Tally {
    /// The anomalies, out of all opportunities for one.
    pub ratio: Ratio,
    /// The key that had the anomaly most often.
    pub(crate) example_key: Option<Value>,
    example_hits: u64,
}

impl Tally {
    fn add(&mut self, key: &Value, ratio: Ratio) {
        self.ratio.add(ratio);
        if ratio.hits > self.example_hits {
            self.example_hits = ratio.hits;
            self.example_key = Some(key.clone());
        }
    }
}

/// Returns the time at which the system served a request. A refusal, such as "this alias is taken", counts.
pub fn served_at(operation: &Operation<'_>) -> Option<Duration> {
    operation.completion.filter(|completion| is_success(completion)).map(|completion| completion.time)
}

/// Returns whether the system confirmed that a write took effect.
pub fn is_acknowledged(write: &Operation<'_>) -> bool {
    matches!(write.outcome(), Outcome::Ok(response) if response.as_refused().is_none())
}

/// Groups operations by key. Each group keeps the order of the invocations.
pub fn group_by_key<'h>(operations: &[Operation<'h>]) -> Vec<Vec<Operation<'h>>> {
    let mut operations = operations.to_vec();
    operations.sort_by_key(|operation| &operation.invocation.key);
    operations.chunk_by(|a, b| a.invocation.key == b.invocation.key).map(<[_]>::to_vec).collect()
}
