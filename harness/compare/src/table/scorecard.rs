//! The facts about one design. The table, the sentences and the decisions are all functions of a [`Scorecard`], so they
//! cannot look at different runs.

use std::collections::{BTreeMap, BTreeSet};

use netsplit_core::judge::claims::actual_claims;
use netsplit_core::settings::{Setting, VariantSettings};
use netsplit_programs::config_types::ProgramConfig;
use netsplit_runtime::node::REDIS_HOST;
use netsplit_runtime::system::{BASELINE_FAULTS, Level, Offer};

use super::figures::{FIGURES, Figure};
use super::profile::Profile;
use super::service::{Partition, Stop, needed_hosts};
use super::sightings::{Cause, Sightings, orders_writes};
use super::situations::SituationRow;
use crate::inputs::Situation;
use crate::metrics::anomaly::{DUPLICATE_ALIAS, LOST_WRITE, STALE_READ};
use crate::metrics::claim::Observed;
use crate::metrics::observation::Observation;
use crate::statistics::Estimate;

/// The absence of an anomaly.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Property {
    Durability,
    FreshReads,
    UniqueAliases,
}

/// What the runs say about the guarantee that a design claims.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) enum Guarantee {
    /// No run was conclusive.
    #[default]
    Unchecked,
    /// No checker refuted the claim.
    Holds {
        name: String,
        /// The injected fault families under which the design claims nothing.
        excluded_faults: Vec<String>,
        needs_clocks: bool,
    },
    /// No checker refuted the claim, but no read tested it after these faults.
    Untested { name: String, faults: Vec<Cause> },
    /// The configuration is documented to lack the guarantee with this name.
    Disclaimed(String),
    /// The design gives up the tested guarantee on purpose, and `name` says what remains. See [`Guarantee::Refuted`] for `converges`.
    TradedAway { name: String, excluded_fault: Option<&'static str>, converges: bool },
    /// The design has a deliberate bug, which these runs did not find.
    KnownBug,
    /// A checker refuted the claim. If only stale reads did, and the nodes agreed in the end, the design `converges`.
    Refuted { converges: bool },
}

/// The conditions of the measurement that the user has not chosen.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Defaults {
    pub(crate) disk_sync: bool,
    /// Whether the leader is in a random one of several regions.
    pub(crate) leader: bool,
    /// Whether clients avoid a failed node at once.
    pub(crate) failover_delay: bool,
}

/// The facts about one design.
#[derive(Clone, Debug, Default)]
#[expect(clippy::struct_excessive_bools, reason = "the facts are independent")]
pub struct Scorecard {
    pub(crate) label: String,
    /// The name of the system, with its parameters.
    pub(crate) system: &'static str,
    pub(crate) settings: Vec<Setting>,
    pub(crate) service: &'static str,
    pub(crate) nodes: usize,
    /// The number of nodes and supporting hosts.
    pub(crate) hosts: usize,
    pub(crate) is_real: bool,
    /// Whether the design is one of netsplit's simulated examples.
    pub(crate) is_example: bool,
    /// The names of the regions, if there are several.
    pub(crate) regions: Vec<String>,
    /// Each measured figure, by its key and its region.
    pub(crate) estimates: BTreeMap<(&'static str, Option<usize>), Estimate>,
    pub(crate) situations: Vec<SituationRow>,
    /// The model that the design claims under partitions and crashes, whichever faults the comparison has.
    pub(crate) fault_tolerant_level: Option<Level>,
    pub(crate) lost_writes: Sightings,
    pub(crate) stale_reads: Sightings,
    pub(crate) duplicate_aliases: Sightings,
    /// Whether any run had reads that could have been stale.
    pub(crate) has_checked_reads: bool,
    /// Whether a client missed its own write in any run.
    pub(crate) misses_own_writes: bool,
    /// Whether the nodes still disagreed about a write at the end of a run.
    pub(crate) has_diverged: bool,
    /// The names of the findings that are not about the returned values, such as a crash.
    pub(crate) failures: BTreeSet<String>,
    pub(crate) has_inconclusive_run: bool,
    pub(crate) guarantee: Guarantee,
    /// The features of a link shortener that the design lacks.
    pub(crate) missing_features: Vec<Offer>,
    pub(crate) partition: Option<Partition>,
    /// The hosts of an application that a node must reach to serve its reads and writes.
    pub(crate) needed_hosts: Vec<String>,
    /// The details of an infinite downtime.
    pub(crate) host_stop: Stop,
    /// The details of an infinite RTO.
    pub(crate) region_stop: Stop,
    /// The details of an infinite pause after the loss of two hosts.
    pub(crate) pair_stop: Stop,
    pub(crate) defaults: Defaults,
    /// The most that rounding to whole milliseconds has added to a latency.
    pub(crate) rounding_ms: f64,
    /// Whether a study has skipped runs that its decision did not need.
    pub(crate) has_skipped_runs: bool,
    /// Whether those include the search or runs with faults, so that anomalies may have gone unseen.
    pub(crate) has_skipped_faults: bool,
}

impl Scorecard {
    /// Extracts the facts from all runs of a design.
    pub fn new(profile: &Profile) -> Scorecard {
        let Profile { compared_system, settings, placement, .. } = profile;
        let all_regions = &placement.regions.list;
        let has_regions = all_regions.len() > 1;
        let runs = || profile.observations.iter();

        let mut estimates = BTreeMap::new();
        for region in profile.scopes() {
            let measure = |figure: &Figure| Some(((figure.key, region), profile.estimate(figure, region)?));
            estimates.extend(FIGURES.iter().filter_map(measure));
        }

        let stop = |situation, name: &dyn Fn(&Observation) -> String| Stop::of(profile.runs_in(situation).iter(), name);
        let host_name = |run: &Observation| profile.host_name(&run.run.scenario.hosts()[0]);
        let region_name = |run: &Observation| all_regions[profile.faulty_region(run).unwrap_or(0)].name.clone();

        let failures =
            profile.all_anomalies().filter(|anomaly| anomaly.signature.is_some() && !anomaly.is_safety_finding());
        let lost_writes = Sightings::new(profile, LOST_WRITE);
        let stale_reads = Sightings::new(profile, STALE_READ);

        Scorecard {
            label: profile.label().to_owned(),
            system: compared_system.system.name,
            settings: VariantSettings::new(&compared_system.registry, compared_system.system, profile.nodes)
                .map_or_default(|settings| settings.values),
            service: profile.service(),
            nodes: profile.nodes,
            hosts: profile.hosts,
            is_real: compared_system.is_real(),
            is_example: compared_system.is_example(),
            regions: all_regions.iter().filter(|_| has_regions).map(|region| region.name.clone()).collect(),
            estimates,
            situations: profile.situation_rows(),
            fault_tolerant_level: compared_system.system.claim_under(&["partition", "crash"]).map(|claim| claim.level),
            misses_own_writes: runs().any(|run| run.figures.missed_own_writes.hits > 0),
            failures: failures.map(|anomaly| anomaly.name.clone()).collect(),
            has_inconclusive_run: runs().any(|run| run.inconclusive_reason.is_some()),
            guarantee: guarantee(profile, &lost_writes, &stale_reads),
            lost_writes,
            stale_reads,
            duplicate_aliases: Sightings::new(profile, DUPLICATE_ALIAS),
            has_checked_reads: profile.share(STALE_READ).runs > 0,
            has_diverged: profile.unreplicated_writes().total.hits > 0,
            missing_features: [Offer::Retarget, Offer::Delete, Offer::Claim, Offer::Count]
                .into_iter()
                .filter(|offer| profile.lacks(*offer))
                .collect(),
            partition: Partition::of(profile),
            needed_hosts: needed_hosts(profile, |kind| kind.is_read() || kind.is_write()),
            host_stop: stop(Situation::NodeLoss, &host_name),
            region_stop: stop(Situation::RegionLoss, &region_name),
            pair_stop: stop(Situation::TwoNodeLoss, &|run| format!("the pair {}", run.run.scenario.hosts().join("+"))),
            rounding_ms: profile.rounding_ms(),
            has_skipped_runs: profile.has_skipped_runs(),
            has_skipped_faults: profile.has_skipped_search
                || profile.skipped_runs.iter().any(|run| run.scenario.situation().is_some()),
            defaults: Defaults {
                disk_sync: settings.disk_sync.is_none(),
                leader: has_regions && compared_system.can_lead_anywhere() && !compared_system.is_real(),
                failover_delay: settings.regions.is_some() && placement.regions.failover_delay.is_zero(),
            },
        }
    }

    /// Returns a figure of a region or of the whole design, or `None` if it was not measured.
    pub(crate) fn estimate(&self, figure: &Figure, region: Option<usize>) -> Option<Estimate> {
        self.estimates.get(&(figure.key, region)).copied()
    }

    /// Returns the value of a figure of the whole design.
    pub(crate) fn value(&self, figure: &Figure) -> Option<f64> {
        self.estimate(figure, None).map(|estimate| estimate.value)
    }

    /// Returns the figures in a situation, or `None` if it was not measured.
    pub(crate) fn during(&self, situation: &Situation) -> Option<&SituationRow> {
        self.situations.iter().find(|row| row.situation == *situation)
    }

    /// Returns the examples that refute a property.
    pub(crate) fn sightings(&self, property: Property) -> &Sightings {
        match property {
            Property::Durability => &self.lost_writes,
            Property::FreshReads => &self.stale_reads,
            Property::UniqueAliases => &self.duplicate_aliases,
        }
    }

    /// Returns whether a property follows from the design's unrefuted guarantee, given any synchronized clocks that it needs.
    pub(crate) fn guarantees(&self, property: Property) -> bool {
        let orders_writes = self.fault_tolerant_level.is_some_and(orders_writes);
        let follows = match property {
            // Replicas that converge on the latest timestamp keep the latest write.
            Property::Durability => {
                !self.lost_writes.is_ordinary() && (orders_writes || self.lost_writes.has(&Cause::ClockSkew))
            }
            Property::FreshReads => self.is_linearizable(),
            Property::UniqueAliases => orders_writes,
        };
        follows && matches!(&self.guarantee, Guarantee::Holds { excluded_faults, .. } if excluded_faults.is_empty())
    }

    /// Returns whether the design claims linearizability, but only the clocks keep its reads fresh.
    pub(crate) fn needs_clocks_for_reads(&self) -> bool {
        matches!(&self.guarantee, Guarantee::Holds { name, needs_clocks: true, .. }
            if name == Level::Linearizable.word())
    }

    /// Returns whether the design claims linearizability under all injected faults, and no run contradicts that.
    pub(crate) fn is_linearizable(&self) -> bool {
        matches!(&self.guarantee, Guarantee::Holds { name, excluded_faults, .. }
            if name == Level::Linearizable.word() && excluded_faults.is_empty())
    }
}

impl Profile {
    /// Returns the name of the service that the system provides.
    pub(crate) fn service(&self) -> &'static str {
        match self.workload {
            _ if self.compared_system.is_shortener() => SHORTENER,
            "ping" => PING_COUNTER,
            "actions" => APPLICATION,
            workload => workload,
        }
    }

    /// Returns the name of a host for a reader.
    pub(super) fn host_name(&self, host: &str) -> String {
        if host == REDIS_HOST && !self.compared_system.is_real() { "Redis" } else { host }.to_owned()
    }

    /// Returns whether the system is a link shortener without `feature`. `[links]` does not say whether clicks are
    /// counted.
    pub(crate) fn lacks(&self, feature: Offer) -> bool {
        let has_links = self.compared_system.registry.application().links.is_some();
        let is_unknown = has_links && feature == Offer::Count;
        self.compared_system.is_shortener() && !self.compared_system.system.offers.contains(&feature) && !is_unknown
    }
}

pub(crate) const SHORTENER: &str = "shortener";
pub(crate) const APPLICATION: &str = "application";
pub(crate) const PING_COUNTER: &str = "ping counter";

fn guarantee(profile: &Profile, lost_writes: &Sightings, stale_reads: &Sightings) -> Guarantee {
    let Some(claim) = profile.claim() else { return Guarantee::Unchecked };
    let excluded_faults = profile.excluded_faults();
    let untested_faults = profile.untested_faults();
    let is_linearizable = claim.name == Level::Linearizable.word();
    // The metrics can find what a checker could not decide.
    let has_anomalies = lost_writes.is_ordinary() || stale_reads.is_ordinary();
    let is_contradicted = is_linearizable && has_anomalies && excluded_faults.is_empty();
    let converges = profile.consistency() == Level::Eventual.word();
    let refuted = Guarantee::Refuted { converges };
    match profile.observed() {
        Observed::Inconclusive => Guarantee::Unchecked,
        _ if profile.is_trade_off() => remaining_guarantee(profile, &claim.name, converges),
        Observed::Refuted => refuted,
        _ if profile.has_deliberate_bug() => Guarantee::KnownBug,
        _ if claim.is_disclaimed => Guarantee::Disclaimed(claim.name.clone()),
        Observed::FailsBeyondClaim if excluded_faults.is_empty() => Guarantee::Disclaimed(claim.name.clone()),
        _ if is_contradicted => refuted,
        _ if !untested_faults.is_empty() => Guarantee::Untested { name: claim.name.clone(), faults: untested_faults },
        Observed::FailsBeyondClaim | Observed::NotRefuted => Guarantee::Holds {
            name: claim.name.clone(),
            excluded_faults,
            needs_clocks: profile.compared_system.needs_synchronized_clocks()
                || is_linearizable && lost_writes.has(&Cause::ClockSkew),
        },
    }
}

/// Describes what a trade-off still guarantees under the standard faults.
fn remaining_guarantee(profile: &Profile, tested_name: &str, converges: bool) -> Guarantee {
    let compared = &profile.compared_system;
    for claim in actual_claims(&compared.registry, compared.system) {
        let mut excluded_faults = BASELINE_FAULTS.iter().copied().filter(|family| !claim.under.contains(family));
        let excluded_fault = excluded_faults.next();
        if excluded_faults.next().is_none() {
            return Guarantee::TradedAway { name: claim.level.word().to_owned(), excluded_fault, converges };
        }
    }
    Guarantee::TradedAway { name: format!("less than {tested_name}"), excluded_fault: None, converges }
}
