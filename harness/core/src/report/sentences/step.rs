//! One sentence of a cause.

use std::time::Duration;

/// A sentence about an event. A report numbers the steps, and repeats the numbers in its first figure.
#[derive(Clone, Debug)]
pub struct Step {
    /// The time of the event.
    pub at: Duration,
    /// The host on which the event happened, if there is one.
    pub(crate) host: Option<String>,
    /// The sentence.
    pub text: String,
    /// Whether the event decided the anomaly.
    pub(crate) is_deciding: bool,
}

impl Step {
    /// Creates a step that belongs to no host.
    pub fn new(at: Duration, text: String) -> Step {
        Step { at, host: None, text, is_deciding: false }
    }

    pub(super) fn on_host(at: Duration, host: &str, text: String) -> Step {
        Step { host: Some(host.to_owned()), ..Step::new(at, text) }
    }
}
