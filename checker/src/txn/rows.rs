//! Stores many short lists in one contiguous buffer. A history can have a million transactions, and each would
//! otherwise allocate its own lists.

use std::ops::Index;

/// A list of variable-length rows that share one buffer.
#[derive(Default)]
pub(crate) struct Rows<T> {
    items: Vec<T>,
    /// The end offset of each row in `items`.
    ends: Vec<usize>,
}

impl<T> Rows<T> {
    /// Appends a row.
    pub(crate) fn push(&mut self, row: impl IntoIterator<Item = T>) {
        self.items.extend(row);
        self.ends.push(self.items.len());
    }
}

impl<T> Index<u32> for Rows<T> {
    type Output = [T];

    fn index(&self, row: u32) -> &[T] {
        let row = row as usize;
        let begin = row.checked_sub(1).map_or(0, |previous_row| self.ends[previous_row]);
        &self.items[begin..self.ends[row]]
    }
}
