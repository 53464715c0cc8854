//! The reasons why a seed produces no saved run.

use std::path::Path;

use netsplit_core::capsule;
use netsplit_core::simulate::{ErrorScope, UnfinishedRun};
use netsplit_core::untrusted::escape_for_terminal;

use crate::cli::saved_results::keep_failing_run;
use crate::cli::write_error;

/// The reason that a seed did not produce a saved run.
pub(super) enum SeedError {
    /// This seed could not run, but other seeds may succeed.
    Run(String),
    /// No seed can run, or the output files could not be written.
    Fatal(String),
    /// The programs did not start. This is fatal unless an earlier seed finished.
    Startup(String),
}

impl SeedError {
    pub(super) fn into_message(self) -> String {
        let (SeedError::Run(message) | SeedError::Fatal(message) | SeedError::Startup(message)) = self;
        message
    }
}

/// Saves the log of a run that did not finish to its directory, and returns the corresponding error.
pub(super) fn handle_unfinished(dir: &Path, UnfinishedRun { reason, log }: UnfinishedRun) -> SeedError {
    let make_error = match reason.scope {
        ErrorScope::OneRun => SeedError::Run,
        ErrorScope::Startup => SeedError::Startup,
        ErrorScope::AllRuns | ErrorScope::Flags => SeedError::Fatal,
    };
    let mut message = reason.to_string();
    if !log.is_empty() {
        let text = format!("{log}{}\n", escape_for_terminal(&message)).into_bytes();
        let files = vec![(capsule::LOG_FILE, text)];
        match keep_failing_run(dir, &files)
            .and_then(|()| capsule::write_run_dir(dir, &files))
            .and_then(|()| capsule::update_latest_link(dir))
        {
            Ok(()) => message = format!("{message}\n            log     {}", dir.join(capsule::LOG_FILE).display()),
            Err(error) => return SeedError::Fatal(write_error(dir, &error).message),
        }
    }
    make_error(message)
}
