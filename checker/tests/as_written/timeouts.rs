//! Tests violations that need no search, in histories whose search gives up.

use netsplit_checker::Limits;
use netsplit_checker::linearizable::{Engine, Options, by_name};
use netsplit_checker::{Verdict, formats};

use super::{edn_history, sequential_history};

/// Checks `ending` after 40 updates that timed out, with every engine. Each of the updates may have taken effect,
/// because `update` writes a value that is read.
fn assert_verdict(model: &str, init: Option<&str>, [update, read]: [&str; 2], ending: &str, expected: &str) {
    let with_number = |template: &str, n: u32| template.replace('N', &(n % 20).to_string());
    let timeouts = (100..140).map(|n| format!("{n} invoke {}", with_number(update, n)));
    let reads = (0..20).map(|n| with_number(read, n));
    let text = edn_history(&timeouts.collect::<Vec<_>>().join(";"))
        + &sequential_history(&reads.collect::<Vec<_>>().join("; "))
        + ending;
    let history = formats::read(text.as_bytes(), None).expect("Jepsen's maps").history;

    let all_engines = [Engine::Own, Engine::General, Engine::Porcupine, Engine::Both];
    for engine in all_engines.into_iter().take(if cfg!(feature = "porcupine") { 4 } else { 2 }) {
        let options = Options { engine, limits: Limits { states: 15, ..Limits::default() }, ..Options::default() };
        let verdict = match by_name(model, init, options).expect("a known model").check(&history) {
            Verdict::Invalid(evidence) => format!("{}: {}", evidence[0].anomaly, evidence[0].summary),
            other => format!("{other:?}"),
        };
        assert!(verdict.starts_with(expected), "{model}, {engine:?}: {verdict}\n{ending}");
    }
}

const REGISTER: [&str; 2] = ["write N", "read -> N"];

#[test]
fn a_value_without_an_earlier_write_is_a_violation() {
    for ending in [
        sequential_history("read -> 99"),
        sequential_history("cas [99 1]"),
        sequential_history("cas [99 99]"),
        sequential_history("read -> 99; write 99"),
        edn_history("0 invoke write 99;0 fail write 99;0 invoke read;0 ok read 99"),
    ] {
        for init in [None, Some("0")] {
            assert_verdict("cas-register", init, REGISTER, &ending, "never-written");
        }
    }
}

#[test]
fn an_unwritten_value_is_a_violation_in_every_data_type() {
    for (model, operations, ending) in [
        ("fifo-queue", ["enqueue N", "dequeue -> N"], "dequeue -> 99"),
        ("unordered-queue", ["enqueue N", "dequeue -> N"], "dequeue -> 99; enqueue 99"),
        ("stack", ["push N", "pop -> N"], "pop -> 99"),
        ("set-lin", ["add N", "read -> [N]; remove N"], "read -> [99]"),
        ("kv", ["put \"N\"", "get -> \"N\""], "get -> \"99\""),
        ("kv", ["append \"N,\"", "get -> \"N,\"; put \"\""], "get -> \"1,99,2,\""),
        ("multi-register", ["txn [[:w :x N]]", "txn [[:r :x nil]] -> [[:r :x N]]"], "txn [[:r :y nil]] -> [[:r :y 1]]"),
    ] {
        assert_verdict(model, None, operations, &sequential_history(ending), "never-written");
    }
}

#[test]
fn a_stale_read_is_a_violation() {
    let stale = |init, ending, summary| {
        assert_verdict("cas-register", init, REGISTER, ending, &format!("stale-read: {summary}"));
    };
    let overwritten = sequential_history("write 50; write 51; read -> 50");
    let replaced = sequential_history("write 50; cas [50 51]; cas [51 52]; cas [50 53]");
    let initial = sequential_history("write 50; read -> 70");
    let empty = sequential_history("write 50; read -> nil");
    let timed_out = edn_history("1 invoke write 50;0 invoke read;0 ok read 50;2 invoke write 51")
        + &sequential_history("read -> 51; read -> 50");

    stale(None, &overwritten, "Write #80 set the register to 50");
    stale(None, &replaced, "Write #80 set the register to 50");
    stale(Some("70"), &initial, "Write #80 set the register to 50");
    stale(None, &empty, "Write #80 set the register to 50");
    stale(None, &timed_out, "Write #80 tried to set the register to 50");
}

#[test]
fn a_value_that_a_timeout_or_the_initial_state_explains_is_no_violation() {
    assert_verdict("cas-register", None, REGISTER, &sequential_history("write 50; read -> 3"), "Unknown");
    let concurrent = edn_history("0 invoke read;1 invoke write 99;0 ok read 99");
    assert_verdict("cas-register", None, REGISTER, &concurrent, "Unknown");
    assert_verdict("cas-register", Some("0"), REGISTER, &sequential_history("write 50; read -> nil"), "Unknown");
}
