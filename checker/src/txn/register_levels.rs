//! Decides every isolation level for a register history by combining four methods: the level definitions for small
//! histories, cycle detection on inferred dependencies, a bounded search that infers nothing, and checks of likely
//! version orders.

use std::collections::{BTreeMap, BTreeSet};

use super::analysis::add_order_edges;
use super::components::LevelVerdicts;
use super::decode::{TxnOutcome, Txns};
use super::exact::ExactChecker;
use super::graph::GraphBuilder;
use super::model::Model;
use super::observations::Observations;
use super::register::{Assumptions, UnwrittenValuePolicy, Writes, analyze};
use crate::collect_map::CollectMap;
use crate::{Event, History, Value, Verdict};

/// Returns the verdicts under the rule for unwritten values that `netsplit check` uses by default.
#[cfg(test)]
pub(crate) fn check_register_levels(history: &History, is_level_named: bool) -> BTreeMap<Model, Verdict> {
    levels_with_unwritten_policy(
        history,
        is_level_named,
        if is_level_named { UnwrittenValuePolicy::Garbage } else { UnwrittenValuePolicy::Initial },
    )
}

/// Returns a verdict for every level.
///
/// If `is_level_named` is set, the user requested a specific level. Each level is then checked using only the per-key
/// assumptions that it implies, and is valid only if it is proven. Otherwise the verdicts follow published conventions:
/// a level is valid if no inferred dependency contradicts it and no search decides it.
///
/// `unwritten_policy` is the rule for values that were read but never written.
pub(crate) fn levels_with_unwritten_policy(
    history: &History,
    is_level_named: bool,
    unwritten_policy: UnwrittenValuePolicy,
) -> BTreeMap<Model, Verdict> {
    let published_assumptions = Assumptions { unwritten: unwritten_policy, ..Assumptions::PUBLISHED };
    let exact_checker = ExactChecker::new(history);
    let should_search = |model| is_level_named || model != Model::MonotonicAtomicView;
    let search_level = |model| exact_checker.as_ref().filter(|_| should_search(model))?.decide(model);
    let needs_search = |inferred_verdict: &Verdict| {
        *inferred_verdict == Verdict::VALID || matches!(inferred_verdict, Verdict::Unknown(_))
    };
    // These are the assumptions of the strongest level. If that level is proven, no weaker level needs a search.
    let mut cached_analyses = vec![(published_assumptions, analyze(history, published_assumptions))];
    let strict_verdict = needs_search(&cached_analyses[0].1.verdict(Model::StrictSerializable))
        .then(|| search_level(Model::StrictSerializable));
    if strict_verdict == Some(Some(Verdict::VALID)) {
        return Model::ALL.iter().map(|model| (*model, Verdict::VALID)).collect_map();
    }
    let definition_verdicts =
        if is_level_named { decide_by_definition(history, unwritten_policy) } else { LevelVerdicts::new() };
    let mut verdicts: BTreeMap<Model, Verdict> = BTreeMap::new();
    // Iterate from weakest to strongest, so that each level comes after the levels that it implies.
    for model in Model::ALL.iter().rev().copied() {
        if let Some(verdict) = definition_verdicts.get(&model) {
            verdicts.insert(model, verdict.clone());
            continue;
        }
        let implied_assumptions = Assumptions { unwritten: unwritten_policy, ..Assumptions::implied_by(model) };
        let assumptions = if is_level_named { implied_assumptions } else { published_assumptions };
        let analysis_index = cached_analyses
            .iter()
            .position(|(used_assumptions, _)| *used_assumptions == assumptions)
            .unwrap_or_else(|| {
                cached_analyses.push((assumptions, analyze(history, assumptions)));
                cached_analyses.len() - 1
            });
        let inferred_verdict = cached_analyses[analysis_index].1.verdict(model);
        let exact_verdict = match &strict_verdict {
            Some(search_verdict) if model == Model::StrictSerializable => search_verdict.clone(),
            _ => needs_search(&inferred_verdict).then(|| search_level(model)).flatten(),
        };
        let exact_verdict = exact_verdict.filter(|verdict| {
            is_level_named || inferred_verdict != Verdict::VALID || !matches!(verdict, Verdict::Unknown(_))
        });
        let mut weaker = model.implied_models().into_iter().filter_map(|weaker| verdicts.get(&weaker));
        let weaker_violation = weaker.find(|weaker| weaker.is_invalid()).cloned();
        let is_unproven = is_level_named && inferred_verdict == Verdict::VALID && model.requires_read_own_writes();
        let fallback = if is_unproven { unproven_verdict(model) } else { inferred_verdict };
        verdicts.insert(model, weaker_violation.or(exact_verdict).unwrap_or(fallback));
    }
    for model in Model::ALL.iter().filter(|model| verdicts[*model] == Verdict::VALID).copied().collect::<Vec<_>>() {
        for weaker in model.implied_models() {
            if matches!(verdicts[&weaker], Verdict::Unknown(_)) {
                verdicts.insert(weaker, Verdict::VALID);
            }
        }
    }
    // Published verdicts are inferred from cycles, which do not reveal fractured reads.
    let read_atomic_ruled_out = || {
        cached_analyses.iter().any(|(used_assumptions, analysis)| {
            *used_assumptions == published_assumptions && analysis.not.contains(&Model::ReadAtomic)
        })
    };
    if !is_level_named
        && verdicts[&Model::ReadAtomic].is_invalid()
        && !verdicts[&Model::ReadCommitted].is_invalid()
        && !read_atomic_ruled_out()
    {
        verdicts.insert(Model::ReadAtomic, Verdict::VALID);
    }
    verdicts
}

/// Returns the unknown verdict for a level that was neither refuted nor searched exhaustively.
///
/// Levels up to read committed never need this. If the write-read dependencies are acyclic, ordering the versions by
/// their transactions adds no cycle.
fn unproven_verdict(model: Model) -> Verdict {
    let reason = format!("no violation of {model} was found, but the reads do not determine the order of all versions");
    Verdict::undecided(reason)
}

/// Decides levels directly from their definitions. If there are few version orders, this decides every level. Otherwise
/// it decides the levels that a likely version order satisfies, and the levels that every order violates.
fn decide_by_definition(history: &History, unwritten_policy: UnwrittenValuePolicy) -> LevelVerdicts {
    let Ok(txns) = Txns::decode(history, "w") else { return LevelVerdicts::new() };
    let writes = Writes::new(&txns);
    if !txns.has_reads() || !writes.duplicate_writes(&txns).is_empty() {
        return LevelVerdicts::new();
    }
    let Some(observations) =
        Observations::from_registers(&txns, &writes, &writes.initial_values(&txns, unwritten_policy))
    else {
        return LevelVerdicts::new();
    };
    if let Some(verdicts) = observations.decide_exhaustively(&txns) {
        return verdicts;
    }
    let mut verdicts = observations.own_write_violations();
    let sort_keys: [fn(&Txns, usize) -> usize; 2] =
        [|txns, txn| txns.by_id[txn].completed_at.unwrap_or(usize::MAX), |txns, txn| txns.by_id[txn].invoked_at];
    for sort_key in sort_keys {
        let Some(order) = likely_commit_order(&txns, &observations, sort_key) else { continue };
        let candidate = observations.with_commit_order(&order);
        let mut graph = GraphBuilder::new(txns.by_id.len());
        candidate.add_edges(&mut graph);
        add_order_edges(&txns, &mut graph);
        let candidate_verdicts = candidate.decide_levels(&txns, &graph.build());
        for (level, verdict) in candidate_verdicts.into_iter().filter(|(_, verdict)| *verdict == Verdict::VALID) {
            verdicts.entry(level).or_insert(verdict);
        }
    }
    verdicts
}

/// Orders the transactions by `sort_key`, except that each comes after the transactions that it read from. Returns
/// `None` if the write-read dependencies form a cycle.
fn likely_commit_order(
    txns: &Txns,
    observations: &Observations,
    sort_key: fn(&Txns, usize) -> usize,
) -> Option<Vec<usize>> {
    let mut readers: Vec<Vec<usize>> = vec![Vec::new(); txns.by_id.len()];
    let mut in_degree = vec![0; txns.by_id.len()];
    let effective_txns: Vec<usize> = (0..txns.by_id.len()).filter(|txn| observations.took_effect[*txn]).collect();
    for txn in &effective_txns {
        for source in observations.reads[*txn].iter().filter_map(|read| read.writer) {
            readers[source].push(*txn);
            in_degree[*txn] += 1;
        }
    }
    let mut ready: BTreeSet<(usize, usize)> =
        effective_txns.iter().filter(|txn| in_degree[**txn] == 0).map(|txn| (sort_key(txns, *txn), *txn)).collect();
    let mut order = Vec::with_capacity(effective_txns.len());
    while let Some((_, txn)) = ready.pop_first() {
        order.push(txn);
        for reader in &readers[txn] {
            in_degree[*reader] -= 1;
            if in_degree[*reader] == 0 {
                ready.insert((sort_key(txns, *reader), *reader));
            }
        }
    }
    debug_assert!(
        txns.outcomes().all(|(txn, outcome)| outcome != TxnOutcome::Aborted || !observations.took_effect[txn as usize])
    );
    (order.len() == effective_txns.len()).then_some(order)
}

/// Returns a key and a value that [`UnwrittenValuePolicy::Initial`] takes for the key's initial value, if there is one.
pub(crate) fn assumed_initial_value(history: &History) -> Option<(&Value, &Value)> {
    let txns = Txns::decode(history, "w").ok()?;
    let (key, value) = Writes::new(&txns).initial_values(&txns, UnwrittenValuePolicy::Initial).pop_first()?;
    Some((txns.keys[key as usize], value))
}

/// Replaces `initial` with nil in every step, because the analysis represents the initial version of each key as nil.
pub(crate) fn with_initial_as_nil(history: &History, initial: &Value) -> History {
    let replace_initial = |step: &Value| match step.as_list() {
        Some([f, key, value]) if value == initial => Value::list([f.clone(), key.clone(), Value::Nil]),
        _ => step.clone(),
    };

    let mut replaced = History::with_capacity(history.len());
    for event in history.events() {
        let steps = event.value.as_list().map(|steps| Value::list(steps.iter().map(replace_initial)));
        replaced.push(Event { value: steps.as_ref().unwrap_or(event.value), ..event });
    }
    replaced
}
