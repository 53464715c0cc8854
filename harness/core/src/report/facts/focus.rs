//! Chooses the details that the report of a failure needs, before a replay records them.

use std::collections::BTreeSet;
use std::time::Duration;

use netsplit_checker::{Operation, Value};
use netsplit_runtime::causes::Focus;

use super::account::operations::reads_whole_set;
use super::context::ReportContext;
use super::counterexample::{counterexample_operations, is_lost_until_end};
use crate::trial::Trial;

/// The time around the operations of a counterexample in which a message can be among their causes or effects.
const MARGIN: Duration = Duration::from_secs(10);

/// Returns the focus for the first counterexample of `trial`. For later ones, a report shows only the history.
pub(crate) fn of_report(trial: &Trial) -> Focus {
    let context = ReportContext::of_trial(trial);
    let evidence = context.counterexample().map(|(_, evidence)| evidence);
    let cited = evidence.map_or_default(|evidence| counterexample_operations(&context, evidence));

    let cited_indexes: BTreeSet<u64> = cited.iter().map(|operation| operation.index()).collect();
    let set_reads = context.operations.iter().filter(|operation| reads_whole_set(operation)).map(Operation::index);
    let ignored_operations = set_reads.filter(|index| !cited_indexes.contains(index)).collect();

    // An account adds other operations on the same keys.
    let keys: Vec<&Value> = cited.iter().map(|operation| operation.key()).collect();
    let related = context.operations.iter().filter(|operation| keys.contains(&operation.key()));
    let start = related.map(|operation| operation.invocation().time).min().unwrap_or_default();

    let last_end = cited.iter().map(|operation| context.end_time(operation)).max();
    let end = last_end.filter(|_| !evidence.is_some_and(is_lost_until_end)).unwrap_or(context.end);
    Focus { period: start.saturating_sub(MARGIN)..=end + MARGIN, ignored_operations }
}
