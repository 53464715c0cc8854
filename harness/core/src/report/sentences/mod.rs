//! Puts the facts of a run into English. This layer has no markup.
//!
//! | Module | Purpose |
//! |---|---|
//! | [`headline`], [`summary`] | The title, the first sentence and the lines of the summary |
//! | [`guarantee`], [`assessment_text`] | The checked guarantee, and the scope of the verdict |
//! | [`anomaly`], [`explanation`], [`unrecovered`] | The violation |
//! | [`fault_text`], [`trigger`] | The faults, and which of them the failure needs |
//! | [`cause`], [`deciding`], [`step`] | The deciding event, the setting behind it, and the steps that led to it |
//! | [`account`], [`child_trace`] | The steps of a simulated system |
//! | [`fixes`] | The fix, and its result on this run |
//! | [`formatting`], [`labels`], [`value_names`] | Times, operations, and the names of the run and its values |

pub(crate) mod account;
pub(crate) mod anomaly;
pub mod assessment_text;
pub(crate) mod cause;
mod child_trace;
mod deciding;
pub(crate) mod explanation;
pub mod fault_text;
pub(crate) mod fixes;
pub mod formatting;
pub(crate) mod guarantee;
pub(crate) mod headline;
mod labels;
pub mod step;
pub(crate) mod summary;
pub(crate) mod trigger;
mod unrecovered;
pub(crate) mod value_names;
