//! The faults that a config defines: commands that run as faults, and other versions of services.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::command::UserCommand;

/// A command that runs as a fault, such as a failover or a membership change.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct FaultCommand {
    /// The service on whose nodes the command runs.
    pub service: String,
    /// The command that runs when the fault starts.
    pub run: UserCommand,
    /// The command that runs on the same node when the fault ends.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub heal: Option<UserCommand>,
}

/// Another version or configuration that services can restart into.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct Version {
    /// The services that have this version.
    pub services: Vec<String>,
    /// The command that replaces the command of each service.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub command: Option<UserCommand>,
    /// The environment variables to add or replace.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub environment: BTreeMap<String, String>,
}
