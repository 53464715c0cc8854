//! Histories, models, consistency checkers and verdicts.
//!
//! A [`History`] is what the clients of a distributed system saw, as plain data. A [`Checker`] is a pure function
//! from a history to a [`Verdict`]: valid, invalid with evidence, or unknown with its cause.
//!
//! ```
//! use netsplit_checker::{Checker, Verdict, formats, linearizable};
//!
//! let history = br#"
//!     {:process 0, :type :invoke, :f :write, :value 1}
//!     {:process 0, :type :ok,     :f :write, :value 1}
//!     {:process 1, :type :invoke, :f :read,  :value nil}
//!     {:process 1, :type :ok,     :f :read,  :value nil}"#;
//! let history = formats::read(&history[..], None).expect("Jepsen's maps are detected").history;
//! let Verdict::Invalid(evidence) = linearizable::register().check(&history) else { panic!("the read is stale") };
//! assert_eq!(evidence[0].anomaly, "stale-read");
//! assert_eq!(evidence[0].operations, [0, 2]);
//! assert_eq!(evidence[0].legal, ["1"]);
//! ```
//!
//! | room | what |
//! |---|---|
//! | [`history`] | events, operations, values; their lint, statistics and compact form |
//! | [`formats`] | reading histories that Jepsen, Maelstrom, Porcupine's users and others wrote |
//! | [`judge`] | from a model's name to a verdict, and which models a history could be of |
//! | [`models`] | sequential specifications: register, queue, stack, … |
//! | [`linearizable`] | linearizability with respect to any of them, by several engines |
//! | [`registers`] | weaker conditions on registers: sequential, causal, session guarantees, timeline, eventual |
//! | [`txn`] | isolation of transactions, after Adya and Elle; bank, long fork, causal reverse |
//! | [`objects`] | sets, queues, counters, logs, locks and leaders, by rules of their own |
//! | [`finding`] | violations in typed form, and the templates that describe them |
//! | [`verdict`] | valid, invalid with evidence, or unknown |
//!
//! [`judge::judge`] takes a model by its name, [`models::Specification`] one of your own.
//!
//! **Architecture invariant:** a checker knows nothing of simulations, networks, seeds or files. It is bounded, and past
//! a bound it says unknown: never valid, never invalid.

mod compat;
#[doc(hidden)]
pub mod escape;
mod excerpt;
#[doc(hidden)]
pub mod finding;
pub mod formats;
mod hash;
pub mod history;
pub mod judge;
mod limits;
pub mod linearizable;
pub mod models;
pub mod objects;
pub mod registers;
mod sort;
pub mod txn;
pub mod verdict;

pub use history::{Actor, CompactHistory, Event, History, Kind, Operation, Outcome, Value};
pub use limits::Limits;
pub use linearizable::Linearizable;
pub use verdict::{Cause, Checker, Evidence, Verdict};

#[doc(hidden)]
pub use crate::compat::in_root::*;
#[doc(hidden)]
pub use compat::*;
