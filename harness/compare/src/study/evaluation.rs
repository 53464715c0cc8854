//! Evaluates a guarantee or a limit on one figure against the scorecard of one design.

use netsplit_runtime::system::{Level, Offer};

use super::finding::{Assumption, RequirementResult, Status};
use super::needs::FRESHNESS_FIGURES;
use super::requirement::{LEVELS, Limit};
use crate::inputs::Situation;
use crate::statistics::Estimate;
use crate::table::Scorecard;
use crate::table::figures::{
    DOWNTIME, DUPLICATE_ALIASES, Figure, LOST_WRITES, MAX_SYNCS, MISSED_NEW_LINKS, MISSED_OWN_WRITES, READ_P50,
    READ_P99, REDIRECT_P50, REDIRECT_P99, RPO, RTO, STALE_READS, Scope, Source, TAKEDOWN, Unit, WRITE_P50,
};
use crate::table::scorecard::{Guarantee, Property};
use crate::table::service::Side;
use crate::table::sightings::Cause;
use crate::wording::figure_text::{format_estimate, format_interval, format_value};
use crate::wording::{anomalies, terms};

/// The time of a disk sync, unless the study sets it.
const DEFAULT_SYNC_MS: f64 = 6.0;

impl RequirementResult {
    pub(super) fn with_condition(self, condition: &str) -> RequirementResult {
        let evidence = format!("{} {condition}", self.evidence);
        RequirementResult { evidence, assumption: Some(Assumption::Condition(condition.to_owned())), ..self }
    }

    /// Reports whether the absence of an anomaly is guaranteed, or was only observed in the search and in the runs from
    /// `source`.
    fn with_basis(
        self,
        card: &Scorecard,
        property: Property,
        situation: Option<&Situation>,
        source: Source,
    ) -> RequirementResult {
        if self.status != Status::Met {
            return self;
        }

        let mut evidence = anomalies::absence(card, property, situation, "guaranteed");
        evidence.extend(anomalies::condition_of_absence(card).filter(|_| situation.is_none()));
        if !card.guarantees(property) {
            return RequirementResult::only_observed(&evidence, source);
        }
        RequirementResult {
            open_sources: Vec::from_iter(card.is_real.then_some(source)),
            ..RequirementResult::new(Status::Met, evidence)
        }
    }

    /// Returns the result for a requirement that the runs from `source` met, and that no guarantee covers.
    fn only_observed(evidence: &str, source: Source) -> RequirementResult {
        RequirementResult {
            is_unproven: true,
            open_sources: vec![source],
            ..RequirementResult::new(Status::Met, evidence)
        }
    }

    /// States what the result for a limit rests on, if the runs from `source` alone do not justify it.
    pub(super) fn with_grounds(
        self,
        card: &Scorecard,
        Limit { figure, value, .. }: Limit,
        situation: Option<&Situation>,
        source: Source,
    ) -> RequirementResult {
        if self.status != Status::Met {
            return self;
        }

        if FRESHNESS_FIGURES.contains(figure) {
            let finding =
                if value <= 0.0 { self.with_basis(card, Property::FreshReads, situation, source) } else { self };
            return if card.needs_clocks_for_reads() {
                finding.with_condition(anomalies::IF_CLOCKS_AGREE)
            } else {
                finding
            };
        }
        if ![LOST_WRITES, RPO].contains(figure) || value > 0.0 {
            return self;
        }

        // If every side of a partition acknowledges writes, a write can be in only one region when that region fails.
        let writes_alone = card.partition.is_some_and(|partition| partition.writes == Side::All);
        if *figure == RPO && writes_alone && !card.is_linearizable() {
            return RequirementResult::only_observed(anomalies::NONE_SEEN, source);
        }
        // The RPO without a situation is that of a lost region.
        let situation = situation.or((*figure == RPO).then_some(&Situation::RegionLoss));
        self.with_basis(card, Property::Durability, situation, source)
    }
}

pub(super) fn evaluate_aliases(card: &Scorecard) -> Option<RequirementResult> {
    if card.missing_features.contains(&Offer::Claim) {
        return Some(RequirementResult::missed(anomalies::duplicate_aliases(card).text));
    }
    card.value(&DUPLICATE_ALIASES)?;

    let finding = RequirementResult::met_unless(!card.duplicate_aliases.causes.is_empty(), "given twice");
    Some(finding.with_basis(card, Property::UniqueAliases, None, Source::Faults))
}

fn status_of(figure: &Figure, estimate: Estimate, limit: f64) -> Status {
    let (is_met, is_missed) = match figure.unit {
        _ if estimate.is_flawless => (true, false),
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

pub(super) fn compare_with_limit(figure: &Figure, estimate: Estimate, limit: f64) -> RequirementResult {
    let value = format_estimate(figure, estimate);
    let status = status_of(figure, estimate, limit);
    if status != Status::TooClose {
        // The first seed settles only a clear result. The last look at the interval then has nearly all the risk of error.
        let is_clear = status_of(figure, estimate.with_double_margins(), limit) == status;
        let is_open = !is_clear || estimate.is_provisional && status == Status::Met;
        // The sampling of a worst case ends with the first miss, so further samples could be worse.
        let is_lower_limit = estimate.is_provisional && status == Status::Missed;
        // The samples can be enough to meet a limit, and yet too few for the value itself.
        let is_wide = estimate.high > 2.0 * estimate.value && !estimate.is_flawless;
        let is_vague = status == Status::Met && figure.unit == Unit::Time && is_wide;
        let evidence = match (is_lower_limit, is_vague) {
            (true, _) => format!("≥ {value}"),
            (_, true) => format!("≤ {}", format_value(figure, estimate.high)),
            _ => value,
        };
        return RequirementResult {
            open_sources: Vec::from_iter(is_open.then_some(figure.source)),
            ..RequirementResult::new(status, evidence)
        };
    }
    // No number of runs can settle a time that outlasts the measurement.
    if estimate.value.is_infinite() && figure.scope != Scope::Clients {
        return RequirementResult::new(Status::TooClose, value);
    }
    let evidence = if estimate.high.is_infinite() {
        format!("≥ {}", format_value(figure, estimate.at_least))
    } else {
        format_interval(figure, estimate)
    };
    RequirementResult { open_sources: vec![figure.source], ..RequirementResult::new(Status::TooClose, evidence) }
}

/// Returns `None` if the figure was not measured.
pub(super) fn evaluate_limit(
    card: &Scorecard,
    limit @ Limit { figure, region, value }: Limit,
) -> Option<RequirementResult> {
    if *figure == LOST_WRITES {
        return evaluate_lost_writes(card, limit);
    }

    if *figure == TAKEDOWN && card.missing_features.contains(&Offer::Delete) {
        return Some(RequirementResult::missed(anomalies::takedown(card).text));
    }

    let estimate = card.estimate(figure, region)?;
    if *figure == DUPLICATE_ALIASES && value <= 0.0 {
        return evaluate_aliases(card);
    }

    let mut finding = compare_with_limit(figure, estimate, value);
    let is_met = finding.status == Status::Met;
    let is_stale_in_other_runs = estimate.value <= 0.0 && !card.stale_reads.causes.is_empty();
    if *figure == STALE_READS && is_met && is_stale_in_other_runs {
        return Some(RequirementResult::met_unless(value <= 0.0, anomalies::stale_reads(card).text));
    }
    if *figure == MISSED_OWN_WRITES && is_met && value <= 0.0 && card.misses_own_writes {
        return Some(RequirementResult::missed("with jitter or faults"));
    }
    let occurs_in_partition = card.during(&Situation::Partition).and_then(|row| row.value(figure)) > Some(0.0);
    if [MISSED_NEW_LINKS, TAKEDOWN].contains(figure) && is_met && value <= 0.0 && occurs_in_partition {
        return Some(RequirementResult::missed("by partition"));
    }
    if figure.scope == Scope::Clients {
        finding = with_latency_assumptions(finding, card, figure, estimate.value - value);
        return Some(with_click(finding, card, limit));
    }
    if figure.unit == Unit::Anomalies && value <= 0.0 && is_met && (card.is_real || !card.is_linearizable()) {
        finding.open_sources.push(Source::Faults);
    }
    if [DOWNTIME, RTO].contains(figure) {
        if region.is_none() && (estimate.value <= 0.0 || estimate.value.is_infinite()) {
            let to_cell = if *figure == RTO { terms::region_failure } else { terms::host_failure };
            finding.evidence = to_cell(card).text;
        }
        finding.assumption = (is_met && card.defaults.failover_delay).then_some(Assumption::FailoverDelay);
    }
    Some(finding.with_grounds(card, limit, None, figure.source))
}

/// Adds the latency of a redirect to a limit on plain reads, if only the count of the click exceeds the limit.
fn with_click(
    mut finding: RequirementResult,
    card: &Scorecard,
    Limit { figure, region, value }: Limit,
) -> RequirementResult {
    let redirect = match *figure {
        READ_P50 => card.estimate(&REDIRECT_P50, region),
        READ_P99 => card.estimate(&REDIRECT_P99, region),
        _ => None,
    };
    if let Some(redirect) = redirect.filter(|redirect| finding.status == Status::Met && redirect.value > value) {
        finding.evidence = format!("{} ({} with a click)", finding.evidence, format_estimate(figure, redirect));
    }
    finding
}

/// `excess_ms` is the distance of the latency above its limit.
fn with_latency_assumptions(
    mut finding: RequirementResult,
    card: &Scorecard,
    figure: &Figure,
    excess_ms: f64,
) -> RequirementResult {
    // A read that is faster than a write waits for no sync.
    let medians = card.value(&READ_P50).zip(card.value(&WRITE_P50));
    let are_reads_faster = medians.is_some_and(|(read_ms, write_ms)| read_ms < write_ms - DEFAULT_SYNC_MS / 2.0);
    let may_sync = !are_reads_faster || ![READ_P50, READ_P99].contains(figure);
    let is_within = |error_ms| finding.status != Status::Met && excess_ms > 0.0 && excess_ms <= error_ms;
    if card.defaults.disk_sync && may_sync && is_within(MAX_SYNCS * DEFAULT_SYNC_MS) {
        finding.evidence = format!("{} with {DEFAULT_SYNC_MS} ms syncs", finding.evidence);
        finding.assumption = Some(Assumption::DiskSync);
    } else if is_within(card.rounding_ms) {
        finding.evidence += " after rounding";
        finding.assumption = Some(Assumption::Rounding);
    } else if card.defaults.leader {
        finding.evidence += " with a random leader";
        finding.assumption = Some(Assumption::Leader);
    }
    // A few runs can agree only because none of them had its leader in a distant region.
    if card.defaults.leader && finding.status == Status::Met {
        finding.open_sources.push(figure.source);
    }
    finding
}

fn evaluate_lost_writes(card: &Scorecard, limit: Limit) -> Option<RequirementResult> {
    // The lasting loss of hosts counts only if the study requires a design to survive it.
    let is_lost = card.lost_writes.causes.iter().any(|cause| ![Cause::HostLoss, Cause::RegionLoss].contains(cause));
    if limit.value <= 0.0 && is_lost {
        return Some(RequirementResult::missed(anomalies::lost_writes(card).text));
    }

    let estimate = card.estimate(&LOST_WRITES, None)?;
    if limit.value > 0.0 {
        return Some(compare_with_limit(&LOST_WRITES, estimate, limit.value));
    }
    let finding = RequirementResult::new(Status::Met, "").with_grounds(card, limit, None, Source::Faults);
    let assumption =
        anomalies::describe_lasting_loss(card).map(|failure| Assumption::Condition(format!("unless {failure}")));
    Some(RequirementResult { assumption, ..finding })
}

pub(super) fn evaluate_consistency(card: &Scorecard, required: Level) -> Option<RequirementResult> {
    let observed = |evidence| RequirementResult::only_observed(evidence, Source::Faults);
    let text = anomalies::guarantee(card).text;
    let (name, needs_clocks) = match &card.guarantee {
        Guarantee::Unchecked | Guarantee::Untested { .. } => return None,
        Guarantee::Refuted { converges: true } if required == Level::Eventual => {
            return Some(observed("eventual, less than it claims"));
        }
        Guarantee::TradedAway { converges: true, .. } if required == Level::Eventual => {
            return Some(observed("eventual in these runs"));
        }
        Guarantee::Holds { name, excluded_faults, needs_clocks } if excluded_faults.is_empty() => (name, *needs_clocks),
        _ => return Some(RequirementResult::missed(text)),
    };
    let (_, level) = LEVELS.iter().find(|(level_name, _)| level_name == name)?;
    // Neither of causal and timeline consistency implies the other.
    let is_implied =
        *level == required || required == Level::Eventual || *level <= Level::Sequential && *level < required;
    if !is_implied {
        return Some(RequirementResult::missed(name));
    }
    // No real clocks are close enough to order two updates that follow each other.
    let fails_with_skew = card.lost_writes.has(&Cause::ClockSkew) || card.stale_reads.has(&Cause::ClockSkew);
    if needs_clocks && fails_with_skew && required != Level::Eventual {
        return Some(RequirementResult::missed(format!("only {}", anomalies::IF_CLOCKS_AGREE)));
    }
    let assumption = needs_clocks.then(|| Assumption::Condition(anomalies::IF_CLOCKS_AGREE.to_owned()));
    let open_sources = Vec::from_iter((card.is_real || !card.is_linearizable()).then_some(Source::Faults));
    Some(RequirementResult { assumption, open_sources, ..RequirementResult::new(Status::Met, text) })
}
