//! The load of a seed. Seed 0 has the usual one, and every other seed one of its own.

use netsplit_runtime::node::dice::dice;
use netsplit_workloads::Workload;
use netsplit_workloads::load::{self, Keys};

use super::ClusterView;
use super::workloads::Generate;

impl ClusterView<'_> {
    /// How many clients a seed has and their rate, where these are the usual ones.
    pub(crate) fn clients_and_rate(&self, seed: u64, (clients, rate): (usize, u32)) -> (usize, u32) {
        let usual = (clients, self.rate.unwrap_or(rate));
        if seed == 0 { usual } else { load::clients_and_rate(&mut dice(seed, "clients and rate"), usual.1) }
    }

    /// The keys of a seed, and what deals operations on them; `None` if the workload has no keys to vary.
    pub(crate) fn keys(&self, workload: &Workload, seed: u64) -> Option<(Keys, Generate)> {
        if self.has_one_object(workload.name) {
            return None;
        }
        let (usual, generate) = self.definition(workload.name)?.keys?;
        let drawn = if seed == 0 { usual } else { usual.varied(&mut dice(seed, "keys")) };
        Some((self.keys.map_or(drawn, |count| drawn.lasting(count.get().into())), generate))
    }
}
