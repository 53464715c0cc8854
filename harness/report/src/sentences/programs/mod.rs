//! Explains the runs of real programs. They report no state, so only their requests, faults and logs are known.
//!
//! | Module | Purpose |
//! |---|---|
//! | [`cause`] | The steps that led to a wrong result or a crash |
//! | [`turn`] | The last good read and the first bad read |
//! | [`checks`] | An application's rules, and the steps that broke one |
//! | [`log_format`], [`log_relevance`] | Format and rank log lines. |

pub(crate) mod cause;
pub(crate) mod checks;
mod log_format;
pub(crate) mod log_relevance;
mod turn;

use std::time::Duration;

/// A timestamp and a sentence. Facts are sorted by timestamp.
type Fact = (Duration, String);
