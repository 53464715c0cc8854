//! Describes the conditions of a comparison, which a reader needs and which two comparisons must share.

use crate::inputs::regions::{Jitter, Regions};
use crate::inputs::{ComparisonSettings, Traffic};
use crate::report::formatting::{format_count, format_duration, format_list};

/// The limits of the simulation, which every study states.
pub(crate) const LIMITS: &str = "Time is simulated. CPU, bandwidth and throughput limits are not \
    modeled, so latency does not grow with the load.";

/// Returns sentences about the network, the workload and the faults. The number of seeds is not a condition.
pub(crate) fn describe_conditions(settings: &ComparisonSettings) -> Vec<String> {
    let mut sentences = describe_hosts(settings);
    sentences
        .extend(settings.traffic.map(|traffic| format!("Without faults, clients send {}.", describe_traffic(traffic))));
    sentences.extend(describe_disks(settings));
    let faults = format_list(&settings.nemeses);
    sentences.push(format!("The runs with random faults ({faults}) last {}.", format_duration(settings.duration)));
    if settings.is_detailed {
        sentences.push("Further runs probe for staleness and convergence.".to_owned());
    }
    sentences
}

/// Returns sentences about the hosts, the network and the disks.
pub(crate) fn describe_deployment(settings: &ComparisonSettings) -> Vec<String> {
    describe_hosts(settings).into_iter().chain(describe_disks(settings)).collect()
}

pub(crate) fn describe_workload(settings: &ComparisonSettings) -> String {
    match settings.traffic {
        Some(traffic) => format!("Clients send {}.", describe_traffic(traffic)),
        None => "Clients send the standard mix, in which requests often conflict.".to_owned(),
    }
}

fn describe_traffic(traffic: Traffic) -> String {
    format!(
        "{} requests per second to {} with a {} distribution, and {}% are reads",
        traffic.rate,
        format_count(traffic.keys, "key"),
        if traffic.is_zipfian { "Zipfian" } else { "uniform" },
        (traffic.reads * 1e6).round() / 1e4
    )
}

fn describe_disks(settings: &ComparisonSettings) -> Option<String> {
    settings.sync_ms().map(|ms| format!("A disk sync takes {ms} ms."))
}

fn describe_hosts(settings: &ComparisonSettings) -> Vec<String> {
    let mut sentences = match &settings.regions {
        Some(regions) => describe_regions(regions),
        None => vec![format!("A message takes {} one way.", settings.latency)],
    };
    sentences.extend(
        settings
            .nodes
            .filter(|nodes| {
                settings
                    .regions
                    .as_ref()
                    .is_none_or(|regions| regions.list.len() == 1 || regions.node_count() != *nodes)
            })
            .map(|nodes| format!("The default cluster has {}.", format_count(nodes, "node"))),
    );
    sentences
}

fn describe_regions(Regions { list, one_way_ms, rounding, jitter, failover_delay }: &Regions) -> Vec<String> {
    let pairs = (0..list.len()).flat_map(|a| (a + 1..list.len()).map(move |b| (a, b)));
    let mut round_trips = vec![format!("{} ms within a region", 2 * one_way_ms[0][0])];
    round_trips
        .extend(pairs.map(|(a, b)| format!("{} ms from {} to {}", 2 * one_way_ms[a][b], list[a].name, list[b].name)));
    let mut sentences = vec![format!("A round trip takes {}.", format_list(&round_trips))];
    if !rounding.is_zero() {
        sentences.push(format!(
            "netsplit has rounded these up to even milliseconds, by as much as {} ms, so the latencies are a little high.",
            (rounding.as_secs_f64() * 1e6).round() / 1000.0
        ));
    }
    let mean_jitter = match *jitter {
        Jitter::Fixed(mean) => (!mean.is_zero()).then(|| humantime::format_duration(mean).to_string()),
        Jitter::Relative(factor) => (factor > 0.0).then(|| format!("{}% of its latency", (factor * 1e6).round() / 1e4)),
    };
    sentences.extend(mean_jitter.map(|mean| format!("Jitter delays a message by {mean} on average.")));
    let sizes: Vec<String> = list
        .iter()
        .map(|region| {
            format!(
                "{} has {} and {}",
                region.name,
                format_count(region.nodes, "node"),
                format_count(region.clients, "client")
            )
        })
        .collect();
    if list.len() > 1 {
        sentences.insert(0, format!("The region {}.", sizes.join("; ")));
        sentences.push(if failover_delay.is_zero() {
            "Clients use the nearest nodes, and fail over at once; set `failover_delay` to model a health check."
                .to_owned()
        } else {
            format!("Clients use the nearest nodes, and fail over after {}.", format_duration(*failover_delay))
        });
    }
    sentences
}
