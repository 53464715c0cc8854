//! Tests the playground without a browser.

use netsplit_checker::{Event, Operation, Outcome};
use rand::seq::IndexedRandom;
use rand::{Rng, SeedableRng};
use rand_chacha::ChaCha8Rng;

use super::challenges::CHALLENGES;
use super::step::{Action, Step};
use super::*;
use crate::lessons::playback::to_millis;

fn playground() -> Playground {
    Playground::new(&Registry::builtin(), None).unwrap()
}

fn fields(address: &str) -> Vec<(String, String)> {
    let pairs = address.trim_start_matches("/?").split('&').filter_map(|field| field.split_once('='));
    pairs.map(|(name, value)| (name.to_owned(), value.to_owned())).collect()
}

fn random_action(rng: &mut ChaCha8Rng, scenario: &Scenario) -> Action {
    let (nodes, hosts, page) = (scenario.nodes(), scenario.hosts(), scenario.steps.len());
    let (node, host) = (nodes.choose(rng).unwrap(), hosts.choose(rng).unwrap());
    let requests = if scenario.is_ping_pong() {
        vec![format!("ping {node}"), format!("count {node} n1")]
    } else {
        let writes =
            [format!("create {node} p{page}"), format!("claim {node} a p{page}"), format!("update {node} a p{page}")];
        [&writes[..], &[format!("read {node} a")]].concat()
    };
    let faults = ["partition", "crash", "power-off", "restart", "slow", "skew"].map(|fault| format!("{fault} {host}"));
    let others = [&faults[..], &["heal".to_owned(), "wait".to_owned()]].concat();
    let text = if rng.random() { requests } else { others }.choose(rng).unwrap().clone();
    Action::from_words(&text.split(' ').collect::<Vec<_>>()).unwrap()
}

#[test]
fn adding_a_step_never_changes_the_earlier_history_and_the_address_restores_the_steps() {
    let (playground, mut rng) = (playground(), ChaCha8Rng::seed_from_u64(0));
    let mut compared_events = 0;
    for systems in
        ["redis&versus=crdt", "raft&versus=quorum:timeout=2s", "redis-failover&versus=redis-cache", "ping-pong"]
    {
        let mut scenario = Scenario::parse(&playground, Query(&fields(&format!("system={systems}")))).unwrap();
        let mut runs = DesignRun::all(&playground, &scenario).unwrap();
        for _ in 0..10 {
            let now_ms = DesignRun::now_ms(&scenario, &runs);
            scenario.steps.push(Step { at_ms: now_ms, action: random_action(&mut rng, &scenario) });
            let restored = Scenario::parse(&playground, Query(&fields(&scenario.address("/")))).unwrap();
            assert_eq!(restored.steps, scenario.steps);
            let past = |runs: &[DesignRun]| -> Vec<Event> {
                let events = runs.iter().flat_map(|run| &run.trial.recording.history.events);
                events.filter(|event| to_millis(event.time) < now_ms).cloned().collect()
            };
            let expected = past(&runs);
            runs = DesignRun::all(&playground, &restored).unwrap();
            assert_eq!(past(&runs), expected, "{}", scenario.address("/"));
            compared_events += expected.len();
        }
    }
    assert!(compared_events > 300, "{compared_events}");
}

#[test]
fn each_solution_solves_its_challenge_and_needs_a_fault() {
    let playground = playground();
    for challenge in &CHALLENGES {
        let query = fields(&format!("challenge={}", challenge.name));
        let mut scenario = command::apply(&playground, "solve", Query(&query)).unwrap();
        let is_solved =
            |scenario: &Scenario| challenge.is_solved_by(&DesignRun::all(&playground, scenario).unwrap()[0]);
        assert_eq!(is_solved(&scenario), challenge.is_possible, "{}", challenge.name);
        let crash = Step { at_ms: 20_000, action: Action::from_words(&["crash", "n2"]).unwrap() };
        if ["failover", "clock"].contains(&challenge.name) {
            assert!(!is_solved(&scenario.with_steps([&scenario.steps[..], &[crash]].concat())), "{}", challenge.name);
        }
        scenario.steps.retain(|step| step.action.request().is_some());
        assert!(!is_solved(&scenario), "{}", challenge.name);
    }
}

#[test]
fn a_bad_address_gets_its_reason_as_text() {
    let too_many: Vec<String> = (0..101).map(|index| format!("{}.heal", 2000 + index)).collect();
    for (address, expected) in [
        ("system=<b>", "&lt;b&gt;"),
        ("system=etcd", "etcd"),
        ("system=leader", "cannot serve these requests"),
        ("system=crdt&versus=ping-pong", "cannot serve these requests"),
        ("system=quorum:r=4", "at most 3"),
        ("nodes=8", "1 to 7 nodes"),
        ("nodes=many", "whole number"),
        ("saved=all", "netsplit playground RUN"),
        ("challenge=nothing", "no challenge"),
        ("steps=create.n1.soup", "start with a time"),
        ("steps=2000.dance", "is not a step"),
        ("steps=2000.ping.n1", "no request"),
        ("steps=2000.crash.n4", "the nodes are n1, n2, n3"),
        ("steps=2000.create.redis.a", "the nodes are"),
        ("steps=2000.heal~2000.heal", "must rise"),
        ("steps=300001.heal", "300 seconds"),
        (&format!("steps={}", too_many.join("~")), "100 steps"),
        ("steps=2000.create.n1.a~2500.update.n1.b.a", "An earlier step has the page"),
        ("do=create&now=2000&node=n1&page=<i>", "&lt;i&gt;"),
        ("do=restart&now=2000&host=n1", "is running"),
        ("do=partition&now=2000", "Select the hosts"),
    ] {
        let page = playground().respond(&fields(address)).err().unwrap_or_else(|| panic!("{address}")).to_html();
        assert!(page.contains(expected), "{address}: {}", &page[page.find("<main>").unwrap()..][..300]);
    }
}

#[test]
fn a_failed_request_shows_only_its_reason() {
    let query = fields("system=redis&steps=2000.partition.n3~2050.claim.n3.lunch.soup");
    let Ok(Reply::Page(page)) = playground().respond(&query) else { panic!("the address is valid") };
    assert!(page.contains("(Redis is not reached: no connection to redis)"), "{page}");
}

/// Returns the anomalies of a scenario, and the operations that the page marks, each as its function and its key.
fn anomalies_and_marks(address: &str) -> (Vec<String>, Vec<String>) {
    let scenario = Scenario::parse(&playground(), Query(&fields(address))).unwrap();
    let run = DesignRun::all(&playground(), &scenario).unwrap().remove(0);
    let evidence: Vec<u64> = run.anomalies.iter().flat_map(|anomaly| run.evidence(anomaly)).collect();
    let mut operations = run.operations();
    operations.retain(|operation| evidence.contains(&operation.index()));
    assert!(operations.iter().all(|operation| matches!(operation.outcome(), Outcome::Ok(_))), "{address}");
    let describe =
        |operation: &Operation<'_>| format!("{} {}", operation.f(), operation.invocation.key).replace('"', "");
    (run.anomalies.iter().map(|anomaly| anomaly.name.clone()).collect(), operations.iter().map(describe).collect())
}

#[test]
fn every_link_with_an_anomaly_is_marked() {
    let claims =
        "2050.claim.n1.a.soup~2150.claim.n3.a.pizza~2250.claim.n1.b.rice~2350.claim.n3.b.cake~2450.claim.n1.c.tea";
    let (anomalies, marks) = anomalies_and_marks(&format!("system=crdt&steps=2000.partition.n3~{claims}"));
    assert_eq!(anomalies, ["double-claim"; 2]);
    assert_eq!(marks, ["claim a", "claim a", "claim b", "claim b"]);

    let steps = "2000.claim.n1.a.soup~2150.claim.n1.b.rice~2250.update.n1.b.tea~2400.crash.redis~2450.power-off.redis";
    let (_, marks) = anomalies_and_marks(&format!("system=redis-everysec&steps={steps}"));
    assert!(
        ["claim a", "claim b", "write b", "read a", "read b"].iter().all(|mark| marks.contains(&(*mark).to_owned())),
        "{marks:?}"
    );
}

#[test]
fn a_write_that_misses_an_earlier_write_is_an_anomaly_too() {
    for (system, request) in [("quorum:r=1:w=1", "update"), ("crdt", "claim")] {
        let steps = format!("2000.partition.n3~2050.create.n1.soup~2150.{request}.n3.36fBTQ.pizza");
        let (anomalies, marks) = anomalies_and_marks(&format!("system={system}&steps={steps}"));
        assert!(anomalies == ["not-linearizable"] && marks.len() >= 2, "{system}: {anomalies:?} {marks:?}");
        let connected = steps.replace("2000.partition.n3~", "").replace("2150", "4000");
        assert_eq!(anomalies_and_marks(&format!("system={system}&steps={connected}")), (vec![], vec![]), "{system}");
    }
}

#[test]
fn an_inconclusive_verdict_names_what_was_not_tested() {
    let query = fields("system=ping-pong&steps=2000.partition.n1~2050.ping.n1~2150.crash.n1");
    let Ok(Reply::Page(page)) = playground().respond(&query) else { panic!("the address is valid") };
    assert!(page.contains("something untested (monotonic"), "{}", &page[page.find("Verdict").unwrap()..][..300]);
}

#[test]
fn the_students_own_stale_read_is_highlighted() {
    let steps =
        "2000.create.n1.soup~2300.read.n2.36fBTQ~2500.partition.n2~2600.update.n1.36fBTQ.rice~2900.read.n2.36fBTQ";
    for system in ["quorum-weak", "quorum:r=1:w=1", "redis-stale-cache"] {
        let steps = if system == "redis-stale-cache" { steps.replace("~2500.partition.n2", "") } else { steps.into() };
        let scenario =
            Scenario::parse(&playground(), Query(&fields(&format!("system={system}&steps={steps}")))).unwrap();
        let run = DesignRun::all(&playground(), &scenario).unwrap().remove(0);
        let evidence = run.evidence(&run.anomalies[0]);
        let operations = run.operations();
        assert_eq!([1, 3].map(|position| evidence.contains(&operations[position].index())), [false, true], "{system}");
    }
}
