//! Running a plan: the hosts, the clients and the nemesis in one simulated network, and what they leave behind.
//!
//! | part | what it is |
//! |---|---|
//! | `shared_history` | writes the history, one counter for all |
//! | `clients` | the clients' tasks: scripts, then final reads |
//! | `hosts` | the nodes and Redis, and the machines under them |
//! | `drive` | steps the simulation; faults begin and end between steps |
//! | `supervisor` | starts processes that ended by themselves again |
//! | `leader` | which node of real programs leads |
//! | `timeouts` | when a server reacts, as a run without faults shows it |
//! | `panics` | catches panics of node code as findings |
//! | [`redis_kind`], [`redis_server`] | the Redis of a run: inside the simulation, or a real one |
//! | [`processes`] | nodes that are real Linux programs |
//! | [`direct`] | a simulation of turmoil's hosts, driven |

pub mod direct;
pub mod processes;
pub mod redis_kind;
pub mod redis_server;

mod clients;
pub(crate) mod drive;
mod hosts;
mod leader;
mod oversized;
pub mod panics;
pub(crate) mod shared_history;
mod supervisor;
pub mod timeouts;

use std::collections::BTreeMap;
use std::time::{Duration, SystemTime};

use netsplit_nemesis::inject::{FaultImpacts, Injector};
use netsplit_runtime::net::message_log::Recorder;
use netsplit_runtime::node::monitor::InvariantMonitor;
use netsplit_runtime::node::{NodeError, REDIS};
use turmoil::Sim;

use crate::plan::case::Case;
use crate::plan::{CLIENTS, Plan};
pub use crate::recording::{EarlyEnd, error_kinds, log, mistakes};
pub use crate::recording::{Exit, Panicked, Recording, Stuck};
use crate::simulate::redis_kind::Redis;
use clients::Tally;
use hosts::Hosts;
pub use processes::NoPrograms;
pub use processes::{probe_engine, require_engine};
use shared_history::SharedHistory;
use supervisor::Supervisor;

/// Why a case could not be run, or not to its end: for a reason that says nothing of the system.
#[derive(Debug, thiserror::Error)]
pub enum NoRun {
    /// Its nodes' programs can't run here, or did what can't be repeated.
    #[error(transparent)]
    Programs(#[from] NoPrograms),
}

/// A case that could not be run to its end, and what its nodes had logged by then.
#[derive(Debug)]
pub struct Unfinished {
    /// Why.
    pub reason: NoRun,
    /// Empty if nothing had started.
    pub log: String,
}

/// Runs a case, on a thread of its own: thread-local state of one run never reaches another.
pub fn run(case: &Case) -> Result<Recording, NoRun> {
    run_or_log(case).map_err(|unfinished| unfinished.reason)
}

/// The same, with the log of a run that did not come to its end.
pub(crate) fn run_or_log(case: &Case) -> Result<Recording, Unfinished> {
    let thread = std::thread::Builder::new().name("run".into()).stack_size(16 << 20);
    std::thread::scope(|scope| {
        let run_here = || {
            let logged = log::Log::default();
            run_here(case, &logged).map_err(|reason| Unfinished { reason, log: logged.take() })
        };
        let running = thread.spawn_scoped(scope, run_here).expect("a thread can be spawned");
        running.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic))
    })
}

fn run_here(case: &Case, logged: &log::Log) -> Result<Recording, NoRun> {
    let redis = Redis::of(case);
    let (history_writer, recorder, tally) = (SharedHistory::default(), Recorder::default(), Tally::default());
    let (impacts, supervisor, monitor) = (FaultImpacts::default(), Supervisor::default(), InvariantMonitor::default());
    let hosts = Hosts::new(case, recorder.clone(), redis, supervisor.clone(), monitor.clone())?;
    let programs = hosts.programs();
    let ended = log::with(logged, || {
        panics::caught(|| {
            let mut sim = build(case);
            hosts.start(&mut sim, case);
            clients::start(&mut sim, case, &hosts, &history_writer, &tally);
            set_latencies(&sim, case);
            let injector = Injector::new(case.cluster(), latencies(case), hosts, impacts.clone());
            drive::drive(&mut sim, case, injector, programs.as_ref(), &supervisor, &history_writer)
        })
    });
    let files_read = programs.as_ref().map(processes::Programs::files_read).unwrap_or_default();
    let statuses = programs.as_ref().map(processes::Programs::statuses).unwrap_or_default();
    let timers = programs.as_ref().map(processes::Programs::timers).unwrap_or_default();
    let readings = programs.as_ref().map(processes::Programs::take_readings).unwrap_or_default();
    let ended = match (programs.map(|programs| programs.take_error()), ended) {
        (Some(Some(error)), _) => Err(error.into_finding()?),
        (Some(None), Err(panicked)) if panicked.end == EarlyEnd::Panic => {
            logged.add(&panicked.to_string());
            let Panicked { message, location, .. } = panicked;
            return Err(NoPrograms::Panicked { message, location }.into());
        }
        (_, ended) => ended,
    };
    let (record, mut contents) = recorder.take_with_contents();
    contents.annotations = monitor.take_annotations();
    contents.annotations.errors = error_kinds::take();
    let mut recording = Recording {
        history: history_writer.take(),
        record,
        contents,
        log: logged.take(),
        stuck: explained(tally.stuck(case), &supervisor.exits(), case.length_ms),
        impacts: impacts.take(),
        exits: supervisor.exits(),
        contradictions: monitor.violations(),
        states: monitor.take_states(),
        mistakes: mistakes::take(),
        files_read,
        statuses,
        timers,
        readings,
        ..Recording::default()
    };
    match ended {
        Ok(simulated) => recording.simulated = simulated,
        Err(panicked) => {
            recording.log.push_str(&panicked.to_string());
            recording.simulated = recording.history.events.last().map_or(Duration::ZERO, |event| event.time);
            // The run ended before anybody could be asked whether it came back.
            recording.stuck.clear();
            recording.panicked = Some(panicked);
        }
    }
    Ok(recording)
}

/// Steps the hosts of a case for so long while nobody does anything: what that takes is turmoil's own.
pub fn idle(case: &Case, length: Duration) {
    let thread = std::thread::Builder::new().name("idle".into());
    let stepping = || {
        let mut sim = build(case);
        for host in case.cluster().hosts() {
            sim.host(host, std::future::pending::<Result<(), NodeError>>);
        }
        sim.client(CLIENTS, std::future::pending::<Result<(), NodeError>>());
        set_latencies(&sim, case);
        while sim.elapsed() < length {
            sim.step().expect("idle hosts cannot fail");
        }
    };
    std::thread::scope(|scope| {
        let running = thread.spawn_scoped(scope, stepping).expect("a thread can be spawned");
        running.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic));
    });
}

/// Adds to what is known of the stuck nodes that their process, or Redis's, ended by itself since the heal.
fn explained(mut stuck: Vec<Stuck>, exits: &[Exit], healed_ms: u64) -> Vec<Stuck> {
    for stuck in &mut stuck {
        let concerns = |exit: &&Exit| exit.at_ms >= healed_ms && (exit.host == stuck.node || exit.host == REDIS);
        let exits: Vec<&Exit> = exits.iter().filter(concerns).collect();
        if let Some(last) = exits.last() {
            let times = if exits.len() == 1 { "once".to_owned() } else { format!("{} times", exits.len()) };
            stuck.reason = format!(
                "{}. {} has exited {times} since the faults were healed: {}",
                stuck.reason, last.host, last.reason
            );
        }
    }
    stuck
}

fn build(plan: &Plan) -> Sim<'static> {
    let tick = Duration::from_millis(plan.tick_ms);
    turmoil::Builder::new()
        .epoch(SystemTime::UNIX_EPOCH)
        .rng_seed(plan.seed)
        .tick_duration(tick)
        .simulation_duration(Duration::from_millis(2 * plan.latest_end_ms()))
        // One constant latency a link: it is the plan's, and turmoil draws nothing in floating point.
        .min_message_latency(tick)
        .max_message_latency(tick)
        .tcp_capacity(4096)
        .udp_capacity(4096)
        .build()
}

fn latencies(plan: &Plan) -> BTreeMap<(String, String), u64> {
    plan.latencies.iter().map(|link| ((link.a.clone(), link.b.clone()), link.ms)).collect()
}

fn set_latencies(sim: &Sim<'_>, plan: &Plan) {
    for link in &plan.latencies {
        sim.set_link_latency(link.a.as_str(), link.b.as_str(), Duration::from_millis(link.ms));
    }
}
