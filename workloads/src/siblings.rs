//! The `siblings` workload makes clients claim the same aliases. Every successful claim must stay visible, possibly
//! alongside other claims.
//!
//! If two clients can both claim an alias, for example on opposite sides of a partition, the store must keep the losing
//! URL as a sibling of the winner. An alias is therefore a grow-only set of URLs. In a store that grants each alias
//! only once, the set has one element.

use std::sync::Arc;

use netsplit_checker::Value;
use netsplit_runtime::clients::shortener::LinkClient;
use netsplit_runtime::net::http::Client;
use netsplit_runtime::system::Offer;
use rand::RngExt;
use rand_chacha::ChaCha8Rng;

use crate::load::KeyDistribution;
use crate::op::read_all_keys;
use crate::register::write_response_to_value;
use crate::{Op, OpResult, Script, Workload, WorkloadShape, http_client, unknown_operation};

/// The `siblings` workload, which checks that concurrent claims are all kept.
pub const SIBLINGS: Workload = Workload {
    name: "siblings",
    about: "claim aliases through all nodes at once; checks that every successful claim stays visible, possibly as a \
         sibling",
    needs: &[Offer::Links, Offer::Claim, Offer::Siblings],
    generate,
    setup: |_| Vec::new(),
    finale: read_all_keys,
    client: |net, deadline| http_client(net, deadline, invoke),
    checkers: |guarantee| vec![Box::new(guarantee.set_checker())],
    pure: |op| op.f == "read",
};

/// Aliases rotate quickly because claims on a taken alias are refused. However, each alias costs a final read on every
/// node, which counts a redirect and may wait for a slow disk.
const ALIAS_ROTATION: KeyDistribution = KeyDistribution::rotating(3, 16);

fn generate(rng: &mut ChaCha8Rng, shape: &WorkloadShape) -> Vec<Script> {
    ALIAS_ROTATION.generate(rng, shape, |rng, key_index, op_count| {
        let alias = format!("s{key_index}");
        if rng.random_range(0..100) < 80 {
            Op::on(&alias, "add", &[&format!("https://example.com/{alias}/{op_count}")])
        } else {
            Op::on(&alias, "read", &[])
        }
    })
}

async fn invoke(client: &mut Client, node: &Arc<str>, op: &Op) -> OpResult {
    let mut client = LinkClient::new(client);
    match op.f.as_str() {
        "add" => Ok(write_response_to_value(client.claim(node, op.key(), op.arg(0)).await?, op)),
        "read" => Ok(Value::list(client.targets(node, op.key()).await?.into_iter().map(Value::text))),
        unknown_op => Err(unknown_operation(unknown_op)),
    }
}
