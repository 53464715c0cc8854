//! Decides what a capsule stores about a config, and restores the rest from the project.

use std::path::{Path, PathBuf};

use netsplit_core::capsule::{Capsule, ProgramDigests, Provenance, Storage};
use netsplit_core::deployment::{Loader, PlannedDeployment};
use netsplit_core::recording::Recording;
use netsplit_processes::Engine;

use super::ProgramLoader;
use crate::config_types::{ProgramCluster, ProgramPlan};
use crate::project::{file_digests, locate_project, log_with_crashes};

impl Storage for ProgramCluster {
    fn config(&self) -> Option<&dyn erased_serde::Serialize> {
        Some(self)
    }

    fn loader(&self) -> Option<&'static dyn Loader> {
        Some(&ProgramLoader)
    }

    fn without_secrets(&self) -> Option<PlannedDeployment> {
        Some(PlannedDeployment::new(self.without_external_values()))
    }

    fn restore(&self, capsule: &mut Capsule, path: &Path) {
        let mut cluster = self.clone();
        locate_project(&mut cluster, capsule, path);
        cluster.restore_external_values();

        // If this machine lacks an installed file that the run read, the programs are somewhere else here, so the run
        // uses this machine's `PATH` values instead of the recorded ones.
        let has_files = capsule.files.keys().map(Path::new).all(|path| path.is_relative() || path.exists());
        if has_files && !cluster.application.is_empty() {
            cluster.application.recorded_search_paths =
                capsule.provenance.as_ref().map_or_default(|provenance| provenance.search_paths.clone());
        }
        capsule.plan.set_program_config(cluster);
    }

    fn stored_program_digests(&self) -> ProgramDigests {
        self.without_secret_files(self.program_digests())
    }

    fn file_digests(&self, files_read: &[PathBuf]) -> ProgramDigests {
        self.without_secret_files(file_digests(Some(self), files_read))
    }

    fn provenance(&self, recording: &Recording) -> Option<Provenance> {
        Some(Provenance::new(recording, Engine::can_disable_aslr()))
    }

    fn log_file(&self, recording: &Recording) -> String {
        log_with_crashes(recording)
    }

    fn approve_replays(&self) {
        self.allow_persistently();
    }
}
