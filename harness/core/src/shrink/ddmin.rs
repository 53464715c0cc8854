//! Delta debugging: removes chunks of a list, halving the chunk size until no single item can be removed.
//!
//! Source: Zeller & Hildebrandt, "Simplifying and isolating failure-inducing input", IEEE TSE 28(2), 2002. The paper
//! tries both subsets and their complements. This implementation tries only the complements, because the shrinking
//! passes begin with a guess based on the evidence.

use super::Search;
use crate::plan::Plan;
use crate::simulate::SimulationError;

/// Removes as many items from the plan as possible. `list_items` returns the removable items of a plan, and
/// `remove_items` returns the plan with the given items removed. On return, no single remaining item can be removed.
pub fn ddmin<T: Sync>(
    search: &mut Search<'_>,
    list_items: impl Fn(&Plan) -> Vec<T>,
    remove_items: impl Fn(&Plan, &[T]) -> Plan + Sync,
) -> Result<(), SimulationError> {
    let mut chunk_size = list_items(search.plan()).len();
    let mut start = 0;
    let mut has_removed = false;
    while chunk_size > 0 {
        let plan = search.plan().clone();
        let items = list_items(&plan);
        let chunks = items.get(start..).unwrap_or_default().chunks(chunk_size);
        if let Some(chunk_index) = search.try_candidates(chunks.map(|chunk| remove_items(&plan, chunk)))? {
            start += chunk_index * chunk_size;
            has_removed = true;
            continue;
        }

        // A removal can make an earlier item removable, so repeat the single-item sweep until it removes nothing.
        if chunk_size > 1 || !has_removed {
            chunk_size /= 2;
        }
        start = 0;
        has_removed = false;
    }
    Ok(())
}
