//! Rust nodes whose Redis is a real `redis-server`.

use std::path::PathBuf;
use std::sync::OnceLock;
use std::sync::atomic::AtomicBool;

use netsplit_core::capsule::{ProgramDigests, Storage};
use netsplit_core::deployment::{Deployment, Layout};
use netsplit_core::judge::precedence::Sources;
use netsplit_core::judge::sources::CommonSources;
use netsplit_core::judge::{HistoryChecks, Judge, Run};
use netsplit_core::model::Model;
use netsplit_core::plan::case::Case;
use netsplit_core::plan::faults::Planner;
use netsplit_core::recording::Recording;
use netsplit_core::regressions::Project;
use netsplit_core::report::Narrator;
use netsplit_core::shrink::Shrinker;
use netsplit_core::simulate::{ErrorScope, Mode, SimulationError, Simulator, UnfinishedRun};

use crate::diagnosis::sources::{ProgramSources, history_checks};
use crate::{project, redis_server, simulate};

/// Is simulated and checked like a config, and otherwise behaves like Rust nodes.
pub(super) struct RealRedis;

impl Deployment for RealRedis {}
impl Layout for RealRedis {}
impl Planner for RealRedis {}
impl Shrinker for RealRedis {}
impl Narrator for RealRedis {}
impl Project for RealRedis {}

impl Simulator for RealRedis {
    fn check_installation(&self) -> Result<Vec<String>, SimulationError> {
        simulate::processes::require_engine().map_err(|error| SimulationError::new(ErrorScope::AllRuns, error))?;
        let version =
            redis_server::installed_version().map_err(|error| SimulationError::new(ErrorScope::Flags, error))?;
        Ok(vec![format!("The data is in a real Redis server (redis-server {version}).")])
    }

    fn simulate(&self, case: &Case, _: Mode, cancel_flag: &AtomicBool) -> Result<Recording, UnfinishedRun> {
        simulate::run::run(case, cancel_flag)
    }
}

impl Judge for RealRedis {
    fn history_checks<'h>(&self, run: &Run<'h>, chosen: Option<Model>) -> HistoryChecks<'h> {
        history_checks(run, chosen)
    }

    fn sources<'r>(&self, common: CommonSources<'r>) -> Box<dyn Sources + 'r> {
        Box::new(ProgramSources::new(common))
    }
}

impl Storage for RealRedis {
    fn redis_version(&self) -> Option<String> {
        static VERSION: OnceLock<Option<String>> = OnceLock::new();
        VERSION.get_or_init(|| redis_server::installed_version().ok()).clone()
    }

    fn file_digests(&self, files_read: &[PathBuf]) -> ProgramDigests {
        project::file_digests(None, files_read)
    }

    fn log_file(&self, recording: &Recording) -> String {
        project::log_with_crashes(recording)
    }
}
