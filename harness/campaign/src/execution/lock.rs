//! Ensures that only one campaign at a time uses a directory. Two campaigns that shared a journal would count runs
//! twice.

use std::fs::{File, TryLockError};
use std::path::Path;

use super::directory;
use crate::{CampaignError, Result};

/// The name of the lock file. It is never deleted, because two campaigns that started during the deletion could each
/// lock a different file.
const LOCK_FILE: &str = "campaign.lock";

/// Locks `dir` against other campaigns until the returned file is dropped, and creates the directory if necessary. The
/// operating system releases the lock when this process exits for any reason.
pub(crate) fn lock_dir(dir: &Path) -> Result<File> {
    directory::create_dir(dir)?;
    let path = dir.join(LOCK_FILE);
    // Opening a named pipe could block forever.
    if path.symlink_metadata().is_ok_and(|metadata| !metadata.is_file()) {
        return Err(CampaignError::Unusable(format!("{} is not a regular file; delete it", path.display())));
    }
    let file = File::options().create(true).truncate(false).write(true).open(&path);
    let file = file.map_err(|error| CampaignError::Files(path, error))?;
    match file.try_lock() {
        Err(TryLockError::WouldBlock) => Err(CampaignError::Unusable(format!(
            "{} is in use by another netsplit process; wait for it to finish, or choose a different --out",
            dir.display()
        ))),
        // Some network file systems do not support locks, so continue without a lock.
        Ok(()) | Err(TryLockError::Error(_)) => Ok(file),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lock_is_exclusive_and_released_on_drop() {
        let temp_dir = tempfile::tempdir().unwrap();
        let dir = temp_dir.path().join("c");
        let first_lock = lock_dir(&dir).expect("the directory is not locked");
        let message = lock_dir(&dir).expect_err("the directory is locked").to_string();
        assert!(message.contains("in use by another netsplit"), "{message}");
        drop(first_lock);
        lock_dir(&dir).expect("the lock was released");
    }
}
