//! Runs statements and transactions over the PostgreSQL or MySQL protocol, and decides their outcomes.

use std::cell::Cell;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use netsplit_runtime::net::Net;
use netsplit_runtime::net::call::CallError;
use serde_json::Value as Json;
use tokio::time::timeout;

use super::framing::{BufferedConnection, MAX_ELEMENTS, WireError};
use super::statements::may_commit_before_failing;
use super::{mysql, postgres};
use crate::config_types::Login;
pub(crate) use crate::config_types::request::Dialect;
use crate::requests::{
    AttemptError, AttemptResult, RequestPurpose, ResponseInterpreter, WriteEffect, to_plain_text,
    undecodable_response_error, unreadable_response_error,
};

/// The results of one query, which may consist of several statements.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct QueryResult {
    /// The first column of each result set.
    pub(crate) result_sets: Vec<Vec<Json>>,
    /// The number of rows that each `INSERT`, `UPDATE`, `DELETE` or similar statement changed.
    pub(crate) row_counts: Vec<u64>,
    /// Whether a transaction is still open.
    pub(crate) in_transaction: bool,
    /// Whether the last statement was a rollback.
    pub(crate) rolled_back: bool,
    /// The column names of the last result set. They are read only with [`Columns::All`].
    pub(crate) column_names: Vec<String>,
    /// The types of these columns, if the server is PostgreSQL.
    pub(crate) column_types: Vec<ColumnType>,
    /// The rows of the last result set. They are read only with [`Columns::All`].
    pub(crate) rows: Vec<Vec<Json>>,
}

/// The types whose text differs from their value.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ColumnType {
    PaddedText,
    BoolArray,
    Array,
    Other,
}

/// The columns that a client reads.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Columns {
    /// Only the first column of each result set.
    First,
    /// The first column of each result set, and all columns of the last result set.
    All,
}

impl QueryResult {
    /// Returns whether the query ended with a rollback or left a transaction open.
    pub(crate) fn is_uncommitted(&self) -> bool {
        self.in_transaction || self.rolled_back
    }

    /// Adds a row to the last result set. Fails if the result set has too many values.
    pub(super) fn push_row(&mut self, row: Vec<Json>) -> Result<(), WireError> {
        if self.rows.len().saturating_mul(row.len()) >= MAX_ELEMENTS {
            return Err(WireError::TooManyElements);
        }
        self.rows.push(row);
        Ok(())
    }
}

/// Converts the text of a numeric column to a JSON number, unless the conversion would change its digits.
pub(super) fn to_number_if_exact(value: Json) -> Json {
    let text = value.as_str().unwrap_or_default();
    let number = text.parse::<serde_json::Number>().ok().filter(|number| number.to_string() == text);
    number.map_or(value, Json::Number)
}

/// The reason why a query failed.
#[derive(Debug, thiserror::Error)]
pub(super) enum QueryError {
    /// The server reported an error.
    #[error("{0}")]
    Server(String, ErrorClass),
    /// The client gave up, for example after a timeout.
    #[error("{0}")]
    Client(String),
    /// The response could not be read or decoded.
    #[error(transparent)]
    Wire(#[from] WireError),
}

/// The effect of a statement for which the server returned an error.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ErrorClass {
    /// The statement was rolled back and had no effect.
    RolledBack,
    /// The statement had no effect, and another node may accept it.
    Unavailable,
    /// The statement may or may not have taken effect.
    Unknown,
}

/// A failed query or transaction.
pub(crate) struct QueryFailure {
    /// The outcome as classified by the protocol's rules, before any overrides from the config.
    pub(crate) attempt_error: AttemptError,
    /// The server's error message, if any. The config can match this message to override the outcome.
    pub(crate) message: Option<String>,
}

/// A SQL client that keeps one connection to each node.
pub(crate) struct Client {
    net: Net,
    port: u16,
    login: Login,
    request_timeout: Duration,
    columns: Columns,
    connections: BTreeMap<Arc<str>, BufferedConnection>,
}

impl Client {
    pub(crate) fn new(net: Net, port: u16, login: Login, request_timeout: Duration, columns: Columns) -> Client {
        Client { net, port, login, request_timeout, columns, connections: BTreeMap::new() }
    }

    /// Runs a single query, or a transaction whose last query is the commit.
    ///
    /// After a failure, the client either sends a rollback or closes the connection. Both actions abort a transaction
    /// whose commit was not sent.
    pub(crate) async fn run(
        &mut self,
        node: &Arc<str>,
        dialect: Dialect,
        queries: &[String],
    ) -> Result<Vec<QueryResult>, QueryFailure> {
        let pooled_connection = self.connections.remove(node);
        let sent_count = Cell::new(0);
        let to_failure = |error: QueryError| error.into_failure(dialect, queries, sent_count.get());
        let run_queries = async {
            let mut connection = if let Some(connection) = pooled_connection {
                connection
            } else {
                let stream = self.net.connect(node, self.port, self.request_timeout).await;
                let mut connection = BufferedConnection::new(
                    stream.map_err(|error| QueryFailure { attempt_error: error.into(), message: None })?,
                );
                let login_result = match dialect {
                    Dialect::Postgres => postgres::log_in(&mut connection, &self.login).await,
                    Dialect::Mysql => mysql::log_in(&mut connection, &self.login).await,
                };
                login_result.map_err(to_failure)?;
                connection
            };
            let mut results = Vec::new();
            for query in queries {
                sent_count.set(sent_count.get() + 1);
                match run_query(dialect, &mut connection, query, self.columns).await {
                    Ok(result) => results.push(result),
                    // Roll back and keep the connection. Conflicts are frequent, and PostgreSQL starts a process for
                    // each new connection.
                    Err(error @ QueryError::Server(_, ErrorClass::RolledBack)) if queries.len() > 1 => {
                        let is_usable = run_query(dialect, &mut connection, "ROLLBACK", self.columns).await.is_ok();
                        return Ok((is_usable.then_some(connection), Err(to_failure(error))));
                    }
                    Err(error) => return Err(to_failure(error)),
                }
            }
            // Do not reuse a connection with an open transaction, because the next request would read from a stale
            // snapshot.
            let is_usable = results.last().is_none_or(|result| !result.in_transaction);
            Ok((is_usable.then_some(connection), Ok(results)))
        };
        let on_timeout =
            |_| Err(to_failure(QueryError::Client(format!("{node} did not answer within {:?}", self.request_timeout))));
        let (connection, results) = timeout(self.request_timeout, run_queries).await.unwrap_or_else(on_timeout)?;
        self.connections.extend(connection.map(|connection| (node.clone(), connection)));
        results
    }
}

async fn run_query(
    dialect: Dialect,
    connection: &mut BufferedConnection,
    sql: &str,
    columns: Columns,
) -> Result<QueryResult, QueryError> {
    match dialect {
        Dialect::Postgres => postgres::query(connection, sql, columns).await,
        Dialect::Mysql => mysql::query(connection, sql, columns).await,
    }
}

impl QueryError {
    /// Converts this error into a [`QueryFailure`]. `sent_count` is the number of `queries` that were sent before the
    /// error occurred.
    pub(super) fn into_failure(self, dialect: Dialect, queries: &[String], sent_count: usize) -> QueryFailure {
        let reason = self.to_string();
        let indeterminate_error = match &self {
            QueryError::Wire(error) if !matches!(error, WireError::Closed | WireError::Io(_)) => {
                undecodable_response_error(error)
            }
            _ => CallError::Lost(reason.clone()),
        };
        let (class, message) = match self {
            QueryError::Server(message, class) => (class, Some(message)),
            _ => (ErrorClass::Unknown, None),
        };
        let attempt_error = match class {
            _ if sent_count == 0 => AttemptError::Unavailable(CallError::NotSent(reason)),
            _ if queries[..sent_count].iter().any(|sql| may_commit_before_failing(sql, dialect)) => {
                AttemptError::Final(indeterminate_error)
            }
            // The last query commits, so an unclassified error is indeterminate only if that query was sent.
            ErrorClass::Unknown if sent_count == queries.len() => AttemptError::Final(indeterminate_error),
            ErrorClass::Unavailable => AttemptError::Unavailable(CallError::Refused(reason)),
            ErrorClass::RolledBack | ErrorClass::Unknown => AttemptError::Final(CallError::Refused(reason)),
        };
        QueryFailure { attempt_error, message }
    }
}

/// Decides the outcome of a request that consists of one query.
pub(crate) fn interpret(
    interpreter: &ResponseInterpreter<'_>,
    result: Result<QueryResult, QueryFailure>,
) -> AttemptResult {
    match result {
        Err(QueryFailure { attempt_error, message: Some(message) }) => {
            interpreter.with_overrides(&message, || Err(attempt_error))
        }
        Err(QueryFailure { attempt_error, message: None }) => Err(attempt_error),
        Ok(result) if !interpreter.purpose.is_read() && result.is_uncommitted() => {
            WriteEffect::Unknown.into_result("the query did not commit its transaction; end it with COMMIT")
        }
        Ok(result) => interpret_result(interpreter, result),
    }
}

/// Decides the outcome of a successful query or transaction step.
pub(crate) fn interpret_result(interpreter: &ResponseInterpreter<'_>, result: QueryResult) -> AttemptResult {
    let ResponseInterpreter { request, purpose: intent, .. } = *interpreter;
    let to_value = |mut rows: Vec<Json>| match rows.len() {
        0 | 1 if intent != RequestPurpose::ReadList => rows.pop().unwrap_or_default(),
        _ => Json::Array(rows),
    };
    let mut values: Vec<Json> = result.result_sets.into_iter().map(to_value).collect();
    let row_counts = result.row_counts;
    let result_text = values
        .last()
        .map(to_plain_text)
        .or(row_counts.last().map(u64::to_string))
        .unwrap_or_else(|| "no result".into());
    interpreter.with_overrides(&result_text, || match intent {
        _ if intent.is_read() || request.has_selector() => interpreter
            .interpret_value(values.pop().ok_or_else(|| unreadable_response_error("the query has no result set"))?),
        // Any of the statements could be the comparison, so the outcome is definite only if all statements report the
        // same effect.
        RequestPurpose::Cas => {
            let mut outcomes = row_counts
                .into_iter()
                .map(Json::from)
                .chain(values)
                .map(|statement_result| interpreter.interpret_value(statement_result));
            let no_result_message = "no result: a compare-and-set must change a row, or select true or false";
            let first_outcome = outcomes.next().unwrap_or_else(|| WriteEffect::Unknown.into_result(no_result_message));
            if outcomes.all(|outcome| outcome_effect(&outcome) == outcome_effect(&first_outcome)) {
                return first_outcome;
            }
            WriteEffect::Unknown.into_result("the statements of the compare-and-set have conflicting results")
        }
        RequestPurpose::Write if row_counts.iter().any(|count| *count > 0) => Ok(None),
        // A rule or a trigger can redirect a write, so that it has an effect despite a count of zero.
        RequestPurpose::Write if !row_counts.is_empty() => {
            WriteEffect::Unknown.into_result("the query changed no rows")
        }
        _ => values.pop().map_or(Ok(None), |value| interpreter.interpret_value(value)),
    })
}

fn outcome_effect(outcome: &AttemptResult) -> WriteEffect {
    match outcome {
        Ok(_) => WriteEffect::Applied,
        Err(AttemptError::Final(CallError::Refused(_))) => WriteEffect::NotApplied,
        Err(_) => WriteEffect::Unknown,
    }
}
