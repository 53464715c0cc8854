//! Repeats a run on another variant, with the same operations and faults. The repeated run is a *control*.

use std::time::Duration;

use netsplit_checker::Operation;
use netsplit_runtime::node::rng::labeled_rng;
use netsplit_workloads::{Op, PlannedOp, WorkloadShape};

use super::account::operations::{only_observes, precedes};
use super::context::ReportContext;
use super::counterexample::{counterexample_operations, find_violation};
use crate::judge::Run;
use crate::judge::attribution::{Control, Price};
use crate::plan::case::Case;
use crate::trial::Trial;

/// The time for the first election of a design with a leader.
const WARM_UP_MS: u64 = 1000;

/// The time in which the clients of a control can catch up after a few timeouts.
const EXTRA_TIME_MS: u64 = 3000;

/// The number of writes that a control gets before its faults, if its own operations could not show the violation.
const EARLY_WRITE_COUNT: u64 = 5;

/// Returns the plan of the run on the variant `name`, checked against the same model.
pub(super) fn plan_on(context: &ReportContext<'_>, name: &str) -> Option<Case> {
    let case = context.case.on_variant(name).ok()?;
    let model = context.case.checked_model();
    Some(if case.checked_model() == model { case } else { case.with_model(model) })
}

/// Delays the operations and the faults. A shrunk run starts at once, but another design may need an election first.
pub(super) fn with_warm_up(mut case: Case) -> Case {
    let plan = &mut case.plan;
    plan.start_ms += WARM_UP_MS;
    plan.length_ms += WARM_UP_MS;
    plan.scripts.iter_mut().flatten().for_each(|request| request.at_ms += WARM_UP_MS);
    plan.schedule.iter_mut().for_each(|step| step.at_ms += WARM_UP_MS);
    case
}

/// Lengthens the main phase, but not the faults. Returns `None` if it has been lengthened before.
fn with_more_time(context: &ReportContext<'_>, mut case: Case) -> Option<Case> {
    let plan = &mut case.plan;
    if plan.length_ms >= context.case.length_ms + EXTRA_TIME_MS {
        return None;
    }

    for step in &mut plan.schedule {
        step.lasts_ms = step.lasts_ms.min(plan.length_ms.saturating_sub(step.at_ms));
    }
    plan.length_ms += EXTRA_TIME_MS;
    Some(case)
}

/// Adds what shrinking has removed, and a verdict needs: the creates, writes before the faults, and final reads. Returns
/// `None` if the case has been given them before.
fn with_evidence(context: &ReportContext<'_>, case: Case) -> Option<Case> {
    if case.scripts.iter().flatten().count() > context.case.scripts.iter().flatten().count() {
        return None;
    }

    let workload = case.workload;
    let shape =
        WorkloadShape { nodes: case.client_facing_nodes(), clients: 1, length: Duration::from_secs(10), rate: 10 };
    let mut requests = (workload.generate)(&mut labeled_rng(case.seed, "control"), &shape).concat();
    let is_planned = |op: &Op| case.scripts.iter().flatten().any(|request| request.op == *op);
    requests.retain(|request| (workload.pure)(&request.op) || !is_planned(&request.op));
    requests.sort_by_key(|request| (workload.pure)(&request.op));
    let times = (1..=EARLY_WRITE_COUNT)
        .map(|number| case.start_ms + WARM_UP_MS + number * WARM_UP_MS / (2 * EARLY_WRITE_COUNT));
    let writes: Vec<_> = requests.into_iter().zip(times).map(|(write, at_ms)| PlannedOp { at_ms, ..write }).collect();
    let start_ms = writes.first()?.at_ms;

    let mut case = with_warm_up(with_warm_up(case));
    let plan = &mut case.plan;
    plan.finale_nodes = shape.nodes.into_iter().filter(|node| !plan.dead.contains(node)).collect();
    plan.start_ms = start_ms;
    plan.scripts.first_mut()?.splice(..0, writes);
    let creates: Vec<_> = (workload.setup)(&plan.scripts).into_iter().filter(|op| !plan.setup.contains(op)).collect();
    plan.setup.extend(creates);
    plan.finale = (workload.finale)(&plan.scripts);
    plan.quiet_phase.clear();
    Some(case)
}

impl Control {
    /// Runs `case`. Returns `None` if the violation remains, or if the run could not have shown it.
    pub(crate) fn run(context: &ReportContext<'_>, case: Case) -> Option<Control> {
        let (checker, evidence) = context.counterexample()?;
        let trial = Trial::outline(case).ok()?;
        let results = &trial.results;
        if results.overall.is_failure() {
            return None;
        }

        let operations = trial.recording.history.operations().ok()?;
        let heal_time = trial.case.main_phase().end;
        let originals = counterexample_operations(context, evidence).into_iter().filter(|original| original.is_ok());
        let pairs: Vec<_> =
            originals.map(|original| (original, find_repetition(context, original, &operations, heal_time))).collect();

        // A slower variant needs more time to send the same operations. Its final requests may differ.
        if pairs
            .iter()
            .any(|(original, repeated)| repeated.is_none() && original.invocation().time < context.heal_time())
        {
            return Control::run(context, with_more_time(context, trial.case)?);
        }
        let price = find_price(&pairs);

        // The nodes' invariants are checked throughout the run, so they need no operations.
        let run = Run::new(&trial.case, &trial.recording);
        let mut own_results = results.verdicts.iter().filter(|result| result.checker == checker);
        if find_violation(context, evidence).is_none()
            && !own_results.all(|result| run.could_have_failed(&result.verdict))
        {
            // The added writes can make an operation fail that succeeds without them.
            let control = Control::run(context, with_evidence(context, trial.case.clone())?)?;
            return Some(Control { price: price.min(control.price), ..control });
        }

        let is_guaranteed = run.assess(results).basis(checker).is_binding();
        Some(Control { case: trial.case.clone(), is_guaranteed, price })
    }
}

/// Compares the successful operations of the counterexample with their repetitions.
fn find_price(pairs: &[(&Operation<'_>, Option<&Operation<'_>>)]) -> Price {
    let newly = |is_match: fn(&Operation<'_>) -> bool| {
        let changed = pairs.iter().filter(|(original, repeated)| !is_match(original) && repeated.is_some_and(is_match));
        let indexes: Vec<u64> = changed.map(|(original, _)| original.index()).collect();
        (!indexes.is_empty()).then_some(indexes)
    };
    if let Some(price) =
        newly(|operation| !operation.is_ok()).map(Price::Unavailable).or(newly(only_observes).map(Price::Refused))
    {
        return price;
    }

    for (first, repeated_first) in pairs {
        for (second, repeated_second) in pairs.iter().filter(|(second, _)| precedes(first, second)) {
            if repeated_first.zip(*repeated_second).is_some_and(|(first, second)| !precedes(first, second)) {
                return Price::Slower(first.index(), second.index());
            }
        }
    }
    Price::Nothing
}

/// Finds the operation that corresponds to `original` in the history of a control, whose main phase ends at `heal_time`.
fn find_repetition<'o, 'h>(
    context: &ReportContext<'_>,
    original: &Operation<'_>,
    history: &'o [Operation<'h>],
    heal_time: Duration,
) -> Option<&'o Operation<'h>> {
    let is_final = original.invocation().time >= context.heal_time();
    // After an operation with an unknown outcome, a client continues under a new process ID.
    let client = |operation: &Operation<'_>| operation.process().checked_rem(context.case.scripts.len() as u64);
    let is_same_request = |other: &Operation<'_>, heal_time: Duration| {
        let [own, request] = [original.invocation(), other.invocation()];
        // A final read is retried until it succeeds.
        let has_same_sender =
            if is_final { request.node == own.node && other.is_ok() } else { client(other) == client(original) };
        has_same_sender
            && is_final == (request.time >= heal_time)
            && (&request.f, &request.key, &request.value) == (&own.f, &own.key, &own.value)
    };

    let mut originals = context.operations.iter().filter(|other| is_same_request(other, context.heal_time()));
    let position = originals.position(|other| other.index() == original.index())?;
    history.iter().filter(|other| is_same_request(other, heal_time)).nth(position)
}
