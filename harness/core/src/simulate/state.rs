//! The state of a run in progress, from the creation of its hosts to its recording.

use std::rc::Rc;
use std::sync::atomic::AtomicBool;
use std::time::Duration;

use netsplit_nemesis::inject::{FaultImpacts, Injector};
use netsplit_runtime::annotations::failures;
use netsplit_runtime::node::REDIS_HOST;

use super::hosts::Hosts;
use super::main_loop::{Driver, run_main_loop};
use super::progress::ProgressTracker;
use super::shared_history::SharedHistory;
use super::{build_sim, dependencies, panics, set_latencies};
use crate::plan::case::Case;
use crate::recording::log_capture::{self, SharedLog};
use crate::recording::{EarlyTermination, Exit, Recording, StuckNode};

/// Everything that the hosts, the clients and the nemesis of one run share. Clones refer to the same run.
#[derive(Clone)]
pub struct RunState {
    /// The case that is running.
    pub case: Rc<Case>,
    /// The nodes and Redis.
    pub hosts: Hosts,
    /// The operations and faults so far.
    pub history: SharedHistory,
    /// The nodes' responses to the clients.
    pub progress: ProgressTracker,
    /// The log lines of all hosts.
    pub log: SharedLog,
    impacts: FaultImpacts,
}

impl RunState {
    /// Creates the hosts of `case` without starting them.
    pub fn new(case: Case) -> RunState {
        let impacts = FaultImpacts::default();
        RunState {
            hosts: Hosts::new(&case, impacts.clone()),
            history: SharedHistory::for_plan(&case),
            case: Rc::new(case),
            progress: ProgressTracker::default(),
            log: SharedLog::default(),
            impacts,
        }
    }

    /// Stops recording what only the report of a failure needs, unless a replay could not provide it or the log shows it.
    pub(super) fn keep_only_outline(&self) {
        if self.case.is_nondeterministic() || log_capture::is_verbose() {
            return;
        }

        self.hosts.recorder.keep_only_outline();
        // The verdict on a write that is lost with a disk depends on the other copies.
        if !self.case.may_lose_disks() {
            self.hosts.monitor.discard_states();
        }
    }

    /// Starts the hosts and the clients, and steps them until the clients finish. Returns the simulated duration.
    pub fn simulate(&self, driver: &mut impl Driver, cancel_flag: &AtomicBool) -> Result<Duration, EarlyTermination> {
        let case = &self.case;
        let run = || {
            let mut sim = build_sim(case);
            let machines = driver.start(&mut sim, self);
            set_latencies(&sim, case);

            let latencies_ms =
                case.latencies.iter().map(|link| ((link.a.clone(), link.b.clone()), link.ms.initial())).collect();
            let injector = Injector::new(case.cluster(), latencies_ms, machines, self.impacts.clone());
            let end = run_main_loop(&mut sim, self, injector, driver, cancel_flag);

            // Dropping a runtime waits for its blocking jobs.
            if dependencies::has_stuck_job() {
                std::mem::forget(sim);
            }
            end
        };

        log_capture::capture(&self.log, || panics::catch(run))
    }

    /// Removes and returns what the run has recorded. The `stopped_hosts` have exited and were not restarted.
    pub fn take_recording(&self, end: Result<Duration, EarlyTermination>, stopped_hosts: &[String]) -> Recording {
        let Hosts { recorder, monitor, supervisor, link_conditions, .. } = &self.hosts;

        let (message_log, contents) = recorder.take_with_contents();
        let mut annotations = monitor.take_annotations();
        let marks = self.case.registry.hooks(self.case.system).marks.iter();
        annotations.marks = marks.map(|mark| (*mark, annotations.marks.contains_key(mark))).collect();
        annotations.causes.messages = recorder.causes.take_messages();
        annotations.causes.unsent_requests = recorder.causes.take_unsent_requests();
        annotations.causes.blockages = link_conditions.take_blockages();
        annotations.causes.lost_segments = link_conditions.take_lost_segments();
        let errors = failures::RecordedErrors::take();
        annotations.errors = errors.kinds;
        annotations.failures = errors.failures;
        let disks = self.hosts.disks().into_iter();
        annotations.storage.disk_writes = disks.filter_map(|(host, disk)| Some((host, disk.take_writes()?))).collect();
        annotations.storage.is_incomplete |= annotations.storage.disk_writes.len() < self.hosts.machines.len();

        let mut recording = Recording {
            history: self.history.take(),
            retries: self.history.take_retries(),
            record: message_log,
            contents,
            annotations,
            log: self.log.take(),
            impacts: self.impacts.take(),
            exits: supervisor.exits(),
            contradictions: monitor.violations(),
            states: monitor.take_states(),
            ..Recording::default()
        };

        match end {
            Ok(duration) => {
                // An unfinished operation explains why its nodes fail their final reads.
                recording.stuck = self.hosts.operator.stuck_nodes();
                let mut unanswering_nodes = self.progress.stuck_nodes(&self.case);
                unanswering_nodes.retain(|other| recording.stuck.iter().all(|stuck| stuck.node != other.node));
                recording.stuck.extend(unanswering_nodes);
                add_exit_reasons(&mut recording.stuck, &recording.exits, self.case.length_ms, stopped_hosts);
                recording.simulated = duration;
            }
            // No node counts as stuck, because the run ended before the final reads could show a recovery.
            Err(termination) => {
                recording.log.push_note(termination.to_string());
                recording.simulated = recording.history.events().next_back().map_or(Duration::ZERO, |event| event.time);
                recording.panicked = Some(termination);
            }
        }
        recording
    }
}

/// Extends the reason of each stuck node if its process, or the Redis process, has exited since the faults were healed.
/// The exit of a host in `stopped_hosts`, which is never restarted, counts at any time.
fn add_exit_reasons(stuck: &mut [StuckNode], exits: &[Exit], healed_ms: u64, stopped_hosts: &[String]) {
    let final_exit = exits.iter().rfind(|exit| stopped_hosts.contains(&exit.host));
    for stuck in stuck {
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
}
