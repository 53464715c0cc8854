//! Measures systems for `netsplit compare` and `netsplit matrix`.
//!
//! ```text
//! settings ─▶ scenarios ─▶ plans ─▶ histories ─▶ observations ─▶ profile ─▶ scorecard
//! ```
//!
//! | Module | Purpose |
//! |---|---|
//! | `situation`, `experience`, `situation_table` | Define the situations, measure each run of them alike, and combine the runs. |
//! | `experiment`, `plan_seeds` | List the runs of one system and execute them. |
//! | `attack` | Lists the runs that try to refute the winner of a study. |
//! | `follow_up` | Chooses further runs for the figures that need more evidence. |
//! | `scenario` | Defines the kinds of runs, and generates their plans. |
//! | `requests`, `conditions` | Give every system the same requests, link latencies and faults. |
//! | `regions`, `traffic`, `load`, `probes`, `failures` | Place the hosts and clients of a study, and plan its requests. |
//! | `client_view` | Adds the distance between a client and its node to a history. |
//! | `metrics` | Defines each metric as a pure function of a recorded run. |
//! | `observation`, `probe_results` | Apply the metrics to one run. |
//! | `anomaly`, `example` | Classify the anomalies of a run, and shrink an example of each. |
//! | `profile`, `claim` | Combine the runs of one system. |
//! | `request_stats` | Combines the requests under one nemesis, for a row of the matrix. |
//! | `statistics`, `estimate` | Compute confidence intervals over runs. |
//! | `figures` | Lists the figures that requirements and baselines use. |
//! | `scorecard`, `service` | Reduce a profile to the facts from which every statement is derived. |
//! | `figure_text`, `description` | Put the figures and the conditions of a comparison into words. |
//!
//! The results of a system depend neither on the other systems in a comparison nor on the number of jobs.

pub mod anomaly;
pub(crate) mod attack;
pub mod claim;
pub(crate) mod client_view;
mod conditions;
pub(crate) mod description;
pub(crate) mod estimate;
pub mod example;
mod experience;
mod experiment;
mod failures;
pub mod figure_text;
pub(crate) mod figures;
pub(crate) mod follow_up;
mod load;
pub mod metrics;
pub mod observation;
mod plan_seeds;
mod probe_results;
pub(crate) mod probes;
pub(crate) mod profile;
mod ratio;
pub(crate) mod regions;
pub mod request_stats;
pub mod requests;
pub mod scenario;
pub(crate) mod scorecard;
pub(crate) mod service;
mod settings;
pub(crate) mod situation;
pub(crate) mod situation_table;
pub mod statistics;
pub(crate) mod traffic;

pub use anomaly::{Anomaly, AnomalyStatus};
pub use example::Example;
pub use experiment::{Experiment, MeasureError, Save};
pub(crate) use follow_up::Source;
pub use profile::Profile;
pub use regions::Regions;
pub use scorecard::Scorecard;
pub use settings::{ComparedSystem, Settings};
pub use situation::NamedSituation;
pub use traffic::Traffic;
