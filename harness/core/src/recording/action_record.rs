//! The form of an action in a plan and in a history.

use std::collections::BTreeMap;

use netsplit_checker::{Event, Kind, Value};
use netsplit_workloads::Op;
use serde::{Deserialize, Serialize};
use serde_json::Value as Json;

/// The name of the operations that `[setup]` defines.
pub const SETUP: &str = "setup";

/// The name of the operations that `[client_setup]` defines.
pub const CLIENT_SETUP: &str = "client_setup";

/// The maximum number of characters of a request or a response that are kept in an error message or a history.
pub const MAX_EXCERPT_CHARS: usize = 200;

/// The random choices of one action. They are the only argument of the action's operation in a plan.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct PlannedAction {
    /// The number of the operation, which is unique in the plan and does not change during shrinking.
    pub number: u32,
    /// The client whose cookies and login the action uses, counted from 1. Several scripts can use the same client at
    /// once, like the tabs of a browser.
    pub client: u32,
    /// The generated values, keyed by placeholder.
    #[serde(default, skip_serializing_if = "is_unset")]
    pub values: BTreeMap<String, Json>,
    /// For each placeholder whose value comes from an earlier action, the number of that action's operation.
    #[serde(default, skip_serializing_if = "is_unset")]
    pub sources: BTreeMap<String, u32>,
}

impl PlannedAction {
    /// Reads the argument of an operation. Returns `None` if the operation is not an action.
    pub fn from_op(op: &Op) -> Option<PlannedAction> {
        PlannedAction::deserialize(op.args.first()?).ok()
    }

    /// Creates the operation for the action `name`. `key` identifies the object that the action accesses, if known.
    pub fn to_op(&self, name: &str, key: Option<String>) -> Op {
        Op { key, ..Op::new(name, [serde_json::to_value(self).expect("the keys are strings")]) }
    }
}

/// The value of an action's events in a history. The fields that describe the response are empty in an invocation.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ActionRecord {
    /// The number of the operation in the plan. See [`PlannedAction::number`].
    pub number: u32,
    /// A summary of the request, such as `POST /orders {"amount":17}`. An invocation shows the first step, and a
    /// completion shows the last step that was attempted.
    pub request: String,
    /// The id that a `contains` check looks for. An id that is captured from the response is missing until then.
    #[serde(default, skip_serializing_if = "is_unset")]
    pub id: Option<String>,
    /// The values that were generated for the action or taken from earlier actions, keyed by placeholder.
    #[serde(default, skip_serializing_if = "is_unset")]
    pub values: BTreeMap<String, Json>,
    /// The values that were captured from the action's responses.
    #[serde(default, skip_serializing_if = "is_unset")]
    pub captured: BTreeMap<String, Json>,
    /// The name of a value that could not be captured, because the response did not contain it.
    #[serde(default, skip_serializing_if = "is_unset")]
    pub missing_capture: Option<String>,
    /// The HTTP status, or the exit status of a command.
    #[serde(default, skip_serializing_if = "is_unset")]
    pub status: Option<i64>,
    /// The beginning of the response, on one line.
    #[serde(default, skip_serializing_if = "is_unset")]
    pub response: Option<String>,
    /// Whether the application declined the request.
    #[serde(default, skip_serializing_if = "is_unset")]
    pub refused: bool,
    /// Whether the refusal is neither a conflict nor listed in the config, so that it can be a mistake in the config.
    #[serde(default, skip_serializing_if = "is_unset")]
    pub unexpected: bool,
    /// Whether the last step lists its unsuccessful response in `refused` or `unknown`.
    #[serde(default, skip_serializing_if = "is_unset")]
    pub listed: bool,
    /// The number of times that the last step was sent.
    #[serde(default, skip_serializing_if = "is_unset")]
    pub attempts: u32,
    /// The status and the beginning of the first internal server error that was followed by a retry.
    #[serde(default, skip_serializing_if = "is_unset")]
    pub retried_error: Option<(i64, String)>,
}

impl ActionRecord {
    /// Reads the value of an event. Returns `None` if the event does not belong to an action.
    pub fn from_event(event: Event<'_>) -> Option<ActionRecord> {
        ActionRecord::from_value(event.value)
    }

    /// Reads a value that [`ActionRecord::to_value`] created. Returns `None` for any other value.
    pub fn from_value(value: &Value) -> Option<ActionRecord> {
        value.as_map().filter(|fields| fields.contains_key(&Value::from("request")))?;
        ActionRecord::deserialize(&to_json(value)).ok()
    }

    /// Returns whether the application declined the request in a way that the config does not expect. A response
    /// that only lacks a value to capture, such as an empty list, is not such a refusal.
    pub fn is_unexpected_refusal(&self) -> bool {
        self.unexpected && (self.missing_capture.is_none() || self.status >= Some(400))
    }

    /// Converts the record to the value of an event.
    pub fn to_value(&self) -> Value {
        Op::new("", [serde_json::to_value(self).expect("the keys are strings")]).value()
    }

    /// Formats the status and the beginning of the response, such as `409 {"error":"sold out"}`. Returns `None` if
    /// there was no response.
    pub fn format_response(&self) -> Option<String> {
        match (self.status, &self.response) {
            (Some(status), Some(response)) => Some(format!("{status} {response}")),
            (Some(status), None) => Some(status.to_string()),
            (None, response) => response.clone(),
        }
    }

    /// Returns the summary of the request for a report, with an ellipsis if it was truncated.
    pub fn display_request(&self) -> String {
        format!("{}{}", self.request, truncation_mark(&self.request))
    }

    /// Formats the response like [`ActionRecord::format_response`], with an ellipsis if it was truncated.
    pub fn display_response(&self) -> Option<String> {
        Some(self.format_response()? + truncation_mark(self.response.as_deref().unwrap_or_default()))
    }
}

/// Returns an ellipsis if an excerpt has the maximum length. The history stores excerpts without an ellipsis.
fn truncation_mark(excerpt: &str) -> &'static str {
    // An excerpt also ends after 100 words, which have at least 199 characters.
    if excerpt.chars().count() + 1 >= MAX_EXCERPT_CHARS { "…" } else { "" }
}

/// Returns whether the value of a completion describes a refused action.
pub fn is_refusal(value: &Value) -> bool {
    ActionRecord::from_value(value).is_some_and(|record| record.refused)
}

/// Returns whether an event shows that the system handled a request: an `ok` completion, or a refused action.
pub fn is_response(event: Event<'_>) -> bool {
    event.kind == Kind::Ok || ActionRecord::from_event(event).is_some_and(|record| record.refused)
}

/// Returns whether an event shows that the system works: an `ok` completion, or a refusal that the config expects.
pub fn is_success(event: Event<'_>) -> bool {
    event.kind == Kind::Ok
        || ActionRecord::from_event(event).is_some_and(|record| record.refused && !record.is_unexpected_refusal())
}

fn is_unset<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}

fn to_json(value: &Value) -> Json {
    match value {
        Value::Nil => Json::Null,
        Value::Bool(flag) => Json::Bool(*flag),
        Value::Int(number) => Json::from(*number),
        Value::Number(text) => text.parse().map_or_else(|_| Json::from(&**text), Json::Number),
        Value::Text(text) => Json::from(&**text),
        Value::List(items) => items.iter().map(to_json).collect(),
        Value::Map(entries) => {
            entries.iter().filter_map(|(name, value)| Some((name.as_text()?, to_json(value)))).collect()
        }
    }
}
