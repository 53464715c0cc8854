//! Tests the `actions` workload against a small web application and real databases.

use serde_json::Value as Json;

use super::{Project, RunOutput, require_package};
use crate::program::run_expecting_exit;

const SERVER_CONFIG: &str =
    "nodes = 1\nstartup_timeout = '2s'\ntimeouts = []\ncommand = '/usr/bin/python3 -I -S shop.py'";

fn project(config: &str) -> Project {
    Project::new(&format!("{SERVER_CONFIG}\n{config}")).with_file("shop.py", include_str!("actions/shop.py"))
}

/// Performs a run with a light load, and checks its exit code.
#[track_caller]
fn run(project: &Project, expected_exit_code: i32, arguments: &str) -> RunOutput {
    let mut command = project.netsplit(&format!("run netsplit.toml --out runs --seed 0 --jobs 1 {arguments}"));
    let output = run_expecting_exit(expected_exit_code, &mut command).combined_output();
    let events = project.read("runs/latest/history.jsonl").lines().map(serde_json::from_str).collect::<Result<_, _>>();
    RunOutput { output, events: events.expect("a history is JSON") }
}

const SHORT_RUN: &str = "--nemesis none --duration 1s --rate 4 --clients 2 --no-shrink";

#[test]
fn a_hostile_value_passes_unchanged_through_every_protocol() {
    require_package("/usr/bin/redis-server", "redis-server");
    require_package("/usr/sbin/mariadbd", "mariadb-server");
    let project = project(
        r#"
        [services.cache]
        command = "redis-server --protected-mode no"
        [services.mysql]
        prepare = "mkdir -p data"
        command = ["/bin/sh", "-c", """exec /usr/sbin/mariadbd --no-defaults --datadir=$PWD/data --socket=s \
            --skip-grant-tables --skip-name-resolve --skip-innodb --default-storage-engine=MyISAM"""]
        [services.db]
        image = "postgres"
        environment = { POSTGRES_PASSWORD = "secret" }
        [setup]
        get = "/hostile"
        capture = { v = "/text" }
        [[actions.echo.steps]]
        service = "db"
        sql = "SELECT 1 AS n, {v} AS a, '{v}' AS b, E'{v}' AS c -- {v}"
        capture = { n = "/n", a = "/a", b = "/b", c = "/c" }
        [[actions.echo.steps]]
        service = "mysql"
        sql = """SELECT NULL, {n} + 1 AS m, {v} AS d, "{v}" AS e"""
        capture = { m = "/m", d = "/d", e = "/e" }
        [[actions.echo.steps]]
        redis = "ECHO {v}"
        capture = { f = "{value}" }
        [[actions.echo.steps]]
        run = "printf '<%s> [%s]' {v} '{v}'"
        capture = { g = "<{value}>", h = "[{value}]" }
        [[actions.echo.steps]]
        post = "/compare/{v}"
        query = { q = "{v}" }
        headers = { X-Text = "{v}" }
        json = ["{a}", "{b}", "{c}", "{d}", "{e}", "{f}", "{g}", "{h}"]
        "#,
    );
    // MariaDB needs more than a minute of simulated time to start.
    let run = run(&project.replace_in_config("startup_timeout = '2s'", "startup_timeout = '90s'"), 0, SHORT_RUN);
    let captured = &run.events("ok", "echo").next().expect("the action succeeds")["value"]["captured"];
    assert_eq!((&captured["n"], &captured["m"]), (&Json::from(1), &Json::from(2)));
}

#[test]
fn retries_and_steps_have_sound_outcomes() {
    let cases = [
        ("ok", "post = '/statuses/500/503/201'"),
        ("fail", "post = '/statuses/409'"),
        ("info", "post = '/statuses/500/409'"),
        ("info", "post = '/statuses/0/409'"),
        (
            "info",
            "steps = [{ post = '/statuses/201', body = 'a{unique}' }, { post = '/statuses/409', body = '{unique}' }]",
        ),
        ("fail", "steps = [{ get = '/hostile' }, { post = '/statuses/409', body = '{unique}' }]"),
    ];
    let actions = cases.iter().enumerate().map(|(index, (_, keys))| {
        let body = if keys.starts_with("post") { "body = '{unique}'" } else { "" };
        let unknown = if keys.contains("500") { "unknown = 500" } else { "" };
        format!("[actions.a{index}]\n{keys}\n{body}\nretries = 2\n{unknown}\ntimeout = '200ms'\n")
    });
    // Most of these actions never succeed, which makes the run inconclusive.
    let run = run(&project(&actions.collect::<String>()), 2, SHORT_RUN);
    for (index, (outcome, keys)) in cases.into_iter().enumerate() {
        let name = format!("a{index}");
        let count = run.count_events("invoke", &name);
        assert!(count > 0 && run.count_events(outcome, &name) == count, "{keys}");
    }
}

#[test]
fn a_successful_retry_hides_only_a_request_to_try_again() {
    let config =
        |status| format!("actions.a = {{ post = '/statuses/{status}/201', body = '{{unique}}', retries = 1 }}");
    run(&project(&config(500)), 1, SHORT_RUN).assert_output_contains("Server error");
    run(&project(&config(503)), 0, SHORT_RUN);
}

#[test]
fn each_client_logs_in_and_logs_in_again_after_its_session_is_lost() {
    let config = "client_setup = { post = '/login/u{client}', capture.user = '/user' }\nactions.me.get = '/me/{user}'";
    let check = "setup = { post = '/login/admin', capture.admin = '/user' }\nsometimes.me.get = '/me/{admin}'";
    let project = project(&format!("{config}\n{check}")).with_fault("at = '2500ms'\nfor = '200ms'\ncrash = 'n1'");
    let run = run(&project, 0, "--schedule faults.toml --duration 4s --clients 2 --no-shrink");
    assert_eq!(run.count_events("ok", "client_setup"), 2);
    let statuses: Vec<i64> = run.events.iter().filter_map(|event| event["value"]["status"].as_i64()).collect();
    let rejection_count = statuses.iter().filter(|status| **status == 401).count();
    assert!((1..=4).contains(&rejection_count) && statuses.last() == Some(&200), "{statuses:?}");
    assert!(!run.output.contains("never"), "{}", run.output);
}

#[test]
fn the_default_load_finds_a_race_that_replays() {
    let project =
        project("actions.create = { post = '/products', capture.id = '/id' }\nactions.buy.post = '/buy/{id}'");
    run(&project, 1, "--nemesis none --duration 8s --no-shrink").assert_output_contains("oversold");
    run_expecting_exit(1, &mut project.netsplit("replay runs/latest"));
}

#[test]
fn a_config_whose_requests_are_all_rejected_is_diagnosed() {
    for (config, expected) in [
        ("actions.a.get = '/typo'", "GET /typo -> 404 \"no such route\""),
        ("actions.a.get = '/me'\nactions.b.get = '/hostile'", "-> 401 \"log in first\". Log in with"),
        ("actions.a.get = '/hostile'\nsetup.post = '/statuses/422'", "`[setup]` failed: POST /statuses/422 -> 422"),
        ("actions.a.get = '/hostile'\nsetup.run = 'sleep 3'", "`[setup]` did not finish within 2s"),
    ] {
        run(&project(config), 2, "--nemesis none --duration 2s --rate 10 --clients 2").assert_output_contains(expected);
    }
}

#[test]
fn a_service_that_keeps_failing_after_a_restart_has_failed_to_recover() {
    let project =
        project("actions.a.get = '/hostile'\nrecovery.max_wait = '5s'").replace_in_config("shop.py", "shop.py wedge");
    let project = project.with_fault("at = '3s'\nfor = '200ms'\ncrash = 'n1'");
    run(&project, 3, "--schedule faults.toml --duration 2s --no-shrink").assert_output_contains("wedged");
}
