//! Detects the requests of a `[links]` table that do not fit the service. The client's errors name the fix.

use std::time::Duration;

use netsplit_checker::{Event, Operation};
use netsplit_core::judge::counts::is_acknowledged;
use netsplit_core::plan::case::Case;
use netsplit_core::recording::Recording;
use netsplit_core::recording::error_kinds::ErrorKind;
use netsplit_core::untrusted::sanitize;

use crate::disturbances::Disturbances;

/// The number of unexplained responses before the first fault that rules out a rare error of the service.
const MIN_RESPONSES: usize = 3;

const MAX_ERROR_CHARS: usize = 700;

/// Returns the reason if the config does not explain the service's responses, or if the links were not created.
pub(super) fn find_mistake(
    case: &Case,
    recording: &Recording,
    operations: &[Operation<'_>],
    disturbances: &Disturbances,
) -> Option<String> {
    let completions = || operations.iter().filter_map(|operation| operation.completion);
    let unexplained_response = |completion: &Event| {
        let details = recording.error_details(completion).filter(|details| details.kind == ErrorKind::Unreadable)?;
        Some(sanitize(&details.reason, MAX_ERROR_CHARS))
    };

    let undisturbed = completions().filter(|completion| disturbances.is_undisturbed_until(completion.time));
    let early_response = undisturbed.filter_map(unexplained_response).nth(MIN_RESPONSES - 1);

    // The final reads may be the first to get the response for a missing link, which would hide a lost write.
    let final_response = || {
        recording.stuck.iter().find_map(|stuck| {
            let is_read =
                |completion: &&Event| &*completion.f == "read" && completion.node.as_deref() == Some(&stuck.node);
            unexplained_response(completions().rfind(is_read)?)
        })
    };

    early_response.or_else(final_response).or_else(|| find_missing_link(case, operations))
}

/// Describes the first link that the setup did not create. The clients skip all operations on such a link.
fn find_missing_link(case: &Case, operations: &[Operation<'_>]) -> Option<String> {
    let start = Duration::from_millis(case.start_ms);
    let setup: Vec<&Operation<'_>> = operations.iter().filter(|operation| operation.invocation.time < start).collect();

    let is_created = |key| setup.iter().any(|create| create.invocation.key == key && is_acknowledged(create));
    let missing_count = case.setup.iter().filter(|op| !is_created(op.key_value())).count();
    if missing_count == 0 {
        return None;
    }

    let problem = format!("`links.create` did not create {missing_count} of {} links in time", case.setup.len());
    Some(match setup.iter().rev().find_map(|create| create.completion?.error.as_deref()) {
        Some(error) => format!("{problem}. The last error was: {}", sanitize(error.trim_end(), MAX_ERROR_CHARS)),
        None => format!("{problem}. Set a longer `startup_timeout`"),
    })
}
