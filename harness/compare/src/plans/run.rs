//! The kinds of runs in a comparison.

use std::time::Duration;

use netsplit_nemesis::NONE;

use crate::inputs::{ComparisonSettings, Situation};
use crate::plan::Plan;

/// The faults and the purpose of a run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Scenario {
    /// Runs the workload while the fault of a situation hits these hosts. A nemesis also chooses hosts of its own.
    Situation(Situation, Vec<String>),
    /// Measures one figure that the workload cannot show.
    Probe(Probe),
    /// Looks for anomalies with this plan of the exhaustive search.
    Placement(Box<Plan>),
}

/// A run whose requests are planned to show one figure.
#[derive(Clone, Debug, PartialEq, Eq)]
#[expect(missing_docs, reason = "each variant describes its fields")]
pub enum Probe {
    /// Measures the latency of a redirect that counts a click.
    Redirects,
    /// Measures how stale reads are at each time after a write.
    Staleness,
    /// Measures whether clients see their own writes: those of one region without nodes, or else those of all others. A run
    /// that adds jitter to the study's links only looks for an example.
    OwnWrites { distant_region: Option<usize>, adds_jitter: bool },
    /// Measures how long nodes are outdated after these hosts were partitioned from the rest.
    Convergence { minority: Vec<String> },
    /// Measures whether new links work at once, and how long deleted links do, while the fault of a situation hits these hosts.
    Links { situation: Situation, hosts: Vec<String> },
}

impl Scenario {
    /// The workload without any fault.
    pub const HEALTHY: Scenario = Scenario::Situation(Situation::Healthy, Vec::new());

    /// Returns the name of the scenario's kind in `runs.csv`.
    pub(crate) fn name(&self) -> &'static str {
        match self {
            _ if self.adds_jitter() => "attack",
            Scenario::Situation(Situation::Healthy, _) => "no-faults",
            Scenario::Situation(Situation::Partition, _) => "partition",
            Scenario::Situation(Situation::NodeLoss, _) => "host-failure",
            Scenario::Situation(Situation::TwoNodeLoss, _) => "two-node-loss",
            Scenario::Situation(Situation::RegionLoss, _) => "region-loss",
            Scenario::Situation(Situation::PowerLoss | Situation::Nemesis(_), _) => "random-faults",
            Scenario::Situation(Situation::Operation(operation), _) => operation.nemesis().name,
            Scenario::Situation(Situation::Schedule(_), _) => "schedule",
            Scenario::Probe(Probe::Redirects) => "redirects",
            Scenario::Probe(Probe::Staleness) => "staleness",
            Scenario::Probe(Probe::OwnWrites { .. }) => "own-writes",
            Scenario::Probe(Probe::Convergence { .. }) => "convergence",
            Scenario::Probe(Probe::Links { .. }) => "links",
            Scenario::Placement(_) => "placement",
        }
    }

    pub(crate) fn situation(&self) -> Option<&Situation> {
        if let Scenario::Situation(situation, _) = self { Some(situation) } else { None }
    }

    /// Returns whether the run counts toward the figures of `situation`. A region can consist of one host.
    pub(crate) fn belongs_to(&self, situation: &Situation) -> bool {
        match (self.situation(), situation) {
            (Some(Situation::RegionLoss), Situation::NodeLoss) => self.hosts().len() == 1,
            (Some(Situation::Nemesis(name)), Situation::PowerLoss) => name == situation.name(),
            (own, _) => own == Some(situation),
        }
    }

    /// Returns whether the table of situations has a row for the run. The default nemeses only search for anomalies.
    pub(crate) fn is_in_table(&self, settings: &ComparisonSettings) -> bool {
        match self.situation() {
            _ if self.belongs_to(&Situation::PowerLoss) => true,
            Some(Situation::Nemesis(_)) => settings.situations.iter().any(|named| self.belongs_to(&named.situation)),
            situation => situation.is_some(),
        }
    }

    /// Returns whether one of the comparison's nemeses generates the faults. A situation can name another nemesis.
    pub(crate) fn is_random(&self, settings: &ComparisonSettings) -> bool {
        matches!(self.situation(), Some(Situation::Nemesis(name)) if settings.nemeses.contains(name))
    }

    /// Returns whether the run ends with the final reads that the checkers need.
    pub(crate) fn has_verdict(&self) -> bool {
        !self.is_loss() && !matches!(self, Scenario::Probe(Probe::Redirects | Probe::Links { .. }))
    }

    pub(crate) fn is_operation(&self) -> bool {
        self.situation().is_some_and(Situation::is_operation)
    }

    /// Returns whether hosts are down until the end.
    pub(crate) fn is_loss(&self) -> bool {
        self.situation().is_some_and(Situation::is_loss_of_hosts)
    }

    /// Returns whether the run has a single fault that lasts for as long as the clients send requests.
    pub(crate) fn has_long_fault(&self) -> bool {
        self.is_loss() || self.belongs_to(&Situation::Partition)
    }

    /// Returns whether the run probes the new and the deleted links of `situation`.
    pub(crate) fn probes_links_in(&self, situation: &Situation) -> bool {
        matches!(self, Scenario::Probe(Probe::Links { situation: own, .. }) if own == situation)
    }

    pub(crate) fn adds_jitter(&self) -> bool {
        matches!(self, Scenario::Probe(Probe::OwnWrites { adds_jitter: true, .. }))
    }

    /// Returns the nemesis that generates the scenario's random faults, or the family of its placement.
    pub(crate) fn nemesis(&self) -> &str {
        match self {
            Scenario::Situation(Situation::Nemesis(nemesis), _) => nemesis,
            Scenario::Placement(plan) => plan.schedule.first().map_or(NONE.name, |step| step.fault.family()),
            _ => NONE.name,
        }
    }

    /// Returns the hosts that the fault is aimed at.
    pub(crate) fn hosts(&self) -> &[String] {
        match self {
            Scenario::Situation(_, hosts)
            | Scenario::Probe(Probe::Convergence { minority: hosts } | Probe::Links { hosts, .. }) => hosts,
            _ => &[],
        }
    }
}

/// One run of an experiment.
#[derive(Clone, Debug)]
pub struct Run {
    /// The faults and the purpose of the run.
    pub scenario: Scenario,
    pub(crate) workload: String,
    /// The repetition of the experiment that the run belongs to.
    pub(crate) seed: u64,
    /// Whether the run belongs to the first repetition, which the charts show.
    pub(crate) has_first_seed: bool,
    /// The seed of the run's plan.
    pub(crate) plan_seed: u64,
    /// Whether the run only repeats a failover. The other hosts do not fail in its seed.
    pub(crate) is_failover: bool,
    /// The length of the long fault, if the failover needs less or more than the usual time.
    pub(crate) fault_length: Option<Duration>,
}

impl Run {
    /// Creates a run of repetition `seed`, whose plan is generated from `plan_seed`.
    pub(crate) fn new(scenario: Scenario, workload: &str, seed: u64, plan_seed: u64) -> Run {
        let workload = workload.to_owned();
        Run { scenario, workload, seed, has_first_seed: false, plan_seed, is_failover: false, fault_length: None }
    }

    /// Returns how long the clients send requests during the long fault.
    pub(crate) fn fault_length(&self, settings: &ComparisonSettings) -> Duration {
        self.fault_length.unwrap_or_else(|| settings.fault_length())
    }
}
