//! Measures how long requests kept failing after each fault.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use netsplit_checker::specification::is_quiet;
use netsplit_checker::{History, Kind, Operation};
use netsplit_core::recording::action_record::{ActionRecord, is_response, is_success};

use crate::diagnosis::recovery::events::RecoveryEvent;
use crate::diagnosis::recovery::periods::HealedPeriod;

/// The operations that a working system may reject every time, depending on its state.
const CONDITIONAL_OPERATIONS: [&str; 3] = ["cas", "acquire", "release"];

/// A request and its result. It is either an operation in the history or a probe.
#[derive(Clone, Debug)]
pub struct Attempt {
    /// The index of the invocation, or `None` for a probe.
    pub(crate) index: Option<u64>,
    /// The number of the client, which does not change after an unknown outcome.
    client: u64,
    /// The node that received the request.
    pub node: String,
    /// The name of the operation.
    pub operation: String,
    /// The time at which the request was sent.
    pub started_at: Duration,
    pub(crate) ended_at: Duration,
    /// The error, or `None` if the system responded.
    pub error: Option<String>,
    /// Whether the request failed in a way that a conflict or a refusal does not explain.
    pub(super) is_error: bool,
    /// Whether the application declined the request.
    pub(super) is_refusal: bool,
}

/// Returns the requests whose results show whether the system works, in the order in which they started.
pub fn find_attempts(history: &History, operations: &[Operation<'_>], client_count: usize) -> Vec<Attempt> {
    let recorded_attempts = operations.iter().filter_map(|operation| {
        let (invocation, completion) = (operation.invocation(), operation.completion()?);
        let is_conditional = (CONDITIONAL_OPERATIONS.contains(&operation.f()) || is_quiet(operation.f()))
            && ActionRecord::from_event(invocation).is_none();
        (!is_conditional).then(|| Attempt {
            index: Some(operation.index()),
            client: operation.process() % client_count.max(1) as u64,
            node: operation.node().to_owned(),
            operation: operation.f().to_owned(),
            started_at: invocation.time,
            ended_at: completion.time,
            is_error: !is_response(completion)
                && (completion.kind == Kind::Info
                    || operation.f() == "read"
                    || ActionRecord::from_event(invocation).is_some()),
            is_refusal: is_response(completion) && completion.kind != Kind::Ok,
            error: (!is_success(completion)).then(|| completion.error.unwrap_or_default().to_owned()),
        })
    });
    let probes = RecoveryEvent::find_all(history).filter_map(|(event, observation)| {
        let RecoveryEvent::Probe { node, operation, started_at, error } = observation else { return None };
        Some(Attempt {
            index: None,
            client: 0,
            node,
            operation,
            started_at,
            ended_at: event.time,
            is_error: error.is_some(),
            is_refusal: false,
            error,
        })
    });
    recorded_attempts.chain(probes).collect()
}

/// Returns the last attempt for each node and operation that has worked at some time.
pub fn last_attempts(attempts: &[Attempt]) -> Vec<&Attempt> {
    let mut last_attempts: BTreeMap<(&str, &str), &Attempt> = BTreeMap::new();
    for attempt in attempts {
        let key = (attempt.node.as_str(), attempt.operation.as_str());
        if attempt.error.is_none() || last_attempts.contains_key(&key) {
            last_attempts.insert(key, attempt);
        }
    }
    last_attempts.into_values().collect()
}

/// The requests of one operation from the end of a fault until the first response.
pub(super) struct Comeback<'a> {
    pub(super) period: HealedPeriod,
    /// The last failure of a client that had already failed in this period. A client's first failure proves nothing,
    /// because the client may have used a connection that the fault broke.
    pub(super) last_failure: Option<&'a Attempt>,
    /// The first response, or `None` if the period has none.
    pub(super) first_response: Option<&'a Attempt>,
    failed_clients: BTreeSet<u64>,
}

/// Returns a comeback for each period and each operation that had worked before that period.
pub(super) fn find_comebacks<'a>(attempts: &'a [Attempt], periods: &[HealedPeriod]) -> Vec<Comeback<'a>> {
    let mut first_responses: BTreeMap<&str, Duration> = BTreeMap::new();
    let mut comebacks: BTreeMap<(usize, &str), Comeback<'a>> = BTreeMap::new();
    for attempt in attempts {
        if attempt.error.is_none() {
            first_responses.entry(&attempt.operation).or_insert(attempt.ended_at);
        }
        let Some(index) = periods.partition_point(|period| period.start <= attempt.started_at).checked_sub(1) else {
            continue;
        };
        let period = periods[index];
        let had_worked = first_responses.get(attempt.operation.as_str()).is_some_and(|time| *time < period.start);
        if !had_worked || !period.contains(attempt.ended_at) {
            continue;
        }
        let comeback = comebacks.entry((index, &attempt.operation)).or_insert_with(|| Comeback {
            period,
            last_failure: None,
            first_response: None,
            failed_clients: BTreeSet::new(),
        });
        if comeback.first_response.is_some() {
            continue;
        }
        if attempt.error.is_none() {
            comeback.first_response = Some(attempt);
        } else if !comeback.failed_clients.insert(attempt.client) {
            comeback.last_failure = Some(attempt);
        }
    }
    comebacks.into_values().collect()
}
