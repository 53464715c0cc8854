//! Chooses the workloads through which consecutive seeds rotate.

use netsplit_runtime::system::{Level, Offer, System};
use netsplit_workloads::counter::{COUNTER, COUNTER_RETARGET};
use netsplit_workloads::lock::{LOCK, LOCK_DELETE};
use netsplit_workloads::quiet::covers_whole_api;
use netsplit_workloads::{Workload, set_rmw};

use crate::model::Model;
use crate::plan::{Config, Setting};
use crate::registry::Registry;

/// The workload of one seed, and its place in the rotation.
pub(super) struct WorkloadTurn {
    pub(super) name: String,
    /// The number of earlier seeds that have this workload.
    pub(super) visit_index: u64,
    /// The number of seeds after which the workloads repeat.
    pub(super) cycle_length: u64,
}

impl WorkloadTurn {
    pub(super) fn new(registry: &Registry, system: &System, seed: u64, config: &Config) -> WorkloadTurn {
        let only_workload = if config.is_left_to_seed(Setting::Workload) {
            config.model.and_then(|model| workload_for_model(registry, system, seed, model))
        } else {
            Some(config.workload.as_str())
        };
        if let Some(name) = only_workload {
            return WorkloadTurn { name: name.to_owned(), visit_index: seed, cycle_length: 1 };
        }

        let rotation = workload_rotation(registry, system, !config.is_left_to_seed(Setting::Nemesis));
        let cycle_length = rotation.len().max(1) as u64;
        let slot = usize::try_from(seed % cycle_length).expect("there are few workloads");
        // If the system supports no workload, the error is reported when the plan is generated.
        let name = rotation.get(slot).map_or_else(|| Config::default().workload, |workload| workload.name.to_owned());

        let count_slots = |slots: &[&Workload]| slots.iter().filter(|workload| workload.name == name).count() as u64;
        let visit_index = seed / cycle_length * count_slots(&rotation) + count_slots(&rotation[..slot]);

        let is_due = |(base, extended, due_visit): &&(Workload, Workload, u64)| {
            base.name == name && visit_index % 3 == *due_visit && registry.check_supported(extended, system).is_ok()
        };
        let name = EXTENDED_WORKLOADS.iter().find(is_due).map_or(&*name, |(_, extended, _)| extended.name).to_owned();
        WorkloadTurn { name, visit_index, cycle_length }
    }
}

/// Each entry lists a base workload, its extended version with additional operations, and the visit (modulo 3) on which
/// the extended version runs.
const EXTENDED_WORKLOADS: [(Workload, Workload, u64); 2] = [(COUNTER, COUNTER_RETARGET, 1), (LOCK, LOCK_DELETE, 0)];

/// Returns the order in which workloads rotate. A config lists its own workloads, and a command that names its faults
/// keeps its workloads across releases. Otherwise, the second seed tests the whole API.
pub fn workload_rotation(registry: &Registry, system: &System, names_faults: bool) -> Vec<&'static Workload> {
    let workloads = rotated_workloads(registry, system);
    let (whole_api, others): (Vec<_>, Vec<_>) = workloads.iter().partition(|workload| covers_whole_api(workload.name));
    let is_transactional = system.claims.iter().any(|claim| claim.level == Level::Serializable);

    let listed = if !registry.node_kind().settings().varies_default_mix || others.is_empty() {
        workloads
    } else if names_faults {
        others
    } else if is_transactional {
        [whole_api, others].concat()
    } else {
        let mut rotation = spread(&others);
        for workload in whole_api {
            // The displaced workload moves to the part of the rotation where the transactions are closest together.
            let slot = (2 * rotation.len()).div_ceil(3);
            rotation.insert(slot, workload);
            rotation.swap(1, slot);
        }
        rotation
    };
    if is_transactional { alternate_transactions(listed) } else { listed }
}

/// Makes every other entry a transaction workload.
fn alternate_transactions(workloads: Vec<&'static Workload>) -> Vec<&'static Workload> {
    let (txn_workloads, other_workloads): (Vec<_>, Vec<_>) =
        workloads.iter().copied().partition(|workload| workload.needs.contains(&Offer::Transactions));
    if txn_workloads.is_empty() || other_workloads.is_empty() {
        return workloads;
    }
    txn_workloads.iter().copied().cycle().zip(other_workloads).flat_map(<[_; 2]>::from).collect()
}

/// Reorders a rotation, so that a short range of seeds samples all of its parts. Related workloads are listed
/// together, so such a range could otherwise miss all transactions.
fn spread(rotation: &[&'static Workload]) -> Vec<&'static Workload> {
    let length = rotation.len();
    let reaches_every_slot = |stride: &usize| (1..length).all(|index| !(index * stride).is_multiple_of(length));
    let stride = (length.div_ceil(3)..length).find(reaches_every_slot).unwrap_or(1);
    (0..length).map(|index| rotation[index * stride % length]).collect()
}

/// The workloads that have no slot in the rotation. [`set_rmw`] tests an application on top of a store. The other two
/// are extended workloads, which share the slot of their base workload because they perform fewer of its operations.
const EXCLUDED_FROM_ROTATION: [&str; 3] = [set_rmw::SET_RMW.name, COUNTER_RETARGET.name, LOCK_DELETE.name];

/// Returns the workloads in the rotation: those that the system supports, that a correct implementation passes, and
/// that exercise their target behavior often enough.
pub fn rotated_workloads(registry: &Registry, system: &System) -> Vec<&'static Workload> {
    registry.supported_workloads(system).filter(|workload| !EXCLUDED_FROM_ROTATION.contains(&workload.name)).collect()
}

/// Returns whether a pass of `workload` confirms `model`. A preset runs all workloads under its own model.
pub(crate) fn can_confirm(registry: &Registry, system: &System, workload: &Workload, model: Model) -> bool {
    model.is_decidable_by(workload) || registry.implied_model(system) == Some(model)
}

/// Returns the workloads of the rotation that can decide `model`. If there are none, it returns those that can refute it.
pub fn workloads_for_model(registry: &Registry, system: &System, model: Option<Model>) -> Vec<&'static Workload> {
    let mut workloads = rotated_workloads(registry, system);
    let Some(model) = model else { return workloads };

    workloads.retain(|workload| model.is_refutable_by(workload));
    let is_decisive = |workload: &&Workload| can_confirm(registry, system, workload, model);
    if workloads.iter().any(is_decisive) {
        workloads.retain(is_decisive);
    }
    workloads
}

/// Returns the workload for `seed` if `model` rules out a part of the default rotation.
pub fn workload_for_model(registry: &Registry, system: &System, seed: u64, model: Model) -> Option<&'static str> {
    let suitable = workloads_for_model(registry, system, Some(model));
    let slot = usize::try_from(seed.checked_rem(suitable.len() as u64)?).ok()?;
    (suitable.len() < rotated_workloads(registry, system).len()).then_some(suitable[slot].name)
}

/// Explains that `workload` cannot decide `model`, and names the workloads of `system` that can.
pub fn describe_untestable_model(registry: &Registry, system: &System, workload: &Workload, model: Model) -> String {
    let suitable = rotated_workloads(registry, system).into_iter().filter(|other| model.is_decidable_by(other));
    let names: Vec<&str> = suitable.map(|other| other.name).collect();

    let verb = if model.is_refutable_by(workload) { "confirm" } else { "test" };
    let problem = format!("the workload `{}` cannot {verb} {}", workload.name, model.name());
    if names.is_empty() && model.is_refutable_by(workload) {
        problem
    } else if names.is_empty() {
        format!("{problem}, and neither can another workload of `{}`", system.name)
    } else {
        format!("{problem}; these workloads can: {}", names.join(", "))
    }
}
