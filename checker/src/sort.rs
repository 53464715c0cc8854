//! A shared stable sort for slices that are short or rarely sorted. The standard sort is monomorphized for each
//! closure, which adds about 10 KB of code per call site.

use std::cmp::Ordering;

/// Sorts `items` like `slice::sort_by_key`.
pub(crate) fn by_key<T, K: Ord>(items: &mut [T], key: impl Fn(&T) -> K) {
    let mut permutation = sorted_indices(items.len(), &|a, b| key(&items[a]).cmp(&key(&items[b])));
    // Apply the permutation in place, one cycle at a time.
    for cycle_start in 0..items.len() {
        let mut index = cycle_start;
        while permutation[index] != cycle_start {
            let source = std::mem::replace(&mut permutation[index], index);
            items.swap(index, source);
            index = source;
        }
        permutation[index] = index;
    }
}

#[inline(never)]
fn sorted_indices(count: usize, compare: &dyn Fn(usize, usize) -> Ordering) -> Vec<usize> {
    let mut positions: Vec<usize> = (0..count).collect();
    positions.sort_by(|a, b| compare(*a, *b));
    positions
}

/// Returns the distinct `items` in ascending order.
pub(crate) fn unique<T: Ord>(items: impl IntoIterator<Item = T>) -> Vec<T> {
    let mut items = Vec::from_iter(items);
    items.sort_unstable();
    items.dedup();
    items
}

#[cfg(test)]
mod tests {
    #[test]
    fn matches_the_standard_sort_on_all_lists_of_six_keys() {
        for encoded_keys in 0..6_u32.pow(6) {
            let mut actual: Vec<(u32, u32)> =
                (0..6).map(|index| (encoded_keys / 6_u32.pow(index) % 6, index)).collect();
            let mut expected = actual.clone();
            expected.sort_by_key(|(key, _)| *key);
            super::by_key(&mut actual, |(key, _)| *key);
            assert_eq!(actual, expected);
        }
    }
}
