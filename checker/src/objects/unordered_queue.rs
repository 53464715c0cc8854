//! A simple queue check, like Jepsen's `queue` checker. Every dequeued value needs a matching enqueue that was invoked
//! before the dequeue completed.
//!
//! The checker assumes that every enqueue took effect unless it failed, and that only acknowledged dequeues took
//! effect. It processes events instead of paired operations, so it also works on history fragments.

use std::collections::BTreeMap;

use crate::{Actor, Checker, Evidence, History, Kind, Value, Verdict};

/// A checker for unordered queues. `enqueue` takes a value, and `dequeue` returns a value.
#[derive(Clone, Copy, Debug, Default)]
pub struct UnorderedQueue;

impl Checker for UnorderedQueue {
    fn name(&self) -> &'static str {
        "unordered-queue"
    }

    fn check(&self, history: &History) -> Verdict {
        let mut queued_counts: BTreeMap<(&Value, &Value), i64> = BTreeMap::new();
        // The value and index of each process's in-flight invocation.
        let mut in_flight: BTreeMap<&Actor, (&Value, u64)> = BTreeMap::new();
        let mut any_dequeued = false;
        for event in history.client_events() {
            let invocation = if event.kind == Kind::Invoke {
                in_flight.insert(&event.process, (&event.value, event.index));
                None
            } else {
                in_flight.remove(&event.process)
            };
            match (&*event.f, event.kind, invocation) {
                // An acknowledgment without an invocation also counts as an enqueue.
                ("enqueue", Kind::Invoke, _) | ("enqueue", Kind::Ok, None) => {
                    *queued_counts.entry((&event.key, &event.value)).or_default() += 1;
                }
                ("enqueue", Kind::Fail, Some((value, _))) => {
                    *queued_counts.entry((&event.key, value)).or_default() -= 1;
                }
                // A dequeue that returns nil found the queue empty.
                ("dequeue", Kind::Ok, _) if !event.value.is_nil() => {
                    any_dequeued = true;
                    let remaining_count = queued_counts.entry((&event.key, &event.value)).or_default();
                    *remaining_count -= 1;
                    if *remaining_count < 0 {
                        return Verdict::Invalid(vec![build_evidence(
                            event,
                            invocation.map_or(event.index, |(_, index)| index),
                        )]);
                    }
                }
                _ => {}
            }
        }
        Verdict::vacuous_if(!any_dequeued, "nothing was dequeued")
    }
}

fn build_evidence(event: &crate::Event, index: u64) -> Evidence {
    Evidence {
        summary: format!(
            "#{index} dequeued {}, but there is no matching enqueue that started before the dequeue completed",
            event.value
        ),
        ..Evidence::new("unexpected", &Value::Nil, [index])
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::history::notation::check_and_summarize;

    fn check(lines: &str) -> String {
        check_and_summarize(&UnorderedQueue, lines)
    }

    #[test]
    fn a_dequeue_needs_an_enqueue_invoked_before_it_completed() {
        assert_eq!(check("2 invoke dequeue\n1 invoke enqueue 1\n2 ok dequeue 1"), "valid");
        assert_eq!(check("2 invoke dequeue\n2 ok dequeue 1\n1 invoke enqueue 1\n1 ok enqueue 1"), "unexpected");
        assert_eq!(
            check(
                "1 invoke enqueue 1\n1 ok enqueue 1\n2 invoke dequeue\n2 ok dequeue 1\n3 invoke dequeue\n3 ok dequeue 1"
            ),
            "unexpected"
        );
        assert_eq!(check("1 invoke enqueue 1\n1 fail enqueue 1\n2 invoke dequeue\n2 ok dequeue 1"), "unexpected");
        assert_eq!(check("1 ok enqueue 1"), "vacuous");
        assert_eq!(check("1 ok enqueue 1\n2 ok dequeue 1"), "valid");
    }
}
