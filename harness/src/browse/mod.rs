//! Browsing a directory of runs. The index of runs is available as a static file and over HTTP.
//!
//! | Module | Purpose |
//! |---|---|
//! | [`runs`] | Finds the runs in a directory and summarizes them. |
//! | [`index`], `course` | Render the index page and its course section. |
//! | `cache` | Caches run summaries between index updates. |
//! | [`filter`] | Filters and sorts runs. |
//! | [`resolve`] | Resolves request paths within the served directory. |
//! | `regenerate` | Regenerates missing reports. |
//! | [`serve`] | Serves the directory over HTTP on localhost. |
//! | `playground` | Serves the playground in the same way. |

mod cache;
mod course;
mod filter;
pub mod index;
pub(crate) mod playground;
mod regenerate;
mod resolve;
pub mod runs;
pub mod serve;

#[cfg(test)]
mod tests;

pub use course::exercise_commands;
