//! Evaluates the checks in the tables `[always]`, `[eventually]` and `[sometimes]`.
//!
//! | Module | Purpose |
//! |---|---|
//! | `validation` | Finds mistakes in the config. |
//! | `schedule` | Decides when each check is evaluated, and when a result is a violation. |
//! | `evaluator` | Evaluates one check once, for all keys and all replicas. |
//! | `query` | Sends a request or runs a command. |
//! | `rows` | Converts a response to rows. |
//! | `keys` | Expands the keys of `for_each`. |
//! | `conditions` | Compares rows with a condition. |
//! | `ids` | Compares the IDs in a result with the history. |

mod conditions;
mod evaluator;
mod ids;
mod keys;
mod query;
mod rows;
mod schedule;
mod validation;

use std::time::Duration;

use futures::FutureExt;
use futures::future::LocalBoxFuture;
use netsplit_core::recording::checks::Observation;
use netsplit_core::simulate::checks::{CheckContext, CheckRunner};

use crate::requests::ServiceDirectory;
use evaluator::Evaluator;
use schedule::{Monitor, Timeline};

/// The result of evaluating a check once.
type Evaluation = Result<Outcome, EvaluationError>;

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

/// The cause of an error, which decides whether another attempt can succeed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum ErrorKind {
    /// The service did not respond, or it reported a temporary failure.
    Unavailable,
    /// A working service rejected the query, for example because a table does not exist.
    Rejected,
    /// A result arrived, but it does not decide the condition. For example, a value is not a number.
    Undecided,
    /// The check has a mistake that no later attempt can overcome.
    Misconfigured,
}

/// A check that can be evaluated repeatedly.
trait Evaluate {
    /// Evaluates the check once.
    fn evaluate(&mut self) -> LocalBoxFuture<'_, Evaluation>;

    /// Returns the name of the action if the check looks for its IDs and none of its operations was acknowledged.
    fn action_without_ids(&self) -> Option<String>;
}

inventory::submit! { CheckRunner(|context| run_checks(context).boxed_local()) }

/// Evaluates the checks of a run until they are decided. Returns an error if a check is misconfigured.
async fn run_checks(context: CheckContext) -> Result<(), String> {
    let plan = &context.case.plan;
    let Some(cluster) = &plan.cluster else { return Ok(()) };
    let directory = ServiceDirectory::new(cluster, &plan.nodes);
    let mut monitors = Vec::new();
    for (kind, name, check) in cluster.application.checks() {
        let evaluator = Evaluator::new(kind, check, &directory, &context).map_err(|error| error.reason)?;
        monitors.push(Monitor::new(kind, name, check, Box::new(evaluator)));
    }
    let timeline = Timeline {
        origin: tokio::time::Instant::now(),
        start: Duration::from_millis(plan.start_ms),
        first_fault: plan.schedule.iter().map(|step| Duration::from_millis(step.at_ms)).min(),
        end: Duration::from_millis(plan.length_ms),
        clock_step: plan.largest_clock_step(),
        is_workload_finished: &|| context.is_workload_finished(),
    };
    schedule::run(&mut monitors, &timeline).await
}
