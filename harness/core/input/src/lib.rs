//! Handles the files and names that users write.
//!
//! This crate is internal. Depend on `netsplit`, which re-exports the supported API.
//!
//! | Module | Purpose |
//! |---|---|
//! | [`untrusted`] | Reads files within limits, and escapes their text. |
//! | [`suggestions`] | Reports an unknown name, and suggests a known one. |
//! | [`date`] | Formats and parses dates. |

pub mod date;
pub mod suggestions;
pub mod untrusted;

/// The maximum number of nodes in a run, including those of `[services.*]` tables.
pub const MAX_NODES: u64 = 128;
