//! Experiments that determine which conditions a shrunk run needs in order to fail.
//!
//! The experiments remove each fault, use the default disks, shorten a fault, or deliver a message that a partition
//! blocked.

use std::collections::BTreeSet;

use netsplit_nemesis::{CutKind, Fault, Step};
use netsplit_runtime::net::message_log::MessageEvent;

use super::Search;
use super::oracle::ExperimentSpec;
use crate::judge::experiment::{Change, Experiment};
use crate::pipeline::Trial;
use crate::plan::{Plan, to_millis};
use crate::simulate::SimulationError;

/// The maximum number of faults to examine. A shrunk run normally has fewer.
const MAX_FAULTS: usize = 8;
/// The maximum number of blocked messages to let through for each fault.
const MAX_MESSAGES: usize = 6;

/// The maximum number of bisection steps in the search for the shortest fault that causes the failure.
const MAX_BISECTION_STEPS: u32 = 6;

/// The number of bisection steps for an application, where each step costs as much as starting all services.
const APPLICATION_BISECTION_STEPS: u32 = 2;

/// Fault durations are tried in multiples of this value.
const DURATION_GRANULARITY_MS: u64 = 10;

/// Removes the faults and slow disks that the experiments show to be unnecessary, which a search that reached its limit
/// may have left. Returns the experiments on the remaining plan.
pub(super) fn confirm_faults(search: &mut Search<'_>) -> Result<Vec<Experiment>, SimulationError> {
    loop {
        let plan_before = search.plan().clone();
        let removals = run_removals(search)?;
        for removal in removals.iter().filter(|removal| removal.shows) {
            let Ok(case) = search.trial.case.with_plan(without_fault(search, removal.step)) else { continue };
            if let Some(trial) = search.oracle.run_with_real_limits(case)? {
                search.accept(trial);
            }
        }

        if *search.plan() == plan_before {
            return add_weaker_faults(search, removals);
        }
    }
}

/// Runs the plan without each fault, and without its slow disks.
pub(super) fn run_removals(search: &Search<'_>) -> Result<Vec<Experiment>, SimulationError> {
    let plan = search.plan();
    let faults = plan.schedule.iter().take(MAX_FAULTS).map(|step| (Some(step.id), Change::Without));
    let has_slow_disks = !plan.syncs_ms.is_empty();
    let changes = faults.chain(has_slow_disks.then_some((None, Change::UsualDisks)));
    let specs: Vec<_> = changes.map(|(id, change)| (id, change, without_fault(search, id))).collect();
    search.oracle.run_experiment_batch(&specs)
}

/// Adds to the results of [`run_removals`] as many experiments with weaker faults as the budget allows.
pub(super) fn add_weaker_faults(
    search: &Search<'_>,
    mut experiments: Vec<Experiment>,
) -> Result<Vec<Experiment>, SimulationError> {
    let required_fault_ids: BTreeSet<u32> =
        experiments.iter().filter(|experiment| !experiment.shows).filter_map(|experiment| experiment.step).collect();
    for step in search.plan().schedule.iter().filter(|step| required_fault_ids.contains(&step.id)) {
        experiments.extend(bisect_duration(search, step)?);
        let mut variations = message_delivery_variations(&search.trial, step);
        variations.truncate(MAX_MESSAGES);
        experiments.extend(search.oracle.run_experiment_batch(&variations)?);
    }
    Ok(experiments)
}

/// Returns the plan without the fault `step_id`, or without its slow disks if that is `None`.
fn without_fault(search: &Search<'_>, step_id: Option<u32>) -> Plan {
    let mut plan = search.plan().clone();
    match step_id {
        Some(id) => plan.schedule.retain(|step| step.id != id),
        None => plan.syncs_ms.clear(),
    }
    plan
}

/// Bisects the fault's duration. Returns the experiments for the longest tested duration without the anomaly and the
/// shortest tested duration with the anomaly.
fn bisect_duration(search: &Search<'_>, step: &Step) -> Result<Vec<Experiment>, SimulationError> {
    let (mut low_ms, mut high_ms) = (0_u64, step.lasts_ms.min(search.plan().length_ms.saturating_sub(step.at_ms)));
    let mut bound_experiments = [None, None];
    let step_count =
        if search.plan().settings().has_services { APPLICATION_BISECTION_STEPS } else { MAX_BISECTION_STEPS };
    for _ in 0..step_count {
        let duration_ms = low_ms.midpoint(high_ms) / DURATION_GRANULARITY_MS * DURATION_GRANULARITY_MS;
        if duration_ms <= low_ms || duration_ms >= high_ms {
            break;
        }
        let mut plan = search.plan().clone();
        plan.schedule
            .iter_mut()
            .filter(|other_step| other_step.id == step.id)
            .for_each(|step| step.lasts_ms = duration_ms);
        let spec = (Some(step.id), Change::Shorter { lasts_ms: duration_ms }, plan);
        let Some(experiment) = search.oracle.run_experiment_batch(&[spec])?.pop() else { break };
        let (bound_ms, bound_index) = if experiment.shows { (&mut high_ms, 1) } else { (&mut low_ms, 0) };
        *bound_ms = duration_ms;
        bound_experiments[bound_index] = Some(experiment);
    }
    Ok(bound_experiments.into_iter().flatten().collect())
}

/// Returns a variation for each link that a partition blocks. In each variation, the link stays open until the first
/// blocked message that mentions an operation's key or argument has been delivered.
fn message_delivery_variations(trial: &Trial, step: &Step) -> Vec<ExperimentSpec> {
    let plan = &trial.case.plan;
    let is_steady_partition = matches!(step.fault, Fault::Cut { .. } | Fault::CutLinks { .. } | Fault::Isolate { .. });
    let Some(kind) = step.fault.partition_kind().filter(|_| is_steady_partition) else { return Vec::new() };
    let Some(impact) = trial.recording.impacts.get(&step.id) else { return Vec::new() };
    let (message_log, search_terms) = (&trial.recording.record, operation_terms(plan));
    let mut seen_links = BTreeSet::new();
    let mut variations = Vec::new();
    for (message, content) in trial.recording.contents.pair_with_prefixes(&message_log.messages) {
        let [from, to] = [message.from, message.to].map(|host| &*message_log.hosts[usize::from(host)]);
        let sent_ms = message.time_ns / 1_000_000;
        // A message that is in flight when a partition begins is also dropped or held.
        let arrival_ms = sent_ms + to_millis(plan.min_latency(from, to));
        let is_blocked =
            arrival_ms >= step.at_ms && sent_ms < step.ends_ms() && step.fault.blocks(&impact.hosts, from, to);
        let mentions_operation =
            || search_terms.iter().any(|term| content.windows(term.len()).any(|window| window == term.as_bytes()));
        if message.what != MessageEvent::Send
            || !is_blocked
            || seen_links.contains(&(from, to))
            || !mentions_operation()
        {
            continue;
        }
        seen_links.insert((from, to));
        let change = Change::LetsPass { from: from.to_owned(), to: to.to_owned(), sent_ms };
        variations.push((
            Some(step.id),
            change,
            with_link_blocked_later(trial, step, kind, [from, to], arrival_ms + plan.tick_ms, &impact.hosts),
        ));
    }
    variations
}

/// Returns the keys and arguments of the plan's operations. Single characters are excluded because they occur in every
/// message.
fn operation_terms(plan: &Plan) -> BTreeSet<&str> {
    plan.scripted_ops()
        .flat_map(|op| op.key.as_deref().into_iter().chain(op.string_args()))
        .filter(|term| term.len() > 1)
        .collect()
}

/// Returns a plan in which the partition blocks `link` starting at `from_ms`, later than its other links.
fn with_link_blocked_later(
    trial: &Trial,
    step: &Step,
    kind: CutKind,
    link: [&str; 2],
    from_ms: u64,
    targets: &[String],
) -> Plan {
    let mut plan = trial.case.plan.clone();
    let hosts = trial.case.cluster().hosts_with_clients();
    let is_blocked = |a: &str, b: &str| step.fault.blocks(targets, a, b) || step.fault.blocks(targets, b, a);
    let host_pairs =
        hosts.iter().enumerate().flat_map(|(index, a)| hosts[..index].iter().map(move |b| (b.clone(), a.clone())));
    let (delayed_links, other_links) =
        host_pairs.filter(|(a, b)| is_blocked(a, b)).partition(|(a, b)| link.contains(&&**a) && link.contains(&&**b));
    let partition_links = |links| Fault::CutLinks { kind, links };
    let new_step_id = plan.schedule.iter().map(|step| step.id).max().unwrap_or(0) + 1;
    let delayed_part = Step {
        id: new_step_id,
        at_ms: from_ms,
        lasts_ms: step.ends_ms().saturating_sub(from_ms),
        fault: partition_links(delayed_links),
        ..step.clone()
    };
    plan.schedule.retain(|other_step| other_step.id != step.id);
    plan.schedule.extend([Step { fault: partition_links(other_links), ..step.clone() }, delayed_part]);
    plan.schedule.retain(|step| !step.fault.is_noop() && step.lasts_ms > 0);
    plan.schedule.sort_by_key(|step| (step.at_ms, step.id));
    plan
}
