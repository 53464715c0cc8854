//! Detects lost updates, in which two committed transactions read the same version of a key and both write that key.

use super::analysis::Analysis;
use super::decode::{Mop, Txns};
use super::findings::TransactionAnomaly;

/// Adds the lost updates in `txns` to `analysis`. `version_of` returns a value used to group reads of the same version.
/// Reads in one group are then compared in full.
pub(crate) fn find_lost_updates<'t, 'h: 't, V: Ord>(
    txns: &'t Txns<'h>,
    analysis: &mut Analysis,
    version_of: impl Fn(&'t Mop<'h>) -> V,
) {
    let mut updates: Vec<(u32, V, u32, &Mop)> = Vec::new();
    for txn in txns.committed() {
        let mops = txns.mops(txn);
        if !mops.iter().any(|mop| mop.is_write) {
            continue;
        }
        let mut mops_by_key: Vec<(u32, usize)> = mops.iter().map(|mop| mop.key).zip(0..).collect();
        mops_by_key.sort_unstable();
        for group in mops_by_key.chunk_by(|a, b| a.0 == b.0) {
            let read = &mops[group[0].1];
            if !read.is_write && group.iter().any(|(_, index)| mops[*index].is_write) {
                updates.push((read.key, version_of(read), txn, read));
            }
        }
    }
    updates.sort_by(|a, b| (a.0, &a.1, a.2).cmp(&(b.0, &b.1, b.2)));
    for group in updates.chunk_by(|a, b| a.0 == b.0 && a.1 == b.1) {
        let Some(((.., read), other_updates)) = group.split_first() else { continue };
        let is_initial = |mop: &Mop| mop.value.is_nil() || mop.value.as_list().is_some_and(<[_]>::is_empty);
        let reads_same_version = |mop: &Mop| mop.value == read.value || (is_initial(mop) && is_initial(read));
        let mut writer_indices: Vec<u64> =
            other_updates.iter().filter(|o| reads_same_version(o.3)).map(|o| txns.history_index(o.2)).collect();
        if writer_indices.is_empty() {
            continue;
        }
        writer_indices.insert(0, txns.history_index(group[0].2));
        let anomaly = TransactionAnomaly::LostUpdate { writers: writer_indices, version: read.value.clone() };
        analysis.add_typed_anomaly(txns.keys[read.key as usize], anomaly);
    }
}
