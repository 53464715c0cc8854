//! Columns of integers, with one integer for each position in a history. Reading a column never panics.

/// A column in which every integer is 0 until it is set. The zeros at the end are not stored, so an unused column is empty.
#[derive(Clone, Default)]
pub(super) struct SparseColumn<T>(Vec<T>);

impl<T: Copy + Default + PartialEq> SparseColumn<T> {
    #[inline]
    pub(super) fn get(&self, position: usize) -> T {
        if position < self.0.len() { self.0[position] } else { T::default() }
    }

    #[inline]
    pub(super) fn set(&mut self, position: usize, number: T) {
        if position < self.0.len() {
            self.0[position] = number;
        } else if number != T::default() {
            self.append(position, number);
        }
    }

    #[inline(never)]
    fn append(&mut self, position: usize, number: T) {
        self.0.resize(position, T::default());
        self.0.push(number);
    }
}

/// An integer type that holds the low bits of a `u64`.
pub(super) trait LowBits: Copy + Default + Into<u64> {
    const BITS: u32;

    fn from_low_bits(number: u64) -> Self;
}

macro_rules! impl_low_bits {
    ($($integer:ty),*) => {$(
        impl LowBits for $integer {
            const BITS: u32 = <$integer>::BITS;

            #[inline]
            #[expect(clippy::cast_possible_truncation, reason = "the column stores the high bits separately")]
            fn from_low_bits(number: u64) -> $integer {
                number as $integer
            }
        }
    )*};
}

impl_low_bits!(u8, u16, u32);

/// A column of `u64` that takes only the memory of `T` while all integers fit `T`.
#[derive(Clone, Default)]
pub(super) struct Column<T> {
    low_bits: Vec<T>,
    high_bits: SparseColumn<u64>,
}

impl<T: LowBits> Column<T> {
    pub(super) fn with_capacity(capacity: usize) -> Column<T> {
        Column { low_bits: Vec::with_capacity(capacity), high_bits: SparseColumn::default() }
    }

    #[inline]
    pub(super) fn get(&self, position: usize) -> u64 {
        let low_bits = if position < self.low_bits.len() { self.low_bits[position].into() } else { 0 };
        self.high_bits.get(position) << T::BITS | low_bits
    }

    #[inline]
    pub(super) fn push(&mut self, number: u64) {
        if number >> T::BITS != 0 {
            self.high_bits.append(self.low_bits.len(), number >> T::BITS);
        }
        self.low_bits.push(T::from_low_bits(number));
    }

    /// Replaces an integer. Panics if the position is out of range.
    #[inline]
    pub(super) fn set(&mut self, position: usize, number: u64) {
        self.low_bits[position] = T::from_low_bits(number);
        self.high_bits.set(position, number >> T::BITS);
    }

    /// Like [`Column::get`], for a column of IDs or distances.
    #[inline]
    #[expect(clippy::cast_possible_truncation, reason = "the integer was a `usize` when it was stored")]
    pub(super) fn get_usize(&self, position: usize) -> usize {
        self.get(position) as usize
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keeps_numbers_that_do_not_fit_the_low_bits() {
        let mut numbers = [0, 1, 255, 256, 0, u32::MAX.into(), 1 << 32, u64::MAX, 0];
        let mut column = Column::<u8>::default();
        for number in numbers {
            column.push(number);
        }
        assert_eq!(std::array::from_fn(|position| column.get(position)), numbers);

        numbers.reverse();
        for (position, number) in numbers.into_iter().enumerate() {
            column.set(position, number);
        }
        assert_eq!(std::array::from_fn(|position| column.get(position)), numbers);
    }

    #[test]
    fn a_sparse_column_stays_empty_while_every_number_is_zero() {
        let mut column = SparseColumn::default();
        column.set(1000, 0);
        assert_eq!(column.0, [0_u32; 0]);
    }
}
