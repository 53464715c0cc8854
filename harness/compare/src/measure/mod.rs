//! Measures systems for `netsplit compare` and `netsplit matrix`.
//!
//! ```text
//! settings ─▶ scenarios ─▶ plans ─▶ histories ─▶ observations ─▶ profile
//! ```
//!
//! | Module | Purpose |
//! |---|---|
//! | `experiment` | Lists the runs of one system and executes them. |
//! | `scenario` | Defines the kinds of runs, and generates their plans. |
//! | `requests`, `conditions` | Give every system the same requests, link latencies and faults. |
//! | `metrics` | Defines each metric as a pure function of a recorded run. |
//! | `observation` | Applies the metrics to one run. |
//! | `anomaly`, `example` | Classify the anomalies of a run, and shrink an example of each. |
//! | `profile`, `claim` | Combine the runs of one system. |
//! | `statistics` | Computes confidence intervals over runs. |
//!
//! The results of a system depend neither on the other systems in a comparison nor on the number of jobs.

pub(crate) mod anomaly;
pub(crate) mod claim;
mod conditions;
mod example;
mod experiment;
pub(crate) mod metrics;
pub(crate) mod observation;
pub(crate) mod profile;
pub(crate) mod requests;
pub(crate) mod scenario;
mod settings;
pub(crate) mod statistics;

pub use anomaly::{Anomaly, AnomalyStatus};
pub use example::Example;
pub use experiment::{Experiment, MeasureError};
pub use profile::Profile;
pub use settings::{ComparedSystem, Settings};
