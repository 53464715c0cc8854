//! The events of a run and their causes, as data. This layer has no sentences and no markup.
//!
//! | Module | Purpose |
//! |---|---|
//! | [`context`] | The run, and the results that several parts of a report share |
//! | [`counterexample`] | The operations of a finding |
//! | [`replicas`], [`message_trace`], [`transactions`] | The states, messages and transactions over time |
//! | [`deliveries`] | Matches the sends in the message log with their deliveries. |
//! | [`account`] | The recorded events that led to an anomaly |
//! | [`survivors`], [`lost_append`] | Decide whether a missed write is lost. |
//! | [`orders`] | Tests the orders in which operations could have taken effect. |
//! | [`attribution`], [`control`] | Find the cause by repeating the run with one setting changed. |
//! | [`plan_command`] | Builds the command that generates the run's plan. |

pub mod account;
pub(crate) mod attribution;
pub mod context;
pub(crate) mod control;
pub mod counterexample;
mod deliveries;
pub(crate) mod focus;
pub(crate) mod lost_append;
pub mod message_trace;
pub(crate) mod orders;
pub(crate) mod plan_command;
pub mod replicas;
pub(crate) mod survivors;
pub(crate) mod transactions;
