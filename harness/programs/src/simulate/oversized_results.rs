//! Limits the total size of oversized results in the history of a run with real programs.
//!
//! Each response has a size limit of its own, but thousands of large responses would still fill the memory. Clients
//! write short values, and a correct list has at most one element for each earlier event. Only the bytes beyond that
//! allowance count.

use std::sync::Arc;

use netsplit_checker::{History, Value};

/// The maximum total of oversized bytes in one history.
const MAX_OVERSIZED_BYTES: usize = 64 << 20;

/// The allowance for an error message, and the base allowance for a value.
const BASE_ALLOWANCE_BYTES: usize = 4 << 10;

/// The size that is charged for every value in addition to its text.
const VALUE_OVERHEAD_BYTES: usize = 32;

/// The allowance that a list gains with every event: one element with a short text.
const ALLOWANCE_BYTES_PER_ELEMENT: usize = 2 * VALUE_OVERHEAD_BYTES;

/// Sums the oversized bytes of a growing history.
#[derive(Default)]
pub(super) struct OversizedResults {
    /// The number of events that were already counted.
    counted_events: usize,
    oversized_bytes: usize,
}

impl OversizedResults {
    /// Counts the events that are new since the last call. The error contains the node that exceeded the limit and a
    /// description of the limit.
    pub(super) fn count_new_events(&mut self, history: &History) -> Result<(), (Arc<str>, String)> {
        for (index, event) in history.events().enumerate().skip(self.counted_events) {
            let (value_bytes, element_count) = measure_value(event.value);
            self.oversized_bytes += value_bytes
                .saturating_sub(BASE_ALLOWANCE_BYTES + ALLOWANCE_BYTES_PER_ELEMENT * element_count.min(index));
            self.oversized_bytes += event.error.map_or(0, str::len).saturating_sub(BASE_ALLOWANCE_BYTES);
            if let Some(node) = event.node.filter(|_| self.oversized_bytes > MAX_OVERSIZED_BYTES) {
                return Err((
                    node.into(),
                    format!("returned more than {} MiB of oversized values and errors", MAX_OVERSIZED_BYTES >> 20),
                ));
            }
        }
        self.counted_events = history.len();
        Ok(())
    }
}

/// Returns the approximate size in bytes, and the number of values including nested ones.
fn measure_value(value: &Value) -> (usize, usize) {
    let add_child = |(bytes, count): (usize, usize), value: &Value| {
        let (child_bytes, child_count) = measure_value(value);
        (bytes + child_bytes, count + child_count)
    };
    match value {
        Value::Nil | Value::Bool(_) | Value::Int(_) => (VALUE_OVERHEAD_BYTES, 1),
        Value::Number(text) | Value::Text(text) => (VALUE_OVERHEAD_BYTES + text.len(), 1),
        Value::List(items) => items.iter().fold((VALUE_OVERHEAD_BYTES, 1), add_child),
        Value::Map(entries) => entries.iter().flat_map(<[&Value; 2]>::from).fold((VALUE_OVERHEAD_BYTES, 1), add_child),
    }
}

#[cfg(test)]
mod tests {
    use netsplit_checker::{Actor, Event, Kind};

    use super::*;

    fn event<'e>(value: &'e Value, error: Option<&'e str>) -> Event<'e> {
        Event { node: Some("n1"), value, error, ..Event::new(Actor::Process(0), Kind::Ok, "read") }
    }

    #[test]
    fn reads_of_a_growing_set_are_not_oversized() {
        let lists: Vec<Value> = (0..500).map(|length| Value::list((0..length).map(Value::Int))).collect();
        let history = lists.iter().map(|list| event(list, None)).collect();
        let mut oversized_results = OversizedResults::default();
        assert!(oversized_results.count_new_events(&history).is_ok() && oversized_results.oversized_bytes == 0);
    }

    #[test]
    fn long_values_errors_and_lists_add_up() {
        let text = "x".repeat(8 << 20);
        let list = Value::list(vec![Value::Nil; (8 << 20) / VALUE_OVERHEAD_BYTES]);
        for large_event in [event(&Value::text(&*text), None), event(&Value::Nil, Some(&text)), event(&list, None)] {
            let repeated = |count| std::iter::repeat_n(large_event, count).collect::<History>();
            let mut oversized_results = OversizedResults::default();
            assert!(
                oversized_results.count_new_events(&repeated(4)).is_ok()
                    && oversized_results.count_new_events(&repeated(8)).is_ok()
            );
            assert!(oversized_results.count_new_events(&repeated(9)).is_err_and(|(node, _)| &*node == "n1"));
        }
    }
}
