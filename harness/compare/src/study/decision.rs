//! Decides which designs meet the requirements of a study.

use netsplit_runtime::system::{Level, Offer};
use serde::Serialize;

use super::requirement::{Condition, Failure, LEVELS, Requirement};
use crate::measure::Profile;
use crate::measure::anomaly::{DUPLICATE_ALIAS, LOST_WRITE};
use crate::measure::estimate::Estimate;
use crate::measure::figure_text::{format_estimate, format_interval};
use crate::measure::figures::{
    AVAILABLE_SHARE, DOWNTIME, FRESH_AFTER, Figure, LOST_WRITES, MISSED_OWN_WRITES, RPO, RTO, Scope, Unit,
    WRITES_ELSEWHERE,
};
use crate::measure::requests::is_shortener;
use crate::measure::scenario::Scenario;
use crate::measure::statistics::{Ratio, fraction};
use crate::report::format_count;
use crate::report::formatting::format_list;

/// How a design relates to a requirement or to all of them, from best to worst.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum Status {
    /// The whole interval is within the limit.
    Met,
    /// The interval has the limit inside it.
    TooClose,
    /// The comparison has no such figure for the design.
    NotMeasured,
    /// The whole interval is beyond the limit, or a run showed a violation.
    Missed,
}

impl Status {
    /// Returns the words that follow the name of a design.
    pub fn phrase(self) -> &'static str {
        match self {
            Status::Met => "meets",
            Status::TooClose => "too close to call",
            Status::NotMeasured => "not measured",
            Status::Missed => "misses",
        }
    }
}

/// A requirement that a design is not known to meet.
#[derive(Clone, Debug, Serialize)]
#[non_exhaustive]
pub struct Finding {
    /// The requirement as the study states it.
    pub requirement: String,
    /// The status, which is never [`Status::Met`].
    pub status: Status,
    /// The measured result.
    pub evidence: String,
}

/// The result for one design.
#[derive(Clone, Debug, Serialize)]
#[non_exhaustive]
pub struct Decision {
    /// The label of the design.
    pub system: String,
    /// The worst status of any requirement.
    pub status: Status,
    /// The requirements that the design is not known to meet.
    pub findings: Vec<Finding>,
}

/// Returns one decision for each design, or nothing if there are no requirements.
pub fn decide(profiles: &[Profile], requirements: &[Requirement]) -> Vec<Decision> {
    let may_lose_region = requirements
        .iter()
        .any(|requirement| matches!(requirement.condition, Condition::Survives(Failure::RegionLoss)));
    let decide_one = |profile: &Profile| {
        let to_finding = |Requirement { text, condition }: &Requirement| {
            let (status, evidence) =
                evaluate(profile, *condition, may_lose_region).unwrap_or((Status::NotMeasured, String::new()));
            (status != Status::Met).then(|| Finding { requirement: text.clone(), status, evidence })
        };
        let findings: Vec<Finding> = requirements.iter().filter_map(to_finding).collect();
        let status = findings.iter().map(|finding| finding.status).max().unwrap_or(Status::Met);
        Decision { system: profile.label().to_owned(), status, findings }
    };
    profiles.iter().filter(|_| !requirements.is_empty()).map(decide_one).collect()
}

/// Returns 0 if a design meets all requirements or there are none, 1 if every design misses one, and otherwise 2.
pub fn exit_code(decisions: &[Decision]) -> u8 {
    match decisions.iter().map(|decision| decision.status).min() {
        None | Some(Status::Met) => 0,
        Some(Status::Missed) => 1,
        Some(_) => 2,
    }
}

/// States the result in a few sentences.
pub fn summarize(decisions: &[Decision]) -> String {
    let with_status = |status| -> Vec<&str> {
        decisions.iter().filter(|decision| decision.status == status).map(|decision| decision.system.as_str()).collect()
    };
    let caveat = "A count of zero is evidence from these runs, not proof.";
    let mut sentences = vec![match with_status(Status::Met)[..] {
        [] if exit_code(decisions) == 1 => "No design meets all requirements.".to_owned(),
        [] => "No design is known to meet all requirements.".to_owned(),
        [design] => format!("{design} meets all requirements. {caveat}"),
        ref designs => format!("{} meet all requirements. {caveat}", format_list(designs)),
    }];
    let undecided = with_status(Status::TooClose);
    if !undecided.is_empty() {
        sentences.push(format!(
            "It is too close to call for {}; more --seeds narrow the intervals.",
            format_list(&undecided)
        ));
    }
    sentences.join(" ")
}

/// The status of one requirement, and what was measured.
type Evaluation = (Status, String);

fn met_unless(is_missed: bool, evidence: impl Into<String>) -> Evaluation {
    (if is_missed { Status::Missed } else { Status::Met }, evidence.into())
}

/// Returns `None` if the requirement cannot be evaluated for this design.
fn evaluate(profile: &Profile, condition: Condition, may_lose_region: bool) -> Option<Evaluation> {
    let has_anomaly = |name| profile.all_anomalies().any(|anomaly| anomaly.name == name);
    match condition {
        Condition::Limit { figure, limit, .. } if figure.key == LOST_WRITES.key && limit <= 0.0 => {
            let Ratio { hits, all } = profile.lost_writes().total;
            if hits > 0 {
                return Some(met_unless(true, format!("{hits} of {all} writes were lost")));
            }
            if has_anomaly(LOST_WRITE) {
                return Some(met_unless(true, "a checker found a lost write"));
            }
            if may_lose_region
                && let Some(region) = worst_region(profile, &RPO)
                    .filter(|_| RPO.estimate(profile, None).is_some_and(|rpo| rpo.value > 0.0))
            {
                return Some(met_unless(true, format!("some writes cannot be read back without {region}")));
            }
            (all > 0).then(|| met_unless(false, ""))
        }
        Condition::Limit { figure, region, limit } => {
            let (status, evidence) = compare_with_limit(figure, figure.estimate(profile, region)?, limit);
            let worst_region = worst_region(profile, figure).filter(|_| region.is_none());
            Some((status, evidence + &worst_region.map(|name| format!(", worst for {name}")).unwrap_or_default()))
        }
        Condition::Consistency(required) => evaluate_consistency(profile, required),
        Condition::UniqueAliases if profile.compared_system.is_real() && !is_shortener(&profile.compared_system) => {
            None
        }
        Condition::UniqueAliases if !profile.compared_system.system.offers.contains(&Offer::Claim) => {
            Some(met_unless(true, "it has no custom aliases"))
        }
        Condition::UniqueAliases => {
            let Ratio { hits, all } = profile.duplicate_aliases().total;
            (all > 0)
                .then(|| met_unless(has_anomaly(DUPLICATE_ALIAS), format!("{hits} of {all} aliases were given twice")))
        }
        Condition::Survives(failure) => evaluate_survival(profile, failure),
    }
}

/// Returns the name of the region for which a figure of the regions is worst.
fn worst_region<'a>(profile: &'a Profile, figure: &Figure) -> Option<&'a str> {
    let worst = figure.estimate(profile, None).filter(|_| figure.scope == Scope::Region)?;
    let mut regions = profile.placement.regions.list.iter().enumerate();
    let is_worst = |index| {
        figure.estimate(profile, Some(index)).is_some_and(|estimate| estimate.value.total_cmp(&worst.value).is_eq())
    };
    regions.find(|(index, _)| is_worst(*index)).map(|(_, region)| region.name.as_str())
}

pub(super) fn compare_with_limit(figure: &Figure, estimate: Estimate, limit: f64) -> Evaluation {
    let (is_met, is_missed) = match figure.unit {
        Unit::Availability => (estimate.low >= limit, estimate.high < limit),
        Unit::Anomalies if limit <= 0.0 => (estimate.value <= 0.0, estimate.value > 0.0),
        _ => (estimate.high <= limit, estimate.at_least > limit),
    };
    let value = format_estimate(figure, estimate);
    if is_met || is_missed {
        return met_unless(is_missed, value);
    }
    let evidence = if estimate.value.is_infinite() && figure.scope != Scope::Clients {
        format!("{value}, where the measurement ended")
    } else if figure.unit == Unit::Share && limit <= 0.0 {
        "none seen, but its guarantee allows them; a small percentage can be decided".to_owned()
    } else if estimate.high.is_infinite() {
        format!("{value}, from too few samples for an upper limit")
    } else {
        format!("{value}, CI {}", format_interval(figure, estimate))
    };
    (Status::TooClose, evidence)
}

fn evaluate_consistency(profile: &Profile, required: Level) -> Option<Evaluation> {
    let observed = profile.consistency();
    if observed == "none" {
        return Some(met_unless(true, "a run lost a write or violated its guarantee"));
    }
    let excluded_faults = profile.excluded_faults();
    if !excluded_faults.is_empty() {
        return Some(met_unless(true, format!("it guarantees nothing under {} faults", format_list(&excluded_faults))));
    }
    if profile.compared_system.needs_synchronized_clocks() {
        return Some(met_unless(true, "its guarantee needs synchronized clocks"));
    }
    let (_, level) = LEVELS.iter().find(|(name, _)| *name == observed)?;
    let is_stale = [FRESH_AFTER, MISSED_OWN_WRITES]
        .iter()
        .any(|figure| figure.estimate(profile, None).is_some_and(|estimate| estimate.value > 0.0));
    if required == Level::Linearizable && *level == required && is_stale {
        return Some(met_unless(true, "a read was stale"));
    }
    // Neither of causal and timeline consistency implies the other.
    let is_implied =
        *level == required || required == Level::Eventual || *level <= Level::Sequential && *level < required;
    Some(met_unless(!is_implied, format!("it is {}", level.description())))
}

fn evaluate_survival(profile: &Profile, failure: Failure) -> Option<Evaluation> {
    match failure {
        Failure::NodeLoss => {
            Some(met_unless(DOWNTIME.estimate(profile, None)?.value.is_infinite(), "writes fail until a host restarts"))
        }
        Failure::Partition => {
            let Some(share) = fraction(profile.majority_writes().worst.total) else {
                return Some((Status::NotMeasured, "no partition had a majority side".to_owned()));
            };
            Some(met_unless(
                share < AVAILABLE_SHARE,
                format!("{:.0}% of the majority's writes succeeded", 100.0 * share),
            ))
        }
        Failure::PowerLoss => {
            let blackouts = profile.observations.iter().filter(|run| run.run.scenario == Scenario::Blackout);
            let lost: Ratio = blackouts.map(|run| run.freshness.lost_writes.ratio).sum();
            (lost.all > 0).then(|| met_unless(lost.hits > 0, format!("it lost {}", format_count(lost.hits, "write"))))
        }
        Failure::RegionLoss => {
            let evidence = format!("writes do not resume without {}", worst_region(profile, &RTO)?);
            Some(met_unless(RTO.estimate(profile, None)?.value.is_infinite(), evidence))
        }
        Failure::RegionIsolation => {
            let evidence =
                format!("writes elsewhere fail while {} is isolated", worst_region(profile, &WRITES_ELSEWHERE)?);
            Some(met_unless(WRITES_ELSEWHERE.estimate(profile, None)?.value < AVAILABLE_SHARE, evidence))
        }
    }
}
