//! The context for validating a config and expanding its placeholders.

use std::path::Path;

/// A semantic error in a config.
#[derive(Debug)]
pub(crate) struct ValidationError {
    /// The key path or text that locates the error in the config file.
    pub(crate) search_text: String,
    /// A description of the problem and how to fix it.
    pub(crate) reason: String,
}

/// Creates an error that `search_text` locates in the config file.
pub(crate) fn new_error(search_text: &str, reason: impl Into<String>) -> ValidationError {
    ValidationError { search_text: search_text.to_owned(), reason: reason.into() }
}

/// The values of the placeholders that depend on the run.
#[derive(Clone, Copy)]
pub(crate) struct RunContext<'a> {
    pub(crate) nodes: &'a [String],
    pub(crate) seed: u64,
    /// The path at which programs see the config file's directory.
    pub(crate) config_dir: &'a Path,
}
