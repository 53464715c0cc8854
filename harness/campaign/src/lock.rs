//! One campaign at a time in a folder: two that wrote the same journal would count runs twice.

use std::fs::{File, TryLockError};
use std::path::Path;

use super::{CampaignError, folder};

/// The file that is locked. It stays when the campaign ends: were it removed, two that came at that moment could lock two files.
const LOCK_FILE: &str = "campaign.lock";

/// Keeps other campaigns out of `dir`, which is made if it is not there, as long as the file lives. The system lets go
/// of it when this process ends, however it ends.
pub(super) fn lock(dir: &Path) -> Result<File, CampaignError> {
    folder::create(dir)?;
    let path = dir.join(LOCK_FILE);
    // A pipe would be waited for.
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
        // Some file systems of a network have no locks.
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
        let first_lock = lock(&dir).expect("the directory is not locked");
        let message = lock(&dir).expect_err("the directory is locked").to_string();
        assert!(message.contains("in use by another netsplit"), "{message}");
        drop(first_lock);
        lock(&dir).expect("the lock was released");
    }
}
