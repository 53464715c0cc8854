//! Puts the facts of a scorecard into words. The table and the decision of a study use the same words.

pub(crate) mod anomalies;
pub mod cell;
pub(crate) mod costs;
pub(crate) mod description;
pub mod figure_text;
pub(crate) mod models;
pub(crate) mod operations;
pub(crate) mod terms;
