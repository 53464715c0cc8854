//! Converts the capsules, regression tests and playground addresses of earlier formats when they are read. The stored
//! file never changes.
//!
//! A format describes only the layout of a plan. Every plan runs on today's simulator, so an earlier behavior survives
//! only if it is a setting that users can choose. The [loader](crate::deployment::Loader) converts the config of real
//! programs.
//!
//! | In the file | After the migration |
//! |---|---|
//! | Formats 4 to 12 | The same fields. A field that the format lacks has its default value. |
//! | A model after the system's name, as in `crdt@linearizable` | The field `model` |
//! | An entry in `syncs_ms` for every host, up to format 12 | The lowest becomes `normal_sync_ms`, if it is below 30 ms. |
//! | A threshold among the nemeses, as in `crash,snapshot-entries=5` | The field `thresholds` |
//! | Several entries in `latencies` for one link | One entry with a list of latencies |
//! | Requests at the end of `finale` whose names start with `quiet-` | The field `quiet_phase` |
//! | The capsule's `engine`, which only real programs had | `simulator`, whose numbers continue those of `engine` |
//! | `redis-failover` with `wait`, in format 4 | The parameter `replication=batch` |
//! | A playground address of formats 9 to 12, or without a format | The same steps |

use std::collections::BTreeMap;
use std::ops::RangeInclusive;

use netsplit_checker::specification::is_quiet;
use netsplit_nemesis::NONE;
use netsplit_workloads::quiet::covers_whole_api;

use super::Capsule;
use crate::plan::{CLIENTS, Delay, FORMAT, Plan};
use crate::system_name::{SystemName, split_model};

/// The formats that this version reads.
pub const READABLE_FORMATS: RangeInclusive<u32> = 4..=FORMAT;

/// Converts a capsule of one of the [`READABLE_FORMATS`] to today's format.
pub(super) fn upgrade(capsule: &mut Capsule) {
    if capsule.plan.model.is_none() {
        separate_model(&mut capsule.plan);
    }
    separate_thresholds(&mut capsule.plan);
    merge_links(&mut capsule.plan);
    separate_quiet_phase(&mut capsule.plan);
    if capsule.plan.format <= 12 {
        separate_normal_disks(&mut capsule.plan);
    }
    if capsule.plan.format == 4 {
        keep_batched_replication(capsule);
    }
    capsule.plan.format = FORMAT;
}

fn separate_model(plan: &mut Plan) {
    let (variant, model) = split_model(&plan.system);
    plan.model = model;
    plan.system = variant.to_owned();
}

fn separate_thresholds(plan: &mut Plan) {
    let mut nemeses = Vec::new();
    for name in plan.nemesis.split(',') {
        match name.split_once('=').map(|(threshold, value)| (threshold, value.parse())) {
            Some((threshold, Ok(value))) => drop(plan.thresholds.insert(threshold.to_owned(), value)),
            _ => nemeses.push(name),
        }
    }
    plan.nemesis = if nemeses.is_empty() { NONE.name.to_owned() } else { nemeses.join(",") };
}

fn merge_links(plan: &mut Plan) {
    let mut choices_ms: BTreeMap<(String, String), Vec<u64>> = BTreeMap::new();
    for link in &plan.latencies {
        choices_ms.entry((link.a.clone(), link.b.clone())).or_default().extend(link.ms.choices());
    }
    plan.latencies.retain_mut(|link| {
        let Some(choices_ms) = choices_ms.remove(&(link.a.clone(), link.b.clone())) else { return false };
        link.ms = Delay::from_iter(choices_ms);
        true
    });
}

fn separate_quiet_phase(plan: &mut Plan) {
    if covers_whole_api(&plan.workload)
        && let Some(start) = plan.finale.iter().position(|op| is_quiet(&op.f))
    {
        plan.quiet_phase.splice(..0, plan.finale.split_off(start));
    }
}

fn separate_normal_disks(plan: &mut Plan) {
    /// No nemesis made a disk slow with a shorter latency.
    const MIN_SLOW_SYNC_MS: u64 = 30;

    let linked_hosts = plan.latencies.iter().flat_map(|link| [&link.a, &link.b]).filter(|host| *host != CLIENTS);
    if plan.nodes.iter().chain(linked_hosts).all(|host| plan.syncs_ms.contains_key(host)) {
        plan.normal_sync_ms = plan.syncs_ms.values().copied().min().filter(|ms| *ms < MIN_SLOW_SYNC_MS);
        plan.syncs_ms.retain(|_, ms| Some(*ms) != plan.normal_sync_ms);
    }
}

fn keep_batched_replication(capsule: &mut Capsule) {
    let name = SystemName::parse(&capsule.plan.system);
    let has_parameter = |prefix| name.assignments().iter().any(|assignment| assignment.starts_with(prefix));
    if name.base != "redis-failover" || !has_parameter("wait=") || has_parameter("replication=") {
        return;
    }

    capsule.plan.system.push_str(":replication=batch");

    // A regression test recognizes its bug by a signature that names the system.
    if let Some(signature) = capsule.bug.as_mut().and_then(|bug| bug.signature.as_mut()) {
        signature.system.clone_from(&capsule.plan.system);
    }
}
