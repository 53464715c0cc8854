//! Tests the playground without a browser.

use netsplit_checker::{History, Operation, Outcome};
use rand::seq::IndexedRandom;
use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;
use serde_json::{Value, json};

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

fn random_action(rng: &mut ChaCha8Rng, scenario: &PageState) -> Action {
    let (nodes, hosts, page) = (scenario.nodes(), scenario.hosts(), scenario.steps.len());
    let (node, host) = (nodes.choose(rng).unwrap(), hosts.choose(rng).unwrap());
    let requests = if scenario.is_ping_pong() {
        vec![format!("ping {node}"), format!("count {node} n1")]
    } else {
        let writes =
            [format!("create {node} p{page}"), format!("claim {node} a p{page}"), format!("update {node} a p{page}")];
        [&writes[..], &[format!("read {node} a")]].concat()
    };
    let faults = ["partition", "crash", "power-off", "replace", "restart", "slow", "skew"]
        .map(|fault| format!("{fault} {host}"));
    let others =
        [&faults[..], &["heal", "wait", "reconnect", "cut-link n1 n2", "heal-link n1 n2"].map(str::to_owned)].concat();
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
        let mut scenario = PageState::parse(&playground, Query(&fields(&format!("system={systems}")))).unwrap();
        let mut runs = DesignRun::all(&playground, &scenario).unwrap();
        for _ in 0..10 {
            let now_ms = DesignRun::now_ms(&scenario, &runs);
            scenario.steps.push(Step { at_ms: now_ms, action: random_action(&mut rng, &scenario) });
            let restored = PageState::parse(&playground, Query(&fields(&scenario.address("/")))).unwrap();
            assert_eq!(restored.steps, scenario.steps);
            let past = |runs: &[DesignRun]| -> History {
                let events = runs.iter().flat_map(|run| run.trial.recording.history.events());
                events.filter(|event| to_millis(event.time) < now_ms).collect()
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
            |scenario: &PageState| challenge.is_solved_by(scenario, &DesignRun::all(&playground, scenario).unwrap()[0]);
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
fn an_event_after_the_last_step_solves_no_challenge() {
    let playground = playground();
    // The old primary still has the write, and only a final read is stale.
    for (name, step_count) in [("failover", 3), ("failover", 5), ("stale-quorum", 3)] {
        let scenario = command::apply(&playground, "solve", Query(&fields(&format!("challenge={name}")))).unwrap();
        let challenge = scenario.challenge.unwrap();
        assert!(!challenge.is_solved_after(&playground, &scenario, step_count).unwrap(), "{name} after {step_count}");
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
        ("steps=2000.cut-link.n1.n1", "is not a step"),
        ("do=cut-link.n1.n4&now=2000", "the nodes are"),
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
    assert!(page.contains("(the node could not reach Redis)"), "{page}");
}

/// Returns the anomalies of a scenario, and the operations that the page marks, each as its function and its key.
fn anomalies_and_marks(address: &str) -> (Vec<String>, Vec<String>) {
    let scenario = PageState::parse(&playground(), Query(&fields(address))).unwrap();
    let run = DesignRun::all(&playground(), &scenario).unwrap().remove(0);
    let evidence: Vec<u64> = run.anomalies.iter().flat_map(|anomaly| run.evidence(anomaly)).collect();
    let mut operations = run.operations();
    operations.retain(|operation| evidence.contains(&operation.index()));
    assert!(operations.iter().all(|operation| matches!(operation.outcome(), Outcome::Ok(_))), "{address}");
    let describe = |operation: &Operation<'_>| format!("{} {}", operation.f(), operation.key()).replace('"', "");
    (run.anomalies.iter().map(|anomaly| anomaly.name.clone()).collect(), operations.iter().map(describe).collect())
}

#[test]
fn every_link_with_an_anomaly_is_marked() {
    let claims =
        "2050.claim.n1.a.soup~2150.claim.n3.a.pizza~2250.claim.n1.b.rice~2350.claim.n3.b.cake~2450.claim.n1.c.tea";
    let (anomalies, marks) = anomalies_and_marks(&format!("system=crdt&steps=2000.partition.n3~{claims}"));
    assert_eq!(anomalies, ["lost", "lost", "double-claim", "double-claim"]);
    assert_eq!(marks[..4], ["claim a", "claim a", "claim b", "claim b"]);
    assert!(marks[4..].iter().all(|mark| mark == "read a" || mark == "read b"), "{marks:?}");

    let steps = "2000.claim.n1.a.soup~2150.claim.n1.b.rice~2250.update.n1.b.tea~2400.crash.redis~2450.power-off.redis";
    let (_, marks) = anomalies_and_marks(&format!("system=redis-everysec&steps={steps}"));
    assert!(
        ["claim a", "claim b", "write b", "read a", "read b"].iter().all(|mark| marks.contains(&(*mark).to_owned())),
        "{marks:?}"
    );
}

#[test]
fn a_write_that_misses_an_earlier_write_is_an_anomaly_too() {
    for (system, request, anomaly) in [("quorum:r=1:w=1", "update", "not-linearizable"), ("crdt", "claim", "lost")] {
        let steps = format!("2000.partition.n3~2050.create.n1.soup~2150.{request}.n3.36fBTQ.pizza");
        let (anomalies, marks) = anomalies_and_marks(&format!("system={system}&steps={steps}"));
        assert!(anomalies == [anomaly] && marks.len() >= 2, "{system}: {anomalies:?} {marks:?}");
        let connected = steps.replace("2000.partition.n3~", "").replace("2150", "4000");
        assert_eq!(anomalies_and_marks(&format!("system={system}&steps={connected}")), (vec![], vec![]), "{system}");
    }
}

/// Returns the `main` element of a page.
fn page_at(address: &str) -> String {
    let Ok(Reply::Page(page)) = playground().respond(&fields(address)) else { panic!("{address} is valid") };
    page[page.find("<main>").unwrap()..page.find("</main>").unwrap()].to_owned()
}

fn timeline_at(address: &str) -> Value {
    let page = page_at(address);
    let attribute = page.split_once("data-timeline=\"").unwrap().1.split('"').next().unwrap();
    serde_json::from_str(&attribute.replace("&quot;", "\"")).unwrap()
}

/// Returns the latest view of the host at this position.
fn card_at(address: &str, host: usize) -> Value {
    timeline_at(address)["hosts"][host][1].as_array().unwrap().last().unwrap()[1].clone()
}

#[test]
fn steps_that_test_little_are_not_called_inconclusive() {
    let page = page_at("system=ping-pong&steps=2000.partition.n1~2050.ping.n1~2150.crash.n1");
    assert!(page.contains(r#"data-verdict="vacuous">no violation so far"#), "{page}");
    assert!(!page.contains("inconclusive") && !page.contains("monotonic"), "{page}");
}

#[test]
fn only_a_write_may_still_take_effect() {
    for system in ["redis", "redis-wait", "raft"] {
        let steps = format!("system={system}&steps=2000.claim.n1.a.soup~2500.partition.n1");
        assert!(page_at(&format!("{steps}~2550.update.n1.a.rice")).contains("take effect"), "{system}");
        assert!(!page_at(&format!("{steps}~2550.read.n1.a")).contains("take effect"), "{system}");
    }
}

#[test]
fn a_missed_quorum_is_not_mistaken_for_the_size_of_the_cluster() {
    let page = page_at("system=quorum&nodes=4&steps=2000.partition.n1.n2~2050.create.n1.soup");
    assert!(page.contains("the quorum is 3, but 2 replied"), "{page}");
}

#[test]
fn an_anomaly_has_its_deciding_event_and_says_when_netsplit_healed_a_fault() {
    let steps = "system=crdt&steps=2000.partition.n1~2050.claim.n1.a.soup~2200.claim.n2.a.rice";
    let page = page_at(steps);
    assert!(page.contains("when only n1 had it") && page.contains("netsplit healed 1 fault by itself"), "{page}");
    assert!(!page_at(&format!("{steps}~2400.heal")).contains("by itself"));
}

#[test]
fn a_lost_ping_is_described_with_both_counts() {
    let page =
        page_at("system=ping-pong-volatile&steps=2000.ping.n1~2200.ping.n1~2600.crash.n1~2700.restart.n1~2900.ping.n1");
    assert!(page.contains("n1 acknowledged 3 pings, but the highest count in the final reads is 2."), "{page}");
}

#[test]
fn a_page_that_is_written_twice_neither_causes_nor_hides_an_anomaly() {
    let writes = "steps=2000.create.n1.soup~2300.update.n1.36fBTQ.rice~3300.update.n1.36fBTQ.soup";
    let read_back = format!("system=redis&{writes}~3600.read.n2.36fBTQ~3900.create.n1.rice~4200.create.n2.rice");
    assert_eq!(anomalies_and_marks(&read_back), (vec![], vec![]));
    assert!(page_at(&read_back).contains("→ soup (2)"));

    let (anomalies, _) = anomalies_and_marks(&format!("system=redis-everysec&{writes}~3400.power-off.redis"));
    assert_eq!(anomalies, [netsplit_compare::metrics::anomaly::LOST_WRITE]);
}

#[test]
fn a_challenge_stays_solved_only_while_its_solution_is_among_the_steps() {
    let solution = "challenge=lost-write&steps=2000.create.n1.soup~2200.power-off.redis~2250.restart.redis";
    let rewrite = fields(&format!("{solution}&do=create.n2.soup&now=3000"));
    let scenario = command::apply(&playground(), "create.n2.soup", Query(&rewrite)).unwrap();
    let is_solved = |scenario: &PageState| page_at(&scenario.address("/")).contains("Solved.");

    assert!(is_solved(&scenario));
    assert!(!is_solved(&PageState { solved_after: Some(1), ..scenario.clone() }));
    assert!(!is_solved(&scenario.with_steps(scenario.steps[1..].to_vec())));
}

#[test]
fn a_cut_link_affects_only_its_ends_until_it_is_repaired() {
    let cut = "system=redis&steps=2000.cut-link.n1.redis";
    for (steps, is_served) in [
        ("2100.create.n1.a", false),
        ("2100.create.n2.a", true),
        ("2050.heal-link.n2.redis~2100.create.n1.a", false),
        ("2050.reconnect~2100.create.n1.a", false),
        ("2050.heal-link.redis.n1~2100.create.n1.a", true),
        ("2050.heal~2100.create.n1.a", true),
    ] {
        assert_eq!(timeline_at(&format!("{cut}~{steps}"))["requests"][0]["is_served"], is_served, "{steps}");
    }
}

#[test]
fn a_card_shows_what_is_on_disk_even_while_its_host_is_down() {
    for (system, steps, host, storage) in [
        ("redis-everysec", "create.n1.soup", 3, "unsynced"),
        ("redis-everysec", "create.n1.soup~2200.wait", 3, "synced"),
        ("redis-everysec", "create.n1.soup~2200.crash.redis", 3, "unsynced"),
        ("redis-everysec", "create.n1.soup~2200.crash.redis~2300.power-off.redis", 3, "lost-unsynced"),
        ("redis", "create.n1.soup~2200.power-off.redis", 3, "synced"),
        ("ping-pong", "ping.n1~2200.crash.n1", 0, "synced"),
        ("ping-pong", "ping.n1", 1, "memory"),
        ("ping-pong-volatile", "ping.n1~2200.crash.n1", 0, "lost-memory"),
    ] {
        let card = card_at(&format!("system={system}&steps=2000.{steps}"), host);
        assert_eq!(card["holds"][0]["storage"], storage, "{system}: {steps}");
    }
}

#[test]
fn a_card_shows_the_version_or_the_term_and_the_log() {
    let card = |system: &str| card_at(&format!("system={system}&steps=2000.create.n1.soup~2400.crash.n2"), 1);
    assert_eq!(card("quorum")["holds"][0]["version"], "v1 by n1");

    let follower = card("raft");
    assert_eq!(follower["term"], "term 1");
    assert_eq!(follower["log"][1], json!({ "index": 2, "term": 1, "value": 0, "storage": "synced" }));
}

#[test]
fn the_message_that_spreads_a_write_has_its_name_and_its_page() {
    for (system, word) in [
        ("redis", "SET"),
        ("redis-failover", "replicate"),
        ("quorum", "store"),
        ("raft", "append"),
        ("crdt", "gossip"),
        ("tables", "commit"),
    ] {
        let timeline = timeline_at(&format!("system={system}&steps=2000.create.n1.soup~2400.wait"));
        let messages = timeline["messages"].as_array().unwrap();
        assert!(messages.iter().any(|message| message["word"] == word && message["value"] == 0), "{system}");
        assert!(messages.iter().all(|message| message["word"] != ""), "{system}");
    }
}

#[test]
fn a_canceled_request_gets_no_page() {
    for is_canceled in [false, true] {
        let playground = playground().with_cancel_flag(Arc::new(AtomicBool::new(is_canceled)));
        assert_eq!(playground.respond(&[]).is_err(), is_canceled);
    }
}

#[test]
fn the_students_own_stale_read_is_highlighted() {
    let steps =
        "2000.create.n1.soup~2300.read.n2.36fBTQ~2500.partition.n2~2600.update.n1.36fBTQ.rice~2900.read.n2.36fBTQ";
    for system in ["quorum-weak", "quorum:r=1:w=1", "redis-stale-cache"] {
        let steps = if system == "redis-stale-cache" { steps.replace("~2500.partition.n2", "") } else { steps.into() };
        let scenario =
            PageState::parse(&playground(), Query(&fields(&format!("system={system}&steps={steps}")))).unwrap();
        let run = DesignRun::all(&playground(), &scenario).unwrap().remove(0);
        let evidence = run.evidence(&run.anomalies[0]);
        let operations = run.operations();
        assert_eq!([1, 3].map(|position| evidence.contains(&operations[position].index())), [false, true], "{system}");
    }
}

#[test]
fn a_failed_request_shows_the_reason_that_the_node_recorded() {
    for (system, reason) in [
        ("redis", "the node could not reach Redis"),
        ("quorum", "the quorum is 2, but 1 replied"),
        ("raft", "the node found no leader with a majority"),
    ] {
        let playground = playground();
        let address = format!("system={system}&steps=2000.partition.n1~5000.create.n1.soup~8000.wait");
        let scenario = PageState::parse(&playground, Query(&fields(&address))).unwrap();
        let runs = DesignRun::all(&playground, &scenario).unwrap();

        let pane = pane::render(&scenario, 0, &runs[0], &(0..9000)).into_string();
        assert!(pane.contains(&format!("({reason})")), "{system}: {pane}");
    }
}
