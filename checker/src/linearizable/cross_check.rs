//! Compares a checker's verdict on linearizability with that of porcupine-rs.
//!
//! The bound counts steps of the model and never reads the clock, so a history gets the same result on every machine.

use std::collections::BTreeMap;
use std::time::Duration;

use super::split::{ObjectHistory, SplitHistory};
use super::{Linearizable, call};
use crate::limits::{Budget, Limits};
use crate::models::Specification;
use crate::verdict::CrossCheck;
use crate::{History, Verdict};

/// The steps that every object gets, and the further steps for each of its calls.
const BASE_STEPS: u64 = 20_000;
const STEPS_PER_CALL: u64 = 100;

/// The memory for one object.
const MAX_BYTES: u64 = 256 << 20;

impl<S: Specification<Model: 'static>> Linearizable<S> {
    /// Checks that porcupine-rs accepts every object of a valid history, or rejects the objects that the evidence names.
    /// Returns `None` if `verdict` is neither valid nor invalid.
    pub(crate) fn compare_with_porcupine(&self, history: &History, verdict: &Verdict) -> Option<CrossCheck> {
        let limits = Limits { time: Duration::MAX, ..Limits::default() };
        let split = SplitHistory::new(history, &self.specification, &Budget::start(limits)).ok()?;
        let objects = || (0..split.len()).map(|index| split.object_history(index));

        let results: Vec<CrossCheck> = match verdict {
            Verdict::Valid { vacuous: None } => objects().map(|object| self.compare_object(&object, true)).collect(),
            Verdict::Invalid(evidence) => {
                let mut by_key: BTreeMap<&str, CrossCheck> =
                    evidence.iter().map(|evidence| (evidence.key.as_str(), CrossCheck::Disagrees)).collect();
                for object in objects() {
                    // Different keys can have the same text, and one of them is enough.
                    if let Some(best) = by_key.get_mut(object.key.to_key_string().as_str()) {
                        *best = self.compare_object(&object, false).min(*best);
                    }
                }
                by_key.into_values().collect()
            }
            Verdict::Valid { vacuous: Some(_) } | Verdict::Unknown(_) => return None,
        };

        // One rejected object proves that the history is not linearizable.
        let is_refuted = verdict.is_invalid() && results.contains(&CrossCheck::Agrees);
        match results.into_iter().max()? {
            CrossCheck::ReachedBound if is_refuted => Some(CrossCheck::Agrees),
            worst => Some(worst),
        }
    }

    fn compare_object(&self, object: &ObjectHistory<'_>, is_accepted: bool) -> CrossCheck {
        // The checker has decoded these calls already, unless its verdict is about another model.
        let Ok(calls) = call::decode_calls(&self.specification, object) else { return CrossCheck::ReachedBound };

        let states = BASE_STEPS + STEPS_PER_CALL * calls.len() as u64;
        let budget = Budget::start(Limits { states, bytes: MAX_BYTES, time: Duration::MAX });
        match self.run_on_object(object, &calls, &budget) {
            Ok(is_linearizable) if is_linearizable == is_accepted => CrossCheck::Agrees,
            Ok(_) => CrossCheck::Disagrees,
            Err(_) => CrossCheck::ReachedBound,
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::history::notation::parse_history;
    use crate::linearizable::register;
    use crate::objects::counter::Counter;
    use crate::verdict::CrossCheck;
    use crate::{Checker, History, Verdict};

    fn write_then_read(value: &str) -> History {
        parse_history(&format!("0 invoke write x=1\n0 ok write x=1\n1 invoke read x=nil\n1 ok read x={value}\n"))
    }

    #[test]
    fn a_wrong_verdict_in_either_direction_is_a_disagreement() {
        let fresh = write_then_read("1");
        let stale = write_then_read("nil");
        let rejection = register().check(&stale);

        assert_eq!(register().cross_check(&fresh, &Verdict::VALID), Some(CrossCheck::Agrees));
        assert_eq!(register().cross_check(&stale, &rejection), Some(CrossCheck::Agrees));
        assert_eq!(register().cross_check(&stale, &Verdict::VALID), Some(CrossCheck::Disagrees));
        assert_eq!(register().cross_check(&fresh, &rejection), Some(CrossCheck::Disagrees));
    }

    #[test]
    fn an_exponential_search_ends_at_the_bound() {
        let writes = |kind| (1..=40).map(|n| format!("{n} {kind} write x={n}\n")).collect::<Vec<_>>().concat();
        let history = parse_history(&(writes("invoke") + &writes("ok") + "0 invoke read x=nil\n0 ok read x=nil\n"));

        let verdict = register().check(&history);
        assert!(verdict.is_invalid());
        assert_eq!(register().cross_check(&history, &verdict), Some(CrossCheck::ReachedBound));
    }

    #[test]
    fn a_count_outside_its_bounds_is_confirmed_but_a_pass_is_no_verdict_on_linearizability() {
        let cross_check = |count| {
            let lines = format!("0 invoke add x=nil\n0 ok add x=nil\n1 invoke read x=nil\n1 ok read x={count}\n");
            let history = parse_history(&lines);
            Counter::default().cross_check(&history, &Counter::default().check(&history))
        };
        assert_eq!([cross_check(0), cross_check(1)], [Some(CrossCheck::Agrees), None]);
    }
}
