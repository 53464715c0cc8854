//! Writes the text around the table: its title, its caveats and the descriptions of anomalies.

use netsplit_core::judge::assessment::AnomalyClass;
use netsplit_core::untrusted::sanitize;
use netsplit_runtime::catalog::DeliberateBug;
use netsplit_runtime::node::REDIS_HOST;
use netsplit_runtime::system::parameters::REGION;

use super::overview;
use super::rows::{LOST_WRITES, STALE_READS};
use crate::bugs::BUGS;
use crate::judge::Overall;
use crate::measure::anomaly::{CRASH, DUPLICATE_ALIAS, FAILED_RECOVERY, LOST_WRITE, SERVER_ERROR, STALE_READ};
use crate::measure::claim::Observed;
use crate::measure::description::{LIMITS, describe_conditions};
use crate::measure::requests::{is_shortener, lower_rate};
use crate::measure::scenario::Scenario;
use crate::measure::statistics::{Ratio, Share};
use crate::measure::{Anomaly, AnomalyStatus, ComparedSystem, Example, Profile, Scorecard, Settings};
use crate::report::format_count;
use crate::terms::SEEN;

const MAX_ERROR_CHARS: usize = 700;

/// Says what is compared, and under which faults.
pub fn title(profiles: &[Profile], cards: &[Scorecard], settings: &Settings) -> String {
    // The long partition and the blackout run regardless of the nemeses.
    let scenarios =
        || profiles.iter().flat_map(|profile| &profile.observations).map(|observation| &observation.run.scenario);
    let partition = scenarios().any(|scenario| matches!(scenario, Scenario::Partition { .. })).then_some("partition");
    let blackout = scenarios().any(|scenario| *scenario == Scenario::Blackout).then_some("power-loss");
    let columns = profiles.iter().zip(cards).filter(|(_, card)| !overview::is_aside(card, cards));
    let columns: Vec<&Profile> = columns.map(|(profile, _)| profile).collect();

    let mut faults: Vec<String> = Vec::new();
    for nemesis in partition.into_iter().chain(settings.nemeses.iter().map(String::as_str)).chain(blackout) {
        faults.extend(describe_coverage(nemesis, &columns).filter(|fault| !faults.contains(fault)));
    }
    let faults = if faults.is_empty() { "no random faults".to_owned() } else { faults.join(", ") };
    let subject = describe_subject(cards, settings);
    format!("{}{} ({faults})", subject[..1].to_uppercase(), &subject[1..])
}

/// Names a fault, and the columns that did not get it. Returns `None` if no column got it.
fn describe_coverage(nemesis: &str, columns: &[&Profile]) -> Option<String> {
    let unaffected: Vec<&str> = columns.iter().filter(|column| !column.has_faced(nemesis)).map(|c| c.label()).collect();
    if nemesis == "none" || unaffected.len() == columns.len() {
        return None;
    }
    let exceptions =
        if unaffected.is_empty() { String::new() } else { format!(" except for {}", unaffected.join(" and ")) };
    Some(describe_nemesis(nemesis) + &exceptions)
}

/// Names the service and its size, and the latency if all links have the same range.
fn describe_subject(cards: &[Scorecard], settings: &Settings) -> String {
    let latency = match &settings.regions {
        Some(regions) if regions.list.len() > 1 => None,
        Some(regions) => Some(regions.one_way_ms[0][0].to_string()),
        None if settings.latency.least_ms == settings.latency.most_ms => Some(settings.latency.most_ms.to_string()),
        None => Some(format!("{}–{}", settings.latency.least_ms, settings.latency.most_ms)),
    };
    let links = latency.map(|ms| format!(", {ms} ms per hop")).unwrap_or_default();
    overview::subject(cards) + &links
}

/// Says what the requirements of a study apply to.
pub fn grid_title(cards: &[Scorecard], settings: &Settings) -> String {
    format!("Requirements for {}", describe_subject(cards, settings))
}

/// Returns the problems that make a design's figures unreliable.
pub fn warnings(profiles: &[Profile]) -> Vec<String> {
    let describers = [
        describe_unreadable_writes,
        describe_failed_claims,
        describe_failed_requests,
        describe_inconclusive,
        describe_cold_cache,
        describe_local_network,
    ];
    describers.into_iter().flat_map(|describe| profiles.iter().filter_map(describe)).collect()
}

pub(super) fn describe_nemesis(nemesis: &str) -> String {
    match nemesis {
        "partition" => "partitions".to_owned(),
        "crash" => "crashes".to_owned(),
        "power-loss" => "power loss".to_owned(),
        _ => format!("{nemesis} faults"),
    }
}

/// Returns the paragraphs that a reader needs to interpret the detailed table.
pub fn notes(profiles: &[Profile], settings: &Settings) -> Vec<String> {
    let lengths = profiles.iter().map(|profile| profile.settings.fault_length());
    let fault_length = lengths.min().unwrap_or_else(|| settings.fault_length());
    let mut notes = vec![format!(
        "Latencies are p50 / p99, without faults unless stated. Partitions and host failures last {} s, and a range spans the worst \
         and the best placement of the fault.",
        fault_length.as_secs_f64()
    )];
    if settings.is_detailed {
        notes.extend([describe_conditions(settings).join(" "), LIMITS.to_owned()]);
    }
    for profile in profiles.iter().filter(|profile| profile.settings.fault_length() != fault_length) {
        let seconds = profile.settings.fault_length().as_secs_f64();
        notes.push(format!("{}: its faults last {seconds} s, so that they outlast its timeouts. Compare its downtime, not its share of failed writes.", profile.label()));
    }
    notes.extend(profiles.iter().filter_map(|profile| describe_other_requests(profile, profiles)));
    let has_regions = settings.regions.is_some();
    let has_partitions = |profile: &Profile| {
        profile.observations.iter().any(|run| matches!(run.run.scenario, Scenario::Partition { .. }))
    };
    if !profiles.iter().all(has_partitions) {
        notes.push(
            "Availability in a partition is not measured for actions, or for fewer than three nodes without other services."
                .to_owned(),
        );
    }
    if !has_regions && profiles.iter().any(|profile| profile.nodes > 2 && profile.nodes.is_multiple_of(2)) {
        notes.push("An even split of the nodes, in which neither side has a majority, is not measured.".to_owned());
    }
    if profiles.iter().any(|profile| profile.failed_runs() > 0 && profile.lost_writes().runs > 0) {
        notes.push(
            "A write counts as lost if no node returns it at the end, even if a stale cache only hides it. The count is a \
             lower bound, because a later update hides a loss."
                .to_owned(),
        );
    }
    let is_seen = |profile| [LOST_WRITES, STALE_READS].iter().any(|row| (row.compute_cell)(profile).text == SEEN);
    if profiles.iter().any(is_seen) {
        notes.push(format!(
            "“{SEEN}” means that a checker found the anomaly outside the counted requests, such as in a stress run."
        ));
    }
    for describe in [describe_bug, describe_placement, describe_small_sample] {
        notes.extend(profiles.iter().filter_map(describe));
    }
    notes
}

/// Returns whether two systems got the same requests, link latencies and faults.
fn are_comparable(a: &Profile, b: &Profile) -> bool {
    !a.compared_system.is_real() && !b.compared_system.is_real() && a.workload == b.workload
}

fn describe_other_requests(profile: &Profile, profiles: &[Profile]) -> Option<String> {
    let label = profile.label();
    if profiles.len() > 1 && profile.compared_system.is_real() && is_shortener(&profile.compared_system) {
        let rate = lower_rate(profile.compared_system.registry.cluster());
        let rate = rate.map(|rate| format!(" at {rate} per second")).unwrap_or_default();
        return Some(format!(
            "{label} is a real program. It gets the same mix of requests{rate}, but its own random faults."
        ));
    }
    if profiles.len() == 1
        || is_shortener(&profile.compared_system)
        || profiles.iter().all(|other| are_comparable(profile, other))
    {
        return None;
    }
    if !profile.compared_system.is_real() {
        let has_other_service = profiles.iter().any(|other| other.service() != profile.service());
        return has_other_service.then(|| format!("{label} is a different service, so it gets different requests."));
    }
    Some(if profile.settings.traffic.is_some() {
        format!(
            "{label} is a real program. Under random faults, it gets the requests of its config, so its counts are not directly comparable."
        )
    } else {
        format!(
            "{label} is a real program. It gets the requests of its config ({}) and its own random faults, so its counts \
             are not directly comparable.",
            profile.service()
        )
    })
}

fn describe_bug(profile: &Profile) -> Option<String> {
    let name = profile.compared_system.system.name;
    let bug = DeliberateBug::for_system(name).filter(|_| profile.has_deliberate_bug())?;
    let sign_of_flaw = if profile.is_trade_off() { Observed::FailsBeyondClaim } else { Observed::Refuted };
    let flaw = if profile.is_trade_off() { "makes a trade-off" } else { "has a deliberate bug" };
    let description = format!("{} {flaw}: {}.", profile.label(), bug.description);
    Some(match BUGS.iter().find(|bug| bug.system == name) {
        Some(bug) if profile.observed() != sign_of_flaw => format!(
            "{description} These runs did not show its effect. Try `netsplit run {name} --workload {} --nemesis {} --seeds 0..50`.",
            bug.workload,
            bug.nemesis.replace(',', "+")
        ),
        _ => description,
    })
}

/// Says where the host is that decides the latency of a design in each region.
fn describe_placement(profile: &Profile) -> Option<String> {
    let Profile { compared_system: ComparedSystem { label, system, registry }, placement, .. } = profile;
    if placement.regions.list.len() < 2 || registry.variant(system.name, None).ok()?.region().is_some() {
        return None;
    }
    let can_move = profile.compared_system.has_parameter(REGION.name);
    let advice = if can_move { " The parameter `region` chooses the location." } else { "" };
    let name = |region: usize| &placement.regions.list[region].name;
    if let Some(region) = placement.region_of(REDIS_HOST).filter(|_| system.redis.is_some()) {
        return Some(format!("{label}: Redis is in {}.{advice}", name(region)));
    }
    if profile.compared_system.can_lead_anywhere() {
        return Some(format!(
            "{label}: the latency and the RTO of each region depend on the region of {} leader, which can differ from run \
             to run.{advice}",
            if system.leads { "the" } else { "any" }
        ));
    }
    system.leads.then(|| format!("{label}: the first primary is in {}.{advice}", name(placement.nodes[0].1)))
}

fn describe_cold_cache(profile: &Profile) -> Option<String> {
    let ComparedSystem { label, system, registry } = &profile.compared_system;
    let lifetime = registry.variant(system.name, None).ok().filter(|_| system.redis.is_some())?.convergence_time;
    let main_phase = &profile.runs_without_faults().next()?.timeline.main_phase;
    (5 * lifetime > main_phase.end.saturating_sub(main_phase.start)).then(|| {
        format!("{label}: the runs are too short to fill a cache with this lifetime, so its reads seem slower and less available than they are.")
    })
}

fn describe_unreadable_writes(profile: &Profile) -> Option<String> {
    let Ratio { hits, all } =
        Share::from_runs(profile.runs_without_faults().map(|run| run.freshness.lost_writes)).total;
    let label = profile.label();
    if all > 0 && hits == all {
        return Some(format!(
            "{label}: no write could be read back, even without faults. Check that its reads and writes use the same keys \
             before you trust this column."
        ));
    }
    (hits > 0 && profile.compared_system.is_real()).then(|| {
        format!(
            "{label}: writes were lost even without faults. If a cache only hides them, set `settle_time` above its lifetime."
        )
    })
}

fn describe_failed_claims(profile: &Profile) -> Option<String> {
    let error = profile.observations.iter().find_map(|observation| observation.claim_error.as_deref())?;
    (profile.duplicate_aliases().total.all == 0)
        .then(|| format!("{}: no claim of an alias succeeded: {}", profile.label(), sanitize(error, MAX_ERROR_CHARS)))
}

fn describe_small_sample(profile: &Profile) -> Option<String> {
    // With fewer requests, the p99 is only the maximum.
    const MIN_REQUESTS: usize = 100;
    let count = profile.latency(None).request_count();
    (1..MIN_REQUESTS).contains(&count).then(|| {
        format!("{}: the latencies rest on only {}. Use more seeds.", profile.label(), format_count(count, "request"))
    })
}

fn describe_failed_requests(profile: &Profile) -> Option<String> {
    let Ratio { hits, all } = Share::from_runs(profile.runs_without_faults().map(|run| run.latencies.served)).total;
    let advice = if profile.compared_system.is_real() && profile.settings.traffic.is_none() {
        " If they timed out, the service cannot keep up. Lower the `rate` in its config, for example to 5."
    } else {
        ""
    };
    (hits < all)
        .then(|| format!("{}: {} of {all} requests failed without any fault.{advice}", profile.label(), all - hits))
}

/// Says that the title's latency does not apply to a column.
fn describe_local_network(profile: &Profile) -> Option<String> {
    let is_local = profile.compared_system.registry.cluster()?.application.local_network;
    (is_local && profile.settings.latency.is_default() && profile.settings.regions.is_none()).then(|| {
        format!("{}: its services are only 0.1 ms apart, because its config sets `local_network`.", profile.label())
    })
}

/// Explains why some runs of a system were inconclusive, if any were.
pub(crate) fn describe_inconclusive(profile: &Profile) -> Option<String> {
    let Ratio { hits, all } = profile.runs_with(&[Overall::Vacuous, Overall::Unknown]);
    let reason = profile.observations.iter().find_map(|observation| observation.inconclusive_reason.as_deref());
    let reason = reason.unwrap_or("a checker could not decide");
    (hits > 0).then(|| format!("{}: {hits} of {all} runs inconclusive: {reason}", profile.label()))
}

/// Describes an anomaly in one line, as in `crdt: stale read without faults (allowed by its guarantee)`.
pub(crate) fn describe_anomaly(profile: &Profile, anomaly: &Anomaly) -> String {
    let name = match anomaly.name.as_str() {
        LOST_WRITE => "lost write",
        STALE_READ => "stale read",
        DUPLICATE_ALIAS => "alias given twice",
        "lost-update" => "conflicting updates",
        FAILED_RECOVERY => "failure to recover",
        CRASH => "crash",
        SERVER_ERROR => "server error",
        other => other,
    };
    let condition = match (&anomaly.run.scenario, anomaly.run.scenario.nemesis()) {
        (Scenario::Partition { .. } | Scenario::Convergence { .. }, _) => "during a partition".to_owned(),
        (Scenario::Blackout, _) => "after all hosts lost power".to_owned(),
        (Scenario::SkewedOverwrites, _) => "while a clock is ahead".to_owned(),
        (Scenario::Schedule { path }, _) => format!("under {path}"),
        (Scenario::Stress { .. } | Scenario::Attack { .. }, _) => "in a stress run".to_owned(),
        (_, "none") => "without faults".to_owned(),
        (_, nemesis) => format!("under {}", describe_nemesis(nemesis)),
    };
    if let Some(reason) = anomaly.reason {
        return format!("{}: {name} {condition} (allowed because of {})", profile.label(), reason.description());
    }
    let status = match anomaly.class {
        AnomalyClass::Bug if anomaly.is_safety_finding() => "violates its guarantee",
        AnomalyClass::Bug => "the run failed",
        AnomalyClass::OutsideClaim => "it does not guarantee anything under this fault",
        AnomalyClass::TradeOff if anomaly.signature.is_some() => "a known cost of the design",
        AnomalyClass::TradeOff => "allowed by its guarantee",
    };
    format!("{}: {name} {condition} ({status})", profile.label())
}

/// Like [`describe_anomaly`], but does not blame faults that shrinking has removed.
pub fn describe_example(profile: &Profile, anomaly: &Anomaly, example: &Example) -> String {
    let mut anomaly = anomaly.clone();
    if example.trial.case.families_in_plan().is_empty()
        && !matches!(anomaly.run.scenario, Scenario::Stress { .. } | Scenario::Attack { .. })
    {
        if anomaly.status == AnomalyStatus::UntoleratedFault {
            return describe_anomaly(profile, &anomaly) + "; it also occurs without faults";
        }
        anomaly.run.scenario = Scenario::NoFaults;
    }
    if anomaly.name == FAILED_RECOVERY && example.trial.results.evidence().next().is_some() {
        return describe_anomaly(profile, &anomaly) + "; the report starts with another anomaly of that run";
    }
    describe_anomaly(profile, &anomaly)
}
