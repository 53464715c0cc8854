//! Executes a plan that has real programs, with the main loop of the core. `run` is the place to start.
//!
//! | Module | Purpose |
//! |---|---|
//! | [`processes`] | Nodes that are real Linux programs |
//! | `leader` | Tracks the leader among real programs |
//! | `oversized_results` | Limits the total size of oversized results from real programs |
//! | `test_commands` | Runs Antithesis test commands as the workload |
//! | [`debug`] | Saves the files of a replay, and stops it for inspection |
//! | `hosts`, `clients` | Extend the hosts and the clients of a simulated run |
//! | [`probes`] | Observes the programs in runs without faults |
//! | `cache` | Keeps prepared disks and observations between commands |

mod cache;
mod clients;
pub mod debug;
mod error;
mod hosts;
mod leader;
mod oversized_results;
pub mod probes;
pub mod processes;
mod redis_keys;
pub(crate) mod run;
mod tasks;
mod test_commands;

pub use error::ProgramError;
pub use run::run_with_debugging;
