//! `netsplit playground`: serves a page on which students break the example systems step by step.

use std::path::PathBuf;

use netsplit_core::capsule::capsule_path;
use netsplit_core::registry::Registry;
use netsplit_learn::playground::Playground;

use super::arguments::OpenArgument;
use super::output::warn;
use super::{CliError, Result, run_path, view};
use crate::browse;

/// Arguments of `playground`.
#[derive(clap::Args)]
pub(super) struct Arguments {
    /// A shrunk run of a simulated system to start from: a run directory or a capsule (replay file)
    run: Option<PathBuf>,
    /// The local port to listen on. Use 0 to pick a free port
    #[arg(long, default_value_t = 7228)]
    port: u16,
    #[command(flatten)]
    open: OpenArgument,
}

/// Serves the playground until the process is interrupted.
pub(super) fn playground(arguments: &Arguments, registry: &Registry) -> Result<u8> {
    let read_run = |path: &PathBuf| {
        let path = capsule_path(&run_path::resolve(Some(path))?);
        let (capsule, case) = super::replay::read_capsule(&path, registry)?;
        if capsule.is_from_other_revision() {
            warn("note: another revision of the simulator recorded this run, so its results here can differ");
        }
        Ok::<_, CliError>(case)
    };
    let playground =
        Playground::new(registry, arguments.run.as_ref().map(read_run).transpose()?).map_err(CliError::usage)?;
    let path = playground.start_address();
    view::serve_on(arguments.port, path, "The playground is", arguments.open, |listener| {
        browse::playground::serve(listener, playground)
    })
}
