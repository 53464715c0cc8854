//! The `set-rmw` workload stores a set in a single link. To add an element, a client reads the link, appends the
//! element and writes the link back unconditionally.
//!
//! Even a linearizable register cannot prevent lost updates here, because two clients that read the same value
//! overwrite each other. The workload checks the application on top of the store. A failure does not mean that the
//! store has violated its register guarantees.
//!
//! Source: Kingsbury 2013, "Call me maybe: Riak" (last write wins).

use std::sync::Arc;

use netsplit_checker::Value;
use netsplit_checker::objects::set_full;
use netsplit_runtime::clients::shortener::{LinkClient, short_code};
use netsplit_runtime::net::call::CallError;
use netsplit_runtime::net::http::Client;
use netsplit_runtime::system::Offer;
use rand::RngExt;
use rand_chacha::ChaCha8Rng;

use crate::op::{create_link_ops, generate_scripts, read_all_keys};
use crate::{Op, OpResult, Script, Workload, WorkloadShape, http_client, require_success, unknown_operation};

/// The `set-rmw` workload, which demonstrates lost updates in read-modify-write cycles.
pub const SET_RMW: Workload = Workload {
    name: "set-rmw",
    about: "keep a set in one link using read-modify-write; demonstrates lost updates without a lock",
    needs: &[Offer::Links, Offer::Retarget],
    generate,
    setup,
    finale: read_all_keys,
    client: |net, deadline| http_client(net, deadline, invoke),
    checkers: |guarantee| {
        vec![Box::new(set_full::SetFull { linearizable: false, settled_from: Some(guarantee.settled_from) })]
    },
    pure: |op| op.f == "read",
};

/// The maximum number of elements that fit in a URL, at five characters each.
const ELEMENTS_PER_SET: u128 = 350;

/// Generates the `add` operations. Every set is in use for the whole run, so every fault can affect every set.
fn generate(rng: &mut ChaCha8Rng, shape: &WorkloadShape) -> Vec<Script> {
    let element_count = shape.length.as_millis() * u128::from(shape.rate) / 1000;
    let set_count = element_count / ELEMENTS_PER_SET + 1;
    let mut op_count = 0;
    generate_scripts(rng, shape, |rng| {
        op_count += 1;
        Op::on(&short_code(&empty_set_url(rng.random_range(0..set_count))), "add", &[&op_count.to_string()])
    })
}

/// Returns the URL of an empty set. The link's code is the hash of this URL.
fn empty_set_url(set_index: u128) -> String {
    format!("https://example.com/set/{set_index}?")
}

/// Returns the operations that create every set used in the scripts.
fn setup(scripts: &[Script]) -> Vec<Op> {
    create_link_ops(scripts, |set_index| empty_set_url(set_index as u128))
}

async fn invoke(client: &mut Client, node: &Arc<str>, op: &Op) -> OpResult {
    let mut client = LinkClient::new(client);
    match op.f.as_str() {
        "create" => client.create(node, op.arg(0)).await.map(|_| op.value()),
        "read" => Ok(Value::list(parse_elements(&read_set_url(&mut client, node, op).await?).map(Value::from))),
        "add" => {
            // If the read fails, nothing was written, regardless of the outcome of the read.
            let current_url =
                read_set_url(&mut client, node, op).await.map_err(|error| CallError::NotSent(error.describe()))?;
            let separator = if current_url.ends_with('?') { "" } else { "," };
            require_success(
                &client.retarget(node, op.key(), &format!("{current_url}{separator}{}", op.arg(0))).await?,
                op,
            )
        }
        unknown_op => Err(unknown_operation(unknown_op)),
    }
}

/// Reads the URL that currently holds the set.
async fn read_set_url(client: &mut LinkClient<'_>, node: &Arc<str>, op: &Op) -> Result<String, CallError> {
    let target = client.follow(node, op.key()).await?;
    target.ok_or_else(|| CallError::Refused(format!("the set {} does not exist", op.key())))
}

/// Returns the elements of the set that is encoded in a URL.
fn parse_elements(url: &str) -> impl Iterator<Item = &str> {
    url.split_once('?').map_or("", |(_, elements)| elements).split(',').filter(|element| !element.is_empty())
}

#[cfg(test)]
mod tests {
    use super::parse_elements;

    #[test]
    fn parses_set_elements_from_a_url() {
        assert_eq!(parse_elements("https://example.com/set/0?").count(), 0);
        assert_eq!(parse_elements("https://example.com/set/0?7,12").collect::<Vec<_>>(), ["7", "12"]);
    }
}
