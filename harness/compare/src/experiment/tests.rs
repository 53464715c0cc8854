//! Tests that every design gets the same runs, and that the runs have the faults that the user named.

use std::collections::BTreeSet;

use netsplit_nemesis::Target;
use netsplit_runtime::node::REDIS_HOST;

use super::*;
use crate::inputs::{NamedSituation, Operation, Situation};
use crate::registry::Registry;
use crate::table::Scorecard;
use crate::table::sightings::Cause;

fn plan(system: &str, settings: &ComparisonSettings) -> Experiment {
    let registry = Registry::builtin();
    let compared_system = ComparedSystem { label: system.into(), system: registry.system(system).unwrap(), registry };
    Experiment::plan(0, compared_system, settings).unwrap()
}

fn cases(experiment: &Experiment) -> impl Iterator<Item = Case> {
    experiment.runs.iter().map(|run| run.plan(&experiment.compared_system, &experiment.settings).unwrap())
}

#[test]
fn all_shorteners_get_the_same_requests_links_and_fault_times() {
    let nemeses = Registry::builtin().comparison_nemeses().iter().map(|nemesis| nemesis.name.into()).collect();
    let settings = ComparisonSettings { nemeses, seeds: 3, nodes: Some(5), ..ComparisonSettings::default() };
    let inputs_of = |system| {
        // Clients avoid a node that has lost power, and that node can be lost instead of Redis. Redis is also one more host
        // to replace and to restore.
        let differ = [Situation::PowerLoss, Situation::REPLACEMENT, Situation::Operation(Operation::Restore)];
        let is_common = |scenario: &Scenario| {
            scenario.hosts() != [REDIS_HOST] && !differ.iter().any(|situation| scenario.belongs_to(situation))
        };
        let experiment = plan(system, &settings).filter(|run| is_common(&run.scenario));
        let inputs = cases(&experiment).map(|Case { mut plan, .. }| {
            let mut requests = plan.scripts.concat();
            requests.retain(|request| !request.op.key().starts_with("alias"));
            requests.sort_by_key(|request| (request.at_ms, request.node.clone(), format!("{:?}", request.op)));
            plan.latencies.retain(|link| link.a != REDIS_HOST && link.b != REDIS_HOST);
            let faults: Vec<_> =
                plan.schedule.iter().map(|step| (step.at_ms, step.lasts_ms, step.fault.family())).collect();
            (faults, plan.latencies, requests)
        });
        inputs.collect::<Vec<_>>()
    };

    let expected_inputs = inputs_of("redis");
    assert!(expected_inputs.len() > 90);
    for system in ["quorum", "raft"] {
        let inputs = inputs_of(system);
        assert_eq!(inputs.len(), expected_inputs.len(), "{system}");
        for (number, (actual, expected)) in inputs.iter().zip(&expected_inputs).enumerate() {
            assert_eq!(actual.0, expected.0, "{system}: the faults of run {number}");
            assert_eq!(actual.1, expected.1, "{system}: the links of run {number}");
            assert!(actual.2 == expected.2, "{system}: the requests of run {number}");
        }
    }
}

#[test]
fn every_host_is_on_each_side_of_some_largest_minority() {
    let with_nodes = |nodes| plan("redis", &ComparisonSettings { nodes: Some(nodes), ..ComparisonSettings::default() });
    assert_eq!(with_nodes(2).minorities(), Vec::<Vec<String>>::new());

    for nodes in 3..=9 {
        let experiment = with_nodes(nodes);
        let minorities = experiment.minorities();
        for host in experiment.sample.cluster().hosts() {
            let count = minorities.iter().filter(|minority| minority.contains(&host)).count();
            assert!((1..minorities.len()).contains(&count), "{host} of {nodes}");
        }
        for minority in minorities {
            assert_eq!(minority.iter().filter(|host| *host != REDIS_HOST).count(), (nodes - 1) / 2);
        }
    }
}

#[test]
fn a_named_nemesis_hits_the_nodes_and_redis() {
    for nemesis in ["amnesia", "rolling-restart", "pause"] {
        let settings = ComparisonSettings {
            situations: vec![NamedSituation::of_nemesis(nemesis)],
            ..ComparisonSettings::default()
        };
        let experiment =
            plan("redis", &settings).filter(|run| run.scenario.belongs_to(&Situation::Nemesis(nemesis.into())));

        let steps: Vec<_> = cases(&experiment).flat_map(|case| case.plan.schedule).collect();
        for host in ["n1", REDIS_HOST] {
            assert!(
                steps.iter().any(|step| step.fault.targets().contains(&Target::Host(host.into()))),
                "{nemesis}: {host}"
            );
        }
    }
}

#[test]
fn naming_a_situation_changes_none_of_its_runs() {
    let plans = |names: &[&str]| {
        let situations = names.iter().map(|name| NamedSituation::of_nemesis(name)).collect();
        let experiment =
            plan("crdt", &ComparisonSettings { situations, nodes: Some(3), ..ComparisonSettings::default() });
        cases(&experiment).map(|case| case.plan).collect::<Vec<_>>()
    };
    assert_eq!(plans(&[]), plans(&["node-loss", "partition"]));
}

#[test]
fn every_link_of_a_timed_run_has_the_whole_range_of_latencies() {
    let experiment = plan("redis", &ComparisonSettings::default())
        .filter(|run| run.scenario == Scenario::HEALTHY || run.scenario.has_long_fault());
    assert!(cases(&experiment).count() > 4);

    for case in cases(&experiment) {
        let links = case.varying_links();
        assert!(links.len() == 21 && links.values().all(|latencies_ms| *latencies_ms == [5, 10, 15]), "{links:?}");
    }
}

fn search(system: &str, nodes: usize) -> Profile {
    let experiment = plan(system, &ComparisonSettings { nodes: Some(nodes), ..ComparisonSettings::default() })
        .filter(|run| run.plan_seed == 0);
    let mut profile = experiment.run(&Jobs::quiet(), &|_, _| Ok(())).unwrap();
    experiment.search(&mut profile, Goal::EveryFamily, &Jobs::quiet(), &|_, _| Ok(())).unwrap();
    profile
}

#[test]
fn the_search_skips_what_the_guarantee_of_an_example_decides() {
    let searched_faults = |system| {
        let runs = search(system, 3).observations.into_iter().map(|observation| observation.run.scenario);
        let placements = runs.filter(|scenario| matches!(scenario, Scenario::Placement(_)));
        placements.map(|scenario| scenario.nemesis().to_owned()).collect::<BTreeSet<_>>()
    };
    assert_eq!(searched_faults("raft"), BTreeSet::new());
    assert_eq!(searched_faults("crdt"), ["none".to_owned(), "skew".to_owned()].into(), "a race needs no fault");
}

#[test]
fn a_lost_claim_gives_its_alias_twice_after_a_power_loss() {
    let card = Scorecard::new(&search("redis:fsync=everysec", 1));
    assert_eq!(
        [card.lost_writes.causes, card.duplicate_aliases.causes],
        [[Cause::PowerLoss].into(), [Cause::PowerLoss].into()]
    );
}
