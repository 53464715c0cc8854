//! The rules of an application, as the tables `[always]`, `[eventually]` and `[sometimes]` define them.

use std::time::Duration;

use netsplit_runtime::annotations::checks::CheckKind;
use serde::de::value::MapAccessDeserializer;
use serde::de::{Error, MapAccess};
use serde::{Deserialize, Deserializer, Serialize};
use serde_json::{Number, Value as Json};

use super::Application;
use super::command::UserCommand;
use super::request::{Period, RequestKeys, with_request_keys};
use crate::config_types::request_config::Matchers;
use crate::config_types::string_or_list::{self, StringOrList};

/// The default time that an `eventually` check has to become true. It covers the retry delays and the lock timeouts of
/// common job queues. Only a failing run waits this long.
const DEFAULT_WITHIN: Duration = Duration::from_mins(2);

/// The default of `settle_time` for a config with rules. It covers the leases and retry delays of up to a minute after
/// which a job runs again.
pub const DELAYED_WORK_TIME: Duration = Duration::from_secs(75);

/// The longest time by which data that keeps changing extends the settle time.
pub const MAX_SETTLE_EXTENSION: Duration = Duration::from_mins(4);

/// The default time limits of one request and of one command.
const DEFAULT_REQUEST_TIMEOUT: Duration = Duration::from_secs(5);
const DEFAULT_COMMAND_TIMEOUT: Duration = Duration::from_secs(30);

/// The default intervals of a check that sends one request, and of a check that runs a command or has many keys.
const DEFAULT_INTERVAL: Duration = Duration::from_millis(500);
const DEFAULT_EXPENSIVE_INTERVAL: Duration = Duration::from_secs(5);

with_request_keys! {
    /// A query and the condition that its result must meet.
    pub struct Check {
        /// The command to run instead of a request.
        pub run: Option<UserCommand>,
        /// The JSON pointer or text pattern that selects values from the result.
        pub value: Option<String>,
        /// The location in a response of the next page's URL, or of the value of `{page}`.
        pub next_page: Option<String>,
        /// The responses with which the service declines the query, so that there is no result.
        pub refused: Matchers,
        /// The other responses that are not a result.
        pub unknown: Matchers,
        /// The keys for which the query is repeated.
        pub for_each: Option<Keys>,
        /// Requires an empty result. The value is either `true` or the SQL query itself.
        pub no_rows: Option<Json>,
        /// Requires a result that is not empty. The value is either `true` or the SQL query itself.
        pub some_rows: Option<Json>,
        /// The expected value, or a list of the expected rows.
        pub equals: Option<Json>,
        /// The lower limit for every value.
        pub at_least: Option<Number>,
        /// The upper limit for every value.
        pub at_most: Option<Number>,
        /// Whether no value may occur twice.
        pub unique: bool,
        /// A second query that must return the same rows.
        pub same_as: Option<Box<Query>>,
        /// Whether a value may be absent. With `same_as`, an empty result then agrees with any result, as a cache miss does.
        pub allow_missing: bool,
        /// The action whose acknowledged IDs must be in the result.
        pub contains: Option<String>,
        /// The actions that delete the IDs of `contains`. By default, any action that deletes something may do so.
        pub deleted_by: Option<Vec<String>>,
        /// The expected HTTP status or exit status.
        pub status: Option<u16>,
        /// The HTTP statuses or exit statuses that mean that the check cannot be evaluated at the moment.
        pub skip_status: Option<Vec<u16>>,
        /// The time that an `eventually` check has to become true.
        pub within: Option<Period>,
        /// The delay between two evaluations of an `always` or `sometimes` check.
        pub every: Option<Period>,
        /// The time limit of each request or command.
        pub timeout: Option<Period>,
    }
}

with_request_keys! {
    /// A request or a command whose result is read as a list of rows.
    pub struct Query {
        /// The command to run instead of a request.
        pub run: Option<UserCommand>,
        /// The JSON pointer or text pattern that selects values from the result.
        pub value: Option<String>,
        /// The location in a response of the next page's URL, or of the value of `{page}`.
        pub next_page: Option<String>,
        /// The responses with which the service declines the query, so that there is no result.
        pub refused: Matchers,
        /// The other responses that are not a result.
        pub unknown: Matchers,
    }
}

/// The values that `{key}` takes in a check.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(untagged)]
pub enum Keys {
    /// A range such as `1..20`, or text that contains a range, such as `sku-{1..20}`.
    Range(String),
    /// A list of keys.
    List(Vec<Json>),
    /// A query that returns the keys.
    Query(Box<Query>),
}

/// The condition that the result of a check must meet.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Condition<'c> {
    /// The result is empty.
    NoRows,
    /// The result is not empty.
    SomeRows,
    /// The result is this value or this list of rows.
    Equals(&'c Json),
    /// Every value is within the inclusive limits.
    InRange {
        /// The lower limit, if any.
        min: Option<&'c Number>,
        /// The upper limit, if any.
        max: Option<&'c Number>,
    },
    /// No value occurs twice.
    Unique,
    /// The result has the same rows as the result of this query, in any order.
    SameAs(&'c Query),
    /// The result agrees with the outcomes of this action's operations.
    Contains(&'c str),
    /// The request or the command has the expected status.
    Succeeds,
}

impl Check {
    /// Returns each condition that the check sets, with its config key. A valid check has at most one.
    pub fn conditions(&self) -> Vec<(&'static str, Condition<'_>)> {
        let (min, max) = (self.at_least.as_ref(), self.at_most.as_ref());
        let range_key = if min.is_some() { "at_least" } else { "at_most" };
        let conditions = [
            self.no_rows.as_ref().map(|_| ("no_rows", Condition::NoRows)),
            self.some_rows.as_ref().map(|_| ("some_rows", Condition::SomeRows)),
            self.equals.as_ref().map(|value| ("equals", Condition::Equals(value))),
            min.or(max).map(|_| (range_key, Condition::InRange { min, max })),
            self.unique.then_some(("unique", Condition::Unique)),
            self.same_as.as_deref().map(|query| ("same_as", Condition::SameAs(query))),
            self.contains.as_deref().map(|action| ("contains", Condition::Contains(action))),
        ];
        conditions.into_iter().flatten().collect()
    }

    /// Returns the condition of the check.
    pub fn condition(&self) -> Condition<'_> {
        self.conditions().first().map_or(Condition::Succeeds, |(_, condition)| *condition)
    }

    /// Returns the SQL query that `no_rows` or `some_rows` contains, if any.
    pub fn inline_sql(&self) -> Option<&str> {
        self.no_rows.as_ref().or(self.some_rows.as_ref())?.as_str()
    }

    /// Returns the keys of the check's own request, including a query in `no_rows` or `some_rows`.
    pub fn own_request(&self) -> RequestKeys {
        let keys = self.request();
        RequestKeys { sql: keys.sql.or_else(|| self.inline_sql().map(str::to_owned)), ..keys }
    }

    /// Returns whether the check sends an HTTP request.
    pub fn is_http(&self) -> bool {
        self.request().urls().next().is_some()
    }

    /// Returns the query that lists the keys, if there is one.
    pub fn key_query(&self) -> Option<&Query> {
        if let Some(Keys::Query(query)) = &self.for_each { Some(query) } else { None }
    }

    /// Returns every command that the check runs.
    pub fn commands(&self) -> impl Iterator<Item = &UserCommand> {
        let other_queries = self.same_as.as_deref().into_iter().chain(self.key_query());
        self.run.iter().chain(other_queries.filter_map(|query| query.run.as_ref()))
    }

    /// Returns the time that an `eventually` check has to become true. A clock that was set back by `clock_step` delays
    /// periodic jobs by the same amount, so the default limit grows by `clock_step`.
    pub fn time_limit(&self, clock_step: Duration) -> Duration {
        self.within.map_or(DEFAULT_WITHIN.saturating_add(clock_step), |within| within.0)
    }

    /// Returns the delay between two evaluations during the main phase.
    pub fn interval(&self) -> Duration {
        let is_expensive = self.for_each.is_some() || self.commands().next().is_some();
        self.every.map_or(if is_expensive { DEFAULT_EXPENSIVE_INTERVAL } else { DEFAULT_INTERVAL }, |every| every.0)
    }

    /// Returns the time limit of each request or command.
    pub fn query_timeout(&self) -> Duration {
        let default = if self.commands().next().is_some() { DEFAULT_COMMAND_TIMEOUT } else { DEFAULT_REQUEST_TIMEOUT };
        self.timeout.map_or(default, |timeout| timeout.0)
    }

    /// Returns the time limit of one evaluation, which covers all keys and all replicas.
    pub fn evaluation_timeout(&self) -> Duration {
        self.query_timeout().saturating_mul(4).saturating_add(Duration::from_mins(2))
    }
}

impl Application {
    /// Returns the kind, the name and the definition of each check.
    pub fn checks(&self) -> impl Iterator<Item = (CheckKind, &str, &Check)> {
        let tables = [
            (CheckKind::Always, &self.always),
            (CheckKind::Eventually, &self.eventually),
            (CheckKind::Sometimes, &self.sometimes),
        ];
        tables.into_iter().flat_map(|(kind, table)| table.iter().map(move |(name, check)| (kind, name.as_str(), check)))
    }

    /// Returns whether the config has any check.
    pub fn has_checks(&self) -> bool {
        self.checks().next().is_some()
    }

    /// Returns an upper bound on the time by which the checks extend a run.
    pub fn max_check_time(&self, clock_step: Duration) -> Duration {
        // A time limit restarts at most twice, and only a few evaluations follow it.
        let bound = |check: &Check| {
            check.time_limit(clock_step).saturating_mul(3).saturating_add(check.evaluation_timeout().saturating_mul(30))
        };
        self.checks().map(|(_, _, check)| bound(check)).fold(Duration::ZERO, Duration::saturating_add)
    }
}

impl<'de> Deserialize<'de> for Keys {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Keys, D::Error> {
        string_or_list::deserialize(deserializer)
    }
}

impl StringOrList for Keys {
    type Element = Json;
    const EXPECTED: &'static str =
        "a range such as \"1..20\", a list, or a query such as { sql = \"SELECT id FROM users\" }";

    fn from_string<E: Error>(text: &str) -> Result<Keys, E> {
        Ok(Keys::Range(text.to_owned()))
    }

    fn from_list<E: Error>(keys: Vec<Json>) -> Result<Keys, E> {
        Ok(Keys::List(keys))
    }

    fn from_table<'de, A: MapAccess<'de>>(entries: A) -> Result<Keys, A::Error> {
        Box::deserialize(MapAccessDeserializer::new(entries)).map(Keys::Query)
    }
}
