//! What a project knows: its accepted findings and its kept capsules, where they are, and keeping them anew.

use std::path::{Path, PathBuf};

use super::super::{Failure, say};
use crate::registry::Registry;
use crate::report::count;
use netsplit_campaign::accepted::{self, Accepted};
use netsplit_campaign::regressions::{self, FOLDER, Kept};

/// The folder of the kept capsules; `None` if none was named, and there is none of the usual name.
pub(super) fn folder(named: Option<&Path>) -> Result<Option<PathBuf>, Failure> {
    match named {
        Some(folder) if folder.is_dir() => Ok(Some(folder.to_owned())),
        Some(folder) => Err(Failure::wrong_use(format!("--regressions: {} is not a directory", folder.display()))),
        None => Ok(Some(PathBuf::from(FOLDER)).filter(|folder| folder.is_dir())),
    }
}

/// The accepted findings; none if no file was named, and there is none of the usual name.
pub(in crate::cli) fn accepted(named: Option<&Path>) -> Result<Vec<Accepted>, Failure> {
    let usual = Path::new(accepted::FILE);
    let file = named.or_else(|| usual.is_file().then_some(usual));
    Ok(file.map(accepted::read).transpose()?.unwrap_or_default())
}

/// Renews those whose run is another one and whose bug does not show.
pub(super) fn renew(folder: Option<&Path>, registry: &Registry, jobs: usize) -> Result<u8, Failure> {
    let Some(folder) = folder else {
        return Err(Failure::wrong_use(format!("directory {FOLDER} not found; specify one with --regressions DIR")));
    };
    let mut left = 0;
    for file in capsules(folder)? {
        let name = file.display();
        let renewed = regressions::renew(&file, registry, jobs);
        if renewed.map_err(|error| Failure::harness(format!("{name}: {error}")))?.is_some() {
            say(&format!("renewed  {name}"));
            continue;
        }
        let one = regressions::replay(&file, registry, jobs, &|| ());
        if one.kept != Kept::Same {
            left += 1;
            say(&format!("skipped  {name}: {}", one.why));
        }
    }
    if left == 0 {
        return Ok(0);
    }
    Err(Failure::harness(format!(
        "cannot renew {}; fix the bug, or replace or delete the capsule file",
        count(left, "regression test")
    )))
}

fn capsules(folder: &Path) -> Result<Vec<PathBuf>, Failure> {
    regressions::capsules(folder).map_err(|error| Failure::harness(format!("{}: {error}", folder.display())))
}
