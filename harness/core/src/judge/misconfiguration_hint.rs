//! Detects signs that the test is misconfigured, as opposed to a bug in the system under test.

use netsplit_checker::{History, Operation, Value};

/// The minimum number of writes and of reads needed to rule out a coincidence.
const MIN_OPERATIONS: usize = 5;

/// Returns a troubleshooting hint if the history as a whole is implausible for any working service.
pub fn misconfiguration_hint(history: &History) -> Option<&'static str> {
    let operations = history.operations().ok()?;
    let ok_values = |op_name: &str| -> Vec<&Value> {
        operations.iter().filter(|operation| operation.f() == op_name).filter_map(Operation::response).collect()
    };
    let (write_count, read_values) = (ok_values("write").len(), ok_values("read"));
    let is_empty_result = |value: &&Value| value.is_nil() || value.as_list().is_some_and(<[Value]>::is_empty);
    let all_reads_empty =
        write_count >= MIN_OPERATIONS && read_values.len() >= MIN_OPERATIONS && read_values.iter().all(is_empty_result);
    all_reads_empty.then_some(
        "No read returned a written value. Check that the client requests the right path and parses the \
         response correctly.",
    )
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use netsplit_checker::{Actor, Event, Kind};

    use super::*;

    /// Builds a history of alternating writes and reads, in which every read returns `read_value`.
    fn alternating_history(count: u64, read_value: &Value) -> History {
        let key = &Value::from("k");
        let event = |index, kind, op_name, value| Event {
            index,
            time: Duration::from_millis(index),
            key,
            value,
            ..Event::new(Actor::Process(0), kind, op_name)
        };
        let event_pair = |n: u64| {
            let (op_name, response) =
                if n.is_multiple_of(2) { ("write", &Value::Int(1)) } else { ("read", read_value) };
            [event(2 * n, Kind::Invoke, op_name, &Value::Nil), event(2 * n + 1, Kind::Ok, op_name, response)]
        };
        (0..count).flat_map(event_pair).collect()
    }

    #[test]
    fn hints_only_when_many_reads_are_all_empty() {
        assert!(misconfiguration_hint(&alternating_history(20, &Value::Nil)).is_some());
        assert!(
            misconfiguration_hint(&alternating_history(4, &Value::Nil)).is_none(),
            "a few empty reads can be caused by real data loss"
        );
        assert!(misconfiguration_hint(&alternating_history(20, &Value::Int(1))).is_none());
    }
}
