//! The third stage of a campaign, which turns the records of the runs into findings and a verdict.
//!
//! | Module | Purpose |
//! |---|---|
//! | `finding` | Defines a finding. |
//! | `grouping`, [`triggers`] | Group the failing runs by trigger, and combine the triggers into findings. |
//! | [`known_issues`] | Lists the known issues, which do not fail a campaign until they expire. |
//! | [`outcome`] | Defines the contents of `results.json`. |
//! | [`tally`], `totals`, `verdict` | Compute the totals, the verdict and the exit code. |
//! | [`assessments`] | Adds up the assessments of each system's runs. |
//! | `occurrences` | Lists the findings that occurred in each scenario. |
//! | `code`, `settings` | Identify the code under test and its variables, so that results of different code are never combined. |
//! | [`changes`] | Compares the findings with those of an earlier campaign. |
//! | `recovery` | Salvages the findings of an interrupted or damaged campaign. |

pub mod assessments;
pub mod changes;
pub(crate) mod code;
mod finding;
mod grouping;
pub mod known_issues;
pub(crate) mod occurrences;
pub mod outcome;
mod recovery;
mod settings;
pub mod tally;
mod totals;
pub mod triggers;
pub(crate) mod verdict;

pub use finding::{Finding, FirstRun};
pub use grouping::PendingFinding;
pub(crate) use grouping::{MAX_SHRUNK_SIGNATURES, find_triggers};
