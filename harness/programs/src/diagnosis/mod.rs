//! The judges of real programs and applications. They read a recording and need no engine.
//!
//! [`sources`] connects the judges to the precedence table of the core, and reports use the same
//! functions to explain a finding.
//!
//! | Modules | Question |
//! |---|---|
//! | `misconfiguration`, `link_requests`, `dead_requests`, `actions`, [`activity`], [`guesses`] | Does the test work as its author intended? |
//! | [`crashes`], `crash_loops`, [`exits`], [`server_errors`], `node_errors` | Did a program fail? |
//! | `disturbances` | Does a fault excuse that? |
//! | `gaps` | Could the simulation itself have decided the verdict? |
//! | [`checks`], [`monotonic`], `observed_updates` | Did the rules hold? |
//! | [`recovery`], `required_availability` | Did the system work during and after the faults? |
//! | [`violation_time`], [`stack_trace`], [`debug_options`] | Where should the user look? |
//! | [`protocol_decoders`] | What did the programs send? |

mod accesses;
mod actions;
pub mod activity;
pub mod checks;
mod crash_loops;
pub mod crashes;
mod dead_requests;
pub mod debug_options;
mod disturbances;
pub mod exit_status;
pub mod exits;
mod gaps;
pub mod guesses;
mod link_requests;
mod misconfiguration;
pub mod monotonic;
mod node_errors;
mod observed_updates;
pub mod protocol_decoders;
pub mod records;
pub mod recovery;
mod required_availability;
pub mod server_errors;
pub mod sources;
pub mod stack_trace;
pub mod violation_time;
