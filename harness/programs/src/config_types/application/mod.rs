//! The part of a config that describes an application: its services, its users' actions and its rules.
//!
//! These keys are top-level keys of a config file. A plan stores them together under the key `application`.

pub mod actions;
pub mod calls;
pub mod checks;
pub mod command;
pub mod database_client;
pub mod faults;
mod known_servers;
pub mod links;
pub mod lookup;
pub mod recovery;
pub mod request;
pub mod service;
pub mod test_commands;
pub mod topology;

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::config_types::optional_keys::with_optional_keys;
use actions::Action;
use checks::Check;
use service::Service;
use test_commands::TestCommands;

with_optional_keys! {
    /// The services, actions and checks of an application.
    #[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
    #[serde(default, deny_unknown_fields)]
    #[non_exhaustive]
    pub struct Application {
        /// The services of the Compose file, keyed by name. netsplit fills this in; it is not written in the config file.
        pub services: BTreeMap<String, Service>,
        /// Whether the config describes an application or a server. netsplit fills this in if the config does not set it.
        pub kind: Option<topology::ConfigKind>,
        /// Whether the start of the main phase still has to be measured, because the config has services and does not set
        /// `startup_timeout`. netsplit fills this in.
        pub measure_startup: bool,
        /// Whether time passes faster for programs that read the clock in a loop. netsplit fills this in.
        pub accelerate_clock_polling: bool,
        /// Whether a DNS server resolves the host names. Otherwise, they are in `/etc/hosts`. netsplit fills this in.
        pub dns_server: bool,
        /// The directories that are empty after a restart, keyed by service. netsplit fills this in.
        pub tmpfs: BTreeMap<String, Vec<std::path::PathBuf>>,
        /// Whether the links between the nodes are as fast as those between the containers on one machine.
        pub local_network: bool,
        /// The HTTP API of the example systems that the server implements. It enables the workloads of that API.
        pub api: Option<Api>,
        /// The requests of a link shortener that has its own API. They enable the same workloads as `api`.
        pub links: Option<Box<links::Links>>,
        /// The nodes that must serve requests while one node is down or isolated.
        pub availability: Option<RequiredAvailability>,
        /// The service that receives the requests of workloads such as `[set]`. Defaults to the service that publishes
        /// `port`.
        pub client_service: Option<String>,
        /// The things that users of the application do, keyed by name.
        pub actions: BTreeMap<String, Action>,
        /// The action that runs before all others, for example to create test data.
        pub setup: Option<Box<Action>>,
        /// The action that each client performs before its other actions, for example to log in.
        pub client_setup: Option<Box<Action>>,
        /// The named values that all actions can use.
        pub values: BTreeMap<String, serde_json::Value>,
        /// The rules that must hold throughout a run, keyed by name.
        pub always: BTreeMap<String, Check>,
        /// The rules that must become true after the faults have ended, keyed by name.
        pub eventually: BTreeMap<String, Check>,
        /// The conditions that must be true at least once in a batch of runs, keyed by name.
        pub sometimes: BTreeMap<String, Check>,
        /// Whether assertions inside the programs are checked. By default, they are checked only for an application.
        pub assertions: Option<bool>,
        /// Whether the startup lasts until a program calls `setup_complete` of an Antithesis SDK.
        pub wait_for_setup_complete: bool,
        /// The Antithesis test commands, which are a workload.
        pub test_commands: Option<TestCommands>,
        /// The paths of the requests that log in. By default, netsplit guesses them.
        pub login_paths: Option<Vec<String>>,
        /// The services whose processes no generated fault stops.
        pub never_crash: Vec<String>,
        /// The commands that can run as faults, keyed by name.
        pub fault_commands: BTreeMap<String, faults::FaultCommand>,
        /// The other versions that services can restart into, keyed by name.
        pub versions: BTreeMap<String, faults::Version>,
        /// The services at which no generated fault is aimed.
        pub never_fault: Vec<String>,
        /// The only services at which generated faults are aimed. Empty if every service is a target.
        pub fault_targets: Vec<String>,
        /// The settings of the recovery checks. netsplit fills in the defaults when it reads an application's config.
        pub recovery: Option<recovery::RecoverySettings>,
        /// The links between the services. netsplit observes them; they are not written in the config file.
        pub topology: Option<topology::Topology>,
        /// The strings that contain a secret or a value from the environment. netsplit fills this in.
        pub external: crate::config_types::external::Sources,
        /// The `PATH` values of the run that is being replayed, keyed by node. They come from the capsule's provenance.
        #[serde(skip)]
        pub recorded_search_paths: BTreeMap<String, String>,
    }
}

/// An HTTP API of the example systems.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum Api {
    /// Creates, reads and updates links, and lets users claim aliases.
    Shortener,
    /// The same without aliases.
    ShortenerWithoutAliases,
    /// Counts the pings of each node.
    PingPong,
}

/// The nodes that must serve requests while one node is down or isolated. Without a fault, all nodes must.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum RequiredAvailability {
    /// All other nodes.
    OtherNodes,
    /// All nodes that are running, even an isolated one.
    RunningNodes,
}

impl Application {
    /// The top-level keys of a config file that are stored in this struct.
    pub const KEYS: &[&str] = &[
        // Keep this list sorted.
        "actions",
        "always",
        "api",
        "assertions",
        "availability",
        "client_service",
        "client_setup",
        "eventually",
        "fault_commands",
        "fault_targets",
        "kind",
        "links",
        "local_network",
        "login_paths",
        "never_crash",
        "never_fault",
        "recovery",
        "setup",
        "sometimes",
        "test_commands",
        "values",
        "versions",
        "wait_for_setup_complete",
    ];

    /// Returns whether the config has actions or `[links]`, whose requests imitate the users of an application.
    pub fn has_user_requests(&self) -> bool {
        !self.actions.is_empty() || self.links.is_some()
    }

    /// Returns whether the config sets none of the keys.
    pub fn is_empty(&self) -> bool {
        *self == Application::default()
    }
}
