//! One campaign at a time in a folder: two that wrote the same journal would count runs twice.

use std::fs::{File, TryLockError};
use std::path::Path;

use super::{CampaignError, folder};

/// The file that is locked. It stays when the campaign ends: were it removed, two that came at that moment could lock two files.
const LOCK: &str = "campaign.lock";

/// Keeps other campaigns out of `folder`, which is made if it is not there, as long as the file lives. The system lets go of it when
/// this process ends, however it ends.
pub(super) fn lock(folder: &Path) -> Result<File, CampaignError> {
    folder::make(folder)?;
    let path = folder.join(LOCK);
    // A pipe would be waited for.
    if path.symlink_metadata().is_ok_and(|found| !found.is_file()) {
        return Err(CampaignError::Unusable(format!("{} is not a regular file; delete it", path.display())));
    }
    let file = File::options().create(true).truncate(false).write(true).open(&path);
    let file = file.map_err(|error| CampaignError::Files(path, error))?;
    match file.try_lock() {
        Err(TryLockError::WouldBlock) => Err(CampaignError::Unusable(format!(
            "{} is in use by another netsplit process; wait for it to finish, or choose a different --out",
            folder.display()
        ))),
        // Some file systems of a network have no locks.
        Ok(()) | Err(TryLockError::Error(_)) => Ok(file),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_folder_is_free_again_once_its_campaign_has_ended() {
        let at = tempfile::tempdir().unwrap();
        let folder = at.path().join("c");
        let first = lock(&folder).expect("the directory is not locked");
        let refused = lock(&folder).expect_err("the directory is locked").to_string();
        assert!(refused.contains("in use by another netsplit"), "{refused}");
        drop(first);
        lock(&folder).expect("the lock was released");
    }
}
