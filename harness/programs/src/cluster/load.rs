//! The load of a seed. Seed 0 has the usual one, and every other seed one of its own.

use netsplit_runtime::node::dice::labeled_rng;
use netsplit_workloads::Workload;
use netsplit_workloads::load::{self, KeyDistribution};

use super::ClusterView;
use super::workloads::ScriptGenerator;

impl ClusterView<'_> {
    /// How many clients a seed has and their rate, where these are the usual ones.
    pub(crate) fn clients_and_rate(&self, seed: u64, (clients, rate): (usize, u32)) -> (usize, u32) {
        let defaults = (clients, self.rate.unwrap_or(rate));
        if seed == 0 {
            defaults
        } else {
            load::clients_and_rate(&mut labeled_rng(seed, "clients and rate"), defaults.1)
        }
    }

    /// The keys of a seed, and what deals operations on them; `None` if the workload has no keys to vary.
    pub(crate) fn keys(&self, workload: &Workload, seed: u64) -> Option<(KeyDistribution, ScriptGenerator)> {
        if self.has_one_object(workload.name) {
            return None;
        }
        let (default_keys, generate) = self.definition(workload.name)?.keys?;
        let seed_keys = if seed == 0 { default_keys } else { default_keys.randomized(&mut labeled_rng(seed, "keys")) };
        Some((self.keys.map_or(seed_keys, |count| seed_keys.with_fixed_keys(count.get().into())), generate))
    }
}
