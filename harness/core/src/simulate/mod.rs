//! Executes a plan. Runs the hosts, the clients and the nemesis on one simulated network, and records the result.
//!
//! | Module | Purpose |
//! |---|---|
//! | `shared_history` | Writes the history, using a single event counter |
//! | `clients` | The client tasks, which run scripts and then final reads |
//! | `checks` | The host that evaluates an application's checks |
//! | `hosts` | The nodes, Redis and their simulated machines |
//! | `main_loop` | Steps the simulation, and starts and ends faults between steps |
//! | `supervisor` | Restarts processes that exit on their own |
//! | `leader` | Tracks the leader among real programs |
//! | `startup_probe` | Measures how long the services of an application need to start |
//! | `timeouts` | Infers a server's timeouts from a fault-free run |
//! | [`observed_calls`] | Lists the calls between services in a fault-free run |
//! | `topology` | Observes which services of an application call each other |
//! | `cache`, `observation_cache` | Keeps prepared disks and observed topologies between processes |
//! | `oversized_results` | Limits the total size of oversized results from real programs |
//! | `panics` | Catches panics in node code and reports them as findings |
//! | [`redis_kind`], [`redis_server`] | The simulated or real Redis of a run |
//! | [`processes`] | Nodes that are real Linux programs |
//! | [`exec`] | Runs additional commands, such as the checks of an application |
//! | [`debug`] | Saves the files of a replay, and stops it for inspection |
//! | `test_commands` | Runs Antithesis test commands as the workload |
//! | [`direct`] | Injects faults into a plain turmoil simulation |

#[doc(hidden)]
pub mod checks;
#[doc(hidden)]
pub mod debug;
pub mod direct;
pub mod exec;
pub mod observed_calls;
pub mod processes;
mod redis_keys;
pub mod redis_kind;
pub mod redis_server;

mod cache;
mod clients;
mod hosts;
mod leader;
pub(crate) mod main_loop;
mod observation_cache;
mod oversized_results;
pub mod panics;
pub(crate) mod shared_history;
mod startup_probe;
mod supervisor;
mod tasks;
mod test_commands;
pub mod timeouts;
pub mod topology;

use std::collections::BTreeMap;
use std::sync::atomic::AtomicBool;
use std::time::{Duration, SystemTime};

use netsplit_nemesis::inject::{FaultImpacts, Injector};
use netsplit_runtime::net::message_log::Recorder;
use netsplit_runtime::node::monitor::InvariantMonitor;
use netsplit_runtime::node::{NodeError, REDIS_HOST};
use turmoil::Sim;

use crate::plan::case::Case;
use crate::plan::{CLIENTS, Plan};
pub use crate::recording::{EarlyEnd, error_kinds, log, node_errors};
pub use crate::recording::{EarlyTermination, Exit, Recording, StuckNode};
use crate::secrets::Secrets;
use crate::simulate::redis_kind::Redis;
use clients::ProgressTracker;
use debug::{DebugOptions, DebugOutput, Inspector, core_dumps};
use hosts::Hosts;
pub use processes::ProgramError;
pub use processes::{probe_engine, require_engine};
use shared_history::SharedHistory;
use supervisor::Supervisor;

/// An error that prevented a case from running to completion, and that is unrelated to the correctness of the system.
#[derive(Debug, thiserror::Error)]
pub enum SimulationError {
    /// The nodes' programs cannot run on this machine, or behaved nondeterministically.
    #[error(transparent)]
    Programs(#[from] ProgramError),
}

/// The error of a run that did not finish, together with its partial log.
#[derive(Debug)]
pub struct UnfinishedRun {
    /// The reason that the run did not finish.
    pub reason: SimulationError,
    /// The log of the nodes. Empty if no node had started.
    pub log: String,
}

/// Runs a case on a dedicated thread, so that thread-local state never leaks between runs.
pub fn run(case: &Case) -> Result<Recording, SimulationError> {
    run_with_log(case).map_err(|unfinished_run| unfinished_run.reason)
}

/// Like [`run`], but the error includes the log of a run that did not finish.
pub(crate) fn run_with_log(case: &Case) -> Result<Recording, UnfinishedRun> {
    run_with_debugging(case, &DebugOptions::default()).0
}

/// Like [`run`], but returns `None` as soon as another thread sets `cancel_flag`.
#[doc(hidden)]
pub fn run_unless_canceled(case: &Case, cancel_flag: &AtomicBool) -> Result<Option<Recording>, SimulationError> {
    on_run_thread(|| {
        let options = DebugOptions::default();
        let mut inspector = Inspector::new(case, &options).with_cancel_flag(cancel_flag);
        let recording = run_with_inspector(case, &log::Log::default(), &mut inspector)?;
        Ok((!inspector.is_canceled()).then_some(recording))
    })
}

/// Like [`run`], but also inspects the run. The recording is partial if the run stopped at
/// [`DebugOptions::stop_at`].
#[doc(hidden)]
pub fn run_with_debugging(case: &Case, options: &DebugOptions) -> (Result<Recording, UnfinishedRun>, DebugOutput) {
    on_run_thread(|| {
        let (log_buffer, mut inspector) = (log::Log::default(), Inspector::new(case, options));
        let result = run_with_inspector(case, &log_buffer, &mut inspector);
        let to_unfinished_run = |reason| {
            let mut log = log_buffer.take();
            Secrets::read(case.plan.cluster.as_ref()).mask(&mut log);
            UnfinishedRun { reason, log }
        };
        (result.map_err(to_unfinished_run), inspector.into_output())
    })
}

/// Calls `work` on a new thread that is suitable for a run.
fn on_run_thread<T: Send>(work: impl FnOnce() -> T + Send) -> T {
    let thread_builder = std::thread::Builder::new().name("run".into()).stack_size(16 << 20);
    std::thread::scope(|scope| {
        let handle = thread_builder.spawn_scoped(scope, work).expect("a thread can be spawned");
        handle.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic))
    })
}

fn run_on_current_thread(case: &Case, log_buffer: &log::Log) -> Result<Recording, SimulationError> {
    run_with_inspector(case, log_buffer, &mut Inspector::new(case, &DebugOptions::default()))
}

/// Runs a case, and masks the project's secrets in the result.
fn run_with_inspector(
    case: &Case,
    log_buffer: &log::Log,
    inspector: &mut Inspector<'_>,
) -> Result<Recording, SimulationError> {
    let secrets = Secrets::read(case.plan.cluster.as_ref());
    let mut result = record(case, log_buffer, inspector);
    inspector.mask_files(&secrets);
    match &mut result {
        Ok(recording) => secrets.mask_recording(recording),
        Err(SimulationError::Programs(ProgramError::NotReady { answer, log, .. })) => {
            secrets.mask(answer);
            secrets.mask(log);
        }
        Err(SimulationError::Programs(ProgramError::Client(message) | ProgramError::Panicked { message, .. })) => {
            secrets.mask(message);
        }
        Err(_) => {}
    }
    result
}

fn record(case: &Case, log_buffer: &log::Log, inspector: &mut Inspector<'_>) -> Result<Recording, SimulationError> {
    let redis = Redis::new(case);
    let (history_writer, recorder, tracker) =
        (SharedHistory::for_plan(case), Recorder::default(), ProgressTracker::default());
    let (impacts, supervisor, monitor) = (FaultImpacts::default(), Supervisor::default(), InvariantMonitor::default());
    let hosts = Hosts::new(case, recorder.clone(), redis, supervisor.clone(), monitor.clone())?;
    let programs = hosts.programs();
    let disks = hosts.disks();
    inspector.observe(disks.clone(), history_writer.clone());
    let crash_collector = core_dumps::CrashCollector::new(programs.as_ref(), inspector);
    inspector.prepare(programs.as_ref(), &recorder);
    let result = log::capture(log_buffer, || {
        panics::catch(|| {
            let mut sim = build_sim(case);
            hosts.start(&mut sim, case);
            clients::start_clients(&mut sim, case, &hosts, &history_writer, &tracker);
            checks::start(&mut sim, case, &hosts, &history_writer);
            set_latencies(&sim, case);
            let injector = Injector::new(case.cluster(), link_latencies_ms(case), hosts, impacts.clone());
            main_loop::run_main_loop(
                &mut sim,
                case,
                injector,
                programs.as_ref(),
                &supervisor,
                &history_writer,
                inspector,
            )
        })
    });
    inspector.finish(programs.as_ref());
    let crashes = crash_collector.finish(programs.as_ref());
    let files_read = programs.as_ref().map(processes::Programs::files_read).unwrap_or_default();
    let exit_statuses = programs.as_ref().map(processes::Programs::exit_statuses).unwrap_or_default();
    let timer_counts = programs.as_ref().map(processes::Programs::timer_counts).unwrap_or_default();
    let stays_down = |node: &&String| programs.as_ref().is_some_and(|programs| programs.stays_down(node));
    let stopped_services: Vec<String> = case.nodes.iter().filter(stays_down).cloned().collect();
    let readings = programs.as_ref().map(processes::Programs::take_readings).unwrap_or_default();
    let (program_output, search_paths) =
        programs.as_ref().map(processes::Programs::take_provenance).unwrap_or_default();
    let result = match (programs.map(|programs| programs.take_error()), result) {
        (Some(Some(error)), _) => {
            Err(error.into_finding().map_err(|error| core_dumps::explain_error(error, &crashes, log_buffer))?)
        }
        (Some(None), Err(termination)) if termination.end == EarlyEnd::Panic => {
            log_buffer.append(&termination.to_string());
            let EarlyTermination { message, location, .. } = termination;
            return Err(ProgramError::Panicked { message, location }.into());
        }
        (_, result) => result,
    };
    let (message_log, mut contents) = recorder.take_with_contents();
    contents.annotations = monitor.take_annotations();
    contents.annotations.storage.disk_writes =
        disks.into_iter().filter_map(|(host, disk)| Some((host, disk.take_writes()?))).collect();
    contents.annotations.crashes = crashes;
    (contents.annotations.program_output, contents.annotations.search_paths) = (program_output, search_paths);
    contents.annotations.errors = error_kinds::take_error_kinds();
    let mut check_log = crate::recording::checks::take(Duration::from_millis(case.length_ms));
    redis_keys::accept_used_keys(&mut check_log, case, &message_log, &contents);
    contents.annotations.checks = check_log;
    contents.annotations.guesses = crate::recording::checks::take_guesses();
    contents.annotations.stopped_services.clone_from(&stopped_services);
    let mut recording = Recording {
        history: history_writer.take(),
        record: message_log,
        contents,
        log: log_buffer.take(),
        stuck: add_exit_reasons(tracker.stuck_nodes(case), &supervisor.exits(), case.length_ms, &stopped_services),
        impacts: impacts.take(),
        exits: supervisor.exits(),
        contradictions: monitor.violations(),
        states: monitor.take_states(),
        mistakes: node_errors::take(),
        files_read,
        statuses: exit_statuses,
        timers: timer_counts,
        readings,
        ..Recording::default()
    };
    match result {
        Ok(simulated_duration) => recording.simulated = simulated_duration,
        Err(termination) => {
            recording.log.push_str(&termination.to_string());
            recording.simulated = recording.history.events.last().map_or(Duration::ZERO, |event| event.time);
            // The run ended before the final reads could show whether the nodes recovered.
            recording.stuck.clear();
            recording.panicked = Some(termination);
        }
    }
    Ok(recording)
}

/// Steps the hosts of a case for `duration` without any activity. This measures turmoil's own overhead.
pub fn run_idle(case: &Case, duration: Duration) {
    let thread_builder = std::thread::Builder::new().name("idle".into());
    let step_idle_hosts = || {
        let mut sim = build_sim(case);
        for host in case.cluster().hosts() {
            sim.host(host, std::future::pending::<Result<(), NodeError>>);
        }
        sim.client(CLIENTS, std::future::pending::<Result<(), NodeError>>());
        set_latencies(&sim, case);
        while sim.elapsed() < duration {
            sim.step().expect("idle hosts cannot fail");
        }
    };
    std::thread::scope(|scope| {
        let handle = thread_builder.spawn_scoped(scope, step_idle_hosts).expect("a thread can be spawned");
        handle.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic));
    });
}

/// Extends the reason of each stuck node if its process, or the Redis process, has exited since the faults were healed.
/// The exit of a service in `stopped_services`, which is never restarted, counts at any time.
fn add_exit_reasons(
    mut stuck: Vec<StuckNode>,
    exits: &[Exit],
    healed_ms: u64,
    stopped_services: &[String],
) -> Vec<StuckNode> {
    let final_exit = exits.iter().rfind(|exit| stopped_services.contains(&exit.host));
    for stuck in &mut stuck {
        if let Some(Exit { host, reason, .. }) = final_exit {
            stuck.reason = format!("{}. {host} has exited: {reason}", stuck.reason);
            continue;
        }
        let is_relevant =
            |exit: &&Exit| exit.at_ms >= healed_ms && (exit.host == stuck.node || exit.host == REDIS_HOST);
        let exits: Vec<&Exit> = exits.iter().filter(is_relevant).collect();
        if let Some(last_exit) = exits.last() {
            let exit_count_text = if exits.len() == 1 { "once".to_owned() } else { format!("{} times", exits.len()) };
            stuck.reason = format!(
                "{}. {} has exited {exit_count_text} since the faults were healed: {}",
                stuck.reason, last_exit.host, last_exit.reason
            );
        }
    }
    stuck
}

fn build_sim(plan: &Plan) -> Sim<'static> {
    let tick = Duration::from_millis(plan.tick_ms);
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
        .udp_capacity(4096)
        .build()
}

fn link_latencies_ms(plan: &Plan) -> BTreeMap<(String, String), u64> {
    plan.latencies.iter().map(|link| ((link.a.clone(), link.b.clone()), link.ms)).collect()
}

fn set_latencies(sim: &Sim<'_>, plan: &Plan) {
    for link in &plan.latencies {
        sim.set_link_latency(link.a.as_str(), link.b.as_str(), Duration::from_millis(link.ms));
    }
}
