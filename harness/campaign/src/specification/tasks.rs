//! Numbers the runs of a campaign. The canary runs come first, followed by one run of every cell for each seed in turn.
//! The runs execute in another order, which `run_order` defines.

use std::collections::BTreeMap;

use netsplit_runtime::node::rng::labeled_rng;
use rand::RngExt;

use super::canary;
use super::spec::{RunParams, Spec};
use crate::plan::seeds;

/// One in this many runs is repeated in a second process to check determinism. Canary runs are never repeated.
const RERUN_INTERVAL: u64 = 20;

/// The distance between the seeds of adjacent cells in one round. A seed determines the faults, so cells that shared it
/// would repeat one schedule, and their runs would not be independent samples.
const CELL_SEED_STRIDE: u64 = 1_000_000_000;

/// One run of a campaign that has yet to be executed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Task {
    /// The run's number, starting at 0. All shards use the same numbering.
    pub number: u64,
    /// The index of the run's cell in the campaign, or `None` for a canary run.
    pub cell: Option<usize>,
    /// The parameters that determine the run's plan.
    pub draw: RunParams,
    /// Whether to repeat the run in a second process and compare the digests.
    pub again: bool,
}

impl Spec {
    /// Returns the task for run `number`, or `None` if the run belongs to another shard or its seed is out of range.
    pub fn task(&self, number: u64) -> Option<Task> {
        let Some(index) = number.checked_sub(self.canary_runs) else {
            let params = canary::run_params(self.first_seed.checked_add(number)?);
            return self.shard.owns(number).then_some(Task { number, cell: None, draw: params, again: false });
        };
        let cell_count = self.cells.len() as u64;
        let (round, position) = (index / cell_count, index % cell_count);
        // Adding `round` rotates the cells across the shards. Every shard therefore runs every cell, even if the cell
        // count and the shard count share a divisor.
        if !self.shard.owns(round + position) || self.seeds.is_some_and(|seeds| round >= seeds) {
            return None;
        }
        let cell_index = self.cell_at(usize::try_from(position).expect("the index fits in usize"));
        let seed_index = self.seed_index(&self.cells[cell_index].nemesis, round);
        let seed = self.first_seed.checked_add(seed_index)?.wrapping_add(self.seed_offset(cell_index));
        let params = self.run_params(&self.cells[cell_index], seed);
        Some(Task { number, cell: Some(cell_index), draw: params, again: is_rerun(index) })
    }

    /// Returns the tasks that take the place of `task` if it tests nothing, in the order in which to try them.
    pub(crate) fn replacements(&self, task: &Task) -> impl Iterator<Item = Task> {
        let RunParams { cell, seed, .. } = &task.draw;
        let seeds = seeds::replacements(*seed, &cell.nemesis, self.deployment());
        seeds.filter(|_| task.cell.is_some()).map(|seed| Task { draw: self.run_params(cell, seed), ..task.clone() })
    }

    /// Returns what the cell at `cell_index` adds to the seeds of the campaign. It counts the cells system by system, so
    /// that a run has the same seed in a stored campaign whose systems alternate.
    fn seed_offset(&self, cell_index: usize) -> u64 {
        if self.deployment().enumerates_scenarios(&self.cells[cell_index].nemesis) {
            return 0;
        }

        let mut first_cells = BTreeMap::new();
        let ranks: Vec<_> = (self.cells.iter().enumerate())
            .map(|(index, cell)| (*first_cells.entry(&cell.system).or_insert(index), index))
            .collect();
        ranks.iter().filter(|rank| **rank < ranks[cell_index]).count() as u64 * CELL_SEED_STRIDE
    }

    /// Returns whether run `number` can have `seed`. In the journals of earlier releases, cells have no offsets.
    pub(crate) fn is_seed_of(&self, number: u64, seed: u64) -> bool {
        self.task(number).is_some_and(|task| {
            let offset = task.cell.map_or(0, |cell_index| self.seed_offset(cell_index));
            [seed, seed.wrapping_add(offset)].contains(&task.draw.seed)
                || self.replacements(&task).any(|other| other.draw.seed == seed)
        })
    }

    /// Returns the number of canary runs in this shard.
    pub fn shard_canary_runs(&self) -> u64 {
        self.canary_runs.saturating_add(self.shard.count() - self.shard.index()) / self.shard.count()
    }

    /// Like [`Self::shard_runs`], but without the canary runs.
    pub fn shard_scenario_runs(&self) -> Option<u64> {
        Some(self.shard_runs()? - self.shard_canary_runs())
    }

    /// Returns the number of runs in this shard, or `None` if only the time budget ends the campaign.
    pub fn shard_runs(&self) -> Option<u64> {
        let total_runs = self.total_runs()?;
        if !self.shard.is_partial() {
            return Some(total_runs);
        }
        let cell_count = self.cells.len() as u64;
        let runs_in_round = |round: u64| {
            // The shard runs the cells for which `round + cell` equals its zero-based index modulo the shard count.
            let shard_count = self.shard.count();
            let first_cell = (self.shard.index() - 1 + shard_count - round % shard_count) % shard_count;
            if first_cell < cell_count { (cell_count - first_cell).div_ceil(shard_count) } else { 0 }
        };
        let rounds = self.seeds?;
        let runs_per_cycle: u64 = (0..self.shard.count()).map(runs_in_round).sum();
        let remaining_runs: u64 = (0..rounds % self.shard.count()).map(runs_in_round).sum();
        let rounds = (rounds / self.shard.count()).saturating_mul(runs_per_cycle).saturating_add(remaining_runs);
        Some(self.shard_canary_runs().saturating_add(rounds))
    }
}

/// Returns `true` if the non-canary run at index `index` is repeated to check determinism.
///
/// One run in each block of 20 is chosen at a random offset, so that no cell is always or never chosen. The first run
/// is always chosen, so every campaign has a check. Canary runs are excluded because they reveal nothing about the
/// systems under test.
fn is_rerun(index: u64) -> bool {
    let (block, index) = (index / RERUN_INTERVAL, index % RERUN_INTERVAL);
    index == if block == 0 { 0 } else { labeled_rng(block, "run again").random_range(0..RERUN_INTERVAL) }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;
    use crate::registry::Registry;
    use crate::specification::options::CampaignOptions;
    use crate::specification::shard::Shard;
    use crate::tests::test_spec;

    fn run_numbers(spec: &Spec) -> Vec<u64> {
        let total = spec.total_runs().expect("the seed range is bounded");
        (0..total).filter(|number| spec.task(*number).is_some()).collect()
    }

    #[test]
    fn shards_are_disjoint_and_cover_every_run() {
        for (cell_count, shard_count) in [(1, 3), (2, 2), (4, 2), (5, 3), (7, 4)] {
            let unsharded_spec = test_spec(cell_count, 10);
            let mut seen_runs = BTreeSet::new();
            for shard_index in 1..=shard_count {
                let shard_spec = Spec {
                    shard: Shard::new(shard_index, shard_count).expect("the shard is valid"),
                    ..unsharded_spec.clone()
                };
                let shard_numbers = run_numbers(&shard_spec);
                assert_eq!(
                    Some(shard_numbers.len() as u64),
                    shard_spec.shard_runs(),
                    "{cell_count} cells, shard {shard_index} of {shard_count}"
                );
                let covered_cells: BTreeSet<_> = shard_numbers
                    .iter()
                    .filter_map(|number| shard_spec.task(*number))
                    .filter_map(|task| task.cell)
                    .collect();
                assert_eq!(
                    covered_cells.len(),
                    cell_count,
                    "shard {shard_index} of {shard_count} has some of every cell"
                );
                assert!(shard_numbers.into_iter().all(|number| seen_runs.insert(number)), "no run is done twice");
            }
            assert_eq!(seen_runs.into_iter().collect::<Vec<_>>(), run_numbers(&unsharded_spec));
        }
    }

    #[test]
    fn every_run_of_a_default_campaign_has_its_own_faults() {
        let registry = Registry::builtin();
        let options = CampaignOptions { systems: vec!["redis".into()], rate: Some(1), ..CampaignOptions::default() };
        let (spec, _) = Spec::from_options(options, Shard::default(), &registry).unwrap();

        let mut schedules = BTreeSet::new();
        for number in spec.canary_runs..spec.total_runs().unwrap() {
            let case = spec.task(number).unwrap().draw.generate_case(&registry).unwrap();
            assert!(schedules.insert(format!("{:?}", case.schedule)), "run {number} repeats {:?}", case.schedule);
        }
        assert_eq!(schedules.len(), 8 * spec.cells.len());
    }

    #[test]
    fn a_journal_can_have_the_seeds_of_an_earlier_release() {
        let spec = test_spec(2, 1);
        let second_cell = spec.canary_runs + 1;
        assert_eq!([100, 101, 1_000_000_100].map(|seed| spec.is_seed_of(second_cell, seed)), [true, false, true]);
    }

    #[test]
    fn sharding_does_not_change_a_task() {
        let unsharded_spec = test_spec(3, 4);
        let shard_spec = Spec { shard: Shard::new(2, 2).expect("the shard is valid"), ..unsharded_spec.clone() };
        for number in run_numbers(&shard_spec) {
            assert_eq!(shard_spec.task(number), unsharded_spec.task(number));
        }
    }

    #[test]
    fn five_percent_of_runs_are_repeated_across_all_cells() {
        let unsharded_spec = test_spec(20, 2000);
        let reruns: Vec<_> = run_numbers(&unsharded_spec)
            .into_iter()
            .filter_map(|n| unsharded_spec.task(n))
            .filter(|task| task.again)
            .collect();
        assert_eq!(reruns.len() as u64, 20 * 2000 / RERUN_INTERVAL);
        let cells: BTreeSet<_> = reruns.iter().filter_map(|task| task.cell).collect();
        assert_eq!(cells.len(), 20);
        assert_eq!(reruns[0].number, unsharded_spec.canary_runs, "the first run after the canary is always repeated");
    }
}
