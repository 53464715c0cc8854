//! Writes the text around the table: its title, its caveats and the descriptions of anomalies.

use netsplit_core::judge::assessment::AnomalyClass;
use netsplit_programs::config_types::ProgramConfig;
use netsplit_runtime::catalog::DeliberateBug;
use netsplit_runtime::node::REDIS_HOST;
use netsplit_runtime::system::parameters::REGION;

use super::overview;
use crate::experiment::example::Example;
use crate::inputs::{ComparedSystem, ComparisonSettings, Situation};
use crate::metrics::anomaly::{
    Anomaly, AnomalyStatus, CRASH, DUPLICATE_ALIAS, FAILED_RECOVERY, LOST_WRITE, SERVER_ERROR, STALE_READ,
};
use crate::metrics::streams::RequestKind;
use crate::plans::{Probe, Scenario};
use crate::report::format_count;
use crate::statistics::Ratio;
use crate::table::{Occurrence, Profile, Scorecard};
use crate::wording::description::{LIMITS, describe_conditions};

/// Says what is compared, and under which faults.
pub fn title(profiles: &[Profile], cards: &[Scorecard], settings: &ComparisonSettings) -> String {
    let columns =
        profiles.iter().zip(cards).filter(|(_, card)| !overview::is_aside(card, cards) && !card.has_skipped_faults);
    let columns: Vec<&Profile> = columns.map(|(profile, _)| profile).collect();

    let mut faults: Vec<String> = Vec::new();
    // The long partitions and the search run regardless of the nemeses.
    for nemesis in ["partition"].into_iter().chain(settings.nemeses.iter().map(String::as_str)).chain(["power-loss"]) {
        faults.extend(describe_coverage(nemesis, &columns).filter(|fault| !faults.contains(fault)));
    }
    let faults = if faults.is_empty() { "no random faults".to_owned() } else { faults.join(", ") };
    let subject = describe_subject(cards, settings);
    format!("{}{} ({faults})", subject[..1].to_uppercase(), &subject[1..])
}

/// Names a fault, and the columns that did not get it. Returns `None` if no column got it.
fn describe_coverage(nemesis: &str, columns: &[&Profile]) -> Option<String> {
    let has_faced = |column: &Profile| {
        let mut disturbed_runs = column.observations.iter().filter(|run| run.timeline.is_disturbed);
        disturbed_runs.any(|run| run.run.scenario.situation().is_some_and(|situation| situation.name() == nemesis))
            || column.searched.faults.iter().any(|fault| fault.family() == nemesis)
    };
    let unaffected: Vec<&str> =
        columns.iter().filter(|column| !has_faced(column)).map(|column| column.label()).collect();
    if unaffected.len() == columns.len() {
        return None;
    }
    let exceptions =
        if unaffected.is_empty() { String::new() } else { format!(" except for {}", unaffected.join(" and ")) };
    Some(describe_nemesis(nemesis) + &exceptions)
}

/// Names the service and its size, and the latency if all links have the same range.
fn describe_subject(cards: &[Scorecard], settings: &ComparisonSettings) -> String {
    let latency = match &settings.regions {
        Some(regions) if regions.list.len() > 1 => None,
        Some(regions) => Some(regions.one_way_ms[0][0].to_string()),
        None if settings.latency.least_ms == settings.latency.most_ms => Some(settings.latency.most_ms.to_string()),
        None => Some(format!("{}–{}", settings.latency.least_ms, settings.latency.most_ms)),
    };
    let links = latency.map_or_default(|ms| format!(", {ms} ms per hop"));
    overview::subject(cards) + &links
}

/// Says what the requirements of a study apply to.
pub fn grid_title(cards: &[Scorecard], settings: &ComparisonSettings) -> String {
    format!("Requirements for {}", describe_subject(cards, settings))
}

/// Returns the problems that make a design's figures unreliable.
pub fn warnings(profiles: &[Profile]) -> Vec<String> {
    let describers =
        [describe_unreadable_writes, describe_failed_requests, describe_inconclusive, describe_local_network];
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
pub fn notes(profiles: &[Profile], settings: &ComparisonSettings) -> Vec<String> {
    let mut notes = Vec::new();
    if settings.is_detailed {
        notes.extend([describe_conditions(settings).join(" "), LIMITS.to_owned()]);
    }
    if settings.regions.is_none() && profiles.iter().any(|profile| profile.nodes > 2 && profile.nodes.is_multiple_of(2))
    {
        notes.push(
            "Availability in an even split of the nodes, in which neither side has a majority, is not measured."
                .to_owned(),
        );
    }

    notes.extend(profiles.iter().filter_map(|profile| describe_other_requests(profile, profiles)));
    for describe in [describe_bug, describe_placement, describe_small_sample] {
        notes.extend(profiles.iter().filter_map(describe));
    }
    notes
}

fn describe_other_requests(profile: &Profile, profiles: &[Profile]) -> Option<String> {
    let label = profile.label();
    if profile.compared_system.is_real() && profiles.len() > 1 {
        return Some(format!(
            "{label} is a real program. Its config sets its request rate and it gets its own random faults, so its counts \
             are not directly comparable."
        ));
    }

    let is_different = |other: &Profile| other.service() != profile.service();
    (!profile.compared_system.is_shortener() && profiles.iter().any(is_different))
        .then(|| format!("{label} is a different service, so it gets different requests."))
}

fn describe_bug(profile: &Profile) -> Option<String> {
    let bug =
        DeliberateBug::for_system(profile.compared_system.system.name).filter(|_| profile.has_deliberate_bug())?;
    let flaw = if profile.is_trade_off() { "makes a trade-off" } else { "has a deliberate bug" };
    Some(format!("{} {flaw}: {}.", profile.label(), bug.description))
}

/// Says where the host is that decides the latency of a design in each region.
fn describe_placement(profile: &Profile) -> Option<String> {
    let Profile { compared_system, placement, .. } = profile;
    let ComparedSystem { label, system, .. } = compared_system;
    if placement.regions.list.len() < 2 || compared_system.variant()?.region().is_some() {
        return None;
    }
    let can_move = compared_system.has_parameter(REGION.name);
    let advice = if can_move { " The parameter `region` chooses the location." } else { "" };
    let name = |region: usize| &placement.regions.list[region].name;
    if let Some(region) = placement.region_of(REDIS_HOST).filter(|_| system.redis.is_some()) {
        return Some(format!("{label}: Redis is in {}.{advice}", name(region)));
    }
    if compared_system.can_lead_anywhere() {
        return Some(format!(
            "{label}: the latency and the RTO of each region depend on the region of {} leader, which can differ from run \
             to run.{advice}",
            if system.leads { "the" } else { "any" }
        ));
    }
    system.leads.then(|| format!("{label}: the first primary is in {}.{advice}", name(placement.nodes[0].1)))
}

fn describe_unreadable_writes(profile: &Profile) -> Option<String> {
    let Ratio { hits, all } = profile.healthy_runs().map(|run| run.figures.shares.lost_writes).sum();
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

fn describe_small_sample(profile: &Profile) -> Option<String> {
    // With fewer requests, the p99 is only the maximum.
    const MIN_REQUESTS: usize = 100;
    let count = profile.latencies(RequestKind::is_common).request_count();
    (1..MIN_REQUESTS).contains(&count).then(|| {
        format!("{}: the latencies rest on only {}. Use more seeds.", profile.label(), format_count(count, "request"))
    })
}

fn describe_failed_requests(profile: &Profile) -> Option<String> {
    let Ratio { hits, all } = profile.healthy_runs().map(|run| run.figures.served(|_| true)).sum();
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
    let is_local = profile.compared_system.registry.application().local_network;
    (is_local && profile.settings.latency.is_default() && profile.settings.regions.is_none()).then(|| {
        format!("{}: its services are only 0.1 ms apart, because its config sets `local_network`.", profile.label())
    })
}

/// Explains why some runs of a system were inconclusive, if any were.
fn describe_inconclusive(profile: &Profile) -> Option<String> {
    let reasons: Vec<&String> =
        profile.observations.iter().filter_map(|run| run.inconclusive_reason.as_ref()).collect();
    let all = profile.runs_with(&[]).all;
    Some(format!("{}: {} of {all} runs inconclusive: {}", profile.label(), reasons.len(), reasons.first()?))
}

/// Describes an anomaly in one line, as in `crdt: stale read without faults (allowed by its guarantee)`.
fn describe_anomaly(profile: &Profile, anomaly: &Anomaly, scenario: &Scenario) -> String {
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
    let condition = match scenario {
        Scenario::Situation(Situation::Partition, _) | Scenario::Probe(Probe::Convergence { .. }) => {
            "during a partition".to_owned()
        }
        Scenario::Situation(Situation::Schedule(path), _) => format!("under {path}"),
        Scenario::Situation(Situation::Nemesis(nemesis), _) => format!("under {}", describe_nemesis(nemesis)),
        Scenario::Placement(plan) if !plan.schedule.is_empty() => format!("under “{}”", plan.schedule[0].fault),
        _ => "without faults".to_owned(),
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

/// Describes the shrunk example of an anomaly, without blaming faults that shrinking has removed.
pub fn describe_example(profile: &Profile, Occurrence { anomaly, run }: Occurrence<'_>, example: &Example) -> String {
    let needs_no_fault = example.trial.case.families_in_plan().is_empty();
    if needs_no_fault && anomaly.status == AnomalyStatus::UntoleratedFault {
        return describe_anomaly(profile, anomaly, &run.scenario) + "; it also occurs without faults";
    }

    let healthy = Scenario::HEALTHY;
    let description = describe_anomaly(profile, anomaly, if needs_no_fault { &healthy } else { &run.scenario });
    if anomaly.name == FAILED_RECOVERY && example.trial.results.evidence().next().is_some() {
        return description + "; the report starts with another anomaly of that run";
    }
    description
}
