//! Runs the exhaustive search from a `#[test]`.

use netsplit_core::exhaustive::placements::choose_families;
use netsplit_core::exhaustive::{self, Search, SearchError};
use netsplit_core::judge::Overall;
use netsplit_core::plan::Config;
use netsplit_core::plan::case::Case;
use netsplit_core::plan::default_mix::workloads_for_model;

use super::{Exploration, ExplorationResult, print_warning, run_case};

impl Exploration {
    /// Tries the placements until one fails.
    pub(super) fn search(&self, seed: u64) -> Result<ExplorationResult, SearchError> {
        let generate = |config: &Config| Case::generate(seed, config, &self.registry);
        let sample = generate(&self.config)?;
        let workloads = workloads_for_model(&self.registry, sample.system, sample.model);
        let families = choose_families(&sample, self.named_faults.as_deref())?;

        let search = Search::new(&self.config, &workloads, &families, &generate)?;
        if search.pairs.left_out > 0 {
            print_warning(&format!(
                "the search leaves out {} pairs of an operation with a fault",
                search.pairs.left_out
            ));
        }
        if search.placements.left_out > 0 {
            print_warning(&format!("the search leaves out {} placements", search.placements.left_out));
        }

        let mut result = ExplorationResult::default();
        for attempt in search.attempts() {
            let trial = run_case(search.plan(attempt)?);
            let verdict = exhaustive::verdict(&trial);
            if verdict == Overall::Valid {
                result.valid += 1;
                continue;
            }

            // One inconclusive load is enough to leave the search without a pass.
            result.record_run(trial, |trial, signature| self.shrink_and_save(trial, signature));
            return Ok(if verdict == Overall::Vacuous { ExplorationResult { valid: 0, ..result } } else { result });
        }
        Ok(result)
    }
}
