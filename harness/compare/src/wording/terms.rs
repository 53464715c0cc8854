//! Puts the availability and the latency of a scorecard into the few words of a cell.

use netsplit_runtime::system::Offer;

use crate::inputs::Situation;
use crate::report::formatting::format_list;
use crate::statistics::Estimate;
use crate::table::Scorecard;
use crate::table::figures::{AVAILABLE_SHARE, DOWNTIME, Figure, LOST_WRITES, READS_SERVED, REDIRECT_P50, RTO};
use crate::table::scorecard::{APPLICATION, Guarantee, SHORTENER};
use crate::table::service::{Partition, Side, Stop, Stopped};
use crate::table::situations::SituationRow;
use crate::wording::cell::TableCell;
use crate::wording::figure_text::{format_estimate, format_value};
use crate::wording::operations;

pub(super) fn weakness(text: impl Into<String>) -> TableCell {
    TableCell::new(text, true)
}

pub(super) fn anomaly(text: impl Into<String>) -> TableCell {
    TableCell::about_data(text, true)
}

/// Formats milliseconds as seconds, rounded up to a tenth.
pub(super) fn format_tenths(ms: f64) -> String {
    format!("{:.1} s", (ms / 100.0).ceil() / 10.0)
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
    pause(card.estimate(&DOWNTIME, None), card.during(&Situation::NodeLoss), &card.host_stop)
}

pub(crate) fn region_failure(card: &Scorecard) -> TableCell {
    pause(card.estimate(&RTO, None), card.during(&Situation::RegionLoss), &card.region_stop)
}

/// Formats a pause in seconds. The worst of several failovers is rounded up, and a single failover is only a lower limit.
pub(crate) fn format_pause(Estimate { value, high, .. }: Estimate) -> String {
    if high.is_finite() {
        format_tenths(value)
    } else {
        format!("≥ {:.1} s", (value / 100.0).floor().max(1.0) / 10.0)
    }
}

/// Describes a pause that has ended, with the number of its samples.
pub(crate) fn describe_pause(time: Estimate, row: Option<&SituationRow>) -> String {
    let samples = row.map(|row| row.pause_samples).filter(|count| *count > 1);
    format!("{} pause{}", format_pause(time), samples.map_or_default(|count| format!(", worst of {count}")))
}

/// Describes the served requests. Under the user's own faults, they depend on the seed.
pub(crate) fn describe_served(share: f64, row: &SituationRow) -> String {
    let basis = match (&row.situation, row.seeds) {
        (Situation::Nemesis(_) | Situation::Schedule(_), 1) => " (one seed)".to_owned(),
        (Situation::Nemesis(_) | Situation::Schedule(_), count) => format!(" (mean of {count} seeds)"),
        _ => String::new(),
    };
    let target = row.worst_supporting_host.as_ref().map_or_default(|host| format!(" if it hits {host}"));
    format!("{} served{target}{basis}", format_value(&READS_SERVED, share))
}

fn pause(
    estimate: Option<Estimate>,
    row: Option<&SituationRow>,
    Stop { requests, places, is_partial_elsewhere }: &Stop,
) -> TableCell {
    let length = match estimate {
        None => return TableCell::not_measured(),
        Some(time) if time.value <= 0.0 => return TableCell::plain("no pause"),
        Some(time) if time.value.is_finite() => return weakness(describe_pause(time, row)),
        Some(time) if time.at_least.is_finite() => format!(" for over {:.0} s", (time.at_least / 1000.0).floor()),
        Some(_) => String::new(),
    };
    let state = match requests {
        Stopped::Some => return weakness("partly down"),
        Stopped::Writes => "no writes",
        Stopped::WritesAndSomeReads => "no writes and only some reads",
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
        _ if card.has_skipped_runs => "not needed",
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

pub(super) fn gap_with(reason: &str) -> TableCell {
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
        (Situation::TwoNodeLoss, _) => pause(row.estimate(&DOWNTIME, None), Some(row), &card.pair_stop),
        (Situation::PowerLoss, _) if row.lost_writes > 0 => anomaly("loses writes"),
        (Situation::PowerLoss, _) if row.value(&LOST_WRITES).is_some() => TableCell::plain("keeps writes"),
        (Situation::Operation(_), _) => operations::outcome(card, row),
        (_, Some(share)) => TableCell::new(describe_served(share, row), share < AVAILABLE_SHARE),
        (_, None) => TableCell::not_measured(),
    }
}
