//! Tests that the clients of a link shortener behave like a load balancer.

use std::collections::BTreeMap;

use netsplit::checker::{Kind, Operation};
use netsplit::judge::Overall;
use netsplit::nemesis::{CutKind, Fault};
use netsplit::pipeline::Trial;
use netsplit::plan::Plan;

use crate::operations::{on, plan, run};

fn outcome(attempt: &Operation<'_>) -> Kind {
    attempt.completion().expect("every attempt ends").kind
}

/// Returns the attempts of each request of the main phase.
fn requests(trial: &Trial) -> Vec<Vec<Operation<'_>>> {
    let mut requests: BTreeMap<u64, Vec<Operation<'_>>> = BTreeMap::new();
    for attempt in trial.recording.history.operations().expect("the events pair up") {
        let invocation = attempt.invocation();
        if trial.case.main_phase().contains(&invocation.time) {
            let first = trial.recording.retries.get(&invocation.index).unwrap_or(&invocation.index);
            requests.entry(*first).or_default().push(attempt);
        }
    }
    requests.into_values().collect()
}

fn count_unserved(trial: &Trial) -> usize {
    requests(trial).iter().filter(|attempts| attempts.iter().all(|attempt| outcome(attempt) != Kind::Ok)).count()
}

#[test]
fn only_an_attempt_without_effect_is_repeated_and_never_at_the_same_node() {
    let isolation = Fault::Isolate { kind: CutKind::Drop, hosts: on("n1") };
    let trial = run("quorum", "retarget", vec![(500, 2000, isolation), (3000, 2000, Fault::Crash { hosts: on("n2") })]);
    assert_eq!(trial.results.overall, Overall::Valid);
    assert!(trial.recording.retries.len() > 10);

    for attempts in requests(&trial) {
        for (position, [earlier, later]) in attempts.array_windows().enumerate() {
            assert_eq!(outcome(earlier), Kind::Fail);
            assert_eq!((earlier.f(), earlier.key(), earlier.argument()), (later.f(), later.key(), later.argument()));
            assert!(attempts[..=position].iter().all(|attempt| attempt.node() != later.node()));
        }
    }
}

#[test]
fn a_reboot_fails_only_the_write_that_finds_the_dead_connection() {
    let reboot = Fault::PowerLoss { hosts: on("n1"), torn_permille: 0 };
    let mut case = plan("crdt", "retarget", vec![(3000, 100, reboot)]).unwrap();

    // A request that is in progress during the reboot has an unknown outcome in any case.
    let busy_ms = case.start_ms + 2900..case.start_ms + 3200;
    case.plan.scripts.iter_mut().for_each(|script| script.retain(|request| !busy_ms.contains(&request.at_ms)));
    let without_retries = case.with_plan(Plan { retries_requests: false, ..case.plan.clone() }).unwrap();

    assert!(count_unserved(&Trial::run(without_retries).unwrap()) > 4);
    assert!(count_unserved(&Trial::run(case).unwrap()) <= 1);
}

#[test]
fn a_ping_stays_with_its_node() {
    let trial = run("ping-pong", "ping", vec![(1000, 2000, Fault::Crash { hosts: on("n1") })]);
    assert!(count_unserved(&trial) > 0);
    assert!(trial.recording.retries.is_empty());
}
