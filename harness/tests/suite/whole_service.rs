//! Tests that runs cover the whole API, and match their headers.

use std::collections::BTreeSet;
use std::fs;
use std::time::Duration;

use netsplit::pipeline::Trial;
use netsplit::plan::{CLIENTS, Case, Config, Latency};
use netsplit::registry::Registry;
use netsplit_checker::{Kind, Value};
use netsplit_core::plan::Delay;
use netsplit_systems::shortener::short_code;

use crate::saved_runs::{latest_trial, run_in};

const SMALL: &str = "--nodes 2 --duration 3s --rate 20 --jobs 1 --no-shrink --out .";

#[test]
fn the_second_seed_checks_a_response_to_every_request() {
    let dir = tempfile::tempdir().unwrap();
    for (system, requests) in [
        ("redis", "cas claim clicks create delete delete-if fenced-cas head read txn-write write write-unless"),
        ("crdt", "claim clicks create delete delete-if head read write"),
        ("quorum", "create delete head read write"),
        ("quorum:versions=timestamp", "create delete head put read"),
        ("ping-pong", "count counts ping total"),
    ] {
        let run = run_in(dir.path(), &format!("run {system} --seed 1 {SMALL}"));
        assert!(run.code == 0 && run.stdout.contains("Correct responses"), "{}", run.combined_output());

        let history = latest_trial(dir.path()).recording.history;
        let responses = history.events().filter(|event| event.kind == Kind::Ok);
        let names: BTreeSet<&str> = responses.filter_map(|event| event.f.strip_prefix("quiet-")).collect();
        assert_eq!(Vec::from_iter(names).join(" "), requests, "{system}");
    }
}

#[test]
fn a_weak_design_with_a_bug_gives_a_wrong_response() {
    let dir = tempfile::tempdir().unwrap();
    run_in(dir.path(), &format!("run crdt-resurrects --workload link-api --nemesis none {SMALL}"));
    assert!(fs::read_to_string(dir.path().join("latest/results.json")).unwrap().contains("wrong-response"));
}

#[test]
fn a_crdt_may_lose_a_create_that_follows_a_delete() {
    let dir = tempfile::tempdir().unwrap();
    let scenario = "crdt --workload link-api --nemesis mid-write+late+lull --seed 94000000000 --nodes 3";
    let run = run_in(dir.path(), &format!("run {scenario} --no-shrink --out ."));
    assert!(run.code == 0 && run.stdout.contains("a race with a delete"), "{}", run.stdout);
}

fn long_case(workload: &str, minutes: u64) -> Case {
    let config = Config {
        system: "quorum".into(),
        workload: workload.into(),
        nemesis: "none".into(),
        time_limit: Duration::from_mins(minutes),
        nodes: 3,
        clients: 2,
        ..Config::default()
    };
    Case::generate(0, &config, &Registry::builtin()).expect("the config is valid")
}

#[test]
fn the_setup_of_a_long_run_creates_every_link() {
    let mut case = long_case("crowd", 1);
    case.plan.length_ms = case.start_ms + 1;
    case.plan.clear_final_ops();

    let Trial { case, recording, .. } = Trial::run(case).unwrap();
    let creates = recording.history.events().filter(|event| event.kind == Kind::Ok && event.f == "create");
    let links: BTreeSet<&Value> = creates.map(|event| event.key).collect();
    assert_eq!(links.len(), case.setup.len());
}

#[test]
fn the_links_of_a_long_set_have_distinct_codes() {
    let case = long_case("set", 17);
    let urls = case.finale[0].string_args();
    assert_eq!(urls.iter().map(|url| short_code(url)).collect::<BTreeSet<_>>().len(), urls.len());
}

#[test]
fn the_final_read_of_a_large_set_can_outlast_a_hundred_timeouts() {
    let mut case = long_case("set", 2);
    let plan = &mut case.plan;
    plan.scripts = vec![Vec::new()];
    plan.nodes.truncate(1);
    plan.finale_nodes.truncate(1);
    plan.latencies = vec![Latency { a: "n1".into(), b: CLIENTS.into(), ms: Delay::Fixed(15) }];
    plan.length_ms = 100;
    plan.recovery_ms = 100;
    plan.deadline_ms = 70;

    let recording = Trial::run(case).unwrap().recording;
    assert!(recording.panicked.is_none() && recording.simulated.as_millis() > 8700, "{:?}", recording.simulated);
}

#[test]
fn no_request_uses_a_connection_that_redis_has_closed() {
    let dir = tempfile::tempdir().unwrap();
    let scenario = "redis --workload retarget --fault crash=redis,at=3100ms,for=100ms --duration 5s --rate 5";
    run_in(dir.path(), &format!("run {scenario} --out ."));

    let history = latest_trial(dir.path()).recording.history;
    let after_restart: Vec<_> = history.events().filter(|event| event.time.as_millis() > 3500).collect();
    assert!(after_restart.len() > 10, "{after_restart:?}");
    assert!(after_restart.iter().all(|event| event.error.is_none()), "{after_restart:?}");
}

#[test]
fn a_redirect_succeeds_while_redis_cannot_count_its_click() {
    let dir = tempfile::tempdir().unwrap();
    run_in(
        dir.path(),
        &format!("run redis --workload retarget --fault disk=redis,trouble=full,at=3500ms,for=1s {SMALL}"),
    );

    // Redis exits at its first write, which must be a click.
    let mut case = latest_trial(dir.path()).case;
    case.plan.scripts.iter_mut().for_each(|script| script.retain(|planned| planned.op.f == "read"));
    let recording = Trial::run(case).unwrap().recording;

    let payloads = recording.contents.pair_with_prefixes(&recording.record.messages);
    let mut responses = payloads.map(|(_, payload)| String::from_utf8_lossy(payload));
    assert!(responses.any(|response| response.starts_with("HTTP/1.1 302") && response.contains("effect: unknown")));
}

#[test]
fn only_a_redirect_that_was_counted_is_an_acknowledged_click() {
    let dir = tempfile::tempdir().unwrap();
    for (system, host) in [("redis", "redis"), ("redis-cache", "n1"), ("redis-ring", "n1")] {
        let fault = format!("disk={host},trouble=full,at=3500ms,for=1s");
        let run = run_in(dir.path(), &format!("run {system} --workload counter --fault {fault} {SMALL}"));
        assert_eq!(run.code, 0, "{}", run.combined_output());

        let history = latest_trial(dir.path()).recording.history;
        let mut errors = history.events().filter_map(|event| event.error);
        assert!(errors.any(|error| error.contains("302")), "{system}");
    }
}

#[test]
fn the_flags_that_the_seed_chose_repeat_its_run_and_its_header() {
    let dir = tempfile::tempdir().unwrap();
    let run = |flags: &str| {
        let stdout = run_in(dir.path(), format!("run quorum --seed 1 --rate 2 --out . {flags}").trim_end()).stdout;
        let capsule: serde_json::Value =
            serde_json::from_slice(&fs::read(dir.path().join("latest/capsule.json")).unwrap()).unwrap();
        (stdout.lines().next().unwrap().to_owned(), capsule["plan"].clone(), stdout)
    };

    let (header, plan, stdout) = run("");
    let flags = stdout.split('`').nth(1).unwrap();
    let (fixed_header, fixed_plan, _) = run(flags);
    assert_eq!((&fixed_header, fixed_plan), (&header, plan));
    assert_ne!(run(&flags.replace("--duration ", "--duration 1")).0, header);
}

#[test]
fn a_fault_that_ends_before_the_load_gets_a_warning_and_its_own_header() {
    let dir = tempfile::tempdir().unwrap();
    let headers = [("2s", true), ("2001ms", false)].map(|(start, warns)| {
        let run = run_in(dir.path(), &format!("run quorum --fault crash=n1,at={start},for=1s {SMALL}"));
        assert_eq!(run.stderr.contains("the load starts at 3 s"), warns, "{}", run.stderr);
        run.stdout.lines().next().unwrap().to_owned()
    });
    assert_ne!(headers[0], headers[1]);
}

#[test]
fn repeated_creates_do_not_prevent_a_verdict_on_session_guarantees() {
    let dir = tempfile::tempdir().unwrap();
    for (system, code) in [("quorum", 0), ("crdt", 1)] {
        run_in(
            dir.path(),
            &format!("run {system} --workload retarget --nemesis none --duration 3s --clients 2 --out ."),
        );
        assert_eq!(run_in(dir.path(), "check latest --model read-your-writes").code, code, "{system}");
    }
}

#[test]
fn the_result_of_an_append_is_only_an_acknowledgment() {
    let dir = tempfile::tempdir().unwrap();
    for (result, read, code) in [("", "a", 0), ("v1", "a", 0), ("v1", "", 1)] {
        let history = serde_json::json!([
            {"ClientId": 0, "Input": {"Op": "Append", "Key": "k", "Value": "a"}, "Call": 1, "Output": {"Value": result}, "Return": 2},
            {"ClientId": 0, "Input": {"Op": "Get", "Key": "k"}, "Call": 3, "Output": {"Value": read}, "Return": 4},
        ]);
        fs::write(dir.path().join("h.json"), history.to_string()).unwrap();
        assert_eq!(run_in(dir.path(), "check h.json").code, code, "{result}, {read}");
    }
}
