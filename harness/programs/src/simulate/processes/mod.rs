//! Runs real Linux programs as nodes, in simulated time and on the simulated network.
//!
//! The engine in [`netsplit_processes`] runs all programs on the simulation's thread, between simulation steps. After
//! each step, the programs run until they reach the simulation's time, and the data that they sent leaves their hosts
//! in the next step. The nemeses, the message log and the clients therefore treat a program like any other node.
//!
//! | Module | Purpose |
//! |---|---|
//! | `engine` | Creates the programs of a run and advances them in simulated time |
//! | `host` | Starts a node's program and accepts client connections for it |
//! | `client` | Clients that are external programs |
//! | `commands` | Runs additional commands on the nodes, or on a separate machine |
//! | `session` | Runs the user's command on a node of a replay that has stopped |
//! | `connection` | Forwards the bytes of a client connection in both directions |
//! | `links` | Routes packets between programs, subject to network faults |
//! | `machine` | Applies clock faults, disk faults, pauses and crashes |
//! | `faults` | Applies faults to individual connections, requests and processes |
//! | `open_requests` | Finds requests that a program never completes |
//! | `slowdown` | Reports busy programs when simulated time advances slowly |
//! | `files` | Creates the run's directory and the programs' initial files |
//! | `log` | Copies program output to the run's log |
//! | `output_limits` | Limits the output of programs |
//! | `portability` | Hides the details of the host from the programs of new plans |
//! | `prepared_disks` | Runs the setup command of an image once, and caches the resulting disk |
//! | `services` | Starts and restarts the services of an application |
//! | `health_checks` | Waits until the nodes pass their health checks |
//! | `startup_loops` | Ends a run whose programs keep failing during startup |
//! | `test_setup` | Waits for `setup_complete`, and runs the `first_` test command |
//! | `assertions` | Captures the assertions inside the programs |
//! | `monotonic` | Polls nodes for counters that must never decrease |
//! | `traces` | Connects the programs to a packet capture and to system call logs |
//! | `debugger` | Exposes the crashes of programs and the gdb server |
//! | `platform_support` | Checks whether this machine can run real programs |

mod assertions;
mod client;
mod commands;
mod connection;
mod debugger;
mod engine;
mod faults;
mod files;
mod health_checks;
mod host;
mod links;
mod log;
mod machine;
mod monotonic;
mod new_disks;
mod open_requests;
mod output_limits;
mod platform_support;
mod portability;
mod prepared_disks;
mod services;
mod session;
mod slowdown;
mod startup_loops;
mod test_setup;
mod traces;

pub use crate::config_types::node_program::{NodeProgram, address};
pub use crate::simulate::ProgramError;

pub(super) use connection::incoming_source_port;
pub(crate) use engine::Programs;
pub(crate) use open_requests::RecoveryWatch;
pub use platform_support::{probe_engine, require_engine};
