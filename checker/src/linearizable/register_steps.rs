//! Converts the operations on one object to the steps that the near-linear engine checks.

use hashbrown::HashMap;

use super::near_linear::{INITIAL, NO_RETURN, NONE, Step};
use super::number::{LEFT, Numbers};
use super::pair::Pair;
use super::split::Part;
use crate::Value;
use crate::hash::BuildWordHasher;
use crate::history::{Events, Places};
use crate::models::{Model, Specification, Undecodable};

/// A part of a history as a register's steps.
pub(crate) struct Numbered {
    pub(crate) steps: Vec<Step>,
    /// One more than the greatest number of a value.
    pub(crate) values: usize,
    /// Whether an answer in it could have refuted the claim.
    pub(crate) tested: bool,
}

/// The numbers of one object's values, without gaps.
struct Local<'s> {
    all: &'s Numbers,
    /// By the history's number, where that is small; zero if there is none yet.
    dense: Vec<u32>,
    sparse: HashMap<u32, u32, BuildWordHasher>,
    /// Values that only decoding showed.
    others: HashMap<Value, u32, BuildWordHasher>,
    count: u32,
}

impl<'s> Local<'s> {
    fn new<E: Events>(part: &Part<'s, E>) -> Local<'s> {
        let dense = vec![0; 2 * part.pairs.len() + 2];
        let (sparse, others) = (HashMap::default(), HashMap::default());
        Local { all: part.numbers, dense, sparse, others, count: INITIAL + 1 }
    }

    fn local(&mut self, number: u32) -> u32 {
        if number == INITIAL || number == NONE {
            return number;
        }
        let fresh = self.count;
        let local = if let Some(local) = self.dense.get_mut(number as usize) {
            if *local == 0 {
                *local = fresh;
            }
            *local
        } else {
            if self.sparse.is_empty() {
                // one allocation for a short history
                self.sparse.reserve(self.dense.len().min(64) / 2);
            }
            *self.sparse.entry(number).or_insert(fresh)
        };
        self.count += u32::from(local == fresh);
        local
    }

    fn decoded(&mut self, value: Option<&Value>) -> u32 {
        let Some(value) = value else { return NONE };
        if let Some(number) = self.all.known(value) {
            return self.local(number);
        }
        let fresh = self.count;
        let local = *self.others.entry_ref(value).or_insert(fresh);
        self.count += u32::from(local == fresh);
        local
    }
}

/// The steps of a part; `Ok(None)` if some operation is none of a register's.
pub(crate) fn steps<S: Specification, E: Events>(
    specification: &S,
    part: &Part<'_, E>,
) -> Result<Option<Numbered>, Undecodable> {
    let mut numbers = Local::new(part);
    let mut steps = Vec::with_capacity(part.pairs.len());
    let (mut tested, mut places) = (false, Places::default());
    for &pair in part.pairs {
        if pair.from != LEFT {
            let (from, to) = (numbers.local(pair.from), numbers.local(pair.to));
            let step = step(pair, from, to);
            tested |= step.ret != NO_RETURN && from != NONE;
            steps.push(step);
            continue;
        }
        let Some((op, ret)) = specification.decode(&part.see(pair, &mut places))? else { continue };
        let ret = ret.as_ref();
        if ret.is_none() && S::Model::is_read(&op, ret) {
            continue;
        }
        tested |= specification.tests(&op, ret);
        let Some(asked) = specification.register_step(&op, ret) else { return Ok(None) };
        let step = step(pair, numbers.decoded(asked.from), numbers.decoded(asked.to));
        steps.push(if ret.is_some() { step } else { Step { ret: NO_RETURN, ..step } });
    }
    Ok(Some(Numbered { steps, values: numbers.count as usize, tested }))
}

fn step(pair: Pair, from: u32, to: u32) -> Step {
    let ret = pair.completed_at.saturating_add(1);
    debug_assert_eq!(crate::history::NEVER.saturating_add(1), NO_RETURN, "a pending operation has no return event");
    Step { call: pair.invoked_at + 1, ret, from, to }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::history::drawing::draw;
    use crate::models::RegisterSpec;
    use crate::{History, Kind};

    fn alone(f: &str, given: Value, kind: Kind, answer: Value) -> History {
        let mut history = draw(&format!("1 invoke {f}\n1 ok {f}"));
        history.events[0].value = given;
        (history.events[1].kind, history.events[1].value) = (kind, answer);
        history
    }

    #[test]
    fn what_is_told_at_once_is_what_decoding_tells() {
        let specifications = [Value::Nil, 7.into()].map(RegisterSpec::new);
        let mut at_once = 0;
        for (f, kind) in ["read", "write", "cas"].into_iter().flat_map(|f| [(f, Kind::Ok), (f, Kind::Info)]) {
            let refused = Value::refused(3.into());
            for answer in [Value::Nil, 7.into(), "x".into(), Value::list([7.into()]), refused] {
                let given = if f == "cas" { Value::list([1.into(), 7.into()]) } else { 7.into() };
                let history = alone(f, given, kind, answer);
                let operation = history.operations().expect("a pair")[0];
                for specification in &specifications {
                    let Some(asked) = specification.register_step_of(&operation) else { continue };
                    at_once += 1;
                    let (op, ret) =
                        specification.decode(&operation).expect("a register's").expect("the operation is not dropped");
                    let decoded = specification.register_step(&op, ret.as_ref()).expect("expected a register step");
                    assert_eq!((asked.from, asked.to), (decoded.from, decoded.to), "{f} {kind:?}");
                    assert_eq!(ret.is_some(), kind == Kind::Ok, "{f} {kind:?}");
                    let tests = kind == Kind::Ok && asked.from.is_some();
                    assert_eq!(tests, specification.tests(&op, ret.as_ref()), "{f} {kind:?}");
                }
            }
        }
        assert!(at_once >= 40, "only {at_once} were decided without a search");
    }
}
