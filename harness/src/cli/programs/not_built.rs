//! Replaces `mod.rs` in a build without the feature `programs`. A command that needs real programs fails with an error.

pub(super) use std::convert::{identity as with_measured_startup, identity as with_observed_timeouts};
use std::ffi::OsString;
use std::path::Path;

use netsplit_core::config::ProgramCluster;
use netsplit_core::config::plugin::NOT_BUILT;
use netsplit_core::simulate::UnfinishedRun;
use netsplit_diagnosis::debug_options::{DebugOptions, DebugOutput};

pub(super) use self::{AnyArguments as InitArguments, AnyArguments as MaelstromArguments};
use super::CliError;
use crate::plan::Case;
use crate::recording::Recording;
use crate::registry::Registry;

pub(super) const IS_BUILT: bool = false;

/// Accepts every argument, so that the error is about the build and not about a flag.
#[derive(clap::Args)]
pub(super) struct AnyArguments {
    #[arg(hide = true, allow_hyphen_values = true)]
    arguments: Vec<OsString>,
}

fn not_built<T>() -> Result<T, CliError> {
    Err(CliError::usage(NOT_BUILT))
}

pub(super) fn init(_: &AnyArguments) -> Result<u8, CliError> {
    not_built()
}

pub(super) fn create_config(_: Option<&Path>) -> Result<u8, CliError> {
    not_built()
}

pub(super) fn maelstrom(_: &AnyArguments, _: &Registry) -> Result<u8, CliError> {
    not_built()
}

pub(super) fn read_config(_: &Path) -> Result<(ProgramCluster, Vec<String>), CliError> {
    not_built()
}

pub(super) fn require_engine() -> Result<(), CliError> {
    not_built()
}

pub(super) fn probe_engine() -> Result<(), String> {
    Err(NOT_BUILT.into())
}

pub(super) fn is_engine_unavailable() -> bool {
    true
}

pub(super) fn require_installed(_: &ProgramCluster) -> Result<(), CliError> {
    not_built()
}

pub(super) fn require_server_installed(registry: &Registry) -> Result<(), CliError> {
    registry.cluster().map_or(Ok(()), require_installed)
}

pub(super) fn run_with_debugging(_: &Case, _: &DebugOptions) -> (Result<Recording, UnfinishedRun>, DebugOutput) {
    unreachable!("`replay` refuses to inspect a run in this build")
}

/// Only real programs can observe their CPU, so nothing is pinned.
pub(super) fn run_pinned_to_cpu<T>(_cpu: usize, work: impl FnOnce() -> T) -> T {
    work()
}
