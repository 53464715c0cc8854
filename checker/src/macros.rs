//! Macros that the implementations of [`Checker`](crate::Checker) share.

/// Like the `?` operator, for a function that returns a [`Verdict`](crate::Verdict). An error becomes the verdict.
macro_rules! try_verdict {
    ($result:expr) => {
        match $result {
            Ok(value) => value,
            Err(error) => return error.into(),
        }
    };
}
