//! Says in which situations a design showed each anomaly, and in which its guarantee rules the anomaly out.

use std::collections::BTreeSet;

use netsplit_nemesis::{Fault, NONE};
use netsplit_runtime::system::{Level, LossReason, Offer};

use super::profile::Profile;
use crate::inputs::{ComparedSystem, Operation, Situation};
use crate::metrics::anomaly::{DUPLICATE_ALIAS, LOST_WRITE, STALE_READ};
use crate::metrics::observation::Observation;
use crate::plans::{Probe, Scenario};

/// The circumstance in which an anomaly occurred.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Cause {
    NoFault,
    Partition,
    Crash,
    PowerLoss,
    Pause,
    /// The nemesis or the schedule file with this name.
    Named(String),
    HostLoss,
    RegionLoss,
    /// A claim or a delete raced with a write, which the design declares as a reason to lose it.
    Race,
    ClockSkew,
}

impl Cause {
    /// Returns the cause that stands for a fault family or a nemesis.
    pub(crate) fn of_fault(name: &str) -> Cause {
        match name {
            "none" => Cause::NoFault,
            "partition" => Cause::Partition,
            "crash" => Cause::Crash,
            "power-loss" => Cause::PowerLoss,
            "pause" => Cause::Pause,
            "skew" => Cause::ClockSkew,
            _ => Cause::Named(name.to_owned()),
        }
    }

    pub(crate) fn of_situation(situation: &Situation) -> Cause {
        match situation {
            Situation::Healthy => Cause::NoFault,
            Situation::NodeLoss
            | Situation::TwoNodeLoss
            | Situation::Operation(Operation::Replace | Operation::Restore) => Cause::HostLoss,
            Situation::RegionLoss => Cause::RegionLoss,
            _ => Cause::of_fault(situation.name()),
        }
    }

    pub(super) fn of_run(Observation { run, timeline, .. }: &Observation) -> Cause {
        match &run.scenario {
            _ if !timeline.is_disturbed => Cause::NoFault,
            // A region can consist of one host.
            scenario if scenario.belongs_to(&Situation::NodeLoss) => Cause::HostLoss,
            Scenario::Situation(situation, _) | Scenario::Probe(Probe::Links { situation, .. }) => {
                Cause::of_situation(situation)
            }
            Scenario::Probe(Probe::Convergence { .. }) => Cause::Partition,
            scenario => Cause::of_fault(scenario.nemesis()),
        }
    }
}

/// What all runs of a design say about one anomaly.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Sightings {
    /// The circumstances of the examples.
    pub(crate) causes: BTreeSet<Cause>,
    /// The placements in which the search looked for the anomaly. An example ends the search of its family.
    pub(crate) placements: Vec<Cause>,
    /// The placements that exceeded the limit of the search, or were inconclusive.
    pub(crate) left_out: u128,
}

impl Sightings {
    /// Collects the examples of the anomaly with this name.
    pub(crate) fn new(profile: &Profile, name: &str) -> Sightings {
        let mut causes = BTreeSet::new();
        let is_counted = |run: &&Observation| run.verdict.is_some() || !run.run.scenario.is_operation();
        for observation in profile.observations.iter().filter(is_counted) {
            let mut examples = observation.anomalies.iter().filter(|anomaly| anomaly.name == name).peekable();
            if examples.peek().is_none() && observation.figures.shows(name) {
                causes.insert(Cause::of_run(observation));
            }
            causes.extend(examples.map(|anomaly| match anomaly.reason {
                _ if anomaly.is_race() => Cause::Race,
                Some(LossReason::ClockSkew) => Cause::ClockSkew,
                _ => Cause::of_run(observation),
            }));
        }
        if causes.contains(&Cause::HostLoss) {
            causes.remove(&Cause::RegionLoss);
        }

        let families = profile.searched.faults.iter().map(Fault::family);
        let mut placements: Vec<Cause> =
            families.filter(|family| !profile.compared_system.rules_out(name, family)).map(Cause::of_fault).collect();
        placements.retain(|cause| !causes.contains(cause) && !causes.contains(&Cause::NoFault));
        Sightings { causes, placements, left_out: profile.searched.left_out }
    }

    pub(crate) fn has(&self, cause: &Cause) -> bool {
        self.causes.contains(cause)
    }

    /// Returns whether the anomaly can occur with `cause`. An anomaly that needs no fault can occur with any.
    pub(crate) fn occurs_with(&self, cause: &Cause) -> bool {
        self.has(cause) || self.has(&Cause::NoFault)
    }

    /// Returns whether an example needs neither a lasting loss of hosts, nor a declared race, nor a wrong clock.
    pub(crate) fn is_ordinary(&self) -> bool {
        self.causes.first().is_some_and(|cause| *cause < Cause::HostLoss)
    }
}

/// Returns whether a design with this guarantee puts all writes of a key in one order.
pub(super) fn orders_writes(level: Level) -> bool {
    matches!(level, Level::Linearizable | Level::Sequential | Level::Timeline | Level::Serializable)
}

impl ComparedSystem {
    /// Returns whether an anomaly needs no search under a fault family. Only the guarantee of a correct example system is
    /// trusted, because netsplit's own tests search those systems.
    pub(crate) fn rules_out(&self, anomaly: &str, family: &str) -> bool {
        let claim = self.system.claim_under(&[family]).filter(|claim| self.is_example() && !claim.weakened);
        let can_lose_write = |reason: &LossReason| match reason {
            LossReason::AliasRace | LossReason::DeleteRace => family == NONE.name,
            LossReason::ClockSkew => family == "skew",
            reason => *reason != LossReason::LostDisk,
        };

        match anomaly {
            DUPLICATE_ALIAS if !self.system.offers.contains(&Offer::Claim) => true,
            DUPLICATE_ALIAS => claim.is_some_and(|claim| orders_writes(claim.level)),
            STALE_READ => claim.is_some_and(|claim| claim.level == Level::Linearizable),
            LOST_WRITE => {
                let reasons = self.variant().and_then(|variant| variant.loss_reasons);
                claim.is_some() && reasons.is_some_and(|reasons| !reasons.iter().any(can_lose_write))
            }
            _ => false,
        }
    }
}
