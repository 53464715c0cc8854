//! States in one sentence what each design gives up. The sentence is derived from the cells of the table.

use std::collections::BTreeSet;

use netsplit_runtime::system::{Level, Offer};

use super::cell::TableCell;
use super::notes::are_comparable;
use super::rows::{self, lacks};
use super::summary::Metric;
use crate::measure::Profile;
use crate::measure::anomaly::{DUPLICATE_ALIAS, LOST_WRITE, STALE_READ};
use crate::measure::claim::Observed;
use crate::measure::metrics::latency::RequestKind;
use crate::measure::metrics::outage::{Downtime, RESOLUTION};
use crate::measure::profile::PlacementRange;
use crate::measure::scenario::Scenario;
use crate::measure::statistics::{Share, fraction};
use crate::report::formatting::format_list;

/// The smallest ratio of median latencies that is worth a mention.
const MIN_SLOWDOWN: f64 = 1.2;

/// The share of the paired runs in which a system must be slower, so that lucky links do not decide.
const MIN_SLOWER_RUNS: f64 = 0.85;

/// Returns one sentence for each system.
pub fn trade_offs(profiles: &[Profile]) -> Vec<String> {
    profiles.iter().map(|profile| describe(profile, profiles)).collect()
}

fn describe(profile: &Profile, profiles: &[Profile]) -> String {
    let label = profile.label();
    let is_weak = |row: Metric<Profile>| (row.compute_cell)(profile).is_weakness;
    let candidates = [
        (profile.observed() == Observed::Refuted, "its claimed guarantee".to_owned()),
        (is_weak(rows::LOST_WRITES), with_condition(profile, "acknowledged writes", LOST_WRITE)),
        (is_weak(rows::UNREPLICATED_WRITES), "agreement between its nodes".to_owned()),
        (is_weak(rows::STALE_READS), with_condition(profile, "fresh reads", STALE_READ)),
        (profile.duplicate_aliases().total.hits > 0, with_condition(profile, "unique aliases", DUPLICATE_ALIAS)),
        (lacks(profile, Offer::Claim), "custom aliases".to_owned()),
        (lacks(profile, Offer::Count), "click counts".to_owned()),
    ];
    let mut costs: Vec<String> = candidates.into_iter().filter_map(|(applies, cost)| applies.then_some(cost)).collect();
    costs.extend(describe_unmeasured_consistency(profile));
    costs.extend(describe_partitions(profile));
    costs.extend(describe_downtime(profile));
    costs.extend(describe_slowness(profile, profiles));
    let caveat = match profile.observed() {
        Observed::Inconclusive => return format!("{label} had no valid run, so its trade-offs are unknown."),
        Observed::Refuted => "",
        Observed::FailsBeyondClaim => ", and it fails beyond its claim",
        _ if profile.failed_runs() > 0 => ", and some of its runs failed",
        _ if profile.has_deliberate_bug() => ", and its claim is known to be false",
        Observed::NotRefuted => "",
    };
    if costs.is_empty() {
        format!("{label} showed no weakness in the rows that were measured{caveat}.")
    } else {
        format!("{label} gives up {}{caveat}.", format_list(&costs))
    }
}

/// Describes a weak guarantee whose cost no row shows, because the service has no registers or no read happened to be stale.
fn describe_unmeasured_consistency(profile: &Profile) -> Option<String> {
    let is_hidden = !(rows::STALE_READS.compute_cell)(profile).is_weakness;
    let claim = profile.claim().filter(|_| is_hidden && !profile.compared_system.is_real())?;
    let is_weak = !matches!(claim.level, Level::Linearizable | Level::Serializable);
    is_weak.then(|| format!("strong consistency (no row shows the cost of its claim, {})", claim.name))
}

/// Adds to `cost` that its anomaly occurred without faults, or only under faults that the claim excludes.
fn with_condition(profile: &Profile, cost: &str, anomaly_name: &str) -> String {
    let mut runs =
        profile.observations.iter().filter(|run| run.anomalies.iter().any(|anomaly| anomaly.name == anomaly_name));
    if runs.clone().any(|observation| observation.run.scenario == Scenario::NoFaults) {
        return format!("{cost} (even without faults)");
    }
    let excluded_faults: BTreeSet<&String> =
        runs.clone().filter_map(|run| run.claim.as_ref()).flat_map(|claim| &claim.excluded_faults).collect();
    if excluded_faults.is_empty()
        || runs.any(|run| run.claim.as_ref().is_some_and(|claim| claim.excluded_faults.is_empty()))
    {
        return cost.to_owned();
    }
    format!("{cost} (under {} faults)", format_list(&Vec::from_iter(excluded_faults)))
}

fn describe_downtime(profile: &Profile) -> Option<String> {
    let downtime = profile.downtime()?;
    let worst_runs =
        profile.observations.iter().filter(|run| run.outage.is_some_and(|outage| outage.downtime == downtime));
    let hosts: Vec<&String> = worst_runs.flat_map(|observation| observation.run.scenario.hosts()).collect();
    let host = if hosts.iter().all(|host| *host == hosts[0]) {
        format!("the host {}", hosts[0])
    } else {
        "one host".to_owned()
    };
    let best = profile.writes_during_failure().best;
    match downtime {
        Downtime::UntilRestart if is_weakness(best) && best.total.hits > 0 => {
            Some(format!("all writes while {host} is down (and some while any other host is)"))
        }
        Downtime::UntilRestart => Some(format!("all writes while {host} is down")),
        Downtime::PartlyUntilRestart => Some("some writes while one host is down".to_owned()),
        Downtime::Recovered(length) if length >= RESOLUTION => {
            Some(format!("uninterrupted writes ({} after a host fails)", downtime.label()))
        }
        Downtime::Recovered(_) => None,
    }
}

fn is_weakness(share: Share) -> bool {
    TableCell::availability(PlacementRange { worst: share, best: share }).is_weakness
}

/// Describes the requests that failed on each side of a partition.
fn describe_partitions(profile: &Profile) -> Option<String> {
    let (noun, ranges) = if profile.becomes_read_only() {
        ("writes", [profile.minority_writes(), profile.majority_writes()])
    } else {
        ("requests", [profile.minority_availability(), profile.majority_availability()])
    };
    let is_down = |share: Share| share.runs > 0 && share.total.hits == 0;
    if ranges.iter().all(|range| is_down(range.worst) && !is_down(range.best))
        && profile.compared_system.system.redis.is_some()
    {
        let others = if ranges.iter().any(|range| is_weakness(range.best)) { " (and some at other nodes)" } else { "" };
        return Some(format!("{noun} at nodes that cannot reach Redis{others}"));
    }
    let weak_sides = ["minority", "majority"]
        .into_iter()
        .zip(ranges)
        .filter(|(_, range)| TableCell::availability(*range).is_weakness);
    let sides: Vec<String> = weak_sides
        .map(|(side, range)| format!("{} {side}-side", if is_down(range.best) { "all" } else { "some" }))
        .collect();
    (!sides.is_empty()).then(|| format!("{} {noun} in a partition", sides.join(" and ")))
}

/// Describes the reads or the writes, whichever are slower relative to the fastest comparable system without a bug.
fn describe_slowness(profile: &Profile, profiles: &[Profile]) -> Option<String> {
    let compare = |(kind, name): (RequestKind, &str)| {
        let rivals = profiles.iter().filter(|other| are_comparable(profile, other) && !other.has_deliberate_bug());
        let medians = rivals.filter_map(|rival| Some((rival.latency(Some(kind)).percentile(50)?, rival)));
        let (fastest_median, fastest) = medians.min_by_key(|(median, _)| *median)?;
        let latencies = profile.latency(Some(kind));
        let factor = latencies.percentile(50)?.div_duration_f64(fastest_median);
        let is_consistent = fraction(latencies.slower_runs(&fastest.latency(Some(kind))))? >= MIN_SLOWER_RUNS;
        (is_consistent && factor >= MIN_SLOWDOWN)
            .then(|| (factor, format!("speed ({name} take {factor:.1} times as long as in {})", fastest.label())))
    };
    let slowdowns =
        [(RequestKind::Read, "plain reads"), (RequestKind::Write, "writes")].into_iter().filter_map(compare);
    slowdowns.max_by(|a, b| a.0.total_cmp(&b.0)).map(|(_, text)| text)
}
