//! The hosts of a deployment, and the names and limits that it adds to a plan.

use std::sync::Arc;
use std::time::Duration;

use netsplit_nemesis::{Nemesis, Step};
use netsplit_runtime::system::System;
use netsplit_workloads::Workload;

use super::{Deployment, NodeKind, RustNodes};
use crate::model::Model;
use crate::plan::Plan;

/// The maximum number of nodes in a run, including those of `[services.*]` tables.
pub const MAX_NODES: u64 = 128;

/// The part of a [`Deployment`] that describes its hosts.
pub trait Layout {
    /// Returns the kind of the nodes.
    fn node_kind(&self) -> Box<dyn NodeKind + '_> {
        Box::new(RustNodes)
    }

    /// Returns the only system and the workloads of a deployment that defines its own. Rust nodes run any system of a
    /// registry.
    fn own_system(&self) -> Option<(&'static System, Vec<&'static Workload>)> {
        None
    }

    /// Returns the nemeses that can be selected by name, although no listing and no swarm includes them.
    fn unlisted_nemeses(&self) -> &'static [Nemesis] {
        &[]
    }

    /// Returns the deployment that runs `system`, which is another variant of the same design.
    fn for_variant(&self, _system: &str) -> Arc<dyn Deployment> {
        Arc::new(RustNodes)
    }

    /// Returns the command-line arguments that select a system and a model.
    fn system_flags(&self, system: &str, model: Option<Model>) -> String {
        system.to_owned() + &model.map_or_default(Model::flag)
    }

    /// Returns the names of all nodes. The first `client_facing_count` nodes receive client requests.
    fn node_names(&self, client_facing_count: usize) -> Vec<String> {
        (1..=client_facing_count).map(|number| format!("n{number}")).collect()
    }

    /// Returns the value of `--nodes` that generates `nodes`.
    fn count_scalable_nodes(&self, nodes: &[String]) -> usize {
        nodes.len()
    }

    /// Fails if the deployment cannot have `count` nodes that receive client requests.
    fn check_node_count(&self, _count: usize) -> Result<(), String> {
        Ok(())
    }

    /// Returns the nodes among `nodes` that receive client requests.
    fn client_facing_nodes(&self, nodes: &[String]) -> Vec<String> {
        nodes.to_vec()
    }

    /// Returns whether `node` has a name that a node can have.
    fn is_valid_node_name(&self, node: &str) -> bool {
        (1..=32).contains(&node.len()) && node.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'-')
    }

    /// Returns whether `node` runs a job instead of a server.
    fn is_job(&self, _node: &str) -> bool {
        false
    }

    /// Returns whether either node can take over the requests of the other.
    fn are_interchangeable(&self, _node: &str, _other: &str) -> bool {
        true
    }

    /// Returns the time between the stop signal and `SIGKILL`, if `node` has its own.
    fn stop_grace_ms(&self, _node: &str) -> Option<u64> {
        None
    }

    /// Returns whether the links between the nodes have the latency of a local network, which a plan stores as zero.
    fn has_local_network(&self) -> bool {
        false
    }

    /// Returns an error message if a fault names something that the deployment does not define.
    fn find_undefined_name(&self, _schedule: &[Step], _nodes: &[String]) -> Option<String> {
        None
    }

    /// Returns whether the operations of `workload` are [actions](crate::recording::action_record).
    fn runs_actions(&self, _workload: &str) -> bool {
        false
    }

    /// Returns the most reads and writes in one operation, if a setting determines that number.
    fn max_steps_per_operation(&self) -> u64 {
        1
    }

    /// Returns the longest waits that the deployment adds to a run of `plan`.
    fn waits(&self, _plan: &Plan) -> Waits {
        Waits::default()
    }
}

/// Upper bounds on the waits that a deployment adds to a run.
#[derive(Default)]
pub struct Waits {
    /// The time for all rules after the final reads.
    pub all_rules: Duration,
    /// The time for the slowest rule.
    pub slowest_rule: Duration,
    /// The time for one action, with its retries.
    pub action: Duration,
    /// The time for the test commands after the main phase.
    pub test_commands: Duration,
    /// The time for late work and open requests, if the run checks its recovery. Such a run also repeats its final reads.
    pub recovery: Option<Duration>,
}
