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

/// Implements `check` for a checker that implements `check_with_findings`, by discarding the findings.
macro_rules! check_without_findings {
    () => {
        fn check(&self, history: &History) -> Verdict {
            self.check_with_findings(history, &mut Vec::new())
        }
    };
}
