//! Locates a project's known issues and regression tests, and re-records outdated regression tests.

use std::path::{Path, PathBuf};

use netsplit_campaign::findings::known_issues::{self, KnownIssue};
use netsplit_core::registry::Registry;
use netsplit_core::regressions::{self, DEFAULT_DIR, RegressionStatus};
use netsplit_core::text::format_count;

use super::super::Result;
use super::super::{CliError, print_info};

/// Returns the regression test directory, or `None` if no directory was specified and the default directory does not
/// exist.
pub(super) fn resolve_dir(explicit_path: Option<&Path>) -> Result<Option<PathBuf>> {
    match explicit_path {
        Some(dir) if dir.is_dir() => Ok(Some(dir.to_owned())),
        Some(dir) => Err(CliError::usage(format!("--regressions: {} is not a directory", dir.display()))),
        None => Ok(Some(PathBuf::from(DEFAULT_DIR)).filter(|dir| dir.is_dir())),
    }
}

/// Reads the known issues. Returns an empty list if no file was specified and the default file does not exist.
pub(in crate::cli) fn read_known_issues(explicit_path: Option<&Path>) -> Result<Vec<KnownIssue>> {
    let default_path = Path::new(known_issues::DEFAULT_FILE);
    let file = explicit_path.or_else(|| default_path.is_file().then_some(default_path));
    Ok(file.map(known_issues::read).transpose()?.unwrap_or_default())
}

/// Re-records each regression test that still passes but whose replay no longer matches its recording.
pub(super) fn renew(dir: Option<&Path>, registry: &Registry, parallelism: usize) -> Result<u8> {
    let Some(dir) = dir else {
        return Err(CliError::usage(format!("directory {DEFAULT_DIR} not found; specify one with --regressions DIR")));
    };
    let files =
        regressions::list_capsules(dir).map_err(|error| CliError::internal(format!("{}: {error}", dir.display())))?;

    let mut skipped_count = 0;
    for file in files {
        let name = file.display();
        let renew_result = regressions::rerecord(&file, registry, parallelism);
        if renew_result.map_err(|error| CliError::internal(format!("{name}: {error}")))?.is_some() {
            print_info(&format!("renewed  {name}"));
            continue;
        }
        let replay_result = regressions::replay(&file, registry, parallelism, &|| ());
        if replay_result.kept != RegressionStatus::Same {
            skipped_count += 1;
            print_info(&format!("skipped  {name}: {}", replay_result.why));
        }
    }
    if skipped_count == 0 {
        return Ok(0);
    }
    Err(CliError::internal(format!(
        "cannot renew {}; fix the bug, or replace or delete the capsule file",
        format_count(skipped_count, "regression test")
    )))
}
