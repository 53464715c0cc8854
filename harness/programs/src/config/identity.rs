//! Hashes the programs and files that a config file refers to, so that a replay can detect changes to them.

use std::path::Path;

use crate::config_types::{ProgramCluster, ProgramDigests, file_digest, find_installed_program, list_recursively};

impl ProgramCluster {
    /// Returns the digests of the config's programs and files on this machine. Missing files are omitted.
    pub fn program_digests(&self) -> ProgramDigests {
        let config_dir = self.config_dir().display().to_string();
        let command_file_digests = self.all_commands().flat_map(|command| {
            command.iter().enumerate().filter_map(|(index, word)| {
                let word = word.as_str();
                let path = match word.strip_prefix("{here}/") {
                    Some(name) => Path::new(&config_dir).join(name),
                    None if index == 0 => {
                        self.resolve_managed_program(word).or_else(|| find_installed_program(word))?
                    }
                    None => return None,
                };
                Some((word.replace("{here}/", ""), file_digest(&path).ok()?))
            })
        });
        // Unreadable files are omitted here. The run itself fails later and reports the reason.
        let copied_files =
            self.copy.iter().flat_map(|name| list_recursively(Path::new(&config_dir), name).unwrap_or_default());
        // A capsule could name a device, and reading a device might never finish.
        let service_files = self.service_paths().into_iter().filter(|name| Path::new(&config_dir).join(name).is_file());
        let copied_files = copied_files.chain(service_files).filter_map(|name| {
            Some((name.to_str()?.to_owned(), file_digest(&Path::new(&config_dir).join(name)).ok()?))
        });
        command_file_digests.chain(copied_files).collect()
    }
}
