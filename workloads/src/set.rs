//! The `set` workload creates links and looks for each link on every node at the end, to detect lost acknowledged
//! writes.

use std::sync::Arc;

use futures::future::try_join_all;
use netsplit_checker::Value;
use netsplit_runtime::clients::shortener::{LinkClient, short_code};
use netsplit_runtime::net::call::CallError;
use netsplit_runtime::net::http::Client;
use netsplit_runtime::system::Offer;
use rand_chacha::ChaCha8Rng;

use crate::op::{generate_scripts, links_with_distinct_codes};
use crate::retarget::initial_url;
use crate::{Op, OpResult, Script, Workload, WorkloadShape, http_client, require_success, unknown_operation};

/// The `set` workload, which checks for lost writes.
pub const SET: Workload = Workload {
    name: "set",
    about: "create links and look for each one on every node at the end; checks for lost writes",
    needs: &[Offer::Links],
    generate,
    setup: |_| Vec::new(),
    finale: final_reads,
    client: |net, deadline| http_client(net, deadline, invoke),
    checkers: |guarantee| vec![Box::new(guarantee.set_checker())],
    pure: |op| op.f == "read",
};

fn generate(rng: &mut ChaCha8Rng, shape: &WorkloadShape) -> Vec<Script> {
    let mut urls = links_with_distinct_codes((1..).map(initial_url), Vec::new()).map(|(_, url)| url);
    generate_scripts(rng, shape, |_| Op::new("add", urls.next()))
}

/// Returns a single read of all the links that the scripts try to create.
fn final_reads(scripts: &[Script]) -> Vec<Op> {
    let mut urls: Vec<&str> = scripts.iter().flatten().map(|planned_op| planned_op.op.arg(0)).collect();
    urls.sort_unstable();
    vec![Op::new("read", urls)]
}

/// The maximum number of links that one read follows concurrently.
pub const MAX_CONCURRENT_LOOKUPS: usize = 32;

/// Follows the link for each of `urls`, and returns the targets of the links that exist.
async fn find_existing_links(mut client: Client, node: &Arc<str>, urls: &[&str]) -> Result<Vec<Value>, CallError> {
    let mut client = LinkClient::new(&mut client);
    let mut targets = Vec::new();
    for url in urls {
        targets.extend(client.follow(node, &short_code(url)).await?.as_deref().map(Value::from));
    }
    Ok(targets)
}

async fn invoke(client: &mut Client, node: &Arc<str>, op: &Op) -> OpResult {
    match op.f.as_str() {
        // A refusal means that the code belongs to another URL, so this link was never in the set.
        "add" => require_success(&LinkClient::new(client).create(node, op.arg(0)).await?, op),
        "read" => {
            let urls = op.string_args();
            let chunk_size = urls.len().div_ceil(MAX_CONCURRENT_LOOKUPS).max(1);
            let lookups =
                urls.chunks(chunk_size).map(|urls| find_existing_links(client.clone_without_connections(), node, urls));
            Ok(Value::list(try_join_all(lookups).await?.concat()))
        }
        unknown_op => Err(unknown_operation(unknown_op)),
    }
}
