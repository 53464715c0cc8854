//! Warns when Python compiles the installed packages in every run.
//!
//! uv and Poetry install packages without bytecode. A node's writes are discarded after the run, so the bytecode that
//! Python writes on a node never reaches the next run.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};

use netsplit_core::untrusted::shell_quote;

use super::output::warn;

/// The number of source files that one run must read. Programs also read a few sources to print stack traces.
const MIN_SOURCE_FILES: usize = 100;

static HAS_WARNED: AtomicBool = AtomicBool::new(false);

/// Prints the command that compiles the packages if `files_read` shows that they lack bytecode. Warns only once.
pub(super) fn warn_about_missing_bytecode(files_read: &[PathBuf]) {
    if let Some((dir, count)) = find_uncompiled_packages(files_read)
        && !HAS_WARNED.swap(true, Ordering::Relaxed)
    {
        let dir = shell_quote(&dir.display().to_string());
        warn(&format!(
            "Python compiled {count} installed modules during this run. To make runs faster, activate the virtualenv \
             and run `python -m compileall -q {dir}` once."
        ));
    }
}

/// Returns the directory of installed packages from which many source files were read, and the number of files. Python
/// does not read a source file that has current bytecode.
fn find_uncompiled_packages(files_read: &[PathBuf]) -> Option<(&Path, usize)> {
    let mut counts = BTreeMap::new();
    for source in files_read.iter().filter(|path| path.extension().is_some_and(|extension| extension == "py")) {
        if let Some(dir) = source.ancestors().find(|dir| dir.ends_with("site-packages")) {
            *counts.entry(dir).or_default() += 1;
        }
    }
    counts.into_iter().find(|&(_, count)| count >= MIN_SOURCE_FILES)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_sources_of_installed_packages_count() {
        let files = |dir: &str, extension: &str| -> Vec<PathBuf> {
            (0..MIN_SOURCE_FILES).map(|number| format!("{dir}/a/{number}.{extension}").into()).collect()
        };
        let dir = "/venv/site-packages";
        assert_eq!(find_uncompiled_packages(&files(dir, "py")), Some((Path::new(dir), MIN_SOURCE_FILES)));
        assert_eq!(find_uncompiled_packages(&files(dir, "pyc")), None);
        assert_eq!(find_uncompiled_packages(&files("/project", "py")), None);
    }
}
