//! Puts each fact of a scorecard into the few words of a cell.

use crate::wording::operations;
use netsplit_runtime::system::Offer;

use crate::inputs::Situation;
use crate::report::formatting::{format_count, format_list};
use crate::statistics::Estimate;
use crate::table::Scorecard;
use crate::table::figures::{
    AVAILABLE_SHARE, DOWNTIME, DUPLICATE_ALIASES, Figure, LOST_WRITES, READS_SERVED, REDIRECT_P50, RPO, RTO, STALE_AGE,
};
use crate::table::scorecard::{APPLICATION, Guarantee, Property, SHORTENER};
use crate::table::service::{Partition, Side, Stop, Stopped};
use crate::table::sightings::{Cause, Sightings};
use crate::table::situations::SituationRow;
use crate::wording::cell::TableCell;
use crate::wording::figure_text::{format_estimate, format_value};

/// The text for an anomaly that no run showed, but that neither a guarantee nor the search rules out.
pub(crate) const NONE_SEEN: &str = "none seen";

pub(crate) const IF_CLOCKS_AGREE: &str = "if clocks agree";

fn weakness(text: impl Into<String>) -> TableCell {
    TableCell::new(text, true)
}

fn anomaly(text: impl Into<String>) -> TableCell {
    TableCell::about_data(text, true)
}

pub(crate) fn guarantee(card: &Scorecard) -> TableCell {
    match &card.guarantee {
        Guarantee::Unchecked => weakness("not checked"),
        Guarantee::Refuted { .. } => anomaly("** REFUTED **"),
        Guarantee::KnownBug => anomaly("known bug"),
        Guarantee::TradedAway { name, excluded_fault: Some(family), .. } => {
            weakness(format!("{name}, not under {family}"))
        }
        Guarantee::TradedAway { name, .. } => weakness(name),
        Guarantee::Disclaimed(name) => weakness(format!("less than {name}")),
        Guarantee::Holds { name, excluded_faults, .. } if !excluded_faults.is_empty() => {
            weakness(format!("{name}, not under {}", excluded_faults.join(" or ")))
        }
        Guarantee::Holds { name, needs_clocks: true, .. } => weakness(format!("{name} {IF_CLOCKS_AGREE}")),
        Guarantee::Holds { name, .. } if card.is_example => TableCell::plain(name),
        Guarantee::Holds { name, .. } => TableCell::plain(format!("{name} (no violation seen)")),
    }
}

/// Returns the regions that take acknowledged writes with them, as in `virginia`, or `None` if no region does.
pub(crate) fn regions_with_data_loss(card: &Scorecard) -> Option<String> {
    let rpo = card.value(&RPO).filter(|rpo| *rpo > 0.0)?;
    let has_loss = |index: &usize| card.estimate(&RPO, Some(*index)).is_some_and(|rpo| rpo.value > 0.0);
    let regions: Vec<usize> = (0..card.regions.len()).filter(has_loss).collect();
    Some(match regions[..] {
        // The latest writes vanish with the leader, wherever it is.
        [region] if rpo.is_infinite() || !card.defaults.leader => card.regions[region].clone(),
        _ => "a region".to_owned(),
    })
}

/// Returns the failure that takes acknowledged writes with it for good, as in `a host fails`.
pub(crate) fn describe_lasting_loss(card: &Scorecard) -> Option<String> {
    let place = if card.lost_writes.has(Cause::HostLoss) { "a host".to_owned() } else { regions_with_data_loss(card)? };
    Some(format!("{place} fails"))
}

/// Lists the circumstances of an anomaly, as in `by partition, power loss`, or returns `None` if it has no example.
fn describe_causes(Sightings { causes, .. }: &Sightings) -> Option<String> {
    let name = |cause: &Cause| match cause {
        Cause::NoFault => "even without faults",
        Cause::Partition => "partition",
        Cause::Crash => "crash",
        Cause::PowerLoss => "power loss",
        Cause::Pause => "pause",
        Cause::OtherFaults => "other faults",
        Cause::HostLoss => "host loss",
        Cause::RegionLoss => "region loss",
        Cause::Race => "races",
        Cause::ClockSkew => "clock skew",
    };
    Some(match causes.first()? {
        cause @ Cause::NoFault => name(cause).to_owned(),
        _ => format!("by {}", causes.iter().map(name).collect::<Vec<_>>().join(", ")),
    })
}

/// Says why an anomaly counts as absent, in one situation or in all. Only an example system has been tested enough for a
/// guarantee.
pub(crate) fn absence(
    card: &Scorecard,
    property: Property,
    situation: Option<&Situation>,
    if_guaranteed: &str,
) -> String {
    let Sightings { placements, left_out, .. } = card.sightings(property);
    let is_counted = |cause: &&Cause| situation.is_none_or(|situation| **cause == Cause::of_situation(situation));

    match placements.iter().filter(is_counted).count() {
        _ if card.is_example && card.guarantees(property) => if_guaranteed.to_owned(),
        0 => NONE_SEEN.to_owned(),
        count if *left_out == 0 => format!("none in {}", format_count(count, "placement")),
        count if situation.is_some() => format!("none in {count} of the placements"),
        count => format!("none in {count} of {} placements", left_out.saturating_add(count as u128)),
    }
}

/// Returns whether no data can be read without certain hosts.
fn has_single_copy(card: &Scorecard) -> bool {
    let rpo = card.during(&Situation::NodeLoss).and_then(|row| row.estimate(&RPO, None));
    rpo.is_some_and(|rpo| rpo.at_least.is_infinite()) && !card.host_stop.places.is_empty()
}

pub(crate) fn lost_writes(card: &Scorecard) -> TableCell {
    if let Some(causes) = describe_causes(&card.lost_writes) {
        return anomaly(causes);
    }

    let none = absence(card, Property::Durability, None, "none");
    match describe_lasting_loss(card) {
        _ if card.value(&LOST_WRITES).is_none() => TableCell::not_measured(),
        Some(failure) => weakness(format!("{none} unless {failure}")),
        None if has_single_copy(card) => {
            weakness(format!("{none} unless {} is lost", card.host_stop.places.join(" or ")))
        }
        None if card.during(&Situation::REPLACEMENT).is_some_and(|row| row.lost_writes > 0) => {
            weakness(format!("{none} unless hosts are replaced"))
        }
        None => TableCell::plain(none),
    }
}

/// Formats the age of the oldest stale read, rounded up.
pub(crate) fn format_age(age: Estimate) -> String {
    if age.value.is_infinite() {
        format!("{} old", format_estimate(&STALE_AGE, age))
    } else {
        format!("up to {} old", format_tenths(age.value))
    }
}

/// Formats milliseconds as seconds, rounded up to a tenth.
pub(super) fn format_tenths(ms: f64) -> String {
    format!("{:.1} s", (ms / 100.0).ceil() / 10.0)
}

/// Returns the age of the oldest stale read in any situation, with that situation.
fn oldest_read(card: &Scorecard) -> Option<(&Situation, Estimate)> {
    // After a lost disk, a read is stale because the write is lost.
    let rows = card.situations.iter().filter(|row| !row.situation.is_operation());
    let ages = rows.filter_map(|row| Some((&row.situation, row.estimate(&STALE_AGE, None)?)));
    let by_age = |a: &Estimate, b: &Estimate| a.value.total_cmp(&b.value).then(a.at_least.total_cmp(&b.at_least));
    ages.rev().filter(|(_, age)| age.value > 0.0).max_by(|(_, a), (_, b)| by_age(a, b))
}

pub(crate) fn stale_reads(card: &Scorecard) -> TableCell {
    let Some(causes) = describe_causes(&card.stale_reads) else {
        return match card.has_checked_reads {
            true if card.needs_clocks_for_reads() => weakness(format!("none {IF_CLOCKS_AGREE}")),
            true => TableCell::plain(absence(card, Property::FreshReads, None, "none")),
            false => TableCell::not_measured(),
        };
    };

    let Some((situation, age)) = oldest_read(card) else { return anomaly(causes) };
    let is_unbounded = *situation == Situation::Partition && age.value.is_infinite();
    let worst = if is_unbounded { "unbounded in a partition".to_owned() } else { format_age(age) };

    // An age says more than the fact that reads are stale without faults.
    let usual = match card.during(&Situation::Healthy).and_then(|row| row.estimate(&STALE_AGE, None)) {
        _ if *situation == Situation::Healthy => return anomaly(worst),
        Some(age) if age.value.is_infinite() => format!("over {}", format_value(&STALE_AGE, age.at_least)),
        Some(age) if age.value > 0.0 => format_tenths(age.value),
        _ => return anomaly(format!("{causes}; {worst}")),
    };
    anomaly(if is_unbounded {
        format!("{usual}; {worst}")
    } else {
        format!("{usual}; {worst} {}", during(card, situation))
    })
}

pub(crate) fn duplicate_aliases(card: &Scorecard) -> TableCell {
    match describe_causes(&card.duplicate_aliases) {
        _ if card.missing_features.contains(&Offer::Claim) => weakness("no aliases"),
        _ if card.duplicate_aliases.has(Cause::NoFault) => anomaly("if claims race"),
        Some(causes) => anomaly(causes),
        None if card.value(&DUPLICATE_ALIASES).is_some() => {
            TableCell::plain(absence(card, Property::UniqueAliases, None, "never"))
        }
        None if card.service == SHORTENER && card.guarantee != Guarantee::Unchecked => gap_with("no alias granted"),
        None => TableCell::not_measured(),
    }
}

pub(crate) fn partition(card: &Scorecard) -> TableCell {
    let needed_side = match &card.needed_hosts[..] {
        [host] => format!("{host}'s side"),
        hosts => format!("side with {}", format_list(hosts)),
    };
    let describe = |side| match side {
        // With regions, a node gets requests only if it is the nearest for some clients.
        Side::All if !card.regions.is_empty() => "all clients",
        Side::All => "all nodes",
        Side::MajorityAndSome => "majority or more",
        Side::Majority => "majority",
        Side::Redis => "Redis's side",
        Side::NeededHosts => &needed_side,
        Side::Leader => "leader's side",
        Side::Some => "some requests",
        Side::None => "nobody",
    };
    match card.partition {
        None => TableCell::not_measured(),
        Some(Partition { reads, writes }) if reads == writes => TableCell::new(describe(reads), reads != Side::All),
        Some(Partition { reads, writes }) => {
            weakness(format!("reads: {}, writes: {}", describe(reads), describe(writes)))
        }
    }
}

pub(crate) fn host_failure(card: &Scorecard) -> TableCell {
    pause(card.estimate(&DOWNTIME, None), &card.host_stop)
}

pub(crate) fn region_failure(card: &Scorecard) -> TableCell {
    pause(card.estimate(&RTO, None), &card.region_stop)
}

/// Formats a pause in seconds. The worst of several failovers is rounded up, and a single failover is only a lower limit.
pub(crate) fn format_pause(Estimate { value, high, .. }: Estimate) -> String {
    if high.is_finite() {
        format_tenths(value)
    } else {
        format!("≥ {:.1} s", (value / 100.0).floor().max(1.0) / 10.0)
    }
}

fn pause(estimate: Option<Estimate>, Stop { requests, places, is_partial_elsewhere }: &Stop) -> TableCell {
    let length = match estimate {
        None => return TableCell::not_measured(),
        Some(time) if time.value <= 0.0 => return TableCell::plain("no pause"),
        Some(time) if time.value.is_finite() => return weakness(format!("{} pause", format_pause(time))),
        Some(time) if time.at_least.is_finite() => format!(" for over {:.0} s", (time.at_least / 1000.0).floor()),
        Some(_) => String::new(),
    };
    let state = match requests {
        Stopped::Some => return weakness("partly down"),
        Stopped::Writes => "no writes",
        Stopped::Reads => "no reads",
        Stopped::All => "down",
    };
    let elsewhere = if *is_partial_elsewhere { ", else partly" } else { "" };
    weakness(match places.len() {
        0 => format!("{state}{length}"),
        1 | 2 => format!("{state}{length} if {} fails{elsewhere}", places.join(" or ")),
        _ => format!("{state}{length} at worst"),
    })
}

pub(crate) fn latency(card: &Scorecard, figure: &Figure) -> TableCell {
    if *figure == REDIRECT_P50 && card.missing_features.contains(&Offer::Count) {
        return weakness("not offered");
    }
    let Some(estimate) = card.estimate(figure, None) else { return TableCell::not_measured() };
    TableCell::new(format_estimate(figure, estimate), estimate.value.is_infinite())
}

/// Returns the cell of a figure that was not measured, with the reason. A figure without a `situation` uses all runs.
pub(crate) fn gap(card: &Scorecard, situation: Option<&Situation>) -> TableCell {
    let reason = match situation {
        _ if card.guarantee == Guarantee::Unchecked => "no valid run",
        Some(Situation::Partition) if card.hosts == 1 => "one host",
        _ if card.has_inconclusive_run && card.service == SHORTENER => "inconclusive",
        Some(situation) if situation.is_loss_of_hosts() => "no failure measured",
        _ if card.service == APPLICATION => "needs [links]",
        Some(Situation::Partition) if card.regions.is_empty() && card.nodes < 3 => "no minority",
        Some(Situation::Partition) if !card.regions.is_empty() => "uses [discover]",
        Some(Situation::PowerLoss | Situation::Operation(_)) if card.service == SHORTENER => "not claimed",
        _ if card.service == SHORTENER => "too few requests",
        _ => "other workload",
    };
    gap_with(reason)
}

fn gap_with(reason: &str) -> TableCell {
    TableCell::plain(format!("{} ({reason})", TableCell::NOT_MEASURED))
}

/// Names a situation as the heading of a row.
pub(crate) fn heading(card: &Scorecard, situation: &Situation) -> String {
    match situation {
        Situation::Healthy => "Healthy",
        Situation::NodeLoss => "One host fails",
        Situation::TwoNodeLoss => "Two hosts fail",
        Situation::Partition if card.regions.is_empty() => "A minority is cut off",
        Situation::Partition => "One region is cut off",
        Situation::RegionLoss => "One region fails",
        Situation::PowerLoss => "The power fails",
        Situation::Operation(operation) => operations::heading(*operation),
        Situation::Nemesis(name) | Situation::Schedule(name) => name,
    }
    .to_owned()
}

/// Names a situation after a figure, as in `126 ms if one region fails`.
pub(crate) fn during(card: &Scorecard, situation: &Situation) -> String {
    match situation {
        Situation::Healthy => "without faults".to_owned(),
        Situation::Nemesis(name) | Situation::Schedule(name) => format!("under {name}"),
        _ => format!("if {}", heading(card, situation).to_lowercase()),
    }
}

/// Says whether the service continues in a situation.
pub(crate) fn outcome(card: &Scorecard, row: &SituationRow) -> TableCell {
    match (&row.situation, row.served()) {
        (Situation::NodeLoss, _) => host_failure(card),
        (Situation::RegionLoss, _) => region_failure(card),
        (Situation::TwoNodeLoss, _) => pause(row.estimate(&DOWNTIME, None), &card.pair_stop),
        (Situation::PowerLoss, _) if row.lost_writes > 0 => anomaly("loses writes"),
        (Situation::PowerLoss, _) if row.value(&LOST_WRITES).is_some() => TableCell::plain("keeps writes"),
        (Situation::Operation(_), _) => operations::outcome(card, row),
        (_, Some(share)) => {
            TableCell::new(format!("{} served", format_value(&READS_SERVED, share)), share < AVAILABLE_SHARE)
        }
        (_, None) => TableCell::not_measured(),
    }
}
