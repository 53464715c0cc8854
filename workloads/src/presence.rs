//! The `presence` workload makes members join and leave groups through their home nodes, and reads the member lists
//! from all nodes.

use std::collections::BTreeMap;
use std::sync::Arc;

use netsplit_checker::Value;
use netsplit_checker::objects::presence::Presence;
use netsplit_runtime::clients::groups::{join, leave, members};
use netsplit_runtime::net::http::Client;
use netsplit_runtime::system::Offer;
use rand::RngExt;
use rand_chacha::ChaCha8Rng;

use crate::op::{generate_scripts, read_all_keys};
use crate::{Op, OpResult, Script, Workload, WorkloadShape, http_client, unknown_operation};

/// The `presence` workload, which checks group membership.
pub const PRESENCE: Workload = Workload {
    name: "presence",
    about: "join, leave and list groups; checks that dead members are removed and live members remain",
    needs: &[Offer::Groups],
    generate,
    setup: |_| Vec::new(),
    finale: read_all_keys,
    client: |net, deadline| http_client(net, deadline, invoke),
    checkers: |guarantee| vec![Box::new(Presence { settled_from: guarantee.settled_from, deadly: FATAL_EVENTS })],
    pure: |op| op.f == "read",
};

/// The faults and exit events that kill a node's members along with the node.
pub const FATAL_EVENTS: &[&str] = &["crash", "power-loss", "amnesia", "replace", "exit", "dead"];

/// The number of groups.
const GROUP_COUNT: usize = 5;

/// A `leave` picks one of this many most recently joined members.
const RECENT_MEMBER_WINDOW: usize = 20;

fn generate(rng: &mut ChaCha8Rng, shape: &WorkloadShape) -> Vec<Script> {
    let mut current_members: Vec<(String, String)> = Vec::new();
    let mut join_count = 0;
    let mut scripts = generate_scripts(rng, shape, |rng| {
        let group = format!("g{}", rng.random_range(0..GROUP_COUNT));
        match rng.random_range(0..100) {
            0..40 => {
                join_count += 1;
                let member = format!("m{join_count}");
                current_members.push((group.clone(), member.clone()));
                Op::on(&group, "join", &[&member])
            }
            40..65 if !current_members.is_empty() => {
                let (group, member) = current_members.remove(
                    rng.random_range(current_members.len().saturating_sub(RECENT_MEMBER_WINDOW)..current_members.len()),
                );
                Op::on(&group, "leave", &[&member])
            }
            _ => Op::on(&group, "read", &[]),
        }
    });
    route_leaves_to_home_nodes(&mut scripts);
    scripts
}

/// Sends each member's `leave` to the node where the member joined.
fn route_leaves_to_home_nodes(scripts: &mut [Script]) {
    let joins = scripts.iter().flatten().filter(|planned_op| planned_op.op.f == "join");
    let home_nodes: BTreeMap<String, String> =
        joins.map(|planned_op| (planned_op.op.arg(0).to_owned(), planned_op.node.clone())).collect();
    for planned_op in scripts.iter_mut().flatten().filter(|planned_op| planned_op.op.f == "leave") {
        planned_op.node.clone_from(&home_nodes[planned_op.op.arg(0)]);
    }
}

async fn invoke(client: &mut Client, node: &Arc<str>, op: &Op) -> OpResult {
    match op.f.as_str() {
        "join" => join(client, node, op.key(), op.arg(0)).await.map(Value::Bool),
        "leave" => leave(client, node, op.key(), op.arg(0)).await.map(Value::Bool),
        "read" => Ok(Value::list(members(client, node, op.key()).await?.into_iter().map(Value::text))),
        unknown_op => Err(unknown_operation(unknown_op)),
    }
}
