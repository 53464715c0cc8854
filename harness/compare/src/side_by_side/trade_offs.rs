//! States in one sentence what each design offers and what it gives up.

use netsplit_runtime::system::Offer;

use super::overview::is_aside;
use crate::measure::Scorecard;
use crate::measure::figures::{DOWNTIME, DUPLICATE_ALIASES, FAILED_RUNS, READ_P50, RPO, RTO, WRITE_P50};
use crate::measure::scorecard::{Guarantee, Staleness};
use crate::measure::service::{Partition, Side, Stop, Stopped};
use crate::report::formatting::format_list;
use crate::terms::{format_pause, regions_with_data_loss};

/// A design is the fastest if its medians are at most this share of every other design's.
const FASTEST_SHARE: f64 = 0.8;

/// Returns one sentence for each design. A design without a column comes last.
pub fn trade_offs(cards: &[Scorecard]) -> Vec<String> {
    let (aside, columns): (Vec<&Scorecard>, Vec<&Scorecard>) = cards.iter().partition(|card| is_aside(card, cards));
    let mut sentences: Vec<String> = columns.iter().map(|card| describe(&card.label, card, &columns)).collect();
    for card in aside {
        sentences.push(describe(&format!("{} (a replicated counter)", card.label), card, &[]));
    }
    sentences
}

fn describe(subject: &str, card: &Scorecard, rivals: &[&Scorecard]) -> String {
    if card.guarantee == Guarantee::Unchecked {
        return format!("{subject} had no valid run, so its trade-offs are unknown.");
    }
    let strengths = strengths(card, rivals);
    let costs = [consistency_costs(card), availability_costs(card)].concat();
    match (strengths.is_empty(), costs.is_empty()) {
        (true, true) => format!("{subject} showed no weakness."),
        (true, false) => format!("{subject} {}.", format_list(&costs)),
        (false, true) => format!("{subject} {}.", format_list(&strengths)),
        (false, false) => format!("{subject} {}, but {}.", format_list(&strengths), format_list(&costs)),
    }
}

fn strengths(card: &Scorecard, rivals: &[&Scorecard]) -> Vec<&'static str> {
    let never_pauses = card.value(&DOWNTIME) == Some(0.0) && card.value(&RTO).is_none_or(|ms| ms <= 0.0);
    let serves_all = card.partition.is_some_and(|partition| partition.worst() == Side::All);
    let is_consistent = card.is_linearizable() && !card.durability.needs_clocks;
    let candidates = [
        (is_consistent, "is consistent"),
        (is_fastest(card, rivals), "is fastest"),
        (never_pauses && serves_all, "always responds"),
        (never_pauses && !serves_all, "needs no failover"),
    ];
    candidates.into_iter().filter_map(|(applies, strength)| applies.then_some(strength)).collect()
}

fn is_fastest(card: &Scorecard, rivals: &[&Scorecard]) -> bool {
    let is_faster = |rival: &&Scorecard| {
        [READ_P50, WRITE_P50].iter().all(|figure| {
            let medians = card.value(figure).filter(|ms| ms.is_finite()).zip(rival.value(figure));
            rival.service == card.service && medians.is_some_and(|(own, other)| own <= FASTEST_SHARE * other)
        })
    };
    rivals.len() > 1 && rivals.iter().filter(|rival| rival.label != card.label).all(is_faster)
}

fn consistency_costs(card: &Scorecard) -> Vec<String> {
    let durability = card.durability;
    let mut costs: Vec<String> = Vec::new();
    match &card.guarantee {
        Guarantee::Refuted { .. } => costs.push("BREAKS ITS GUARANTEE".into()),
        Guarantee::TradedAway { excluded_fault: Some(family), .. } => {
            costs.push(format!("guarantees nothing under {family}"));
        }
        Guarantee::TradedAway { .. } => costs.push("gives up consistency by design".into()),
        Guarantee::KnownBug => costs.push("has a known bug".into()),
        Guarantee::Holds { excluded_faults, .. } if !excluded_faults.is_empty() => {
            costs.push(format!("guarantees nothing under {}", excluded_faults.join(" or ")));
        }
        _ if card.value(&FAILED_RUNS).is_some_and(|share| share > 0.0) => costs.push("failed some runs".into()),
        Guarantee::Holds { needs_clocks: true, .. } if !durability.needs_clocks => {
            costs.push("relies on clocks".into());
        }
        Guarantee::Disclaimed(name) => costs.push(format!("does not guarantee {name}")),
        Guarantee::Holds { .. } | Guarantee::Unchecked => {}
    }
    if durability.has_loss {
        costs.push("loses writes".into());
    } else {
        let is_unreadable = card.value(&RPO).is_some_and(f64::is_infinite);
        let verb = if is_unreadable { "can lose" } else { "loses" };
        let region = regions_with_data_loss(card).map(|region| format!("with {region}"));
        let causes: Vec<String> =
            region.into_iter().chain(durability.needs_clocks.then(|| "to clock skew".into())).collect();
        costs.extend((!causes.is_empty()).then(|| format!("{verb} writes {}", causes.join(" or "))));
    }
    costs.extend(durability.has_diverged.then(|| "leaves its nodes in disagreement".into()));
    let is_weak = matches!(&card.guarantee, Guarantee::Holds { name, .. } if is_weak_model(name));
    match card.staleness {
        Some(Staleness::WithoutFaults) => costs.push("returns stale reads".into()),
        Some(Staleness::UnderFaults) => costs.push("returns stale reads under faults".into()),
        _ if is_weak => costs.push("allows stale reads".into()),
        _ => {}
    }
    costs.extend(card.value(&DUPLICATE_ALIASES).filter(|share| *share > 0.0).map(|_| "gives aliases twice".into()));
    let name = |feature: &Offer| if *feature == Offer::Claim { "aliases" } else { "click counts" };
    let features: Vec<&str> = card.missing_features.iter().map(name).collect();
    costs.extend((!features.is_empty()).then(|| format!("has no {}", features.join(" or "))));
    costs
}

fn is_weak_model(name: &str) -> bool {
    ["sequential", "timeline", "causal", "eventual", "FIFO"].contains(&name)
}

fn availability_costs(card: &Scorecard) -> Vec<String> {
    let downtime = card.value(&DOWNTIME).unwrap_or(0.0);
    let rto = card.value(&RTO).unwrap_or(0.0);
    let mut costs: Vec<String> = Vec::new();
    costs.extend(card.partition.and_then(describe_partition));
    if downtime.is_infinite() {
        costs.push(describe_stop(&card.host_stop, "host"));
    }
    if rto.is_infinite() && (downtime.is_finite() || card.region_stop.requests > card.host_stop.requests) {
        costs.push(describe_stop(&card.region_stop, "region"));
    }
    let pauses = [DOWNTIME, RTO].map(|figure| card.estimate(&figure, None));
    let pause = pauses.into_iter().flatten().max_by(|a, b| a.value.total_cmp(&b.value));
    let pause = pause.filter(|pause| pause.value > 0.0 && pause.value.is_finite());
    costs.extend(pause.map(|pause| format!("pauses {} for a failover", format_pause(pause))));
    costs
}

fn describe_partition(partition: Partition) -> Option<String> {
    let purpose = match partition.reads.cmp(&partition.writes) {
        _ if partition.reads.min(partition.writes) != Side::All => "",
        std::cmp::Ordering::Less => " to write",
        _ => " to read",
    };
    match partition.worst() {
        Side::All => None,
        Side::MajorityAndSome => Some(format!("can fail{purpose} on the minority side of a partition")),
        Side::Majority => Some(format!("needs a majority{purpose}")),
        Side::Redis => Some(format!("must reach Redis{purpose}")),
        Side::Leader => Some(format!("must reach its leader{purpose}")),
        Side::Some | Side::None => Some(format!("can fail{purpose} on both sides of a partition")),
    }
}

fn describe_stop(Stop { requests, places, is_partial_elsewhere }: &Stop, kind: &str) -> String {
    let verb = match requests {
        Stopped::Some => return format!("fails some requests while a {kind} is down"),
        Stopped::Writes => "stops writing",
        Stopped::Reads => "stops reading",
        Stopped::All => "stops",
    };
    let elsewhere = if *is_partial_elsewhere { format!(" (and partly if another {kind} does)") } else { String::new() };
    match places.len() {
        0 => format!("{verb} if any {kind} fails"),
        1 | 2 => format!("{verb} if {} fails{elsewhere}", places.join(" or ")),
        _ => format!("{verb} if the wrong {kind} fails"),
    }
}
