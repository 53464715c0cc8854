//! Connects a stored config with the secrets and settings of its project.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use super::{load_compose_project, read};
use crate::config_types::{ProgramCluster, ProgramDigests};

impl ProgramCluster {
    /// Reads the values that a stored config lacks from its project. A value that is not available stays missing.
    pub fn restore_external_values(&mut self) {
        let Some(file) = self.file.as_ref().filter(|_| !self.application.external.is_empty()) else { return };
        let Ok(current) = read(Path::new(file)) else { return };
        let current_json = current.to_json();
        let available: BTreeSet<&String> = current.application.external.values().flatten().collect();
        *self = self.replace_external_strings(|pointer, names| {
            // An edit can move another argument of a command to this position.
            let is_in_place = !pointer.contains("/command/") || current.application.external.contains_key(pointer);
            let is_available = is_in_place && names.iter().all(|name| available.contains(name));
            current_json.pointer(pointer).filter(|value| is_available && value.is_string()).cloned()
        });
    }

    /// Removes the digests of `.env`, of files such as `.env.local` and `web.env`, and of the files from which the
    /// project reads its settings and secrets. Such a digest would confirm a guessed password, and would make a new
    /// password look like other code.
    pub fn without_secret_files(&self, mut digests: ProgramDigests) -> ProgramDigests {
        let input_files: Vec<_> = self.settings_files().iter().filter_map(|file| file.canonicalize().ok()).collect();

        let dir = self.config_dir();
        let is_input = |name: &str| dir.join(name).canonicalize().is_ok_and(|path| input_files.contains(&path));
        digests.retain(|name, _| !is_env_file(Path::new(name)) && !is_input(name));
        digests
    }

    /// Returns the files that hold the settings and secrets of the project, or nothing if the project cannot be read.
    fn settings_files(&self) -> Vec<PathBuf> {
        let Some(file) = self.file.as_deref().map(Path::new) else { return Vec::new() };
        load_compose_project(file).map_or_default(|project| Vec::from_iter(project.input_files))
    }
}

fn is_env_file(path: &Path) -> bool {
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    name == ".env" || name.starts_with(".env.") || path.extension().is_some_and(|extension| extension == "env")
}
