//! Hidden aliases that keep the names of earlier releases compiling. New code should not use these names.

mod aggregates;
mod from_seed_zero;

use std::time::Duration;

use netsplit_campaign::SweepError;
use netsplit_campaign::specification::cell::{Cell, RunParams};
use netsplit_checker::Verdict;
use netsplit_core::pipeline::Trial;
use netsplit_core::plan::Config;
use netsplit_core::shrink::ShrinkResult;

use crate::judge::Signature;
use crate::matrix::Scope;
use crate::matrix::aggregate::Aggregate;
use crate::matrix::counterexamples::Counterexample;
use crate::matrix::measure::Measurement;
use crate::matrix::model_results::{ModelResults, ModelStatus};
use crate::planted_bugs::bugs::Bug;
use crate::planted_bugs::{BugResult, ExampleSize, MedianExampleSize, SignaturesByCell};
use crate::registry::{Registry, UnknownNameError};
use crate::speed::SpeedStats;

/// Old names of items in `crate::matrix`.
pub(crate) mod in_comparison {
    pub use crate::matrix::{REGISTER_WORKLOADS as REGISTERS, SET_WORKLOAD as SET};
    pub use crate::matrix::{design_table as choice, model_results as rungs};
}

/// Old names of items in `crate::matrix::design_table`.
pub(crate) mod in_comparison_choice {
    pub use super::aggregates::table;
    pub use crate::matrix::service_stats::{DEFINITION as ASSUMPTIONS, DEFINITION as LATENCY_METHOD};
    pub use netsplit_compare::wording::figure_text::{format_thousands, format_thousands as grouped};
}

/// Old names of items in `crate::matrix::counterexamples`.
pub(crate) mod in_comparison_counterexamples {
    pub use crate::matrix::counterexamples::render_markdown as markdown;
    pub use crate::matrix::counterexamples::{
        GALLERY_DIR as FOLDER, data_table as programs, dir_name as name, from_aggregates as of,
        from_bug_runs as of_bug, uncovered_bugs as planted,
    };
}

/// Old names of items in `crate::matrix::describe`.
pub(crate) mod in_comparison_describe {
    pub use super::aggregates::{
        COLUMNS, data_table, display_table, markdown_with_designs, render_markdown, terminal_table,
    };
    pub use crate::matrix::describe::render_markdown as markdown;
    pub use crate::matrix::describe::{
        data_table as programs, display_table as people, fraction as share, parse_command as command_in,
        report_path as report, to_ms as ms,
    };
}

/// Old names of items in `crate::matrix::literature`.
pub(crate) mod in_comparison_literature {
    pub use crate::matrix::literature::{ExpectationResult as Compared, check_expectations as compared};
}

/// Old names of items in `crate::matrix::measure`.
pub(crate) mod in_comparison_measure {
    pub use crate::matrix::measure::{Measurement as Measure, Ratio as Share, ServiceStats as Service};
}

/// Old names of items in `crate::matrix::page`.
pub(crate) mod in_comparison_page {
    pub use super::aggregates::{html_with_designs, html_with_messages, html_with_servers, render_html, render_row};
    pub use crate::matrix::page::{expectation_item as literature, html_with_messages as html_with};
    pub use crate::matrix::page::{render_html as html, render_row as row};
}

/// Old names of items in `crate::matrix::model_results`.
pub(crate) mod in_comparison_rungs {
    pub use crate::matrix::model_results::{ModelResult as Rung, ModelResults as Rungs, ModelStatus as Held};
}

/// Old names of items in `crate::matrix::stored`.
pub(crate) mod in_comparison_stored {
    pub use super::aggregates::parse_aggregates;
    pub use crate::matrix::stored::parse_aggregates as aggregates;
}

/// Old names of items in `crate::planted_bugs`.
pub(crate) mod in_planted_bugs {
    pub use super::from_seed_zero::test_bug;
    pub use crate::planted_bugs::MedianExampleSize as Medians;
    pub use crate::planted_bugs::{
        ExampleSize as Witness, MAX_CANDIDATES as MOST_CANDIDATES, MAX_MEDIAN_FAULTS as MOST_FAULTS,
        MAX_MEDIAN_OPERATIONS as MOST_OPERATIONS, SignaturesByCell as Runs, shrink_example as witness,
        test_bug as look_for,
    };
}

/// Old names of items in `crate::planted_bugs::describe`.
pub(crate) mod in_planted_bugs_describe {
    pub use crate::planted_bugs::describe::{data_row as row, render_markdown as markdown, summary_lines as summary};
    pub use crate::planted_bugs::describe::{
        display_table as people, empty_table as empty, is_row_for as is_of, merge_tables as renewed,
        progress_line as line,
    };
}

/// Old names of items in `crate::servers`.
pub(crate) mod in_servers {
    pub use crate::servers::servers_with_findings as servers;
    pub use crate::servers::{SeedResults as Runs, reproduce_finding as look_for};
}

/// Old names of items in `crate::servers::describe`.
pub(crate) mod in_servers_describe {
    pub use crate::servers::describe::{
        PAGE_FILE as PAGE, TABLE_FILE as TABLE, display_table as people, merge_tables as renewed,
    };
    pub use crate::servers::describe::{render_markdown as markdown, single_row_table as row};
}

#[doc(hidden)]
impl Aggregate {
    pub fn is_broken(&self) -> bool {
        self.violates_claim()
    }

    pub fn counterexample(&self) -> Option<String> {
        self.counterexample_dir()
    }

    pub fn latency(&self, percent: usize) -> Option<Duration> {
        self.latency_percentile(percent)
    }
}

#[doc(hidden)]
impl Counterexample {
    pub fn name(&self) -> String {
        self.dir_name()
    }

    pub fn smallest(
        &self,
        scope: &Scope,
        max_candidates: usize,
        should_stop: &(dyn Fn() -> bool + Sync),
    ) -> Result<ShrinkResult, SweepError> {
        self.shrink(scope, max_candidates, should_stop)
    }
}

impl Measurement {
    #[doc(hidden)]
    pub fn of(trial: &Trial) -> Measurement {
        Self::from_trial(trial)
    }
}

impl Scope {
    #[doc(hidden)]
    pub fn draw(&self, cell: &Cell, seed: u64) -> RunParams {
        self.run_params(cell, seed)
    }
}

impl ModelStatus {
    #[doc(hidden)]
    pub fn of(verdict: &Verdict) -> ModelStatus {
        Self::from_verdict(verdict)
    }
}

#[doc(hidden)]
impl ModelResults {
    pub fn height(&self) -> Option<u8> {
        self.strongest_rank()
    }

    pub fn described(text: &str) -> ModelResults {
        Self::parse(text)
    }
}

#[doc(hidden)]
impl Bug {
    pub fn known(&self, registry: &Registry) -> Result<(), UnknownNameError> {
        self.check_registered(registry)
    }

    pub fn shows(&self, signature: &Signature) -> bool {
        self.is_detected_by(signature)
    }

    pub fn first(&self, last_seed: u64, registry: &Registry) -> Result<Option<(u64, Signature)>, SweepError> {
        self.first_detection(last_seed, registry)
    }
}

#[doc(hidden)]
impl BugResult {
    pub fn of(bug: Bug, runs: &SignaturesByCell) -> BugResult {
        Self::from_runs(bug, runs)
    }

    pub fn is_right(&self) -> bool {
        self.passed()
    }
}

#[doc(hidden)]
impl MedianExampleSize {
    pub fn of(examples: &[ExampleSize]) -> Option<MedianExampleSize> {
        Self::from_examples(examples)
    }

    pub fn are_small(&self) -> bool {
        self.meet_targets()
    }
}

#[doc(hidden)]
impl SpeedStats {
    pub fn cpu(&self) -> Duration {
        self.total_cpu_time()
    }

    pub fn of(config: &Config, runs: u32, registry: &Registry) -> Result<SpeedStats, SweepError> {
        Self::measure(config, runs, registry)
    }

    pub fn cpu_of_one(&self) -> f64 {
        self.cpu_seconds_per_run()
    }
}

/// Old names of items in `crate::matrix::gallery`.
pub(crate) mod in_comparison_gallery {
    pub use super::from_seed_zero::{find_counterexamples, write_gallery};
    pub use crate::matrix::gallery::{find_counterexamples as find, write_gallery as write};
}

/// Old names of items in `crate::matrix::messages`.
pub(crate) mod in_comparison_messages {
    pub use crate::matrix::messages::{CLUSTER_SIZES as NODES, CSV_FILE as FILE};
}

/// Old names of items in `crate::speed`.
pub(crate) mod in_speed {
    pub use crate::speed::SpeedStats as Speed;
}
