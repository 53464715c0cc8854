//! Determines which login each action of a plan uses. A *login* is the state that `[client_setup]` creates.

use std::collections::{BTreeMap, BTreeSet};

use netsplit_checker::Operation;

use crate::plan::Plan;
use crate::recording::action_record::{ActionRecord, CLIENT_SETUP, PlannedAction, SETUP};

/// The number of the client whose login each operation uses, keyed by the number of the operation.
#[derive(Clone, Debug, Default)]
pub struct Logins(BTreeMap<u32, u32>);

impl Logins {
    /// Returns the logins of `plan`. The result is empty if the plan has no `[client_setup]` operation.
    pub fn from_plan(plan: &Plan) -> Logins {
        let client_setups = plan.setup.iter().filter(|op| plan.runs_actions() && op.f == CLIENT_SETUP);
        let clients: BTreeSet<u32> = client_setups.filter_map(PlannedAction::from_op).map(|op| op.client).collect();
        // If shrinking has removed the setup of a client, that client uses the first remaining login.
        let Some(&first_client) = clients.first() else { return Logins::default() };
        let scripted_ops = plan.scripts.iter().flatten().map(|planned_op| &planned_op.op);
        let ops = scripted_ops.chain(&plan.setup).chain(plan.final_ops()).filter(|op| op.f != SETUP);
        let login_of = |client: u32| if clients.contains(&client) { client } else { first_client };
        Logins(ops.filter_map(PlannedAction::from_op).map(|op| (op.number, login_of(op.client))).collect())
    }

    /// Returns the number of the client whose login `operation` creates or uses.
    pub fn find(&self, operation: &Operation<'_>) -> Option<u32> {
        if self.0.is_empty() {
            return None;
        }
        self.0.get(&ActionRecord::from_event(operation.invocation())?.number).copied()
    }
}
