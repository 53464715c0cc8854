//! The `SplitMix64` random number generator (Steele, Lea & Flood 2014).

pub(crate) struct Random(pub(crate) u64);

impl Random {
    /// Returns a random number in `0..bound`.
    pub(crate) fn below(&mut self, bound: usize) -> usize {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mut mixed = self.0;
        mixed = (mixed ^ (mixed >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        usize::try_from((mixed ^ (mixed >> 31)) % bound as u64).expect("the number is below the bound")
    }

    pub(crate) fn one_in(&mut self, count: usize) -> bool {
        self.below(count) == 0
    }

    pub(crate) fn pick<T: Copy>(&mut self, choices: &[T]) -> T {
        choices[self.below(choices.len())]
    }

    /// Drops, repeats or alters one of `items`, or swaps two of them.
    pub(crate) fn damage<T: Clone>(&mut self, items: &mut Vec<T>, alter: impl FnOnce(&mut Random, &mut T)) {
        let Some([first, second]) = (!items.is_empty()).then(|| [(); 2].map(|()| self.below(items.len()))) else {
            return;
        };
        match self.below(5) {
            0 => drop(items.remove(first)),
            1 => items.insert(second, items[first].clone()),
            2 => items.swap(first, second),
            _ => alter(self, &mut items[first]),
        }
    }
}
