//! Runs the workloads of the example shorteners with the requests of a `[links]` table.
//!
//! | Module | Purpose |
//! |---|---|
//! | This module | Chooses the workloads, and removes the operations that the service cannot perform. |
//! | `definition` | Validates the requests. |
//! | `client` | Translates operations into requests, and responses into outcomes. |
//! | `whole_api` | Limits the `link-api` workload to the guarantees of the table. |
//! | `urls` | Finds the code and the target of a link in the text of a response. |

mod client;
mod definition;
#[cfg(test)]
mod tests;
mod urls;
pub(crate) mod whole_api;

use std::collections::BTreeMap;
use std::time::Duration;

use netsplit_runtime::system::Offer;
use netsplit_workloads::claim::CLAIM;
use netsplit_workloads::lifecycle::LIFECYCLE;
use netsplit_workloads::link_api::LINK_API;
use netsplit_workloads::op::in_planned_order;
use netsplit_workloads::retarget::{RETARGET, replace_updates_with_new_links};
use netsplit_workloads::set::SET;
use netsplit_workloads::{Op, Script, Workload, WorkloadShape};
use rand_chacha::ChaCha8Rng;

use crate::config_types::Links;

pub(super) use client::KnownLinks;
pub(crate) use client::create_client;
pub(super) use definition::parse_requests;

/// The default of `rate`, which is the rate of a comparison.
pub(super) const DEFAULT_RATE: u32 = 20;

/// The time in which the clients create the links that exist from the start.
pub(crate) const SETUP_TIME: Duration = Duration::from_secs(5);

static RETARGET_WITHOUT_UPDATES: Workload = Workload {
    about: "create links, and read each link soon afterward",
    needs: &[Offer::Links],
    generate: |rng, shape| {
        let mut scripts = (RETARGET.generate)(rng, shape);
        replace_updates_with_new_links(&mut scripts);
        scripts
    },
    ..RETARGET
};

static SINGLE_LIFECYCLE: Workload = Workload {
    about: "create, read and delete links; checks that a deleted link stays deleted",
    needs: &[Offer::Links, Offer::Delete],
    generate: generate_single_lifecycles,
    ..LIFECYCLE
};

/// Returns the workloads that the requests of `links` suffice for.
pub(crate) fn workloads(links: &Links) -> Vec<&'static Workload> {
    let workloads = [
        Some(if links.update.is_some() { &RETARGET } else { &RETARGET_WITHOUT_UPDATES }),
        links.claim.is_some().then_some(&CLAIM),
        Some(&SET),
        Some(&LINK_API),
        links.delete.is_some().then_some(&SINGLE_LIFECYCLE),
    ];
    workloads.into_iter().flatten().collect()
}

/// Creates each link once and deletes it once, and otherwise reads it. Many services acknowledge a write to a deleted
/// link, so the outcome of a later update or delete would not show whether the link existed.
fn generate_single_lifecycles(rng: &mut ChaCha8Rng, shape: &WorkloadShape) -> Vec<Script> {
    let mut scripts = (LIFECYCLE.generate)(rng, shape);
    let mut totals: BTreeMap<String, usize> = BTreeMap::new();
    for request in scripts.iter().flatten() {
        *totals.entry(request.op.key().to_owned()).or_default() += 1;
    }

    let mut counts: BTreeMap<String, usize> = BTreeMap::new();
    for op in in_planned_order(&mut scripts) {
        let key = op.key().to_owned();
        let count = counts.entry(key.clone()).or_default();
        *op = match *count {
            0 => Op::on(&key, "create", &[&format!("https://example.com/{key}")]),
            // The earlier reads can fill a cache.
            count if count == totals[&key] / 2 => Op::on(&key, "delete", &[]),
            _ => Op::on(&key, "read", &[]),
        };
        *count += 1;
    }
    scripts
}
