//! Reads a set by checking each element separately.
//!
//! Servers disagree on the meaning of responses such as 0 or an empty body. `SISMEMBER` replies with 0 for an absent
//! element, but `ZRANK` replies with 0 for the first element. The client resolves such a response by comparing it with
//! the response for a number that was never added.

use std::collections::BTreeMap;
use std::sync::Arc;

use netsplit_checker::Value;
use netsplit_runtime::net::call::CallError;
use serde_json::Value as Json;

use super::Set;
use crate::requests::{
    RequestArgs, Requester, is_absent_value, is_affirmative, missing_pointer_error, reports_failure, to_history_value,
    unwrap_scalar,
};

/// A number that no workload adds. It fits into a 32-bit column.
const NEVER_ADDED_ELEMENT: i32 = i32::MAX;

/// Returns the elements of `candidates` that are in the set.
pub(super) async fn find_members(
    mut requester: Requester,
    node: &Arc<str>,
    set: &Set,
    candidates: &[Json],
) -> Result<Vec<Value>, CallError> {
    let mut query_element = async |key: &str, value: &Json| {
        unwrap_scalar(
            requester
                .read(node, &set.read, RequestArgs { key, value: Some(value), expected_value: None })
                .await?
                .unwrap_or_default(),
        )
    };
    let (mut members, mut absent_responses) = (Vec::new(), BTreeMap::new());
    for value in candidates {
        let key = set.part_key(value.as_u64());
        let response = query_element(&key, value).await?;
        let is_member = if response.is_null() || response == false || is_affirmative(&response) {
            !is_absent_value(&response)
        } else {
            if !absent_responses.contains_key(&key) {
                absent_responses.insert(key.clone(), query_element(&key, &NEVER_ADDED_ELEMENT.into()).await?);
            }
            differs_from_absent(&response, &absent_responses[&key])?
        };
        members.extend(is_member.then(|| to_history_value(value)));
    }
    Ok(members)
}

/// Decides membership from an ambiguous response and the response for an absent element.
fn differs_from_absent(response: &Json, absent_response: &Json) -> Result<bool, CallError> {
    if response == absent_response {
        Ok(false)
    } else if reports_failure(response)
        || !is_absent_value(absent_response) && (response.is_object() || response.is_array())
    {
        Err(missing_pointer_error(response, "/exists"))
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
        for (response, absent_response, expected) in [
            (json!(0), json!(0), Some(false)),
            (json!(0), Json::Null, Some(true)),
            (json!(""), json!(""), Some(false)),
            (json!(""), Json::Null, Some(true)),
            (json!("absent"), json!("absent"), Some(false)),
            (json!("member"), json!("absent"), Some(true)),
            (json!({ "id": 7 }), Json::Null, Some(true)),
            (json!({ "id": 7, "exists": false }), json!({ "id": NEVER_ADDED_ELEMENT, "exists": false }), None),
        ] {
            assert_eq!(
                differs_from_absent(&response, &absent_response).ok(),
                expected,
                "{response} and {absent_response}"
            );
        }
    }
}
