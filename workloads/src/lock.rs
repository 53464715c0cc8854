//! The `lock` workload acquires a lock, writes to the guarded link with the lock's fencing token, and releases the
//! lock.
//!
//! Some clients write again after the release, like a paused holder that does not know its lock has expired. The
//! guarded link must reject an older token once it has seen a newer token. Source: Kleppmann 2016, "How to do
//! distributed locking".
//!
//! The locks have no leases, so a lock held by a dead process stays held. Each lock is therefore used only for a
//! limited time.

use std::sync::Arc;

use netsplit_checker::models::fenced_mutex::FencedMutexSpec;
use netsplit_checker::objects::fencing::Fencing;
use netsplit_checker::{Linearizable, Value};
use netsplit_runtime::clients::shortener::{FencedWriteResult, LinkClient, LockResult, WriteResult, short_code};
use netsplit_runtime::net::call::CallError;
use netsplit_runtime::net::http::Client;
use netsplit_runtime::system::Offer;
use rand::RngExt;
use rand_chacha::ChaCha8Rng;

use crate::op::{generate_scripts, generate_scripts_with_bursts, keys, read_all_keys};
use crate::ping::u64_to_value;
use crate::register::write_response_to_value;
use crate::{Op, OpResult, Script, Workload, WorkloadShape, http_client, require_success, unknown_operation};

/// The `lock` workload, which checks mutual exclusion and fencing.
pub const LOCK: Workload = Workload {
    name: "lock",
    about: "acquire a lock, write with its fencing token and release it; checks mutual exclusion and that stale \
         writes are refused",
    needs: &[Offer::Links, Offer::Locks],
    generate,
    setup,
    finale: read_all_keys,
    client: |net, deadline| http_client(net, deadline, invoke),
    checkers: |_| vec![Box::new(Linearizable::new(FencedMutexSpec)), Box::new(Fencing)],
    pure: |op| op.f == "read",
};

/// A variant of [`LOCK`] that also deletes, recreates and updates the guarded link. The link must still reject older
/// tokens.
pub const LOCK_DELETE: Workload = Workload {
    name: "lock-delete",
    about: "like `lock`, but the guarded links are also deleted, recreated and updated without a token",
    needs: &[Offer::Links, Offer::Locks, Offer::Retarget, Offer::Delete],
    generate: generate_with_deletes,
    ..LOCK
};

/// The sequence of operations that a client performs with one lock.
const LOCK_SEQUENCE: &[&str] = &["acquire", "write", "write", "release", "write"];
const MIXED_LOCK_SEQUENCES: [&[&str]; 4] = [
    LOCK_SEQUENCE,
    // A short sequence lets one client acquire and release the lock while another client's request is still pending.
    &["acquire", "release"],
    &["acquire", "write", "delete", "create", "release", "write"],
    &["acquire", "write", "retarget", "write", "release", "write"],
];

/// The number of locks in use at a time.
const ACTIVE_LOCKS: u64 = 3;
/// How long each set of locks stays in use.
const LOCK_LIFETIME_MS: u64 = 4000;

fn generate(rng: &mut ChaCha8Rng, shape: &WorkloadShape) -> Vec<Script> {
    let scripts = generate_scripts(rng, shape, |_| Op::on("", "", &[]));
    assign_lock_sequences(rng, scripts, |_| LOCK_SEQUENCE)
}

fn generate_with_deletes(rng: &mut ChaCha8Rng, shape: &WorkloadShape) -> Vec<Script> {
    let scripts = generate_scripts_with_bursts(rng, shape, |_| Op::on("", "", &[]));
    assign_lock_sequences(rng, scripts, |rng| MIXED_LOCK_SEQUENCES[rng.random_range(0..MIXED_LOCK_SEQUENCES.len())])
}

/// Fills each client's script with consecutive operation sequences, each of which uses one lock.
fn assign_lock_sequences(
    rng: &mut ChaCha8Rng,
    mut scripts: Vec<Script>,
    next_sequence: fn(&mut ChaCha8Rng) -> &'static [&'static str],
) -> Vec<Script> {
    let mut write_count = 0;
    for script in &mut scripts {
        let (mut lock_name, mut sequence) = (String::new(), [].iter());
        for planned_op in script {
            let op_name = sequence.next().unwrap_or_else(|| {
                sequence = next_sequence(rng).iter();
                sequence.next().expect("the sequence is not empty")
            });
            if *op_name == "acquire" {
                let round = planned_op.at_ms / LOCK_LIFETIME_MS;
                lock_name = format!("l{}", round * ACTIVE_LOCKS + rng.random_range(0..ACTIVE_LOCKS));
            }
            planned_op.op = match *op_name {
                "write" | "retarget" => {
                    write_count += 1;
                    Op::on(&lock_name, op_name, &[&format!("https://example.com/{lock_name}/{write_count}")])
                }
                "create" => Op::on(&lock_name, op_name, &[&initial_url(&lock_name)]),
                _ => Op::on(&lock_name, op_name, &[]),
            };
        }
    }
    scripts
}

/// Returns the initial URL of the link that a lock guards.
fn initial_url(lock_name: &str) -> String {
    format!("https://example.com/{lock_name}")
}

fn guarded_link_code(lock_name: &str) -> String {
    short_code(&initial_url(lock_name))
}

/// Returns the operations that create the guarded links.
fn setup(scripts: &[Script]) -> Vec<Op> {
    keys(scripts).iter().map(|lock_name| Op::on(lock_name, "create", &[&initial_url(lock_name)])).collect()
}

/// Performs an operation. If its outcome is unknown, the logical process ends, so its tokens are discarded.
async fn invoke(client: &mut Client, node: &Arc<str>, op: &Op) -> OpResult {
    let result = send_request(client, node, op).await;
    if matches!(result, Err(CallError::Lost(_))) && !(LOCK.pure)(op) {
        client.notes.clear();
    }
    result
}

async fn send_request(client: &mut Client, node: &Arc<str>, op: &Op) -> OpResult {
    let saved_token = client.notes.get(op.key()).copied();
    let saved_token = saved_token.ok_or_else(|| CallError::NotSent("this process never held the lock".into()));
    let mut link_client = LinkClient::new(client);
    match op.f.as_str() {
        "acquire" => match link_client.lock(node, op.key()).await? {
            LockResult::Granted(token) => {
                client.notes.insert(op.key().to_owned(), token);
                u64_to_value(token)
            }
            LockResult::Held => Ok(Value::refused(Value::Nil)),
        },
        "release" => match link_client.unlock(node, op.key(), saved_token?).await? {
            WriteResult::Done => Ok(Value::Nil),
            refusal => Ok(write_response_to_value(refusal, op)),
        },
        "write" => {
            match link_client.retarget_fenced(node, &guarded_link_code(op.key()), saved_token?, op.arg(0)).await? {
                FencedWriteResult::Done => Ok(op.value()),
                FencedWriteResult::Stale(newest_token) => Ok(Value::refused(u64_to_value(newest_token)?)),
                FencedWriteResult::Absent => Err(CallError::Refused("the link does not exist".into())),
            }
        }
        "read" => {
            Ok(link_client.follow(node, &guarded_link_code(op.key())).await?.as_deref().map_or(Value::Nil, Value::from))
        }
        "create" => require_success(&link_client.create(node, op.arg(0)).await?, op),
        "delete" => require_success(&link_client.delete(node, &guarded_link_code(op.key())).await?, op),
        "retarget" => require_success(&link_client.retarget(node, &guarded_link_code(op.key()), op.arg(0)).await?, op),
        unknown_op => Err(unknown_operation(unknown_op)),
    }
}
