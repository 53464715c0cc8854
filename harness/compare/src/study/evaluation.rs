//! Evaluates one requirement against the scorecard of one design.

use netsplit_runtime::system::{Level, Offer};

use super::decision::Status;
use super::requirement::{Condition, Failure, LEVELS};
use crate::measure::estimate::Estimate;
use crate::measure::figure_text::{format_estimate, format_interval, format_value};
use crate::measure::figures::{
    AVAILABLE_SHARE, DOWNTIME, DUPLICATE_ALIASES, FRESH_AFTER, Figure, ISOLATED_READS, LOST_WRITES, MAX_SYNCS,
    MISSED_OWN_WRITES, READ_P50, READ_P99, READS_AFTER_LOSS, READS_ELSEWHERE, RPO, RTO, STALE_READS, Scope, Unit,
    WRITE_P50, WRITES_ELSEWHERE,
};
use crate::measure::scorecard::{Guarantee, Staleness};
use crate::measure::service::Side;
use crate::measure::{Scorecard, Source};
use crate::terms;

/// The time of a disk sync, unless the study sets it.
const DEFAULT_SYNC_MS: f64 = 6.0;

/// Something that the study does not state, and that a result depends on.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Assumption {
    /// The requirement is met only under this condition, such as `if clocks agree`.
    Condition(String),
    /// Faster disks could meet the limit.
    DiskSync,
    /// The study has times below the resolution of the simulation.
    Rounding,
    /// The leader was in a random region.
    Leader,
    /// Clients avoided a failed node at once.
    FailoverDelay,
}

/// The result of one requirement.
pub(super) struct Evaluation {
    pub(super) status: Status,
    pub(super) evidence: String,
    pub(super) assumption: Option<Assumption>,
    /// The runs of which more could change the status.
    pub(super) open_source: Option<Source>,
}

impl Evaluation {
    pub(super) fn new(status: Status, evidence: impl Into<String>) -> Evaluation {
        Evaluation { status, evidence: evidence.into(), assumption: None, open_source: None }
    }

    fn met_unless(is_missed: bool, evidence: impl Into<String>) -> Evaluation {
        Evaluation::new(if is_missed { Status::Missed } else { Status::Met }, evidence)
    }

    fn with_condition(self, condition: &str) -> Evaluation {
        let evidence = format!("{} {condition}", self.evidence);
        Evaluation { evidence, assumption: Some(Assumption::Condition(condition.to_owned())), ..self }
    }

    /// Looks further for an anomaly that has not occurred, unless the guarantee of an example system rules it out.
    fn with_search(self, card: &Scorecard) -> Evaluation {
        let is_ruled_out = card.is_linearizable() && !card.is_real;
        let may_occur = self.status == Status::Met && !is_ruled_out;
        Evaluation { open_source: may_occur.then_some(Source::Faults), ..self }
    }
}

/// Returns `None` if the requirement cannot be evaluated for this design.
pub(super) fn evaluate(card: &Scorecard, condition: Condition, must_survive_regions: bool) -> Option<Evaluation> {
    match condition {
        Condition::Limit { figure, limit, .. } if figure.key == LOST_WRITES.key => {
            evaluate_lost_writes(card, limit, must_survive_regions)
        }
        Condition::Limit { figure, region, limit } => evaluate_limit(card, figure, region, limit),
        Condition::Consistency(required) => Some(evaluate_consistency(card, required)?.with_search(card)),
        Condition::UniqueAliases => {
            let is_missed = card.missing_features.contains(&Offer::Claim) || card.value(&DUPLICATE_ALIASES)? > 0.0;
            let evidence = match card.value(&DUPLICATE_ALIASES) {
                Some(share) if share > 0.0 => format!("{} twice", terms::duplicate_aliases(card).text),
                Some(_) => "unique".to_owned(),
                None => terms::duplicate_aliases(card).text,
            };
            Some(Evaluation::met_unless(is_missed, evidence).with_search(card))
        }
        Condition::Survives(failure) => evaluate_survival(card, failure),
    }
}

fn status_of(figure: &Figure, estimate: Estimate, limit: f64) -> Status {
    let (is_met, is_missed) = match figure.unit {
        Unit::Availability => (estimate.low >= limit, estimate.high < limit),
        Unit::Anomalies | Unit::Share if limit <= 0.0 => (estimate.value <= 0.0, estimate.value > 0.0),
        _ => (estimate.high <= limit, estimate.at_least > limit),
    };
    match (is_met, is_missed) {
        (_, true) => Status::Missed,
        (true, false) => Status::Met,
        (false, false) => Status::TooClose,
    }
}

pub(super) fn compare_with_limit(figure: &Figure, estimate: Estimate, limit: f64) -> Evaluation {
    let value = format_estimate(figure, estimate);
    let status = status_of(figure, estimate, limit);
    if status != Status::TooClose {
        // The first seed settles only a clear result. The last look at the interval then has nearly all the risk of error.
        let is_clear = status_of(figure, estimate.with_double_margins(), limit) == status;
        return Evaluation { open_source: (!is_clear).then_some(figure.source), ..Evaluation::new(status, value) };
    }
    // No number of runs can settle a time that outlasts the measurement.
    if estimate.value.is_infinite() && figure.scope != Scope::Clients {
        return Evaluation::new(Status::TooClose, value);
    }
    let evidence = if estimate.high.is_infinite() {
        format!("≥ {}", format_value(figure, estimate.at_least))
    } else {
        format_interval(figure, estimate)
    };
    Evaluation { open_source: Some(figure.source), ..Evaluation::new(Status::TooClose, evidence) }
}

fn evaluate_limit(card: &Scorecard, figure: &Figure, region: Option<usize>, limit: f64) -> Option<Evaluation> {
    let estimate = card.estimate(figure, region)?;
    let mut evaluation = compare_with_limit(figure, estimate, limit);
    let is_met = evaluation.status == Status::Met;
    if [STALE_READS.key, MISSED_OWN_WRITES.key, FRESH_AFTER.key].contains(&figure.key) && estimate.value <= 0.0 {
        return Some(without_stale_reads(evaluation, card, figure, limit));
    }
    if figure.scope == Scope::Clients {
        return Some(with_latency_assumptions(evaluation, card, figure, estimate.value - limit));
    }
    // The reads during a fault go to a few popular links.
    if [ISOLATED_READS.key, READS_ELSEWHERE.key, READS_AFTER_LOSS.key].contains(&figure.key) && is_met && card.has_cache
    {
        return Some(evaluation.with_condition("for cached links"));
    }
    // The region is lost on a healthy network. A design that also loses writes in a partition can lose older ones.
    if figure.key == RPO.key && is_met && card.durability.has_loss {
        return Some(evaluation.with_condition("without other faults"));
    }
    if [DOWNTIME.key, RTO.key].contains(&figure.key) {
        if region.is_none() && (estimate.value <= 0.0 || estimate.value.is_infinite()) {
            let to_cell = if figure.key == RTO.key { terms::region_failure } else { terms::host_failure };
            evaluation.evidence = to_cell(card).text;
        }
        evaluation.assumption = (is_met && card.defaults.failover_delay).then_some(Assumption::FailoverDelay);
    }
    Some(if figure.unit == Unit::Anomalies && limit <= 0.0 { evaluation.with_search(card) } else { evaluation })
}

/// Completes the evaluation of a figure about stale reads whose own runs had none.
fn without_stale_reads(mut evaluation: Evaluation, card: &Scorecard, figure: &Figure, limit: f64) -> Evaluation {
    if evaluation.status != Status::Met {
        return evaluation;
    }
    if card.needs_clocks_for_reads() {
        return evaluation.with_condition(terms::IF_CLOCKS_AGREE);
    }
    let is_forbidden = limit <= 0.0 && figure.unit == Unit::Share;
    if figure.key == STALE_READS.key && card.staleness != Some(Staleness::Never) {
        return Evaluation::met_unless(is_forbidden, terms::stale_reads(card).text);
    }
    if is_forbidden && !card.is_linearizable() {
        evaluation.open_source = Some(figure.source);
        return evaluation.with_condition("in these runs");
    }
    evaluation
}

/// `excess_ms` is the distance of the latency above its limit.
fn with_latency_assumptions(
    mut evaluation: Evaluation,
    card: &Scorecard,
    figure: &Figure,
    excess_ms: f64,
) -> Evaluation {
    // A read that is faster than a write waits for no sync.
    let medians = card.value(&READ_P50).zip(card.value(&WRITE_P50));
    let are_reads_faster = medians.is_some_and(|(read_ms, write_ms)| read_ms < write_ms - DEFAULT_SYNC_MS / 2.0);
    let may_sync = !are_reads_faster || ![READ_P50.key, READ_P99.key].contains(&figure.key);
    let is_within = |error_ms| evaluation.status != Status::Met && excess_ms > 0.0 && excess_ms <= error_ms;
    if card.defaults.disk_sync && may_sync && is_within(MAX_SYNCS * DEFAULT_SYNC_MS) {
        evaluation.evidence = format!("{} with {DEFAULT_SYNC_MS} ms syncs", evaluation.evidence);
        evaluation.assumption = Some(Assumption::DiskSync);
    } else if is_within(card.rounding_ms) {
        evaluation.evidence += " after rounding";
        evaluation.assumption = Some(Assumption::Rounding);
    } else if card.defaults.leader {
        evaluation.evidence += " with a random leader";
        evaluation.assumption = Some(Assumption::Leader);
    }
    // A few runs can agree only because none of them had its leader in a distant region.
    if card.defaults.leader && evaluation.status == Status::Met {
        evaluation.open_source = Some(figure.source);
    }
    evaluation
}

fn evaluate_lost_writes(card: &Scorecard, limit: f64, must_survive_regions: bool) -> Option<Evaluation> {
    let is_zero_limit = limit <= 0.0;
    if is_zero_limit && card.durability.has_loss {
        return Some(Evaluation::met_unless(true, terms::lost_writes(card).text));
    }
    if let Some(region) = terms::regions_with_data_loss(card).filter(|_| is_zero_limit && must_survive_regions) {
        return Some(Evaluation::met_unless(true, format!("if {region} fails")));
    }
    let mut evaluation = compare_with_limit(&LOST_WRITES, card.estimate(&LOST_WRITES, None)?, limit);
    if evaluation.status == Status::Met && card.durability.lost.hits == 0 {
        evaluation.evidence = terms::lost_writes(card).text;
        evaluation.assumption = terms::durability_conditions(card).map(Assumption::Condition);
    }
    Some(if is_zero_limit { evaluation.with_search(card) } else { evaluation })
}

fn evaluate_consistency(card: &Scorecard, required: Level) -> Option<Evaluation> {
    let text = terms::guarantee(card).text;
    let (name, needs_clocks) = match &card.guarantee {
        Guarantee::Unchecked => return None,
        Guarantee::Refuted { converges: true } if required == Level::Eventual => {
            return Some(Evaluation::met_unless(false, "eventual, less than it claims"));
        }
        Guarantee::TradedAway { converges: true, .. } if required == Level::Eventual => {
            return Some(Evaluation::met_unless(false, "eventual"));
        }
        Guarantee::Holds { name, excluded_faults, needs_clocks } if excluded_faults.is_empty() => (name, *needs_clocks),
        _ => return Some(Evaluation::met_unless(true, text)),
    };
    let (_, level) = LEVELS.iter().find(|(level_name, _)| level_name == name)?;
    // Neither of causal and timeline consistency implies the other.
    let is_implied =
        *level == required || required == Level::Eventual || *level <= Level::Sequential && *level < required;
    if !is_implied {
        return Some(Evaluation::met_unless(true, name));
    }
    // No real clocks are close enough to order two updates that follow each other.
    if needs_clocks && card.durability.needs_clocks && required != Level::Eventual {
        return Some(Evaluation::met_unless(true, format!("only {}", terms::IF_CLOCKS_AGREE)));
    }
    let assumption = needs_clocks.then(|| Assumption::Condition(terms::IF_CLOCKS_AGREE.to_owned()));
    Some(Evaluation { assumption, ..Evaluation::met_unless(false, text) })
}

fn evaluate_survival(card: &Scorecard, failure: Failure) -> Option<Evaluation> {
    Some(match failure {
        Failure::NodeLoss => {
            Evaluation::met_unless(card.value(&DOWNTIME)?.is_infinite(), terms::host_failure(card).text)
        }
        Failure::RegionLoss => {
            Evaluation::met_unless(card.value(&RTO)?.is_infinite(), terms::region_failure(card).text)
        }
        Failure::Partition => {
            Evaluation::met_unless(card.partition?.worst() > Side::Majority, terms::partition(card).text)
        }
        Failure::PowerLoss => {
            let has_loss = card.durability.has_loss_without_power?;
            Evaluation::met_unless(has_loss, if has_loss { "loses writes" } else { "keeps writes" }).with_search(card)
        }
        Failure::RegionIsolation => {
            let share_of = |region| {
                let shares = [READS_ELSEWHERE, WRITES_ELSEWHERE].map(|figure| card.estimate(&figure, Some(region)));
                Some((region, shares.into_iter().flatten().map(|share| share.value).reduce(f64::min)?))
            };
            let (region, share) = (0..card.regions.len()).filter_map(share_of).min_by(|a, b| a.1.total_cmp(&b.1))?;
            if share < AVAILABLE_SHARE {
                Evaluation::met_unless(true, format!("others need {}", card.regions[region]))
            } else {
                Evaluation::met_unless(false, "others are served")
            }
        }
    })
}
