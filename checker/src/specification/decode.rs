//! Translates the operations of a history for the specifications.
//!
//! An operation can have several *readings*, and it is correct if one of them is. This tolerates a service that guarantees
//! less than the example API.

use super::ping_pong::Exchange;
use super::shortener::{Request, Response};
use super::{is_quiet, request_name};
use crate::{Operation, Value};

pub(crate) type Readings = Vec<(Request, Option<Response>)>;

/// Returns the readings of an operation on a link, or `None` if the API has no such request.
pub(crate) fn link_operation(operation: &Operation<'_>) -> Option<Readings> {
    let name = request_name(operation.f());
    let url = |value: &Value| (!value.is_nil()).then(|| value.clone());
    let argument = operation.argument();

    let request = match (name, argument.as_list()) {
        ("create", _) => Request::Create(url(argument)?),
        ("claim", _) => Request::Claim(url(argument)?),
        ("write" | "put", _) => Request::Update(url(argument)?),
        ("cas", Some([any, new])) if is_quiet(operation.f()) && any.as_text() == Some("*") => {
            Request::Update(url(new)?)
        }
        ("cas", Some([expected, new])) => Request::UpdateIf { expected: url(expected)?, new: url(new)? },
        ("write-unless", Some([excluded, new])) => {
            Request::UpdateUnless { excluded: url(excluded).filter(|url| url.as_text() != Some("*")), new: url(new)? }
        }
        ("fenced-cas", Some([expected, new, token])) => {
            Request::FencedUpdateIf { expected: url(expected)?, new: url(new)?, token: token.as_text()?.parse().ok()? }
        }
        ("txn-write", _) => Request::Store(url(argument)?),
        ("delete-if", _) => Request::DeleteIf(url(argument)?),
        ("delete" | "clear", _) => Request::Delete,
        ("read", _) => Request::Get,
        ("head", _) => Request::Head,
        ("clicks", _) => Request::Clicks,
        _ => return None,
    };
    let Some(value) = operation.response() else { return Some(vec![(request, None)]) };

    let response = match (&request, value.as_refused()) {
        (Request::Clicks, _) => Response::Count(value.as_int()?),
        (Request::Get | Request::Head, found) => {
            url(found.unwrap_or(value)).map_or(Response::NotFound, Response::Redirect)
        }
        (_, Some(found)) => url(found).map_or(Response::NotFound, Response::Conflict),
        (_, None) => Response::Done,
    };

    // `clear` and `put` may be acknowledged for a link that does not exist, and `put` may then create it.
    let mut readings = Vec::new();
    if response == Response::Done && matches!(name, "clear" | "put") {
        readings.push((request.clone(), Some(Response::NotFound)));
    }
    if response == Response::Done && name == "put" {
        readings.push((Request::Claim(argument.clone()), Some(Response::Done)));
    }
    readings.push((request, Some(response)));
    Some(readings)
}

/// Like [`link_operation`], for a plain register. Its write also fills an empty register, and it may refuse any request
/// but a compare-and-set by naming its value.
#[cfg(feature = "porcupine")]
pub(crate) fn register_operation(operation: &Operation<'_>) -> Option<Readings> {
    let mut readings = link_operation(operation)?;
    match readings.last()?.clone() {
        (Request::UpdateIf { .. }, _) => {}
        (_, Some(Response::Conflict(value))) => readings.push((Request::Head, Some(Response::Redirect(value)))),
        (Request::Update(value), None | Some(Response::Done)) => {
            readings.insert(0, (Request::Claim(value), Some(Response::Done)));
        }
        _ => {}
    }
    Some(readings)
}

/// Returns the only reading of a completed request to ping-pong, or `None` if its response lacks a number.
pub(super) fn ping_operation(operation: &Operation<'_>) -> Option<Vec<Exchange>> {
    let response = operation.response()?;
    let number = |value: &Value| value.as_int().map(i128::from);
    let invocation = operation.invocation();

    let exchange = match (request_name(operation.f()), response) {
        ("ping", _) => Exchange::Ping { node: invocation.node?.to_owned(), count: number(response)? },
        ("count", _) => {
            let producer = invocation.value.as_list()?.last()?.as_text()?.to_owned();
            Exchange::Count { producer, count: number(response)? }
        }
        ("total", _) => Exchange::Total(number(response)?),
        ("counts", Value::Map(totals)) => {
            let totals = totals.iter().map(|(node, total)| Some((node.as_text()?.to_owned(), number(total)?)));
            Exchange::Totals(totals.collect::<Option<_>>()?)
        }
        _ => return None,
    };
    Some(vec![exchange])
}
