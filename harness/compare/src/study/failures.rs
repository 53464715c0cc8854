//! Evaluates requirements against a design's table of situations.

use super::evaluation::{compare_with_limit, evaluate_limit};
use super::finding::{Assumption, RequirementResult, Status};
use super::requirement::Limit;
use crate::inputs::Situation;
use crate::table::Scorecard;
use crate::table::figures::{
    AVAILABLE_SHARE, DOWNTIME, FRESH_AFTER, LOST_WRITES, READS_ELSEWHERE, READS_SERVED, RPO, RTO, STALE_AGE,
    STALE_READS, Source, TAKEDOWN, WRITES_ELSEWHERE,
};
use crate::table::service::Side;
use crate::table::sightings::Cause;
use crate::wording::figure_text::format_estimate;
use crate::wording::operations::{OperationLoss, is_stuck};
use crate::wording::{anomalies, terms};

/// Evaluates a limit that names its situation. Races and clocks can lose a write in any situation.
pub(super) fn evaluate_named(card: &Scorecard, situation: &Situation, limit: Limit) -> Option<RequirementResult> {
    let finding = evaluate_during(card, situation, limit)?;
    let promises_no_loss = *limit.figure == LOST_WRITES && limit.value <= 0.0 && finding.status == Status::Met;

    Some(match promises_no_loss {
        true if card.lost_writes.has(&Cause::Race) => RequirementResult::missed("if requests race"),
        true if card.lost_writes.has(&Cause::ClockSkew) => finding.with_condition(anomalies::IF_CLOCKS_AGREE),
        _ => finding,
    })
}

/// Evaluates a limit in one situation. Returns `None` if the figure was not measured there.
fn evaluate_during(card: &Scorecard, situation: &Situation, limit: Limit) -> Option<RequirementResult> {
    let Limit { figure, region, value } = limit;
    let row = card.during(situation)?;

    // The search can reveal an anomaly that the workload's few requests do not.
    let sightings = match *figure {
        LOST_WRITES => Some((&card.lost_writes, "loses writes")),
        STALE_READS | STALE_AGE => Some((&card.stale_reads, "has stale reads")),
        _ => None,
    };
    if let Some((sightings, text)) = sightings.filter(|_| value <= 0.0)
        && sightings.occurs_with(&Cause::of_situation(situation))
    {
        return Some(RequirementResult::missed(text));
    }

    let estimate = row.estimate(figure, region)?;
    // Such a figure grows for as long as the partition lasts, so it exceeds any limit in the end.
    let is_unbounded = estimate.value.is_infinite() && estimate.at_least.is_finite();
    if is_unbounded && *situation == Situation::Partition && [RPO, STALE_AGE, TAKEDOWN].contains(figure) {
        return Some(RequirementResult::missed("unbounded"));
    }

    let mut finding = compare_with_limit(figure, estimate, value);
    // A worst case has an interval, but other figures do not, and another seed can have other faults or another leader.
    let may_change = finding.status == Status::Met && !row.source(figure).is_worst_case();
    if may_change || !finding.open_sources.is_empty() {
        finding.open_sources = vec![row.source(figure)];
    }

    // The search has no random faults, so the runs of a nemesis must search for unproven anomalies.
    let mut finding = finding.with_grounds(card, limit, Some(situation), row.source(figure));
    if finding.is_unproven && matches!(situation, Situation::Nemesis(_)) && !card.is_real {
        finding.open_sources = vec![Source::WorstOfSituation(row.index)];
    }
    Some(finding)
}

/// Evaluates a limit that names no situation. A limit on lost data must also hold in the `required` situations. Other
/// limits need not, but the result shows where they do not.
pub(super) fn evaluate_everywhere(card: &Scorecard, limit: Limit, required: &[Situation]) -> Option<RequirementResult> {
    let mut finding = evaluate_limit(card, limit)?;
    if *limit.figure == TAKEDOWN {
        return Some(with_exceeded_limit(finding, card, limit, &[Situation::NodeLoss, Situation::Partition]));
    }
    if ![RPO, LOST_WRITES].contains(limit.figure) {
        return Some(with_exceeded_limit(finding, card, limit, required));
    }

    // This includes data that no other region can read.
    let forbids_loss = *limit.figure == LOST_WRITES && limit.value <= 0.0 && required.contains(&Situation::RegionLoss);
    if let Some(region) =
        anomalies::regions_with_data_loss(card).filter(|_| forbids_loss && finding.status == Status::Met)
    {
        return Some(RequirementResult::missed(format!("if {region} fails")));
    }

    let mut highest = card.estimate(limit.figure, limit.region).map(|estimate| estimate.value);
    for situation in required {
        let Some(mut other) = evaluate_during(card, situation, limit) else { continue };
        let value = card.during(situation)?.estimate(limit.figure, limit.region).map(|estimate| estimate.value);
        if other.status > finding.status
            || other.status == Status::Met && finding.status == Status::Met && value > highest
        {
            other.evidence = format!("{} {}", other.evidence, terms::during(card, situation));
            highest = value;
            std::mem::swap(&mut finding, &mut other);
        }
        if finding.status != Status::Missed {
            finding.open_sources.append(&mut other.open_sources);
        }
    }

    if *limit.figure == RPO {
        let situations = card.situations.iter().map(|row| row.situation.clone());
        let failures: Vec<Situation> = situations.filter(|situation| !situation.is_operation()).collect();
        finding = with_exceeded_limit(finding, card, limit, &failures);
    }
    Some(finding)
}

/// Adds the worst of `situations` to a limit that is met, if the figure exceeds the limit there.
fn with_exceeded_limit(
    mut finding: RequirementResult,
    card: &Scorecard,
    limit: Limit,
    situations: &[Situation],
) -> RequirementResult {
    let figure = match *limit.figure {
        RTO => &DOWNTIME,
        FRESH_AFTER => &STALE_AGE,
        _ => limit.figure,
    };
    let estimates = situations
        .iter()
        .filter_map(|situation| Some((situation, card.during(situation)?.estimate(figure, limit.region)?)));
    let excesses = estimates.filter(|(_, estimate)| estimate.value > limit.value && finding.status == Status::Met);
    let Some((situation, estimate)) = excesses.max_by(|(_, a), (_, b)| a.value.total_cmp(&b.value)) else {
        return finding;
    };

    let during = terms::during(card, situation);
    if *figure == RPO {
        finding.assumption = Some(Assumption::Condition(format!("except for the RPO {during}")));
    } else {
        finding.exceeded_in = Some(situation.clone());
    }
    let is_unbounded = *figure == TAKEDOWN && estimate.value.is_infinite() && *situation == Situation::Partition;
    let value = if is_unbounded { "unbounded".to_owned() } else { format_estimate(figure, estimate) };
    finding.evidence = format!("{}, but {value} {during}", finding.evidence);
    finding
}

/// Returns `None` if the situation was not measured.
pub(super) fn evaluate_survival(card: &Scorecard, situation: &Situation) -> Option<RequirementResult> {
    match situation {
        Situation::NodeLoss | Situation::TwoNodeLoss | Situation::RegionLoss => {
            let row = card.during(situation)?;
            Some(RequirementResult::met_unless(row.value(&DOWNTIME)?.is_infinite(), terms::outcome(card, row).text))
        }
        Situation::Partition => {
            Some(RequirementResult::met_unless(card.partition?.worst() > Side::Majority, terms::partition(card).text))
        }
        Situation::PowerLoss => {
            evaluate_during(card, situation, Limit { figure: &LOST_WRITES, region: None, value: 0.0 })
        }
        Situation::Operation(_) => {
            let row = card.during(situation)?;
            let is_harmed = row.served()? < AVAILABLE_SHARE || is_stuck(row) || OperationLoss::of(card, row).is_some();
            Some(RequirementResult {
                open_sources: vec![row.source(&READS_SERVED)],
                ..RequirementResult::met_unless(is_harmed, terms::outcome(card, row).text)
            })
        }
        Situation::Healthy | Situation::Nemesis(_) | Situation::Schedule(_) => {
            let row = card.during(situation)?;
            let share = row.served()?;
            let evidence = terms::describe_served(share, row);
            Some(RequirementResult {
                open_sources: vec![row.source(&READS_SERVED)],
                ..RequirementResult::met_unless(share < AVAILABLE_SHARE, evidence)
            })
        }
    }
}

/// Evaluates whether the other regions are served while any one region is cut off, even if it has the majority.
pub(super) fn evaluate_isolation(card: &Scorecard) -> Option<RequirementResult> {
    let share_of = |region| {
        let shares = [READS_ELSEWHERE, WRITES_ELSEWHERE].map(|figure| card.estimate(&figure, Some(region)));
        Some((region, shares.into_iter().flatten().map(|share| share.value).reduce(f64::min)?))
    };
    let (region, share) = (0..card.regions.len()).filter_map(share_of).min_by(|a, b| a.1.total_cmp(&b.1))?;
    Some(if share < AVAILABLE_SHARE {
        RequirementResult::missed(format!("others need {}", card.regions[region]))
    } else {
        RequirementResult::new(Status::Met, "others are served")
    })
}
