//! Reads and validates a config file, which defines how the nodes start and which requests the clients send.
//!
//! ```toml
//! nodes = 3
//! command = ["./target/release/store", "--listen", "{address}:80", "--peers", "{peers}"]
//! health_check = { get = "/health" }
//!
//! [registers]
//! read = { get = "/kv/{key}" }
//! write = { put = "/kv/{key}", body = "{value}" }
//! ```
//!
//! | Module | Purpose |
//! |---|---|
//! | `file` | Reads the config file and reports errors with line numbers. |
//! | `validation` | Finds semantic errors in a parsed config. |
//! | `limits` | Enforces the limits on numbers and sizes. |
//! | `programs` | Builds each node's command, environment and files. |
//! | `version_manager` | Finds the programs behind the shims of pyenv and similar tools. |
//! | `identity` | Hashes the programs so that a replay can detect changes. |
//! | `built_in` | Reads the config of a built-in server. |
//! | `external` | Restores the secrets that a stored config lacks. |
//! | `migration` | Converts the configs of earlier formats. |
//! | `trust` | Decides which programs are allowed to run on this machine. |
//! | `real_time` | Defines the restrictions of running without the engine. |
//! | `system` | Describes the config as a system under test, including its guarantees. |
//!
//! A plan contains the entire config, so a capsule can be replayed without the config file. Its types are in
//! [`config_types`](crate::config_types).

mod built_in;
mod external;
mod file;
mod identity;
mod limits;
pub(crate) mod migration;
mod programs;
mod real_time;
mod system;
#[cfg(test)]
mod tests;
mod trust;
mod validation;
mod version_manager;

pub use crate::config_types::NO_REPLAY_REASON;

pub use file::{ConfigFileError, read, read_external_values, read_with_warnings};
pub(crate) use file::{load_compose_project, parse};
