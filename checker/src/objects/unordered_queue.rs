//! A simple queue check, like Jepsen's `queue` checker. Every dequeued value needs a matching enqueue that was invoked
//! before the dequeue completed.
//!
//! The checker assumes that every enqueue took effect unless it failed, and that only acknowledged dequeues took
//! effect. It processes events instead of paired operations, so it also works on history fragments.

use std::collections::BTreeMap;

use crate::{Checker, Event, Evidence, History, Kind, Value, Verdict};

/// A checker for unordered queues. `enqueue` takes a value, and `dequeue` returns a value.
#[derive(Clone, Copy, Debug, Default)]
pub struct UnorderedQueue;

impl Checker for UnorderedQueue {
    fn name(&self) -> &'static str {
        "unordered-queue"
    }

    fn check(&self, history: &History) -> Verdict {
        let mut queued_counts: BTreeMap<(&Value, &Value), i64> = BTreeMap::new();
        let mut any_dequeued = false;
        for (position, event) in history.events().enumerate().filter(|(_, event)| event.is_client()) {
            let operation = history.operation_at(position);
            match (event.f, event.kind, operation) {
                // An acknowledgment without an invocation also counts as an enqueue.
                ("enqueue", Kind::Invoke, _) | ("enqueue", Kind::Ok, None) => {
                    *queued_counts.entry((event.key, event.value)).or_default() += 1;
                }
                ("enqueue", Kind::Fail, Some(enqueue)) => {
                    *queued_counts.entry((event.key, enqueue.argument())).or_default() -= 1;
                }
                // A dequeue that returns nil found the queue empty.
                ("dequeue", Kind::Ok, _) if !event.value.is_nil() => {
                    any_dequeued = true;
                    let remaining_count = queued_counts.entry((event.key, event.value)).or_default();
                    *remaining_count -= 1;
                    if *remaining_count < 0 {
                        return Verdict::Invalid(vec![build_evidence(
                            event,
                            operation.map_or(event.index, |dequeue| dequeue.index()),
                        )]);
                    }
                }
                _ => {}
            }
        }
        Verdict::vacuous_if(!any_dequeued, "nothing was dequeued")
    }
}

fn build_evidence(event: Event<'_>, index: u64) -> Evidence {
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
