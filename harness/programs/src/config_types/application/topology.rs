//! Distinguishes applications from replicated servers, and describes which services of an application call each other.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::Application;
use super::calls::ObservedCall;
use super::recovery::RecoverySettings;
use crate::config_types::ProgramCluster;

/// The connections between an application's services, as observed in a run without faults.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
#[non_exhaustive]
pub struct Topology {
    /// The links between services, busiest first.
    pub links: Vec<ServiceLink>,
    /// The kinds of calls on the links whose protocol netsplit decodes.
    pub calls: Vec<ObservedCall>,
    /// Whether a service runs Python code.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub runs_python: bool,
}

/// A service that opens connections to another service.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ServiceLink {
    /// The service that opens the connections.
    pub caller: String,
    /// The service that accepts the connections.
    pub callee: String,
}

/// What a config describes. The kind selects the default faults and the recovery checks.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
#[non_exhaustive]
pub enum ConfigKind {
    /// Services that depend on each other.
    Application,
    /// A single server, or the replicas of a server.
    Server,
}

impl ProgramCluster {
    /// Returns whether the kind of the config is [`ConfigKind::Application`].
    pub fn is_application(&self) -> bool {
        if self.file.is_none() || self.maelstrom.is_some() || self.real_time {
            return false;
        }
        self.application.kind.unwrap_or_else(|| self.default_kind()) == ConfigKind::Application
    }

    fn default_kind(&self) -> ConfigKind {
        let environments =
            self.environment.values().chain(self.also.values().flat_map(|service| service.environment.values()));
        let mut templates =
            self.all_commands().flat_map(|words| words.iter()).chain(environments).chain(self.files.values());
        let lists_peers = templates.any(|template| {
            template.placeholder_names().any(|name| name.starts_with("peers") || name.starts_with("cluster"))
        });
        let is_replicated = self.nodes > 1 && (lists_peers || self.leader.is_some() || self.discover.is_some());
        let has_services = !self.also.is_empty() || !self.application.services.is_empty();
        let has_users = self.application.has_user_requests();
        if (has_services || has_users) && !is_replicated { ConfigKind::Application } else { ConfigKind::Server }
    }

    /// Enables the recovery checks and the acceleration of clock polling if the config describes an application. Other
    /// configs enable the recovery checks with a `[recovery]` table.
    pub fn enable_application_defaults(&mut self) {
        if self.is_application() {
            self.application.recovery.get_or_insert_default();
            self.application.accelerate_clock_polling = true;
        }
    }

    /// Switches to real-time mode, in which the default recovery checks would wait for minutes of real time.
    #[must_use]
    pub fn into_real_time(mut self) -> ProgramCluster {
        self.application.recovery.take_if(|settings| *settings == RecoverySettings::default());
        self.application.accelerate_clock_polling = false;
        if self.quiet == super::checks::DELAYED_WORK_TIME {
            self.quiet = crate::config_types::one_second();
        }
        ProgramCluster { real_time: true, ..self }
    }
}

impl Application {
    /// Returns a copy without the settings that only choose faults, workloads or checks, or affect timing. These settings
    /// cannot change which programs run, so the approval of a config does not depend on them.
    #[must_use]
    pub fn without_fault_settings(&self) -> Application {
        Application {
            api: None,
            availability: None,
            kind: None,
            dns_server: false,
            never_crash: Vec::new(),
            never_fault: Vec::new(),
            fault_targets: Vec::new(),
            recovery: None,
            topology: None,
            external: BTreeMap::new(),
            recorded_search_paths: BTreeMap::new(),
            accelerate_clock_polling: false,
            ..self.clone()
        }
    }
}
