//! The `siblings` workload makes clients claim the same aliases. Every successful claim must stay visible, possibly
//! alongside other claims.
//!
//! If two clients can both claim an alias, for example on opposite sides of a partition, the store must keep the losing
//! URL as a sibling of the winner. An alias is therefore a grow-only set of URLs. In a store that grants each alias
//! only once, the set has one element.

use std::sync::Arc;

use futures::FutureExt;
use netsplit_checker::Value;
use netsplit_runtime::clients::shortener::LinkClient;
use netsplit_runtime::net::http::Client;
use netsplit_runtime::system::Offer;
use rand::Rng;
use rand_chacha::ChaCha8Rng;

use crate::op::{KeyRotation, read_all_keys};
use crate::register::write_response_to_value;
use crate::{Invocation, Op, Script, Workload, WorkloadShape, over_http, unknown_operation};

/// The `siblings` workload, which checks that concurrent claims are all kept.
pub const SIBLINGS: Workload = Workload {
    name: "siblings",
    about: "claim aliases through all nodes at once; checks that every successful claim stays visible, possibly as a \
         sibling",
    needs: &[Offer::Links, Offer::Claim, Offer::Siblings],
    generate,
    setup: |_| Vec::new(),
    finale: read_all_keys,
    client: |net, deadline| over_http(net, deadline, invoke),
    checkers: |guarantee| vec![Box::new(guarantee.set_checker())],
    pure: |op| op.f == "read",
};

/// Aliases rotate quickly because claims on a taken alias are refused. However, each alias costs a final read on every
/// node, which counts a redirect and may wait for a slow disk.
const ALIAS_ROTATION: KeyRotation = KeyRotation { active_keys: 3, ops_per_key: 16 };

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

fn invoke<'a>(client: &'a mut Client, node: &'a Arc<str>, op: &'a Op) -> Invocation<'a> {
    async move {
        let mut client = LinkClient::new(client);
        match op.f.as_str() {
            "add" => Ok(write_response_to_value(client.claim(node, op.key(), op.arg(0)).await?, op)),
            "read" => Ok(Value::list(client.targets(node, op.key()).await?.into_iter().map(Value::text))),
            unknown_op => Err(unknown_operation(unknown_op)),
        }
    }
    .boxed_local()
}
