//! Records why a host sent each message and changed each value, as a distributed trace does (Sigelman et al., "Dapper",
//! 2010).
//!
//! Every task has [`Parents`]: the client operation that it works for, the request that it serves, and the message, timer
//! or restart to which it reacts. Whatever the task sends or reports is recorded with them. A real system would put a
//! trace ID into each message. That would change the bytes of a run, so the two ends of a connection share this data in
//! memory instead.
//!
//! A spawned task inherits the parents, but a channel does not carry them. Code that passes work to another task therefore
//! passes the parents too. If it does not, they are unknown, and reports say less.
//!
//! | Module | Purpose |
//! |---|---|
//! | `parents` | The parents of the current task, and named timers |
//! | `stream` | Carries them from one end of a connection to the other |
//! | `batches` | Finds the operation of each item in a message that serves several operations |
//! | `focus` | Limits the details to those that one report needs |
//! | `log` | The recorded parents of a run |

mod batches;
mod focus;
mod log;
mod parents;
mod stream;
#[cfg(test)]
mod tests;

pub use batches::ItemOperations;
pub use focus::Focus;
pub use log::{Blockages, CauseLog, CauseRecorder, LostSegment, MessageId, SentMessage, UnsentRequest};
pub use parents::{Parents, Wakeup, sleep};
pub(crate) use stream::Outgoing;
pub use stream::StreamCauses;
