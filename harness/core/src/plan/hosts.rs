//! Checks the names of the hosts in a plan.

use std::collections::BTreeSet;

use netsplit_nemesis::target::{LEADER, NEXT_LEADER, RECEIVER, SENDER};
use netsplit_nemesis::{CLIENTS, Cluster};

use super::Plan;

/// The limit on the fsync latency of a disk.
const MAX_SYNC_MS: u64 = 60_000;

impl Plan {
    /// Checks that every host name in the plan is valid, unambiguous and part of `cluster`.
    pub(crate) fn validate_hosts(&self, cluster: &Cluster) -> Result<(), String> {
        let hosts = cluster.hosts();
        for (index, node) in self.nodes.iter().enumerate() {
            if !self.deployment.is_valid_node_name(node)
                || [CLIENTS, LEADER, NEXT_LEADER, SENDER, RECEIVER].contains(&node.as_str())
                || hosts[index + 1..].contains(node)
            {
                return Err(format!("`{}` is not a valid node name", node.escape_debug()));
            }
        }
        let is_known = |host: &String| host == CLIENTS || hosts.contains(host);
        if let Some(node) = self.dead.iter().find(|node| !self.nodes.contains(node) || self.finale_nodes.contains(node))
        {
            return Err(format!(
                "`{}` cannot be listed as dead: it is not a node, or it gets final reads",
                node.escape_debug()
            ));
        }
        let mut seen_step_ids = BTreeSet::new();
        for step in &self.schedule {
            if let Some(error) = step.fault.validation_error(cluster) {
                return Err(format!("fault {} {error}", step.id));
            }
            if !seen_step_ids.insert(step.id) {
                return Err(format!("two faults have the id {}", step.id));
            }
        }
        let mut seen_links = BTreeSet::new();
        for link in &self.latencies {
            let is_new = seen_links.insert((&link.a, &link.b));
            if !is_new || link.ms.choices().is_empty() {
                return Err(format!(
                    "the link {}–{} needs exactly one entry with a latency",
                    link.a.escape_debug(),
                    link.b.escape_debug()
                ));
            }
            if !is_known(&link.a) || !is_known(&link.b) || link.ms.max() > 60_000 {
                return Err(format!(
                    "the latency of the link {}–{} is invalid: both hosts must exist, and the limit is 60 s",
                    link.a.escape_debug(),
                    link.b.escape_debug()
                ));
            }
        }
        if let Some(ms) = self.normal_sync_ms.filter(|ms| *ms > MAX_SYNC_MS) {
            return Err(format!("the fsync latency of {ms} ms is invalid: the limit is 60 s"));
        }
        if let Some((host, ms)) = self.syncs_ms.iter().find(|(host, ms)| !hosts.contains(host) || **ms > MAX_SYNC_MS) {
            return Err(format!(
                "the fsync latency of {ms} ms on `{}` is invalid: the host must exist, and the limit is 60 s",
                host.escape_debug()
            ));
        }
        if BTreeSet::from_iter(&self.finale_nodes).len() < self.finale_nodes.len() {
            return Err("a node is listed twice for the final reads".into());
        }
        match self.destinations().find(|node| !self.nodes.contains(node)) {
            Some(node) => Err(format!("an operation is sent to `{}`, which is not a node", node.escape_debug())),
            None => Ok(()),
        }
    }
}
