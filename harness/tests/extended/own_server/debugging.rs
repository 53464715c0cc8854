//! Tests the flags of `netsplit replay` that save, change and stop a run of real programs.

use std::fs;
use std::process::Command;

use serde_json::json;

use super::Project;
use crate::program::{CommandOutput, NETSPLIT_BINARY, run_expecting_exit};

/// A server that loses its elements in a crash, and a second service that gets no requests.
const SET_CONFIG: &str = r#"
nodes = 1
startup_timeout = "1s"
settle_time = "100ms"
command = "/usr/bin/python3 -I -S {here}/server.py"
copy = ["get.py"]
set = { add.put = "/add/{value}", read.get = "/all" }
services.idle.command = "/usr/bin/python3 -I -S {here}/server.py"
"#;

/// A service that subtracts one from a stock of three every 200 ms.
const STOCK_CONFIG: &str = r#"
nodes = 1
port = 6379
startup_timeout = "2s"
settle_time = "100ms"
timeouts = []
command = ["sh", "-c", """
    (echo 'CREATE TABLE stock AS SELECT 3 AS items;'; sleep 2; echo 'UPDATE stock SET items = items - 1 \\watch 0.2') |
    psql -h db -U shop >/dev/null & exec redis-server --protected-mode no"""]
set = { add.redis = "SADD all {value}", read.redis = "SMEMBERS all" }
services.db = { image = "postgres", environment = { POSTGRES_USER = "shop", POSTGRES_HOST_AUTH_METHOD = "trust" } }
always."stock is never negative" = { no_rows = "SELECT * FROM stock WHERE items < 0" }
"#;

const GET: &str = "/usr/bin/python3 -I -S get.py";

fn set_project(extra_config: &str) -> Project {
    Project::new(&format!("{extra_config}\n{SET_CONFIG}"))
        .with_file("server.py", include_str!("debugging/server.py"))
        .with_file("get.py", include_str!("debugging/get.py"))
}

/// Records a run in which a crash from 2 s to 2.5 s loses writes.
fn lost_write() -> Project {
    let project = set_project("").with_fault("at = '2s'\nfor = '500ms'\ncrash = 'n1'");
    project.run(1).assert_output_contains("capsule.json --until violation --exec n1");
    project
}

#[track_caller]
fn replay(project: &Project, expected_exit_code: i32, flags: &str) -> CommandOutput {
    run_expecting_exit(expected_exit_code, &mut project.netsplit(&format!("replay runs/latest {flags}")))
}

#[track_caller]
fn assert_contains(text: &str, expected: &str) {
    assert!(text.contains(expected), "`{expected}` is not in:\n{text}");
}

/// Runs `command` on a terminal. Each entry of `dialog` is a text to wait for and the keys to type then.
#[track_caller]
fn run_on_terminal(expected_exit_code: i32, command: &Command, dialog: &[[&str; 2]]) -> String {
    let mut driver = Command::new("/usr/bin/python3");
    driver.args(["-c", include_str!("debugging/terminal.py"), &json!(dialog).to_string(), NETSPLIT_BINARY]);
    driver.args(command.get_args()).envs(command.get_envs().filter_map(|(name, value)| Some((name, value?))));
    run_expecting_exit(
        expected_exit_code,
        driver.current_dir(command.get_current_dir().expect("the command has a directory")),
    )
    .stdout
}

#[test]
fn a_replay_with_changes_says_whether_the_failure_still_occurs() {
    let project = lost_write();
    assert_contains(&replay(&project, 1, "--out debug").stdout, "The same failure still occurs: server/set-full/lost");
    for name in ["log.txt", "history.jsonl", "capsule.json"] {
        assert_eq!(project.read(&format!("debug/{name}")), project.read(&format!("runs/latest/{name}")), "{name}");
    }
    assert!(project.read("debug/nodes/n1/node/elements.txt").lines().count() > 10);

    assert_contains(&replay(&project, 1, "--out debug --env n1:LOG_PREFIX={name}").stdout, "still occurs");
    assert_contains(&project.read("debug/log.txt"), "{name} 1");
    run_expecting_exit(1, &mut project.netsplit("replay debug"));
    assert_contains(&replay(&project, 1, "--env idle:DURABLE=1").stdout, "still occurs");
    assert_contains(&replay(&project, 0, "--env DURABLE=1").stdout, "The failure no longer occurs");
    let output = replay(&project, 1, "--env DURABLE=1 --env CRASH_AFTER=5").stdout;
    assert_contains(&output, "server/set-full/lost no longer occurs, but the run now fails with server/no-panic/");
    assert_contains(&replay(&project, 64, "--env idel:A=1").stderr, "idle");

    let project = project.with_file("fixed.toml", &format!("environment.DURABLE = '1'\n{SET_CONFIG}"));
    assert_contains(&replay(&project, 0, "--config fixed.toml").stdout, "The failure no longer occurs");
    let project = project.with_file("renamed.toml", &SET_CONFIG.replace("idle", "busy"));
    assert_contains(&replay(&project, 64, "--config renamed.toml").stderr, "cannot add or remove nodes");

    let fixed_server = project.read("server.py").replace("os.environ.get(\"DURABLE\")", "True");
    let project = project.with_file("server.py", &fixed_server);
    assert_contains(&replay(&project, 0, "--out debug").stdout, "The failure no longer occurs");
    assert_contains(&replay(&project, 70, "").stdout, "The failure no longer occurs");
}

#[test]
fn changes_do_not_approve_the_commands_of_a_capsule() {
    let project = lost_write();
    for flags in ["--env A=1", "--until 1s --exec n1 true"] {
        let mut command = project.netsplit(&format!("replay runs/latest {flags}"));
        let output = run_expecting_exit(70, command.env("XDG_STATE_HOME", project.0.path().join("other-user")));
        assert_contains(&output.stderr, "--run-programs");
    }
}

#[test]
fn a_command_sees_the_state_before_and_after_a_lost_write() {
    let project = lost_write();
    let elements_at = |time: &str| {
        let output = replay(&project, 0, &format!("--until {time} --exec n1 {GET} localhost /all"));
        (serde_json::from_str::<Vec<u64>>(&output.stdout).unwrap(), output.stderr)
    };
    let (final_elements, notes) = elements_at("violation");
    assert_contains(&notes, "--until 2.000s    just before the fault: ");
    let (lost_elements, _) = elements_at("2.000s");
    assert!(!lost_elements.is_empty() && lost_elements.iter().all(|element| !final_elements.contains(element)));

    replay(&project, 0, "--until 2s --out debug");
    assert_eq!(project.read("debug/nodes/n1/node/elements.txt").lines().count(), lost_elements.len());
    // Neither the workload nor the crash happens while the command waits.
    let output = replay(&project, 0, &format!("--until 2s --exec n1 {GET} localhost /all 0.2")).stdout;
    assert_eq!(serde_json::from_str::<Vec<u64>>(&output).unwrap(), lost_elements);

    for (flags, expected) in [
        ("--until 2.2s --exec n1", "active faults: crash n1\nnetsplit: n1 is down at 2.200 s"),
        ("--until 0s --exec n1", "n1 has not started yet"),
        ("--until 1s --exec n9", "there is no node `n9`; the nodes are n1, idle1"),
        ("--until 1h --exec n1", "is after the end of the run"),
        ("--until 1s --exec n1 no-such-program", "cannot run `no-such-program` on n1"),
        ("--until 1s --exec n1 --out debug", "move `--out` before --exec"),
    ] {
        assert_contains(&replay(&project, 64, flags).stderr, expected);
    }
}

#[test]
fn other_nodes_are_frozen_until_the_command_needs_them() {
    let project = lost_write();
    let ticks_after = |delay: &str| -> u64 {
        let output = replay(&project, 0, &format!("--until 1.55s --exec n1 {GET} idle1 /ticks {delay}"));
        output.stdout.trim().parse().unwrap()
    };
    let ticks_at_stop = ticks_after("0");
    // A node that resumes sees that its one pending timeout has expired.
    assert!(ticks_after("0.8") <= ticks_at_stop + 1);
    assert!(ticks_after("1.6") >= ticks_at_stop + 5);
}

#[test]
fn a_shell_works_on_a_terminal() {
    let project = lost_write();
    let dialog = [
        ["n1:", "date +%s.%N >before; test -t 0 && echo \"on a $TERM\" terminal >/dev/stderr\r"],
        ["on a dumb terminal", "sh -c 'echo start\"\"ed; exec sleep 1000'\r"],
        ["started", "\u{3}"],
        ["$ ", "echo status $?\r"],
        ["status 130", "exit 7\r"],
    ];
    let output = run_on_terminal(7, &project.netsplit("replay runs/latest --until 1.5s --exec"), &dialog);
    assert!(!output.contains("job control"), "{output}");
    run_on_terminal(137, &project.netsplit("replay runs/latest --until 1.5s --exec"), &[["$ ", "\u{1d}"]]);
}

#[test]
fn the_violation_of_a_crash_is_the_last_step_of_the_process() {
    let project = set_project("environment = { DURABLE = '1', CRASH_AFTER = '5' }");
    project.run(1);
    let output = replay(&project, 0, "--until violation --exec n1 wc -l elements.txt");
    assert_eq!(output.stdout, "5 elements.txt\n");
    let violation_line = output.stderr.lines().find(|line| line.ends_with("the violation on n1")).unwrap();
    let time = humantime::parse_duration(violation_line.split_whitespace().nth(1).unwrap()).unwrap();
    let output = replay(&project, 64, &format!("--until {}ms --exec n1 true", time.as_millis() + 5));
    assert_contains(&output.stderr, "n1 is down");
}

#[test]
fn the_state_at_a_broken_rule_is_the_state_that_the_query_saw() {
    let config = r#"
        nodes = 1
        port = 6379
        settle_time = "100ms"
        command = ["sh", "-c", "redis-cli -h cache -r -1 -i 0.001 INCR n >/dev/null & exec redis-server --protected-mode no"]
        set = { add.redis = "SADD all {value}", read.redis = "SMEMBERS all" }
        services.cache.image = "redis"
        always.small = { redis = "GET n", service = "cache", at_most = 100 }"#;
    let project = Project::new(config);
    project.run(1).assert_output_contains("--until violation --exec cache redis-cli");
    let counter = replay(&project, 0, "--until violation --exec cache redis-cli GET n").stdout;
    assert_contains(&project.read("runs/latest/results.json"), &format!("limits: `{}`", counter.trim()));
}

#[test]
fn postgres_can_be_queried_at_the_violation_from_a_campaign_directory() {
    let project = Project::new(STOCK_CONFIG);
    let netsplit = |arguments: &str| {
        let mut command = project.netsplit(arguments);
        command.env("XDG_CACHE_HOME", project.0.path().join("cache"));
        command
    };
    let size_flags = "--seeds 0..1 --duration 3s --rate 5 --clients 1 --canary-runs 1 --candidates 1 --jobs 1";
    let arguments = format!("campaign netsplit.toml --nemeses none --out nightly {size_flags}");
    assert_contains(&run_expecting_exit(1, &mut netsplit(&arguments)).stdout, "--until violation --exec");
    // Without `CAMPAIGN`, a shell makes the paths relative to the current directory.
    let summary = project.read("nightly/summary.md").replace("\"${CAMPAIGN:-.}\"/", "");
    let printed_command = summary.lines().find(|line| line.ends_with("--until violation --exec")).expect(&summary);
    assert_contains(&project.read("nightly/junit.xml"), printed_command);
    let report_path = printed_command.split(' ').nth(2).unwrap().replace("capsule.json", "report.md");
    assert_contains(&project.read(&format!("nightly/{report_path}")), "--until violation --exec db psql");
    let results = project.read(&format!("nightly/{}", report_path.replace("report.md", "results.json")));

    let from_campaign_dir = |command: &str| {
        let mut command = netsplit(&format!("{} {command}", printed_command.trim_start_matches("netsplit ")));
        command.current_dir(project.0.path().join("nightly"));
        command
    };
    let input_path = project.0.path().join("input");
    fs::write(&input_path, "psql -Atc 'SELECT items FROM stock'\nsleep 0.5\npsql -Atc 'SELECT items FROM stock'\n")
        .unwrap();
    let output = run_expecting_exit(0, from_campaign_dir("").stdin(fs::File::open(input_path).unwrap())).stdout;
    let (items, later_items) = output.trim().split_once('\n').expect(&output);
    assert!(items.starts_with('-') && items == later_items, "{output}");
    assert_contains(&results, &format!("returned 1 row: `{items}`"));

    let dialog =
        [["shop=# ", "SELECT items || ' left' FROM stock;\r"], [&format!("{items} left"), ""], ["shop=# ", "\u{4}"]];
    run_on_terminal(0, &from_campaign_dir("db psql -P pager=off"), &dialog);
}

#[test]
fn a_missing_server_is_reported_with_its_install_command() {
    let project = Project::new("");
    run_expecting_exit(0, &mut project.netsplit("run redis-server --nemesis none --duration 1s --out runs"));
    let output = run_expecting_exit(70, project.netsplit("replay runs/latest").env("PATH", "/nonexistent"));
    assert_contains(&output.stderr, "`redis-server` is not installed; install it with");
}
