//! Checks the requests of the quiet phase against a specification.
//!
//! These requests are sent one at a time, after the nodes have had time to agree on the earlier writes. Their order is
//! therefore known, and even an eventually consistent service must respond like a single copy of the data.

use std::collections::{BTreeMap, BTreeSet};

use super::finding::wrong_response;
use super::ping_pong::{Counts, Exchange, PingPong};
use super::shortener::{Link, Shortener};
use super::{Model, UNSUPPORTED, decode, is_quiet, request_name};
use crate::collect_map::CollectMap;
use crate::{Checker, Evidence, History, Operation, Outcome, Value, Verdict};

/// The name of the checker.
pub const CHECKER_NAME: &str = "specification";

/// The number of failures that rules out a few connections which a fault has broken.
const MIN_FAILURES: usize = 3;

/// The checker for the quiet phase of one kind of service.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub enum QuietPhase {
    /// A link shortener.
    Links,
    /// Ping-pong.
    Pings,
}

impl Checker for QuietPhase {
    fn name(&self) -> &'static str {
        CHECKER_NAME
    }

    fn check(&self, history: &History) -> Verdict {
        let mut operations = try_verdict!(history.operations());
        let unanswered = find_unanswered_request(&operations);
        operations.retain(|operation| operation.outcome() != Outcome::Fail);

        let violations = match self {
            QuietPhase::Links => check_links(history, &operations),
            QuietPhase::Pings => {
                let states = Vec::from_iter(settled_pings(&operations));
                Vec::from_iter(replay::<PingPong>(states, &operations, decode::ping_operation))
            }
        };
        let vacuous = unanswered
            .map(|attempts| format!("every `{}` request like #{} failed", attempts[0].f(), attempts[0].index()));
        Verdict::from_violations(violations, None, || Verdict::Valid { vacuous })
    }
}

/// Returns the attempts of a kind of quiet request that always failed, or that always had an unknown outcome for present
/// links or for missing links.
pub fn find_unanswered_request<'h>(operations: &[Operation<'h>]) -> Option<Vec<Operation<'h>>> {
    let mut is_present: BTreeMap<&Value, bool> = BTreeMap::new();
    let mut groups: BTreeMap<_, Vec<Operation<'h>>> = BTreeMap::new();

    for operation in operations.iter().filter(|operation| is_quiet(operation.f())) {
        let key = operation.key();
        groups.entry((operation.f(), None)).or_default().push(*operation);
        if operation.outcome() != Outcome::Fail && is_present.contains_key(key) {
            groups.entry((operation.f(), Some(is_present[key]))).or_default().push(*operation);
        }
        if let ("read", Outcome::Ok(target)) = (request_name(operation.f()), operation.outcome()) {
            is_present.insert(key, !target.is_nil());
        }
    }

    groups.into_values().find(|attempts| attempts.len() >= MIN_FAILURES && !attempts.iter().any(Operation::is_ok))
}

/// Applies the quiet `operations` to all possible `states`, and describes the first response that fits none of them.
fn replay<M: Model>(
    mut states: Vec<M::State>,
    operations: &[Operation<'_>],
    decode: fn(&Operation<'_>) -> Option<Vec<M::Op>>,
) -> Option<Evidence> {
    let mut applied = Vec::new();
    for operation in operations.iter().filter(|operation| is_quiet(operation.f())) {
        // A request with an unknown outcome can take effect at any later time.
        let response = operation.response()?;
        if states.is_empty() || response.as_text() == Some(UNSUPPORTED) {
            continue;
        }
        applied.push(*operation);

        let mut next_states = Vec::new();
        for reading in decode(operation).unwrap_or_default() {
            for (is_correct, state) in states.iter().map(|state| M::step(state, &reading)) {
                if is_correct && !next_states.contains(&state) {
                    next_states.push(state);
                }
            }
        }

        if next_states.is_empty() {
            return Some(wrong_response(&applied, states.iter().map(M::describe_state).collect()));
        }
        states = next_states;
    }
    None
}

fn check_links(history: &History, operations: &[Operation<'_>]) -> Vec<Evidence> {
    let had_skew = history.events().any(|event| event.f == "skew");
    let by_key = operations.iter().map(|operation| (operation.key(), *operation)).collect_groups();

    let check = |link: &Vec<_>| replay::<Shortener>(settled_links(link, had_skew), link, decode::link_operation);
    let mut violations: Vec<Evidence> = by_key.values().filter_map(check).collect();
    violations.sort_by_key(|evidence| (evidence.operations.len(), evidence.culprit));
    violations
}

/// Returns the states in which the main phase can have left a link. There are none if one of its writes can still arrive,
/// or can have a timestamp in the future.
fn settled_links(operations: &[Operation<'_>], had_skew: bool) -> Vec<Link> {
    let earlier: Vec<_> = operations.iter().filter(|operation| !is_quiet(operation.f())).collect();
    if earlier.is_empty() {
        // Without a request for the clicks, the service may not count them.
        let has_clicks = operations.iter().any(|operation| request_name(operation.f()) == "clicks");
        return vec![if has_clicks { Shortener::init() } else { Link { clicks: None, ..Shortener::init() } }];
    }
    if had_skew || earlier.iter().any(|operation| operation.outcome() == Outcome::Info) {
        return Vec::new();
    }

    let arguments = earlier.iter().filter(|write| write.f() != "read").map(|write| write.argument());
    let urls: BTreeSet<&Value> = arguments.map(Value::last_or_self).collect();
    let targets = urls.into_iter().filter(|url| !url.is_nil()).cloned().map(Some).chain([None]);
    targets.map(|target| Link { target, clicks: None, token: 0 }).collect()
}

/// Returns the pings of each node before the quiet phase. A ping with an unknown outcome leaves that number open, so the
/// first quiet read of it decides.
fn settled_pings(operations: &[Operation<'_>]) -> Option<Counts> {
    let mut pings = PingPong::init();
    let mut open_nodes = BTreeSet::new();

    for operation in operations.iter().take_while(|operation| operation.f() != "quiet-ping") {
        let node = operation.invocation().node?;
        let count = pings.entry(node.to_owned()).or_default();

        match (operation.f(), operation.outcome(), decode::ping_operation(operation).as_deref()) {
            ("add", Outcome::Ok(_), _) => *count += 1,
            ("add", ..) => _ = open_nodes.insert(node),
            (.., Some([Exchange::Count { producer, count }])) if open_nodes.remove(producer.as_str()) => {
                pings.insert(producer.clone(), *count);
            }
            _ => {}
        }
    }
    open_nodes.is_empty().then_some(pings)
}
