//! Turns a recording into the data for `diagram.js`: the view of each host over time, the messages and the requests.

use std::ops::Range;

use netsplit_checker::{Operation, Value};
use serde::Serialize;

use super::faults::ActiveFault;
use super::host_view::{HostHistory, HostView, is_shown_key};
use super::messages::{self, Message};
use super::{urls, wording};
use crate::lessons::playback::{display_name, to_millis};
use crate::report::context::ReportContext;
use crate::report::replicas::Replica;

/// A longer value is cut short.
const MAX_VALUE_CHARS: usize = 20;

#[derive(Serialize)]
pub(super) struct Timeline {
    values: Values,
    hosts: Vec<(String, Vec<(u64, HostView)>)>,
    messages: Vec<Message>,
    requests: Vec<UserRequest>,
}

/// The texts that the views and the messages refer to by position. The position also selects the color.
#[derive(Default, Serialize)]
pub(super) struct Values(Vec<String>);

impl Values {
    /// Returns the position of a stored value, and adds the value if it is new.
    pub(super) fn intern(&mut self, text: &str) -> usize {
        let text = netsplit_core::untrusted::sanitize(&urls::to_pages(text), MAX_VALUE_CHARS);
        self.position(&text).unwrap_or_else(|| {
            self.0.push(text);
            self.0.len() - 1
        })
    }

    pub(super) fn position(&self, page: &str) -> Option<usize> {
        self.0.iter().position(|value| value == page)
    }
}

/// A request, which the diagram shows as a user next to a node. Times are in milliseconds.
#[derive(Serialize)]
struct UserRequest {
    node: String,
    sent: u64,
    answered: u64,
    response: String,
    is_served: bool,
}

impl UserRequest {
    fn new(operation: &Operation<'_>) -> Option<UserRequest> {
        Some(UserRequest {
            node: operation.invocation().node?.to_owned(),
            sent: to_millis(operation.invocation().time),
            answered: to_millis(operation.completion()?.time),
            response: wording::abbreviate_response(operation),
            is_served: operation.is_ok(),
        })
    }
}

impl Timeline {
    /// Collects the views and the messages of `period_ms`.
    pub(super) fn new(context: &ReportContext<'_>, faults: &[ActiveFault<'_>], period_ms: &Range<u64>) -> Timeline {
        // The pages come first, so that a page has the same color in both designs.
        let mut values = Values::default();
        for url in context.operations.iter().map(Operation::argument).filter_map(Value::as_text) {
            values.intern(url);
        }

        let messages = messages::collect(context, &values, period_ms);
        let requests = context.operations.iter().filter_map(UserRequest::new);
        let requests = requests.filter(|request| period_ms.contains(&request.sent)).collect();

        let mut hosts = Vec::new();
        for replica in &Replica::all(context, &is_shown_key) {
            let views = HostHistory::new(context, replica, faults).views(&mut values, period_ms.end);
            hosts.push((display_name(&replica.name), views));
        }
        Timeline { values, hosts, messages, requests }
    }
}
