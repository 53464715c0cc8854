//! Checkers for register consistency models that are weaker than linearizability. Linearizability has its own module.
//!
//! | Model | Requirement |
//! |---|---|
//! | [`sequential`] | A single order of all operations explains every read and preserves each process's order. |
//! | [`convergence`] | Reads respect causality, and all processes agree on the last write. |
//! | [`causal`] | Reads respect causality, and a single order of writes explains each process's reads. |
//! | [`session`] | Reads satisfy a session guarantee, such as read-your-writes or monotonic reads. |
//! | [`timeline`] | A read may return an earlier state, but never a future state. |
//! | [`monotonic`] | A read never returns an older value than the same node has already returned. |
//! | [`eventual`] | Reads may be stale until the quiet period ends. |
//!
//! [`hierarchy`] finds the strongest model that a history satisfies.

mod access;
pub mod causal;
pub mod convergence;
pub mod eventual;
mod happens_before;
pub mod hierarchy;
pub mod monotonic;
pub mod sequential;
pub mod session;
pub mod timeline;
mod total_order;
