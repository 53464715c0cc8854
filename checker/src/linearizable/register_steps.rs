//! Converts the operations on one object to the steps that the near-linear engine checks.

use super::near_linear::{INITIAL, NO_RETURN, NONE, Step};
use super::pair::Pair;
use super::split::ObjectHistory;
use super::ties::{self, Tie};
use super::value_ids::{UNDECODED, ValueIds};
use crate::Value;
use crate::hash::HashMap;
use crate::models::{Model, PENDING, Specification, Undecodable};

/// One object's operations, converted to register steps.
pub(crate) struct RegisterSteps {
    pub(crate) steps: Vec<Step>,
    pub(crate) ties: Vec<Tie>,
    /// One more than the highest value ID.
    pub(crate) value_count: usize,
    /// Whether any response could have revealed a violation.
    pub(crate) is_nonvacuous: bool,
}

/// Consecutive IDs for the values of one object.
struct LocalIds<'s> {
    global_ids: &'s ValueIds,
    /// Local IDs, indexed by small global IDs. Zero means that no local ID is assigned yet.
    dense_ids: Vec<u32>,
    /// The local IDs for the global IDs that are too large to index `dense_ids`.
    sparse_ids: HashMap<u32, u32>,
    /// Local IDs of values that first appeared during decoding and have no global ID.
    decoded_ids: HashMap<Value, u32>,
    id_count: u32,
}

impl<'s> LocalIds<'s> {
    fn new(object_history: &ObjectHistory<'s>) -> LocalIds<'s> {
        LocalIds {
            global_ids: object_history.value_ids,
            dense_ids: vec![0; 2 * object_history.pairs.len() + 2],
            sparse_ids: HashMap::default(),
            decoded_ids: HashMap::default(),
            id_count: INITIAL + 1,
        }
    }

    fn id_for_global(&mut self, global_id: u32) -> u32 {
        if global_id == INITIAL || global_id == NONE {
            return global_id;
        }
        let next_id = self.id_count;
        let local_id = if let Some(local_id) = self.dense_ids.get_mut(global_id as usize) {
            if *local_id == 0 {
                *local_id = next_id;
            }
            *local_id
        } else {
            if self.sparse_ids.is_empty() {
                // Reserve enough that a short history needs only one allocation.
                self.sparse_ids.reserve(self.dense_ids.len().min(64) / 2);
            }
            *self.sparse_ids.entry(global_id).or_insert(next_id)
        };
        self.id_count += u32::from(local_id == next_id);
        local_id
    }

    fn id_for_value(&mut self, value: Option<&Value>) -> u32 {
        let Some(value) = value else { return NONE };
        if let Some(global_id) = self.global_ids.lookup(value) {
            return self.id_for_global(global_id);
        }
        let next_id = self.id_count;
        let local_id = *self.decoded_ids.entry_ref(value).or_insert(next_id);
        self.id_count += u32::from(local_id == next_id);
        local_id
    }
}

/// Converts the operations in `object_history` to register steps. Returns `Ok(None)` if any operation is not a register
/// operation.
pub(crate) fn register_steps<S: Specification>(
    specification: &S,
    object_history: &ObjectHistory<'_>,
) -> Result<Option<RegisterSteps>, Undecodable> {
    let mut local_ids = LocalIds::new(object_history);
    let mut steps = Vec::with_capacity(object_history.pairs.len());
    let mut is_nonvacuous = false;
    for &pair in object_history.pairs {
        if pair.observed_id != UNDECODED {
            let (observed_id, written_id) =
                (local_ids.id_for_global(pair.observed_id), local_ids.id_for_global(pair.written_id));
            let step = step_from_pair(pair, observed_id, written_id);
            is_nonvacuous |= step.returned_at != NO_RETURN && observed_id != NONE;
            steps.push(step);
            continue;
        }
        let Some((op, ret)) = specification.decode(&object_history.operation(pair))? else { continue };
        let ret = ret.as_ref();
        if ret.is_none() && S::Model::is_read(&op, ret) {
            continue;
        }
        is_nonvacuous |= specification.tests(&op, ret);
        let Some(access) = specification.register_step(&op, ret) else { return Ok(None) };
        let step = step_from_pair(pair, local_ids.id_for_value(access.from), local_ids.id_for_value(access.to));
        steps.push(if ret.is_some() { step } else { Step { returned_at: NO_RETURN, ..step } });
    }

    let to_interval = |step: &Step| {
        let ret = if step.returned_at == NO_RETURN { PENDING } else { step.returned_at.into() };
        (object_history.process_at(step.invoked_at - 1), step.invoked_at.into(), ret)
    };
    let ties = if object_history.may_have_ties() { ties::find(steps.iter().map(to_interval)) } else { Vec::new() };
    Ok(Some(RegisterSteps { steps, ties, value_count: local_ids.id_count as usize, is_nonvacuous }))
}

fn step_from_pair(pair: Pair, observed_id: u32, written_id: u32) -> Step {
    let ret = pair.completed_at.saturating_add(1);
    debug_assert_eq!(
        crate::history::NO_POSITION.saturating_add(1),
        NO_RETURN,
        "a pending operation has no return event"
    );
    Step { invoked_at: pair.invoked_at + 1, returned_at: ret, observed_id, written_id }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::history::notation::parse_history;
    use crate::models::RegisterSpec;
    use crate::{History, Kind};

    fn single_op_history(op_name: &str, argument: &Value, kind: Kind, response: &Value) -> History {
        let mut history = parse_history(&format!("1 invoke {op_name}\n1 ok {op_name}"));
        history.set_value(0, argument);
        history.set_kind(1, kind);
        history.set_value(1, response);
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
                let history = single_op_history(f, &argument, kind, &response);
                let operation = history.operations().expect("a pair")[0];
                for specification in &specifications {
                    let Some(access) = specification.register_step_of(&operation) else { continue };
                    fast_path_count += 1;
                    let (op, ret) =
                        specification.decode(&operation).expect("a register's").expect("the operation is not dropped");
                    let decoded_access =
                        specification.register_step(&op, ret.as_ref()).expect("expected a register step");
                    assert_eq!((access.from, access.to), (decoded_access.from, decoded_access.to), "{f} {kind:?}");
                    assert_eq!(ret.is_some(), kind == Kind::Ok, "{f} {kind:?}");
                    let tests = kind == Kind::Ok && access.from.is_some();
                    assert_eq!(tests, specification.tests(&op, ret.as_ref()), "{f} {kind:?}");
                }
            }
        }
        assert!(fast_path_count >= 40, "only {fast_path_count} were decided without a search");
    }
}
