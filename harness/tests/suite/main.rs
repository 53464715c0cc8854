//! Integration tests for the command-line program and for complete runs.
//!
//! The tests share one binary, because linking a binary for each file would take longer than running the tests.

mod alarms;
mod analyses;
mod bad_input;
#[path = "../support/cases.rs"]
mod cases;
mod check;
mod check_determinism;
mod checker_pages;
mod cluster;
mod command_line;
mod config_names;
mod config_reference;
mod course;
mod determinism;
mod digests;
mod direct;
mod documented_paths;
mod erased_disks;
mod evidence;
mod explain;
mod explain_history;
mod families;
mod final_reads;
mod gossip_cost;
mod grammar;
mod hooks;
mod hostile_capsule;
mod hostile_directory;
mod http_api;
mod http_power_loss;
mod ignored_flags;
mod init;
mod layers;
mod load_balancer;
mod lost_writes;
mod manual_commands;
mod manual_links;
#[path = "../support/markdown.rs"]
mod markdown;
mod migration;
mod network;
mod next_steps;
mod nights;
mod operations;
mod output;
mod own_design;
mod panics;
mod ping_pong;
mod pipeline;
mod platforms;
mod preconditions;
#[path = "../support/program.rs"]
mod program;
mod redis;
mod released;
mod replay_debugging;
mod request_logs;
mod saved_results;
#[path = "../support/saved_runs.rs"]
mod saved_runs;
mod schedule;
#[path = "../support/schema.rs"]
mod schema;
mod shell;
#[path = "../support/stored_files.rs"]
mod stored_files;
mod tokio_tasks;
mod turmoil_sockets;
mod user_files;
mod verdicts;
mod whole_service;

use cases::generate_builtin_case;
