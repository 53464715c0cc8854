//! The second stage of a campaign, which executes the runs in worker processes and stores their records.
//!
//! | Module | Purpose |
//! |---|---|
//! | `clock` | Divides the time budget among the phases. |
//! | [`pool`], [`worker`], [`serve`], [`protocol`] | Manage and implement the worker processes. |
//! | `memory` | Measures the memory usage of a worker. |
//! | [`record`], [`journal`] | Store the result of each run. |
//! | `session` | Stores what was skipped, and what ended the campaign. |
//! | [`directory`], `lock`, `archives` | Manage and lock the output directory, and archive earlier campaigns. |

pub(crate) mod archives;
pub(crate) mod clock;
pub mod directory;
pub mod journal;
pub(crate) mod lock;
mod memory;
pub mod pool;
pub mod protocol;
pub mod record;
pub mod serve;
pub(crate) mod session;
pub mod worker;
