//! Detects a request of the config that never works, for example because its path is wrong.

use std::collections::BTreeSet;

use netsplit_checker::Operation;
use netsplit_core::judge::availability::MIN_REQUESTS;
use netsplit_core::recording::action_record::is_success;
use netsplit_core::untrusted::sanitize;

/// Describes a type of operation that never succeeded, although the other types show that the system works.
pub(crate) fn find_dead_request(operations: &[Operation<'_>]) -> Option<String> {
    let succeeded = |operation: &&Operation<'_>| operation.completion().is_some_and(is_success);
    let names: BTreeSet<&str> = operations.iter().map(Operation::f).collect();
    names.into_iter().find_map(|name| {
        let (own, others): (Vec<_>, Vec<_>) = operations.iter().partition(|operation| operation.f() == name);
        let others_work = 2 * others.iter().copied().filter(succeeded).count() > others.len();
        if own.len() < MIN_REQUESTS || own.iter().any(succeeded) || !others_work {
            return None;
        }
        let error = own.iter().find_map(|operation| operation.completion()?.error).unwrap_or_default();
        Some(format!(
            "none of the {} `{name}` requests succeeded. Check the request. The first error was: {}",
            own.len(),
            sanitize(error, 200)
        ))
    })
}
