//! Classifies when a design loses acknowledged writes.

use std::collections::BTreeSet;

use netsplit_runtime::system::LossReason;

use super::profile::Profile;
use crate::inputs::Situation;
use crate::metrics::anomaly::{Anomaly, LOST_WRITE};
use crate::metrics::observation::Observation;
use crate::plans::{Probe, Scenario};
use crate::statistics::Ratio;

/// The circumstance in which a write was lost.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum LossCause {
    NoFault,
    Partition,
    PowerLoss,
    /// A nemesis or a schedule file.
    OtherFaults,
    HostLoss,
    RegionLoss,
    /// A claim or a delete raced with the write.
    Race,
    ClockSkew,
}

/// The losses of acknowledged writes, and their causes.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Durability {
    /// The lost writes of the workload, out of its counted writes.
    pub(crate) lost: Ratio,
    pub(crate) causes: BTreeSet<LossCause>,
    /// The causes of the writes in `lost`.
    pub(crate) counted_causes: BTreeSet<LossCause>,
    /// Whether the workload lost a write, or any run did without a declared reason. The loss of hosts, and the races and the
    /// clocks of other runs, only add a cause.
    pub(crate) has_loss: bool,
    /// Whether the nodes still disagreed about a write at the end of a run.
    pub(crate) has_diverged: bool,
}

impl Durability {
    pub(crate) fn new(profile: &Profile) -> Durability {
        let mut durability = Durability {
            lost: profile.share(|shares| shares.lost_writes).total,
            has_diverged: profile.share(|shares| shares.unreplicated_writes).total.hits > 0,
            ..Durability::default()
        };

        for observation @ Observation { anomalies, figures, .. } in &profile.observations {
            for loss in anomalies.iter().filter(|anomaly| anomaly.name == LOST_WRITE) {
                let cause = cause_of(observation, loss);
                durability.causes.insert(cause);

                let is_counted = figures.shares.lost_writes.hits > 0;
                durability.counted_causes.extend(is_counted.then_some(cause));
                durability.has_loss |= is_counted || cause < LossCause::Race;
            }
        }

        let loses_with = |situation| profile.runs_in(situation).most_lost_writes() > 0;
        if loses_with(Situation::NodeLoss) {
            durability.causes.insert(LossCause::HostLoss);
        } else if loses_with(Situation::RegionLoss) {
            durability.causes.insert(LossCause::RegionLoss);
        }

        let skewed_runs = profile
            .observations
            .iter()
            .filter(|run| run.run.scenario == Scenario::Probe(Probe::Overwrites { is_skewed: true }));
        let is_lost_to_skew = skewed_runs.map(|run| run.figures.skew_loss.is_some()).max();
        if is_lost_to_skew.unwrap_or_else(|| profile.compared_system.needs_synchronized_clocks()) {
            durability.causes.insert(LossCause::ClockSkew);
        }
        durability
    }

    /// Returns whether writes are lost if the clocks differ.
    pub(crate) fn needs_clocks(&self) -> bool {
        self.causes.contains(&LossCause::ClockSkew)
    }
}

fn cause_of(Observation { run, timeline, .. }: &Observation, loss: &Anomaly) -> LossCause {
    match &run.scenario {
        _ if loss.is_race() => LossCause::Race,
        _ if loss.reason == Some(LossReason::ClockSkew) => LossCause::ClockSkew,
        _ if !timeline.is_disturbed => LossCause::NoFault,
        Scenario::Situation(Situation::Partition, _) | Scenario::Probe(Probe::Convergence { .. }) => {
            LossCause::Partition
        }
        scenario if scenario.belongs_to(&Situation::PowerLoss) => LossCause::PowerLoss,
        _ => LossCause::OtherFaults,
    }
}
