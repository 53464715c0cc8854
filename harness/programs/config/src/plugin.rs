//! The one link-time hook for real programs.
//!
//! Functions such as `Trial::run` take a plan and nothing else, so they must find the code for its config
//! themselves. `netsplit-programs` registers a [`ProgramPlugin`], and a build without that crate has none.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use futures::future::LocalBoxFuture;
use netsplit_runtime::annotations::crashes::ProgramCrash;
use netsplit_runtime::net::Net;
use netsplit_runtime::system::System;
use netsplit_workloads::{Op, Workload};

use crate::built_in::BuiltInServer;
use crate::request::Request;
use crate::{ProgramCluster, ProgramDigests};

/// The support for real programs.
pub struct ProgramPlugin {
    /// The operations on a config.
    pub config_support: &'static dyn ProgramSupport,
    /// The built-in servers.
    pub servers: &'static [BuiltInServer],
    /// Gives each stage of the core its implementation for real programs. A repeated call has no effect.
    pub fill_slots: fn(),
}

/// The operations on a config for real programs.
pub trait ProgramSupport: Sync {
    /// Parses and validates a config file. An error has a line number and a message.
    fn parse(&self, text: &str) -> Result<ProgramCluster, (usize, String)>;

    /// Returns the config's name and guarantees as a system under test.
    fn system(&self, cluster: &ProgramCluster) -> &'static System;

    /// Returns the workloads that the config defines. The first one is the default.
    fn workloads(&self, cluster: &ProgramCluster) -> Vec<&'static Workload>;

    /// Returns the SHA-256 of each program and file that the config names.
    fn program_digests(&self, cluster: &ProgramCluster) -> ProgramDigests;

    /// Allows the current process to run the config's programs.
    fn allow_programs(&self, cluster: &ProgramCluster);

    /// Allows later processes of the same user to run the config's programs.
    fn allow_persistently(&self, cluster: &ProgramCluster);

    /// Returns whether the config's programs may run.
    fn is_allowed(&self, cluster: &ProgramCluster) -> bool;

    /// Reads a config file and its Compose project.
    fn read(&self, path: &Path) -> Result<ProgramCluster, String>;

    /// Reads the secrets and the values from the environment that the project of a config file has, each after its name.
    /// Returns `None` if the project cannot be read.
    fn read_external_values(&self, path: &Path) -> Option<BTreeSet<(String, String)>>;

    /// Returns the files that hold the settings and secrets of a project, or nothing if the project cannot be read.
    fn settings_files(&self, cluster: &ProgramCluster) -> Vec<PathBuf>;

    /// Returns whether programs get the same memory addresses in every run on this machine.
    fn has_fixed_addresses(&self) -> bool;

    /// Returns the section of `log.txt` that lists `crashes`.
    fn describe_crashes(&self, crashes: &[ProgramCrash]) -> String;

    /// Generates the values of the actions in `ops` that `old_config` did not have or defined differently.
    fn update_values(&self, old_config: &ProgramCluster, config: &ProgramCluster, seed: u64, ops: Vec<&mut Op>);

    /// Returns a reader that sends a request of the `[monotonic]` table to `node`.
    fn number_reader(
        &self,
        cluster: &ProgramCluster,
        net: &Net,
        node: Arc<str>,
        request: Request,
        timeout: Duration,
    ) -> Box<dyn NumberReader>;
}

/// Reads a number that must never decrease, such as a node's term.
pub trait NumberReader {
    /// Returns the current value, or the reason why the node did not provide one.
    fn read(&mut self) -> LocalBoxFuture<'_, Result<i128, String>>;
}

inventory::collect!(ProgramPlugin);

/// The error for anything that needs the plugin in a build without it.
pub const NOT_BUILT: &str =
    "this build of netsplit cannot run real programs; build it with the Cargo feature `programs`";

/// Fails with [`NOT_BUILT`] if this build has no plugin.
pub fn require_plugin() -> Result<(), &'static str> {
    find_program_plugin().map(drop).ok_or(NOT_BUILT)
}

fn find_program_plugin() -> Option<&'static ProgramPlugin> {
    inventory::iter::<ProgramPlugin>.into_iter().next()
}

/// Returns the plugin. Panics if `netsplit-programs` is not linked.
pub fn program_plugin() -> &'static ProgramPlugin {
    find_program_plugin().expect(NOT_BUILT)
}

/// Returns the operations on configs. Panics if `netsplit-programs` is not linked.
pub fn program_support() -> &'static dyn ProgramSupport {
    program_plugin().config_support
}

/// Returns the built-in servers, or an empty list if `netsplit-programs` is not linked.
pub fn built_in_servers() -> &'static [BuiltInServer] {
    find_program_plugin().map_or(&[], |plugin| plugin.servers)
}

impl ProgramCluster {
    /// Allows the current process to run the config's programs.
    pub fn allow(&self) {
        program_support().allow_programs(self);
    }

    /// Allows later processes of the same user to run the config's programs.
    #[doc(hidden)]
    pub fn allow_persistently(&self) {
        program_support().allow_persistently(self);
    }

    /// Returns the SHA-256 of each program and file that the config names.
    #[doc(hidden)]
    pub fn program_digests(&self) -> ProgramDigests {
        program_support().program_digests(self)
    }

    /// Returns the config's name and guarantees as a system under test.
    #[doc(hidden)]
    pub fn system(&self) -> &'static System {
        program_support().system(self)
    }

    /// Returns the workloads that the config defines. The first one is the default.
    #[doc(hidden)]
    pub fn workloads(&self) -> Vec<&'static Workload> {
        program_support().workloads(self)
    }
}
