//! `crowd`: a link is re-targeted, and a crowd asks for it while that is under way, each through any of the nodes.
//!
//! What a system shows or acknowledges too early is seen only in the moment until it is true: by those who look again, elsewhere.
//! A link is soon left alone, as the last write left it, so that the final reads see many that were never finished.

use netsplit_runtime::clients::shortener::code;
use netsplit_runtime::system::Offer;
use rand::Rng;
use rand::seq::IndexedRandom;
use rand_chacha::ChaCha8Rng;

use crate::op::Planned;
use crate::retarget::{RETARGET, first_url};
use crate::{Op, Script, Shape, Workload};

/// The workload.
pub const CROWD: Workload = Workload {
    name: "crowd",
    about: "update a link while many clients read it through all nodes",
    needs: &[Offer::Links, Offer::Retarget],
    generate,
    ..RETARGET
};

/// So many crowds come to a link, one after the other.
const CROWDS_PER_LINK: u64 = 5;

/// How many are in a crowd, those who write among them.
const SIZE: u64 = 5;

/// Those who write come within so many milliseconds.
const WRITES_MS: u64 = 10;

/// Those who read come within so many: a slow disk takes as long for a write.
const READS_MS: u64 = 150;

/// Plans as many crowds as the rate allows; in every third two clients bring a new target each.
fn generate(rng: &mut ChaCha8Rng, shape: &Shape) -> Vec<Script> {
    let mut scripts = vec![Script::new(); shape.clients];
    let length_ms = u64::try_from(shape.length.as_millis()).unwrap_or(u64::MAX);
    let crowds = (length_ms.saturating_mul(u64::from(shape.rate)) / 1000).div_ceil(SIZE).max(1);
    for crowd in 0..crowds {
        let link = first_url(usize::try_from(crowd / CROWDS_PER_LINK).unwrap_or(usize::MAX));
        let writes = if rng.random_ratio(1, 3) { 2 } else { 1 };
        for nth in 0..SIZE {
            let (op, within_ms) = if nth < writes {
                (Op::on(&code(&link), "write", &[&format!("{link}/{crowd}/{nth}")]), WRITES_MS)
            } else {
                (Op::on(&code(&link), "read", &[]), READS_MS)
            };
            let at_ms = crowd * length_ms / crowds + rng.random_range(0..within_ms);
            let node = shape.nodes.choose(rng).expect("a cluster has a node").clone();
            scripts[rng.random_range(0..shape.clients)].push(Planned { at_ms, node, op });
        }
    }
    for script in &mut scripts {
        script.sort_by_key(|planned| planned.at_ms);
    }
    scripts
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use rand::SeedableRng;

    use super::*;

    #[test]
    fn every_write_is_followed_by_reads_of_its_link_and_the_rate_is_kept() {
        let nodes = vec!["n1".to_owned(), "n2".to_owned()];
        let shape = Shape { nodes, clients: 10, rate: 80, length: Duration::from_secs(30) };
        let scripts = generate(&mut ChaCha8Rng::seed_from_u64(1), &shape);
        assert!(scripts.iter().all(|script| script.is_sorted_by_key(|planned| planned.at_ms)));
        let all = scripts.concat();
        assert_eq!(all.len(), 2400);
        for write in all.iter().filter(|planned| planned.op.f == "write") {
            let soon = |read: &&Planned| (write.at_ms..write.at_ms + READS_MS).contains(&read.at_ms);
            let reads = all.iter().filter(|one| one.op.f == "read" && one.op.key == write.op.key).filter(soon);
            assert!(reads.count() >= 2, "{write:?}");
        }
    }
}
