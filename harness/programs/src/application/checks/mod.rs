//! Evaluates the checks in the tables `[always]`, `[eventually]` and `[sometimes]`.
//!
//! | Module | Purpose |
//! |---|---|
//! | `validation` | Finds mistakes in the config. |
//! | `schedule` | Decides when each check is evaluated, and when a result is a violation. |
//! | `sources`, `keys` | Resolve the queries of a check, and expand the keys of `for_each`. |
//! | `evaluator`, `tally` | Evaluate one check once, for all keys and all replicas. |
//! | `query`, `session` | Send a request or run a command, follow pages and log in again. |
//! | `rows` | Converts a response to rows. |
//! | `conditions`, `alignment`, `typed` | Compare rows with a condition or with other rows. |
//! | `ids`, `deletes` | Compare the IDs in a result with the history. |
//! | `evidence` | Decides whether a check has examined enough data to pass. |
//! | `doubts`, `nulls`, `page_limit` | Find the guesses on which a result depends. |

mod alignment;
mod conditions;
pub mod context;
mod deletes;
mod doubts;
mod evaluator;
mod evidence;
mod ids;
mod keys;
mod nulls;
mod page_limit;
mod query;
mod rows;
mod schedule;
mod session;
mod sources;
mod tally;
mod typed;
mod validation;

use std::cell::Cell;
use std::time::Duration;

use futures::future::LocalBoxFuture;
use netsplit_runtime::system::Level;
use tokio::sync::Mutex;
use toml::de::DeTable;

use crate::config_types::{DELAYED_WORK_TIME, ProgramCluster, ProgramConfig};
use crate::diagnosis::records::checks::{Inconclusive, Mismatch, Observation};
use crate::requests::{Sender, ServiceClient, ServiceDirectory};
use context::CheckContext;
pub(crate) use deletes::looks_like_deletion;
use evaluator::Evaluator;
use schedule::{Monitor, Timeline};

/// The maximum number of checks that send requests at once. A database accepts only so many connections.
const MAX_CLIENTS: usize = 16;

/// The result of evaluating a check once.
type Evaluation = Result<Outcome>;

/// The result of a step of an evaluation.
type Result<T, E = EvaluationError> = std::result::Result<T, E>;

/// Whether the condition of a check holds.
#[derive(Clone, Debug, PartialEq, Eq)]
enum Outcome {
    Holds,
    Fails(Box<Observation>),
    /// The check failed in a way that an unavailable dependency also causes: a 5xx status or a failed command.
    FailsUnlessDisturbed(Box<Observation>),
}

/// The reason why a check could not be evaluated.
#[derive(Clone, Debug, PartialEq, Eq)]
struct EvaluationError {
    kind: ErrorKind,
    /// The query that failed.
    query: String,
    message: String,
}

impl EvaluationError {
    fn undecided(message: impl std::fmt::Display) -> EvaluationError {
        EvaluationError { kind: ErrorKind::Undecided, query: String::new(), message: message.to_string() }
    }

    fn is_outage(&self) -> bool {
        matches!(self.kind, ErrorKind::Unreachable | ErrorKind::Unanswered | ErrorKind::Unavailable | ErrorKind::Failed)
    }
}

/// The cause of an error, which decides whether another attempt can succeed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum ErrorKind {
    /// The service cannot be reached, or a database cannot execute queries at the moment.
    Unreachable,
    /// The service received the query, and then closed the connection or took too long.
    Unanswered,
    /// The config says that this response is not a result, or the service reports that the request should be sent again later.
    Unavailable,
    /// The service or the command reported an error that the config does not expect.
    Failed,
    /// A working service rejected the query, for example because a table does not exist.
    Rejected,
    /// A result arrived, but it does not decide the condition. For example, the data changed between two pages.
    Undecided,
    /// A value does not fit the condition. For example, it is not a number.
    Unfit,
    /// The result suggests a mistake in the check or a rate limit, but a later result may be usable.
    Suspect,
    /// The check has a mistake that no later attempt can overcome.
    Misconfigured,
}

/// What a check has seen most recently.
#[derive(Clone, Default)]
struct View {
    /// The description of one result.
    sample: Option<String>,
    /// A hash of all rows of the last evaluation.
    fingerprint: u64,
}

/// A check that can be evaluated repeatedly.
trait Evaluate {
    /// Evaluates the check once.
    fn evaluate(&mut self) -> LocalBoxFuture<'_, Evaluation>;

    fn view(&self) -> View;

    /// Returns the reason if the evaluations so far have not examined enough data for a pass.
    fn missing_evidence(&self) -> Option<Inconclusive>;
}

/// Returns the result of a check that lacks data for `reason`.
fn no_data(reason: String) -> Inconclusive {
    Inconclusive::NoData { reason, redis_keys: Vec::new() }
}

/// Returns an observation that concerns no particular node, key or row.
fn bare_observation(query: String, mismatch: Mismatch) -> Observation {
    Observation { query, node: None, key: None, mismatch, identifiers: Vec::new() }
}

/// Makes the run wait for delayed work if the config has rules, and for replicas that may lag, unless the config file
/// `document` sets `settle_time`.
pub(crate) fn apply_defaults(cluster: &mut ProgramCluster, document: &DeTable<'_>) {
    if cluster.real_time || document.contains_key("settle_time") || document.contains_key("quiet") {
        return;
    }

    if !cluster.application.always.is_empty() || !cluster.application.eventually.is_empty() {
        cluster.quiet = DELAYED_WORK_TIME;
    } else if let Some(time) = convergence_time(cluster, cluster.promises) {
        cluster.quiet = time;
    }
}

/// Returns the default time for replicas to converge, if `level` lets them lag.
///
/// The time covers several rounds of slow gossip, and is shorter than most lifetimes of data.
pub(crate) fn convergence_time(cluster: &ProgramCluster, level: Level) -> Option<Duration> {
    let may_lag = !matches!(level, Level::Linearizable | Level::Serializable);
    (may_lag && !cluster.real_time).then_some(Duration::from_secs(30))
}

/// Evaluates the checks of a run until they are decided. Returns an error if a check is misconfigured.
async fn run_checks(context: CheckContext) -> Result<(), String> {
    let plan = &context.case.plan;
    let Some(cluster) = plan.program_config() else { return Ok(()) };
    let directory = ServiceDirectory::new(cluster, &plan.nodes);
    let clients: Vec<_> =
        (0..MAX_CLIENTS).map(|_| Mutex::new(ServiceClient::new(context.net.clone(), Sender::Action))).collect();
    let mut monitors = Vec::new();
    for ((kind, name, check), client) in cluster.application.checks().zip(clients.iter().cycle()) {
        let evaluator =
            Evaluator::new(kind, name, check, &directory, &context, client).map_err(|error| error.reason)?;
        monitors.push(Monitor::new(kind, name, check, Box::new(evaluator)));
    }
    let timeline = Timeline {
        origin: tokio::time::Instant::now(),
        start: plan.main_phase().start,
        first_fault: plan.schedule.iter().map(|step| Duration::from_millis(step.at_ms)).min(),
        end: Duration::from_millis(plan.faults_end_ms()),
        settled: plan.settled_at(),
        last_change: Cell::default(),
        clock_step: plan.largest_clock_step(),
        is_workload_finished: &|| context.is_workload_finished(),
    };
    let final_actions = (plan.runs_actions() && plan.has_final_ops()).then(|| context.wait_for_final_actions());
    schedule::run(&mut monitors, &timeline, final_actions).await
}
