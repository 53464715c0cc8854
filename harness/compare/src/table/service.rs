//! Classifies which requests a design serves in a partition, and which of them a failure stops.

use std::collections::BTreeMap;

use netsplit_runtime::system::System;

use super::figures::AVAILABLE_SHARE;
use super::overall::PlacementRange;
use super::profile::Profile;
use super::situations::Kinds;
use crate::inputs::Situation;
use crate::metrics::observation::Observation;
use crate::metrics::stream::Downtime;
use crate::metrics::streams::{Pause, RequestKind};
use crate::statistics::fraction;

/// The nodes that serve one kind of request in every long partition, from best to worst.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Side {
    All,
    /// The majority, and in some partitions also the minority.
    MajorityAndSome,
    Majority,
    /// The nodes that can reach the Redis server.
    Redis,
    /// The nodes that can reach the [`needed_hosts`] of an application.
    NeededHosts,
    /// The nodes that can reach a leader that is not replaced.
    Leader,
    /// Requests fail on both sides, but not all of them.
    Some,
    None,
}

impl Side {
    /// Returns `None` if neither side got a request.
    fn classify(majority: &PlacementRange, minority: &PlacementRange, system: &System) -> Option<Side> {
        let [majority, minority] = [majority, minority].map(|range| range.ends().map(|share| fraction(share.total)));
        let ([majority_worst, majority_best], [minority_worst, minority_best]) = (majority, minority);
        let best = majority_best.into_iter().chain(minority_best).reduce(f64::max)?;
        let is_served = |share: f64| share >= AVAILABLE_SHARE;
        let is_all_or_nothing =
            |[worst, best]: [Option<f64>; 2]| worst.is_none_or(|share| share <= 0.0) && best.is_some_and(is_served);

        Some(if majority_worst.is_none_or(is_served) && minority_worst.is_none_or(is_served) {
            Side::All
        } else if system.redis.is_some() && is_served(best) {
            Side::Redis
        } else if majority_worst.is_some_and(is_served) {
            if minority_best.is_some_and(is_served) { Side::MajorityAndSome } else { Side::Majority }
        } else if system.leads && is_all_or_nothing(majority) && is_all_or_nothing(minority) {
            Side::Leader
        } else if best > 0.0 {
            Side::Some
        } else {
            Side::None
        })
    }
}

/// The service during the long partitions.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Partition {
    pub(crate) reads: Side,
    pub(crate) writes: Side,
}

impl Partition {
    pub(super) fn of(profile: &Profile) -> Option<Partition> {
        let system = profile.compared_system.system;
        let classify = |kinds: Kinds| {
            let side = Side::classify(&profile.side(true, kinds), &profile.side(false, kinds), system)?;
            Some(if needed_hosts(profile, kinds).is_empty() { side } else { Side::NeededHosts })
        };
        let reads = classify(RequestKind::is_read);
        let writes = classify(RequestKind::is_write);
        Some(Partition { reads: reads.or(writes)?, writes: writes.or(reads)? })
    }

    pub(crate) fn worst(self) -> Side {
        self.reads.max(self.writes)
    }
}

/// Returns the hosts that serve no clients, and whose isolation alone makes these kinds of requests fail.
pub(super) fn needed_hosts(profile: &Profile, kinds: Kinds) -> Vec<String> {
    let mut hosts = Vec::new();
    for Observation { run, figures, .. } in profile.runs_in(Situation::Partition).iter() {
        let [host] = run.scenario.hosts() else { continue };

        let serves_clients = profile.placement.nodes.iter().any(|(node, _)| node == host);
        let fails = fraction(figures.served(|id| kinds(id.kind) && !id.is_cut_off))
            .is_some_and(|share| share < AVAILABLE_SHARE);
        if profile.compared_system.is_real() && !serves_clients && fails && !hosts.contains(host) {
            hosts.push(host.clone());
        }
    }
    hosts
}

/// The requests that fail until the end of a failure, from least to most severe.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Stopped {
    /// Some reads or updates, such as those of one shard.
    Some,
    Writes,
    /// The updates, and the reads that miss a cache.
    WritesAndSomeReads,
    Reads,
    #[default]
    All,
}

impl Stopped {
    fn of(Pause { reads, writes, .. }: Pause) -> Option<Stopped> {
        let is_down = |downtime: Option<Downtime>| downtime == Some(Downtime::UntilRestart);
        match reads.max(writes)? {
            Downtime::Recovered(_) => None,
            Downtime::PartlyUntilRestart => Some(Stopped::Some),
            Downtime::UntilRestart if reads == Some(Downtime::PartlyUntilRestart) => Some(Stopped::WritesAndSomeReads),
            Downtime::UntilRestart if reads.is_some() && !is_down(reads) => Some(Stopped::Writes),
            Downtime::UntilRestart if writes.is_some() && !is_down(writes) => Some(Stopped::Reads),
            Downtime::UntilRestart => Some(Stopped::All),
        }
    }
}

/// The details of a pause that does not end.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Stop {
    pub(crate) requests: Stopped,
    /// The hosts or regions whose failure stops these requests. The list is empty if any of them does.
    pub(crate) places: Vec<String>,
    /// Whether the failure of another place stops fewer requests.
    pub(crate) is_partial_elsewhere: bool,
}

impl Stop {
    /// Describes the most severe of `failures`. `place_of` names what failed in a run.
    pub(super) fn of<'a>(
        failures: impl Iterator<Item = &'a Observation>,
        place_of: impl Fn(&Observation) -> String,
    ) -> Stop {
        let mut by_place: BTreeMap<String, Option<Stopped>> = BTreeMap::new();
        for run in failures {
            let stopped = by_place.entry(place_of(run)).or_default();
            *stopped = (*stopped).max(run.figures.pause.and_then(Stopped::of));
        }
        let Some(requests) = by_place.values().copied().flatten().max() else { return Stop::default() };
        let (worst, others): (Vec<_>, Vec<_>) =
            by_place.into_iter().partition(|(_, stopped)| *stopped == Some(requests));
        Stop {
            requests,
            places: worst.into_iter().map(|(place, _)| place).filter(|_| !others.is_empty()).collect(),
            is_partial_elsewhere: others.iter().any(|(_, stopped)| stopped.is_some()),
        }
    }
}
