//! Identifies the code that a campaign tests, so that the runs of different code are never combined.

use std::path::Path;
use std::time::Duration;

use netsplit_core::capsule::ProgramDigests;
use netsplit_programs::config_types::{ProgramCluster, describe_program_changes, file_digest};
use serde::{Deserialize, Serialize};

use super::outcome::Outcome;
use super::settings;
use crate::capsule::Capsule;
use crate::execution::directory::{self, CODE_FILE, RESULTS_FILE};
use crate::registry::Registry;
use crate::specification::spec::{Cell, RunParams, RunSize, Spec};
use crate::{commits, untrusted};

/// The identity of the code under test, as stored in [`CODE_FILE`].
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Code {
    /// The commit, with the suffix `-dirty` if there are uncommitted changes.
    pub(crate) commit: Option<String>,
    /// The SHA-256 of the uncommitted changes.
    changes: Option<String>,
    /// The SHA-256 of the project's files that a short run reads, or of the binary that contains a user's Rust system.
    files: ProgramDigests,
    /// The checksums of the values from the environment, which the stored options omit.
    settings: Option<ProgramDigests>,
    /// The checksums that older versions stored instead of `settings`. They include the passwords in URLs.
    values: Option<ProgramDigests>,
}

impl Code {
    /// Returns the contents of [`CODE_FILE`]. The key `values` gets the checksums without passwords.
    pub(crate) fn to_json(&self) -> String {
        untrusted::pretty_json(&Code { values: self.settings.clone().or_else(|| self.values.clone()), ..self.clone() })
    }

    /// Returns the part of the identity that Git knows.
    pub(crate) fn from_git(spec: &Spec) -> Code {
        let project_dir = spec.cluster.as_ref().map(ProgramCluster::config_dir).filter(|dir| dir.is_dir());
        let dir = project_dir.as_deref().unwrap_or(Path::new("."));
        Code {
            commit: commits::current_commit(dir),
            changes: commits::changes_digest(dir),
            files: ProgramDigests::new(),
            settings: spec.cluster.as_ref().and_then(settings::checksums),
            values: spec.cluster.as_ref().map(ProgramCluster::external_checksums),
        }
    }

    /// Identifies the code in this checkout, including files that Git does not track.
    pub(crate) fn current(spec: &Spec) -> Code {
        let registry = Registry::builtin();
        let files = match &spec.cluster {
            Some(cluster) => project_files(spec, cluster, &registry),
            None if !spec.has_own_rust_system() => None,
            None => {
                let digest = std::env::current_exe().and_then(|binary| file_digest(&binary));
                digest.ok().map(|digest| [("the binary".to_owned(), digest)].into())
            }
        };
        Code { files: files.unwrap_or_default(), ..Code::from_git(spec) }
    }

    /// Reads the identity of the campaign in `dir`. Older versions stored only the commit of a finished campaign.
    pub(crate) fn read(dir: &Path) -> Code {
        let from_results = |_| {
            let outcome: Option<Outcome> = untrusted::read_json(&dir.join(RESULTS_FILE)).ok();
            Code { commit: outcome.and_then(|outcome| outcome.commit), ..Code::default() }
        };
        let code: Code = untrusted::read_json(&dir.join(CODE_FILE)).unwrap_or_else(from_results);
        let cluster = directory::read_spec(dir).ok().and_then(|spec| spec.cluster);
        Code {
            files: match &cluster {
                Some(cluster) => cluster.without_secret_files(code.files),
                None => code.files,
            },
            values: code.values.filter(|_| code.settings.is_none()),
            commit: code.commit.filter(|commit| commits::parse_hash(commit).is_some()),
            ..code
        }
    }

    /// Describes how `other` differs on the same machine.
    pub(crate) fn difference(&self, other: &Code) -> Option<String> {
        self.source_difference(other).or_else(|| self.file_difference(other))
    }

    /// Describes how the source of `other` differs. Two machines may build different binaries from one commit, so the
    /// files count only without Git.
    pub(crate) fn source_difference(&self, other: &Code) -> Option<String> {
        let settings = self.settings.as_ref().zip(other.settings.as_ref());
        let values = settings.or(self.values.as_ref().zip(other.values.as_ref()));
        if let Some(changes) = values.and_then(|(own, others)| describe_program_changes(own, others)) {
            return Some(untrusted::sanitize(&changes, 500));
        }
        let Some((own, others)) = self.commit.as_ref().zip(other.commit.as_ref()) else {
            return self.file_difference(other).filter(|_| !other.files.is_empty());
        };
        // A new password in a tracked env file makes the checkout dirty, but does not count among its changes.
        let has_same_changes = self.changes.is_some() && self.changes == other.changes;
        if has_same_changes && commits::parse_hash(own) == commits::parse_hash(others) {
            return None;
        }
        if own != others {
            return Some(format!("the commit is {others} instead of {own}"));
        }
        (self.changes.as_ref()? != other.changes.as_ref()?).then(|| "the uncommitted changes differ".to_owned())
    }

    fn file_difference(&self, other: &Code) -> Option<String> {
        describe_program_changes(&self.files, &other.files).map(|changes| untrusted::sanitize(&changes, 500))
    }
}

fn project_files(spec: &Spec, cluster: &ProgramCluster, registry: &Registry) -> Option<ProgramDigests> {
    let config_file = Path::new(cluster.file.as_ref()?);
    let params = spec.run_params(&Cell { nemesis: "none".into(), ..spec.cells[0].clone() }, 0);
    let short_run = RunParams {
        size: RunSize { length_ms: 100, ..params.size },
        cluster: Some(ProgramCluster { quiet: Duration::from_secs(1), ..cluster.clone() }),
        ..params
    };
    let mut files = cluster.without_secret_files(cluster.program_digests());
    files.retain(|name, _| cluster.config_dir().join(name).is_file());
    if let Ok(trial) = short_run.run(registry) {
        files.extend(Capsule::new(&trial.case, &trial.results).with_file_digests(&trial.recording).files);
    }
    files.retain(|name, _| Path::new(name).is_relative());
    files.insert("the config".to_owned(), file_digest(config_file).ok()?);
    Some(files)
}
