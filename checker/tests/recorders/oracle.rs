//! Decides linearizability from its definition, by trying every order.

use std::collections::BTreeSet;

use crate::simulation::{Operation, Outcome, State};

/// Returns whether the operations on each key have a legal order. `operations` is in the order of the starts.
pub(crate) fn is_linearizable(operations: &[Operation]) -> bool {
    let may_matter = |operation: &&Operation| match operation.outcome {
        Outcome::Ok => true,
        Outcome::Fail => false,
        Outcome::Timeout => operation.argument.is_some(),
    };
    let keys: BTreeSet<usize> = operations.iter().map(|operation| operation.key).collect();
    keys.into_iter().all(|key| {
        let on_key: Vec<_> = operations.iter().filter(|operation| operation.key == key).filter(may_matter).collect();
        can_finish(&on_key, 0, &State::new(), &mut BTreeSet::new())
    })
}

/// `done` has a bit for each operation that is already in the order.
fn can_finish(operations: &[&Operation], done: u64, state: &State, tried: &mut BTreeSet<(u64, State)>) -> bool {
    let remaining = (0..operations.len()).filter(|position| done >> position & 1 == 0);
    let required = remaining.clone().filter(|position| operations[*position].outcome == Outcome::Ok);
    if required.clone().next().is_none() {
        return true;
    }
    if !tried.insert((done, state.clone())) {
        return false;
    }

    let precedes = |first: usize, second: usize| {
        operations[first].end < operations[second].start
            || operations[first].client == operations[second].client && first < second
    };
    let mut candidates = remaining.filter(|next| !required.clone().any(|other| precedes(other, *next)));
    candidates.any(|next| {
        let operation = operations[next];
        match operation.argument {
            Some(argument) => can_finish(operations, done | 1 << next, &operation.object.apply(state, argument), tried),
            None => operation.result == *state && can_finish(operations, done | 1 << next, state, tried),
        }
    })
}
