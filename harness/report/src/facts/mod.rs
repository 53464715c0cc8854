//! The events of a run and their causes, as data. This layer has no sentences and no markup.
//!
//! | Module | Purpose |
//! |---|---|
//! | [`context`] | The run, and the results that several parts of a report share |
//! | [`counterexample`] | The operations of a finding |
//! | [`replicas`], [`message_trace`], [`transactions`] | The states, messages and transactions over time |
//! | [`protocol_decoders`] | Decodes the network messages of real programs. |
//! | [`account`] | The recorded events that led to an anomaly |
//! | [`survivors`], [`lost_append`] | Decide whether a missed write is lost. |
//! | [`orders`] | Tests the orders in which operations could have taken effect. |
//! | [`failure_modes`], [`step_conditions`], [`unclaimed_faults`] | Select the failure mode that matches the run. |
//! | [`fix_result`] | Repeats the run on the variant that has the fix. |
//! | [`plan_command`] | Reconstructs the command that generates the run's plan. |

pub mod account;
pub(crate) mod attribution;
pub mod context;
pub(crate) mod counterexample;
pub(crate) mod failure_modes;
pub(crate) mod fix_result;
pub(crate) mod lost_append;
pub mod message_trace;
pub(crate) mod orders;
pub(crate) mod plan_command;
mod protocol_decoders;
pub mod replicas;
pub(crate) mod step_conditions;
pub(crate) mod survivors;
pub(crate) mod transactions;
pub(crate) mod unclaimed_faults;
