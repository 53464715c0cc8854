//! The parts of shrinking that differ for the `actions` workload.

use std::collections::{BTreeMap, BTreeSet};

use netsplit_checker::Kind;

use super::passes::{OpPosition, all_op_positions};
use crate::pipeline::Trial;
use crate::plan::Plan;
use crate::recording::action_record::{ActionRecord, CLIENT_SETUP, PlannedAction};

/// Returns the positions of the script operations that were invoked, keyed by the history index of the invocation.
///
/// The operations are matched by number, because a client skips an action whose values were never captured.
pub(super) fn invoked_op_positions(trial: &Trial) -> BTreeMap<u64, OpPosition> {
    let mut positions_by_number = BTreeMap::new();
    for (client, script) in trial.case.scripts.iter().enumerate() {
        for (index, planned_op) in script.iter().enumerate() {
            positions_by_number.extend(PlannedAction::from_op(&planned_op.op).map(|op| (op.number, (client, index))));
        }
    }
    let main_phase = trial.recording.history.events().take_while(|event| event.time < trial.case.main_phase().end);
    main_phase
        .filter(|event| event.kind == Kind::Invoke)
        .filter_map(|event| Some((event.index, positions_by_number.remove(&ActionRecord::from_event(event)?.number)?)))
        .collect()
}

/// Adds to `positions` the actions whose responses provide values for those actions, directly or indirectly.
pub fn add_providers(plan: &Plan, positions: &mut BTreeSet<OpPosition>) {
    let action_at = |(client, index): OpPosition| PlannedAction::from_op(&plan.scripts[client][index].op);
    let actions =
        all_op_positions(plan).into_iter().filter_map(|position| Some((action_at(position)?.number, position)));
    let positions_by_number: BTreeMap<u32, OpPosition> = actions.collect();
    let mut pending: Vec<OpPosition> = positions.iter().copied().collect();
    while let Some(position) = pending.pop() {
        let sources = action_at(position).into_iter().flat_map(|action| action.sources.into_values());
        let providers = sources.filter_map(|number| positions_by_number.get(&number).copied());
        pending.extend(providers.filter(|provider| positions.insert(*provider)));
    }
}

/// Removes the setup of the clients that have no actions left.
pub fn remove_unused_client_setups(plan: &mut Plan) {
    let clients: BTreeSet<u32> = plan.ops().filter_map(PlannedAction::from_op).map(|op| op.client).collect();
    plan.setup
        .retain(|op| op.f != CLIENT_SETUP || PlannedAction::from_op(op).is_some_and(|op| clients.contains(&op.client)));
}
