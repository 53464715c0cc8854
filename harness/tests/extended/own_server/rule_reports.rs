//! Tests the summary, the report and the regression test of a broken rule.

use serde_json::Value as Json;

use super::Project;
use crate::program::run_expecting_exit;

const COMPOSE: &str = "
x-python: &python { image: python, entrypoint: /usr/bin/python3 -I -S /app/app.py, volumes: ['.:/app'] }
services:
  api: { <<: *python, command: api, ports: ['80:80'] }
  cache: { <<: *python, command: store, expose: [80], profiles: [stores] }
  db: { <<: *python, command: store, expose: [80], profiles: [stores] }
";

const LOGIN_CONFIG: &str = "client_setup.post = '/login/user{client}'
    actions.spend.post = '/spend'
    always.funded = { get = '/overdrawn', no_rows = true }";

fn project(config: &str) -> Project {
    Project::new(&format!("compose = 'compose.yaml'\nstartup_timeout = '3s'\ntimeouts = []\n{config}"))
        .with_file("compose.yaml", COMPOSE)
        .with_file("app.py", include_str!("rule_reports.py"))
}

/// Runs netsplit, and returns its output with single spaces between the words.
#[track_caller]
fn output_of(project: &Project, expected_exit_code: i32, arguments: &str) -> String {
    let output = run_expecting_exit(expected_exit_code, &mut project.netsplit(arguments));
    output.combined_output().split_whitespace().collect::<Vec<_>>().join(" ")
}

#[track_caller]
fn run(project: &Project, expected_exit_code: i32, arguments: &str) -> String {
    let arguments = format!("run netsplit.toml --out runs --seed 0 --jobs 1 --no-shrink {arguments}");
    output_of(project, expected_exit_code, &arguments)
}

fn history(project: &Project) -> Vec<Json> {
    let events = project.read("runs/latest/history.jsonl").lines().map(serde_json::from_str).collect::<Result<_, _>>();
    events.expect("a history is JSON")
}

fn cause_line(output: &str) -> &str {
    let (_, rest) = output.split_once(" Cause ").expect("the summary has a cause");
    rest.split(" report ").next().unwrap_or_default()
}

#[test]
fn the_cause_names_only_the_operations_after_the_rule_last_held() {
    let project = project(
        "actions.take.post = '/take/sku-a'\nalways.intact = { get = '/broken', no_rows = true, every = '100ms' }",
    );
    let output = run(&project, 1, "--nemesis none --duration 6s");
    let history = history(&project);
    let last_success = history.iter().rfind(|event| event["type"] == "ok").expect("an action succeeded");
    let is_invocation =
        |event: &&Json| event["type"] == "invoke" && event["value"]["number"] == last_success["value"]["number"];
    let index = &history.iter().find(is_invocation).expect("the action was invoked")["index"];
    let cause = cause_line(&output);
    assert!(
        cause.contains(&format!("the violation, #{index} (`take`) ran.")) && !cause.contains("concurrent"),
        "{cause}"
    );

    let count = |kind: &str| history.iter().filter(|event| event["type"] == kind && event["f"] == "take").count();
    let permille = count("fail") * 1000 / count("invoke");
    assert!(permille > 0 && output.contains(&format!(", {}.{}% refused", permille / 10, permille % 10)), "{output}");
}

#[test]
fn the_cause_of_a_disagreement_follows_the_values_that_differ() {
    let project = project(
        "profiles = ['stores']
        actions.price.post = 'http://api/price/sku-a/{unique}'
        actions.visit = { post = 'http://api/visit/sku-a', weight = 2 }
        [eventually.fresh]
        for_each = ['sku-a']
        get = 'http://cache/value/{key}'
        same_as = { get = 'http://db/value/{key}' }
        within = '1s'",
    );
    let output = run(&project, 1, "--nemesis none --duration 4s");
    let cause = cause_line(&output);
    for text in
        ["(`price`) was acknowledged", "only one of the queries", " to cache at ", " to db at ", "reached cache."]
    {
        assert!(cause.contains(text), "{text}: {cause}");
    }
}

#[test]
fn a_report_shows_the_actions_of_the_user_who_broke_a_rule() {
    let project = project(LOGIN_CONFIG);
    let output = run(&project, 1, "--nemesis none --duration 2s --clients 2");
    assert!(output.contains("the plan has 2 setup operations, "), "{output}");
    let client = output.split_once(r#"{"user":"user"#).and_then(|(_, rest)| rest.get(..1)).expect("a row is shown");
    let report = output_of(&project, 1, "explain runs/latest");
    for text in [format!("client_setup (login {client}): POST /login/user{client}"), format!("spend (login {client})")]
    {
        assert!(report.contains(&text), "{text}: {report}");
    }

    output_of(&project, 1, "replay runs/latest --keep regression.json");
    let capsule: Json = serde_json::from_str(&project.read("regression.json")).expect("a capsule is JSON");
    let operations = capsule["bug"]["operations"].as_array().expect("the trigger has operations");
    assert!(
        operations.len() >= 2 && operations.iter().all(|operation| operation["op"]["f"] == "spend"),
        "{operations:?}"
    );
}

#[test]
fn the_recovery_time_excludes_the_wait_for_a_rule() {
    let config =
        "actions.visit.post = '/visit'\neventually.never = { get = '/broken', some_rows = true, within = '30s' }";
    // The first fault is followed by more load. After the second fault, the next action waits for the rule.
    let faults = "at = '3500ms'\nfor = '300ms'\npause = 'api'\n[[fault]]\nat = '5700ms'\nfor = '300ms'\npause = 'api'";
    let output = run(&project(config).with_fault(faults), 1, "--schedule faults.toml --duration 3s --rate 10");
    assert!(output.contains("requests succeeded again within 0."), "{output}");
}

#[test]
fn a_clock_step_extends_only_the_default_time_limit_of_a_rule() {
    for (within, limit, check_time) in [("", "within 180 s", "At 185."), (", within = '10s'", "within 10 s", "At 15.")]
    {
        let config = format!(
            "actions.visit.post = '/visit'\neventually.never = {{ get = '/broken', some_rows = true{within} }}"
        );
        let project =
            project(&config).with_fault("at = '3500ms'\nfor = '300ms'\nskew = 'api'\nclock = { jump = 60000 }");
        let output = run(&project, 1, "--schedule faults.toml --duration 2s --rate 5");
        assert!(output.contains(limit) && output.contains(check_time), "{output}");
    }
}

#[test]
fn a_campaign_takes_a_config_file_as_its_argument() {
    let project = project(LOGIN_CONFIG);
    let flags = "--nemeses none --seed 0 --duration 1s --canary-runs 1 --candidates 0 --out c";
    let first = crate::program::run_to_completion(&mut project.netsplit(&format!("campaign netsplit.toml {flags}")));

    // Only the same campaign can be resumed.
    let output = output_of(&project, first.code, &format!("campaign netsplit.toml {flags} --resume"));
    assert!(output.contains("already completed"), "{output}");
}

#[test]
fn a_truncated_response_ends_with_an_ellipsis() {
    let output = run(&project("actions.reject.post = '/reject'"), 2, "--nemesis none --duration 2s");
    assert!(output.contains("xxx…"), "{output}");
}
