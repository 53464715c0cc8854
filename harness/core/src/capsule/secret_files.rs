//! Keeps the digests of env files and secret files out of stored files. Such a digest would confirm a guessed password,
//! and would make a new password look like other code.

use std::path::Path;

use crate::config::plugin::program_support;
use crate::config::{ProgramCluster, ProgramDigests};

/// Removes the digests of `.env`, of files such as `.env.local` and `web.env`, and of the files from which the
/// project of `cluster` reads its settings and secrets.
pub fn without_secret_files(mut digests: ProgramDigests, cluster: Option<&ProgramCluster>) -> ProgramDigests {
    let Some(cluster) = cluster else { return digests };
    let input_files = program_support().settings_files(cluster);
    let input_files: Vec<_> = input_files.iter().filter_map(|file| file.canonicalize().ok()).collect();

    let dir = cluster.config_dir();
    let is_input = |name: &str| dir.join(name).canonicalize().is_ok_and(|path| input_files.contains(&path));
    digests.retain(|name, _| !is_env_file(Path::new(name)) && !is_input(name));
    digests
}

fn is_env_file(path: &Path) -> bool {
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    name == ".env" || name.starts_with(".env.") || path.extension().is_some_and(|extension| extension == "env")
}
