//! Runs the steps that only explain a verdict, such as shrinking and reporting, so that a bug in one cannot lose the verdict.

use std::panic::{AssertUnwindSafe, catch_unwind};

use crate::notice;

/// Returns the result of `work`. If it panics, tells the user that `step` failed, and returns `None`.
pub fn attempt<T>(step: &str, work: impl FnOnce() -> T) -> Option<T> {
    let result = catch_unwind(AssertUnwindSafe(work));
    if result.is_err() {
        notice::emit(&format!(
            "{step} failed, but the verdict is not affected; this is a bug in netsplit, so please report it"
        ));
    }
    result.ok()
}
