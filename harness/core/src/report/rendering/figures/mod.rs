//! The SVG figures of a report. They use integer coordinates, so that they are the same on every platform.

pub(crate) mod account;
pub(super) mod availability;
pub(crate) mod axis;
pub(super) mod clocks;
pub(super) mod convergence_chart;
pub(super) mod latency;
pub(super) mod rates;
mod shapes;
pub(super) mod timeline;
