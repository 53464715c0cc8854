//! Tests the simulated TCP as the clients of a whole run see it. `extended/sockets` compares single calls with Linux.

#![expect(clippy::unwrap_used, reason = "a failed step fails the test")]

use std::fs;

use crate::program::{netsplit, run_expecting_exit};

/// Runs a system with the faults in `schedule`, expects a valid run, and returns its history.
fn history_of(system: &str, schedule: &str) -> String {
    let dir = tempfile::tempdir().unwrap();
    let mut command = netsplit();
    command.current_dir(dir.path()).args(["run", system, "--workload=set", "--duration=4s", "--rate=40", "--out=."]);
    if schedule.is_empty() {
        command.arg("--nemesis=none");
    } else {
        fs::write(dir.path().join("faults.toml"), format!("[[fault]]\nat = '1s'\n{schedule}")).unwrap();
        command.arg("--schedule=faults.toml");
    }

    run_expecting_exit(0, &mut command);
    let history = fs::read_to_string(dir.path().join("latest/history.jsonl")).unwrap();
    netsplit_core::judge::stored::Label::strip(&history).to_owned()
}

#[test]
fn no_request_fails_while_a_cluster_starts() {
    for system in ["redis", "quorum", "raft:timeout=300ms", "crdt"] {
        let history = history_of(system, "");
        assert!(history.contains("\"ok\""), "{system}");
        assert_eq!(history.lines().find(|line| line.contains("\"fail\"") || line.contains("\"info\"")), None);
    }
}

#[test]
fn only_a_killed_process_refuses_connections() {
    for (fault, is_refused) in
        [("crash = 'n1'", true), ("power-loss = 'n1'", false), ("cut = [['n1'], ['clients']]\nkind = 'drop'", false)]
    {
        let history = history_of("crdt:nodes=3:timeout=300ms", &format!("for = '2s'\n{fault}"));
        assert_eq!(history.contains("connection refused"), is_refused, "{fault}");
        assert_eq!(history.contains("no connection to n1 within"), !is_refused, "{fault}");
    }
}

#[test]
fn an_inspected_replay_has_the_same_connection_faults() {
    let dir = tempfile::tempdir().unwrap();
    for arguments in ["run redis --nemesis reset+black-hole --duration 4s --rate 20", "replay --out debug"] {
        run_expecting_exit(0, netsplit().current_dir(dir.path()).args(arguments.split(' ')));
    }
}

#[test]
fn raft_recovers_from_a_brief_fault_although_its_clients_give_up_early() {
    for fault in ["one-way = 'n2'\nto = ['n1', 'n3']", "reset = 'n2'", "black-hole = 'n2'"] {
        let history = history_of("raft:nodes=3:timeout=300ms", &format!("for = '100ms'\n{fault}"));
        assert!(history.lines().last().unwrap().contains("\"ok\""), "{fault}");
    }
}
