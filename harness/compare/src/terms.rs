//! Puts each fact of a scorecard into a few words. The table and the grid of requirements use the same words.

use netsplit_runtime::system::Offer;

use crate::cell::TableCell;
use crate::measure::Scorecard;
use crate::measure::attack::Property;
use crate::measure::estimate::Estimate;
use crate::measure::figure_text::{format_estimate, format_value};
use crate::measure::figures::{
    AVAILABLE_SHARE, DOWNTIME, DUPLICATE_ALIASES, Figure, LOST_WRITES, READS_SERVED, RPO, RTO, STALE_AGE, STALE_READS,
};
use crate::measure::scorecard::{APPLICATION, Guarantee, SHORTENER, Staleness};
use crate::measure::service::{Partition, Side, Stop, Stopped};
use crate::measure::situation::Situation;
use crate::measure::situation_table::SituationRow;
use crate::report::formatting::format_list;

/// The text of a cell whose count is zero, although a checker reported the anomaly.
pub(crate) const SEEN: &str = "seen";

/// The text for an anomaly that no run showed, but that no guarantee rules out.
pub(crate) const NONE_SEEN: &str = "none seen";

pub(crate) const IF_CLOCKS_AGREE: &str = "if clocks agree";

fn weakness(text: impl Into<String>) -> TableCell {
    TableCell::new(text, true)
}

pub(crate) fn guarantee(card: &Scorecard) -> TableCell {
    match &card.guarantee {
        Guarantee::Unchecked => weakness("not checked"),
        Guarantee::Refuted { .. } => weakness("** REFUTED **"),
        Guarantee::KnownBug => weakness("known bug"),
        Guarantee::TradedAway { name, excluded_fault: Some(family), .. } => {
            weakness(format!("{name}, not under {family}"))
        }
        Guarantee::TradedAway { name, .. } => weakness(name),
        Guarantee::Disclaimed(name) => weakness(format!("less than {name}")),
        Guarantee::Holds { name, excluded_faults, .. } if !excluded_faults.is_empty() => {
            weakness(format!("{name}, not under {}", excluded_faults.join(" or ")))
        }
        Guarantee::Holds { name, needs_clocks: true, .. } => weakness(format!("{name} {IF_CLOCKS_AGREE}")),
        Guarantee::Holds { name, .. } => TableCell::plain(name),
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

/// Returns the conditions under which a design that lost no write keeps its writes, as in `if clocks agree`.
pub(crate) fn durability_conditions(card: &Scorecard) -> Option<String> {
    match (card.durability.needs_clocks, regions_with_data_loss(card)) {
        (false, None) => None,
        (true, None) => Some(IF_CLOCKS_AGREE.to_owned()),
        (false, Some(region)) => Some(format!("unless {region} fails")),
        (true, Some(region)) => Some(format!("unless {region} fails or clocks differ")),
    }
}

pub(crate) fn lost_writes(card: &Scorecard) -> TableCell {
    let durability = card.durability;
    if durability.lost.hits > 0 {
        TableCell::anomalies(durability.lost)
    } else if durability.has_loss {
        weakness(SEEN)
    } else if durability.lost.all == 0 {
        TableCell::not_measured()
    } else if durability.needs_clocks && regions_with_data_loss(card).is_none() {
        weakness("if clocks drift")
    } else {
        let none = if card.guarantees(Property::Durability) { "none" } else { NONE_SEEN };
        durability_conditions(card)
            .map_or(TableCell::plain(none), |conditions| weakness(format!("{none} {conditions}")))
    }
}

/// Formats the age of the oldest stale read, rounded up.
pub(crate) fn format_age(age: Estimate) -> String {
    if age.value.is_infinite() {
        format!("{} old", format_estimate(&STALE_AGE, age))
    } else {
        format!("up to {:.1} s old", (age.value / 100.0).ceil() / 10.0)
    }
}

pub(crate) fn stale_reads(card: &Scorecard) -> TableCell {
    let age = card.during(&Situation::Healthy).and_then(|row| row.estimate(&STALE_AGE, None));
    if let Some(age) = age.filter(|age| age.value > 0.0) {
        return weakness(format_age(age));
    }

    match (card.staleness, card.value(&STALE_READS).filter(|share| *share > 0.0)) {
        (_, Some(share)) => weakness(format_value(&STALE_READS, share)),
        (Some(Staleness::WithoutFaults), _) => weakness("rare"),
        (Some(Staleness::UnderFaults), _) => weakness("under faults"),
        (Some(Staleness::Never), _) if card.needs_clocks_for_reads() => weakness(format!("none {IF_CLOCKS_AGREE}")),
        (Some(Staleness::Never), _) if card.is_linearizable() => TableCell::plain("none"),
        (Some(Staleness::Never), _) => TableCell::plain(NONE_SEEN),
        (None, _) => TableCell::not_measured(),
    }
}

pub(crate) fn duplicate_aliases(card: &Scorecard) -> TableCell {
    match card.value(&DUPLICATE_ALIASES) {
        _ if card.missing_features.contains(&Offer::Claim) => weakness("no aliases"),
        _ if card.has_duplicate_alias && card.durability.has_loss => weakness("if claims race or are lost"),
        _ if card.has_duplicate_alias => weakness("if claims race"),
        Some(_) => TableCell::plain(if card.guarantees(Property::UniqueAliases) { "never" } else { NONE_SEEN }),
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
        format!("{:.1} s", (value / 100.0).ceil() / 10.0)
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
        Some(Situation::PowerLoss) if card.service == SHORTENER => "not claimed",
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
        (Situation::PowerLoss, _) if row.lost_writes > 0 => weakness("loses writes"),
        (Situation::PowerLoss, _) if row.value(&LOST_WRITES).is_some() => TableCell::plain("keeps writes"),
        (_, Some(share)) => {
            TableCell::new(format!("{} served", format_value(&READS_SERVED, share)), share < AVAILABLE_SHARE)
        }
        (_, None) => TableCell::not_measured(),
    }
}
