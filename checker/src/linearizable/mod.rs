//! Checks linearizability (Herlihy & Wing 1990): every operation takes effect at one point between its invocation and
//! its completion.
//!
//! This module chooses between three kinds of engine:
//!
//! * Near-linear engines apply when every value is used once: `near_linear` for registers (the zones of Gibbons &
//!   Korach 1997), `unique_queue`, `unique_stack` and `grow_set`. `uniform_counter` applies when all increments are
//!   equal.
//! * `general` is a bounded search (Wing, Gong & Lowe) that works for every [`Model`](crate::models::Model).
//! * `porcupine` calls porcupine-rs, with which `cross_check` verifies a verdict. Both need the `porcupine` feature.
//!
//! If a search is hard, `linear_pass` looks for a violation that needs no search.

mod anomalies;
mod by_name;
mod call;
#[cfg(feature = "porcupine")]
mod cross_check;
mod evidence;
mod general;
mod grow_set;
mod lifecycles;
mod linear_pass;
mod near_linear;
mod objects;
mod pair;
mod pool;
#[cfg(feature = "porcupine")]
mod porcupine;
#[cfg(test)]
mod random_models_tests;
#[cfg(test)]
mod random_stacks_tests;
#[cfg(test)]
mod random_tests;
mod register_steps;
pub(crate) mod rejections;
mod segment_tree;
#[cfg(feature = "porcupine")]
mod specified_link;
mod split;
mod tied_clusters;
mod ties;
mod uniform_counter;
mod unique_queue;
mod unique_stack;
mod value_ids;
mod visited;

use std::sync::atomic::{AtomicBool, Ordering};

use crate::limits::Budget;
use crate::models::{Calls, KnownObject, Specification, Undecodable};
use crate::{Cause, Checker, Evidence, History, Verdict};

pub use crate::engine::Engine;
pub use by_name::{NAMES, Options, UnknownModel, by_name, cas_register, register};
pub(crate) use by_name::{parse_initial, split_map};

use crate::limits::Limits;
use crate::models::{Call, Decision, PENDING};

use general::SearchResult;
use linear_pass::Violation;
use near_linear::ZoneResult;
use split::{ObjectHistory, SplitHistory};

/// Decides whether a history is linearizable with respect to a specification.
#[derive(Clone, Debug)]
pub struct Linearizable<S> {
    /// The sequential specification of the object under test.
    pub specification: S,
    /// The resource limits for the search.
    pub limits: Limits,
    /// The algorithm that decides linearizability.
    pub engine: Engine,
}

/// The maximum number of objects checked concurrently. Each object gets an equal share of the budget. The number is
/// fixed so that the verdict on a hard object does not depend on the machine's core count.
const MAX_CONCURRENT_OBJECTS: usize = 16;

/// The states that a search may visit before the linear pass runs, and the further states for each call. The search
/// comes first because its counterexample is minimal.
const FIRST_SEARCH_STATES: u64 = 1_000_000;
const FIRST_SEARCH_STATES_PER_CALL: u64 = 4;

/// Returns whether `verdict` reports that the two engines of [`Engine::Both`] disagreed. A disagreement is a bug in an
/// engine, not in the system under test.
pub fn is_disagreement(verdict: &Verdict) -> bool {
    [Disagreement::OwnRejects, Disagreement::PorcupineRejects].into_iter().any(|kind| kind.to_verdict() == *verdict)
}

/// The two ways in which the engines can disagree.
#[derive(Clone, Copy, Debug, thiserror::Error)]
enum Disagreement {
    #[error("netsplit's engine reports invalid, but porcupine-rs reports valid")]
    OwnRejects,
    #[error("netsplit's engine reports valid, but porcupine-rs reports invalid")]
    PorcupineRejects,
}

impl Disagreement {
    fn to_verdict(self) -> Verdict {
        Verdict::undecided(format!("the engines disagree: {self}"))
    }
}

impl<S: Specification<Model: 'static>> Linearizable<S> {
    /// Creates a checker with the default limits and the default engine.
    pub fn new(specification: S) -> Linearizable<S> {
        Linearizable { specification, limits: Limits::default(), engine: Engine::Own }
    }

    /// Sets the resource limits.
    #[must_use]
    pub fn limits(mut self, limits: Limits) -> Linearizable<S> {
        self.limits = limits;
        self
    }

    /// Sets the engine.
    #[must_use]
    pub fn engine(mut self, engine: Engine) -> Linearizable<S> {
        self.engine = engine;
        self
    }

    fn check_with_configured_engine(
        &self,
        object_history: &ObjectHistory<'_>,
        budget: &Budget,
    ) -> Result<ObjectResult, Undecodable> {
        let mut result = match self.engine {
            Engine::Own => self.check_with_best_engine(object_history, budget)?,
            Engine::General => self.check_decoded_calls(object_history, budget)?,
            #[cfg(feature = "porcupine")]
            Engine::Porcupine => self.check_with_porcupine(object_history, budget)?,
            #[cfg(feature = "porcupine")]
            Engine::Both => porcupine::combine_results(
                &self.check_with_best_engine(object_history, budget)?,
                &self.check_with_porcupine(object_history, budget)?,
            ),
            #[cfg(not(feature = "porcupine"))]
            Engine::Porcupine | Engine::Both => {
                let why = "this build does not include porcupine-rs; enable the `porcupine` feature, or choose \
                     another engine";
                ObjectResult { verdict: Verdict::undecided(why), is_nonvacuous: true }
            }
        };
        if let Verdict::Invalid(evidence_list) = &mut result.verdict {
            for evidence in evidence_list {
                evidence.key = object_history.key.to_key_string();
                self.summarize(object_history, evidence);
            }
        }
        Ok(result)
    }

    fn check_with_best_engine(
        &self,
        object_history: &ObjectHistory<'_>,
        budget: &Budget,
    ) -> Result<ObjectResult, Undecodable> {
        if let Err(cause) = budget.check_memory(near_linear::memory_bytes(object_history.pairs.len())) {
            return Ok(ObjectResult { verdict: Verdict::Unknown(cause), is_nonvacuous: true });
        }
        let Some(object_steps) = register_steps::register_steps(&self.specification, object_history)? else {
            return self.check_decoded_calls(object_history, budget);
        };
        let is_nonvacuous = object_steps.is_nonvacuous;
        match near_linear::decide(&object_steps.steps, &object_steps.ties, object_steps.value_count) {
            ZoneResult::NotUnique => self.check_decoded_calls(object_history, budget),
            ZoneResult::Linearizable => Ok(ObjectResult { verdict: Verdict::VALID, is_nonvacuous }),
            ZoneResult::NotLinearizable(anomaly, steps) => {
                let steps = near_linear::with_writers(&object_steps.steps, object_steps.value_count, &steps);
                let invoked_at = |&step_index: &u32| object_steps.steps[step_index as usize].invoked_at as usize - 1;
                let positions: Vec<usize> = steps.iter().map(invoked_at).collect();
                drop(object_steps);
                let is_suspect = |position| positions.binary_search(&position).is_ok();
                let suspect_calls = call::decode_calls_where(&self.specification, object_history, &is_suspect)?;
                let verdict = self.explain_suspects(object_history, &suspect_calls, anomaly, budget)?;
                Ok(ObjectResult { verdict, is_nonvacuous })
            }
        }
    }

    /// Builds an invalid verdict from the calls in `suspect_calls`. Falls back to all of the object's calls if `suspect_calls`
    /// yields no explanation.
    fn explain_suspects(
        &self,
        object_history: &ObjectHistory<'_>,
        suspect_calls: &Calls<S::Model>,
        anomaly: &str,
        budget: &Budget,
    ) -> Result<Verdict, Undecodable> {
        let mut evidence_budget = evidence::EvidenceBudget::for_object(budget);
        let mut explanation = evidence::explain(&self.specification, suspect_calls, &mut evidence_budget);
        if explanation.is_none() {
            let all_calls = call::decode_calls(&self.specification, object_history)?;
            explanation = evidence::explain(&self.specification, &all_calls, &mut evidence_budget);
        }
        let explanation = explanation.unwrap_or_else(|| evidence::list(suspect_calls));
        Ok(Verdict::Invalid(vec![Evidence { anomaly: anomaly.to_owned(), ..explanation }]))
    }

    /// Returns the verdict of `search`, which gets the budget to use. If the search is hard, a violation that needs no
    /// search decides instead.
    fn search_or_refute(
        &self,
        object_history: &ObjectHistory<'_>,
        calls: &Calls<S::Model>,
        budget: &Budget,
        search: &dyn Fn(&Budget) -> Verdict,
    ) -> Result<Verdict, Undecodable> {
        let first_states = FIRST_SEARCH_STATES + FIRST_SEARCH_STATES_PER_CALL * calls.len() as u64;
        let mut first_budget = *budget;
        first_budget.limits.states = budget.limits.states.min(first_states);
        let verdict = search(&first_budget);
        let Verdict::Unknown(cause) = &verdict else { return Ok(verdict) };

        match linear_pass::find(&self.specification.initial(), calls, budget.limits.bytes) {
            Some(Violation::NeverWritten(position)) => {
                self.explain_suspects(object_history, &calls[position..=position], "never-written", budget)
            }
            // These calls may lack the writes that they depend on, so a search among them would blame the wrong call.
            Some(Violation::StaleRead(positions)) => {
                let listed = evidence::list(&call::select(calls, positions));
                Ok(Verdict::Invalid(vec![Evidence { anomaly: "stale-read".to_owned(), ..listed }]))
            }
            None => match decide_without_search(&self.specification, calls) {
                Some(Decision::Not { why, calls: positions }) => {
                    self.explain_suspects(object_history, &call::select(calls, positions), why, budget)
                }
                _ if matches!(cause, Cause::States(_)) && first_states < budget.limits.states => Ok(search(budget)),
                _ => Ok(verdict),
            },
        }
    }

    fn check_decoded_calls(
        &self,
        object_history: &ObjectHistory<'_>,
        budget: &Budget,
    ) -> Result<ObjectResult, Undecodable> {
        if let Err(cause) = budget.check_memory(general::min_memory_bytes::<S::Model>(object_history.pairs.len())) {
            return Ok(ObjectResult { verdict: Verdict::Unknown(cause), is_nonvacuous: true });
        }
        let calls = call::decode_calls(&self.specification, object_history)?;
        let is_nonvacuous = self.is_nonvacuous(&calls);
        // `Engine::General` serves as a cross-check, so it uses the near-linear engines only if its search is hard.
        let decision =
            if self.engine == Engine::General { None } else { decide_without_search(&self.specification, &calls) };
        let verdict = match decision {
            Some(Decision::Linearizable) if !has_ties(object_history, &calls) => Verdict::VALID,
            Some(Decision::Not { why, calls: positions }) => {
                let suspect_calls = call::select(&calls, positions);
                drop(calls);
                self.explain_suspects(object_history, &suspect_calls, why, budget)?
            }
            Some(Decision::Linearizable) | None => {
                let initial = self.specification.initial();
                let is_skippable = self.specification.needless(&calls);
                self.search_or_refute(object_history, &calls, budget, &|search_budget| match general::search(
                    &initial,
                    &calls,
                    &is_skippable,
                    search_budget,
                ) {
                    SearchResult::Linearizable => Verdict::VALID,
                    SearchResult::Unknown(cause) => Verdict::Unknown(cause),
                    SearchResult::NotLinearizable(dead_end) => {
                        let evidence_budget = &mut evidence::EvidenceBudget::for_object(budget);
                        let evidence =
                            evidence::explain_dead_end(&self.specification, &calls, dead_end, evidence_budget);
                        Verdict::Invalid(vec![evidence])
                    }
                })?
            }
        };
        Ok(ObjectResult { verdict, is_nonvacuous })
    }

    /// Checks one object and returns its verdict, or `None` if it is valid. Sets `is_nonvacuous` if the check was not
    /// vacuous.
    fn check_object(
        &self,
        object_history: &ObjectHistory<'_>,
        budget: &Budget,
        is_nonvacuous: &AtomicBool,
    ) -> Option<Verdict> {
        let result = match self.check_with_configured_engine(object_history, budget) {
            Ok(result) => result,
            Err(error) => return Some(Verdict::undecided(error.to_string())),
        };
        if result.is_nonvacuous && !is_nonvacuous.load(Ordering::Relaxed) {
            is_nonvacuous.store(true, Ordering::Relaxed);
        }
        (result.verdict != Verdict::VALID).then_some(result.verdict)
    }

    fn is_nonvacuous(&self, calls: &Calls<S::Model>) -> bool {
        calls.iter().any(|call| self.specification.tests(&call.op, call.ret_value.as_ref()))
    }
}

/// Returns whether a client's own order says more than the intervals of `calls`, which are all that most engines know.
fn has_ties<Op, Ret>(object_history: &ObjectHistory<'_>, calls: &[Call<Op, Ret>]) -> bool {
    object_history.may_have_ties() && !ties::among(calls).is_empty()
}

/// Returns the decision of a near-linear engine, or `None` if no such engine applies to this object and these calls.
fn decide_without_search<S: Specification>(specification: &S, calls: &Calls<S::Model>) -> Option<Decision> {
    match specification.known_object(calls) {
        Some(KnownObject::Counter { initial, calls }) => uniform_counter::decide(initial, calls),
        Some(KnownObject::GrowSet(calls)) => grow_set::decide(calls),
        Some(KnownObject::Queue { ordered, calls }) => unique_queue::decide(calls, ordered),
        Some(KnownObject::Stack(calls)) => unique_stack::decide(calls),
        None => specification.near_linear(calls),
    }
}

/// The result of checking one object.
struct ObjectResult {
    verdict: Verdict,
    /// Whether any operation on the object could have revealed a violation.
    is_nonvacuous: bool,
}

impl<S: Specification<Model: 'static>> Checker for Linearizable<S> {
    fn name(&self) -> &'static str {
        "linearizable"
    }

    fn check(&self, history: &History) -> Verdict {
        let budget = Budget::start(self.limits);
        let split = try_verdict!(SplitHistory::new(history, &self.specification, &budget));
        let mut verdict = check_objects(split.len(), &budget, &|index, budget, is_nonvacuous| {
            self.check_object(&split.object_history(index), budget, is_nonvacuous)
        });
        drop(split);

        if let Verdict::Invalid(violations) = &mut verdict {
            self.attach_anomalies(history, violations);
        }
        verdict
    }

    #[cfg(feature = "porcupine")]
    fn cross_check(&self, history: &History, verdict: &Verdict) -> Option<crate::verdict::CrossCheck> {
        self.compare_with_porcupine(history, verdict)
    }

    fn set_engine(&mut self, engine: Engine) -> bool {
        self.engine = engine;
        true
    }

    fn set_limits(&mut self, limits: Limits) -> bool {
        self.limits = limits;
        true
    }
}

/// A function that checks the object with the given index and returns `None` if it is valid. It sets the flag if any
/// operation could have revealed a violation.
type CheckObjectFn<'a> = dyn Fn(usize, &Budget, &AtomicBool) -> Option<Verdict> + Sync + 'a;

/// Checks `object_count` objects in parallel and combines their verdicts. This function is not generic over the model,
/// so the threading code is compiled only once.
fn check_objects(object_count: usize, budget: &Budget, check_object: &CheckObjectFn<'_>) -> Verdict {
    let concurrency = object_count.min(MAX_CONCURRENT_OBJECTS);
    let budget_share = budget.split_among(concurrency, object_count);
    let is_nonvacuous = AtomicBool::new(false);
    // Only verdicts other than valid are collected, because nearly all objects in a large history are valid.
    let non_valid_verdicts = pool::parallel_filter_map(object_count, pool::worker_count(concurrency), |index| {
        Some((index, check_object(index, &budget_share, &is_nonvacuous)?))
    });
    let mut found_violation = non_valid_verdicts.iter().any(|(_, verdict)| verdict.is_invalid());
    let mut verdict = Verdict::VALID;
    for (index, mut object_verdict) in non_valid_verdicts {
        // If an object exceeded its share of the budget, retry it with the full budget, unless a violation is already
        // known.
        if concurrency > 1
            && !found_violation
            && matches!(object_verdict, Verdict::Unknown(Cause::Memory(_) | Cause::States(_)))
        {
            let full_budget = budget.split_among(1, object_count);
            object_verdict = check_object(index, &full_budget, &is_nonvacuous).unwrap_or(Verdict::VALID);
            found_violation = object_verdict.is_invalid();
        }
        verdict = verdict.worst(object_verdict);
    }
    if !is_nonvacuous.into_inner() && verdict == Verdict::VALID {
        return Verdict::vacuous("no completed operation could have violated linearizability");
    }
    verdict
}

#[cfg(test)]
mod tests {
    use super::Limits;
    use super::{Options, by_name, register};
    use crate::history::notation::check_and_summarize;

    /// Returns a history of concurrent writes that forces the search to backtrack. Duplicate values rule out the zone
    /// check, and the read observes a write other than the last one that the search tries.
    fn hard_history(key: &str) -> String {
        let write_events = |kind: &str| -> String {
            let format_event = |(process, value): (usize, &u8)| format!("{process} {kind} write {key}={value}\n");
            [3, 1, 2, 3, 4, 5, 1].iter().enumerate().map(format_event).collect()
        };
        format!("{}{}9 invoke read {key}=nil\n9 ok read {key}=3\n", write_events("invoke"), write_events("ok"))
    }

    #[test]
    fn a_hard_object_gets_the_full_budget_regardless_of_object_count() {
        let check = |lines: &str, states| {
            check_and_summarize(&register().limits(Limits { states, ..Limits::default() }), lines)
        };
        let min_states =
            (1..1000).find(|&states| check(&hard_history("x"), states) == "valid").expect("some limit is high enough");
        assert!(min_states > 2, "{min_states} states");
        let many_objects: String = ('a'..='z').map(|key| hard_history(&key.to_string())).collect();
        assert_eq!(check(&many_objects, min_states), "valid");
        assert_eq!(check(&many_objects, min_states - 1), "unknown");
    }

    #[cfg(not(feature = "porcupine"))]
    #[test]
    fn refuses_engines_that_it_was_built_without() {
        use super::Engine;
        use crate::{Cause, Checker, Verdict};
        let history = crate::history::notation::parse_history("0 invoke write x=1\n0 ok write x=1\n");
        for engine in [Engine::Porcupine, Engine::Both] {
            let verdict = register().engine(engine).check(&history);
            let Verdict::Unknown(crate::Cause::Undecided(why)) = &verdict else { panic!("{verdict:?}") };
            assert!(why.contains("`porcupine` feature"), "{why}");
        }
    }

    #[test]
    fn an_undecodable_response_does_not_hide_a_violation_on_another_object() {
        let kv_checker = by_name("kv", None, Options::default()).unwrap();
        let (invalid_history, undecodable_history) =
            ("0 invoke get x=nil\n0 ok get x=a\n", "0 invoke get y=nil\n0 ok get y=5\n");
        assert_eq!(check_and_summarize(&*kv_checker, undecodable_history), "unknown");
        assert_eq!(
            check_and_summarize(&*kv_checker, &format!("{invalid_history}{undecodable_history}")),
            check_and_summarize(&*kv_checker, invalid_history)
        );
        assert_eq!(
            check_and_summarize(&*kv_checker, &format!("{undecodable_history}{invalid_history}")),
            check_and_summarize(&*kv_checker, invalid_history)
        );
        assert_ne!(check_and_summarize(&*kv_checker, invalid_history), "valid");
    }
}
