//! Tests that the secrets of a project appear in no output.

use std::process::Command;

use super::Project;
use super::guesses::{COMPOSE, project};
use crate::program::run_expecting_exit;

/// Parts of the password as it is, in URL encoding and in Base64, and a part of the token.
const FRAGMENTS: [&str; 4] = ["up/pass", "pass%26word", "bWFkZS11cC9w", "made-up-token"];

fn leaking_project(arguments: &str) -> Project {
    let secrets = "    env_file: .env\n    secrets: [token]\nsecrets: { token: { file: token.txt } }\n";
    project("[eventually.rule]\nget = '/settings'\nno_rows = true\nwithin = '1s'")
        .with_file("compose.yaml", &(COMPOSE.replace("guesses.py", &format!("guesses.py {arguments}")) + secrets))
        .with_file(".env", "DB_PASSWORD=made-up/pass&word\n")
        .with_file("token.txt", "made-up-token-1")
}

#[track_caller]
fn assert_no_secret(project: &Project, output: &str) {
    for fragment in FRAGMENTS {
        assert!(!output.contains(fragment), "{output}");
        let mut grep = Command::new("grep");
        run_expecting_exit(1, grep.args(["-rlF", fragment, "runs"]).current_dir(project.0.path()));
    }
}

#[test]
fn a_secret_that_a_program_prints_or_sends_is_masked_and_the_run_still_replays() {
    let project = leaking_project("");
    let mut output = project.run_with_args(1, "--verbose").output;
    assert!(project.read("runs/latest/log.txt").contains("*DB_PASSWORD*"));

    let mut replay = project.netsplit("replay runs/latest --strace api --out runs/debug");
    output += &run_expecting_exit(1, &mut replay).combined_output();
    assert!(project.read("runs/debug/strace-api.txt").contains("*DB_PASSWORD*"));
    assert!(run_expecting_exit(1, &mut project.netsplit("replay runs/latest")).stdout.contains("identical"));
    assert_no_secret(&project, &output);
}

#[test]
fn short_secrets_are_masked_whatever_supplies_them() {
    let compose = "services: { api: { image: python, command: sh -c 'env; cat .env; exit 1', ports: ['80:80'],
        env_file: api.env, environment: { DB_URL: 'db://app:${DB}@db' } } }";
    let project = Project::new("compose = '.'\nactions.a.get = 'http://api/'")
        .with_file("compose.yaml", compose)
        .with_file(".env", "DB=madeup\nsmtpPwd=unreal")
        .with_file("api.env", "DB_PASSWORD_1=dummy\nDEBUG=true");
    let output = run_expecting_exit(70, &mut project.run_command("")).combined_output();
    assert!(["madeup", "unreal", "dummy"].iter().all(|secret| !output.contains(secret)), "{output}");
    assert!(output.contains("DB_PASSWORD_1=*****") && output.contains("DEBUG=true"), "{output}");
}

#[test]
fn a_secret_in_a_startup_error_is_masked() {
    let project = leaking_project("exit");
    let output = run_expecting_exit(70, &mut project.run_command("")).combined_output();
    assert!(output.contains("*DB_PASSWORD*"), "{output}");
    assert_no_secret(&project, &output);
}
