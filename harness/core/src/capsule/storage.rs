//! The part of a capsule that describes a deployment.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use super::{Capsule, Provenance};
use crate::deployment::{Loader, PlannedDeployment};
use crate::recording::Recording;

/// The SHA-256 of each program or file, in hexadecimal, keyed by its name.
pub type ProgramDigests = BTreeMap<String, String>;

/// The part of a deployment that connects a capsule to the files of this machine.
pub trait Storage {
    /// Returns the config from which a [`Loader`] can create the deployment.
    fn config(&self) -> Option<&dyn erased_serde::Serialize> {
        None
    }

    /// Returns the loader that can read that config.
    fn loader(&self) -> Option<&'static dyn Loader> {
        None
    }

    /// Returns a copy without secrets and values from the environment, if the config can have them.
    fn without_secrets(&self) -> Option<PlannedDeployment> {
        None
    }

    /// Points the `capsule` from `path` at its project, and restores what [`Storage::without_secrets`] has removed.
    fn restore(&self, _capsule: &mut Capsule, _path: &Path) {}

    /// Returns the digests of the programs that the config names.
    fn stored_program_digests(&self) -> ProgramDigests {
        ProgramDigests::new()
    }

    /// Returns the version of the real Redis server that the nodes use.
    fn redis_version(&self) -> Option<String> {
        None
    }

    /// Returns the digests of the host files that a run has read.
    fn file_digests(&self, _files_read: &[PathBuf]) -> ProgramDigests {
        ProgramDigests::new()
    }

    /// Describes the contents of a run and this machine, if a replay elsewhere could differ.
    fn provenance(&self, _recording: &Recording) -> Option<Provenance> {
        None
    }

    /// Returns the contents of `log.txt`.
    fn log_file(&self, recording: &Recording) -> String {
        recording.log.to_string()
    }

    /// Lets later commands of this user replay a saved run.
    fn approve_replays(&self) {}
}
