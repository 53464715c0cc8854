//! Evaluates one check once, for all of its keys and on all replicas of its service.

use std::collections::BTreeSet;
use std::sync::Arc;

use futures::future::LocalBoxFuture;
use netsplit_checker::History;
use netsplit_runtime::net::contents::hash_bytes;
use serde_json::Value as Json;
use tokio::sync::Mutex;

use super::alignment::{align, has_other_fields};
use super::conditions::{self, Offense};
use super::context::CheckContext;
use super::deletes::Deleters;
use super::doubts::Doubts;
use super::evidence::{self, Evidence, Weight};
use super::ids::IdLedger;
use super::page_limit::MIN_ROWS;
use super::query::{Reply, Source, Status, no_replica_error};
use super::rows::{Presence, Rows, Shape};
use super::session::Session;
use super::sources::{KeySource, Sources};
use super::tally::{Next, Tally};
use super::{ErrorKind, Evaluate, Evaluation, EvaluationError, Outcome, Result, View, keys, nulls};
use crate::application::actions::Login;
use crate::config_types::Check;
use crate::config_types::application::checks::Condition::{
    Contains, Equals, InRange, SameAs, SomeRows, Succeeds, Unique,
};
use crate::diagnosis::records::checks::{
    Assumption, CheckKind, Inconclusive, Mismatch, Observation, Subject, forget_guesses, record_guess,
};
use crate::exec::ExecOutput;
use crate::requests::{KeyError, ServiceClient, ServiceDirectory, excerpt, to_plain_text};

/// The number of lines at the end of each output stream that a finding quotes.
const MAX_OUTPUT_LINES: usize = 8;

/// A check with its connections.
pub(super) struct Evaluator<'c> {
    kind: CheckKind,
    subject: Subject,
    check: &'c Check,
    sources: Sources,
    session: Session<'c>,
    /// The operations of the action that `contains` names.
    ledger: Option<IdLedger>,
    evidence: Evidence,
    doubts: Doubts,
    view: View,
    /// Whether the sample in `view` breaks the rule, so that it must not remain the sample of a rule that holds.
    shows_offense: bool,
}

/// The result of the queries for one key, and what the condition makes of it.
struct Comparison {
    reply: Reply,
    rows: Rows,
    weight: Weight,
    offense: Option<Offense>,
    /// Whether an unavailable dependency could also have caused the offense.
    is_ambiguous: bool,
    /// A mistake in the rule that would explain the offense, unless the rule has seen data before.
    possible_mistake: Option<String>,
}

impl Evaluate for Evaluator<'_> {
    fn evaluate(&mut self) -> LocalBoxFuture<'_, Evaluation> {
        let time_limit = self.check.evaluation_timeout();
        Box::pin(async move {
            let evaluation = tokio::time::timeout(time_limit, self.evaluate_all()).await.unwrap_or_else(|_| {
                let limit = humantime::format_duration(time_limit);
                Err(EvaluationError::undecided(format!("the evaluation did not finish within {limit}")))
            });
            self.record_guesses(&evaluation);
            evaluation
        })
    }

    fn view(&self) -> View {
        self.view.clone()
    }

    fn missing_evidence(&self) -> Option<Inconclusive> {
        match &self.ledger {
            Some(_) if !self.session.context.case.runs_actions() => None,
            Some(ledger) if !self.evidence.has_data => Some(ledger.explain_lack_of_ids()),
            Some(ledger) => ledger.find_repeated_id(),
            None if self.kind == CheckKind::Sometimes => None,
            None => self.evidence.find_gap(self.check).or_else(|| self.doubts.find_gap(self.check.condition())),
        }
    }
}

impl<'c> Evaluator<'c> {
    pub(super) fn new(
        kind: CheckKind,
        name: &str,
        check: &'c Check,
        directory: &Arc<ServiceDirectory>,
        context: &'c CheckContext,
        client: &'c Mutex<ServiceClient>,
    ) -> Result<Evaluator<'c>, KeyError> {
        let mut sources = Sources::new(check, directory)?;
        remove_dead_nodes(&mut sources.own.nodes, context);
        let setup_login = Login::of_setup(&directory.cluster, &context.case.client_run(), &context.net);
        let client_logins =
            Some(setup_login.of_clients()).filter(|logins| sources.needs_client_login && !logins.is_empty());
        let session = Session {
            context,
            client,
            timeout: check.query_timeout(),
            expected_status: check.status,
            is_independent: check.status.is_some() || check.user.is_some() || has_own_credentials(check),
            logins: client_logins.unwrap_or_else(|| vec![setup_login]),
            user: 0,
            list_text: String::new(),
            assumptions: BTreeSet::new(),
        };
        let ledger = check
            .contains
            .as_deref()
            .map(|action| IdLedger::new(action, Deleters::new(check, &directory.cluster.application)));
        Ok(Evaluator {
            kind,
            subject: Subject::Rule(name.to_owned()),
            check,
            sources,
            session,
            ledger,
            evidence: Evidence::default(),
            doubts: Doubts::new(check, &directory.cluster.application, context),
            view: View::default(),
            shows_offense: false,
        })
    }

    /// Records the guesses of an evaluation. Only the last evaluation decides an `eventually` rule.
    fn record_guesses(&mut self, evaluation: &Evaluation) {
        let assumptions = std::mem::take(&mut self.session.assumptions);
        let Ok(outcome) = evaluation else { return };
        if self.kind == CheckKind::Sometimes {
            return;
        }
        // A list that seemed to have stopped growing may have grown since.
        let is_eventual = self.kind == CheckKind::Eventually;
        forget_guesses(&self.subject, |assumption| is_eventual || *assumption == Assumption::ListIsComplete);
        let about_list = self.doubts.about_list(self.check.condition(), *outcome != Outcome::Holds);
        for assumption in assumptions.into_iter().chain(about_list) {
            record_guess(&self.subject, assumption);
        }
    }

    /// Evaluates the check for every user, on every replica and for every key.
    async fn evaluate_all(&mut self) -> Evaluation {
        self.evidence.start_evaluation();
        self.view.fingerprint = 0;
        let mut tally = Tally::new(self.kind);
        self.session.user = 0;
        while self.session.user < self.session.logins.len() {
            let keys = self.list_keys().await?;
            if self.sources.own.nodes.is_empty() && !keys.is_empty() {
                return Err(no_replica_error());
            }
            for node in self.sources.own.nodes.clone() {
                for key in &keys {
                    match tally.add(self.evaluate_listed_key(node.as_ref(), key.as_ref()).await) {
                        Next::Key => {}
                        Next::Replica => break,
                        Next::Return(outcome) => return Ok(outcome),
                    }
                }
            }
            // `contains` has already combined the results of all users.
            if self.ledger.is_some() {
                break;
            }
            self.session.user += 1;
        }
        tally.finish()
    }

    /// Returns the keys of `for_each`, or a single `None` if the check has no keys.
    async fn list_keys(&mut self) -> Result<Vec<Option<Json>>> {
        let keys = match &self.sources.keys {
            KeySource::None => return Ok(vec![None]),
            KeySource::Fixed(keys) => keys.clone(),
            KeySource::Query(source) => {
                let (reply, rows) = source.read_any(&mut self.session, &source.nodes, None).await?;
                let undecided = |message| reply.error(ErrorKind::Undecided, message);
                if let Some(message) = source.describe_miss(&reply, &rows).filter(|_| !rows.items.is_empty()) {
                    return Err(undecided(message));
                }
                keys::validate(conditions::values(&rows.items).cloned().collect()).map_err(undecided)?
            }
        };
        Ok(keys.into_iter().map(Some).collect())
    }

    /// Evaluates a key. A key that was removed from the result of `for_each` in the meantime cannot break a rule.
    async fn evaluate_listed_key(&mut self, node: Option<&Arc<str>>, key: Option<&Json>) -> Evaluation {
        let outcome = self.evaluate_key(node, key).await?;
        let may_be_removed = self.kind == CheckKind::Always && matches!(self.sources.keys, KeySource::Query(_));
        if may_be_removed && outcome != Outcome::Holds && !self.list_keys().await?.contains(&key.cloned()) {
            return Ok(Outcome::Holds);
        }
        Ok(outcome)
    }

    async fn evaluate_key(&mut self, node: Option<&Arc<str>>, key: Option<&Json>) -> Evaluation {
        let Comparison { reply, rows, weight, mut offense, is_ambiguous, possible_mistake } =
            self.compare(node, key).await?;
        let node = node.map(ToString::to_string);
        let key = key.map(to_plain_text);
        if self.kind == CheckKind::Sometimes {
            let lacks_data = weight == Weight::NotList
                || (weight == Weight::Absent || !rows.empty_redis_keys.is_empty())
                    && !self.check.allow_missing
                    && !self.evidence.has_data;
            offense = offense.or(lacks_data.then(|| (Mismatch::NoRows, Vec::new())));
        } else if let Some(message) = possible_mistake.filter(|_| offense.is_some() && !self.evidence.has_data) {
            return Err(reply.error(ErrorKind::Suspect, message));
        }
        let is_best_so_far = weight == Weight::Data || !self.evidence.has_data && rows.presence == Presence::Empty;
        if is_best_so_far || self.shows_offense {
            self.shows_offense = offense.is_some();
            self.view.sample = Some(if self.check.condition() == Succeeds {
                reply.describe_status()
            } else {
                conditions::describe_sample(self.check.condition(), &rows)
            });
        }
        self.view.fingerprint = rows
            .items
            .iter()
            .fold(self.view.fingerprint, |sum, row| sum.wrapping_add(hash_bytes(0, row.to_string().as_bytes())));
        self.evidence
            .add((node.clone(), key.clone()), weight, &rows, || self.sources.own.describe_result(&reply, &rows));
        let Some((mismatch, identifiers)) = offense else { return Ok(Outcome::Holds) };
        let observation = Box::new(Observation { query: reply.query, node, key, mismatch, identifiers });
        Ok(if is_ambiguous { Outcome::FailsUnlessDisturbed(observation) } else { Outcome::Fails(observation) })
    }

    async fn compare(&mut self, node: Option<&Arc<str>>, key: Option<&Json>) -> Result<Comparison> {
        let condition = self.check.condition();
        let event_count = self.session.context.with_history(History::len);
        let query_start = event_count as u64;
        if self.ledger.is_some() {
            self.session.user = 0;
        }
        let reply = self.sources.own.send(&mut self.session, node, key).await?;
        let mut comparison = compare_status(self.check, reply)?;
        if comparison.offense.is_none() && condition == Succeeds && !self.evidence.has_data {
            self.sources.own.reject_fallback_page(&mut self.session, &comparison.reply, key).await?;
        }
        if comparison.offense.is_some() || condition == Succeeds {
            return Ok(comparison);
        }
        let reply = &comparison.reply;
        let rows = self.read_rows(reply, key, Some(event_count)).await?;
        comparison.weight = evidence::weigh(condition, &rows, key.is_some());
        comparison.possible_mistake = self.sources.own.describe_miss(reply, &rows).filter(|_| condition != SomeRows);
        let unfit = |message| reply.error(ErrorKind::Unfit, message);
        if !self.check.allow_missing && self.kind != CheckKind::Sometimes {
            let assumption = nulls::interpret(condition, self.kind, &reply.content, &rows).map_err(unfit)?;
            // An application may create its data after the first evaluations.
            self.session
                .assumptions
                .extend(assumption.filter(|_| self.evidence.has_data || rows.presence == Presence::Values));
        }
        comparison.offense = match (condition, &mut self.ledger) {
            (SameAs(_), _) => return self.compare_with_other(Comparison { rows, ..comparison }, key).await,
            (_, Some(ledger)) => {
                self.session.context.with_history(|history| ledger.update(history));
                ledger.excuse(&self.session.context.excused_completions());
                comparison.weight = if ledger.constrains_result(query_start) && rows.presence != Presence::Unselected {
                    Weight::Data
                } else {
                    Weight::Empty
                };
                let ids = conditions::ids(&rows.items).map_err(unfit)?;
                let mismatch = ledger.compare(query_start, &ids);
                if mismatch.is_some() {
                    // Page 1 of a short list is empty if the server counts from 0.
                    let is_short = rows.items.len() < MIN_ROWS && self.sources.own.paging.guesses_first_page();
                    self.session.assumptions.extend(is_short.then_some(Assumption::ListIsComplete));
                    self.session.assumptions.extend(ledger.doubtful_acknowledgment(query_start, &ids));
                }
                self.session.assumptions.extend(match mismatch {
                    None => ledger.excuses(query_start, &ids),
                    Some(_) => Vec::from_iter(self.doubts.about_missing_ids(self.session.context, query_start, &ids)),
                });
                mismatch.map(|mismatch| (mismatch, Vec::new()))
            }
            (Equals(expected), _) => {
                let expected =
                    self.sources.expected_value(&mut self.session, key).await?.unwrap_or_else(|| expected.clone());
                conditions::find_offense(self.check, Equals(&expected), self.kind, &rows).map_err(unfit)?
            }
            _ => conditions::find_offense(self.check, condition, self.kind, &rows).map_err(unfit)?,
        };
        // A write between two pages can make a row appear twice or not at all.
        let depends_on_order = matches!(condition, Unique | Contains(_) | Equals(_));
        if comparison.offense.is_some() && rows.is_paged && depends_on_order {
            self.require_same_rows(reply, &rows, key).await?;
        }
        Ok(Comparison { rows, ..comparison })
    }

    /// Reads all pages. For `contains`, the rows of the remaining users are added.
    ///
    /// `query_start` is the length of the history when the query started, or `None` if the query is a repetition.
    async fn read_rows(&mut self, reply: &Reply, key: Option<&Json>, query_start: Option<usize>) -> Result<Rows> {
        let mut add_list = |session: &Session<'_>, rows: &Rows| {
            if let Some(query_start) = query_start
                && key.is_none()
                && rows.may_be_partial
            {
                self.doubts.add_list(session, query_start, reply, rows.items.len());
            }
        };

        let own = &self.sources.own;
        let mut rows = own.read_pages(&mut self.session, reply, key).await?;
        let needs_list = matches!(self.check.condition(), Unique | Contains(_) | InRange { .. });
        if needs_list && rows.shape == Shape::Single {
            rows = rows.packed_list().unwrap_or(rows);
        }
        if matches!(self.check.condition(), Contains(_) | InRange { .. }) {
            rows.flatten();
        }
        add_list(&self.session, &rows);

        while self.ledger.is_some() && self.session.user + 1 < self.session.logins.len() {
            self.session.user += 1;
            let reply = own.send(&mut self.session, reply.node.as_ref(), key).await?;
            let mut more_rows = own.read_pages(&mut self.session, &reply, key).await?;
            more_rows.flatten();
            add_list(&self.session, &more_rows);

            // Several users may see the same IDs.
            let known_rows: BTreeSet<String> = rows.items.iter().map(Json::to_string).collect();
            more_rows.items.retain(|row| !known_rows.contains(&row.to_string()));
            rows.append(more_rows);
        }
        Ok(rows)
    }

    async fn require_same_rows(&mut self, reply: &Reply, rows: &Rows, key: Option<&Json>) -> Result<()> {
        if self.ledger.is_some() {
            self.session.user = 0;
        }
        let second_reply = self.sources.own.send(&mut self.session, reply.node.as_ref(), key).await?;
        if self.read_rows(&second_reply, key, None).await? == *rows { Ok(()) } else { Err(changed_error(reply)) }
    }

    /// Compares the rows with the result of the `same_as` query on each of its replicas.
    async fn compare_with_other(&mut self, mut comparison: Comparison, key: Option<&Json>) -> Result<Comparison> {
        let other = self.sources.other.clone().expect("a `same_as` check has a second query");
        let mut replicas = other.nodes.clone();
        remove_dead_nodes(&mut replicas, self.session.context);
        if replicas.is_empty() {
            return Err(no_replica_error());
        }
        for replica in &replicas {
            comparison = self.compare_with_replica(comparison, &other, replica.as_ref(), key).await?;
            if comparison.offense.is_some() {
                break;
            }
        }
        Ok(comparison)
    }

    /// Compares the rows with the result of `other` on `replica`.
    ///
    /// A write between the two queries makes their results differ even if the services never disagree. A difference
    /// therefore counts in an `always` check only if both queries return the same results a second time.
    async fn compare_with_replica(
        &mut self,
        mut comparison: Comparison,
        other: &Source,
        replica: Option<&Arc<str>>,
        key: Option<&Json>,
    ) -> Result<Comparison> {
        let nodes = &[replica.cloned()];
        let rows = &comparison.rows;
        // The second query runs even after a cache miss, so that a mistake in that query is reported.
        let (other_reply, other_rows) = other.read_any(&mut self.session, nodes, key).await?;
        if self.check.allow_missing && conditions::values(&rows.items).next().is_none() {
            return Ok(comparison);
        }
        comparison.offense = conditions::same_rows(
            &align(rows, &other_rows),
            &align(&other_rows, rows),
            &other_reply.query,
            other_reply.node.as_deref(),
        );
        let other_fields = || {
            has_other_fields(rows, &other_rows).then(|| {
                format!(
                    "the results have different fields: {} and {}",
                    comparison.reply.excerpt(),
                    other_reply.excerpt()
                )
            })
        };
        comparison.possible_mistake = comparison
            .possible_mistake
            .or_else(|| other.describe_miss(&other_reply, &other_rows))
            .or_else(other_fields);
        if comparison.offense.is_some() && self.kind == CheckKind::Always {
            self.require_same_rows(&comparison.reply, rows, key).await?;
            if other.read_any(&mut self.session, nodes, key).await?.1 != other_rows {
                return Err(changed_error(&comparison.reply));
            }
        }
        Ok(comparison)
    }
}

fn has_own_credentials(check: &Check) -> bool {
    const NEUTRAL_PREFIXES: [&str; 6] = ["accept", "content-", "cache-", "host", "user-agent", "x-requested-with"];
    let mut names = check.headers.iter().flatten().map(|(name, _)| name.to_ascii_lowercase());
    names.any(|name| !NEUTRAL_PREFIXES.iter().any(|prefix| name.starts_with(prefix)))
}

fn remove_dead_nodes(nodes: &mut Vec<Option<Arc<str>>>, context: &CheckContext) {
    nodes.retain(|node| !context.case.dead.iter().any(|dead| Some(dead.as_str()) == node.as_deref()));
}

fn changed_error(reply: &Reply) -> EvaluationError {
    reply.error(ErrorKind::Undecided, "the results changed during the comparison")
}

/// Compares the status of a reply with the expected status, if the check has one.
fn compare_status(check: &Check, reply: Reply) -> Result<Comparison> {
    let status = reply.status.code();
    if check.skip_status.iter().flatten().any(|skipped| i32::from(*skipped) == status) {
        return Err(reply.status_error(ErrorKind::Unavailable));
    }
    let is_expected = match check.status {
        Some(expected) => i32::from(expected) == status,
        None => reply.status.is_success() || check.condition() != Succeeds,
    };
    let mismatch = match &reply.status {
        Status::Http(response) if !is_expected => {
            Some(Mismatch::HttpStatus { status: response.status, body: reply.excerpt() })
        }
        Status::Exit(output) if !is_expected => Some(Mismatch::ExitStatus { status, output: last_lines(output) }),
        Status::Executed | Status::Http(_) | Status::Exit(_) => None,
    };
    Ok(Comparison {
        rows: Rows::default(),
        weight: Weight::Data,
        is_ambiguous: mismatch.is_some()
            && check.skip_status.is_none()
            && (status >= 500 || matches!(reply.status, Status::Exit(_))),
        offense: mismatch.map(|mismatch| (mismatch, Vec::new())),
        possible_mistake: matches!(status, 401 | 403 | 405).then(|| reply.describe_status()),
        reply,
    })
}

/// Returns the last lines of the standard output, followed by the last lines of the standard error.
fn last_lines(output: &ExecOutput) -> Vec<String> {
    let tail = |text: &str| {
        let lines = text.lines().rev().filter(|line| !line.trim().is_empty()).take(MAX_OUTPUT_LINES);
        lines.map(excerpt).collect::<Vec<_>>().into_iter().rev()
    };
    tail(&output.stdout).chain(tail(&output.stderr)).collect()
}
