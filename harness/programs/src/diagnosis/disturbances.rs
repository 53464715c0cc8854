//! Tracks the faults and process exits in a run of real programs. These events can explain a write that no read
//! observed, or a program that exited.

use std::collections::BTreeSet;
use std::time::Duration;

use netsplit_core::plan::case::Case;
use netsplit_core::recording::Recording;
use netsplit_nemesis::fault::DiskFaultKind;
use netsplit_nemesis::{CLIENTS, Fault};
use netsplit_runtime::net::message_log::MessageLog;

/// The faults that started during a run, and the programs that exited on their own.
pub(super) struct Disturbances(Vec<Disturbance>);

struct Disturbance {
    start: Duration,
    end: Duration,
    hosts: Vec<String>,
    /// The fault, or `None` if a program exited on its own.
    fault: Option<Fault>,
    /// Whether a program exited with status 0.
    is_clean_exit: bool,
}

impl Disturbance {
    fn is_thread_order(&self) -> bool {
        matches!(self.fault, Some(Fault::Interleave { .. }))
    }

    fn ends_processes(&self) -> bool {
        self.fault.as_ref().is_none_or(Fault::kills_processes)
    }
}

impl Disturbances {
    pub(super) fn from_run(case: &Case, recording: &Recording) -> Disturbances {
        let faults = case.schedule.iter().filter_map(|step| {
            let hosts = recording.impacts.get(&step.id)?.hosts.clone();
            let step = recording.resolve_step(step);
            let [from, to] = [step.at_ms, step.ends_ms().min(case.length_ms)].map(Duration::from_millis);
            Some(Disturbance { start: from, end: to, hosts, fault: Some(step.fault), is_clean_exit: false })
        });
        let exits = recording.exits.iter().filter(|exit| exit.at_ms >= case.start_ms).map(|exit| {
            let at = Duration::from_millis(exit.at_ms);
            let is_clean_exit = exit_status(recording, &exit.host, at) == Some(0);
            Disturbance { start: at, end: at, hosts: vec![exit.host.clone()], fault: None, is_clean_exit }
        });
        Disturbances(faults.chain(exits).collect())
    }

    fn started_before(&self, time: Duration) -> impl Iterator<Item = &Disturbance> {
        self.0.iter().filter(move |disturbance| disturbance.start < time)
    }

    pub(super) fn is_undisturbed_until(&self, time: Duration) -> bool {
        // A crash breaks the open requests in the instant in which it starts.
        self.0.iter().all(|disturbance| disturbance.start > time)
    }

    /// Keeps only the disturbances of `host` and of the hosts that it calls, directly or through other hosts.
    pub(super) fn affecting(mut self, host: &str, log: &MessageLog) -> Disturbances {
        let dependencies = find_dependencies(host, log);
        self.0.retain(|disturbance| {
            let hosts = &disturbance.hosts;
            hosts.is_empty() || hosts.iter().any(|host| dependencies.contains(host.as_str()))
        });
        self
    }

    /// Removes the exits of the hosts that no request of a client can reach, such as a queue's worker.
    pub(super) fn without_background_exits(mut self, log: &MessageLog) -> Disturbances {
        let servers = find_dependencies(CLIENTS, log);
        self.0.retain(|disturbance| disturbance.fault.is_some() || servers.contains(disturbance.hosts[0].as_str()));
        self
    }

    /// Returns whether nothing has failed before `time`. Neither a different order of threads nor an exit with
    /// status 0 is a failure.
    pub(super) fn is_healthy_until(&self, time: Duration) -> bool {
        self.started_before(time).all(|disturbance| disturbance.is_thread_order() || disturbance.is_clean_exit)
    }

    /// Returns whether the order of threads was varied at some time between `start` and `end`.
    pub(super) fn may_stall_threads(&self, start: Duration, end: Duration) -> bool {
        self.started_before(end).any(|disturbance| disturbance.is_thread_order() && disturbance.end >= start)
    }

    /// Returns the number of times that a disturbance has started or ended before `time`.
    pub(super) fn epoch(&self, time: Duration) -> usize {
        self.started_before(time).map(|disturbance| 1 + usize::from(disturbance.end < time)).sum()
    }

    /// Returns whether a fault, or the exit of another host, may have broken a connection of the process on `host` that
    /// exited at `time`. An idle process notices a broken connection only when it uses the connection again.
    pub(super) fn may_have_lost_dependency(&self, host: &str, time: Duration) -> bool {
        let process_start = self.last_exit_time(host, time).unwrap_or_default();
        self.started_before(time).any(|disturbance| {
            let ends_only_this_host = disturbance.ends_processes() && disturbance.hosts == [host];
            disturbance.end >= process_start && !ends_only_this_host && !disturbance.is_thread_order()
        })
    }

    /// Returns whether no fault was active at the time of the write or the read, and no process exited between them.
    pub(super) fn is_undisturbed_between(&self, write_time: Duration, read_time: Duration) -> bool {
        self.started_before(read_time).all(|disturbance| {
            disturbance.end < write_time
                || write_time < disturbance.start && disturbance.end < read_time && !disturbance.ends_processes()
        })
    }

    /// Returns the last time before `time` at which a process on `host` exited or was killed.
    pub(super) fn last_exit_time(&self, host: &str, time: Duration) -> Option<Duration> {
        let exits = self.started_before(time).filter(|disturbance| {
            disturbance.ends_processes() && disturbance.hosts.iter().any(|target| target == host)
        });
        // A program fault ends its process at some time during the step.
        let exit_time = |disturbance: &Disturbance| match &disturbance.fault {
            Some(fault) if fault.acts_on_program() => disturbance.end.min(time),
            _ => disturbance.start,
        };
        exits.map(exit_time).max()
    }

    /// Returns whether `host` may have encountered failed or corrupted storage by `time`. A peer's storage also counts,
    /// because a damaged peer can contradict the host.
    pub(super) fn may_see_storage_failure(&self, host: &str, time: Duration) -> bool {
        self.0.iter().filter(|disturbance| disturbance.start <= time).any(|disturbance| match &disturbance.fault {
            Some(Fault::Disk { trouble: DiskFaultKind::Slow(_), .. } | Fault::PowerLoss { .. }) => {
                disturbance.hosts.iter().any(|target| target == host)
            }
            Some(
                Fault::Disk { .. }
                | Fault::Amnesia { .. }
                | Fault::Replace { .. }
                | Fault::Restore { .. }
                | Fault::FlipBit { .. },
            ) => true,
            _ => false,
        })
    }
}

/// Returns the status of the exit on `host` that is closest to `time`.
pub(super) fn exit_status(recording: &Recording, host: &str, time: Duration) -> Option<i32> {
    Some(recording.statuses.get(host)?.iter().min_by_key(|(at, _)| at.abs_diff(time))?.1)
}

/// Returns `host` and the hosts that it connects to, directly or through other hosts.
fn find_dependencies<'l>(host: &'l str, log: &'l MessageLog) -> BTreeSet<&'l str> {
    let name = |index: u16| &*log.hosts[usize::from(index)];
    let calls: BTreeSet<_> =
        log.messages.iter().filter(|message| message.dialled).map(|message| (message.from, message.to)).collect();
    let mut hosts = BTreeSet::from([host]);
    while let Some((_, callee)) =
        calls.iter().find(|(from, to)| hosts.contains(name(*from)) && !hosts.contains(name(*to)))
    {
        hosts.insert(name(*callee));
    }
    hosts
}
