//! Measures whether the creator of a link gets a 404 for it, and how long a deleted link still redirects.

use std::collections::BTreeMap;
use std::time::Duration;

use netsplit_checker::{Operation, Value};

use super::{group_by_key, is_acknowledged, served_at};
use crate::statistics::{Estimate, Ratio, to_ms};

/// Counts the new links that the process of their creator opened, and those that it did not find.
pub(super) fn missed_new_links(operations: &[Operation<'_>]) -> Ratio {
    let outcome = |operations: &Vec<Operation<'_>>| match &operations[..] {
        [create, read] if create.f() == "create" && is_acknowledged(create) && create.process() == read.process() => {
            Some(*read.response()? == Value::Nil)
        }
        _ => None,
    };
    group_by_key(operations).iter().filter_map(outcome).collect()
}

/// Returns the longest time from the acknowledgment of a delete to a visit that was still redirected. It is only a lower limit
/// if that was the last visit at its node. Returns `None` if no deleted link was visited.
pub(super) fn takedown(operations: &[Operation<'_>]) -> Option<Estimate> {
    group_by_key(operations).iter().filter_map(|operations| takedown_of_link(operations)).reduce(Estimate::max)
}

fn takedown_of_link(operations: &[Operation<'_>]) -> Option<Estimate> {
    let delete = operations.iter().find(|delete| delete.f() == "delete" && is_acknowledged(delete))?;
    let deleted_at = served_at(delete)?;

    let mut by_node = BTreeMap::new();
    for visit in operations.iter().filter(|visit| delete.completed_at() < Some(visit.invoked_at())) {
        let Some(target) = visit.response() else { continue };
        let (age, is_open) = by_node.entry(visit.node()).or_insert((Duration::ZERO, false));
        *is_open = *target != Value::Nil;
        if *is_open {
            *age = visit.invocation().time.saturating_sub(deleted_at).max(Duration::from_millis(1));
        }
    }

    let to_estimate =
        |(age, is_open)| if is_open { Estimate::more_than(to_ms(age)) } else { Estimate::exact(to_ms(age)) };
    by_node.into_values().map(to_estimate).reduce(Estimate::max)
}

#[cfg(test)]
mod tests {
    use netsplit_checker::History;

    use super::*;

    /// Reads requests of the form `(process, f, argument, result)` on one key. Request `n` lasts from `n` to `n + 0.5` seconds.
    fn history(requests: &[(u64, &str, &str, &str)]) -> History {
        let mut lines = Vec::new();
        for (second, (process, f, argument, result)) in (0_u64..).zip(requests) {
            for (offset_ms, kind, value) in [(0, "invoke", argument), (500, "ok", result)] {
                let time = (1000 * second + offset_ms) * 1_000_000;
                lines.push(format!(
                    r#"{{"time":{time},"process":{process},"node":"n1","type":"{kind}","f":"{f}","key":"a","value":{value}}}"#
                ));
            }
        }
        netsplit_checker::formats::read(lines.join("\n").as_bytes(), None).unwrap().history
    }

    #[test]
    fn only_the_creator_counts_for_a_new_link() {
        let count = |reader, result| {
            let history = history(&[(0, "create", "1", "1"), (reader, "read", "null", result)]);
            let Ratio { hits, all } = missed_new_links(&history.operations().unwrap());
            (hits, all)
        };
        assert_eq!([count(0, "null"), count(0, "1"), count(1, "null")], [(1, 1), (0, 1), (0, 0)]);
    }

    #[test]
    fn a_takedown_ends_with_the_last_redirect_unless_no_later_visit_fails() {
        let time = |results: &[&str]| {
            let mut requests = vec![(1, "read", "null", "1"), (0, "delete", "null", "null")];
            requests.extend(results.iter().map(|result| (1, "read", "null", *result)));
            takedown(&history(&requests).operations().unwrap())
        };
        assert_eq!(time(&[]), None);
        assert_eq!(time(&["null"]), Some(Estimate::exact(0.0)));
        assert_eq!(time(&["1", "1", "null"]), Some(Estimate::exact(1500.0)));
        assert_eq!(time(&["null", "1"]), Some(Estimate::more_than(1500.0)));
    }
}
