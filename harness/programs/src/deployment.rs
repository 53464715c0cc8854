//! Connects each stage of a run to the code for real programs.

use std::sync::atomic::AtomicBool;

use crate::node_kinds::{self, ProgramSupportImpl};
use crate::servers::BUILT_IN_CLUSTERS;
use netsplit_core::capsule::CHECKOUT;
use netsplit_core::config::plugin::ProgramPlugin;
use netsplit_core::deployment::NODE_KINDS;
use netsplit_core::judge::precedence::Sources;
use netsplit_core::judge::sources::CommonSources;
use netsplit_core::judge::{HistoryChecks, JUDGE, Judge, Run};
use netsplit_core::model::Model;
use netsplit_core::plan::case::Case;
use netsplit_core::plan::faults::PLANNER;
use netsplit_core::regressions::PROJECTS;
use netsplit_core::shrink::PASSES;
use netsplit_core::simulate::{Recording, SIMULATOR, UnfinishedRun, on_run_thread};
use netsplit_diagnosis::sources::{ProgramSources, history_checks};

use crate::simulate::debug::DebugOptions;
use crate::simulate::run::{Purpose, record};
use crate::{plan, project, regressions, shrink};

inventory::submit! {
    ProgramPlugin { config_support: &ProgramSupportImpl, servers: BUILT_IN_CLUSTERS, fill_slots }
}

fn fill_slots() {
    NODE_KINDS.fill(&node_kinds::for_cluster);
    PLANNER.fill(&plan::ProgramPlanner);
    SIMULATOR.fill(&simulate);
    JUDGE.fill(&RealPrograms);
    PASSES.fill(&shrink::run_until_confirmed);
    CHECKOUT.fill(&project::LocalCheckout);
    PROJECTS.fill(&regressions::Checkouts);
}

/// Runs and judges the cases in which at least one host is a real program.
struct RealPrograms;

fn simulate(case: &Case, cancel_flag: &AtomicBool) -> Result<Recording, UnfinishedRun> {
    on_run_thread(|| record(case, Purpose::Test, &DebugOptions::default(), cancel_flag)).result
}

impl Judge for RealPrograms {
    fn history_checks<'h>(&self, run: &Run<'h>, chosen: Option<Model>) -> HistoryChecks<'h> {
        history_checks(run, chosen)
    }

    fn sources<'r>(&self, common: CommonSources<'r>) -> Box<dyn Sources + 'r> {
        Box::new(ProgramSources::new(common))
    }
}
