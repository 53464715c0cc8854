//! Builds a `BTreeMap` from an iterator without compiling a sort.
//!
//! `collect` sorts the entries first, and that sort is compiled again for every call site.

use std::collections::BTreeMap;

pub(crate) trait CollectMap<K: Ord, V>: Iterator<Item = (K, V)> + Sized {
    /// Collects the entries like `collect`. The last value of a repeated key wins.
    fn collect_map(self) -> BTreeMap<K, V> {
        let mut map = BTreeMap::new();
        map.extend(self);
        map
    }

    /// Collects the values of each key, in order.
    fn collect_groups(self) -> BTreeMap<K, Vec<V>> {
        let mut groups: BTreeMap<K, Vec<V>> = BTreeMap::new();
        for (key, value) in self {
            groups.entry(key).or_default().push(value);
        }
        groups
    }
}

impl<K: Ord, V, I: Iterator<Item = (K, V)>> CollectMap<K, V> for I {}
