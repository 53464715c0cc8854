//! A table that is reused for every process.

use std::ops::{Index, IndexMut};

/// A fixed number of entries that start as `T::default()`. Clearing the table costs only as much as filling it did, so
/// a short process does not pay for the length of the history.
pub(super) struct Scratch<T> {
    entries: Vec<T>,
    changed: Vec<usize>,
}

impl<T: Clone + Default> Scratch<T> {
    pub(super) fn new(len: usize) -> Scratch<T> {
        Scratch { entries: vec![T::default(); len], changed: Vec::new() }
    }

    pub(super) fn clear(&mut self) {
        for index in self.changed.drain(..) {
            self.entries[index] = T::default();
        }
    }
}

impl<T> Index<usize> for Scratch<T> {
    type Output = T;

    fn index(&self, index: usize) -> &T {
        &self.entries[index]
    }
}

impl<T> IndexMut<usize> for Scratch<T> {
    fn index_mut(&mut self, index: usize) -> &mut T {
        self.changed.push(index);
        &mut self.entries[index]
    }
}
