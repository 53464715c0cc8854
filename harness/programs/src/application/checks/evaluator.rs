//! Evaluates one check once, for all of its keys and on all replicas of its service.

use std::sync::Arc;

use futures::FutureExt;
use futures::future::LocalBoxFuture;
use netsplit_core::config::application::action_record::ACTIONS_WORKLOAD;
use netsplit_core::config::application::checks::{Check, Condition, Keys};
use netsplit_core::recording::checks::{CheckKind, Mismatch, Observation};
use netsplit_core::simulate::checks::CheckContext;
use netsplit_core::simulate::exec::ExecOutput;
use serde_json::Value as Json;

use super::conditions::{self, Offense};
use super::ids::IdLedger;
use super::query::{Reply, Session, Source, Status};
use super::{ErrorKind, Evaluate, Evaluation, EvaluationError, Outcome, keys};
use crate::requests::values::{excerpt, to_plain_text};
use crate::requests::{KeyError, ServiceClient, ServiceDirectory};

/// The number of lines at the end of each output stream that a finding quotes.
const MAX_OUTPUT_LINES: usize = 8;

/// The queries of a check.
pub(super) struct Sources {
    own: Source,
    other: Option<Source>,
    keys: KeySource,
}

enum KeySource {
    /// The check has no `for_each`.
    None,
    Fixed(Vec<Json>),
    Query(Box<Source>),
}

impl Sources {
    /// Resolves all queries of `check`. Returns an error if the config has a mistake.
    pub(super) fn new(check: &Check, directory: &Arc<ServiceDirectory>) -> Result<Sources, KeyError> {
        let has_keys = check.for_each.is_some();
        let within =
            |key: &'static str| move |error: KeyError| KeyError::new(key, format!("in `{key}`: {}", error.reason));
        let own = Source::new(&check.own_request(), (check.run.as_ref(), check.value.as_deref()), has_keys, directory)?;
        let other = check.same_as.as_deref().map(|query| Source::from_query(query, has_keys, directory));
        let other = other.transpose().map_err(within("same_as"))?;
        if has_keys && !own.uses_key {
            return Err(KeyError::new("for_each", "`for_each` has no effect; put `{key}` in the query"));
        }
        let keys = match &check.for_each {
            None => Ok(KeySource::None),
            Some(Keys::Range(text)) => keys::expand_range(text).map(KeySource::Fixed),
            Some(Keys::List(keys)) if keys.is_empty() => Err("`for_each` is empty; list at least one key".to_owned()),
            Some(Keys::List(keys)) => keys::validate(keys.clone()).map(KeySource::Fixed),
            Some(Keys::Query(query)) => {
                Ok(KeySource::Query(Box::new(Source::from_query(query, false, directory).map_err(within("for_each"))?)))
            }
        };
        Ok(Sources { own, other, keys: keys.map_err(|reason| KeyError::new("for_each", reason))? })
    }
}

/// A check with its connections.
pub(super) struct Evaluator<'c> {
    kind: CheckKind,
    check: &'c Check,
    sources: Sources,
    session: Session<'c>,
    /// The operations of the action that `contains` names.
    ledger: Option<IdLedger>,
}

impl Evaluate for Evaluator<'_> {
    fn evaluate(&mut self) -> LocalBoxFuture<'_, Evaluation> {
        let time_limit = self.check.evaluation_timeout();
        let timeout_error = move |_| {
            let message = format!("the evaluation did not finish within {}", humantime::format_duration(time_limit));
            Err(EvaluationError { kind: ErrorKind::Undecided, query: String::new(), message })
        };
        let evaluation = tokio::time::timeout(time_limit, self.evaluate_replicas());
        evaluation.map(move |result| result.unwrap_or_else(timeout_error)).boxed_local()
    }

    fn action_without_ids(&self) -> Option<String> {
        let ledger = self.ledger.as_ref().filter(|_| self.session.context.case.plan.workload == ACTIONS_WORKLOAD)?;
        (!ledger.has_acknowledged_id()).then(|| ledger.action.clone())
    }
}

impl<'c> Evaluator<'c> {
    pub(super) fn new(
        kind: CheckKind,
        check: &'c Check,
        directory: &Arc<ServiceDirectory>,
        context: &'c CheckContext,
    ) -> Result<Evaluator<'c>, KeyError> {
        let mut sources = Sources::new(check, directory)?;
        let dead_nodes = &context.case.plan.dead;
        sources.own.nodes.retain(|node| !dead_nodes.iter().any(|dead| Some(dead.as_str()) == node.as_deref()));
        let session =
            Session { context, client: ServiceClient::new(context.net.clone()), timeout: check.query_timeout() };
        Ok(Evaluator { kind, check, sources, session, ledger: check.contains.as_deref().map(IdLedger::new) })
    }

    /// Evaluates the check on every replica and for every key.
    ///
    /// One replica and one key decide a violation, and they are also enough to satisfy a `sometimes` check. An
    /// `eventually` check holds only if every replica responds.
    async fn evaluate_replicas(&mut self) -> Evaluation {
        let keys = self.list_keys().await?;
        let (mut last_outcome, mut last_error) = (None, None);
        for node in self.sources.own.nodes.clone() {
            for key in &keys {
                match self.evaluate_key(node.as_ref(), key.as_ref()).await {
                    Ok(outcome) if (outcome == Outcome::Holds) == (self.kind == CheckKind::Sometimes) => {
                        return Ok(outcome);
                    }
                    Ok(outcome) => last_outcome = Some(outcome),
                    Err(error) => {
                        // Do not wait for a timeout once for every key.
                        let affects_all_keys = error.kind != ErrorKind::Undecided;
                        last_error = Some(error);
                        if affects_all_keys {
                            break;
                        }
                    }
                }
            }
        }
        match (last_outcome, last_error) {
            (Some(_), Some(error)) if self.kind == CheckKind::Eventually => Err(error),
            (Some(outcome), _) => Ok(outcome),
            (None, Some(error)) => Err(error),
            (None, None) if !keys.is_empty() => Err(no_replica_error()),
            (None, None) if self.kind == CheckKind::Sometimes => Ok(Outcome::Fails(Box::new(Observation {
                query: String::new(),
                node: None,
                key: None,
                mismatch: Mismatch::NoRows,
                identifiers: Vec::new(),
            }))),
            (None, None) => Ok(Outcome::Holds),
        }
    }

    /// Returns the keys of `for_each`, or a single `None` if the check has no keys.
    async fn list_keys(&mut self) -> Result<Vec<Option<Json>>, EvaluationError> {
        let keys = match &self.sources.keys {
            KeySource::None => return Ok(vec![None]),
            KeySource::Fixed(keys) => keys.clone(),
            KeySource::Query(source) => {
                let (reply, rows) = read_any_replica(source, &mut self.session, None).await?;
                source.require_selected_values(&reply, &rows)?;
                let keys = conditions::values(&rows).cloned().collect();
                keys::validate(keys).map_err(|message| reply.error(ErrorKind::Undecided, message))?
            }
        };
        Ok(keys.into_iter().map(Some).collect())
    }

    async fn evaluate_key(&mut self, node: Option<&Arc<str>>, key: Option<&Json>) -> Evaluation {
        let (check, own) = (self.check, &self.sources.own);
        let query_start = self.session.context.with_history(<[_]>::len) as u64;
        let reply = own.send(&mut self.session, node, key).await?;
        let observe = |(mismatch, identifiers): Offense| {
            let (query, node) = (reply.query.clone(), reply.node.as_deref().map(str::to_owned));
            Box::new(Observation { query, node, key: key.map(to_plain_text), mismatch, identifiers })
        };
        if let Some((mismatch, is_ambiguous)) = check_status(check, &reply)? {
            let observation = observe((mismatch, Vec::new()));
            return Ok(if is_ambiguous {
                Outcome::FailsUnlessDisturbed(observation)
            } else {
                Outcome::Fails(observation)
            });
        }
        let condition = check.condition();
        let rows = match condition {
            Condition::Succeeds => return Ok(Outcome::Holds),
            _ if check.status.is_some() => own.rows(&reply, key)?,
            _ => own.rows_if_successful(&reply, key)?,
        };
        // These conditions ignore null values, so they would always hold with a misspelled selector.
        if check.allow_missing
            || matches!(condition, Condition::Unique | Condition::InRange { .. } | Condition::Contains(_))
        {
            own.require_selected_values(&reply, &rows)?;
        }
        let undecided = |message| reply.error(ErrorKind::Undecided, message);
        // A selector returns null for a field that does not exist.
        let existing_rows =
            || rows.iter().filter(|row| check.value.is_none() || !row.is_null()).cloned().collect::<Vec<_>>();
        let offense = match condition {
            Condition::NoRows => conditions::no_rows(&existing_rows()),
            Condition::SomeRows => conditions::some_rows(&existing_rows()),
            Condition::Equals(expected) => conditions::equals(&rows, expected),
            Condition::InRange { min, max } => conditions::in_range(&rows, [min, max], self.kind).map_err(undecided)?,
            Condition::Unique => conditions::unique(&rows),
            Condition::SameAs(_) => self.compare_with_other(&reply, &rows, key).await?,
            Condition::Contains(_) => {
                let ledger = self.ledger.as_mut().expect("a `contains` check has a ledger");
                self.session.context.with_history(|events| ledger.update(events));
                ledger.excuse(&self.session.context.excused_completions());
                let present = conditions::ids(&rows).map_err(undecided)?;
                ledger.compare(query_start, &present).map(|mismatch| (mismatch, Vec::new()))
            }
            Condition::Succeeds => None,
        };
        Ok(offense.map_or(Outcome::Holds, |offense| Outcome::Fails(observe(offense))))
    }

    /// Compares `rows` with the result of the `same_as` query.
    ///
    /// A write between the two queries makes their results differ even if the services never disagree. A difference
    /// therefore counts in an `always` check only if both queries return the same results a second time.
    async fn compare_with_other(
        &mut self,
        reply: &Reply,
        rows: &[Json],
        key: Option<&Json>,
    ) -> Result<Option<Offense>, EvaluationError> {
        let Sources { own, other: Some(other), .. } = &self.sources else { return Ok(None) };
        // The second query runs even after a cache miss, so that a mistake in that query is reported.
        let (other_reply, other_rows) = read_any_replica(other, &mut self.session, key).await?;
        if self.check.allow_missing && conditions::values(rows).next().is_none() {
            return Ok(None);
        }
        let offense = conditions::same_rows(rows, &other_rows, &other_reply.query, other_reply.node.as_deref());
        if offense.is_some() && self.kind == CheckKind::Always {
            let second_reply = own.send(&mut self.session, reply.node.as_ref(), key).await?;
            let is_stable = own.rows_if_successful(&second_reply, key)? == rows
                && read_any_replica(other, &mut self.session, key).await?.1 == other_rows;
            if !is_stable {
                return Err(reply.error(ErrorKind::Undecided, "the results changed during the comparison".to_owned()));
            }
        }
        Ok(offense)
    }
}

/// Returns the first successful reply from a replica of `source`, and its rows.
async fn read_any_replica(
    source: &Source,
    session: &mut Session<'_>,
    key: Option<&Json>,
) -> Result<(Reply, Vec<Json>), EvaluationError> {
    let mut last_error = no_replica_error();
    for node in &source.nodes {
        let reply = source.send(session, node.as_ref(), key).await;
        match reply.and_then(|reply| source.rows_if_successful(&reply, key).map(|rows| (reply, rows))) {
            Ok(result) => return Ok(result),
            Err(error) => last_error = error,
        }
    }
    Err(last_error)
}

fn no_replica_error() -> EvaluationError {
    EvaluationError {
        kind: ErrorKind::Undecided,
        query: String::new(),
        message: "the service has no running node".into(),
    }
}

/// Compares the status of a reply with the expected status, if the check has one. The flag in the result is true if an
/// unavailable dependency could also have caused the status.
fn check_status(check: &Check, reply: &Reply) -> Result<Option<(Mismatch, bool)>, EvaluationError> {
    let (status, is_success, is_ambiguous) = match &reply.status {
        Status::Executed => return Ok(None),
        Status::Http(status) => (i32::from(*status), (200..300).contains(status), *status >= 500),
        Status::Exit(output) => (output.status, output.is_success(), true),
    };
    if check.skip_status.iter().flatten().any(|skipped| i32::from(*skipped) == status) {
        return Err(reply.status_error(ErrorKind::Unavailable));
    }
    let is_expected = match check.status {
        Some(expected) => i32::from(expected) == status,
        None => is_success || check.condition() != Condition::Succeeds,
    };
    let mismatch = match &reply.status {
        Status::Http(status) if !is_expected => Mismatch::HttpStatus { status: *status, body: reply.excerpt() },
        Status::Exit(output) if !is_expected => Mismatch::ExitStatus { status, output: last_lines(output) },
        Status::Executed | Status::Http(_) | Status::Exit(_) => return Ok(None),
    };
    Ok(Some((mismatch, is_ambiguous && check.skip_status.is_none())))
}

/// Returns the last lines of the standard output, followed by the last lines of the standard error.
fn last_lines(output: &ExecOutput) -> Vec<String> {
    let tail = |text: &str| {
        let lines = text.lines().rev().filter(|line| !line.trim().is_empty()).take(MAX_OUTPUT_LINES);
        lines.map(excerpt).collect::<Vec<_>>().into_iter().rev()
    };
    tail(&output.stdout).chain(tail(&output.stderr)).collect()
}
