//! `retarget`: every link is a register that is read and re-targeted blindly. The links exist from the beginning, so that
//! a system without consensus can serve it: nobody claims, compares or deletes anything. A link that is created again is
//! acknowledged while it has its first target, and else refused with the one that it has.

use std::sync::Arc;

use futures::FutureExt;
use netsplit_checker::{Value, models};
use netsplit_runtime::clients::shortener::LinkClient;
use netsplit_runtime::clients::shortener::code;
use netsplit_runtime::net::call::CallError;
use netsplit_runtime::net::http::Client;
use netsplit_runtime::system::Offer;
use rand::Rng;
use rand_chacha::ChaCha8Rng;

use crate::op::{DEFAULT_ROTATION, create_link_ops, generate_scripts, read_all_keys};
use crate::register::write_response_to_value;
use crate::{Invocation, Op, Script, Shape, Workload, over_http};

/// The workload.
pub const RETARGET: Workload = Workload {
    name: "retarget",
    about: "read and unconditionally update links that exist from the start",
    needs: &[Offer::Links, Offer::Retarget],
    generate,
    setup,
    finale: read_all_keys,
    client: |net, deadline| over_http(net, deadline, invoke),
    checkers: |promise| promise.register_checkers(models::register::cas_register()),
    pure: |op| op.f == "read",
};

/// Several reads come between two writes of a link: an order that they disagree on shows only then.
const READS_PERCENT: u32 = 72;

/// How many create the link again.
const CREATES_PERCENT: u32 = 4;

fn generate(rng: &mut ChaCha8Rng, shape: &Shape) -> Vec<Script> {
    let mut op_count = 0;
    generate_scripts(rng, shape, |rng| {
        let link_index = DEFAULT_ROTATION.next_key(rng, op_count);
        op_count += 1;
        let key = code(&initial_url(link_index));
        let percentile = rng.random_range(0..100);
        if percentile < READS_PERCENT {
            Op::on(&key, "read", &[])
        } else if percentile < READS_PERCENT + CREATES_PERCENT {
            Op::on(&key, "create", &[&initial_url(link_index)])
        } else {
            Op::on(&key, "write", &[&format!("https://example.com/{link_index}/{op_count}")])
        }
    })
}

/// The url that a link is created with: the link's code is its hash.
pub(crate) fn initial_url(link_index: usize) -> String {
    format!("https://example.com/{link_index}")
}

/// Creates every link that the scripts ask for.
pub(crate) fn setup(scripts: &[Script]) -> Vec<Op> {
    create_link_ops(scripts, initial_url)
}

fn invoke<'a>(client: &'a mut Client, node: &'a Arc<str>, op: &'a Op) -> Invocation<'a> {
    async move {
        let mut client = LinkClient::new(client);
        match op.f.as_str() {
            "read" => Ok(client.follow(node, op.key()).await?.as_deref().map_or(Value::Nil, Value::from)),
            "write" => Ok(write_response_to_value(client.retarget(node, op.key(), op.arg(0)).await?, op)),
            "create" => Ok(write_response_to_value(client.create(node, op.arg(0)).await?, op)),
            other => Err(CallError::NotSent(format!("no operation `{other}` in this workload"))),
        }
    }
    .boxed_local()
}
