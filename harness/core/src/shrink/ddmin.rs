//! Delta debugging: chunks of a list are left out, in sizes that halve, until no single item can be.
//! Source: Zeller & Hildebrandt, "Simplifying and isolating failure-inducing input", IEEE TSE 28(2), 2002. Of the two
//! kinds of candidates there only the complements are tried: the passes begin with the guess that evidence gives.

use super::Search;
use crate::plan::Plan;
use crate::simulate::redis_kind::NoRedis;

/// Leaves out as many of the plan's `list_items` as it can; `remove_items` is the plan without some of them. At the end
/// none of them can be left out alone.
pub(super) fn ddmin<T: Sync>(
    search: &mut Search<'_>,
    list_items: impl Fn(&Plan) -> Vec<T>,
    remove_items: impl Fn(&Plan, &[T]) -> Plan + Sync,
) -> Result<(), NoRedis> {
    let mut chunk_size = list_items(search.plan()).len();
    while chunk_size > 0 {
        let removed_any = remove_chunks(search, chunk_size, &list_items, &remove_items)?;
        // What one removal makes possible may lie before it: single items are tried until none of them goes.
        chunk_size = if chunk_size == 1 && removed_any { 1 } else { chunk_size / 2 };
    }
    Ok(())
}

/// Tries every chunk of `chunk_size` items once, from the first to the last; says whether any could be left out.
fn remove_chunks<T: Sync>(
    search: &mut Search<'_>,
    chunk_size: usize,
    list_items: &impl Fn(&Plan) -> Vec<T>,
    remove_items: &(impl Fn(&Plan, &[T]) -> Plan + Sync),
) -> Result<bool, NoRedis> {
    let (mut start, mut removed_any) = (0, false);
    loop {
        let (plan, items) = (search.plan().clone(), list_items(search.plan()));
        let chunks = items.get(start..).unwrap_or_default().chunks(chunk_size);
        let Some(chunk_index) = search.try_candidates(chunks.map(|chunk| remove_items(&plan, chunk)))? else {
            return Ok(removed_any);
        };
        start += chunk_index * chunk_size;
        removed_any = true;
    }
}
