//! The table of models that start empty. Each entry has the model's name, the operations that identify it, and its
//! checker.

use crate::Checker;
use crate::objects::adya_g2::AdyaG2;
use crate::objects::auction::Auction;
use crate::objects::fencing::Fencing;
use crate::objects::final_set::FinalSet;
use crate::objects::kafka::{Kafka, RecordedKafka};
use crate::objects::leader::Leader;
use crate::objects::mailbox::Mailbox;
use crate::objects::monotonic::Monotonic;
use crate::objects::monotonic_map::MonotonicMap;
use crate::objects::runs_once::RunsOnce;
use crate::objects::set_full::SetFull;
use crate::objects::total_queue::{AtLeastOnceQueue, TotalQueue};
use crate::objects::unique::Unique;
use crate::objects::unordered_queue::UnorderedQueue;
use crate::objects::word_count::WordCount;
use crate::txn::causal_reverse::CausalReverse;
use crate::txn::long_fork::LongFork;
use crate::txn::swap::Swaps;

type ModelEntry = (&'static str, &'static [&'static str], fn() -> Box<dyn Checker>);

/// The operations of a log. A client that crashes on purpose restarts as a new process.
const LOG_OPS: &[&str] = &["send", "poll", "txn", "assign", "subscribe", "crash", "debug-topic-partitions"];
const SET_OPS: &[&str] = &["add", "read"];
const QUEUE_OPS: &[&str] = &["enqueue", "dequeue", "drain"];
const ANY_OPS: &[&str] = &[];

/// All models that start empty.
pub(crate) const EMPTY_START_MODELS: &[ModelEntry] = &[
    ("set", SET_OPS, || Box::new(FinalSet)),
    ("set-full", SET_OPS, || Box::new(SetFull::default())),
    ("unique-ids", &["generate"], || Box::new(Unique)),
    ("timestamps", ANY_OPS, || Box::new(Monotonic { strictly: true })),
    ("revisions", ANY_OPS, || Box::new(Monotonic { strictly: false })),
    ("monotonic-cycle", &["inc", "increment", "read"], || Box::new(MonotonicMap)),
    ("total-queue", QUEUE_OPS, || Box::new(TotalQueue)),
    ("at-least-once-queue", QUEUE_OPS, || Box::new(AtLeastOnceQueue)),
    ("unordered-queue(naive)", ANY_OPS, || Box::new(UnorderedQueue)),
    ("auction", &["bid", "announce"], || Box::new(Auction { linearizable: true, settled_from: 0 })),
    ("swap", &["create", "swap", "read"], || Box::new(Swaps)),
    ("long-fork", ANY_OPS, || Box::new(LongFork)),
    ("causal-reverse", &["write", "read"], || Box::new(CausalReverse)),
    ("comments", &["write", "read"], || Box::new(CausalReverse)),
    ("adya-g2", &["insert"], || Box::new(AdyaG2)),
    ("kafka", LOG_OPS, || Box::new(RecordedKafka(Kafka { rebalanced: false }))),
    ("kafka(subscribe)", LOG_OPS, || Box::new(RecordedKafka(Kafka { rebalanced: true }))),
    ("fencing", ANY_OPS, || Box::new(Fencing)),
    ("leader", &["act"], || Box::new(Leader)),
    ("mailbox", ANY_OPS, || Box::new(Mailbox)),
    ("runs-once", ANY_OPS, || Box::new(RunsOnce::default())),
    ("word-count", &["submit", "read"], || Box::new(WordCount)),
];
