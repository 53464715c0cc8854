//! Histories, models, consistency checkers and verdicts.
//!
//! A [`History`] records the operations that the clients of a distributed system performed, as plain data. A
//! [`Checker`] is a pure function from a history to a [`Verdict`]. The verdict is valid, invalid with evidence, or
//! unknown with a cause.
//!
//! ```
//! use netsplit_checker::{Checker, Verdict, formats, linearizable};
//!
//! let history = br#"
//!     {:process 0, :type :invoke, :f :write, :value 1}
//!     {:process 0, :type :ok,     :f :write, :value 1}
//!     {:process 1, :type :invoke, :f :read,  :value nil}
//!     {:process 1, :type :ok,     :f :read,  :value nil}"#;
//! let history = formats::read(&history[..], None).expect("the history is valid EDN").history;
//! let Verdict::Invalid(evidence) = linearizable::register().check(&history) else { panic!("the read is stale") };
//! assert_eq!(evidence[0].anomaly, "stale-read");
//! assert_eq!(evidence[0].operations, [0, 2]);
//! assert_eq!(evidence[0].legal, ["1"]);
//! ```
//!
//! The modules form layers. Each module uses only the modules that the table lists before it, and a few small helpers.
//!
//! | Module | Purpose |
//! |---|---|
//! | [`history`] | Events, operations and values |
//! | [`lint`] | Checking that a history is well formed |
//! | [`data`] | The reads and writes of each key |
//! | [`formats`] | Reading and writing files: bytes become `records`, and a `reading` of the records gives a history |
//! | [`finding`] | The [`Evidence`] of a violation, its typed anomaly, and the templates that describe anomalies |
//! | [`verdict`] | The result of a check: valid, invalid with evidence, or unknown |
//! | `limits`, `engine`, `checker` | The [`Checker`] trait and its settings |
//! | [`lost_writes`], [`stale_reads`], [`double_claims`] | The anomalies that clients notice |
//! | [`specification`] | The specifications of the link shortener and ping-pong, as models for porcupine-rs |
//! | [`models`] | Sequential specifications, such as register, queue and stack |
//! | [`linearizable`] | Linearizability checking for any of these models, with several engines |
//! | [`txn`] | Transaction isolation based on Adya and Elle, and the bank, long fork and causal reverse tests |
//! | [`registers`] | Weaker models for registers: sequential, causal, session guarantees, timeline and eventual |
//! | [`objects`] | Specialized checkers for sets, queues, counters, logs, locks and leaders |
//! | [`facts`] | The operations and anomalies of a history, and the evidence for a pass, each computed once |
//! | [`divergence`] | Eventual consistency for transactions |
//! | [`judge`] | Checking a history against a named model, and inferring which models fit a history |
//!
//! Use [`judge::judge`] to check a built-in model by name. Implement [`models::Specification`] to define your own
//! model.
//!
//! **Architecture invariant:** a checker knows nothing about simulations, networks, seeds or files. Its resources are
//! bounded. If it exceeds a limit, it returns unknown, never valid or invalid.

#[macro_use]
mod macros;

mod checker;
mod collect_map;
#[doc(hidden)]
pub mod data;
#[doc(hidden)]
pub mod divergence;
#[doc(hidden)]
pub mod double_claims;
mod engine;
#[doc(hidden)]
pub mod escape;
mod excerpt;
#[doc(hidden)]
pub mod facts;
#[doc(hidden)]
pub mod finding;
pub mod formats;
mod hash;
pub mod history;
pub mod judge;
mod limits;
pub mod linearizable;
#[doc(hidden)]
pub mod lint;
#[doc(hidden)]
pub mod lost_writes;
pub mod models;
pub mod objects;
mod reading;
mod records;
pub mod registers;
mod sort;
#[doc(hidden)]
pub mod specification;
#[doc(hidden)]
pub mod stale_reads;
pub mod txn;
pub mod verdict;
mod vocabulary;

pub use checker::Checker;
pub use history::{Actor, Event, History, Kind, Operation, Outcome, Value};
pub use limits::Limits;
pub use linearizable::Linearizable;
pub use verdict::{Cause, Evidence, Verdict};
