//! Nodes that are Rust futures, which includes both built-in and user-defined systems.

use std::time::Duration;

use netsplit_nemesis::family::Family;
use netsplit_nemesis::interleave::INTERLEAVE;
use netsplit_runtime::net::Net;
use netsplit_workloads::{Client, Workload};

use super::{ClientRun, DEFAULT_TICK_MS, Deployment, Layout, NodeKind, NodeSettings, Timing};
use crate::capsule::Storage;
use crate::judge::Judge;
use crate::plan::faults::Planner;
use crate::regressions::Project;
use crate::report::Narrator;
use crate::shrink::Shrinker;
use crate::simulate::Simulator;

/// The time allowed for the setup phase, if the run has a setup phase.
const SETUP_DURATION: Duration = Duration::from_secs(3);

/// Rust nodes. The system defines how a node starts, and the workload defines how clients call it.
pub struct RustNodes;

impl Deployment for RustNodes {}
impl Layout for RustNodes {}
impl Planner for RustNodes {}
impl Simulator for RustNodes {}
impl Judge for RustNodes {}
impl Shrinker for RustNodes {}
impl Narrator for RustNodes {}
impl Storage for RustNodes {}
impl Project for RustNodes {}

impl NodeKind for RustNodes {
    fn settings(&self) -> NodeSettings {
        NodeSettings::RUST_NODES
    }

    fn unsupported_reason(&self, family: &str) -> Option<String> {
        if family == Family::Command.name() {
            return Some("`command` faults need real programs, or a system that declares an `action!`".to_owned());
        }
        if Family::is_program_only(family) {
            return Some(format!("`{family}` faults only apply to real programs; choose another nemesis or fault"));
        }
        let is_interleave = INTERLEAVE.families.contains(&family);
        is_interleave.then(|| {
            "`interleave` only applies to real programs, because a simulated node has a single thread".to_owned()
        })
    }

    fn timing(&self, _rate: u32, _client_count: usize, has_setup: bool) -> Timing {
        Timing {
            startup_time: if has_setup { SETUP_DURATION } else { Duration::ZERO },
            settle_time: Duration::from_secs(1),
            recovery_time: super::MIN_RECOVERY_TIME,
            request_timeout: super::LOCAL_REQUEST_TIMEOUT,
            tick_ms: DEFAULT_TICK_MS,
            client_link_ms: None,
            node_link_ms: None,
        }
    }

    fn scale_timing(&self, timing: Timing, timeout_scale: u32) -> Timing {
        if timeout_scale == 1 {
            return timing;
        }
        Timing {
            // A workload without setup operations also waits, because the first election could outlast the main phase.
            startup_time: SETUP_DURATION * timeout_scale,
            settle_time: timing.settle_time * timeout_scale,
            recovery_time: timing.recovery_time * timeout_scale,
            request_timeout: timing.request_timeout * timeout_scale,
            ..timing
        }
    }

    fn create_client(&self, workload: &Workload, run: &ClientRun<'_>, net: Net) -> Box<dyn Client> {
        (workload.client)(net, run.request_timeout)
    }
}
