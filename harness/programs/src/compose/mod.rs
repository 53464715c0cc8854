//! Reads a Docker Compose project and its Dockerfiles.
//!
//! [`Project::load`] follows the [Compose specification](https://compose-spec.io) and agrees with the output of
//! `docker compose config`. [`Container::new`] then combines a service with its Dockerfile.
//!
//! | Module | Purpose |
//! |---|---|
//! | `project` | Selects the active services and checks the references between them. |
//! | `loader` | Reads the files of a project, and resolves `include` and `extends`. |
//! | `yaml`, `node` | Parse YAML into values that know their file and line. |
//! | `interpolation`, `dotenv` | Substitute variables and read `.env` files. |
//! | `merge` | Merges an override file into a base file. |
//! | `service`, `keys` | Convert a service to typed data, and find unknown and unused keys. |
//! | `environment`, `health_check`, `ports`, `volumes`, `scalars` | Parse the individual settings of a service. |
//! | `dockerfile` | Evaluates a Dockerfile without running its commands. |
//! | `container`, `mounts` | Determine the command and the files of a service's container. |
//! | `session`, `diagnostic`, [`paths`] | Provide resource limits, errors, warnings and path operations. |

mod container;
mod diagnostic;
mod dockerfile;
mod dotenv;
mod environment;
mod health_check;
mod interpolation;
mod keys;
mod loader;
mod merge;
mod mounts;
mod node;
pub mod paths;
mod ports;
mod project;
mod scalars;
mod service;
mod session;
#[cfg(test)]
mod tests;
mod volumes;
mod yaml;

pub use container::Container;
pub use diagnostic::{Diagnostic, Location, format_names};
pub use dockerfile::BuildOutput;
pub use dotenv::read_env_file;
pub use health_check::HealthCheck;
pub use keys::UnusedSetting;
pub use loader::{default_files, discover_files, with_override_file};
pub use mounts::Mounts;
pub use ports::Port;
pub use project::{Options, Project};
pub use scalars::split_command;
pub use service::{Build, Condition, Dependency, Restart, Service};
pub use volumes::{Volume, VolumeSource};

/// Environment variables, keyed by name.
pub type Variables = std::collections::BTreeMap<String, String>;

/// The result of reading a project. The error says what is wrong, and where.
pub type Result<T, E = Diagnostic> = std::result::Result<T, E>;
