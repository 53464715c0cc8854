//! Shrinks a non-linearizable history to a small counterexample, and describes the violation.
//!
//! Calls are removed as long as the remaining history is still not linearizable. Only calls that could be removed from
//! any valid history are candidates: single reads, and the model's *bundles*, which consist of the writes of a value
//! and all calls that observed it. A removal therefore cannot introduce a violation, and the result proves that the
//! full history is invalid.
//!
//! The work is bounded by effort rather than time, so the same history always gives the same evidence. If the effort
//! runs out, the remaining calls become the evidence. That evidence is larger than necessary but still correct.

use std::time::Duration;

use super::call::DecodedCalls;
use super::general::{self, DeadEnd, SearchResult};
use crate::limits::{Budget, Limits};
use crate::models::{Call, Calls, Model, PENDING, Specification};
use crate::{Evidence, Value};

/// The maximum number of searches in one minimization.
const MAX_ATTEMPTS: usize = 2_000;
/// The total effort that a check may spend on evidence. This corresponds to a few tenths of a second.
const TOTAL_EFFORT: u64 = 30_000_000;
/// One attempt may use at most a quarter of the remaining effort, so that a hard attempt cannot exhaust the budget.
const ATTEMPT_EFFORT_DIVISOR: u64 = 4;
/// The minimum effort per object. Without it, a history with thousands of invalid objects would get no evidence at all.
const MIN_EFFORT_PER_OBJECT: u64 = 10_000;
/// The maximum number of operations that the evidence lists individually.
pub(super) const MAX_LISTED_OPS: usize = 200;

/// The remaining budget for explaining one violation.
pub(crate) struct EvidenceBudget {
    budget: Budget,
    remaining_effort: u64,
}

impl EvidenceBudget {
    /// Creates the evidence budget for one object of a check.
    pub(crate) fn for_object(budget: &Budget) -> EvidenceBudget {
        let effort = (TOTAL_EFFORT / budget.object_count).max(MIN_EFFORT_PER_OBJECT);
        EvidenceBudget {
            budget: Budget::start(Limits { time: Duration::MAX, ..budget.limits }),
            remaining_effort: effort,
        }
    }

    /// Searches `calls` using at most 1/`effort_divisor` of the remaining effort. Returns the point where the search
    /// got stuck if the calls are proven not to be linearizable.
    fn find_violation<S: Specification>(
        &mut self,
        specification: &S,
        calls: &Calls<S::Model>,
        effort_divisor: u64,
    ) -> Option<DeadEnd<S::Model>> {
        // Charge for the specification's pass over all calls and their values.
        self.remaining_effort = self.remaining_effort.saturating_sub(2 * calls.len() as u64);
        let is_redundant = specification.needless(calls);
        let initial = specification.initial();
        let effort_limit = self.remaining_effort / effort_divisor;
        let mut unused_effort = effort_limit;
        let result =
            general::search_with_effort_limit(&initial, calls, &is_redundant, &self.budget, &mut unused_effort);
        self.remaining_effort -= effort_limit - unused_effort;
        match result {
            SearchResult::NotLinearizable(dead_end) => Some(dead_end),
            SearchResult::Linearizable | SearchResult::Unknown(_) => None,
        }
    }
}

/// Explains why `calls` are not linearizable. Returns `None` if the violation cannot be confirmed within the budget.
pub(crate) fn explain<S: Specification>(
    specification: &S,
    calls: &Calls<S::Model>,
    evidence_budget: &mut EvidenceBudget,
) -> Option<Evidence> {
    let dead_end = evidence_budget.find_violation(specification, calls, 1)?;
    Some(explain_dead_end(specification, calls, dead_end, evidence_budget))
}

/// Lists calls that contradict each other, without an explanation. The last call is the culprit.
pub(super) fn list<Op, Ret>(calls: &[Call<Op, Ret>]) -> Evidence {
    Evidence {
        summary: "These operations have no valid order".to_owned(),
        operations: calls.iter().map(|call| call.index).collect(),
        culprit: calls.last().map(|call| call.index),
        ..Evidence::default()
    }
}

/// Like `explain`, but starts from the point where an earlier search got stuck.
pub(crate) fn explain_dead_end<S: Specification>(
    specification: &S,
    calls: &Calls<S::Model>,
    mut dead_end: DeadEnd<S::Model>,
    evidence_budget: &mut EvidenceBudget,
) -> Evidence {
    let culprit_index = calls[dead_end.culprit].index;
    let remaining_calls = truncate_at(specification, calls, calls[dead_end.culprit].ret);
    dead_end.culprit = remaining_calls
        .iter()
        .position(|call| call.index == culprit_index)
        .expect("the culprit returned before the cutoff");
    let (remaining_calls, dead_end) = minimize(specification, remaining_calls, dead_end, evidence_budget);
    describe_violation(specification, &remaining_calls, &dead_end)
}

/// Truncates the history at the return time `cutoff_time`. Calls that were still open at that time become pending.
fn truncate_at<S: Specification>(
    specification: &S,
    calls: &Calls<S::Model>,
    cutoff_time: u64,
) -> DecodedCalls<S::Model> {
    let to_pending = |call: Call<_, _>| {
        let ret_value = call.ret_value.filter(|ret| specification.keeps_late_response(ret));
        Call { ret: PENDING, ret_value, ..call }
    };
    let invoked_calls = calls.iter().filter(|call| call.call <= cutoff_time).cloned();
    invoked_calls
        .map(|call| if call.ret > cutoff_time { to_pending(call) } else { call })
        .filter(|call| !(call.is_pending() && S::Model::is_read(&call.op, call.ret_value.as_ref())))
        .collect()
}

/// Removes bundles of calls, first in large chunks and then one at a time. Returns the remaining calls and the point
/// where their search gets stuck.
fn minimize<S: Specification>(
    specification: &S,
    mut calls: DecodedCalls<S::Model>,
    mut dead_end: DeadEnd<S::Model>,
    evidence_budget: &mut EvidenceBudget,
) -> (DecodedCalls<S::Model>, DeadEnd<S::Model>) {
    let redundancy_flags = specification.needless(&calls);
    dead_end.culprit -= redundancy_flags[..dead_end.culprit].iter().filter(|is_redundant| **is_redundant).count();
    let mut redundancy_flags = redundancy_flags.iter();
    calls.retain(|_| !redundancy_flags.next().is_some_and(|is_redundant| *is_redundant));
    let mut attempts = 0;
    let mut chunk_size = usize::MAX;
    while chunk_size > 0 && attempts < MAX_ATTEMPTS && evidence_budget.remaining_effort > 0 {
        let bundles = removal_candidates(specification, &calls);
        chunk_size = chunk_size.min(bundles.len().div_ceil(2));
        let (mut is_removed, mut made_progress) = (vec![false; calls.len()], false);
        for bundle_group in bundles.chunks(chunk_size.max(1)) {
            if attempts == MAX_ATTEMPTS || evidence_budget.remaining_effort == 0 {
                break;
            }
            let mut candidate_is_removed = is_removed.clone();
            bundle_group.iter().flatten().for_each(|&i| candidate_is_removed[i] = true);
            let remaining_calls = remove_calls::<S>(&calls, &candidate_is_removed);
            attempts += 1;
            if candidate_is_removed == is_removed || remaining_calls.len() == calls.len() {
                continue;
            }
            if let Some(new_dead_end) =
                evidence_budget.find_violation(specification, &remaining_calls, ATTEMPT_EFFORT_DIVISOR)
            {
                (is_removed, dead_end, made_progress) = (candidate_is_removed, new_dead_end, true);
            }
        }
        calls = remove_calls::<S>(&calls, &is_removed);
        if chunk_size == 1 && !made_progress {
            break;
        }
        chunk_size = if chunk_size == 1 { 1 } else { chunk_size / 2 };
    }
    (calls, dead_end)
}

fn remove_calls<S: Specification>(calls: &Calls<S::Model>, is_removed: &[bool]) -> DecodedCalls<S::Model> {
    calls.iter().zip(is_removed).filter(|(_, is_removed)| !**is_removed).map(|(call, _)| call.clone()).collect()
}

/// Returns the groups of calls that can be removed, oldest first. A bundle comes before the single reads that it
/// contains.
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
    dead_end: &DeadEnd<S::Model>,
) -> Evidence {
    let culprit = &calls[dead_end.culprit];
    let describe_call = |call: &Call<_, _>| specification.say(&call.op, call.ret_value.as_ref());
    let culprit_is_read = S::Model::is_read(&culprit.op, culprit.ret_value.as_ref());
    if culprit_is_read && calls.len() == 1 {
        return never_written_evidence(culprit, &describe_call(culprit), S::Model::is_read(&culprit.op, None));
    }
    let legal = crate::sort::unique(dead_end.states.iter().map(|state| state.legal(&culprit.op)));
    let mut steps: Vec<String> = if calls.len() > MAX_LISTED_OPS {
        vec![format!("{} operations are involved, too many to list", calls.len())]
    } else {
        calls.iter().map(|call| describe_step(calls, call, &describe_call(call))).collect()
    };
    steps.push(format!(
        "no order of these operations that respects real time explains #{}: {}",
        culprit.index,
        describe_call(culprit)
    ));
    let anomaly = if culprit_is_read { "stale-read" } else { "non-linearizable" };
    Evidence {
        anomaly: anomaly.to_owned(),
        summary: format!("No order of the operations explains #{} ({})", culprit.index, describe_call(culprit)),
        operations: calls.iter().map(|call| call.index).collect(),
        steps,
        culprit: Some(culprit.index),
        legal,
        ..Evidence::default()
    }
}

/// Describes a read that is invalid on its own, because no operation had written its result in time.
fn never_written_evidence<Op, Ret>(read: &Call<Op, Ret>, description: &str, is_read: bool) -> Evidence {
    let reason = if is_read {
        "returned a value that no operation had written yet"
    } else {
        "is a refusal that no earlier write explains"
    };
    Evidence {
        summary: format!("#{} ({description}) {reason}", read.index),
        steps: vec![format!("#{}: {description}, which {reason}", read.index)],
        ..Evidence::new("never-written", &Value::Nil, [read.index])
    }
}

/// Describes one call and its direct predecessors in real-time order. Predecessors that follow by transitivity are
/// omitted.
fn describe_step<Op, Ret>(calls: &[Call<Op, Ret>], call: &Call<Op, Ret>, description: &str) -> String {
    let predecessors: Vec<_> = calls.iter().filter(|other| other.precedes(call)).collect();
    let direct_predecessors: Vec<String> = predecessors
        .iter()
        .filter(|other| !predecessors.iter().any(|later| other.precedes(later)))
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
