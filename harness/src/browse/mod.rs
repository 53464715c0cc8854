//! The folder of runs, for a browser: an index of all runs, as a file and over HTTP.
//!
//! | part | what it is |
//! |---|---|
//! | [`runs`] | the runs that a folder holds, as their files tell of them |
//! | [`index`], `course` | the page that lists them, and a course through some of the gallery |
//! | `known` | what the last index knew of them |
//! | [`filter`] | which of them somebody asks for, and in which order |
//! | [`resolve`] | the file that a path names, if it is inside the folder |
//! | `regenerate` | the report of a run that kept none |
//! | [`serve`] | the folder over HTTP, for this machine only |

mod cache;
mod course;
mod filter;
pub mod index;
mod regenerate;
mod resolve;
pub mod runs;
pub mod serve;

#[cfg(test)]
mod tests;
