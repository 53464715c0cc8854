//! Defines the workloads under their Maelstrom names. As in Maelstrom, each client sends all its requests to one node.
//! Written numbers are unique.

use std::time::Duration;

use clap::ValueEnum;
use netsplit_checker::Checker;
use netsplit_runtime::net::Net;
use netsplit_workloads::objects::registers_with_cas;
use netsplit_workloads::op::{generate_scripts, keys};
use netsplit_workloads::{Client, ConsistencyGuarantee, Op, Script, Workload, WorkloadShape};
use rand::Rng;
use rand::seq::IndexedRandom;
use rand_chacha::ChaCha8Rng;
use serde_json::json;

use super::options::WorkloadKind;
use super::{Maelstrom, kafka, transactions};
use crate::recording::error_kinds::ErrorKinds;

/// The base for written numbers. It is large enough that a written number can be recognized inside a message.
pub(super) const VALUE_BASE: i64 = 1000;

fn read_op() -> Op {
    Op::new("read", [] as [i64; 0])
}

/// Returns the workload kind with index `KIND`.
fn kind_from_index<const KIND: usize>() -> WorkloadKind {
    WorkloadKind::value_variants()[KIND]
}

/// Generates the client scripts with the default options.
fn default_scripts<const KIND: usize>(rng: &mut ChaCha8Rng, shape: &WorkloadShape) -> Vec<Script> {
    generate_client_scripts(&Maelstrom::new(kind_from_index::<KIND>()), rng, shape)
}

#[expect(clippy::needless_pass_by_value, reason = "a workload's client takes its network")]
fn default_client<const KIND: usize>(net: Net, request_timeout: Duration) -> Box<dyn Client> {
    super::client::new_client(&Maelstrom::new(kind_from_index::<KIND>()), &net, request_timeout)
}

fn default_checkers<const KIND: usize>(guarantee: ConsistencyGuarantee) -> Vec<Box<dyn Checker>> {
    super::checkers::build_checkers(&Maelstrom::new(kind_from_index::<KIND>()), guarantee, &ErrorKinds::new())
}

/// Defines a workload without setup operations or final reads.
const fn basic_workload<const KIND: usize>(name: &'static str, about: &'static str) -> Workload {
    Workload {
        name,
        about,
        needs: &[],
        generate: default_scripts::<KIND>,
        setup: |_| Vec::new(),
        finale: |_| Vec::new(),
        client: default_client::<KIND>,
        checkers: default_checkers::<KIND>,
        pure: |op| op.f == "read",
    }
}

const ECHO: Workload =
    basic_workload::<{ WorkloadKind::Echo as usize }>("echo", "each response must repeat the value in the request");

const UNIQUE_IDS: Workload = basic_workload::<{ WorkloadKind::UniqueIds as usize }>(
    "unique-ids",
    "generated IDs must be unique across all nodes",
);

const BROADCAST: Workload = Workload {
    finale: |_| vec![read_op()],
    ..basic_workload::<{ WorkloadKind::Broadcast as usize }>(
        "broadcast",
        "every broadcast message must eventually reach every node",
    )
};

const G_SET: Workload = Workload {
    finale: BROADCAST.finale,
    ..basic_workload::<{ WorkloadKind::GSet as usize }>(
        "g-set",
        "every element added to a set must eventually appear on every node",
    )
};

const G_COUNTER: Workload = Workload {
    finale: BROADCAST.finale,
    ..basic_workload::<{ WorkloadKind::GCounter as usize }>(
        "g-counter",
        "a grow-only counter; every node must eventually return the sum of all increments",
    )
};

const PN_COUNTER: Workload = Workload {
    finale: BROADCAST.finale,
    ..basic_workload::<{ WorkloadKind::PnCounter as usize }>(
        "pn-counter",
        "a counter with increments and decrements; every node must eventually return their sum",
    )
};

const LIN_KV: Workload = Workload {
    name: "lin-kv",
    about: "reads, writes and compare-and-set operations; each key must be linearizable",
    needs: &[],
    // A single read is enough to show that a node has recovered.
    finale: |scripts| keys(scripts).last().map(|key| Op::on(key, "read", &[])).into_iter().collect(),
    ..registers_with_cas(default_client::<{ WorkloadKind::LinKv as usize }>)
};

const LIST_APPEND: Workload = Workload {
    pure: transactions::is_read_only,
    ..basic_workload::<{ WorkloadKind::TxnListAppend as usize }>(
        "txn-list-append",
        "transactions that read lists and append to them, checked for isolation anomalies",
    )
};

const RW_REGISTER: Workload = Workload {
    pure: transactions::is_read_only,
    ..basic_workload::<{ WorkloadKind::TxnRwRegister as usize }>(
        "txn-rw-register",
        "transactions that read and write registers, checked for isolation anomalies",
    )
};

const KAFKA: Workload = Workload {
    finale: kafka::final_polls,
    pure: |op| op.f != "send",
    ..basic_workload::<{ WorkloadKind::Kafka as usize }>(
        "kafka",
        "clients append messages to logs and poll the logs; no message may be lost, duplicated or skipped",
    )
};

/// Returns the workload definition for `kind`.
pub(crate) fn for_kind(kind: WorkloadKind) -> &'static Workload {
    match kind {
        WorkloadKind::Echo => &ECHO,
        WorkloadKind::UniqueIds => &UNIQUE_IDS,
        WorkloadKind::Broadcast => &BROADCAST,
        WorkloadKind::GSet => &G_SET,
        WorkloadKind::GCounter => &G_COUNTER,
        WorkloadKind::PnCounter => &PN_COUNTER,
        WorkloadKind::LinKv => &LIN_KV,
        WorkloadKind::TxnListAppend => &LIST_APPEND,
        WorkloadKind::TxnRwRegister => &RW_REGISTER,
        WorkloadKind::Kafka => &KAFKA,
    }
}

/// Generates the script of each client. As in Maelstrom, client `i` always uses node `i` modulo the number of nodes.
pub(crate) fn generate_client_scripts(options: &Maelstrom, rng: &mut ChaCha8Rng, shape: &WorkloadShape) -> Vec<Script> {
    let mut last_value = VALUE_BASE;
    let mut next_value = move || {
        last_value += 1;
        last_value
    };
    let mut scripts = match options.workload {
        WorkloadKind::Echo => {
            generate_scripts(rng, shape, |_| Op::new("echo", [format!("Please echo {}", next_value())]))
        }
        WorkloadKind::UniqueIds => generate_scripts(rng, shape, |_| Op::new("generate", [] as [i64; 0])),
        WorkloadKind::Broadcast => {
            generate_scripts(
                rng,
                shape,
                |rng| if rng.random() { Op::new("broadcast", [next_value()]) } else { read_op() },
            )
        }
        WorkloadKind::GSet => {
            generate_scripts(rng, shape, |rng| if rng.random() { Op::new("add", [next_value()]) } else { read_op() })
        }
        WorkloadKind::GCounter => counter_scripts(rng, shape, &[1, 2, 3, 4]),
        WorkloadKind::PnCounter => counter_scripts(rng, shape, &[-4, -3, -2, -1, 1, 2, 3, 4]),
        WorkloadKind::LinKv => (LIN_KV.generate)(rng, shape),
        WorkloadKind::TxnListAppend => transactions::generate_txn_scripts(options, rng, shape, "append"),
        WorkloadKind::TxnRwRegister => transactions::generate_txn_scripts(options, rng, shape, "w"),
        WorkloadKind::Kafka => kafka::generate_kafka_scripts(options, rng, shape),
    };
    for (client_index, script) in scripts.iter_mut().enumerate() {
        let node = &shape.nodes[client_index % shape.nodes.len()];
        for planned_op in script {
            planned_op.node.clone_from(node);
            if options.workload == WorkloadKind::LinKv {
                planned_op
                    .op
                    .args
                    .iter_mut()
                    .for_each(|number| *number = json!(number.as_i64().unwrap_or_default() + VALUE_BASE));
            }
        }
    }
    scripts
}

fn counter_scripts(rng: &mut ChaCha8Rng, shape: &WorkloadShape, deltas: &[i64]) -> Vec<Script> {
    generate_scripts(
        rng,
        shape,
        |rng| if rng.random() { Op::new("add", deltas.choose(rng).copied()) } else { read_op() },
    )
}
