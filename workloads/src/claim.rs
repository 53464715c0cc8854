//! The `claim` workload: several clients race to claim the same alias. The first claim wins, and all clients must agree
//! on the winner.

use netsplit_runtime::system::Offer;
use rand::RngExt;
use rand_chacha::ChaCha8Rng;

use crate::op::generate_scripts;
use crate::register::REGISTER;
use crate::{Op, Script, Workload, WorkloadShape};

/// The `claim` workload.
pub const CLAIM: Workload = Workload {
    name: "claim",
    about: "race to claim the same alias; checks that one client wins and all clients agree on the winner",
    needs: &[Offer::Links, Offer::Claim],
    generate,
    ..REGISTER
};

/// The number of claims and reads on each alias before the workload moves to the next alias.
const OPERATIONS_PER_ALIAS: usize = 12;

fn generate(rng: &mut ChaCha8Rng, shape: &WorkloadShape) -> Vec<Script> {
    let mut op_count = 0;
    generate_scripts(rng, shape, |rng| {
        let alias = format!("a{}", op_count / OPERATIONS_PER_ALIAS);
        let index_in_alias = op_count % OPERATIONS_PER_ALIAS;
        op_count += 1;
        if index_in_alias == 0 || rng.random_range(0..100) < 60 {
            Op::on(&alias, "claim", &[&format!("https://example.com/{alias}/{index_in_alias}")])
        } else {
            Op::on(&alias, "read", &[])
        }
    })
}
