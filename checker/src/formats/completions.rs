//! Reads a history of transactions that has no invocations, as Elle does.

use super::owned::{Actor, Event};
use crate::{Kind, Value};

/// Returns whether every event of a client completes a transaction, and there is such an event.
pub(super) fn has_only_completed_transactions(events: &[Event]) -> bool {
    let mut client_events = events.iter().filter(|event| event.is_client()).peekable();
    client_events.peek().is_some() && client_events.all(|event| event.kind != Kind::Invoke && &*event.f == "txn")
}

/// Puts an invocation before each completion. Without `has_processes`, each transaction gets a process of its own, so
/// that no order between them is assumed.
pub(super) fn add_invocations(completions: Vec<Event>, has_processes: bool) -> Vec<Event> {
    let mut events = Vec::with_capacity(2 * completions.len());
    for (position, mut event) in (0..).zip(completions) {
        if let Actor::Process(process) = &mut event.process {
            if !has_processes {
                *process = position;
            }
            let value = event.value.as_list().map_or(Value::Nil, |steps| Value::list(steps.iter().map(without_result)));
            events.push(Event { kind: Kind::Invoke, value, error: None, ..event.clone() });
        }
        events.push(event);
    }
    events
}

fn without_result(step: &Value) -> Value {
    match step.as_list() {
        Some([name, key, _]) if name.as_text() == Some("r") => Value::list([name.clone(), key.clone(), Value::Nil]),
        _ => step.clone(),
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn only_a_process_orders_completions() {
        for (field, processes) in [("", [0, 1]), (":process 7", [7, 7])] {
            let text =
                format!("{{:type :ok {field} :value [[:append :a 1]]}}\n{{:type :ok {field} :value [[:r :a []]]}}");
            let imported = crate::formats::read(text.as_bytes(), None).unwrap();
            assert!(!imported.real_time);
            assert!(imported.history.operations().unwrap().iter().map(crate::Operation::process).eq(processes));
        }
    }
}
