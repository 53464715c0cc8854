//! Injects error responses between real servers and their own clients, which must parse each error. The project is in
//! `error_responses/`.

#![cfg(all(target_os = "linux", target_arch = "x86_64"))]

use std::fs;
use std::path::Path;

use tempfile::TempDir;

use crate::program::{netsplit, run_expecting_exit};

/// The server, the request and the phase of each fault.
const FAULTS: [(&str, &str, &str); 11] = [
    ("db", "INSERT a", "request"),
    ("db", "INSERT b", "request"),
    ("db", "COMMIT", "request"),
    ("db", "INSERT d", "response"),
    ("sql", "INSERT e", "request"),
    ("sql", "COMMIT", "request"),
    ("sql", "INSERT g", "response"),
    ("cache", "INCR", "request"),
    ("cache", "INCRBY", "response"),
    ("web1", "GET /before", "request"),
    ("web1", "GET /after", "response"),
];

/// The output of the clients, in order. Only the writes whose response was replaced have an effect.
const EXPECTED_OUTPUT: [&str; 18] = [
    "ERROR:  canceling statement due to statement timeout",
    "current transaction is aborted",
    "rows of a: 0",
    "ERROR:  canceling statement due to statement timeout",
    "FATAL:  terminating connection due to administrator command",
    "FATAL:  server conn crashed?",
    "rows of b, c, d: 001",
    "ERROR 1317 (70100)",
    "rows of e: 0",
    "ERROR 1053 (08S01)",
    "ERROR 1158 (08S01)",
    "rows of f, g: 01",
    "(error) LOADING",
    "(integer) 0",
    "ERR Connection reset by peer",
    "\"7\"",
    "503 Service Unavailable",
    "502 Bad Gateway",
];

#[test]
fn real_clients_parse_each_error_and_rejected_requests_have_no_effect() {
    let dir = TempDir::new().unwrap();
    let faults = FAULTS.map(|(server, request, phase)| {
        let call = format!("call = 'n1'\nto = '{server}'\nrequest = '{request}'\non = '{phase}'\neffect = 'error'");
        format!("[[fault]]\nat = '10ms'\nfor = '10s'\n{call}\n")
    });
    fs::write(dir.path().join("faults.toml"), faults.concat()).unwrap();
    let mut command = netsplit();
    command.arg("run").arg(Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/extended/error_responses/netsplit.toml"));
    command.args("--schedule faults.toml --duration 1s --seed 0 --no-shrink --out runs".split(' '));
    command.current_dir(&dir).env("XDG_CACHE_HOME", dir.path().join("cache")).env("XDG_STATE_HOME", dir.path());
    let output = run_expecting_exit(0, &mut command).combined_output();
    assert!(output.contains("), 11 faults,"), "{output}");
    let log = fs::read_to_string(dir.path().join("runs/latest/log.txt")).unwrap();
    let mut rest = log.as_str();
    for text in EXPECTED_OUTPUT {
        rest = rest.split_once(text).unwrap_or_else(|| panic!("no `{text}` in:\n{log}")).1;
    }
    assert!(log.contains("GET /after HTTP") && !log.contains("GET /before HTTP"), "{log}");
}
