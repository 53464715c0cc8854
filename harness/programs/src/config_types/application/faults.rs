//! The faults that a config defines: commands that run as faults, and other versions of services.

use std::collections::BTreeMap;

use netsplit_core::suggestions::unknown_name_message;
use netsplit_nemesis::program_faults::ORIGINAL_VERSION;
use netsplit_nemesis::{Fault, Step};
use serde::{Deserialize, Serialize};

use super::command::UserCommand;
use crate::config_types::ProgramCluster;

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

/// Returns the reason if a fault of `schedule` names a command or a version that `cluster` does not define.
pub fn find_undefined_name(cluster: &ProgramCluster, schedule: &[Step], all_nodes: &[String]) -> Option<String> {
    let application = &cluster.application;
    schedule.iter().find_map(|step| match &step.fault {
        Fault::Exec { command, .. } if !application.fault_commands.contains_key(command) => {
            let names: Vec<&str> = application.fault_commands.keys().map(String::as_str).collect();
            let message =
                unknown_name_message(("fault command", "fault commands"), &command.escape_debug().to_string(), &names);
            Some(format!("{message}. Define the command in a `[fault_commands.NAME]` table of the config file"))
        }
        Fault::Stop { hosts, version: Some(name), .. } if name != ORIGINAL_VERSION => {
            let name_text = name.escape_debug().to_string();
            let Some(version) = application.versions.get(name) else {
                let names: Vec<&str> =
                    application.versions.keys().map(String::as_str).chain([ORIGINAL_VERSION]).collect();
                let message = unknown_name_message(("version", "versions"), &name_text, &names);
                return Some(format!("{message}. Define the version in a `[versions.NAME]` table of the config file"));
            };
            let nodes: Vec<String> =
                version.services.iter().flat_map(|service| cluster.service_nodes(service, all_nodes)).collect();
            let host = hosts.iter().map(ToString::to_string).find(|host| !nodes.contains(host))?;
            Some(format!(
                "version `{name_text}` cannot run on `{}`; use one of its nodes: {}",
                host.escape_debug(),
                nodes.join(", ")
            ))
        }
        _ => None,
    })
}
