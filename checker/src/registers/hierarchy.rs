//! Finds the strongest consistency model that a register history satisfies.
//!
//! The models form a hierarchy: linearizable, sequential, causal (with convergence), and the four session guarantees.
//! Each model implies the models after it, except that the session guarantees are independent of each other. A valid
//! verdict therefore propagates to weaker models, and an invalid verdict propagates to stronger models. The
//! checks start at the top, so the session guarantees are checked only if causal consistency is violated or undecided.
//!
//! All keys are checked together. Sequential and causal consistency are not local, so checking each key separately
//! would accept histories that no single order explains.

use serde::{Deserialize, Serialize};

use crate::Limits;
use crate::linearizable::Linearizable;
use crate::linearizable::rejections::WithRejections;
use crate::models::RegisterSpec;
use crate::registers::convergence::Convergence;
use crate::registers::sequential::Sequential;
use crate::registers::session::{Guarantee, Session};
use crate::{Checker, History, Value, Verdict};

/// A consistency model and its verdict.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ModelVerdict {
    /// The model's name.
    pub model: String,
    /// The verdict for this model.
    pub verdict: Verdict,
    /// The model whose verdict implies this verdict, if this verdict was inferred.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub follows_from: Option<String>,
}

/// The verdicts for all consistency models, strongest first.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ModelVerdicts {
    /// The verdicts, from linearizable down to the session guarantees.
    pub rungs: Vec<ModelVerdict>,
}

impl ModelVerdicts {
    /// Checks a history of registers that start with `initial` against every model in the hierarchy.
    ///
    /// `limits` applies to each model separately. The search for a sequential order is often infeasible, so it is also
    /// capped at that checker's default state and memory limits.
    pub fn from_history(history: &History, initial: &Value, limits: &Limits) -> ModelVerdicts {
        let linearizable = Linearizable::new(RegisterSpec::new(initial.clone())).limits(*limits);
        let mut linearizable = run_checker(&WithRejections(linearizable), history);

        // Causal goes before sequential, because it needs no search and its violation makes the search unnecessary.
        let causal = Convergence { initial: initial.clone(), limits: *limits };
        let mut causal = check_unless_implied(&causal, &linearizable, history);
        let mut sessions = Guarantee::ALL.map(|guarantee| {
            check_unless_implied(&Session { guarantee, initial: initial.clone(), limits: *limits }, &causal, history)
        });
        for session in &sessions {
            propagate_invalid(&mut causal, session);
        }

        let sequential = if causal.verdict.is_invalid() {
            implied_verdict("sequential", &causal)
        } else {
            check_unless_implied(&sequential_checker(initial, limits), &linearizable, history)
        };
        propagate_invalid(&mut linearizable, &sequential);
        propagate_valid(&mut causal, &sequential);
        for session in &mut sessions {
            propagate_valid(session, &causal);
        }
        ModelVerdicts { rungs: [linearizable, sequential, causal].into_iter().chain(sessions).collect() }
    }

    /// Returns the strongest model that the history satisfies, if any. A vacuous pass does not count.
    pub fn strongest_model(&self) -> Option<&str> {
        self.rungs
            .iter()
            .find(|model_verdict| model_verdict.verdict == Verdict::VALID)
            .map(|model_verdict| &*model_verdict.model)
    }

    /// Returns the undecided models that are stronger than the strongest satisfied model.
    pub fn undecided_models(&self) -> Vec<&str> {
        let stronger_models = self.rungs.iter().take_while(|model_verdict| model_verdict.verdict != Verdict::VALID);
        stronger_models
            .filter(|model_verdict| !model_verdict.verdict.is_invalid())
            .map(|model_verdict| &*model_verdict.model)
            .collect()
    }
}

fn sequential_checker(initial: &Value, limits: &Limits) -> Sequential {
    let default_limits = Sequential::default().limits;
    let (max_states, max_bytes) = (limits.states.min(default_limits.states), limits.bytes.min(default_limits.bytes));
    Sequential { initial: initial.clone(), limits: Limits { states: max_states, bytes: max_bytes, ..*limits } }
}

fn run_checker(checker: &dyn Checker, history: &History) -> ModelVerdict {
    ModelVerdict { model: checker.name().to_owned(), verdict: checker.check(history), follows_from: None }
}

/// Runs `checker`, unless the model in `stronger` holds and so settles its verdict.
fn check_unless_implied(checker: &dyn Checker, stronger: &ModelVerdict, history: &History) -> ModelVerdict {
    if matches!(stronger.verdict, Verdict::Valid { .. }) {
        implied_verdict(checker.name(), stronger)
    } else {
        run_checker(checker, history)
    }
}

/// Returns a verdict for `model` that is implied by `source`.
fn implied_verdict(model: &str, source: &ModelVerdict) -> ModelVerdict {
    let origin = source.follows_from.clone().unwrap_or_else(|| source.model.clone());
    ModelVerdict { model: model.to_owned(), verdict: source.verdict.clone(), follows_from: Some(origin) }
}

/// Marks an undecided model as valid if the model in `stronger` is valid.
fn propagate_valid(model_verdict: &mut ModelVerdict, stronger: &ModelVerdict) {
    if stronger.verdict == Verdict::VALID && matches!(model_verdict.verdict, Verdict::Unknown(_)) {
        *model_verdict = implied_verdict(&model_verdict.model, stronger);
    }
}

/// Marks a model as invalid if the model in `weaker` is invalid, unless it has a violation of its own.
fn propagate_invalid(model_verdict: &mut ModelVerdict, weaker: &ModelVerdict) {
    if weaker.verdict.is_invalid() && !model_verdict.verdict.is_invalid() {
        *model_verdict = implied_verdict(&model_verdict.model, weaker);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::history::notation::{expand_register_ops, parse_history};
    use crate::history::random;

    fn check_models(operations: &str, limits: &Limits) -> ModelVerdicts {
        ModelVerdicts::from_history(&parse_history(&expand_register_ops(operations)), &Value::Nil, limits)
    }

    fn strongest_model_of(operations: &str) -> Option<String> {
        check_models(operations, &Limits::default()).strongest_model().map(str::to_owned)
    }

    #[test]
    fn reports_the_strongest_satisfied_model() {
        assert_eq!(strongest_model_of("1wx1 2rx1").as_deref(), Some("linearizable"));
        assert_eq!(strongest_model_of("1wx1 2rx0").as_deref(), Some("sequential"));
        // Each process sees its own write first. That is causal, but there is no total order.
        assert_eq!(strongest_model_of("1wx1 2wy2 1ry0 2rx0").as_deref(), Some("causal"));
        assert_eq!(strongest_model_of("1wx1 1rx1 2rx1 2wy2 3ry2 3rx0").as_deref(), Some("read-your-writes"));
        assert_eq!(strongest_model_of("1wx1 1rx0 2rx1 2rx1").as_deref(), Some("monotonic-reads"));
        assert_eq!(strongest_model_of("1rx7"), None);
    }

    #[test]
    fn reports_the_strongest_model_for_histories_with_creates() {
        assert_eq!(strongest_model_of("1cx1 1wx2 2rx1").as_deref(), Some("sequential"));
        assert_eq!(strongest_model_of("1cx1 1cy1 1wx2 2wy2 1ry1 2rx1").as_deref(), Some("causal"));
        assert_eq!(strongest_model_of("1cx1 1rx1 2rx1 2wy2 3ry2 3rx0").as_deref(), Some("read-your-writes"));
        assert_eq!(strongest_model_of("1cx1 1rx0 2rx1 2rx1").as_deref(), Some("monotonic-reads"));
    }

    #[test]
    fn reports_undecided_models_above_the_strongest() {
        let tight_limits = Limits { states: 1, ..Limits::default() };
        let verdicts = check_models("1wx1 2wy2 1ry0 2rx0", &tight_limits);
        assert_eq!((verdicts.strongest_model(), verdicts.undecided_models()), (Some("causal"), vec!["sequential"]));
    }

    #[test]
    fn a_valid_verdict_propagates_to_weaker_undecided_models() {
        // The causal and session checks cannot distinguish writes of equal values.
        let verdicts = check_models("1wx1 2wx1 1rx1", &Limits::default());
        assert!(verdicts.rungs.iter().all(|model_verdict| model_verdict.verdict == Verdict::VALID), "{verdicts:?}");
        assert_eq!(verdicts.rungs[2].follows_from.as_deref(), Some("linearizable"));
        let verdicts = check_models("1wx1 2wx1 3wx2 1rx1", &Limits::default());
        assert_eq!(
            (verdicts.strongest_model(), verdicts.rungs[6].follows_from.as_deref()),
            (Some("sequential"), Some("sequential"))
        );
    }

    /// Returns the model that each verdict follows from, or `-` if the verdict was checked.
    fn origins(verdicts: &ModelVerdicts) -> Vec<&str> {
        verdicts.rungs.iter().map(|model_verdict| model_verdict.follows_from.as_deref().unwrap_or("-")).collect()
    }

    #[test]
    fn a_model_that_holds_settles_the_session_guarantees() {
        assert_eq!(origins(&check_models("1wx1 2rx1", &Limits::default()))[1..], ["linearizable"; 6]);
        let verdicts = check_models("1wx1 2rx0", &Limits::default());
        assert_eq!(origins(&verdicts), ["-", "-", "-", "causal", "causal", "causal", "causal"]);
    }

    #[test]
    fn a_causal_violation_settles_sequential_but_not_the_session_guarantees() {
        let verdicts = check_models("1wx1 1rx0", &Limits::default());
        assert_eq!(origins(&verdicts), ["-", "causal", "-", "-", "-", "-", "-"]);
    }

    #[test]
    fn a_session_violation_settles_causal_if_its_clocks_exceed_the_memory_limit() {
        let readers = ["2 invoke read x=nil\n2 ok read x=1\n"; 1000].into_iter().zip(2..);
        let readers: String = readers.map(|(lines, process)| lines.replace('2', &process.to_string())).collect();
        let history = parse_history(&(expand_register_ops("1wx1 1rx0") + "\n" + &readers));
        let limits = Limits { bytes: 2 << 20, ..Limits::default() };
        let verdicts = ModelVerdicts::from_history(&history, &Value::Nil, &limits);
        assert_eq!(origins(&verdicts)[1..4], ["read-your-writes", "read-your-writes", "-"]);
    }

    #[test]
    fn a_violation_implies_violations_of_all_stronger_models() {
        let mut violation_counts = [0_u64; 7];
        for seed in 0..random::history_count() {
            let history = random::register_history(seed);
            let sessions = Guarantee::ALL.map(Session::new);
            let (linearizable, sequential, causal) =
                (Linearizable::new(RegisterSpec::new(Value::Nil)), Sequential::default(), Convergence::default());
            let mut checkers: Vec<&dyn Checker> = vec![&linearizable, &sequential, &causal];
            checkers.extend(sessions.iter().map(|session| session as &dyn Checker));
            let standalone_invalid: Vec<bool> =
                checkers.iter().map(|checker| checker.check(&history).is_invalid()).collect();
            assert!(standalone_invalid[0] || !standalone_invalid[1], "seed {seed}: linearizable, not sequential");
            assert!(standalone_invalid[1] || !standalone_invalid[2], "seed {seed}: sequential, not causal");
            assert!(
                standalone_invalid[2] || standalone_invalid[3..].iter().all(|is_invalid| !is_invalid),
                "seed {seed}: causal, {standalone_invalid:?}"
            );
            let verdicts = ModelVerdicts::from_history(&history, &Value::Nil, &Limits::default());
            for (model_verdict, (standalone_invalid, violation_count)) in
                verdicts.rungs.iter().zip(standalone_invalid.into_iter().zip(&mut violation_counts))
            {
                assert_eq!(
                    model_verdict.verdict.is_invalid(),
                    standalone_invalid,
                    "seed {seed}: {}",
                    model_verdict.model
                );
                *violation_count += u64::from(standalone_invalid);
            }
        }
        println!("violations per model: {violation_counts:?}");
        assert!(violation_counts.windows(2).take(2).all(|pair| pair[0] >= pair[1]));
    }
}
