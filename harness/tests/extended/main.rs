//! The extended suite: tests that need installed programs, or that are too slow without optimization.
//!
//! A test fails if a program that it needs is missing. See `harness/CONTRIBUTING.md`.

mod accounts;
mod beam;
mod bids;
mod browser;
mod campaign;
#[path = "../support/cases.rs"]
mod cases;
mod chromium;
mod claims;
mod compare;
mod course;
mod crdt;
mod design_table;
mod error_responses;
#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
mod exercises;
mod exhaustive;
#[path = "../../core/src/report/tests/failing_run.rs"]
mod failing_run;
mod faults;
mod images;
mod interrupt;
mod invariants;
mod known_issues;
mod lessons;
mod lost_writes;
mod maelstrom;
#[path = "../support/markdown.rs"]
#[expect(dead_code, reason = "the quick suite uses the rest of this file")]
mod markdown;
mod matrix;
mod nightly;
mod own_server;
mod page_server;
mod parameters;
mod platforms;
mod playground;
mod portable_capsules;
#[path = "../support/program.rs"]
mod program;
mod published;
mod real_programs;
mod recovery;
mod redis;
mod registry_and_mailbox;
mod regression_tests;
mod released;
mod report_wording;
mod riak;
#[path = "../support/saved_runs.rs"]
mod saved_runs;
#[path = "../support/schema.rs"]
mod schema;
mod scripts;
mod serve;
mod shrink;
mod slow_networks;
mod sockets;
mod study;
mod successive_campaigns;
mod traces;
mod triggers;
mod tutorials;

use cases::generate_builtin_case;
