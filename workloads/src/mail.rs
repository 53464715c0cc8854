//! The `mail` workload sends messages between nodes and reads the mailboxes. Messages must arrive in order for each
//! sender and receiver.

use std::sync::Arc;

use netsplit_checker::Value;
use netsplit_checker::objects::mailbox::Mailbox;
use netsplit_runtime::clients::mailbox::{list_received, send};
use netsplit_runtime::net::http::Client;
use netsplit_runtime::system::Offer;
use rand::RngExt;
use rand::seq::IndexedRandom;
use rand_chacha::ChaCha8Rng;

use crate::op::generate_scripts;
use crate::{Op, OpResult, Script, Workload, WorkloadShape, http_client, unknown_operation};

/// The `mail` workload, which checks the order of messages between nodes.
pub const MAIL: Workload = Workload {
    name: "mail",
    about: "send messages between nodes and read the mailboxes; checks the order for each sender and receiver",
    needs: &[Offer::Mail],
    generate,
    setup: |_| Vec::new(),
    // Each node returns its own mailbox.
    finale: |_| vec![Op::named("read")],
    client: |net, deadline| http_client(net, deadline, invoke),
    checkers: |_| vec![Box::new(Mailbox)],
    pure: |op| op.f == "read",
};

/// Generates sends and reads. The key of a send is the receiving node.
fn generate(rng: &mut ChaCha8Rng, shape: &WorkloadShape) -> Vec<Script> {
    let mut send_count = 0;
    generate_scripts(rng, shape, |rng| {
        if rng.random_range(0..100) < 10 {
            return Op::named("read");
        }
        send_count += 1;
        let receiver = shape.nodes.choose(rng).expect("a cluster has a node");
        Op::on(receiver, "send", &[&format!("m{send_count}")])
    })
}

async fn invoke(client: &mut Client, node: &Arc<str>, op: &Op) -> OpResult {
    match op.f.as_str() {
        "send" => send(client, node, op.key(), op.arg(0)).await.map(|_| Value::Nil),
        "read" => {
            let messages = list_received(client, node).await?.into_iter();
            Ok(Value::list(messages.map(|message| Value::list([Value::text(message.from), Value::text(message.text)]))))
        }
        unknown_op => Err(unknown_operation(unknown_op)),
    }
}
