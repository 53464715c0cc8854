//! Chooses the load for a seed. Seed 0 uses the default load, and every other seed uses a random variation.

use netsplit_runtime::node::rng::labeled_rng;
use netsplit_workloads::Workload;
use netsplit_workloads::load::{self, KeyDistribution};

use super::ScriptGenerator;
use crate::view::ClusterView;

impl ClusterView<'_> {
    /// Returns the number of clients and the request rate for a seed, given their default values.
    pub(crate) fn clients_and_rate(&self, seed: u64, (default_clients, default_rate): (usize, u32)) -> (usize, u32) {
        if !self.application.actions.is_empty() {
            return crate::application::actions::clients_and_rate(self, seed);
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

    /// Returns the key distribution for a seed and the function that generates operations on those keys. Returns `None`
    /// if the workload has no keys to vary.
    pub(crate) fn key_distribution(
        &self,
        workload: &Workload,
        seed: u64,
    ) -> Option<(KeyDistribution, ScriptGenerator)> {
        if self.has_single_object(workload.name) {
            return None;
        }
        let (default_keys, generate_scripts) = self.definition(workload.name)?.key_generation?;
        let seed_keys = if seed == 0 { default_keys } else { default_keys.randomized(&mut labeled_rng(seed, "keys")) };
        Some((self.keys.map_or(seed_keys, |count| seed_keys.with_fixed_keys(count.get().into())), generate_scripts))
    }
}
