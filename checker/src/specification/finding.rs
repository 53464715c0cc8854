//! The finding for a response that the specification of a service rules out.

use super::request_name;
use crate::finding::context::format_value;
use crate::finding::{Anomaly, Context, Title};
use crate::{Evidence, Operation, Value};

/// The most requests that a description lists.
const MAX_LISTED: usize = 6;

#[derive(Debug)]
struct WrongResponse {
    /// The index and the description of each request. The last request got the wrong response.
    requests: Vec<(u64, String)>,
    states: Vec<String>,
}

/// Describes the response to the last of `operations`, which fits none of the `states` that the earlier ones can leave.
pub(super) fn wrong_response(operations: &[Operation<'_>], states: Vec<String>) -> Evidence {
    let key = operations.last().expect("an operation got the response").key();
    let requests: Vec<_> = operations.iter().map(|operation| (operation.index(), describe(operation))).collect();

    let evidence = Evidence {
        steps: requests.iter().map(|(index, text)| format!("#{index} {text}")).collect(),
        ..Evidence::new("wrong-response", key, operations.iter().map(Operation::index))
    };
    evidence.with_anomaly(WrongResponse { requests, states })
}

/// Returns text such as `(claim "a") was acknowledged`.
fn describe(operation: &Operation<'_>) -> String {
    let name = match request_name(operation.f()) {
        "write" | "put" => "update",
        "clear" => "delete",
        name => name,
    };
    let argument = operation.argument();
    let response = operation.completion().map_or(&Value::Nil, |completion| completion.value);

    let result = match (name, response.as_refused()) {
        ("create" | "claim", Some(Value::Nil)) => "was refused".to_owned(),
        (_, Some(Value::Nil)) => "was refused because it found no link".to_owned(),
        (_, Some(found)) => format!("was refused with {}", format_value(found)),
        ("read" | "head", None) if response.is_nil() => "found no link".to_owned(),
        _ if response == argument => "was acknowledged".to_owned(),
        _ => format!("returned {}", format_value(response)),
    };
    if argument.is_nil() {
        format!("({name}) {result}")
    } else {
        format!("({name} {}) {result}", format_value(argument))
    }
}

impl Anomaly for WrongResponse {
    fn title(&self, _: &Context<'_>) -> Title {
        Title::new("Wrong response", "broke its specification while the cluster was quiet")
    }

    fn describe(&self, key: &str, context: &Context<'_>) -> String {
        let listed = &self.requests[self.requests.len().saturating_sub(MAX_LISTED)..];
        let sentences: Vec<String> =
            listed.iter().map(|(index, text)| format!("{} {text}", context.format_op(*index))).collect();

        let object = context.format_key_phrase("for", "link", key);
        let objection = match self.states.as_slice() {
            [state] => format!("although {state}"),
            _ => "which no earlier write explains".to_owned(),
        };
        format!(
            "The requests{object} were sent one at a time, with a wait of `settle_time` after each write. {}, {objection}",
            sentences.join(". ")
        )
    }
}
