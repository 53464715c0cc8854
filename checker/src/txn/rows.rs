//! Short lists by number, one behind the other: a history has a million transactions, and each would have lists of its own.

use std::ops::Index;

pub(crate) struct Rows<T> {
    items: Vec<T>,
    /// Where each row ends.
    ends: Vec<usize>,
}

impl<T> Default for Rows<T> {
    fn default() -> Rows<T> {
        Rows { items: Vec::new(), ends: Vec::new() }
    }
}

impl<T> Rows<T> {
    /// Appends the next row.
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
