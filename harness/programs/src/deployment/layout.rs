//! Describes the hosts of a config to the core.

use std::sync::Arc;
use std::time::Duration;

use netsplit_core::deployment::{Deployment, Layout, NodeKind, RustNodes, Waits};
use netsplit_core::model::Model;
use netsplit_core::plan::Plan;
use netsplit_core::untrusted::shell_quote;
use netsplit_nemesis::{Nemesis, Step};
use netsplit_runtime::system::System;
use netsplit_workloads::Workload;

use crate::config_types::application::faults::find_undefined_name;
use crate::config_types::{ACTIONS_WORKLOAD, CLIENT_FACING_PREFIX, ProgramCluster, ProgramPlan, drills};
use crate::node_kinds;

/// The time for which a refused final action is repeated.
const FINAL_ACTION_RETRY_TIME: Duration = Duration::from_mins(1);

impl Layout for ProgramCluster {
    fn node_kind(&self) -> Box<dyn NodeKind + '_> {
        node_kinds::for_cluster(self)
    }

    fn own_system(&self) -> Option<(&'static System, Vec<&'static Workload>)> {
        Some((self.system(), self.workloads()))
    }

    fn unlisted_nemeses(&self) -> &'static [Nemesis] {
        if self.application.api.is_some() { drills::NEMESES } else { &[] }
    }

    fn for_variant(&self, system: &str) -> Arc<dyn Deployment> {
        match self.variant(system) {
            Some(cluster) => Arc::new(cluster),
            None => Arc::new(RustNodes),
        }
    }

    fn system_flags(&self, system: &str, model: Option<Model>) -> String {
        let system = self.file.as_deref().map_or(system.to_owned(), config_argument);
        let model_flag = model.map_or_default(Model::flag);
        let date_flag = self.date.as_ref().map_or_default(|date| format!(" --date {date}"));
        let real_time_flag = if self.real_time { " --real-time" } else { "" };
        format!("{system}{model_flag}{date_flag}{real_time_flag}")
    }

    fn node_names(&self, client_facing_count: usize) -> Vec<String> {
        ProgramCluster::node_names(self, client_facing_count)
    }

    fn count_scalable_nodes(&self, nodes: &[String]) -> usize {
        if self.has_command_nodes() { self.service_nodes(CLIENT_FACING_PREFIX, nodes).len() } else { 1 }
    }

    fn check_node_count(&self, count: usize) -> Result<(), String> {
        ProgramCluster::check_node_count(self, count)
    }

    fn client_facing_nodes(&self, nodes: &[String]) -> Vec<String> {
        ProgramCluster::client_facing_nodes(self, nodes)
    }

    fn is_valid_node_name(&self, node: &str) -> bool {
        // The config's own validation covers the names of its services.
        self.service_definition(node).is_some() || RustNodes.is_valid_node_name(node)
    }

    fn is_job(&self, node: &str) -> bool {
        self.is_job_node(node)
    }

    /// In an application, only another replica of the same service can take over.
    fn are_interchangeable(&self, node: &str, other: &str) -> bool {
        !self.node_kind().settings().has_services || self.service_name_of(node) == self.service_name_of(other)
    }

    fn stop_grace_ms(&self, node: &str) -> Option<u64> {
        self.service_definition(node)?.stop_grace_ms
    }

    fn has_local_network(&self) -> bool {
        self.application.local_network
    }

    fn find_undefined_name(&self, schedule: &[Step], nodes: &[String]) -> Option<String> {
        find_undefined_name(self, schedule, nodes)
    }

    fn runs_actions(&self, workload: &str) -> bool {
        workload == ACTIONS_WORKLOAD
    }

    fn max_steps_per_operation(&self) -> u64 {
        self.maelstrom.as_ref().map_or(1, |options| options.max_txn_length as u64)
    }

    fn waits(&self, plan: &Plan) -> Waits {
        let application = &self.application;
        let clock_step = plan.largest_clock_step();
        let action_time = application.max_action_time(plan.request_timeout()).saturating_add(FINAL_ACTION_RETRY_TIME);
        Waits {
            all_rules: application.max_check_time(clock_step),
            slowest_rule: application
                .checks()
                .map(|(_, _, check)| check.time_limit(clock_step))
                .max()
                .unwrap_or_default(),
            action: if plan.runs_actions() { action_time } else { Duration::ZERO },
            // The drivers and then the last command can each reach the timeout.
            test_commands: plan.test_commands().map_or_default(|tests| tests.timeout.saturating_mul(2)),
            // Actions have no late work and no probes, and their retries take up to two stall timeouts.
            recovery: plan.recovery_settings().map(|settings| {
                settings.late_work_timeout().saturating_add(settings.stall_timeout().saturating_mul(3))
            }),
        }
    }
}

/// Formats the path of a config file so that no command mistakes it for a system or a flag.
fn config_argument(file: &str) -> String {
    let is_clear = file.contains(std::path::is_separator) && !file.starts_with('-');
    if is_clear { shell_quote(file) } else { shell_quote(&format!("./{file}")) }
}
