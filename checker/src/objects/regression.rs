//! Finds a number that repeats or decreases in real-time order, such as a fencing token or a revision.

use std::collections::BTreeMap;

use crate::Operation;

/// Finds the first item whose number is lower than that of an item that completed before it was invoked. If
/// `reject_equal` is set, an equal number also counts. Returns `(earlier, later)`.
///
/// `items` must be sorted by invocation time. `observe` returns the operation and the number of an item.
pub(super) fn find_regression<'a, 'h, T>(
    items: &'a [T],
    reject_equal: bool,
    observe: impl Fn(&T) -> (Operation<'h>, i64),
) -> Option<(&'a T, &'a T)> {
    let completed_at = |item: &T| observe(item).0.completed_at();
    let number_of = |item: &T| observe(item).1;

    let mut by_completion: Vec<&T> = items.iter().collect();
    crate::sort::by_key(&mut by_completion, |item| completed_at(item));
    let mut completed = by_completion.into_iter().peekable();

    let mut highest: Option<&T> = None;
    items.iter().find_map(|later| {
        let (operation, number) = observe(later);
        while let Some(earlier) = completed.next_if(|item| completed_at(item) < Some(operation.invoked_at())) {
            highest = highest.filter(|highest| number_of(highest) >= number_of(earlier)).or(Some(earlier));
        }
        let earlier = highest?;
        (number_of(earlier) > number || (reject_equal && number_of(earlier) == number)).then_some((earlier, later))
    })
}

/// Finds the first item that has the same number as an earlier item. Returns `(earlier, later)`.
pub(super) fn find_duplicate<T>(items: &[T], number_of: impl Fn(&T) -> i64) -> Option<(&T, &T)> {
    let mut items_by_number = BTreeMap::new();
    items.iter().find_map(|later| Some((items_by_number.insert(number_of(later), later)?, later)))
}
