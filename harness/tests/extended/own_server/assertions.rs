//! Tests assertions inside programs, and Antithesis test commands.

use super::Project;
use crate::program::run_expecting_exit;

/// A shell function that reports an assertion as the SDKs do. It truncates the file, and writes in two parts.
const ASSERT_FUNCTION: &str = r#"
report() {
    printf '{"antithesis_assert": {"assert_type": "%s", "message": "%s", ' "$1" "$2" > "$ANTITHESIS_SDK_LOCAL_OUTPUT"
    echo "$3"', "location": {"file": "bank.py", "begin_line": 12}, "details": {"balance": -3}}}' \
        >> "$ANTITHESIS_OUTPUT_DIR/sdk.jsonl"
}
"#;

/// Creates a project with one server. `script` runs in the background on the server's node.
fn project(script: &str, extra_config: &str) -> Project {
    let config = format!(
        "name = 'bank'\nnodes = 1\nstartup_timeout = '3s'\ntimeouts = []\ntolerates = ['crash', 'power-loss', 'partition']
        command = 'sh start.sh {{here}}'\n{extra_config}"
    );
    let start = format!("{ASSERT_FUNCTION}({script}) &\nexec /usr/bin/python3 -I -S \"$1/store.py\" n1 n1 plain");
    Project::new(&config).with_file("start.sh", &start)
}

fn with_registers(script: &str, extra_config: &str) -> Project {
    project(
        script,
        &format!("registers = {{ write.put = '/{{key}}/{{value}}', read.get = '/{{key}}' }}\n{extra_config}"),
    )
    .replace_in_config("timeouts = []", "timeouts = []\npromises = 'eventual'")
}

/// Creates a project whose template consists of these shell scripts. `table` is added to `[test_commands]`.
fn with_template(commands: &[(&str, &str)], table: &str) -> Project {
    let project = project("true", &format!("[test_commands]\ndirectory = 'test'\nmax_rate = 6\n{table}"));
    commands.iter().fold(project, |project, (name, script)| {
        project.with_file(&format!("test/{name}"), &format!("#!/bin/sh -e\n{ASSERT_FUNCTION}{script}"))
    })
}

#[test]
fn a_failed_assertion_survives_a_power_loss() {
    let script = "sleep 3.5; report always 'balance is not negative' '\"condition\": false'";
    let project =
        with_registers(script, "assertions = true").with_fault("at = '3600ms'\nfor = '2s'\npower-loss = 'n1'");
    let run = project.run(1);
    run.assert_output_contains("the always checker found an anomaly: balance-is-not-negative");
    let report = project.read("runs/latest/report.html");
    assert!(report.contains("bank.py:12") && report.contains("At 3.5"), "{}", run.output);
    run_expecting_exit(1, &mut project.netsplit("replay runs/latest"));
}

#[test]
fn a_regression_test_does_not_pass_when_its_assertion_is_reworded() {
    let script = r#"sleep 3.2; report reachability 'no ownr' '"must_hit": false, "hit": true, "condition": false'"#;
    let project = with_registers(script, "assertions = true");
    run_expecting_exit(
        1,
        &mut project.netsplit("run netsplit.toml --nemesis none --duration 1s --no-shrink --out runs"),
    );
    run_expecting_exit(1, &mut project.netsplit("replay runs/latest --keep test.json"));
    let start = project.read("start.sh").replace("ownr", "owner");
    let project = project.with_file("start.sh", &start);
    run_expecting_exit(2, &mut project.netsplit("replay test.json"));
}

#[test]
fn a_config_without_the_key_keeps_its_environment() {
    let project = with_registers("echo \"directory: [$ANTITHESIS_OUTPUT_DIR]\"", "");
    project.run(0);
    assert!(project.read("runs/latest/log.txt").contains("directory: []"));
}

#[test]
fn a_declaration_is_not_a_failure() {
    let script = "report reachability crashed '\"hit\": false, \"must_hit\": false'
        report always safe '\"hit\": false, \"must_hit\": false, \"condition\": false'";
    with_registers(script, "assertions = true").run(0);
}

#[test]
fn the_first_command_waits_for_setup_complete() {
    let signal =
        r#"sleep 2; touch ready; echo '{"antithesis_setup": {"status": "complete"}}' > $ANTITHESIS_SDK_LOCAL_OUTPUT"#;
    let config = "wait_for_setup_complete = true\n[test_commands]\ndirectory = 'test'\nservice = 'n'";
    let with_commands = |project: Project| {
        project.with_file("test/first_a", "#!/bin/sh\ntest -f ready").with_file("test/anytime_b", "#!/bin/sh\n")
    };
    with_commands(project(signal, config)).run(0);
    let output = with_commands(project("true", config)).run_command("").output().expect("netsplit starts");
    assert!(String::from_utf8_lossy(&output.stderr).contains("no program called `setup_complete`"), "{output:?}");
}

/// Each command leaves a file while it runs, and fails if it finds the file of a command that it must not overlap.
#[test]
fn commands_follow_the_scheduling_rules() {
    let project = with_template(
        &[
            ("first_a", "mkdir running; sleep 1; touch prepared"),
            (
                "parallel_driver_b",
                "test -f prepared; touch running/$$; sleep 0.4; test ! -e running/serial; rm running/$$",
            ),
            (
                "serial_driver_c",
                "mkdir running/serial; sleep 0.3; test \"$(ls running)\" = serial; rmdir running/serial",
            ),
            ("anytime_d", "test ! -e finished; getent hosts n1"),
            ("finally_e", "touch finished; rmdir running"),
            ("helper_f", "false"),
        ],
        "",
    );
    let run = project.run(0);
    for name in ["parallel_driver_b", "serial_driver_c", "anytime_d"] {
        assert!(run.count_events("ok", name) > 0, "{name}");
    }
    assert!(project.read("runs/latest/log.txt").contains("finally_e: exit status 0"));
    run_expecting_exit(0, &mut project.netsplit("replay runs/latest"));
}

#[test]
fn an_eventually_command_kills_the_drivers_and_its_exit_status_is_checked() {
    let commands = [("parallel_driver_a", "sleep 1000"), ("eventually_b", "echo 'still 3 replicas behind'; exit 4")];
    let project = with_template(&commands, "");
    let run = project.run(1);
    run.assert_output_contains("the eventually checker found an anomaly: eventually-b-succeeds");
    assert!(run.count_events("info", "parallel_driver_a") > 1);
    assert!(project.read("runs/latest/report.html").contains("still 3 replicas behind"));
}

#[test]
fn a_command_that_dies_with_its_node_is_not_a_failure_and_prevents_a_finally_command() {
    let project = with_template(&[("parallel_driver_a", "sleep 0.7"), ("finally_b", "false")], "service = 'n'")
        .with_fault("at = '4200ms'\nfor = '800ms'\ncrash = 'n1'");
    let run = project.run(2);
    run.assert_output_contains("\"finally_b succeeds\" was not tested");
    for kind in ["ok", "info", "fail"] {
        assert!(run.count_events(kind, "parallel_driver_a") > 0, "{kind}");
    }
}

#[test]
fn a_run_in_which_no_command_exits_is_inconclusive() {
    with_template(&[("singleton_driver_a", "sleep 1000")], "timeout = '5s'")
        .run(2)
        .assert_output_contains("did not exit");
}
