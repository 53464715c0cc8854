//! The first stage of a campaign, which turns the options into a numbered list of runs.
//!
//! | Module | Purpose |
//! |---|---|
//! | [`options`] | Reads the options from a campaign file or from flags. |
//! | [`cell`], [`scenarios`] | Define and select cells. A cell combines a system, a workload and a nemesis. |
//! | `seed_load` | Gives each seed the size that `netsplit run` uses. |
//! | [`canary`] | Checks that the campaign finds a deliberate bug. |
//! | [`spec`] | Holds the full configuration, with all defaults applied. |
//! | [`shard`], [`tasks`] | Number the runs and divide them among machines. |
//! | `rotation` | Selects the scenarios that run first under a time budget. |
//! | `run_order` | Interleaves the canary with the scenarios. |

pub mod canary;
pub mod cell;
pub mod options;
mod rotation;
pub(crate) mod run_order;
pub mod scenarios;
mod seed_load;
pub mod shard;
pub mod spec;
pub mod tasks;
