//! Reads a set by checking each element separately.
//!
//! Servers disagree on responses such as 0 or an empty body. `SISMEMBER` replies with 0 for an absent element, but `ZRANK` replies with
//! 0 for a present one. The client resolves such a response by comparing it with the response for a number that was never added.

use std::collections::BTreeMap;
use std::sync::Arc;

use netsplit_checker::Value;
use netsplit_runtime::net::call::CallError;
use serde_json::Value as Json;

use super::ClientVersion;
use super::ask::{About, Asker};
use super::outcome::{is_affirmative, reports_failure};
use super::values::{history_value, is_nothing, needs_pointer, scalar};
use super::workloads::Set;

/// A number that no workload adds. It fits into a 32-bit column.
const NEVER_ADDED: i32 = i32::MAX;

/// Returns the elements of `wanted` that are in the set.
pub(super) async fn find_members(
    mut asker: Asker,
    node: &Arc<str>,
    set: &Set,
    wanted: &[Json],
) -> Result<Vec<Value>, CallError> {
    let is_current = asker.version() == ClientVersion::Current;
    let mut check = async |key: &str, value: &Json| {
        scalar(asker.read(node, &set.read, About { key, value: Some(value), old: None }).await?.unwrap_or_default())
    };
    let (mut members, mut absent_responses) = (Vec::new(), BTreeMap::new());
    for value in wanted {
        let key = set.part(value.as_u64());
        let response = check(&key, value).await?;
        let is_member = if response.is_null() || response == false || is_affirmative(&response) || !is_current {
            !is_nothing(&response)
        } else {
            if !absent_responses.contains_key(&key) {
                absent_responses.insert(key.clone(), check(&key, &NEVER_ADDED.into()).await?);
            }
            differs_from_absent(&response, &absent_responses[&key])?
        };
        members.extend(is_member.then(|| history_value(value)));
    }
    Ok(members)
}

/// Decides membership from an ambiguous response and the response for an absent element.
fn differs_from_absent(response: &Json, absent: &Json) -> Result<bool, CallError> {
    if response == absent {
        Ok(false)
    } else if reports_failure(response) || !is_nothing(absent) && (response.is_object() || response.is_array()) {
        Err(needs_pointer(response, "/exists"))
    } else {
        Ok(true)
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn the_response_for_an_absent_element_resolves_an_ambiguous_response() {
        for (response, absent, expected) in [
            (json!(0), json!(0), Some(false)),
            (json!(0), Json::Null, Some(true)),
            (json!(""), json!(""), Some(false)),
            (json!(""), Json::Null, Some(true)),
            (json!("absent"), json!("absent"), Some(false)),
            (json!("member"), json!("absent"), Some(true)),
            (json!({ "id": 7 }), Json::Null, Some(true)),
            (json!({ "id": 7, "exists": false }), json!({ "id": NEVER_ADDED, "exists": false }), None),
        ] {
            assert_eq!(differs_from_absent(&response, &absent).ok(), expected, "{response} and {absent}");
        }
    }
}
