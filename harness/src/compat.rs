//! Paths of earlier releases that are not part of the documented API. The crate root re-exports them.

#[doc(hidden)]
pub use netsplit_campaign as campaign;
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

#[doc(hidden)]
pub use crate::{capsule as store, cli as program, pipeline as trial};

/// The modules that execute batches of runs.
#[doc(hidden)]
pub mod sweep {
    pub use netsplit_campaign as campaign;
    pub use netsplit_campaign::{SweepError as NotRun, cell, counterexamples, jobs, statistics};
    pub use netsplit_learn::{matrix as comparison, planted_bugs, servers, speed};
    pub use netsplit_report::table;
    pub use netsplit_testing::explore;
}

/// Old names and undocumented items of `crate::capsule`.
pub(crate) mod in_capsule {
    pub use netsplit_core::capsule::{
        Bug, LOG_FILE, OutputFiles, Provenance, Reports, RequiredOperation, capsule_path, choose_project,
        create_output_dir, digest, output_files, read_system_and_workload, resolve_latest, run_dir_name, transcript,
        update_latest_link, write_atomically, write_run_dir,
    };
    pub use netsplit_core::capsule::{
        CapsuleError as BadCapsule, RequiredOperation as Needed, capsule_path as capsule_of, output_files as files,
        run_dir_name as name,
    };
    pub use netsplit_core::capsule::{
        OutputFiles as Files, update_latest_link as point_latest, write_run_dir as write,
    };
}

/// Old names of items in `crate::cluster`.
pub(crate) mod in_cluster {
    pub use netsplit_programs::cluster::{
        ConfigFileError as BadFile, ConsistencyGuarantee as Promised, ProgramDigests as Programs,
        ProgramsNotAllowedError as NotAllowed,
    };
    pub use netsplit_programs::cluster::{built_in as ready_made, line_protocol as lines};
}

/// Old names and undocumented items of `crate::judge`.
pub(crate) mod in_judge {
    pub use netsplit_core::judge::misconfiguration_hint as hint;
    pub use netsplit_core::judge::{CheckerResult as Judged, check_run as judge};
    pub use netsplit_core::judge::{
        EXIT_HARNESS_FAILURE, checks, collect_findings, convergence, coverage, crashes, data_loss, effects, experiment,
        invariants, misconfiguration_hint, monotonic, no_success_reason, overall_verdict, recovery, run_checkers,
        signature, stack_trace, total_operations, violation_time, worst_exit_code,
    };
}

/// Old names and undocumented items of `crate::plan`.
pub(crate) mod in_plan {
    pub use netsplit_core::plan::MANUAL_NEMESIS as BY_HAND;
    pub use netsplit_core::plan::{FORMAT, MANUAL_NEMESIS, case, default_mix, latency, logins, seeds};
}

/// Old names and undocumented items of `crate::recording`.
pub(crate) mod in_recording {
    pub use netsplit_core::recording::{
        EarlyTermination as Panicked, MonotonicReading as Reading, NodeFailure as Mistake, StuckNode as Stuck,
    };
    pub use netsplit_core::recording::{
        checks, content_digest, crashes, digest, error_kinds, format_timestamp, log, node_errors, transcript,
    };
}

/// Old names and undocumented items of `crate::report`.
pub(crate) mod in_report {
    #[expect(deprecated, reason = "the name is released")]
    pub use netsplit_report::Often;
    pub use netsplit_report::TerminalOptions as Paper;
    pub use netsplit_report::{
        SCRIPTS, context, escaped_for_markdown, format_count, formatting, layout, message_trace, table, verdict_style,
    };
}

/// Old names and undocumented items of `crate::shrink`.
pub(crate) mod in_shrink {
    pub use netsplit_core::shrink::ShrinkError as Failed;
    pub use netsplit_core::shrink::ShrinkResult as Shrunk;
    pub use netsplit_core::shrink::{search_limits, shrink_within, with_experiments, work};
}

/// Old names and undocumented items of `crate::simulate`.
pub(crate) mod in_simulate {
    pub use netsplit_core::simulate::{
        EarlyEnd, EarlyTermination, Exit, Recording, StuckNode, UnfinishedRun, checks, debug, error_kinds, exec, log,
        node_errors, observed_calls, panics, probe_engine, processes, redis_kind, redis_server, require_engine,
        run_idle, run_with_debugging, timeouts, topology,
    };
    pub use netsplit_core::simulate::{EarlyTermination as Panicked, StuckNode as Stuck, run_idle as idle};
    pub use netsplit_core::simulate::{ProgramError as NoPrograms, SimulationError as NoRun};
}

/// Old names of items in `crate::registry`.
pub(crate) mod in_registry {
    pub use netsplit_core::registry::UnknownNameError as Unknown;
    pub use netsplit_core::registry::UnsupportedWorkloadError as NotServed;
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

impl crate::browse::runs::Runs {
    #[doc(hidden)]
    pub fn below(root: &std::path::Path, below: &[&str]) -> std::io::Result<crate::browse::runs::Runs> {
        Self::scan(root, below)
    }
}

impl crate::serve::layout::Layout {
    #[doc(hidden)]
    pub fn names(&self) -> Vec<std::sync::Arc<str>> {
        self.node_names()
    }

    #[doc(hidden)]
    pub fn free(nodes: u16) -> Result<crate::serve::layout::Layout, crate::serve::layout::LayoutError> {
        Self::on_free_ports(nodes)
    }

    #[doc(hidden)]
    #[must_use]
    pub fn on(self, redis: Option<std::net::SocketAddr>) -> crate::serve::layout::Layout {
        self.with_redis(redis)
    }

    #[doc(hidden)]
    pub fn must_be_free(&self) -> Result<(), crate::serve::layout::LayoutError> {
        self.check_ports_free()
    }

    #[doc(hidden)]
    pub fn clients_of(&self, node: &str) -> std::net::SocketAddr {
        self.client_addr(node)
    }

    #[doc(hidden)]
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
