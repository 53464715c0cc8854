//! Implements [`Server`] for a config: chooses the load for a seed, and asks a node whether it is ready and who leads.
//!
//! Seed 0 uses the default load, and every other seed uses a random variation.

use std::sync::Arc;
use std::time::Duration;

use futures::future::LocalBoxFuture;
use netsplit_core::deployment::{CallAttempt, Server};
use netsplit_runtime::net::Net;
use netsplit_runtime::node::rng::labeled_rng;
use netsplit_workloads::Workload;
use netsplit_workloads::load::{self, KeyDistribution};

use super::ScriptGenerator;
use crate::application::actions;
use crate::config_types::ProgramCluster;
use crate::requests::{RedirectTarget, RequestArgs, RequestPurpose, Requester, Routes, to_plain_text};

/// The responses with which a node reports that it is the leader.
const IS_LEADER_RESPONSES: [&str; 6] = ["true", "t", "1", "leader", "master", "primary"];

impl ProgramCluster {
    /// Returns the key distribution for a seed and the function that generates operations on those keys. Returns `None`
    /// if the workload has no keys to vary.
    pub(crate) fn key_generation(&self, workload: &Workload, seed: u64) -> Option<(KeyDistribution, ScriptGenerator)> {
        if self.has_single_object(workload.name) {
            return None;
        }
        let (default_keys, generate_scripts) = self.definition(workload.name)?.key_generation?;
        let seed_keys = if seed == 0 { default_keys } else { default_keys.randomized(&mut labeled_rng(seed, "keys")) };
        Some((self.keys.map_or(seed_keys, |count| seed_keys.with_fixed_keys(count.get().into())), generate_scripts))
    }
}

impl Server for ProgramCluster {
    fn timeouts(&self) -> Vec<Duration> {
        self.timeouts.iter().flatten().map(|timeout| timeout.0).collect()
    }

    fn clients_and_rate(&self, seed: u64, (default_clients, default_rate): (usize, u32)) -> (usize, u32) {
        if !self.application.actions.is_empty() {
            return actions::clients_and_rate(self, seed);
        }
        let defaults = (default_clients, self.rate.unwrap_or(default_rate));
        let (clients, rate) = if seed == 0 {
            defaults
        } else {
            load::random_clients_and_rate(&mut labeled_rng(seed, "clients and rate"), defaults.1)
        };
        let test_commands = self.application.test_commands.as_ref().filter(|_| self.workloads().len() == 1);
        (clients, test_commands.map_or(rate, |tests| rate.min(tests.max_rate)))
    }

    fn key_distribution(&self, workload: &Workload, seed: u64) -> Option<KeyDistribution> {
        self.key_generation(workload, seed).map(|(keys, _)| keys)
    }

    fn probe_readiness<'a>(&'a self, net: &'a Net, node: &'a Arc<str>, timeout: Duration) -> CallAttempt<'a> {
        Box::pin(async move {
            let Some(request) = &self.ready else { return net.connect(node, self.port, timeout).await.map(drop) };
            let step = (request, RequestPurpose::Ready, RequestArgs::default());
            Requester::new(net, self.port, timeout).send(node, step).await.map(drop)
        })
    }

    fn query_leader<'a>(
        &'a self,
        net: &'a Net,
        nodes: &'a [String],
        node: &'a Arc<str>,
        timeout: Duration,
    ) -> LocalBoxFuture<'a, Option<Arc<str>>> {
        Box::pin(async move {
            let response =
                Requester::new(net, self.port, timeout).read(node, self.leader.as_ref()?, RequestArgs::default()).await;
            let response = to_plain_text(&response.ok()??).trim().to_lowercase();
            if IS_LEADER_RESPONSES.contains(&response.as_str()) {
                return Some(node.clone());
            }
            // A number is not treated as a node name, because `1` could mean either "true" or node 1.
            Routes::new(self, nodes)
                .resolve_node(&RedirectTarget::parse(&response).host.filter(|host| host.parse::<u64>().is_err())?)
        })
    }
}
