//! Hidden aliases that keep the names of earlier releases compiling. New code should not use these names.

mod aggregates;
mod from_seed_zero;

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
impl crate::matrix::aggregate::Aggregate {
    pub fn is_broken(&self) -> bool {
        self.violates_claim()
    }

    pub fn counterexample(&self) -> Option<String> {
        self.counterexample_dir()
    }

    pub fn latency(&self, percent: usize) -> Option<std::time::Duration> {
        self.latency_percentile(percent)
    }
}

#[doc(hidden)]
impl crate::matrix::counterexamples::Counterexample {
    pub fn name(&self) -> String {
        self.dir_name()
    }

    pub fn smallest(
        &self,
        scope: &crate::matrix::Scope,
        max_candidates: usize,
        should_stop: &(dyn Fn() -> bool + Sync),
    ) -> Result<netsplit_core::shrink::ShrinkResult, netsplit_campaign::SweepError> {
        self.shrink(scope, max_candidates, should_stop)
    }
}

impl crate::matrix::measure::Measurement {
    #[doc(hidden)]
    pub fn of(trial: &netsplit_core::pipeline::Trial) -> crate::matrix::measure::Measurement {
        Self::from_trial(trial)
    }
}

impl crate::matrix::Scope {
    #[doc(hidden)]
    pub fn draw(
        &self,
        cell: &netsplit_campaign::specification::cell::Cell,
        seed: u64,
    ) -> netsplit_campaign::specification::cell::RunParams {
        self.run_params(cell, seed)
    }
}

impl crate::matrix::model_results::ModelStatus {
    #[doc(hidden)]
    pub fn of(verdict: &netsplit_checker::Verdict) -> crate::matrix::model_results::ModelStatus {
        Self::from_verdict(verdict)
    }
}

#[doc(hidden)]
impl crate::matrix::model_results::ModelResults {
    pub fn height(&self) -> Option<u8> {
        self.strongest_rank()
    }

    pub fn described(text: &str) -> crate::matrix::model_results::ModelResults {
        Self::parse(text)
    }
}

#[doc(hidden)]
impl crate::planted_bugs::bugs::Bug {
    pub fn known(&self, registry: &crate::registry::Registry) -> Result<(), crate::registry::UnknownNameError> {
        self.check_registered(registry)
    }

    pub fn shows(&self, signature: &crate::judge::signature::Signature) -> bool {
        self.is_detected_by(signature)
    }

    pub fn first(
        &self,
        last_seed: u64,
        registry: &crate::registry::Registry,
    ) -> Result<Option<(u64, crate::judge::signature::Signature)>, netsplit_campaign::SweepError> {
        self.first_detection(last_seed, registry)
    }
}

#[doc(hidden)]
impl crate::planted_bugs::BugResult {
    pub fn of(
        bug: crate::planted_bugs::bugs::Bug,
        runs: &crate::planted_bugs::SignaturesByCell,
    ) -> crate::planted_bugs::BugResult {
        Self::from_runs(bug, runs)
    }

    pub fn is_right(&self) -> bool {
        self.passed()
    }
}

#[doc(hidden)]
impl crate::planted_bugs::MedianExampleSize {
    pub fn of(examples: &[crate::planted_bugs::ExampleSize]) -> Option<crate::planted_bugs::MedianExampleSize> {
        Self::from_examples(examples)
    }

    pub fn are_small(&self) -> bool {
        self.meet_targets()
    }
}

#[doc(hidden)]
impl crate::speed::SpeedStats {
    pub fn cpu(&self) -> std::time::Duration {
        self.total_cpu_time()
    }

    pub fn of(
        config: &netsplit_core::plan::Config,
        runs: u32,
        registry: &netsplit_core::registry::Registry,
    ) -> Result<crate::speed::SpeedStats, netsplit_campaign::SweepError> {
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
