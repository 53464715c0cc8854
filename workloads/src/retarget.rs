//! The `retarget` workload treats each link as a register with reads and unconditional writes.
//!
//! Most links exist from the start, and there are no claims, compare-and-sets or deletes, so a system without consensus
//! can run this workload. Creating a link again succeeds while the link has its initial target. Otherwise, the request
//! is refused with the current target.
//!
//! A comparison writes its own scripts for this workload. They also create new links, claim aliases, and read without
//! counting a click.

use std::collections::BTreeMap;

use netsplit_runtime::clients::shortener::short_code;
use netsplit_runtime::system::Offer;
use rand::RngExt;
use rand_chacha::ChaCha8Rng;

use crate::lasting::{is_lasting, with_lasting_writes};
use crate::op::{DEFAULT_ROTATION, create_link_ops, in_planned_order};
use crate::register::REGISTER;
use crate::{Op, Script, Workload, WorkloadShape};

/// The `retarget` workload, which reads and unconditionally updates links.
pub const RETARGET: Workload = Workload {
    name: "retarget",
    about: "read and unconditionally update links",
    needs: &[Offer::Links, Offer::Retarget],
    generate: |rng, shape| with_lasting_writes(generate(rng, shape), "create", &["write"]),
    setup,
    ..REGISTER
};

/// The argument of a read that does not count a click.
pub const WITHOUT_CLICK: &str = "HEAD";

/// The argument of a read that bypasses the caches.
pub const WITHOUT_CACHE: &str = "no-cache";

/// The percentage of operations that are reads. Disagreement about the order of writes is visible only if several reads
/// occur between two writes.
const READS_PERCENT: u32 = 72;

/// The percentage of operations that create an existing link again.
const CREATES_PERCENT: u32 = 4;

/// Generates the operations on the links for which the clients compete.
pub fn generate(rng: &mut ChaCha8Rng, shape: &WorkloadShape) -> Vec<Script> {
    DEFAULT_ROTATION.generate(rng, shape, |rng, link_index, op_count| {
        let key = short_code(&initial_url(link_index));
        let random_percent = rng.random_range(0..100);
        if random_percent < READS_PERCENT {
            Op::on(&key, "read", &[])
        } else if random_percent < READS_PERCENT + CREATES_PERCENT {
            Op::on(&key, "create", &[&initial_url(link_index)])
        } else {
            Op::on(&key, "write", &[&format!("https://example.com/{link_index}/{op_count}")])
        }
    })
}

/// Returns the initial URL of a link. The link's code is the hash of this URL.
pub fn initial_url(link_index: usize) -> String {
    format!("https://example.com/{link_index}")
}

/// Returns whether `url` is the initial URL of a link that the setup can create.
pub fn is_initial_url(url: &str) -> bool {
    url.rsplit('/').next().and_then(|index| index.parse().ok()).is_some_and(|index| url == initial_url(index))
}

/// Adapts scripts to a service that cannot change a link. Each update creates a new link instead, and the later reads
/// of the old link go to the new one.
pub fn replace_updates_with_new_links(scripts: &mut [Script]) {
    let mut successors = BTreeMap::new();
    for op in in_planned_order(scripts) {
        if op.f == "write" {
            let new_key = short_code(op.arg(0));
            successors.insert(op.key.replace(new_key.clone()), new_key);
            "create".clone_into(&mut op.f);
        } else if op.f == "read"
            && let Some(key) = successors.get(&op.key)
        {
            op.key = Some(key.clone());
        }
    }
}

/// Returns the operations that create every link used in the scripts, except for new links and aliases.
pub(crate) fn setup(scripts: &[Script]) -> Vec<Op> {
    let is_new_link = |op: &Op| is_lasting(op) || op.f == "claim" || op.f == "create" && !is_initial_url(op.arg(0));
    let other_ops = scripts.iter().flatten().filter(|planned_op| !is_new_link(&planned_op.op));
    create_link_ops(&[other_ops.cloned().collect()], initial_url)
}
