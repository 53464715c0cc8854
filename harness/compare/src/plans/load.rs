//! Sends the workload, and the probes that time a pause.
//!
//! During a fault, every region sends a *steady* read and update in each interval, so that even a region with few clients
//! shows each pause. The figures weight the regions by their clients.

use std::collections::BTreeMap;
use std::ops::Range;

use netsplit_workloads::{Op, PlannedOp};
use rand::RngExt;

use super::planner::{Client, Planner};
use crate::inputs::{ComparisonSettings, Popularity, Traffic};
use crate::plan::to_millis;
use crate::statistics::{to_f64, to_u64};

/// The keys of the steady updates. An update hides the loss of an earlier update of its key.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum UpdateKeys {
    /// All nodes update the same few keys.
    Shared,
    /// Each node has its own keys, so one side of a partition does not hide what the other side loses.
    PerNode,
    /// Each update has its own key, so a recovery does not hide an earlier loss.
    Unique,
}

/// The purpose of a key.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Key {
    /// The key with this rank in the study's workload.
    Workload(usize),
    SteadyRead(usize),
    SteadyUpdate(usize, usize),
}

/// Sends requests through a planner.
pub(super) struct Load<'p, 'a> {
    planner: &'p mut Planner<'a>,
    popularity: Option<Popularity>,
    numbers: BTreeMap<Key, usize>,
    /// Whether the reads of a study's workload are redirects, which count a click.
    has_clicks: bool,
}

impl<'p, 'a> Load<'p, 'a> {
    pub(super) fn new(planner: &'p mut Planner<'a>) -> Load<'p, 'a> {
        let popularity = planner.settings.traffic.map(Popularity::new);
        Load { popularity, planner, numbers: BTreeMap::new(), has_clicks: false }
    }

    pub(super) fn with_clicks(self) -> Load<'p, 'a> {
        Load { has_clicks: true, ..self }
    }

    fn number(&mut self, key: Key) -> usize {
        *self.numbers.entry(key).or_insert_with(|| self.planner.new_key())
    }

    fn workload_key(&mut self) -> Option<usize> {
        let popularity = self.popularity.as_ref()?;
        let rank = popularity.choose(&mut self.planner.rng);
        let share = popularity.share(rank);

        let key = self.number(Key::Workload(rank));
        self.planner.key_shares.insert(key, share);
        Some(key)
    }

    fn workload_read(&mut self, key: usize) -> Op {
        let read = self.planner.read(key);
        if self.has_clicks { Op { args: Vec::new(), ..read } } else { read }
    }

    /// Sends the workload alone.
    pub(super) fn send_workload(&mut self, period_ms: &Range<u64>) {
        self.send_workload_except(period_ms, 0.0);
    }

    /// Sends the workload, without this many reads per second of each region.
    fn send_workload_except(&mut self, period_ms: &Range<u64>, steady_read_rate: f64) {
        let Some(Traffic { rate, reads: read_share, .. }) = self.planner.settings.traffic else {
            return self.planner.send_default_workload(period_ms);
        };
        let regions = &self.planner.placement.regions;
        let seconds = to_f64(period_ms.end - period_ms.start) / 1000.0;

        for region in regions.with_clients() {
            let share = regions.client_share(region);
            let requests = share * f64::from(rate) * seconds;
            let reads = to_u64(requests * read_share - steady_read_rate * seconds);
            let writes = to_u64(requests * (1.0 - read_share));

            for index in 0..reads + writes {
                let at_ms = self.planner.rng.random_range(period_ms.clone());
                let key = self.workload_key().expect("the study has a workload");
                let op = if index < reads { self.workload_read(key) } else { self.planner.write(key) };
                self.planner.send(Client::workload(region), at_ms, op);
            }
        }
    }

    /// Sends the workload and the steady requests from the warm-up until the end of `fault_ms`. Returns the key of each
    /// node's first steady update during the fault.
    pub(super) fn send_with_probes(&mut self, fault_ms: &Range<u64>, keys: UpdateKeys) -> BTreeMap<String, usize> {
        let period_ms = fault_ms.start.saturating_sub(self.planner.warm_up_ms())..fault_ms.end;
        let interval = self.planner.settings.request_interval();
        self.send_workload_except(&period_ms, 1.0 / interval.as_secs_f64());

        let placement = self.planner.placement;
        let regions = if self.planner.has_registers() { placement.regions.with_clients() } else { Vec::new() };
        let times = period_ms.step_by(usize::try_from(to_millis(interval)).unwrap_or(usize::MAX));
        let mut first_keys = BTreeMap::new();

        for (index, at_ms) in times.enumerate() {
            for &region in &regions {
                let turn = (index + region) % ComparisonSettings::STEADY_KEYS as usize;
                let node = self.planner.route(at_ms, region);
                let node_index = placement.nodes.iter().take_while(|(other, _)| *other != node).count();
                let key = self.number(match keys {
                    UpdateKeys::Shared => Key::SteadyUpdate(0, turn),
                    UpdateKeys::PerNode => Key::SteadyUpdate(node_index, turn),
                    UpdateKeys::Unique => Key::SteadyUpdate(index, region),
                });
                if at_ms >= fault_ms.start {
                    first_keys.entry(node.clone()).or_insert(key);
                }
                let op = self.planner.write(key);
                self.planner.send_routed(Client::probe(region), PlannedOp { at_ms, node, op });

                self.send_steady_read(region, at_ms, turn);
            }
        }
        first_keys
    }

    /// A steady read is part of a study's workload, because its key decides whether a cache can serve it.
    fn send_steady_read(&mut self, region: usize, at_ms: u64, turn: usize) {
        if let Some(key) = self.workload_key() {
            let op = self.workload_read(key);
            self.planner.send(Client::workload(region), at_ms, op);
        } else {
            let key = self.number(Key::SteadyRead(turn));
            let op = self.planner.read(key);
            self.planner.send(Client::probe(region), at_ms, op);
        }
    }
}
