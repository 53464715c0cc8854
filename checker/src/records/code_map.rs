//! A map from the cells of one field. Most fields have few distinct cells, whose codes can index an array.

use super::Code;
use crate::hash::HashMap;

/// The codes below this number are kept in an array.
const DENSE_CODES: usize = 1 << 9;

#[derive(Clone, Debug)]
pub(crate) struct CodeMap<T> {
    dense: Vec<Option<T>>,
    sparse: HashMap<Code, T>,
}

impl<T> Default for CodeMap<T> {
    fn default() -> CodeMap<T> {
        CodeMap { dense: Vec::new(), sparse: HashMap::default() }
    }
}

impl<T> CodeMap<T> {
    #[inline]
    pub(crate) fn get(&self, code: Code) -> Option<&T> {
        match code.below(DENSE_CODES) {
            Some(position) => self.dense.get(position)?.as_ref(),
            None => self.sparse.get(&code),
        }
    }

    #[inline]
    pub(crate) fn get_or_insert_with(&mut self, code: Code, create: impl FnOnce() -> T) -> &mut T {
        match code.below(DENSE_CODES) {
            Some(position) => self.slot(position).get_or_insert_with(create),
            None => self.sparse.entry(code).or_insert_with(create),
        }
    }

    #[inline]
    pub(crate) fn insert(&mut self, code: Code, value: T) -> Option<T> {
        match code.below(DENSE_CODES) {
            Some(position) => self.slot(position).replace(value),
            None => self.sparse.insert(code, value),
        }
    }

    #[inline]
    pub(crate) fn remove(&mut self, code: Code) -> Option<T> {
        match code.below(DENSE_CODES) {
            Some(position) => self.slot(position).take(),
            None => self.sparse.remove(&code),
        }
    }

    /// Returns the values in no particular order.
    pub(crate) fn into_values(self) -> impl Iterator<Item = T> {
        self.dense.into_iter().flatten().chain(self.sparse.into_values())
    }

    #[inline]
    fn slot(&mut self, position: usize) -> &mut Option<T> {
        if position >= self.dense.len() {
            self.dense.resize_with(position + 1, || None);
        }
        &mut self.dense[position]
    }
}

impl<T> FromIterator<(Code, T)> for CodeMap<T> {
    fn from_iter<I: IntoIterator<Item = (Code, T)>>(entries: I) -> CodeMap<T> {
        let mut map = CodeMap::default();
        for (code, value) in entries {
            map.insert(code, value);
        }
        map
    }
}
