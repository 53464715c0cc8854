//! Converts the operations on one object to the steps that the near-linear engine checks.

use hashbrown::HashMap;

use super::near_linear::{INITIAL, NO_RETURN, NONE, Step};
use super::number::{UNDECODED, ValueIds};
use super::pair::Pair;
use super::split::ObjectHistory;
use crate::Value;
use crate::hash::BuildWordHasher;
use crate::history::{Events, OperationScratch};
use crate::models::{Model, Specification, Undecodable};

/// One object's operations, converted to register steps.
pub(crate) struct RegisterSteps {
    pub(crate) steps: Vec<Step>,
    /// One more than the highest value ID.
    pub(crate) value_count: usize,
    /// Whether any response could have revealed a violation.
    pub(crate) tested: bool,
}

/// Consecutive IDs for the values of one object.
struct LocalIds<'s> {
    global_ids: &'s ValueIds,
    /// Local IDs, indexed by small global IDs. Zero means that no local ID is assigned yet.
    dense: Vec<u32>,
    sparse: HashMap<u32, u32, BuildWordHasher>,
    /// Local IDs of values that first appeared during decoding and have no global ID.
    decoded_ids: HashMap<Value, u32, BuildWordHasher>,
    count: u32,
}

impl<'s> LocalIds<'s> {
    fn new<E: Events>(part: &ObjectHistory<'s, E>) -> LocalIds<'s> {
        let dense = vec![0; 2 * part.pairs.len() + 2];
        let (sparse, decoded_ids) = (HashMap::default(), HashMap::default());
        LocalIds { global_ids: part.value_ids, dense, sparse, decoded_ids, count: INITIAL + 1 }
    }

    fn id_for_global(&mut self, global_id: u32) -> u32 {
        if global_id == INITIAL || global_id == NONE {
            return global_id;
        }
        let next_id = self.count;
        let local = if let Some(local) = self.dense.get_mut(global_id as usize) {
            if *local == 0 {
                *local = next_id;
            }
            *local
        } else {
            if self.sparse.is_empty() {
                // Reserve enough that a short history needs only one allocation.
                self.sparse.reserve(self.dense.len().min(64) / 2);
            }
            *self.sparse.entry(global_id).or_insert(next_id)
        };
        self.count += u32::from(local == next_id);
        local
    }

    fn id_for_value(&mut self, value: Option<&Value>) -> u32 {
        let Some(value) = value else { return NONE };
        if let Some(global_id) = self.global_ids.lookup(value) {
            return self.id_for_global(global_id);
        }
        let next_id = self.count;
        let local = *self.decoded_ids.entry_ref(value).or_insert(next_id);
        self.count += u32::from(local == next_id);
        local
    }
}

/// Converts the operations in `part` to register steps. Returns `Ok(None)` if any operation is not a register
/// operation.
pub(crate) fn register_steps<S: Specification, E: Events>(
    specification: &S,
    part: &ObjectHistory<'_, E>,
) -> Result<Option<RegisterSteps>, Undecodable> {
    let mut local_ids = LocalIds::new(part);
    let mut steps = Vec::with_capacity(part.pairs.len());
    let (mut tested, mut places) = (false, OperationScratch::default());
    for &pair in part.pairs {
        if pair.from != UNDECODED {
            let (from, to) = (local_ids.id_for_global(pair.from), local_ids.id_for_global(pair.to));
            let step = step_from_pair(pair, from, to);
            tested |= step.ret != NO_RETURN && from != NONE;
            steps.push(step);
            continue;
        }
        let Some((op, ret)) = specification.decode(&part.operation(pair, &mut places))? else { continue };
        let ret = ret.as_ref();
        if ret.is_none() && S::Model::is_read(&op, ret) {
            continue;
        }
        tested |= specification.tests(&op, ret);
        let Some(access) = specification.register_step(&op, ret) else { return Ok(None) };
        let step = step_from_pair(pair, local_ids.id_for_value(access.from), local_ids.id_for_value(access.to));
        steps.push(if ret.is_some() { step } else { Step { ret: NO_RETURN, ..step } });
    }
    Ok(Some(RegisterSteps { steps, value_count: local_ids.count as usize, tested }))
}

fn step_from_pair(pair: Pair, from: u32, to: u32) -> Step {
    let ret = pair.completed_at.saturating_add(1);
    debug_assert_eq!(
        crate::history::NO_POSITION.saturating_add(1),
        NO_RETURN,
        "a pending operation has no return event"
    );
    Step { call: pair.invoked_at + 1, ret, from, to }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::history::notation::parse_history;
    use crate::models::RegisterSpec;
    use crate::{History, Kind};

    fn single_op_history(f: &str, argument: Value, kind: Kind, response: Value) -> History {
        let mut history = parse_history(&format!("1 invoke {f}\n1 ok {f}"));
        history.events[0].value = argument;
        (history.events[1].kind, history.events[1].value) = (kind, response);
        history
    }

    #[test]
    fn the_fast_path_agrees_with_full_decoding() {
        let specifications = [Value::Nil, 7.into()].map(RegisterSpec::new);
        let mut fast_path_count = 0;
        for (f, kind) in ["read", "write", "cas"].into_iter().flat_map(|f| [(f, Kind::Ok), (f, Kind::Info)]) {
            let refusal = Value::refused(3.into());
            for response in [Value::Nil, 7.into(), "x".into(), Value::list([7.into()]), refusal] {
                let argument = if f == "cas" { Value::list([1.into(), 7.into()]) } else { 7.into() };
                let history = single_op_history(f, argument, kind, response);
                let operation = history.operations().expect("a pair")[0];
                for specification in &specifications {
                    let Some(access) = specification.register_step_of(&operation) else { continue };
                    fast_path_count += 1;
                    let (op, ret) =
                        specification.decode(&operation).expect("a register's").expect("the operation is not dropped");
                    let decoded = specification.register_step(&op, ret.as_ref()).expect("expected a register step");
                    assert_eq!((access.from, access.to), (decoded.from, decoded.to), "{f} {kind:?}");
                    assert_eq!(ret.is_some(), kind == Kind::Ok, "{f} {kind:?}");
                    let tests = kind == Kind::Ok && access.from.is_some();
                    assert_eq!(tests, specification.tests(&op, ret.as_ref()), "{f} {kind:?}");
                }
            }
        }
        assert!(fast_path_count >= 40, "only {fast_path_count} were decided without a search");
    }
}
