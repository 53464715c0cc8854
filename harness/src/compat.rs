//! Paths of earlier releases that are not part of the documented API. The crate root re-exports them.

#[doc(hidden)]
pub use netsplit_campaign::{counterexamples as gallery, statistics};
#[doc(hidden)]
pub use netsplit_core::judge::{convergence, coverage, effects, signature};
#[doc(hidden)]
pub use netsplit_core::plan::{case, default_mix as suited, schedule, seeds};
#[doc(hidden)]
pub use netsplit_core::recording::{digest, transcript};
#[doc(hidden)]
pub use netsplit_core::simulate::{redis_kind, redis_server};
#[doc(hidden)]
pub use netsplit_learn::{matrix, planted_bugs as zoo, speed};
#[doc(hidden)]
pub use netsplit_programs::maelstrom;
#[doc(hidden)]
pub use netsplit_report::table as sheet;
#[doc(hidden)]
pub use netsplit_testing::{direct, explore};

use crate::browse::runs::Runs;
use crate::serve::layout::{Layout, LayoutError};
#[doc(hidden)]
pub use crate::{capsule as store, cli as program, pipeline as trial};

/// The modules of a campaign.
#[doc(hidden)]
pub mod campaign {
    pub use netsplit_campaign::execution::{directory as folder, journal, pool, protocol, record, serve, worker};
    pub use netsplit_campaign::findings::{changes as since, known_issues as accepted, outcome, tally};
    pub use netsplit_campaign::output::{github, junit, summary};
    pub use netsplit_campaign::specification::{canary, options as file, scenarios as cells, shard, spec, tasks};
    pub use netsplit_campaign::{CampaignError, merge, regressions, run, statistics};

    /// Groups the failing runs of a campaign.
    pub mod findings {
        pub use netsplit_campaign::findings::{
            Finding, FirstRun as First, PendingFinding as Due, group_runs as gather,
        };
    }
}

/// The modules that execute batches of runs.
#[doc(hidden)]
pub mod sweep {
    pub use super::campaign;
    pub use netsplit_campaign::specification::cell;
    pub use netsplit_campaign::{SweepError as NotRun, counterexamples, jobs, statistics};
    pub use netsplit_learn::{matrix as comparison, planted_bugs, servers, speed};
    pub use netsplit_report::table;
    pub use netsplit_testing::explore;
}

/// Old names and undocumented items of `crate::capsule`.
pub(crate) mod in_capsule {
    pub use netsplit_core::capsule::{
        Bug, CapsuleError as BadCapsule, LOG_FILE, OutputFiles, OutputFiles as Files, Provenance, Reports,
        RequiredOperation, RequiredOperation as Needed, capsule_path, capsule_path as capsule_of, create_output_dir,
        digest, output_files, output_files as files, read_system_and_workload, resolve_latest, run_dir_name,
        run_dir_name as name, transcript, update_latest_link, update_latest_link as point_latest, write_atomically,
        write_run_dir, write_run_dir as write,
    };
    pub use netsplit_host::project::choose_project;
}

/// Old names of items in `crate::cluster`.
pub(crate) mod in_cluster {
    pub use netsplit_programs::cluster::{
        ConfigFileError as BadFile, ConsistencyGuarantee as Promised, ProgramDigests as Programs,
        ProgramsNotAllowedError as NotAllowed, built_in as ready_made, line_protocol as lines,
    };
}

/// Old names and undocumented items of `crate::judge`.
pub(crate) mod in_judge {
    pub use netsplit_core::judge::{
        CheckerResult as Judged, EXIT_HARNESS_FAILURE, check_run as judge, convergence, coverage, effects, experiment,
        invariants, misconfiguration_hint as hint, misconfiguration_hint, overall_verdict, run_checkers, signature,
        total_operations, worst_exit_code,
    };
    pub use netsplit_diagnosis::recovery::{self, data_loss};
    pub use netsplit_diagnosis::sources::no_success_reason;
    pub use netsplit_diagnosis::{checks, crashes, monotonic, stack_trace, violation_time};
}

/// Old names and undocumented items of `crate::plan`.
pub(crate) mod in_plan {
    pub use netsplit_core::plan::{
        FORMAT, MANUAL_NEMESIS as BY_HAND, MANUAL_NEMESIS, case, default_mix, latency, seeds,
    };
    pub use netsplit_diagnosis::logins;
}

/// Old names and undocumented items of `crate::recording`.
pub(crate) mod in_recording {
    pub use netsplit_core::recording::{
        EarlyTermination as Panicked, MonotonicReading as Reading, NodeFailure as Mistake, StuckNode as Stuck,
        content_digest, digest, error_kinds, format_timestamp, log, transcript,
    };
    pub use netsplit_diagnosis::records::{checks, crashes, node_errors};
}

/// Old names and undocumented items of `crate::report`.
pub(crate) mod in_report {
    #[expect(deprecated, reason = "the name is released")]
    pub use netsplit_report::Often;
    pub use netsplit_report::{
        SCRIPTS, TerminalOptions as Paper, context, escaped_for_markdown, format_count, formatting, layout,
        message_trace, table, verdict_style,
    };
}

/// Old names and undocumented items of `crate::shrink`.
pub(crate) mod in_shrink {
    pub use netsplit_core::shrink::{
        ShrinkError as Failed, ShrinkResult as Shrunk, search_limits, shrink_within, with_experiments, work,
    };
}

/// Old names and undocumented items of `crate::simulate`.
pub(crate) mod in_simulate {
    pub use netsplit_core::simulate::{
        EarlyEnd, EarlyTermination, EarlyTermination as Panicked, Exit, ProgramError as NoPrograms, Recording,
        SimulationError as NoRun, StuckNode, StuckNode as Stuck, UnfinishedRun, error_kinds, log, panics, redis_kind,
        redis_server, run_idle, run_idle as idle,
    };
    pub use netsplit_diagnosis::records::node_errors;
    pub use netsplit_host::simulate::probes::{observed_calls, timeouts, topology};
    pub use netsplit_host::simulate::processes::{self, probe_engine, require_engine};
    pub use netsplit_host::simulate::{debug, run_with_debugging};
    pub use netsplit_programs::application::checks::context as checks;
    pub use netsplit_programs::exec;
}

/// Old names of items in `crate::registry`.
pub(crate) mod in_registry {
    pub use netsplit_core::registry::{UnknownNameError as Unknown, UnsupportedWorkloadError as NotServed};
    pub use netsplit_systems::catalog::{BUGGY_VARIANTS as WEAKENED, BUGGY_VARIANTS as ZOO};
}

/// Old names of items in `crate::serve::directory`.
pub(crate) mod in_serve_directory {
    pub use crate::serve::directory::DirectoryDisk as Folder;
}

/// Old names of items in `crate::serve::layout`.
pub(crate) mod in_serve_layout {
    pub use crate::serve::layout::{LayoutError as NoPlace, MAX_NODES as MOST_NODES};
}

/// Old names of items in `crate::serve::node`.
pub(crate) mod in_serve_node {
    pub use crate::serve::node::NodeError as Ended;
}

/// Old names of items in `crate::serve::redis`.
pub(crate) mod in_serve_redis {
    pub use crate::serve::redis::{
        RedisSetupError as Unusable, appendfsync_value as word, resolve_url as address, server_args as arguments,
    };
}

impl Runs {
    #[doc(hidden)]
    pub fn below(root: &std::path::Path, below: &[&str]) -> std::io::Result<Runs> {
        Self::scan(root, below)
    }
}

#[doc(hidden)]
impl Layout {
    pub fn names(&self) -> Vec<std::sync::Arc<str>> {
        self.node_names()
    }

    pub fn free(nodes: u16) -> Result<Layout, LayoutError> {
        Self::on_free_ports(nodes)
    }

    #[must_use]
    pub fn on(self, redis: Option<std::net::SocketAddr>) -> Layout {
        self.with_redis(redis)
    }

    pub fn must_be_free(&self) -> Result<(), LayoutError> {
        self.check_ports_free()
    }

    pub fn clients_of(&self, node: &str) -> std::net::SocketAddr {
        self.client_addr(node)
    }

    pub fn book(&self) -> netsplit_runtime::net::AddressBook {
        self.address_book()
    }
}

/// Old names of items in `crate::browse::index`.
pub(crate) mod in_browse_index {
    pub use crate::browse::index::render_html as text;
}

/// Old names of items in `crate::serve`.
pub(crate) mod in_serve {
    pub use crate::serve::directory as folder;
}

#[cfg(test)]
mod tests {
    use std::any::type_name;

    #[test]
    fn the_old_path_of_the_direct_module_has_the_old_names() {
        assert_eq!(type_name::<crate::direct::Driven>(), type_name::<crate::simulate::direct::DriveOutcome>());
        assert_eq!(type_name::<crate::direct::Trouble>(), type_name::<crate::simulate::direct::FaultConfig>());
    }
}
