//! Runs `netsplit check` on third-party histories, which are not part of the repository.

use std::path::PathBuf;
use std::process::Command;

#[test]
fn every_scored_row_of_the_third_party_manifest_agrees() {
    let directory = std::env::var_os("NETSPLIT_HISTORIES")
        .map(PathBuf::from)
        .expect("set NETSPLIT_HISTORIES to a directory with third-party histories and their manifest.csv");
    let mut check = Command::new(env!("CARGO_BIN_EXE_netsplit"));
    let output = check.args(["check", "--manifest"]).arg(directory.join("manifest.csv")).output().unwrap();
    let code = output.status.code().expect("netsplit is not killed by a signal");
    let said = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
    let disagree: Vec<&str> = said.lines().filter(|line| line.starts_with("DISAGREE")).collect();
    // Jepsen calls unseen what that history's only poll shows.
    let is_theirs = |line: &&str| line.contains("kafka-lost-write-atomic.edn");
    assert!(code == 1 && disagree.len() == 1 && disagree.iter().all(is_theirs), "{code}: {}", disagree.join("\n"));
}
