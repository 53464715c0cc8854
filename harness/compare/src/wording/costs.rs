//! Lists what a design gives up, for the winner of a study and for a design without a column.

use netsplit_runtime::system::Offer;

use crate::inputs::Situation;
use crate::metrics::anomaly::{CRASH, FAILED_RECOVERY, SERVER_ERROR};
use crate::report::formatting::format_list;
use crate::table::Scorecard;
use crate::table::figures::{DOWNTIME, FAILED_RUNS, RPO, RTO, STALE_AGE};
use crate::table::scorecard::Guarantee;
use crate::table::service::{Partition, Side, Stop, Stopped};
use crate::table::sightings::Cause;
use crate::wording::anomalies::{describe_lasting_loss, describe_untested};
use crate::wording::terms::format_pause;

/// Returns a predicate for each cost, such as `needs a majority`.
pub(crate) fn of_design(card: &Scorecard) -> Vec<String> {
    [consistency_costs(card), other_failures(card), availability_costs(card)].concat()
}

fn consistency_costs(card: &Scorecard) -> Vec<String> {
    let losses = &card.lost_writes;
    let mut costs: Vec<String> = Vec::new();
    match &card.guarantee {
        Guarantee::Refuted { .. } => costs.push("BREAKS ITS GUARANTEE".into()),
        Guarantee::TradedAway { excluded_fault: Some(family), .. } => {
            costs.push(format!("guarantees nothing under {family}"));
        }
        Guarantee::TradedAway { .. } => costs.push("gives up consistency by design".into()),
        Guarantee::Untested { faults, .. } => costs.push(format!("is {}", describe_untested(faults))),
        Guarantee::KnownBug => costs.push("has a known bug".into()),
        Guarantee::Holds { excluded_faults, .. } if !excluded_faults.is_empty() => {
            costs.push(format!("guarantees nothing under {}", excluded_faults.join(" or ")));
        }
        _ if has_unnamed_failure(card) => costs.push("failed some runs".into()),
        Guarantee::Holds { needs_clocks: true, .. } if !losses.has(&Cause::ClockSkew) => {
            costs.push("relies on clocks".into());
        }
        Guarantee::Disclaimed(name) => costs.push(format!("does not guarantee {name}")),
        Guarantee::Holds { .. } | Guarantee::Unchecked => {}
    }
    if losses.is_ordinary() {
        costs.push("loses writes".into());
    } else {
        let is_unreadable = card.value(&RPO).is_some_and(f64::is_infinite);
        let verb = if is_unreadable { "can lose" } else { "loses" };
        let clauses = [(Cause::Race, "requests race"), (Cause::ClockSkew, "clocks differ")].into_iter();
        let clauses = clauses.filter(|(cause, _)| losses.has(cause)).map(|(_, clause)| clause.to_owned());
        let events: Vec<String> = describe_lasting_loss(card).into_iter().chain(clauses).collect();
        costs.extend((!events.is_empty()).then(|| format!("{verb} writes if {}", events.join(" or "))));
    }
    let is_weak = matches!(&card.guarantee, Guarantee::Holds { name, .. } if is_weak_model(name));
    let stale_age = |situation| card.during(&situation).and_then(|row| row.value(&STALE_AGE));
    match card.stale_reads.causes.first() {
        Some(Cause::NoFault) if stale_age(Situation::Partition) > stale_age(Situation::Healthy) => {
            costs.push("returns stale reads (older in a partition)".into());
        }
        Some(Cause::NoFault) => costs.push("returns stale reads".into()),
        Some(_) => costs.push("returns stale reads under faults".into()),
        _ if is_weak => costs.push("allows stale reads".into()),
        _ => {}
    }
    costs.extend(card.duplicate_aliases.causes.first().map(|_| "gives aliases twice".into()));
    let name = |feature: &Offer| match feature {
        Offer::Retarget => "updates",
        Offer::Delete => "deletion",
        Offer::Claim => "aliases",
        _ => "click counts",
    };
    let features: Vec<&str> = card.missing_features.iter().map(name).collect();
    costs.extend((!features.is_empty()).then(|| format!("has no {}", features.join(" or "))));
    costs
}

fn has_unnamed_failure(card: &Scorecard) -> bool {
    card.failures.is_empty() && card.value(&FAILED_RUNS).is_some_and(|share| share > 0.0)
}

/// Returns the failures that are neither a wrong value nor an outage during a fault.
pub(crate) fn other_failures(card: &Scorecard) -> Vec<String> {
    let divergence = card.has_diverged.then(|| "leaves its nodes in disagreement".to_owned());
    card.failures.iter().map(|name| describe_failure(name)).chain(divergence).collect()
}

fn is_weak_model(name: &str) -> bool {
    ["sequential", "timeline", "causal", "eventual", "FIFO"].contains(&name)
}

fn availability_costs(card: &Scorecard) -> Vec<String> {
    let downtime = card.value(&DOWNTIME).unwrap_or(0.0);
    let rto = card.value(&RTO).unwrap_or(0.0);
    let mut costs: Vec<String> = Vec::new();
    costs.extend(card.partition.and_then(|partition| describe_partition(partition, &card.needed_hosts)));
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

fn describe_failure(anomaly_name: &str) -> String {
    match anomaly_name {
        CRASH => "can crash".to_owned(),
        FAILED_RECOVERY => "can fail to recover".to_owned(),
        SERVER_ERROR => "returns server errors without any fault".to_owned(),
        other => format!("failed some runs ({other})"),
    }
}

fn describe_partition(partition: Partition, needed_hosts: &[String]) -> Option<String> {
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
        Side::NeededHosts => Some(format!("must reach {}{purpose}", format_list(needed_hosts))),
        Side::Leader => Some(format!("must reach its leader{purpose}")),
        Side::Some | Side::None => Some(format!("can fail{purpose} on both sides of a partition")),
    }
}

fn describe_stop(Stop { requests, places, is_partial_elsewhere }: &Stop, kind: &str) -> String {
    let verb = match requests {
        Stopped::Some => return format!("fails some requests while a {kind} is down"),
        Stopped::Writes => "stops writing",
        Stopped::WritesAndSomeReads => "stops writing and fails some reads",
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
