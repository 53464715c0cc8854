//! Plans the run of an operation.
//!
//! All steps are due at once, so the operator starts each as soon as the previous host is ready. If no write is lost although
//! every host was replaced in this way, then each host had its copies back when it said so.

use netsplit_nemesis::{Fault, Target};

use super::load::{Load, UpdateKeys};
use super::planner::{Clients, Planner};
use super::run::Run;
use super::situations::set_faults;
use crate::inputs::Operation;
use crate::plan::case::Case;
use crate::plan::to_millis;

/// How long a host is away, and how old a backup is, on the default links.
const STEP_MS: u64 = 500;

pub(super) fn plan(mut planner: Planner<'_>, operation: Operation, run: &Run) -> Clients {
    let settings = planner.settings;
    let faults = faults(planner.case, operation);

    // Each host gets twice the time of its step. The rest is for an election.
    let failover_ms = to_millis(run.fault_length.unwrap_or_else(|| settings.scaled_fault_length()));
    let length_ms = failover_ms * (faults.len() as u64 + 2) / 4;
    let step_ms = if operation == Operation::Resize { length_ms / 2 } else { STEP_MS * settings.timeout_scale() };

    let start_ms = (planner.warm_up_ms() + planner.settle_ms()).next_multiple_of(planner.case.tick_ms);
    set_faults(planner.case, faults, start_ms, step_ms);

    let end_ms = start_ms + length_ms;
    Load::new(&mut planner).send_with_probes(&(start_ms..end_ms), UpdateKeys::Unique);
    planner.finish(end_ms)
}

fn faults(case: &Case, operation: Operation) -> Vec<Fault> {
    let each = |hosts: Vec<String>| hosts.into_iter().map(|host| vec![Target::Host(host)]);
    match operation {
        Operation::Replace => each(case.fallible_hosts()).map(|hosts| Fault::Replace { hosts }).collect(),
        Operation::Deploy => each(case.client_facing_nodes()).map(Fault::graceful_stop).collect(),
        Operation::Resize => {
            each(case.nodes.clone()).rev().take(1).map(|hosts| Fault::Leave { hosts, returns_empty: true }).collect()
        }
        Operation::Restore => each(case.fallible_hosts()).map(|hosts| Fault::Restore { hosts }).collect(),
    }
}
