//! Identifies the values that a project takes from its environment and its env files, without its passwords.

use std::path::Path;

use netsplit_core::capsule::ProgramDigests;
use netsplit_programs::config_types::ProgramCluster;
use netsplit_programs::config_types::external::{names_password, names_secret};
use sha2::{Digest, Sha256};

/// Returns a checksum of each variable, which is too short to confirm a guessed value. Passwords and the project's path
/// are left out, because they often differ between the jobs of one pipeline.
pub(crate) fn checksums(cluster: &ProgramCluster) -> Option<ProgramDigests> {
    let values = netsplit_programs::config::read_external_values(Path::new(cluster.file.as_ref()?))?;
    let project_dir = cluster.config_dir().display().to_string();

    let mut checksums = ProgramDigests::new();
    for (name, value) in values {
        let is_in_config = cluster.application.external.values().any(|names| names.contains(&name));
        if names_password(&name) || names_secret(&name) && !is_in_config {
            continue;
        }

        let text = without_url_password(&value.replace(&project_dir, ""));
        let checksum = checksums.entry(name).or_default();
        *checksum = hex::encode(&Sha256::digest(format!("{checksum}{text}"))[..2]);
    }
    Some(checksums)
}

fn without_url_password(value: &str) -> String {
    if let Some((scheme, rest)) = value.split_once("://")
        && let Some((credentials, address)) = rest.rsplit_once('@')
        && let Some((user, _)) = credentials.split_once(':')
    {
        return format!("{scheme}://{user}@{address}");
    }
    value.to_owned()
}
