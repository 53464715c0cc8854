//! The situations in which every design is measured: healthy, and under each failure.

use netsplit_nemesis::Nemesis;
use netsplit_nemesis::operations::{REPLACE, RESIZE, RESTORE, ROLLING_DEPLOY};

/// A state of the deployment. Each situation has the same figures.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Situation {
    /// No fault occurs.
    Healthy,
    /// Any one host is down.
    NodeLoss,
    /// Any two hosts are down.
    TwoNodeLoss,
    /// A minority of the nodes is cut off, or any one region if there are several.
    Partition,
    /// All hosts of any one region are down.
    RegionLoss,
    /// Hosts lose power and restart.
    PowerLoss,
    /// The operator performs an operation.
    Operation(Operation),
    /// The nemesis with this name injects random faults.
    Nemesis(String),
    /// The schedule file with this path lists the faults.
    Schedule(String),
}

/// Planned work on a healthy cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Operation {
    /// Every host in turn is replaced with an empty one.
    Replace,
    /// Every node in turn is stopped gracefully, and restarts.
    Deploy,
    /// One node leaves, and joins again.
    Resize,
    /// Every host in turn restarts from a backup.
    Restore,
}

impl Operation {
    pub(crate) const ALL: [Operation; 4] =
        [Operation::Replace, Operation::Deploy, Operation::Resize, Operation::Restore];

    /// Returns the nemesis that performs the operation at random times.
    pub(crate) fn nemesis(self) -> &'static Nemesis {
        match self {
            Operation::Replace => &REPLACE,
            Operation::Deploy => &ROLLING_DEPLOY,
            Operation::Resize => &RESIZE,
            Operation::Restore => &RESTORE,
        }
    }
}

/// The name of [`Situation::Partition`] in a study with several regions.
pub(crate) const REGION_ISOLATION: &str = "region-isolation";

impl Situation {
    pub(crate) const REPLACEMENT: Situation = Situation::Operation(Operation::Replace);

    pub(crate) const BUILT_IN: [Situation; 10] = [
        Situation::Healthy,
        Situation::NodeLoss,
        Situation::TwoNodeLoss,
        Situation::Partition,
        Situation::RegionLoss,
        Situation::PowerLoss,
        Situation::REPLACEMENT,
        Situation::Operation(Operation::Deploy),
        Situation::Operation(Operation::Resize),
        Situation::Operation(Operation::Restore),
    ];

    /// Returns the situation with this name. A built-in situation takes precedence over a nemesis.
    pub(crate) fn from_name(name: &str) -> Situation {
        match Situation::BUILT_IN.into_iter().find(|situation| situation.name() == name) {
            Some(situation) => situation,
            None if name == REGION_ISOLATION => Situation::Partition,
            None if name == netsplit_nemesis::NONE.name => Situation::Healthy,
            None if name.contains(['.', '/']) => Situation::Schedule(name.to_owned()),
            None => Situation::Nemesis(name.to_owned()),
        }
    }

    /// Returns the name in a study and in `metrics.csv`.
    pub(crate) fn name(&self) -> &str {
        match self {
            Situation::Healthy => "healthy",
            Situation::NodeLoss => "node-loss",
            Situation::TwoNodeLoss => "two-node-loss",
            Situation::Partition => "partition",
            Situation::RegionLoss => "region-loss",
            Situation::PowerLoss => "power-loss",
            Situation::Operation(operation) => operation.nemesis().name,
            Situation::Nemesis(name) | Situation::Schedule(name) => name,
        }
    }

    pub(crate) fn is_loss_of_hosts(&self) -> bool {
        matches!(self, Situation::NodeLoss | Situation::TwoNodeLoss | Situation::RegionLoss)
    }

    pub(crate) fn is_operation(&self) -> bool {
        matches!(self, Situation::Operation(_))
    }

    /// Returns whether faults come and go, so that the clients cannot plan around them.
    pub(crate) fn has_passing_faults(&self) -> bool {
        matches!(self, Situation::PowerLoss | Situation::Operation(_) | Situation::Nemesis(_) | Situation::Schedule(_))
    }

    /// Returns whether a comparison measures the situation even if the user does not name it.
    pub(crate) fn is_standard(&self) -> bool {
        !matches!(self, Situation::TwoNodeLoss | Situation::Nemesis(_) | Situation::Schedule(_))
    }
}

/// A situation that a study or a flag names.
#[derive(Clone, Debug)]
pub struct NamedSituation {
    pub(crate) situation: Situation,
    /// The contents of the file of a [`Situation::Schedule`].
    pub(crate) schedule_text: String,
}

impl NamedSituation {
    pub(crate) fn new(situation: Situation) -> NamedSituation {
        NamedSituation { situation, schedule_text: String::new() }
    }

    /// Asks for the figures under a nemesis.
    pub fn of_nemesis(name: &str) -> NamedSituation {
        NamedSituation::new(Situation::from_name(name))
    }
}
