//! Tests the scenarios of an application with an API, a worker, a database, a queue and a payment provider.

use netsplit_runtime::system::{Claim, Level};
use serde_json::json;

use super::*;

const TIMEOUT_MS: u64 = 5000;

fn shop_config(settings: serde_json::Value) -> ProgramCluster {
    let services = json!({
        "api": { "replicas": 2, "command": ["api"], "depends_on": { "migrate": "completed" } },
        "db": { "command": ["postgres"] },
        "migrate": { "command": ["migrate"] },
        "payments": { "command": ["pay"] },
        "queue": { "command": ["redis-server"] },
        "worker": { "command": ["work"] },
    });
    let links = [("api", "db"), ("worker", "db"), ("api", "queue"), ("worker", "queue"), ("worker", "payments")];
    let links = links.map(|(caller, callee)| json!({ "caller": caller, "callee": callee }));
    let mut application = settings;
    application["services"] = services;
    application["client_service"] = "api".into();
    application["topology"] = json!({ "links": links });
    let config = json!({ "command": "compose", "nodes": 0, "application": application });
    serde_json::from_value(config).unwrap()
}

fn shop(settings: serde_json::Value) -> (ServiceGraph, Cluster) {
    let config = shop_config(settings);
    let nodes = config.all_nodes();
    (ServiceGraph::new(&config, &nodes), Cluster { nodes, redis: None, leads: false })
}

fn schedules(graph: &ServiceGraph) -> Vec<Schedule> {
    let generate = |(seed, scenario)| Timeline::generate(&scenario, TIMEOUT_MS, labeled_rng(seed, "test")).steps;
    (0..).zip(list_scenarios(graph)).map(generate).collect()
}

#[test]
fn the_first_thirty_seeds_restart_each_service_and_partition_each_link() {
    let steps = schedules(&shop(json!({ "never_crash": ["payments"] })).0)[..30].concat();
    let affects = |step: &Step, host: &str| step.fault.resolve_targets(None).iter().any(|target| target == host);
    let has_crash = |host: &str, duration_ms: std::ops::Range<u64>| {
        let mut crashes = steps.iter().filter(|step| matches!(step.fault, Fault::Crash { .. }));
        crashes.any(|step| affects(step, host) && duration_ms.contains(&step.lasts_ms))
    };
    for host in ["db", "queue", "api-1", "api-2", "worker"] {
        assert!(has_crash(host, 0..2000), "{host}");
    }
    assert!(has_crash("db", 10_000..30_001) && has_crash("queue", 10_000..30_001));
    for host in ["db", "queue", "payments"] {
        let mut pauses = steps.iter().filter(|step| matches!(step.fault, Fault::Pause { .. }));
        assert!(pauses.any(|step| affects(step, host) && step.lasts_ms > TIMEOUT_MS), "{host}");
    }
    assert!(steps.iter().any(|step| step.fault.blocks(&[], "api-1", "db")));
    assert!(steps.iter().all(|step| !step.fault.blocks(&[], "api-1", "payments")), "the API never calls payments");
}

/// Returns the scenarios of the first 100 seeds for a shop that tolerates the families in `under`.
fn scenarios_under(under: &'static [&'static str]) -> Vec<SeedScenario> {
    let claims = vec![Claim { level: Level::Linearizable, under, weakened: false }].leak();
    let (system, config) = (System { claims, ..netsplit_systems::raft::RAFT }, shop_config(json!({})));
    (0..100).map(|seed| SeedScenario::choose_for_workloads(seed, &config, &system, &config.all_nodes(), 1)).collect()
}

#[test]
fn a_family_is_injected_even_if_no_other_family_is_tolerated() {
    const CLAIMS: [&[&str]; 5] = [
        &["none", "stop"],
        &["none", "kill-child"],
        &["none", "connection"],
        &["none", "dns"],
        &["none", "power-loss"],
    ];
    for under in CLAIMS {
        let mut steps = scenarios_under(under).into_iter().flat_map(|scenario| scenario.timeline.steps);
        assert!(steps.any(|step| step.fault.family() == under[1]), "{under:?}");
    }
}

#[test]
fn a_pause_gets_the_full_load_and_a_maintenance_gets_a_light_load() {
    let scenarios = scenarios_under(&["none", "pause", "stop"]);
    let find = |is_wanted: fn(&FaultScenario) -> bool| scenarios.iter().find(|seed| is_wanted(&seed.scenario)).unwrap();
    assert_eq!(find(|scenario| matches!(scenario, FaultScenario::Pause(_))).preferred_load((2, 3), (20, 21)), (20, 21));
    let maintenance = find(|scenario| matches!(scenario, FaultScenario::Maintenance(_)));
    assert_eq!(maintenance.preferred_load((20, 42), (20, 21)), (20, LIGHT_RATE));
    assert!(maintenance.preferred_length_ms > maintenance.timeline.end_ms + 50_000);
}

#[test]
fn repeated_resets_meet_as_many_requests_at_a_low_rate() {
    let claims = vec![Claim { level: Level::Linearizable, under: &["none", "call"], weakened: false }].leak();
    let system = System { claims, ..netsplit_systems::raft::RAFT };
    for (rate, requests_per_1000_windows) in [(1, 35_000), (2, 35_000), (DESIGN_RATE, 35_000), (10, 70_000)] {
        let config = ProgramCluster { rate: Some(rate), ..shop_config(json!({})) };
        let mut seeds =
            (0..).map(|seed| SeedScenario::choose_for_workloads(seed, &config, &system, &config.all_nodes(), 1));
        let SeedScenario { timeline, .. } =
            seeds.find(|seed| matches!(seed.scenario, FaultScenario::RepeatedResets(_))).unwrap();
        assert_ne!(timeline.steps, []);
        assert!(
            timeline.steps.iter().all(|step| step.lasts_ms * u64::from(rate) == requests_per_1000_windows),
            "{rate}"
        );
    }
}

#[test]
fn early_seeds_use_the_fault_commands_and_versions_of_the_config() {
    let settings = json!({
        "fault_commands": { "flush": { "service": "queue", "run": ["flush"] } },
        "versions": { "v2": { "services": ["api"] } },
    });
    for scenario in [FaultScenario::Commands, FaultScenario::Upgrade] {
        assert!(list_scenarios(&shop(settings.clone()).0)[..10].contains(&scenario));
        assert!(!list_scenarios(&shop(json!({})).0).contains(&scenario));
    }
}

/// Sorts the sides of each partition, whose order has no meaning.
fn with_sorted_sides(mut schedule: Vec<Step>) -> Vec<Step> {
    for step in &mut schedule {
        if let Fault::Cut { sides, .. } = &mut step.fault {
            sides.sort();
        }
    }
    schedule
}

#[test]
fn every_scenario_is_valid_short_and_within_the_config() {
    for settings in [
        json!({}),
        json!({ "never_crash": ["payments", "api"], "never_fault": ["queue"] }),
        json!({ "fault_targets": ["db"] }),
    ] {
        let (graph, cluster) = shop(settings);
        for (scenario, schedule) in list_scenarios(&graph).into_iter().zip(schedules(&graph)) {
            let max_faults = match scenario {
                FaultScenario::RepeatedResets(_) => 100,
                FaultScenario::RepeatedPowerLoss(_) => 20,
                FaultScenario::BrokenReconnects(_) => 9 + super::timeline::FAILED_HANDSHAKES,
                _ => 4,
            };
            assert!(schedule.len() <= max_faults, "{schedule:?}");
            let restricted = graph.targeting.restrict(schedule.clone(), &mut labeled_rng(0, "test"));
            assert_eq!(with_sorted_sides(restricted), with_sorted_sides(schedule.clone()));
            for Step { fault, .. } in schedule {
                assert_eq!((fault.validation_error(&cluster), fault.is_noop()), (None, false), "{fault}");
                assert!(!fault.resolve_targets(None).contains(&"migrate".to_owned()), "{fault}");
            }
        }
    }
}
