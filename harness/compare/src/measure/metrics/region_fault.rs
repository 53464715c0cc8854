//! Measures the writes that vanish with lost hosts.

use std::ops::Range;
use std::time::Duration;

use netsplit_checker::{Operation, Outcome, Value};
use netsplit_workloads::Op;

use super::{group_by_key, is_acknowledged, is_write, served_at};
use crate::measure::estimate::{Estimate, to_ms};
use crate::measure::statistics::Ratio;

/// Returns whether a request got the response “not found” for a link that exists since the `setup`.
pub(crate) fn missed_existing_link(request: &Operation<'_>, setup: &[Op]) -> bool {
    request.outcome() == Outcome::Ok(&Value::Nil) && setup.iter().any(|op| op.key_value() == request.invocation.key)
}

/// The fate of the writes that were sent before a region was lost, and that were acknowledged.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct DataLoss {
    /// The writes that no surviving region returns, out of all of them.
    pub(crate) gone: Ratio,
    /// How long before the loss the oldest of these was acknowledged.
    pub(crate) oldest: Duration,
    /// How long before the loss the first of all writes was acknowledged.
    pub(crate) window: Duration,
    /// Whether a key could not be read at all, so that its data may still exist.
    pub(crate) is_unreadable: bool,
}

impl DataLoss {
    /// Returns the recovery point in milliseconds. It is infinite if the data cannot be read.
    pub(crate) fn recovery_point(self) -> Estimate {
        match self.gone.hits {
            _ if self.is_unreadable => Estimate::exact(f64::INFINITY),
            0 => Estimate::exact(0.0),
            // The first writes are gone too, so earlier ones could have been.
            _ if self.oldest * 10 > self.window * 9 => Estimate::more_than(to_ms(self.oldest)),
            _ => Estimate::exact(to_ms(self.oldest).max(1.0)),
        }
    }
}

/// Looks for the writes from before `loss` in the reads after it. Each of these writes must have its own key.
pub(crate) fn data_loss(operations: &[Operation<'_>], loss: &Range<Duration>, setup: &[Op]) -> DataLoss {
    let mut data_loss = DataLoss::default();
    for operations in group_by_key(operations) {
        let writes: Vec<&Operation<'_>> = operations.iter().filter(|operation| is_write(operation)).collect();
        let [write] = writes[..] else { continue };
        let Some(acknowledged_at) = served_at(write).filter(|_| is_acknowledged(write)) else { continue };
        // Other keys have earlier reads, or none at all.
        let reads = || operations.iter().filter(|read| read.f() == "read");
        if reads().next().is_none_or(|read| read.invocation.time < loss.end) {
            continue;
        }

        let late_reads = reads().filter(|read| !missed_existing_link(read, setup));
        let outcomes: Vec<Outcome<'_>> = late_reads.map(Operation::outcome).collect();
        let is_gone = !outcomes.contains(&Outcome::Ok(&write.invocation.value));
        data_loss.gone.record(is_gone);
        data_loss.is_unreadable |= !outcomes.iter().any(|outcome| matches!(outcome, Outcome::Ok(_)));
        let age = loss.start.saturating_sub(acknowledged_at);
        data_loss.window = data_loss.window.max(age);
        if is_gone {
            data_loss.oldest = data_loss.oldest.max(age);
        }
    }
    data_loss
}

#[cfg(test)]
mod tests {
    use netsplit_checker::{Actor, Event, History, Kind};

    use super::*;

    #[test]
    fn a_link_that_is_not_found_is_neither_served_nor_readable() {
        let event = |ms, kind, f: &str, value| Event {
            index: ms,
            time: Duration::from_millis(ms),
            process: Actor::Process(0),
            node: None,
            kind,
            f: f.into(),
            key: "k".into(),
            value,
            error: None,
        };
        let setup = [Op::on("k", "create", &["old"])];

        for (response, is_found) in [(Value::Nil, false), ("old".into(), true)] {
            let events = vec![
                event(0, Kind::Invoke, "write", "new".into()),
                event(1, Kind::Ok, "write", "new".into()),
                event(60, Kind::Invoke, "read", Value::Nil),
                event(61, Kind::Ok, "read", response),
            ];
            let history = History { events };
            let operations = history.operations().unwrap();
            let fault_until = |ms| Duration::from_millis(10)..Duration::from_millis(ms);

            assert_eq!(missed_existing_link(&operations[1], &setup), !is_found);
            assert_eq!(data_loss(&operations, &fault_until(50), &setup).is_unreadable, !is_found);
        }
    }

    #[test]
    fn a_loss_that_includes_the_first_writes_is_only_a_lower_limit() {
        let recovery_point = |oldest_ms| {
            let (oldest, window) = (Duration::from_millis(oldest_ms), Duration::from_secs(2));
            DataLoss { gone: Ratio { hits: 1, all: 9 }, oldest, window, is_unreadable: false }.recovery_point()
        };
        assert_eq!(recovery_point(1500), Estimate::exact(1500.0));
        assert_eq!(recovery_point(2000), Estimate::more_than(2000.0));
    }
}
