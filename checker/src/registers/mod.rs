//! Registers under conditions that are weaker than linearizability, which has a room of its own.
//!
//! | model | a read may show |
//! |---|---|
//! | [`sequential`] | what one order of all operations explains that keeps each process's own |
//! | [`convergence`] | no write before what caused it, and what others agree is the last one |
//! | [`causal`] | no write before what caused it, and what one order of its own process explains |
//! | [`session`] | nothing that the session guarantees rule out: read your writes, monotonic reads, … |
//! | [`timeline`] | an earlier state, but never one that is still to come |
//! | [`monotonic`] | nothing older than what its node has shown |
//! | [`eventual`] | anything, until all is quiet |
//!
//! [`ladder`] finds the strongest of them that a history satisfies.

mod access;
pub mod causal;
pub mod convergence;
pub mod eventual;
pub mod ladder;
pub mod monotonic;
mod past;
pub mod sequential;
pub mod session;
pub mod timeline;
mod total_order;
