//! Executes a plan. Runs the hosts, the clients and the nemesis on one simulated network, and records the result.
//!
//! | Module | Purpose |
//! |---|---|
//! | `state` | Creates the simulation, and turns it into a recording |
//! | [`hosts`] | The nodes, Redis and their simulated machines |
//! | [`clients`], `readiness` | The client tasks, which wait for the cluster, run scripts and then final reads |
//! | `disputed_reads` | Repeats the final reads about which the nodes disagree |
//! | `connection_faults` | Resets or silences single connections |
//! | [`main_loop`], `fault_queue` | Steps the simulation, and starts and ends faults between steps |
//! | [`shared_history`], [`progress`] | Record the history, and the nodes that failed their final reads |
//! | [`dependencies`], `interpose` | Give the run's seed and clocks to code that does not know about netsplit |
//! | `operator` | Deploys, replaces, restores and resizes, one operation at a time |
//! | `supervisor` | Restarts processes that exit on their own |
//! | `watchdog` | Ends a run in which a task never yields |
//! | `panics` | Catches panics in node code and reports them as findings |
//! | [`direct`] | Injects faults into a plain turmoil simulation |

pub mod clients;
mod connection_faults;
pub mod dependencies;
pub mod direct;
mod disputed_reads;
mod error;
mod fault_queue;
pub mod hosts;
#[cfg(all(feature = "deterministic-deps", target_os = "linux", target_env = "gnu"))]
mod interpose;
mod load_balancer;
pub mod main_loop;
mod operator;
pub mod panics;
pub mod progress;
mod readiness;
pub mod shared_history;
mod state;
mod supervisor;
mod watchdog;

use std::ops::ControlFlow;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, SystemTime};

use netsplit_runtime::causes::{Focus, MessageId};
use netsplit_runtime::node::NodeError;
use turmoil::Sim;

use crate::plan::case::Case;
use crate::plan::{CLIENTS, Plan};
pub use crate::recording::{EarlyEnd, EarlyTermination, Exit, Recording, StuckCause, StuckNode, error_kinds, log};
pub use error::{ErrorScope, SimulationError, UnfinishedRun};
use hosts::Hosts;
use main_loop::Driver;
pub use state::RunState;
use watchdog::Watch;

/// The part of a deployment that executes a case.
pub trait Simulator {
    /// Fails unless this machine has what the runs need. Returns a sentence about each program that it found.
    fn check_installation(&self) -> Result<Vec<String>, SimulationError> {
        Ok(Vec::new())
    }

    /// Executes `case` on a new thread, so that no thread-local state leaks between runs. The run ends early if another
    /// thread sets `cancel_flag`. It may record more than `mode` asks for.
    fn simulate(&self, case: &Case, mode: Mode, cancel_flag: &AtomicBool) -> Result<Recording, UnfinishedRun> {
        Ok(record(case, &mode, cancel_flag))
    }

    /// Explains why two runs with one seed may differ on this machine. Returns `None` if they must not.
    fn random_address_warning(&self) -> Option<&'static str> {
        None
    }
}

/// Runs a case on a dedicated thread, so that thread-local state never leaks between runs.
pub fn run(case: &Case) -> Result<Recording, SimulationError> {
    case.deployment.simulate(case, Mode::Full, &AtomicBool::new(false)).map_err(|run| run.reason)
}

/// Like [`run`], but may record only an *outline*: the history, the log of messages, and the hashes of their contents.
///
/// That is enough for the verdict and the capsule. Only the report of a failure needs the rest, and a replay provides it.
pub(crate) fn run_outline(case: &Case) -> Result<Recording, UnfinishedRun> {
    case.deployment.simulate(case, Mode::Outline, &AtomicBool::new(false))
}

/// Like [`run`], but may omit the details outside `focus`.
pub(crate) fn run_focused(case: &Case, focus: Focus) -> Result<Recording, SimulationError> {
    case.deployment.simulate(case, Mode::Focused(focus), &AtomicBool::new(false)).map_err(|run| run.reason)
}

/// Like [`run`], but returns `None` as soon as another thread sets `cancel_flag`.
pub fn run_unless_canceled(case: &Case, cancel_flag: &AtomicBool) -> Result<Option<Recording>, SimulationError> {
    let recording = case.deployment.simulate(case, Mode::Full, cancel_flag).map_err(|run| run.reason)?;
    Ok(if cancel_flag.load(Ordering::Relaxed) { None } else { Some(recording) })
}

/// Repeats the run of a simulated system, but never lets the network take `message`. This tests a recorded cause.
pub fn run_without_message(case: &Case, message: MessageId) -> Recording {
    record(case, &Mode::Without(message), &AtomicBool::new(false))
}

/// Calls `work` on a new thread that is suitable for a run.
pub fn on_run_thread<T: Send>(work: impl FnOnce() -> T + Send) -> T {
    std::thread::scope(|scope| {
        let handle = run_thread().spawn_scoped(scope, work).expect("a thread can be spawned");
        handle.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic))
    })
}

fn run_thread() -> std::thread::Builder {
    std::thread::Builder::new().name("run".into()).stack_size(16 << 20)
}

/// What a simulation records or changes.
#[derive(Clone)]
pub enum Mode {
    /// Records everything.
    Full,
    /// Omits what only the report of a failure needs.
    Outline,
    /// Omits the details that the report of one failure does not need.
    Focused(Focus),
    /// The network never takes this message.
    Without(MessageId),
}

/// Executes a case whose hosts are all Rust code.
fn record(case: &Case, mode: &Mode, cancel_flag: &AtomicBool) -> Recording {
    let record = || {
        let case = case.clone();
        let mode = mode.clone();
        watchdog::watch(cancel_flag, watchdog::MAX_STEP_TIME, move |watch| {
            dependencies::run_deterministically(case.seed, || {
                let state = RunState::new(case);
                match mode {
                    Mode::Full => {}
                    Mode::Outline => state.keep_only_outline(),
                    Mode::Focused(focus) => focus.apply(),
                    Mode::Without(message) => state.hosts.recorder.causes.withhold(message),
                }

                let end = state.simulate(&mut RustHosts(watch), &watch.cancel_flag);
                watch.end_step();
                state.take_recording(end, &[])
            })
        })
    };

    let result = dependencies::warm_up(case, record).and_then(|()| record());
    result.unwrap_or_else(|stall| {
        let mut recording = Recording::default();
        recording.log.push_note(stall.to_string());
        Recording { panicked: Some(stall), ..recording }
    })
}

/// Drives a run in which turmoil's steps do all the work.
struct RustHosts<'w>(&'w Watch);

impl Driver for RustHosts<'_> {
    type Machines = Hosts;

    fn start(&mut self, sim: &mut Sim<'_>, state: &RunState) -> Hosts {
        state.hosts.start_redis(sim, &state.case);
        for node in &state.case.nodes {
            state.hosts.start_node(sim, &state.case, node);
        }
        clients::start(sim, state);

        state.hosts.clone()
    }

    fn before_step(&mut self, now: Duration) -> ControlFlow<()> {
        self.0.begin_step(now);
        ControlFlow::Continue(())
    }
}

/// Steps the hosts of a case for `duration` without any activity. This measures turmoil's own overhead.
pub fn run_idle(case: &Case, duration: Duration) {
    on_run_thread(|| {
        let mut sim = build_sim(case);
        for host in case.cluster().hosts() {
            sim.host(host, std::future::pending::<Result<(), NodeError>>);
        }
        sim.client(CLIENTS, std::future::pending::<Result<(), NodeError>>());
        set_latencies(&sim, case);
        while sim.elapsed() < duration {
            sim.step().expect("idle hosts cannot fail");
        }
    });
}

fn build_sim(plan: &Plan) -> Sim<'static> {
    let tick = plan.tick();
    turmoil::Builder::new()
        .epoch(SystemTime::UNIX_EPOCH)
        .rng_seed(plan.seed)
        .tick_duration(tick)
        .simulation_duration(Duration::from_millis(2 * plan.latest_end_ms()))
        // Each link has a constant latency from the plan. This keeps turmoil from sampling latencies with
        // floating-point math.
        .min_message_latency(tick)
        .max_message_latency(tick)
        .tcp_capacity(4096)
        .udp_capacity(netsplit_runtime::net::datagram::QUEUE_CAPACITY)
        .build()
}

fn set_latencies(sim: &Sim<'_>, plan: &Plan) {
    for link in &plan.latencies {
        sim.set_link_latency(link.a.as_str(), link.b.as_str(), Duration::from_millis(link.ms.initial()));
    }
}
