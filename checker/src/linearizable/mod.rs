//! Linearizability (Herlihy & Wing 1990): every operation takes effect at one point between its invocation and its
//! completion. A front that picks between three engines:
//!
//! * near-linear ones where every value is used once: `near_linear` for registers (zones after Gibbons & Korach 1997),
//!   `unique_queue`, `unique_stack`, `grown_set`, and `even_counter` where all amounts are the same;
//! * `general`, a bounded search after Wing, Gong & Lowe, for every [`Model`](crate::models::Model);
//! * `porcupine`, porcupine-rs as a second opinion, if the feature `porcupine` is on.

mod by_name;
mod call;
mod even_counter;
mod evidence;
mod general;
mod grown_set;
mod heights;
mod index;
mod near_linear;
mod number;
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
mod seen;
mod split;
mod unique_queue;
mod unique_stack;
mod ways;

use std::sync::atomic::{AtomicBool, Ordering};

use crate::finding::Finding;
use crate::finding::order::NoValidOrder;
use crate::history::{Events, Places};
use crate::limits::Budget;
use crate::models::{Calls, KnownObject, Specification, Undecodable};
use crate::{Cause, Checker, Compact, Evidence, History, Operation, Verdict};

pub(crate) use by_name::initial;
pub use by_name::{NAMES, Options, UnknownModel, by_name, cas_register, claim, register};

#[doc(hidden)]
pub use crate::limits::Limits;
#[doc(hidden)]
pub use crate::models::{Call, Decided, PENDING};

use general::Answer;
use near_linear::{Why, Zones};
use split::{Part, Split};

#[doc(hidden)]
pub use crate::compat::linearizable_aliases::*;

/// Who decides.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Engine {
    /// A near-linear engine where one applies, else the general one.
    #[default]
    Own,
    /// The general engine always.
    General,
    /// porcupine-rs, with the feature `porcupine`. Its invalid verdicts carry our evidence.
    Porcupine,
    /// Own and porcupine-rs, with the same feature, which have to agree: see [`is_disagreement`].
    Both,
}

/// Decides whether a history is linearizable with respect to a specification.
#[derive(Clone, Debug)]
pub struct Linearizable<S> {
    /// What the object is.
    pub specification: S,
    /// How far to search.
    pub limits: Limits,
    /// Who decides.
    pub engine: Engine,
}

/// As many objects are searched through at once at most, each with an equal share of the means: a number that is the same on
/// every machine, or the verdict on a hard object would depend on its cores.
const AT_ONCE: usize = 16;

const DISAGREEMENT: &str = "the engines disagree";

/// Whether a verdict says that two engines of [`Engine::Both`] gave opposite answers: a bug in one of them, never a finding.
pub fn is_disagreement(verdict: &Verdict) -> bool {
    matches!(verdict, Verdict::Unknown(Cause::Undecided(why)) if why.starts_with(DISAGREEMENT))
}

impl<S: Specification<Model: 'static>> Linearizable<S> {
    /// With the default limits.
    pub fn new(specification: S) -> Linearizable<S> {
        Linearizable { specification, limits: Limits::default(), engine: Engine::Own }
    }

    /// With other limits.
    #[must_use]
    pub fn limits(mut self, limits: Limits) -> Linearizable<S> {
        self.limits = limits;
        self
    }

    /// With another engine.
    #[must_use]
    pub fn engine(mut self, engine: Engine) -> Linearizable<S> {
        self.engine = engine;
        self
    }

    fn check_part<E: Events>(&self, part: &Part<'_, E>, budget: &Budget) -> Result<Judged, Undecodable> {
        let mut judged = match self.engine {
            Engine::Own => self.own(part, budget)?,
            Engine::General => self.general(part, budget)?,
            #[cfg(feature = "porcupine")]
            Engine::Porcupine => self.porcupine(part, budget)?,
            #[cfg(feature = "porcupine")]
            Engine::Both => porcupine::agreed(&self.own(part, budget)?, &self.porcupine(part, budget)?),
            #[cfg(not(feature = "porcupine"))]
            Engine::Porcupine | Engine::Both => {
                let why = "this build does not include porcupine-rs; enable the `porcupine` feature, or choose \
                     another engine";
                Judged { verdict: Verdict::Unknown(Cause::Undecided(why.to_owned())), tested: true }
            }
        };
        if let Verdict::Invalid(all) = &mut judged.verdict {
            for evidence in all {
                evidence.key = part.key.as_key();
                self.summarize(part, evidence);
            }
        }
        Ok(judged)
    }

    /// Replaces the summary of a small counterexample with the description of its anomaly.
    fn summarize<E: Events>(&self, part: &Part<'_, E>, evidence: &mut Evidence) {
        if evidence.operations.len() > evidence::LISTED {
            return;
        }
        let pairs: Vec<_> = evidence.operations.iter().filter_map(|index| part.pair_of(*index)).collect();
        let mut places: Vec<Places> = pairs.iter().map(|_| Places::default()).collect();
        let operations: Vec<_> = pairs.iter().zip(&mut places).map(|(pair, place)| part.see(*pair, place)).collect();
        if let Some(finding) = self.finding(&operations, evidence) {
            evidence.summary = finding.summary();
        }
    }

    /// Returns the typed form of `evidence`. `operations` includes all operations that the evidence lists.
    pub(crate) fn finding(&self, operations: &[Operation<'_>], evidence: &Evidence) -> Option<Finding> {
        let say = |operation: &Operation<'_>| {
            let (op, ret) = self.specification.decode(operation).ok()??;
            Some(self.specification.say(&op, ret.as_ref()))
        };
        self.specification.classify(operations, evidence).or_else(|| {
            Some(Finding::of_rendered(Box::new(NoValidOrder::of(operations, evidence, &say)?), evidence.clone()))
        })
    }

    fn own<E: Events>(&self, part: &Part<'_, E>, budget: &Budget) -> Result<Judged, Undecodable> {
        if let Some(cause) = budget.out_of_memory(near_linear::bytes(part.pairs.len())).or_else(|| budget.out_of_time())
        {
            return Ok(Judged { verdict: Verdict::Unknown(cause), tested: true });
        }
        let Some(numbered) = register_steps::steps(&self.specification, part)? else {
            return self.general(part, budget);
        };
        let tested = numbered.tested;
        match near_linear::decide(&numbered.steps, numbered.values) {
            Zones::NotUnique => self.general(part, budget),
            Zones::Linearizable => Ok(Judged { verdict: Verdict::VALID, tested }),
            Zones::Not(why, steps) => {
                let steps = near_linear::with_writers(&numbered.steps, numbered.values, &steps);
                let invoked_at = |&at: &u32| numbered.steps[at as usize].call as usize - 1;
                let positions: Vec<usize> = steps.iter().map(invoked_at).collect();
                drop(numbered);
                let evidence = self.zone_evidence(part, why, &positions, budget)?;
                Ok(Judged { verdict: Verdict::Invalid(vec![evidence]), tested })
            }
        }
    }

    /// The zones name a few calls: their explanation, if they contradict each other by themselves, else that of all.
    fn zone_evidence<E: Events>(
        &self,
        part: &Part<'_, E>,
        why: Why,
        positions: &[usize],
        budget: &Budget,
    ) -> Result<Evidence, Undecodable> {
        let few = call::some_calls(&self.specification, part, |at| positions.binary_search(&at).is_ok())?;
        self.few_evidence(&few, why.name(), budget, || call::calls(&self.specification, part))
    }

    /// The explanation of a few calls, or else of all.
    fn few_evidence(
        &self,
        few: &Calls<S::Model>,
        why: &str,
        budget: &Budget,
        all: impl FnOnce() -> Result<call::Decoded<S::Model>, Undecodable>,
    ) -> Result<Evidence, Undecodable> {
        let mut means = evidence::Means::of(budget);
        let mut explained = evidence::explain(&self.specification, few, &mut means);
        if explained.is_none() {
            explained = evidence::explain(&self.specification, &all()?, &mut means);
        }
        let mut explained = explained.unwrap_or_else(|| Evidence {
            summary: "These operations have no valid order".to_owned(),
            operations: few.iter().map(|call| call.index).collect(),
            culprit: few.last().map(|call| call.index),
            ..Evidence::default()
        });
        why.clone_into(&mut explained.anomaly);
        Ok(explained)
    }

    fn general<E: Events>(&self, part: &Part<'_, E>, budget: &Budget) -> Result<Judged, Undecodable> {
        if let Some(cause) = budget.out_of_memory(general::least_bytes::<S::Model>(part.pairs.len())) {
            return Ok(Judged { verdict: Verdict::Unknown(cause), tested: true });
        }
        let calls = call::calls(&self.specification, part)?;
        let tested = self.tested(&calls);
        // the general engine as a second opinion has to find out by itself
        let decided = if self.engine == Engine::General { None } else { without_search(&self.specification, &calls) };
        match decided {
            Some(Decided::Linearizable) => return Ok(Judged { verdict: Verdict::VALID, tested }),
            Some(Decided::Not { why, calls: few }) => {
                let few: Vec<_> = few.iter().map(|&at| calls[at].clone()).collect();
                let evidence = self.few_evidence(&few, why, budget, || Ok(calls))?;
                return Ok(Judged { verdict: Verdict::Invalid(vec![evidence]), tested });
            }
            None => {}
        }
        let needless = self.specification.needless(&calls);
        let verdict = match general::search(&self.specification.initial(), &calls, &needless, budget) {
            Answer::Linearizable => Verdict::VALID,
            Answer::Unknown(cause) => Verdict::Unknown(cause),
            Answer::Not(stuck) => {
                let mut means = evidence::Means::of(budget);
                Verdict::Invalid(vec![evidence::explain_stuck(&self.specification, &calls, stuck, &mut means)])
            }
        };
        Ok(Judged { verdict, tested })
    }

    /// The verdict on one object, if it is not valid.
    fn doubt<E: Events>(&self, part: &Part<'_, E>, budget: &Budget, tested: &AtomicBool) -> Option<Verdict> {
        let judged = match self.check_part(part, budget) {
            Ok(judged) => judged,
            Err(error) => return Some(Verdict::Unknown(Cause::Undecided(error.to_string()))),
        };
        if judged.tested && !tested.load(Ordering::Relaxed) {
            tested.store(true, Ordering::Relaxed);
        }
        (judged.verdict != Verdict::VALID).then_some(judged.verdict)
    }

    fn tested(&self, calls: &Calls<S::Model>) -> bool {
        calls.iter().any(|call| self.specification.tests(&call.op, call.ret_value.as_ref()))
    }
}

/// What a near-linear engine answers, if there is one for this object and these calls allow it.
fn without_search<S: Specification>(specification: &S, calls: &Calls<S::Model>) -> Option<Decided> {
    match specification.known_object(calls) {
        Some(KnownObject::Counter { initial, calls }) => even_counter::decide(initial, calls),
        Some(KnownObject::GrowSet(calls)) => grown_set::decide(calls),
        Some(KnownObject::Queue { ordered, calls }) => unique_queue::decide(calls, ordered),
        Some(KnownObject::Stack(calls)) => unique_stack::decide(calls),
        None => specification.near_linear(calls),
    }
}

/// The verdict on one object.
struct Judged {
    verdict: Verdict,
    /// Whether anything in it could have refuted the claim.
    tested: bool,
}

impl<S: Specification<Model: 'static>> Checker for Linearizable<S> {
    fn name(&self) -> &'static str {
        "linearizable"
    }

    fn check(&self, history: &History) -> Verdict {
        self.check_events(history)
    }

    fn check_with_findings(&self, history: &History, findings: &mut Vec<Finding>) -> Verdict {
        let verdict = self.check_events(history);
        if let Verdict::Invalid(all) = &verdict {
            let operations = history.operations().unwrap_or_default();
            findings.extend(all.iter().filter_map(|evidence| self.finding(&operations, evidence)));
        }
        verdict
    }

    fn check_compact(&self, compact: &Compact) -> Verdict {
        self.check_events(compact)
    }
}

impl<S: Specification<Model: 'static>> Linearizable<S> {
    fn check_events(&self, events: &impl Events) -> Verdict {
        let budget = Budget::start(self.limits);
        let split = match Split::new(events, &self.specification, &budget) {
            Ok(split) => split,
            Err(verdict) => return verdict,
        };
        of_objects(split.len(), &budget, &|at, budget, tested| self.doubt(&split.part(at), budget, tested))
    }
}

/// The verdict on the object of this number, if it is not valid; it notes whether anything could have refuted the claim.
type Doubt<'a> = dyn Fn(usize, &Budget, &AtomicBool) -> Option<Verdict> + Sync + 'a;

/// The verdict on so many objects together. It knows no model, so that its threads are compiled once.
fn of_objects(objects: usize, budget: &Budget, doubt_of: &Doubt<'_>) -> Verdict {
    let at_once = objects.min(AT_ONCE);
    let share = budget.share(at_once, objects);
    let tested = AtomicBool::new(false);
    // of very many objects all but a few are valid
    let doubts = pool::collect(objects, pool::workers(at_once), |at| Some((at, doubt_of(at, &share, &tested)?)));
    let mut broken = doubts.iter().any(|(_, verdict)| verdict.is_invalid());
    let mut verdict = Verdict::VALID;
    for (at, mut doubt) in doubts {
        // what its share was too small for has all the means, if it still matters
        if at_once > 1 && !broken && matches!(doubt, Verdict::Unknown(Cause::Memory(_) | Cause::States(_))) {
            let whole = budget.share(1, objects);
            doubt = doubt_of(at, &whole, &tested).unwrap_or(Verdict::VALID);
            broken = doubt.is_invalid();
        }
        verdict = verdict.worst(doubt);
    }
    if !tested.into_inner() && verdict == Verdict::VALID {
        return Verdict::vacuous("no completed operation could have violated linearizability");
    }
    verdict
}

#[cfg(test)]
mod tests {
    use super::Limits;
    use super::{Options, by_name, register};
    use crate::history::drawing::anomalies;

    /// Writes at the same time, some of them equal, of which not the last one tried comes last: no zone decides, and a
    /// search has to turn back.
    fn hard(key: &str) -> String {
        let writes = |kind: &str| -> String {
            let line = |(process, value): (usize, &u8)| format!("{process} {kind} write {key}={value}\n");
            [3, 1, 2, 3, 4, 5, 1].iter().enumerate().map(line).collect()
        };
        format!("{}{}9 invoke read {key}=nil\n9 ok read {key}=3\n", writes("invoke"), writes("ok"))
    }

    #[test]
    fn a_hard_object_has_all_the_means_however_many_others_there_are() {
        let check = |lines: &str, states| anomalies(&register().limits(Limits { states, ..Limits::default() }), lines);
        let least = (1..1000).find(|&states| check(&hard("x"), states) == "valid").expect("some limit is high enough");
        assert!(least > 2, "{least} states");
        let many: String = ('a'..='z').map(|key| hard(&key.to_string())).collect();
        assert_eq!(check(&many, least), "valid");
        assert_eq!(check(&many, least - 1), "unknown");
    }

    #[cfg(not(feature = "porcupine"))]
    #[test]
    fn refuses_engines_that_it_was_built_without() {
        use super::Engine;
        use crate::{Cause, Checker, Verdict};
        let history = crate::history::drawing::draw("0 invoke write x=1\n0 ok write x=1\n");
        for engine in [Engine::Porcupine, Engine::Both] {
            let verdict = register().engine(engine).check(&history);
            let Verdict::Unknown(Cause::Undecided(why)) = &verdict else { panic!("{verdict:?}") };
            assert!(why.contains("`porcupine` feature"), "{why}");
        }
    }

    #[test]
    fn an_answer_that_means_nothing_hides_no_contradiction_of_another_object() {
        let kv = by_name("kv", None, Options::default()).unwrap();
        let (wrong, strange) = ("0 invoke get x=nil\n0 ok get x=a\n", "0 invoke get y=nil\n0 ok get y=5\n");
        assert_eq!(anomalies(&*kv, strange), "unknown");
        assert_eq!(anomalies(&*kv, &format!("{wrong}{strange}")), anomalies(&*kv, wrong));
        assert_eq!(anomalies(&*kv, &format!("{strange}{wrong}")), anomalies(&*kv, wrong));
        assert_ne!(anomalies(&*kv, wrong), "valid");
    }
}
