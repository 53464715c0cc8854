//! Performs a replay that writes an output directory or stops for inspection.

use std::path::Path;

use super::debug_flags::{DebugFlags, Until};
use super::read_capsule;
use crate::cli::output::print_info;
use crate::cli::{CliError, create_output_dir};
use crate::judge::check_run;
use crate::registry::Registry;
use netsplit_core::simulate::run_with_debugging;

/// Replays the capsule at `path` with the debugging flags, and returns the exit code.
pub(super) fn replay(path: &Path, flags: &DebugFlags, registry: &Registry) -> Result<u8, CliError> {
    let (_, case) = read_capsule(path, registry)?;
    let mut options = flags.to_options(&case)?;
    if let Some(Until::Time(time)) = flags.until {
        options.stop_at = Some(time);
    }
    flags.out.as_deref().map(create_output_dir).transpose()?;
    let (result, output) = run_with_debugging(&case, &options);
    let recording = result.map_err(|unfinished_run| CliError::internal(unfinished_run.reason))?;
    if let Some(error) = output.error {
        return Err(CliError::usage(error));
    }
    if output.stopped_at.is_some() {
        return Ok(output.action_exit_code.unwrap_or(0));
    }
    let results = check_run(&case, &recording);
    print_info(&format!("verdict  {}\ndigest   {}", results.overall.label(), results.digest));
    Ok(results.overall.exit_code())
}
