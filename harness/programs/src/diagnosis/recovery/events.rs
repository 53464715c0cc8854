//! The events that the recovery checks add to a history.
//!
//! These events belong to no client, so consistency checkers ignore them. A run that recovers promptly usually has
//! none.

use std::time::Duration;

use netsplit_checker::{Actor, Event, History, Value};
use netsplit_core::simulate::shared_history::SharedHistory;

/// The name of the actor that records these events.
pub(crate) const RECOVERY_ACTOR: &str = "recovery";

const FINAL_READS: &str = "final-reads";
const PROBE: &str = "probe";
const RETRY: &str = "retry";
const HUNG_REQUEST: &str = "hung-request";

/// An observation that netsplit made while it waited for a system to recover.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RecoveryEvent {
    /// A round of final reads starts at a time other than the end of the settle time.
    FinalReads {
        /// Whether the previous round missed acknowledged work.
        was_behind: bool,
    },
    /// An extra request tested whether one kind of operation works again.
    Probe {
        /// The node that received the request.
        node: String,
        /// The name of the operation.
        operation: String,
        /// The time at which the request was sent.
        started_at: Duration,
        /// The error, or `None` if the system responded.
        error: Option<String>,
    },
    /// A failed action failed again when it was retried.
    Retry(Retry),
    /// A request was still open when netsplit stopped waiting.
    HungRequest {
        /// The node that received the request.
        node: String,
        /// The method and the path, such as `GET /orders`.
        request: String,
        /// The time at which the request was sent.
        sent_at: Duration,
    },
}

/// The repeated attempts to perform one failed action.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Retry {
    /// The index of the original invocation.
    pub index: u64,
    /// The node that received the attempts.
    pub node: String,
    /// The name of the action.
    pub operation: String,
    /// A summary of the request, such as `POST /accounts/3/pay`.
    pub request: String,
    /// The time of the first attempt.
    pub started_at: Duration,
    /// The error of the last attempt, or `None` if that attempt got a response.
    pub error: Option<String>,
    /// The last response, if it was a refusal that the idle object had never caused before the fault.
    pub refusal: Option<String>,
}

impl RecoveryEvent {
    /// Adds the event to `history` at the current time.
    pub fn record(&self, history: &SharedHistory) {
        let (name, value) = self.to_fields();
        history.record_observation(RECOVERY_ACTOR, name, &value);
    }

    /// Returns the `f` and the `value` of the history event.
    pub(crate) fn to_fields(&self) -> (&'static str, Value) {
        let millis = |time: &Duration| Value::Int(i64::try_from(time.as_millis()).unwrap_or(i64::MAX));
        let text = |text: &String| Value::from(text.as_str());
        let (name, fields) = match self {
            RecoveryEvent::FinalReads { was_behind } => (FINAL_READS, vec![("was_behind", Value::Bool(*was_behind))]),
            RecoveryEvent::Probe { node, operation, started_at, error } => {
                let error = error.as_ref().map_or(Value::Nil, text);
                let sent_ms = millis(started_at);
                (
                    PROBE,
                    vec![("node", text(node)), ("request", text(operation)), ("sent_ms", sent_ms), ("error", error)],
                )
            }
            RecoveryEvent::Retry(retry) => {
                let fields = vec![
                    ("index", Value::Int(i64::try_from(retry.index).unwrap_or(i64::MAX))),
                    ("node", text(&retry.node)),
                    ("action", text(&retry.operation)),
                    ("request", text(&retry.request)),
                    ("sent_ms", millis(&retry.started_at)),
                    ("error", retry.error.as_ref().map_or(Value::Nil, text)),
                    ("refusal", retry.refusal.as_ref().map_or(Value::Nil, text)),
                ];
                (RETRY, fields)
            }
            RecoveryEvent::HungRequest { node, request, sent_at } => {
                (HUNG_REQUEST, vec![("node", text(node)), ("request", text(request)), ("sent_ms", millis(sent_at))])
            }
        };
        (name, Value::map(fields.into_iter().map(|(name, value)| (Value::from(name), value))))
    }

    /// Returns the recovery events in `history`, each with its history event.
    pub(crate) fn find_all(history: &History) -> impl Iterator<Item = (Event<'_>, RecoveryEvent)> {
        history.other_events().filter_map(|(_, event)| Some((event, RecoveryEvent::from_event(event)?)))
    }

    fn from_event(event: Event<'_>) -> Option<RecoveryEvent> {
        if event.process != Actor::Other(RECOVERY_ACTOR) {
            return None;
        }
        let field = |name: &str| event.value.as_map()?.get(&Value::from(name));
        let text = |name: &str| field(name)?.as_text().map(str::to_owned);
        let sent_at = || Some(Duration::from_millis(field("sent_ms")?.as_int()?.try_into().ok()?));
        match event.f {
            FINAL_READS => Some(RecoveryEvent::FinalReads { was_behind: *field("was_behind")? == Value::Bool(true) }),
            PROBE => Some(RecoveryEvent::Probe {
                node: text("node")?,
                operation: text("request")?,
                started_at: sent_at()?,
                error: text("error"),
            }),
            RETRY => Some(RecoveryEvent::Retry(Retry {
                index: field("index")?.as_int()?.try_into().ok()?,
                node: text("node")?,
                operation: text("action")?,
                request: text("request")?,
                started_at: sent_at()?,
                error: text("error"),
                refusal: text("refusal"),
            })),
            HUNG_REQUEST => {
                Some(RecoveryEvent::HungRequest { node: text("node")?, request: text("request")?, sent_at: sent_at()? })
            }
            _ => None,
        }
    }
}
