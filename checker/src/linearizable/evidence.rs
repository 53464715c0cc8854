//! Evidence: the fewest calls that already contradict linearizability, and why, in words.
//!
//! Calls are removed while what is left stays illegal, but only such as could be left out of any legal history: single
//! reads, and a model's bundles (a value's writes with all that saw it). So a removal can't create a contradiction, and
//! what is left contradicts the whole. All of it is bounded by effort, not by time: same history, same evidence. When that
//! is over, what is left then is the evidence: more than is needed, but as true.

use std::time::Duration;

use super::call::DecodedCalls;
use super::general::{self, DeadEnd, SearchResult};
use crate::Evidence;
use crate::limits::{Budget, Limits};
use crate::models::{Call, PENDING};
use crate::models::{Calls, Model, Specification};

/// Searches that one minimisation may make.
const MAX_ATTEMPTS: usize = 2_000;
/// What a check may spend on evidence: some tenths of a second.
const TOTAL_EFFORT: u64 = 30_000_000;
/// One try may spend a quarter of what is left of that, so that a hard one does not end all.
const ATTEMPT_EFFORT_DIVISOR: u64 = 4;
/// Each object of a check gets at least this for its evidence, or of a thousand bad ones all would go without.
const MIN_EFFORT_PER_OBJECT: u64 = 10_000;
/// At most so many operations are listed one by one.
pub(super) const MAX_LISTED_OPS: usize = 200;

/// What is left of the means to explain one contradiction.
pub(crate) struct EvidenceBudget {
    budget: Budget,
    effort: u64,
}

impl EvidenceBudget {
    /// For one object of a check.
    pub(crate) fn for_object(budget: &Budget) -> EvidenceBudget {
        let effort = (TOTAL_EFFORT / budget.object_count).max(MIN_EFFORT_PER_OBJECT);
        EvidenceBudget { budget: Budget::start(Limits { time: Duration::MAX, ..budget.limits }), effort }
    }

    /// Whether `calls` are illegal, if a `effort_divisor` of what is left tells that.
    fn find_violation<S: Specification>(
        &mut self,
        specification: &S,
        calls: &Calls<S::Model>,
        effort_divisor: u64,
    ) -> Option<DeadEnd<S::Model>> {
        // a specification looks at all calls, by the values in them
        self.effort = self.effort.saturating_sub(2 * calls.len() as u64);
        let is_redundant = specification.needless(calls);
        let initial = specification.initial();
        let allowance = self.effort / effort_divisor;
        let mut remaining = allowance;
        let result = general::search_with_effort_limit(&initial, calls, &is_redundant, &self.budget, &mut remaining);
        self.effort -= allowance - remaining;
        match result {
            SearchResult::NotLinearizable(stuck) => Some(stuck),
            SearchResult::Linearizable | SearchResult::Unknown(_) => None,
        }
    }
}

/// Explains why `calls` are illegal; `None` if with these means they can't be shown to be.
pub(crate) fn explain<S: Specification>(
    specification: &S,
    calls: &Calls<S::Model>,
    evidence_budget: &mut EvidenceBudget,
) -> Option<Evidence> {
    let stuck = evidence_budget.find_violation(specification, calls, 1)?;
    Some(explain_stuck(specification, calls, stuck, evidence_budget))
}

/// The same, from where the search got stuck.
pub(crate) fn explain_stuck<S: Specification>(
    specification: &S,
    calls: &Calls<S::Model>,
    mut stuck: DeadEnd<S::Model>,
    evidence_budget: &mut EvidenceBudget,
) -> Evidence {
    let culprit = calls[stuck.culprit].index;
    let remaining_calls = truncate_at::<S>(calls, calls[stuck.culprit].ret);
    stuck.culprit =
        remaining_calls.iter().position(|call| call.index == culprit).expect("the culprit returned before the cutoff");
    let (remaining_calls, stuck) = minimize(specification, remaining_calls, stuck, evidence_budget);
    describe_violation(specification, &remaining_calls, &stuck)
}

/// The history up to a return: what was open then is pending.
fn truncate_at<S: Specification>(calls: &Calls<S::Model>, end: u64) -> DecodedCalls<S::Model> {
    let invoked_calls = calls.iter().filter(|call| call.call <= end).cloned();
    invoked_calls
        .map(|call| if call.ret > end { Call { ret: PENDING, ret_value: None, ..call } } else { call })
        .filter(|call| !(call.is_pending() && S::Model::is_read(&call.op, None)))
        .collect()
}

/// Removes bundles of calls, many at once as long as that works, then one by one. Gives what is left and where its search
/// gets stuck.
fn minimize<S: Specification>(
    specification: &S,
    mut calls: DecodedCalls<S::Model>,
    mut stuck: DeadEnd<S::Model>,
    evidence_budget: &mut EvidenceBudget,
) -> (DecodedCalls<S::Model>, DeadEnd<S::Model>) {
    let is_redundant = specification.needless(&calls);
    stuck.culprit -= is_redundant[..stuck.culprit].iter().filter(|is_redundant| **is_redundant).count();
    let mut is_redundant = is_redundant.iter();
    calls.retain(|_| !is_redundant.next().is_some_and(|is_redundant| *is_redundant));
    let mut attempts = 0;
    let mut chunk_size = usize::MAX;
    while chunk_size > 0 && attempts < MAX_ATTEMPTS && evidence_budget.effort > 0 {
        let bundles = removal_candidates(specification, &calls);
        chunk_size = chunk_size.min(bundles.len().div_ceil(2));
        let (mut removed, mut made_progress) = (vec![false; calls.len()], false);
        for bundle_group in bundles.chunks(chunk_size.max(1)) {
            if attempts == MAX_ATTEMPTS || evidence_budget.effort == 0 {
                break;
            }
            let mut candidate_removed = removed.clone();
            bundle_group.iter().flatten().for_each(|&i| candidate_removed[i] = true);
            let remaining_calls = remove_calls::<S>(&calls, &candidate_removed);
            attempts += 1;
            if candidate_removed == removed || remaining_calls.len() == calls.len() {
                continue;
            }
            if let Some(new_stuck) =
                evidence_budget.find_violation(specification, &remaining_calls, ATTEMPT_EFFORT_DIVISOR)
            {
                (removed, stuck, made_progress) = (candidate_removed, new_stuck, true);
            }
        }
        calls = remove_calls::<S>(&calls, &removed);
        if chunk_size == 1 && !made_progress {
            break;
        }
        chunk_size = if chunk_size == 1 { 1 } else { chunk_size / 2 };
    }
    (calls, stuck)
}

fn remove_calls<S: Specification>(calls: &Calls<S::Model>, removed: &[bool]) -> DecodedCalls<S::Model> {
    calls.iter().zip(removed).filter(|(_, removed)| !**removed).map(|(call, _)| call.clone()).collect()
}

/// What can be left out, the oldest first; the bundles before the single reads that are in them.
fn removal_candidates<S: Specification>(specification: &S, calls: &Calls<S::Model>) -> Vec<Vec<usize>> {
    let is_read = |call: &Call<_, _>| S::Model::is_read(&call.op, call.ret_value.as_ref());
    let single_reads = (0..calls.len()).filter(|&i| is_read(&calls[i])).map(|i| vec![i]);
    let mut bundles = specification.bundles(calls);
    bundles.extend(single_reads);
    crate::sort::by_key(&mut bundles, |bundle| (bundle.first().copied(), std::cmp::Reverse(bundle.len())));
    bundles
}

fn describe_violation<S: Specification>(
    specification: &S,
    calls: &Calls<S::Model>,
    stuck: &DeadEnd<S::Model>,
) -> Evidence {
    let culprit = &calls[stuck.culprit];
    let describe = |call: &Call<_, _>| specification.say(&call.op, call.ret_value.as_ref());
    let culprit_is_read = S::Model::is_read(&culprit.op, culprit.ret_value.as_ref());
    if culprit_is_read && calls.len() == 1 {
        return never_written_evidence(culprit, &describe(culprit), S::Model::is_read(&culprit.op, None));
    }
    let mut legal: Vec<String> = stuck.states.iter().map(|state| state.legal(&culprit.op)).collect();
    legal.sort();
    legal.dedup();
    let mut steps: Vec<String> = if calls.len() > MAX_LISTED_OPS {
        vec![format!("{} operations are involved, too many to list", calls.len())]
    } else {
        calls.iter().map(|call| describe_step(calls, call, &describe(call))).collect()
    };
    steps.push(format!(
        "no order of these operations that respects real time explains #{}: {}",
        culprit.index,
        describe(culprit)
    ));
    let anomaly = if culprit_is_read { "stale-read" } else { "non-linearizable" };
    Evidence {
        anomaly: anomaly.to_owned(),
        summary: format!("No order of the operations explains #{} ({})", culprit.index, describe(culprit)),
        operations: calls.iter().map(|call| call.index).collect(),
        steps,
        culprit: Some(culprit.index),
        legal,
        key: String::new(),
    }
}

/// A read that needs no other operation to be wrong: all that could have written what it shows came too late.
fn never_written_evidence<Op, Ret>(read: &Call<Op, Ret>, description: &str, is_read: bool) -> Evidence {
    let reason = if is_read {
        "returned a value that no operation had written yet"
    } else {
        "returned a value that no other operation had written yet; either it took effect despite its \
         response, or the value was never written"
    };
    Evidence {
        anomaly: "never-written".to_owned(),
        summary: format!("#{} ({description}) {reason}", read.index),
        operations: vec![read.index],
        steps: vec![format!("#{}: {description}, which {reason}", read.index)],
        culprit: Some(read.index),
        ..Evidence::default()
    }
}

/// One call, and which of the others it came after, leaving out those that others of these already came after.
fn describe_step<Op, Ret>(calls: &[Call<Op, Ret>], call: &Call<Op, Ret>, description: &str) -> String {
    let predecessors = || calls.iter().filter(|other| other.ret < call.call);
    let latest_invocation = predecessors().map(|other| other.call).max().unwrap_or_default();
    let direct_predecessors: Vec<String> = predecessors()
        .filter(|other| other.ret >= latest_invocation)
        .map(|other| format!("#{}", other.index))
        .collect();
    let order_suffix = if direct_predecessors.is_empty() {
        String::new()
    } else {
        format!(", invoked after {} had returned", direct_predecessors.join(" and "))
    };
    let pending_suffix = if call.is_pending() { ", and was still pending when the violation occurred" } else { "" };
    format!("#{}: {description}{order_suffix}{pending_suffix}", call.index)
}
