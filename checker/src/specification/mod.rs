//! The sequential specifications of the example services, as models for porcupine-rs.
//!
//! They follow the documented HTTP APIs and share no code with [`models`](crate::models), so that each can expose a
//! mistake in the other.
//!
//! | Module | Purpose |
//! |---|---|
//! | `shortener`, `ping_pong` | The specifications |
//! | `decode` | Translates the operations of a history into their requests and responses |
//! | `quiet` | Checks requests that were sent one at a time |
//! | `finding` | Describes a wrong response |

pub(crate) mod decode;
mod finding;
mod ping_pong;
mod quiet;
pub(crate) mod shortener;
#[cfg(test)]
mod tests;

#[cfg(feature = "porcupine")]
use porcupine_rs::Model;
pub use quiet::{CHECKER_NAME, QuietPhase, find_unanswered_request};

/// Marks the name of an operation that was sent after the nodes had agreed on all earlier writes.
pub const QUIET_PREFIX: &str = "quiet-";

/// The recorded response to a `HEAD` request that the service does not support.
pub const UNSUPPORTED: &str = "unsupported";

/// Returns whether an operation with this name belongs to the quiet phase.
pub fn is_quiet(name: &str) -> bool {
    name.starts_with(QUIET_PREFIX)
}

/// Returns the name of an operation without [`QUIET_PREFIX`].
pub fn request_name(name: &str) -> &str {
    name.strip_prefix(QUIET_PREFIX).unwrap_or(name)
}

/// Replaces the trait of porcupine-rs, so that the feature does not change a verdict.
#[cfg(not(feature = "porcupine"))]
trait Model {
    type State: Clone + Eq;
    type Op;
    type Metadata;

    fn init() -> Self::State;
    fn step(state: &Self::State, op: &Self::Op) -> (bool, Self::State);
    fn describe_state(state: &Self::State) -> String;
}
