//! Evaluates a guarantee or a limit on one figure against the scorecard of one design.

use netsplit_runtime::system::{Level, Offer};

use super::decision::Status;
use super::requirement::{LEVELS, Limit};
use crate::inputs::Situation;
use crate::statistics::Estimate;
use crate::table::Scorecard;
use crate::table::figures::Source;
use crate::table::figures::{
    DOWNTIME, DUPLICATE_ALIASES, FRESH_AFTER, Figure, LOST_WRITES, MAX_SYNCS, MISSED_OWN_WRITES, READ_P50, READ_P99,
    REDIRECT_P50, REDIRECT_P99, RPO, RTO, STALE_AGE, STALE_READS, Scope, Unit, WRITE_P50,
};
use crate::table::scorecard::Property;
use crate::table::scorecard::{Guarantee, Staleness};
use crate::table::service::Side;
use crate::wording::figure_text::{format_estimate, format_interval, format_value};
use crate::wording::terms;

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
    pub(super) open_sources: Vec<Source>,
    /// Whether the requirement forbids an anomaly that no run showed, but that no guarantee rules out.
    pub(super) is_unproven: bool,
    /// The claim of the design on which the result rests.
    pub(super) trusted_claim: Option<Property>,
    /// The required failure in which a figure exceeds a limit that applies only without that failure.
    pub(super) exceeded_in: Option<Situation>,
}

impl Evaluation {
    pub(super) fn new(status: Status, evidence: impl Into<String>) -> Evaluation {
        Evaluation {
            status,
            evidence: evidence.into(),
            assumption: None,
            open_sources: Vec::new(),
            is_unproven: false,
            trusted_claim: None,
            exceeded_in: None,
        }
    }

    pub(super) fn met_unless(is_missed: bool, evidence: impl Into<String>) -> Evaluation {
        Evaluation::new(if is_missed { Status::Missed } else { Status::Met }, evidence)
    }

    fn with_condition(self, condition: &str) -> Evaluation {
        let evidence = format!("{} {condition}", self.evidence);
        Evaluation { evidence, assumption: Some(Assumption::Condition(condition.to_owned())), ..self }
    }

    /// Reports whether the absence of an anomaly is guaranteed, or was only observed in the runs from `source`.
    fn with_basis(self, card: &Scorecard, property: Property, source: Source) -> Evaluation {
        if self.status != Status::Met {
            return self;
        }

        if !card.guarantees(property) {
            return Evaluation::only_observed(terms::NONE_SEEN, source);
        }
        Evaluation {
            open_sources: Vec::from_iter(card.is_real.then_some(source)),
            trusted_claim: Some(property),
            ..Evaluation::new(Status::Met, terms::absence(card, property, "guaranteed"))
        }
    }

    /// Returns the result for a requirement that the runs from `source` met, and that no guarantee covers.
    fn only_observed(evidence: &str, source: Source) -> Evaluation {
        Evaluation { is_unproven: true, open_sources: vec![source], ..Evaluation::new(Status::Met, evidence) }
    }

    /// States what the result for a limit rests on, if the runs from `source` alone do not justify it.
    pub(super) fn with_grounds(
        self,
        card: &Scorecard,
        Limit { figure, value, .. }: Limit,
        source: Source,
    ) -> Evaluation {
        let is_one_of = |figures: &[Figure]| figures.iter().any(|other| other.key == figure.key);
        if self.status != Status::Met {
            return self;
        }

        if is_one_of(&[STALE_READS, STALE_AGE, MISSED_OWN_WRITES, FRESH_AFTER]) {
            let evaluation = if value <= 0.0 { self.with_basis(card, Property::FreshReads, source) } else { self };
            return if card.needs_clocks_for_reads() {
                evaluation.with_condition(terms::IF_CLOCKS_AGREE)
            } else {
                evaluation
            };
        }
        if !is_one_of(&[LOST_WRITES, RPO]) || value > 0.0 {
            return self;
        }

        // If every side of a partition acknowledges writes, a write can be in only one region when that region fails.
        let writes_alone = card.partition.is_some_and(|partition| partition.writes == Side::All);
        if figure.key == RPO.key && writes_alone && !card.is_linearizable() {
            return Evaluation::only_observed(terms::NONE_SEEN, source);
        }
        self.with_basis(card, Property::Durability, source)
    }
}

pub(super) fn evaluate_aliases(card: &Scorecard) -> Option<Evaluation> {
    if card.missing_features.contains(&Offer::Claim) {
        return Some(Evaluation::new(Status::Missed, terms::duplicate_aliases(card).text));
    }
    if !card.has_duplicate_alias && card.value(&DUPLICATE_ALIASES).is_none() {
        return None;
    }

    let evaluation = Evaluation::met_unless(card.has_duplicate_alias, "given twice");
    Some(evaluation.with_basis(card, Property::UniqueAliases, Source::Faults))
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
        let is_open = !is_clear || estimate.is_provisional && status == Status::Met;
        // The sampling of a worst case ends with the first miss, so further samples could be worse.
        let is_lower_limit = estimate.is_provisional && status == Status::Missed;
        return Evaluation {
            open_sources: Vec::from_iter(is_open.then_some(figure.source)),
            ..Evaluation::new(status, if is_lower_limit { format!("≥ {value}") } else { value })
        };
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
    Evaluation { open_sources: vec![figure.source], ..Evaluation::new(Status::TooClose, evidence) }
}

/// Returns `None` if the figure was not measured.
pub(super) fn evaluate_limit(card: &Scorecard, limit @ Limit { figure, region, value }: Limit) -> Option<Evaluation> {
    if figure.key == LOST_WRITES.key {
        return evaluate_lost_writes(card, limit);
    }

    let estimate = card.estimate(figure, region)?;
    if figure.key == DUPLICATE_ALIASES.key && value <= 0.0 {
        return evaluate_aliases(card);
    }

    let mut evaluation = compare_with_limit(figure, estimate, value);
    let is_met = evaluation.status == Status::Met;
    let is_stale_in_other_runs = estimate.value <= 0.0 && card.staleness != Some(Staleness::Never);
    if figure.key == STALE_READS.key && is_met && is_stale_in_other_runs {
        return Some(Evaluation::met_unless(value <= 0.0, terms::stale_reads(card).text));
    }
    if *figure == MISSED_OWN_WRITES && is_met && value <= 0.0 && card.misses_own_writes {
        return Some(Evaluation::new(Status::Missed, "seen with jitter"));
    }
    if figure.scope == Scope::Clients {
        evaluation = with_latency_assumptions(evaluation, card, figure, estimate.value - value);
        return Some(with_click(evaluation, card, limit));
    }
    if figure.unit == Unit::Anomalies && value <= 0.0 && is_met && (card.is_real || !card.is_linearizable()) {
        evaluation.open_sources.push(Source::Faults);
    }
    if [DOWNTIME.key, RTO.key].contains(&figure.key) {
        if region.is_none() && (estimate.value <= 0.0 || estimate.value.is_infinite()) {
            let to_cell = if figure.key == RTO.key { terms::region_failure } else { terms::host_failure };
            evaluation.evidence = to_cell(card).text;
        }
        evaluation.assumption = (is_met && card.defaults.failover_delay).then_some(Assumption::FailoverDelay);
    }
    Some(evaluation.with_grounds(card, limit, figure.source))
}

/// Adds the latency of a redirect to a limit on plain reads, if only the count of the click exceeds the limit.
fn with_click(mut evaluation: Evaluation, card: &Scorecard, Limit { figure, region, value }: Limit) -> Evaluation {
    let redirect = match *figure {
        READ_P50 => card.estimate(&REDIRECT_P50, region),
        READ_P99 => card.estimate(&REDIRECT_P99, region),
        _ => None,
    };
    if let Some(redirect) = redirect.filter(|redirect| evaluation.status == Status::Met && redirect.value > value) {
        evaluation.evidence = format!("{} ({} with a click)", evaluation.evidence, format_estimate(figure, redirect));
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
        evaluation.open_sources.push(figure.source);
    }
    evaluation
}

fn evaluate_lost_writes(card: &Scorecard, limit: Limit) -> Option<Evaluation> {
    if limit.value <= 0.0 && card.durability.has_loss {
        return Some(Evaluation::new(Status::Missed, terms::lost_writes(card).text));
    }

    let evaluation = compare_with_limit(&LOST_WRITES, card.estimate(&LOST_WRITES, None)?, limit.value);
    let evaluation = evaluation.with_grounds(card, limit, Source::Faults);
    Some(match terms::durability_conditions(card) {
        Some(condition) if evaluation.status == Status::Met && card.durability.lost.hits == 0 => {
            evaluation.with_condition(&condition)
        }
        _ => evaluation,
    })
}

pub(super) fn evaluate_consistency(card: &Scorecard, required: Level) -> Option<Evaluation> {
    let observed = |evidence| Evaluation::only_observed(evidence, Source::Faults);
    let text = terms::guarantee(card).text;
    let (name, needs_clocks) = match &card.guarantee {
        Guarantee::Unchecked => return None,
        Guarantee::Refuted { converges: true } if required == Level::Eventual => {
            return Some(observed("eventual, less than it claims"));
        }
        Guarantee::TradedAway { converges: true, .. } if required == Level::Eventual => {
            return Some(observed("eventual in these runs"));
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
    if needs_clocks && card.durability.needs_clocks() && required != Level::Eventual {
        return Some(Evaluation::met_unless(true, format!("only {}", terms::IF_CLOCKS_AGREE)));
    }
    let assumption = needs_clocks.then(|| Assumption::Condition(terms::IF_CLOCKS_AGREE.to_owned()));
    let open_sources = Vec::from_iter((card.is_real || !card.is_linearizable()).then_some(Source::Faults));
    Some(Evaluation { assumption, open_sources, ..Evaluation::new(Status::Met, text) })
}
