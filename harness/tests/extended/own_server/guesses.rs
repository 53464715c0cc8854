//! Tests that a guess never decides a verdict in silence, and that the suggested setting replaces the guess.

use super::Project;

pub(super) const COMPOSE: &str = "services:
  api:
    image: python
    command: /usr/bin/python3 -I -S /app/guesses.py
    volumes: ['.:/app']
    ports: [80]
";

pub(super) fn project(config: &str) -> Project {
    let common = "compose = 'compose.yaml'\nstartup_timeout = '1s'\nsettle_time = '1s'
actions.add = { post = '/posts', json.id = '{unique}', capture.post = '/id', weight = 3 }";
    Project::new(&format!("{common}\n{config}\n"))
        .with_file("compose.yaml", COMPOSE)
        .with_file("guesses.py", include_str!("guesses.py"))
}

const LISTED: &str = "[eventually.rule]\nwithin = '1s'\ncontains = 'add'";

/// Each case has a config, its exit code, the setting that the output suggests, and the exit code with that setting.
#[test]
fn the_output_names_the_setting_that_replaces_a_guess() {
    let deleting = |request: &str| format!("actions.other = {{ {request} }}\n{LISTED}\nget = '/all'");
    let always = |rule: &str| format!("[always.rule]\n{}", rule.replace(", ", "\n"));
    for (config, exit_code, setting, explicit_exit_code) in [
        (deleting("delete = '/bookmarks/{post}'"), 0, "deleted_by = []", 1),
        (deleting("post = '/posts/{post}/trash'"), 1, r#"deleted_by = ["other"]"#, 0),
        (format!("{LISTED}\nget = '/page'"), 1, r#"next_page = "none""#, 1),
        (always("get = '/page', unique = true"), 2, r#"next_page = "none""#, 0),
        (format!("{LISTED}\nget = '/linked'\nvalue = '/items'"), 0, r#"next_page = "/next""#, 0),
        (always("get = '/balances', at_least = 0"), 2, "allow_missing = true", 0),
        (always("get = '/counters', value = '/errors', equals = 0"), 0, "allow_missing = true", 0),
    ] {
        project(&config).run(exit_code).assert_output_contains(setting);
        let output = project(&format!("{config}\n{setting}")).run(explicit_exit_code).output;
        assert!(!output.to_lowercase().contains("\nguess "), "{config}: {output}");
    }
}

#[test]
fn a_response_with_status_200_is_not_interpreted_in_silence() {
    let form = project("actions.edit = { post = '/form', form.titel = 'a' }");
    form.run(0).assert_output_contains("ok, saw `200 <!doctype").assert_output_contains("`refused = 200`");
    assert!(form.read("runs/latest/report.html").contains("refused = 200"));
    let form = form.replace_in_config("form.titel", "ok = 'Saved', refused = 200, form.titel");
    form.run(2).assert_output_contains("`edit` never succeeded").assert_output_contains("This field is required");

    let busy = project(&format!("{LISTED}\nget = '/all'")).replace_in_config("'/posts'", "'/busy'");
    busy.run(0).assert_output_contains("looked like failures");
    let sold_out = project(&format!("{LISTED}\nget = '/all'")).replace_in_config("'/posts'", "'/sold-out'");
    sold_out.run(1).assert_output_contains("NONE_LEFT");
    assert!(!busy.replace_in_config("weight", "unknown = 'busy', weight").run(0).output.contains("looked like"));
}

#[test]
fn a_wrong_first_page_or_parameter_is_noticed() {
    project(&format!("{LISTED}\nget = '/page?page={{page0}}'")).run(0);
    for query in ["page={page}", "p={page0}"] {
        project(&format!("{LISTED}\nget = '/page?{query}'")).run(1).assert_output_contains("`{page0}`");
        project(&format!("always.rule = {{ get = '/page?{query}', unique = true }}"))
            .run(2)
            .assert_output_contains("`{page0}`");
    }
}

#[test]
fn an_action_that_never_succeeded_is_reported_before_its_rule() {
    let project = project(&format!("actions.view.get = '/all'\n{LISTED}\nget = '/all'"));
    let project = project.replace_in_config("'/posts'", "'/form', refused = 200");
    project.run(2).assert_output_contains("`add` never succeeded");
}

#[test]
fn a_campaign_reports_the_guesses_of_its_runs() {
    let project = project("actions.edit = { post = '/form', form.titel = 'a' }");
    let campaign = "campaign netsplit.toml --nemeses none --seed 0 --duration 2s --canary-runs 1 --out c";
    project.netsplit(campaign).output().unwrap();
    for file in ["c/summary.md", "c/index.html", "c/results.json"] {
        assert!(project.read(file).contains("refused = 200"), "{file}");
    }
}

#[test]
fn a_page_is_noticed_if_each_client_has_a_login() {
    let with_logins = |rule: &str| project(&format!("client_setup.post = '/login/{{client}}'\n{rule}"));
    for query in ["get = '/recent'\nvalue = '<li>{value}</li>'", "get = '/own-page'"] {
        with_logins(&format!("{LISTED}\n{query}")).run(1).assert_output_contains("a page may be missing");
    }
    with_logins("always.rule = { get = '/own-page', unique = true }").run(2);
    with_logins("always.rule = { get = '/own', unique = true }").run(0);
}
