//! Tests that a pass needs evidence, and warns about gaps.

use std::fmt::Write;
use std::fs;

use crate::program::CommandOutput;
use crate::saved_runs::{SMALL, row, run_in};

/// Checks sequential operations of the form `f argument -> result`, each by a process of its own. An operation without a
/// result times out, a single word is an event of the nemesis, and the final reads follow the `|`.
fn check(operations: &str, flags: &str) -> CommandOutput {
    let (main, final_reads) = operations.split_once(" | ").unwrap_or((operations, ""));
    let steps = main.split("; ").map(|step| (step, ""));
    let steps = steps.chain(final_reads.split_terminator("; ").map(|step| (step, ", :final? true")));

    let mut text = String::new();
    for (process, (step, mark)) in steps.enumerate() {
        let (request, result) =
            step.split_once(" -> ").map_or((step, None), |(request, result)| (request, Some(result)));
        let Some((f, argument)) = request.split_once(' ') else {
            writeln!(text, "{{:process :nemesis, :type :info, :f :{request}, :value nil}}").expect("a string grows");
            continue;
        };
        let completion = result.map_or(("info", argument), |result| ("ok", result));
        for (kind, value) in [("invoke", argument), completion] {
            writeln!(text, "{{:process {process}, :type :{kind}, :f :{f}, :value {value}{mark}}}")
                .expect("a string grows");
        }
    }

    let dir = tempfile::tempdir().expect("a temporary directory");
    fs::write(dir.path().join("h.edn"), text).expect("the directory is writable");
    run_in(dir.path(), &format!("check h.edn {flags}"))
}

#[test]
fn durable_and_eventual_work_for_every_data_type() {
    let append = "txn [[:append 1 7]] -> [[:append 1 7]]";
    let write = "txn [[:w 1 7]] -> [[:w 1 7]]";
    // Each entry has a write, the final read that has it and the final read that lacks it.
    for (write, has_it, lacks_it, init) in [
        ("write 7 -> 7", "read nil -> 7", "read nil -> nil", ""),
        ("write 7 -> 7", "read nil -> 7", "read nil -> 3", " --init 3"),
        ("add 7 -> 7", "read nil -> [7]", "read nil -> []", ""),
        ("add 7 -> 7", "read nil -> 7", "read nil -> 0", ""),
        ("add -7 -> -7", "read nil -> -7", "read nil -> 0", ""),
        ("add 7 -> 7", "read nil -> 107", "read nil -> 100", " --init 100"),
        (append, "txn [[:r 1 nil]] -> [[:r 1 [7]]]", "txn [[:r 1 nil]] -> [[:r 1 nil]]", ""),
        (write, "txn [[:r 1 nil]] -> [[:r 1 7]]", "txn [[:r 1 nil]] -> [[:r 1 nil]]", ""),
    ] {
        for (first, second, expected) in
            [(has_it, has_it, [0, 0]), (has_it, lacks_it, [0, 1]), (lacks_it, lacks_it, [1, 1])]
        {
            let history = format!("{write} | {first}; {second}");
            let codes = ["durable", "eventual"].map(|model| check(&history, &format!("--model {model}{init}")).code);
            assert_eq!(codes, expected, "{history}");
        }
    }
}

#[test]
fn a_counter_with_an_unknown_start_is_inconclusive() {
    let history = "add 1 -> 1; add 1 -> 1 | read nil -> 101";
    let codes = ["", " --init 99", " --init 100"].map(|init| check(history, &format!("--model durable{init}")).code);
    assert_eq!(codes, [2, 0, 1]);
}

#[test]
fn check_counts_the_hidden_writes_and_the_unread_keys() {
    let history =
        "write [1 1] -> [1 1]; write [1 2] -> [1 2]; write [2 1] -> [2 1] | read [1 nil] -> [1 2]; read [2 nil]";
    let output = check(history, "--model durable");
    assert_eq!(row(&output, "Lost writes").unwrap(), "none found among 1 write, but overwrites hide 1 more");

    let document: serde_json::Value =
        serde_json::from_str(&check(history, "--model durable --format json").stdout).unwrap();
    assert_eq!((&document["exit_code"], &document["untested"]["keys"]), (&0.into(), &1.into()));
}

#[test]
fn every_model_needs_a_response_that_could_depend_on_a_write() {
    for (model, write, unrelated, related) in [
        (
            "list-append",
            "txn [[:append 1 1]] -> [[:append 1 1]]",
            "txn [[:r 2 nil]] -> [[:r 2 nil]]",
            "txn [[:r 1 nil]] -> [[:r 1 [1]]]",
        ),
        (
            "rw-register",
            "txn [[:w 1 1]] -> [[:w 1 1]]",
            "txn [[:r 2 nil]] -> [[:r 2 nil]]",
            "txn [[:r 1 nil]] -> [[:r 1 1]]",
        ),
        ("fifo-queue", "enqueue 1 -> 1", "enqueue 2 -> 2", "dequeue nil -> 1"),
        ("unordered-queue(naive)", "enqueue 1", "dequeue nil", "dequeue nil -> 1"),
        ("unique-ids", "generate nil -> 1", "generate nil", "generate nil -> 2"),
    ] {
        let code = |rest: &str| check(&format!("{write}; {rest}"), &format!("--model {model}")).code;
        assert_eq!(code(unrelated), 2, "{model}");
        assert_eq!(code(related), 0, "{model}");
        assert_eq!(code(&format!("{related}; kill; start")), 2, "{model}");
    }
}

#[test]
fn a_kill_needs_an_earlier_effect_and_a_later_read_in_every_model() {
    for (model, history) in [
        ("unique-ids", "kill; generate nil; start; generate nil -> 1; generate nil -> 2"),
        ("fifo-queue", "enqueue 1 -> 1; dequeue nil -> 1; kill; start; enqueue 2 -> 2"),
        ("register", "write [1 1] -> [1 1]; read [1 nil] -> [1 1]; kill; start; read [2 nil] -> [2 nil]"),
    ] {
        assert_eq!(check(history, &format!("--model {model}")).code, 2, "{history}");
    }
}

#[test]
fn a_set_must_be_read_after_its_last_element() {
    for model in ["--model set", "--model set-full"] {
        let unread = "add 1 -> 1; read nil -> [1]; add 2 -> 2; read nil";
        let warns = |history: &str| check(history, model).stdout.contains("1 key without a final read");
        assert_eq!((warns(unread), warns(&format!("{unread} -> [1 2]"))), (true, false), "{model}");
    }
    assert_eq!(check("add 0 -> 0; read nil -> 0", "--model counter").code, 2);
}

#[test]
fn every_route_needs_the_same_evidence() {
    for (history, code, warns) in [
        ("write 1 -> 1; kill; read nil -> 1", 0, false),
        ("write 1 -> 1; pause; read nil -> 1; kill; read nil", 0, true),
        ("write 1 -> 1; read nil -> 1; kill; read nil", 2, false),
        ("read nil -> nil; write 1 -> 1", 2, false),
    ] {
        for flags in ["--model register", "--model register --engine general", "--ladder"] {
            let output = check(history, flags);
            assert_eq!((output.code, output.stdout.contains("warning")), (code, warns), "{history} {flags}");
        }
    }
}

#[test]
fn a_fault_that_ends_before_the_load_is_not_tested() {
    let dir = tempfile::tempdir().unwrap();
    let early = format!("run raft:timeout=3s --workload set --fault crash=n1,at=1s,for=1s {SMALL}");
    assert_eq!((run_in(dir.path(), &early).code, run_in(dir.path(), "check latest").code), (2, 2));

    let run = run_in(dir.path(), &format!("{early} --fault crash=n2,at=10s,for=1s"));
    let stored = run_in(dir.path(), "check latest");
    for output in [run, stored] {
        let warning = "warning: The pass does not cover 1 fault that ended before the load had an effect.";
        assert_eq!((output.code, output.stdout.contains(warning)), (0, true), "{}", output.stdout);
    }
}

#[test]
fn a_capsule_of_another_revision_replays_if_its_evidence_is_judged_differently() {
    let dir = tempfile::tempdir().unwrap();
    run_in(dir.path(), &format!("run raft:timeout=3s --workload set --fault crash=n1,at=1s,for=1s {SMALL}"));
    let capsule = fs::read_to_string(dir.path().join("latest/capsule.json")).unwrap();
    assert!(capsule.contains("\"vacuous\""));

    let mut older: serde_json::Value = serde_json::from_str(&capsule.replace("\"vacuous\"", "\"valid\"")).unwrap();
    older["simulator"] = 0.into();
    fs::write(dir.path().join("older.json"), older.to_string()).unwrap();
    assert_eq!(run_in(dir.path(), "replay older.json").code, 2);
}
