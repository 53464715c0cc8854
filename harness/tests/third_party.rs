//! Runs `netsplit check` on third-party histories, which are not part of the repository.

use std::path::PathBuf;
use std::process::Command;

#[test]
fn verdicts_match_the_third_party_manifest() {
    let directory = std::env::var_os("NETSPLIT_HISTORIES")
        .map(PathBuf::from)
        .expect("set NETSPLIT_HISTORIES to a directory with third-party histories and their manifest.csv");
    let mut command = Command::new(env!("CARGO_BIN_EXE_netsplit"));
    let output = command.args(["check", "--manifest"]).arg(directory.join("manifest.csv")).output().unwrap();
    let exit_code = output.status.code().expect("netsplit is not killed by a signal");
    let output_text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
    let disagreements: Vec<&str> = output_text.lines().filter(|line| line.starts_with("DISAGREE")).collect();
    // For this history, Jepsen reports values as unseen although the history's only poll returns them.
    let is_known_disagreement = |line: &&str| line.contains("kafka-lost-write-atomic.edn");
    assert!(
        exit_code == 1 && disagreements.len() == 1 && disagreements.iter().all(is_known_disagreement),
        "{exit_code}: {}",
        disagreements.join("\n")
    );
}
