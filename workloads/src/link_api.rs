//! The `link-api` workload sends every request that a shortener offers for a link, to present, absent and deleted links.
//!
//! The main phase mixes the requests at random. The [quiet phase](crate::quiet) tries each request in each state.

use std::sync::Arc;

use netsplit_checker::models::link::LinkSpec;
use netsplit_checker::specification::UNSUPPORTED;
use netsplit_checker::{Linearizable, Value};
use netsplit_runtime::clients::shortener::{LinkClient, OVERLAPPING_DELETES, UPSERTS, short_code};
use netsplit_runtime::net::http::Client;
use netsplit_runtime::system::Offer;
use rand::RngExt;
use rand_chacha::ChaCha8Rng;

use crate::load::KeyDistribution;
use crate::op::{keys, read_all_keys};
use crate::ping::u64_to_value;
use crate::register::write_response_to_value;
use crate::retarget::{WITHOUT_CACHE, WITHOUT_CLICK, initial_url};
use crate::{Op, OpResult, Script, Workload, WorkloadShape, http_client, quiet, register};

/// The `link-api` workload.
pub const LINK_API: Workload = Workload {
    name: "link-api",
    about: "send every request that the shortener offers to present, absent and deleted links; checks each response",
    needs: &[Offer::Links],
    generate,
    setup: |_| Vec::new(),
    finale: read_all_keys,
    client: |net, deadline| http_client(net, deadline, invoke),
    checkers: |guarantee| guarantee.register_checkers(Linearizable::new(LinkSpec)),
    pure: |op| op.f == "read" || quiet::is_read_only(op),
};

/// The requests that only the example systems must handle, because no other [`Offer`] promises them.
pub const EXAMPLE_API: Offer = Offer::Other("every precondition");

/// Each link gets few requests, so that many of them find it absent.
const ROTATION: KeyDistribution = KeyDistribution::rotating(3, 15);

/// The numbers of two initial URLs that have the same short code.
const COLLIDING_LINKS: [usize; 2] = [54_605, 69_454];

/// The number of links from the main phase that also get a quiet write.
const USED_LINKS: usize = 12;

fn generate(rng: &mut ChaCha8Rng, shape: &WorkloadShape) -> Vec<Script> {
    ROTATION.generate(rng, shape, |rng, key_index, op_count| {
        let url = format!("https://example.com/link/{key_index}");

        let code = short_code(&url);
        let new_url = format!("{url}/{op_count}");
        match rng.random_range(0..100) {
            0..20 => Op::on(&code, "read", &[]),
            20..45 => Op::on(&code, "read", &[WITHOUT_CLICK]),
            45..60 => Op::on(&code, "create", &[&url]),
            60..68 => Op::on(&code, "claim", &[&new_url]),
            68..85 => Op::on(&code, "write", &[&new_url]),
            85..92 => Op::on(&code, "cas", &[&url, &new_url]),
            _ => Op::on(&code, "delete", &[]),
        }
    })
}

/// Returns whether a system handles a request as the specification describes it.
fn is_offered(op: &Op, offers: &[Offer]) -> bool {
    let has_with_example_api = |offer| offers.contains(&EXAMPLE_API) && offers.contains(&offer);
    match op.request() {
        "claim" => offers.contains(&Offer::Claim),
        "write" => offers.contains(&Offer::Retarget) && !offers.contains(&UPSERTS),
        "cas" => offers.contains(&Offer::CompareAndSet),
        "delete" => offers.contains(&Offer::Delete),
        "delete-if" => has_with_example_api(Offer::Delete) && !offers.contains(&OVERLAPPING_DELETES),
        "write-unless" => has_with_example_api(Offer::CompareAndSet),
        "fenced-cas" => has_with_example_api(Offer::Locks),
        "txn-write" => has_with_example_api(Offer::Transactions),
        "clicks" => offers.contains(&Offer::Count),
        _ => true,
    }
}

/// Replaces the concurrent requests that a system does not offer with reads.
pub fn restrict(scripts: &mut [Script], offers: &[Offer]) {
    let is_allowed = |op: &Op| is_offered(op, offers) && !(op.f == "delete" && offers.contains(&OVERLAPPING_DELETES));
    for planned in scripts.iter_mut().flatten().filter(|planned| !is_allowed(&planned.op)) {
        planned.op = Op::on(planned.op.key(), "read", &[]);
    }
}

/// Returns the quiet requests of each link.
pub fn quiet_sequences(offers: &[Offer], scripts: &[Script]) -> Vec<Vec<Op>> {
    const STATES: [&[&str]; 6] =
        [&[], &["create"], &["claim"], &["create", "write"], &["create", "delete"], &["claim", "delete"]];
    // New links come last in their round, because they can get the database ID of a deleted link.
    const WRITES: [&str; 12] = [
        "write",
        "cas",
        "cas any",
        "delete",
        "claim again",
        "claim",
        "create",
        "delete-if",
        "write-unless",
        "write-unless any",
        "fenced-cas",
        "txn-write",
    ];

    let mut sequences = Vec::new();
    for last_write in WRITES {
        for state in STATES {
            let url = format!("https://example.com/quiet/{}", sequences.len());
            let code = short_code(&url);
            let mut writes: Vec<Op> = state.iter().map(|name| write(name, &code, &url, "1")).collect();
            writes.push(write(last_write, &code, &url, "2"));
            sequences.push(writes);
        }
    }
    sequences.push(COLLIDING_LINKS.map(initial_url).map(|url| Op::on(&short_code(&url), "create", &[&url])).to_vec());

    // Every condition matches, so only the tokens decide.
    let url = "https://example.com/quiet/fenced";
    let fenced_cas = |token| Op::on(&short_code(url), "fenced-cas", &[url, url, token]);
    let mut fenced_writes = vec![write("create", &short_code(url), url, "1")];
    fenced_writes.extend(["9", "8", "10"].map(fenced_cas));
    sequences.push(fenced_writes);

    // These links have been through the faults, and may have conflicting versions.
    let used_codes = keys(scripts);
    for (code, name) in used_codes.iter().zip(["write", "delete", "claim"].iter().cycle()).take(USED_LINKS) {
        sequences.push(vec![write(name, code, "https://example.com/quiet", "used")]);
    }

    for op in sequences.iter_mut().flatten().filter(|op| op.f == "write" && offers.contains(&UPSERTS)) {
        "put".clone_into(&mut op.f);
    }
    sequences.retain(|writes| writes.iter().all(|op| is_offered(op, offers)));
    sequences.into_iter().map(|writes| with_reads(writes, offers)).collect()
}

/// Returns a write to the link that `url` creates. The `step` makes its target unique.
fn write(name: &str, code: &str, url: &str, step: &str) -> Op {
    let new_url = format!("{url}/{step}");
    match name {
        "create" | "delete-if" => Op::on(code, name, &[url]),
        "claim again" => Op::on(code, "claim", &[&format!("{url}/1")]),
        "cas" | "write-unless" => Op::on(code, name, &[url, &new_url]),
        "fenced-cas" => Op::on(code, name, &[url, &new_url, "5"]),
        "write-unless any" => Op::on(code, "write-unless", &["*", &new_url]),
        "cas any" => Op::on(code, "cas", &["*", &new_url]),
        "delete" => Op::on(code, name, &[]),
        _ => Op::on(code, name, &[&new_url]),
    }
}

/// Adds a read before each write, which can fill a cache, and every kind of read after the last write.
fn with_reads(writes: Vec<Op>, offers: &[Offer]) -> Vec<Op> {
    let code = writes[0].key().to_owned();
    let read = |name| Op::on(&code, name, &[]);

    let mut ops: Vec<Op> = writes.into_iter().flat_map(|write| [read("read"), write]).collect();
    ops.extend([read("head"), read("read"), Op::on(&code, "read", &[WITHOUT_CACHE]), read("clicks")]);
    ops.retain(|op| is_offered(op, offers));
    ops
}

async fn invoke(http: &mut Client, node: &Arc<str>, op: &Op) -> OpResult {
    let to_value = |target: Option<String>| target.map_or(Value::Nil, Value::text);
    let mut client = LinkClient::new(http);
    match (op.request(), op.arg(0)) {
        ("create", url) => Ok(write_response_to_value(client.create_checked(node, None, url).await?, op)),
        ("claim", url) => Ok(write_response_to_value(client.create_checked(node, Some(op.key()), url).await?, op)),
        ("cas", expected) => {
            // The other workloads send a single URL. No link has the first URL of this list.
            let list = format!(r#""https://example.com/a,b", "{expected}""#);
            let condition = if expected == "*" { expected.to_owned() } else { list };
            Ok(write_response_to_value(client.retarget_if_match(node, op.key(), condition, op.arg(1)).await?, op))
        }
        ("delete-if" | "write-unless" | "fenced-cas", tag) => {
            let tag = if tag == "*" { tag.to_owned() } else { format!("\"{tag}\"") };
            let (headers, url) = match op.request() {
                "delete-if" => (vec![("if-match", tag)], None),
                "write-unless" => (vec![("if-none-match", tag)], Some(op.arg(1))),
                _ => (vec![("if-match", tag), ("fencing-token", op.arg(2).to_owned())], Some(op.arg(1))),
            };
            Ok(write_response_to_value(client.write_with(node, op.key(), headers, url).await?, op))
        }
        ("txn-write", url) => {
            client.transact(node, serde_json::json!([["w", op.key(), url]]).to_string()).await?;
            Ok(op.value())
        }
        ("clicks", _) => u64_to_value(client.redirect_count(node, op.key()).await?),
        ("head", _) => Ok(client.try_look(node, op.key()).await?.map_or(UNSUPPORTED.into(), to_value)),
        ("read", WITHOUT_CACHE) => client.follow_fresh(node, op.key()).await.map(to_value),
        ("read", WITHOUT_CLICK) => match client.try_look(node, op.key()).await? {
            Ok(target) => Ok(to_value(target)),
            Err(_unsupported) => client.follow(node, op.key()).await.map(to_value),
        },
        _ => register::invoke(http, node, op).await,
    }
}
