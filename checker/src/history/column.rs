//! A column of integers that takes no more memory than its contents need.

/// One integer for each position, which is 0 until it is set. The cells are as wide as the largest integer requires, and
/// the zeros at the end are not stored, so an unused column is empty.
#[derive(Clone)]
pub(super) enum Column {
    U8(Vec<u8>),
    U16(Vec<u16>),
    U32(Vec<u32>),
    U64(Vec<u64>),
}

impl Default for Column {
    fn default() -> Column {
        Column::U8(Vec::new())
    }
}

impl Column {
    /// Returns the integer at `position`.
    #[inline]
    pub(super) fn get(&self, position: usize) -> u64 {
        match self {
            Column::U8(cells) if position < cells.len() => cells[position].into(),
            Column::U16(cells) if position < cells.len() => cells[position].into(),
            Column::U32(cells) if position < cells.len() => cells[position].into(),
            Column::U64(cells) if position < cells.len() => cells[position],
            _ => 0,
        }
    }

    /// Like [`Column::get`], for a column of indices or counts.
    #[inline]
    #[expect(clippy::cast_possible_truncation, reason = "`set_usize` stored the cell")]
    pub(super) fn get_usize(&self, position: usize) -> usize {
        self.get(position) as usize
    }

    /// Replaces the integer at `position`.
    #[inline]
    pub(super) fn set(&mut self, position: usize, number: u64) {
        let fits = match self {
            Column::U8(cells) => store(cells, position, number),
            Column::U16(cells) => store(cells, position, number),
            Column::U32(cells) => store(cells, position, number),
            Column::U64(cells) => store(cells, position, number),
        };
        if !fits {
            self.widen_and_set(position, number);
        }
    }

    /// Like [`Column::set`], for a column of indices or counts.
    #[inline]
    pub(super) fn set_usize(&mut self, position: usize, number: usize) {
        self.set(position, number as u64);
    }

    #[cold]
    fn widen_and_set(&mut self, position: usize, number: u64) {
        *self = match self {
            Column::U8(cells) => Column::U16(cells.iter().map(|&cell| cell.into()).collect()),
            Column::U16(cells) => Column::U32(cells.iter().map(|&cell| cell.into()).collect()),
            Column::U32(cells) => Column::U64(cells.iter().map(|&cell| cell.into()).collect()),
            Column::U64(_) => unreachable!("every number fits the widest cells"),
        };
        self.set(position, number);
    }
}

/// Stores `number` at `position` if it fits a cell, and returns whether it does.
#[inline]
fn store<T: TryFrom<u64> + Copy + Default>(cells: &mut Vec<T>, position: usize, number: u64) -> bool {
    let Ok(cell) = T::try_from(number) else { return false };

    if position < cells.len() {
        cells[position] = cell;
    } else if number != 0 {
        while cells.len() < position {
            cells.push(T::default());
        }
        cells.push(cell);
    }
    true
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keeps_every_number_when_it_widens() {
        let numbers = [0, 1, 255, 256, 65_535, 65_536, u32::MAX.into(), 1 << 32, u64::MAX, 0];
        let mut column = Column::default();
        for (position, number) in numbers.into_iter().enumerate() {
            column.set(position, number);
            assert!((0..=position).all(|earlier| column.get(earlier) == numbers[earlier]), "{number}");
        }
    }

    #[test]
    fn stays_empty_while_every_number_is_zero() {
        let mut column = Column::default();
        column.set(1000, 0);
        assert!(matches!(&column, Column::U8(cells) if cells.is_empty()));
    }
}
