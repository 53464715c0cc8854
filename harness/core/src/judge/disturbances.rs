//! What faults may excuse in a run of programs: a write that no read shows, and a program that ends.

use std::time::Duration;

use netsplit_nemesis::Fault;
use netsplit_nemesis::fault::DiskTrouble;

use crate::plan::case::Case;
use crate::recording::Recording;

/// The faults that began, and the programs that ended by themselves.
pub(super) struct Disturbances(Vec<Disturbance>);

struct Disturbance {
    from: Duration,
    to: Duration,
    hosts: Vec<String>,
    /// `None` for a program that ended by itself.
    fault: Option<Fault>,
}

impl Disturbance {
    fn ends_processes(&self) -> bool {
        self.fault.as_ref().is_none_or(Fault::stops_processes)
    }
}

impl Disturbances {
    pub(super) fn of(case: &Case, recording: &Recording) -> Disturbances {
        let faults = case.schedule.iter().filter_map(|step| {
            let hosts = recording.impacts.get(&step.id)?.hosts.clone();
            let step = recording.begun(step);
            let [from, to] = [step.at_ms, step.ends_ms().min(case.length_ms)].map(Duration::from_millis);
            Some(Disturbance { from, to, hosts, fault: Some(step.fault) })
        });
        let exits = recording.exits.iter().filter(|exit| exit.at_ms >= case.start_ms).map(|exit| {
            let at = Duration::from_millis(exit.at_ms);
            Disturbance { from: at, to: at, hosts: vec![exit.host.clone()], fault: None }
        });
        Disturbances(faults.chain(exits).collect())
    }

    fn before(&self, time: Duration) -> impl Iterator<Item = &Disturbance> {
        self.0.iter().filter(move |one| one.from < time)
    }

    pub(super) fn none_until(&self, time: Duration) -> bool {
        self.before(time).next().is_none()
    }

    /// Whether nothing was wrong when something was `written` and when it was `read`, and no process ended in between.
    pub(super) fn spare(&self, written: Duration, read: Duration) -> bool {
        self.before(read).all(|one| one.to < written || written < one.from && one.to < read && !one.ends_processes())
    }

    /// When a process of `host` last ended before `time`.
    pub(super) fn last_end(&self, host: &str, time: Duration) -> Option<Duration> {
        let ends = self.before(time).filter(|one| one.ends_processes() && one.hosts.iter().any(|it| it == host));
        ends.map(|one| one.from).max()
    }

    /// Whether `host` may have met with failed or damaged storage by `time`: its own, or that of a peer, which then contradicts it.
    #[deny(clippy::wildcard_enum_match_arm)]
    pub(super) fn may_distrust_storage(&self, host: &str, time: Duration) -> bool {
        self.0.iter().filter(|one| one.from <= time).any(|one| match &one.fault {
            Some(Fault::Disk { trouble: DiskTrouble::Slow(_), .. } | Fault::PowerLoss { .. }) => {
                one.hosts.iter().any(|it| it == host)
            }
            Some(Fault::Disk { .. } | Fault::Amnesia { .. } | Fault::FlipBit { .. }) => true,
            None
            | Some(
                Fault::Cut { .. }
                | Fault::CutLinks { .. }
                | Fault::Isolate { .. }
                | Fault::OneWay { .. }
                | Fault::Flap { .. }
                | Fault::Crash { .. }
                | Fault::Pause { .. }
                | Fault::Interleave { .. }
                | Fault::Skew { .. }
                | Fault::Slow { .. }
                | Fault::Weather { .. }
                | Fault::Throttle { .. },
            ) => false,
        })
    }
}
