//! Caches the result of an application's observation run, so that the next command does not repeat the run.
//!
//! Configs are pretty-printed here, so that this module shares the compiled serializer of capsules.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use crate::config_types::ProgramCluster;
use crate::simulate::cache::{CacheEntry, CacheKey};

/// Returns the stored result of observing `cluster`, if neither the config nor the programs have changed.
pub(super) fn load(cluster: &ProgramCluster) -> Option<ProgramCluster> {
    let entry = CacheEntry::load(&cache_key(cluster)?)?;
    let observed_cluster = ProgramCluster::from_json(serde_json::from_slice(&entry.data).ok()?).ok()?;
    // An entry exists only if the user has already run these programs from this config.
    observed_cluster.allow();
    Some(observed_cluster)
}

/// Stores the result of observing `cluster` in a run that read the host files `files_read`.
pub(super) fn store(cluster: &ProgramCluster, observed_cluster: &ProgramCluster, files_read: &[PathBuf]) {
    let (Some(key), Ok(data)) = (cache_key(cluster), serde_json::to_vec_pretty(observed_cluster)) else { return };
    // A new file, such as a migration, changes the time of its directory.
    let Ok(project_dir) = cluster.config_dir().canonicalize() else { return };
    let parent_dirs: BTreeSet<&Path> =
        files_read.iter().filter_map(|file| file.parent()).filter(|dir| dir.starts_with(&project_dir)).collect();
    let inputs = files_read.iter().cloned().chain(parent_dirs.into_iter().map(Path::to_owned)).collect();
    CacheEntry::new(data, inputs).store(&key);
}

/// Returns `None` if the config has no Compose file or image, or if its runs can change the host's files.
fn cache_key(cluster: &ProgramCluster) -> Option<CacheKey> {
    if cluster.application.services.is_empty() || !cluster.share.is_empty() {
        return None;
    }
    // These variables decide which installed programs the services run.
    let search_paths = ["PATH", "VIRTUAL_ENV"].map(std::env::var_os);
    Some(CacheKey::new(&(
        "observation",
        serde_json::to_string_pretty(cluster).ok()?,
        cluster.config_dir(),
        search_paths,
    )))
}
