//! Detects the requests of a `[links]` table that do not fit the service. The client's errors name the fix.

use std::collections::BTreeMap;

use netsplit_checker::data::is_acknowledged;
use netsplit_checker::specification::is_quiet;
use netsplit_checker::{Event, Operation, Outcome, Value};
use netsplit_core::judge::availability::find_missing_links;
use netsplit_core::plan::case::Case;
use netsplit_core::recording::Recording;
use netsplit_core::recording::error_kinds::ErrorKind;
use netsplit_core::untrusted::sanitize;

use crate::diagnosis::disturbances::Disturbances;

/// The number of unexplained responses before the first fault that rules out a rare error of the service.
const MIN_RESPONSES: usize = 3;

/// The number of reads that must miss a link. A shrunk run of a lost link has fewer reads.
const MIN_MISSES: usize = 5;

const MAX_ERROR_CHARS: usize = 700;

/// Returns the reason if the config does not explain the service's responses, or if the links were not created.
pub(super) fn find_mistake(
    case: &Case,
    recording: &Recording,
    operations: &[Operation<'_>],
    disturbances: &Disturbances,
) -> Option<String> {
    // The config need not explain the response to a quiet request for a deleted link.
    let completions = || operations.iter().filter_map(Operation::completion).filter(|event| !is_quiet(event.f));
    let unexplained_response = |completion: Event<'_>| {
        let details = recording.error_details(completion).filter(|details| details.kind == ErrorKind::Unreadable)?;
        Some(sanitize(&details.reason, MAX_ERROR_CHARS))
    };

    let undisturbed = completions().filter(|completion| disturbances.is_undisturbed_until(completion.time));
    let early_response = undisturbed.filter_map(unexplained_response).nth(MIN_RESPONSES - 1);

    // The final reads may be the first to get the response for a missing link, which would hide a lost write.
    let final_response = || {
        recording.stuck.iter().find_map(|stuck| {
            let is_read = |completion: &Event<'_>| completion.f == "read" && completion.node == Some(&stuck.node);
            unexplained_response(completions().rfind(is_read)?)
        })
    };

    early_response
        .or_else(final_response)
        .or_else(|| find_missing_links(case, operations))
        .or_else(|| find_unresolved_links(operations, disturbances))
        .or_else(|| find_misdirected_request(operations))
}

/// Reports a request that never found its link. A wrong URL gets the same status as a missing link.
fn find_misdirected_request(operations: &[Operation<'_>]) -> Option<String> {
    let not_found = Value::refused(Value::Nil);
    [("write", "update"), ("delete", "delete")].into_iter().find_map(|(name, key)| {
        let requests = || operations.iter().filter(|operation| operation.f() == name);
        let miss_count = requests().filter(|request| request.outcome() == Outcome::Ok(&not_found)).count();
        (miss_count >= MIN_RESPONSES && !requests().any(is_acknowledged))
            .then(|| format!("`links.{key}` found none of the links that were created. Check its URL and its method"))
    })
}

/// Reports that no link ever resolved, although several reads followed an acknowledged link before any fault.
fn find_unresolved_links(operations: &[Operation<'_>], disturbances: &Disturbances) -> Option<String> {
    let found_nothing = |value: &Value| value.is_nil() || value.as_list().is_some_and(<[Value]>::is_empty);
    let mut reads = operations.iter().filter(|operation| operation.f() == "read");
    if reads.any(|read| read.response().is_some_and(|value| !found_nothing(value))) {
        return None;
    }

    // The position of the acknowledgment of each link that has not been deleted.
    let mut links = BTreeMap::new();
    let mut element_count = 0;
    let mut miss_count = 0;
    for operation in operations {
        let key = operation.key();
        let Some(completion) = operation.completion().filter(|_| operation.is_ok()) else { continue };
        if !disturbances.is_undisturbed_until(completion.time) {
            break;
        }
        match operation.f() {
            "add" => element_count += 1,
            "read" if key.is_nil() => miss_count += element_count,
            "read" => miss_count += usize::from(links.get(key).is_some_and(|index| *index < operation.index())),
            "delete" => drop(links.remove(key)),
            _ if is_acknowledged(operation) => drop(links.insert(key, completion.index)),
            _ => {}
        }
    }

    (miss_count >= MIN_MISSES).then(|| {
        "`links.resolve` found none of the links that were created. Check the URL of `links.resolve`, and that \
         `capture.code` selects the code of the short URL"
            .to_owned()
    })
}
