//! Detects writes that become visible in reverse order. A read that sees a write must also see every write that was
//! acknowledged before that write began. Strict serializability requires this, but serializability does not.
//!
//! Based on Jepsen's `causal-reverse` test and its `comments` workload, in which a correction must not be visible
//! without the comment that it corrects.
//!
//! The checker works on events rather than paired operations, so it can also check fragments of histories.

use std::collections::{BTreeMap, BTreeSet};

use crate::{Checker, Event, Evidence, History, Kind, Value, Verdict};

/// Checks for causal reversal. Each `write` adds a unique value, and `read` returns all values that have been written.
#[derive(Clone, Copy, Debug, Default)]
pub struct CausalReverse;

/// The invocations and acknowledgments of the writes in a history.
#[derive(Default)]
struct Writes<'h> {
    /// The acknowledged values, in order of acknowledgment.
    acked_values: Vec<&'h Value>,
    /// For each value, the index of its invocation and the number of writes acknowledged before that invocation.
    invocations: BTreeMap<&'h Value, (u64, usize)>,
}

/// A successful read, as `(invocation index, returned value)`.
type Read<'h> = (u64, &'h Value);

fn writes_and_reads(history: &History) -> (Writes<'_>, Vec<Read<'_>>) {
    let (mut writes, mut reads) = (Writes::default(), Vec::new());
    for (position, event) in history.events().enumerate().filter(|(_, event)| event.is_client()) {
        let Event { index, value, .. } = event;
        let operation = history.operation_at(position).filter(|operation| operation.f() == event.f);
        match (event.f, event.kind) {
            ("write", Kind::Invoke) => drop(writes.invocations.insert(value, (index, writes.acked_values.len()))),
            // A completion may omit the written value. In that case, use the value from the invocation.
            ("write", Kind::Ok) => {
                writes.acked_values.push(operation.filter(|_| value.is_nil()).map_or(value, |write| write.argument()));
            }
            ("read", Kind::Ok) => reads.push((operation.map_or(index, |read| read.index()), value)),
            _ => {}
        }
    }
    (writes, reads)
}

impl Writes<'_> {
    /// Finds a write that is missing from `observed_values` even though it was acknowledged before one of the writes in
    /// `observed_values` began.
    fn find_reversal(&self, read_index: u64, observed_values: &[Value]) -> Option<Evidence> {
        let observed_invocations =
            observed_values.iter().filter_map(|value| Some((self.invocations.get(value)?, value)));
        let (&(later_write, acknowledged_count), later_value) =
            observed_invocations.max_by_key(|((_, acknowledged_count), _)| *acknowledged_count)?;
        let observed_values: BTreeSet<&Value> = observed_values.iter().collect();
        let missing_value =
            self.acked_values[..acknowledged_count].iter().find(|value| !observed_values.contains(*value))?;
        let earlier_write = self.invocations.get(missing_value).map(|(earlier_write, _)| *earlier_write);
        Some(Evidence {
            summary: format!(
                "#{read_index} saw {later_value} but not {missing_value}, which was acknowledged before #{later_write} wrote {later_value}"
            ),
            ..Evidence::new("causal-reverse", &Value::Nil, earlier_write.into_iter().chain([later_write, read_index]))
        })
    }

    /// Finds a value in `observed_values` that no operation tried to write.
    fn find_garbage_read(&self, read_index: u64, observed_values: &[Value]) -> Option<Evidence> {
        let value = observed_values.iter().find(|value| !self.invocations.contains_key(value))?;
        Some(Evidence {
            summary: format!("#{read_index} read {value}, which was never written"),
            ..Evidence::new("garbage-read", &Value::Nil, [read_index])
        })
    }
}

impl Checker for CausalReverse {
    fn name(&self) -> &'static str {
        "causal-reverse"
    }

    fn check(&self, history: &History) -> Verdict {
        let (writes, reads) = writes_and_reads(history);
        let (mut violations, mut parse_error) = (Vec::new(), None);
        // A fragment of a history may lack the write of a value.
        let is_complete = !writes.invocations.is_empty() && history.operations().is_ok();
        let find_garbage =
            |read_index, observed_values| writes.find_garbage_read(read_index, observed_values).filter(|_| is_complete);
        for (read_index, response) in &reads {
            match response.as_list() {
                Some(observed_values) => violations.extend(
                    writes
                        .find_reversal(*read_index, observed_values)
                        .or_else(|| find_garbage(*read_index, observed_values)),
                ),
                None => drop(
                    parse_error
                        .get_or_insert_with(|| format!("#{read_index} returned {response}, which is not a list")),
                ),
            }
        }
        Verdict::from_violations(violations, parse_error, || Verdict::vacuous_if(reads.is_empty(), "no read succeeded"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::history::notation::check_and_summarize;

    const TWO_WRITES: &str = "0 invoke write 1\n0 ok write 1\n0 invoke write 2\n0 ok write 2\n";

    fn check(read_result: &str) -> String {
        check_and_summarize(&CausalReverse, &format!("{TWO_WRITES}1 invoke read\n1 ok read {read_result}"))
    }

    #[test]
    fn a_visible_write_requires_all_previously_acknowledged_writes() {
        assert_eq!(check("[1 2]"), "valid");
        assert_eq!(check("[1]"), "valid", "this model allows stale reads");
        assert_eq!(check("[2]"), "causal-reverse");
        assert_eq!(check("soon"), "unknown");
        let acks_without_values = TWO_WRITES.replace("ok write 1", "ok write").replace("ok write 2", "ok write");
        assert_eq!(
            check_and_summarize(&CausalReverse, &format!("{acks_without_values}1 invoke read\n1 ok read [1 2]")),
            "valid"
        );
        assert_eq!(
            check_and_summarize(&CausalReverse, &format!("{acks_without_values}1 invoke read\n1 ok read [2]")),
            "causal-reverse"
        );
        assert_eq!(check_and_summarize(&CausalReverse, TWO_WRITES), "vacuous");
    }

    #[test]
    fn concurrent_and_indeterminate_writes_may_become_visible_in_any_order() {
        let read = "3 invoke read\n3 ok read [2]";
        let concurrent_writes = "0 invoke write 1\n1 invoke write 2\n0 ok write 1\n1 ok write 2\n";
        assert_eq!(check_and_summarize(&CausalReverse, &format!("{concurrent_writes}{read}")), "valid");
        let indeterminate_writes = TWO_WRITES.replace("0 ok write 1", "0 info write 1");
        assert_eq!(check_and_summarize(&CausalReverse, &format!("{indeterminate_writes}{read}")), "valid");
    }
}
