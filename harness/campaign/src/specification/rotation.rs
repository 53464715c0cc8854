//! Orders the scenarios of a campaign that its time budget may end early.
//!
//! The systems take turns, so that the campaign tests them all. The first seed selects where the campaign starts, so that
//! successive nights reach different scenarios.

use std::collections::BTreeMap;

use netsplit_runtime::node::rng::labeled_rng;
use rand::RngExt;

use super::spec::Spec;

/// The limit on a rotation. It is far above the typical number of scenarios, and far below the 100,000 seeds of a night.
const MAX_ROTATION: u64 = 10_000;

/// Returns the value of [`Spec::rotation`]. Seed 0 has no rotation, because the best scenarios are listed first.
pub(super) fn for_first_seed(first_seed: u64) -> u64 {
    if first_seed == 0 { 0 } else { labeled_rng(first_seed, "rotation").random_range(0..MAX_ROTATION) }
}

impl Spec {
    /// Returns the index of the cell that runs at `position` in every round.
    pub(super) fn cell_at(&self, position: usize) -> usize {
        let Some(rotation) = self.rotation else { return position };

        let mut by_system: BTreeMap<&str, Vec<usize>> = BTreeMap::new();
        for (index, cell) in self.cells.iter().enumerate() {
            by_system.entry(&cell.system).or_default().push(index);
        }
        let mut systems: Vec<Vec<usize>> = by_system.into_values().collect();
        systems.sort();

        // Dividing the rotation keeps the first system independent of that system's first cell.
        let cell_rotation = rotation / systems.len() as u64;
        rotate(&mut systems, rotation);
        for cells in &mut systems {
            rotate(cells, cell_rotation);
        }

        let turn = |number| systems.iter().filter_map(move |cells| cells.get(number).copied());
        (0..self.cells.len()).flat_map(turn).nth(position).expect("the position is below the number of cells")
    }

    /// Returns the distance from the first seed to the seed that `nemesis` gets in `round`.
    ///
    /// If the seed is an index into a list of scenarios, the first seeds of all nights can select the same scenario. The
    /// campaign then starts later in its range of seeds, and wraps around at the end.
    pub(super) fn seed_index(&self, nemesis: &str, round: u64) -> u64 {
        let rotation = self.rotation.filter(|_| self.deployment().enumerates_scenarios(nemesis)).unwrap_or(0);
        let index = round.saturating_add(rotation);
        self.seeds.and_then(|count| index.checked_rem(count)).unwrap_or(index)
    }
}

fn rotate<T>(items: &mut [T], rotation: u64) {
    let distance = rotation % items.len() as u64;
    items.rotate_left(usize::try_from(distance).expect("the distance is below the length"));
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;
    use crate::specification::shard::Shard;
    use crate::specification::spec::Cell;
    use crate::tests::test_spec;

    fn night(number: u64, cells: &[Cell]) -> Spec {
        let first_seed = number * 100_000;
        Spec { cells: cells.to_vec(), first_seed, rotation: Some(for_first_seed(first_seed)), ..test_spec(1, 40) }
    }

    fn runs(spec: &Spec) -> Vec<(Cell, u64)> {
        let tasks = (spec.canary_runs..spec.total_runs().unwrap()).filter_map(|number| spec.task(number));
        tasks.map(|task| (task.draw.cell, task.draw.seed)).collect()
    }

    fn two_systems() -> Vec<Cell> {
        let cells_of = |system| ["a", "b", "c", "d"].map(|workload| Cell::new(system, workload, "crash"));
        [cells_of("redis"), cells_of("crdt")].concat()
    }

    #[test]
    fn nights_with_time_for_one_run_reach_every_scenario() {
        let first_cells: BTreeSet<Cell> =
            (1..80).map(|number| runs(&night(number, &two_systems())).remove(0).0).collect();
        assert_eq!(first_cells.len(), 8);

        let application = [Cell::new("web", "actions", "application")];
        let scenarios: BTreeSet<u64> = (1..200).map(|number| runs(&night(number, &application))[0].1 % 20).collect();
        assert_eq!(scenarios.len(), 20);
    }

    #[test]
    fn shards_with_a_rotation_have_the_runs_of_a_campaign_without_one() {
        let spec = night(7, &[two_systems(), vec![Cell::new("web", "actions", "application")]].concat());
        let shard_runs = |index| runs(&Spec { shard: Shard::new(index, 3).unwrap(), ..spec.clone() });
        let mut rotated: Vec<_> = (1..=3).flat_map(shard_runs).collect();
        let mut plain = runs(&Spec { rotation: None, ..spec });

        rotated.sort();
        plain.sort();
        assert_eq!(rotated, plain);
    }
}
