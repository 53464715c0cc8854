//! Defines the workloads under their Maelstrom names. As in Maelstrom, each client sends all its requests to one node.
//! Written numbers are unique.

use clap::ValueEnum;
use netsplit_workloads::objects::registers_with_cas;
use netsplit_workloads::op::{generate_scripts, keys};
use netsplit_workloads::{Op, Script, Workload, WorkloadShape};
use rand::RngExt;
use rand::seq::IndexedRandom;
use rand_chacha::ChaCha8Rng;
use serde_json::json;

use super::checkers::build_checkers;
use super::client::new_client;
use super::options::WorkloadKind::{
    self, Broadcast, Echo, GCounter, GSet, Kafka, LinKv, PnCounter, TxnListAppend, TxnRwRegister, UniqueIds,
};
use super::{Maelstrom, kafka, transactions};
use crate::placeholder_client::PLACEHOLDER_WORKLOAD;
use crate::recording::error_kinds::ErrorKinds;

/// The base for written numbers. It is large enough that a written number can be recognized inside a message.
pub(super) const VALUE_BASE: i64 = 1000;

fn read_op() -> Op {
    Op::new("read", [] as [i64; 0])
}

fn echo_op(number: i64) -> Op {
    Op::new("echo", [format!("Please echo {number}")])
}

fn generate_op() -> Op {
    Op::new("generate", [] as [i64; 0])
}

/// Returns the default options for the workload kind with index `KIND`.
fn default_options<const KIND: usize>() -> Maelstrom {
    Maelstrom::new(WorkloadKind::value_variants()[KIND])
}

/// Defines a workload without setup operations or final reads.
const fn basic_workload<const KIND: usize>(name: &'static str, about: &'static str) -> Workload {
    Workload {
        name,
        about,
        generate: |rng, shape| generate_client_scripts(&default_options::<KIND>(), rng, shape),
        client: |net, timeout| new_client(&default_options::<KIND>(), &net, timeout, &[]),
        checkers: |guarantee| build_checkers(&default_options::<KIND>(), guarantee, &ErrorKinds::new()),
        pure: |op| op.f == "read",
        ..PLACEHOLDER_WORKLOAD
    }
}

/// Defines a workload that ends with a final read.
const fn convergent_workload<const KIND: usize>(name: &'static str, about: &'static str) -> Workload {
    Workload { finale: |_| vec![read_op()], ..basic_workload::<KIND>(name, about) }
}

const ECHO: Workload = Workload {
    finale: |_| vec![echo_op(VALUE_BASE)],
    ..basic_workload::<{ Echo as usize }>("echo", "each response must repeat the value in the request")
};

const UNIQUE_IDS: Workload = Workload {
    finale: |_| vec![generate_op()],
    ..basic_workload::<{ UniqueIds as usize }>("unique-ids", "generated IDs must be unique across all nodes")
};

const BROADCAST: Workload = convergent_workload::<{ Broadcast as usize }>(
    "broadcast",
    "every broadcast message must eventually reach every node",
);

const G_SET: Workload = convergent_workload::<{ GSet as usize }>(
    "g-set",
    "every element added to a set must eventually appear on every node",
);

const G_COUNTER: Workload = convergent_workload::<{ GCounter as usize }>(
    "g-counter",
    "a grow-only counter; every node must eventually return the sum of all increments",
);

const PN_COUNTER: Workload = convergent_workload::<{ PnCounter as usize }>(
    "pn-counter",
    "a counter with increments and decrements; every node must eventually return their sum",
);

const LIN_KV: Workload = Workload {
    name: "lin-kv",
    about: "reads, writes and compare-and-set operations; each key must be linearizable",
    needs: &[],
    // A single read is enough to show that a node has recovered.
    finale: |scripts| keys(scripts).last().map(|key| Op::on(key, "read", &[])).into_iter().collect(),
    ..registers_with_cas(|net, timeout| new_client(&Maelstrom::new(LinKv), &net, timeout, &[]))
};

const LIST_APPEND: Workload = Workload {
    finale: transactions::final_reads,
    pure: transactions::is_read_only,
    ..basic_workload::<{ TxnListAppend as usize }>(
        "txn-list-append",
        "transactions that read lists and append to them, checked for isolation anomalies",
    )
};

const RW_REGISTER: Workload = Workload {
    finale: transactions::final_reads,
    pure: transactions::is_read_only,
    ..basic_workload::<{ TxnRwRegister as usize }>(
        "txn-rw-register",
        "transactions that read and write registers, checked for isolation anomalies",
    )
};

const KAFKA: Workload = Workload {
    finale: kafka::final_polls,
    pure: |op| op.f != "send",
    ..basic_workload::<{ Kafka as usize }>(
        "kafka",
        "clients append messages to logs and poll the logs; no message may be lost, duplicated or skipped",
    )
};

/// Returns the workload definition for `kind`.
pub(crate) fn for_kind(kind: WorkloadKind) -> &'static Workload {
    match kind {
        Echo => &ECHO,
        UniqueIds => &UNIQUE_IDS,
        Broadcast => &BROADCAST,
        GSet => &G_SET,
        GCounter => &G_COUNTER,
        PnCounter => &PN_COUNTER,
        LinKv => &LIN_KV,
        TxnListAppend => &LIST_APPEND,
        TxnRwRegister => &RW_REGISTER,
        Kafka => &KAFKA,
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
        Echo => generate_scripts(rng, shape, |_| echo_op(next_value())),
        UniqueIds => generate_scripts(rng, shape, |_| generate_op()),
        Broadcast => mix_with_reads(rng, shape, |_| Op::new("broadcast", [next_value()])),
        GSet => mix_with_reads(rng, shape, |_| Op::new("add", [next_value()])),
        GCounter => mix_with_reads(rng, shape, |rng| Op::new("add", [1, 2, 3, 4].choose(rng).copied())),
        PnCounter => {
            mix_with_reads(rng, shape, |rng| Op::new("add", [-4, -3, -2, -1, 1, 2, 3, 4].choose(rng).copied()))
        }
        LinKv => (LIN_KV.generate)(rng, shape),
        TxnListAppend => transactions::generate_txn_scripts(options, rng, shape, "append"),
        TxnRwRegister => transactions::generate_txn_scripts(options, rng, shape, "w"),
        Kafka => kafka::generate_kafka_scripts(options, rng, shape),
    };
    for (client_index, script) in scripts.iter_mut().enumerate() {
        let node = &shape.nodes[client_index % shape.nodes.len()];
        for planned_op in script {
            planned_op.node.clone_from(node);
            if options.workload == LinKv {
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

/// Generates scripts in which each operation is a write or a read, with equal probability.
fn mix_with_reads(
    rng: &mut ChaCha8Rng,
    shape: &WorkloadShape,
    mut write_op: impl FnMut(&mut ChaCha8Rng) -> Op,
) -> Vec<Script> {
    generate_scripts(rng, shape, |rng| if rng.random() { write_op(rng) } else { read_op() })
}
