//! Tests real link shorteners: with `[links]`, with actions, and with a request table.

use std::collections::BTreeMap;

use super::{Project, RunOutput, require_package};
use crate::markdown::repo_root;
use crate::program::{netsplit, run_expecting_exit};

const LINKS: &str = "[links]
create = { post = '/', json.url = '{url}', capture = { code = '/code', id = '/id' } }
claim = { post = '/', json = { url = '{url}', alias = '{code}' }, refused = 'already in use' }
resolve = { get = '/{code}' }
update = { put = '/{id}', json.url = '{url}' }
delete = { delete = '/{id}' }";

const LOGIN: &str = "[setup]\npost = '/login'\ncapture.token = '/token'";

fn project(habits: &str, tables: &str) -> Project {
    let program = "name = 'mine'\nnodes = 1\nport = 80\ncommand = '/usr/bin/python3 -I -S shorteners.py'";
    Project::new(&format!("{program}\nstartup_timeout = '1s'\nenvironment.HABITS = '{habits}'\n{tables}"))
        .with_file("shorteners.py", include_str!("shorteners.py"))
}

/// Returns the config of a service that can only create and resolve links.
fn minimal(create_keys: &str, resolve_keys: &str) -> String {
    format!("[links]\ncreate = {{ {create_keys} }}\nresolve = {{ get = '/{{code}}'{resolve_keys} }}")
}

/// Asserts that every request got a definite response, once the server was listening.
#[track_caller]
fn assert_no_errors(run: &RunOutput) {
    let mut events = run.events.iter().skip_while(|event| event["type"] != "ok");
    assert_eq!(events.find_map(|event| event["error"].as_str()), None, "{}", run.output);
}

#[test]
fn a_correct_shortener_passes_every_workload_and_its_capsule_replays() {
    let project = project("", LINKS);
    for (workload, write) in [("retarget", "write"), ("claim", "claim"), ("set", "add"), ("lifecycle", "delete")] {
        let run = project.run_with_args(0, &format!("--workload {workload}"));
        assert!(run.count_events("ok", write) > 2, "{workload}");
        assert_no_errors(&run);
    }
    run_expecting_exit(0, &mut project.netsplit("replay runs/latest/capsule.json"));
}

#[test]
fn each_habit_of_a_real_shortener_has_a_config_that_passes() {
    let form = "post = '/', form.url = '{url}'";
    for (habits, workload, config) in [
        ("text", "retarget", minimal(&format!("{form}, capture.code = '{{value}}'"), "")),
        ("rewrites", "set", minimal(&format!("{form}, capture.code = 'header:Location'"), "")),
        (
            "page",
            "retarget",
            minimal(&format!("{form}, capture.code = '/code'"), r#", capture.url = 'href="{value}"'"#),
        ),
        ("", "retarget", minimal(&format!("{form}, form.alias = '{{code}}'"), "")),
        ("error-page", "lifecycle", format!("{LINKS}\nnone = '/404'")),
        ("other-code", "claim", LINKS.to_owned()),
        (
            "login",
            "set",
            minimal(&format!("{form}, capture.code = '/code', headers.X-Token = '{{token}}'"), "") + "\n" + LOGIN,
        ),
    ] {
        assert_no_errors(&project(habits, &config).run_with_args(0, &format!("--workload {workload}")));
    }
}

#[test]
fn a_config_that_does_not_fit_the_service_is_inconclusive_and_names_the_fix() {
    for (habits, workload, config, fix) in [
        ("error-page", "lifecycle", LINKS.to_owned(), "list it in `links.none`"),
        ("page", "retarget", LINKS.to_owned(), "set `capture.url`"),
        ("text", "retarget", LINKS.to_owned(), "Correct `capture.code`"),
        ("login", "retarget", LINKS.to_owned(), "Check the login in `[setup]`"),
        ("rate-limit", "set", LINKS.to_owned(), "Raise the rate limit"),
        ("", "set", LINKS.replace("get = '/", "get = '/wrong/"), "Check the URL of `links.resolve`"),
        ("", "lifecycle", LINKS.replace("get = '/", "get = '/wrong/"), "Check the URL of `links.resolve`"),
        (
            "",
            "claim",
            LINKS.replace("'/', json = { url = '{url}', alias", "'/a', json = { url = '{url}', alais"),
            "field that has `{code}`",
        ),
        ("", "retarget", LINKS.replace("put = '/", "put = '/wrong/"), "check the URL of `links.update`"),
        ("", "retarget", LINKS.replace("post = '/'", "port = 81, post = '/'"), "did not create 3 of 3 links"),
        (
            "",
            "set",
            LINKS.replace("create = { post = '/'", "create = { port = 81, post = '/'"),
            "no write was acknowledged",
        ),
    ] {
        project(habits, &config).run_with_args(2, &format!("--workload {workload}")).assert_output_contains(fix);
    }
}

#[test]
fn each_workload_finds_the_bug_of_its_operation() {
    project("replaces-alias", LINKS).run_with_args(1, "--workload claim");
    project("keeps-deleted", LINKS).run_with_args(1, "--workload lifecycle");

    let power_loss = "at = '2s'\nfor = '200ms'\npower-loss = 'n1'";
    project("", LINKS).with_fault(power_loss).run_with_args(0, "--workload set");
    project("no-sync", LINKS).with_fault(power_loss).run_with_args(1, "--workload set");
}

#[test]
fn a_refusal_is_checked_unless_the_request_never_finds_a_link() {
    project("misses-links", LINKS).run_with_args(1, "--workload retarget");
    let wrong_url = project("strict", &LINKS.replace("put = '/", "put = '/wrong/"));
    wrong_url.run_with_args(2, "--workload retarget").assert_output_contains("`links.update`");
}

#[test]
fn the_quiet_phase_checks_only_the_guarantees_of_the_config() {
    let eventual = format!("promises = 'eventual'\n{LINKS}");
    let strict = eventual.replace("put = '/{id}'", "refused = 404, put = '/{id}'");
    for (habits, config, code) in
        [("", &eventual, 0), ("replaces-alias", &eventual, 1), ("", &strict, 1), ("strict", &strict, 0)]
    {
        let run = project(habits, config).run_with_args(code, "--workload link-api");
        assert_eq!(run.output.contains("wrong-response"), code == 1, "{}", run.output);
        assert!(run.count_events("ok", "quiet-clear") > 2);
    }
}

#[test]
fn a_link_that_is_lost_behind_an_unlisted_response_is_never_a_pass() {
    let project = project("no-sync error-page", LINKS).with_fault("at = '2s'\nfor = '200ms'\npower-loss = 'n1'");
    project.run_with_args(2, "--workload set").assert_output_contains("list it in `links.none`");
}

#[test]
fn updates_that_never_work_again_are_a_failure_to_recover() {
    let crash = "at = '7s'\nfor = '200ms'\ncrash = 'n1'";
    project("stuck-PUT", LINKS)
        .with_fault(crash)
        .run_with_args(1, "--workload retarget")
        .assert_output_contains("not-recovered");
}

#[test]
fn a_listed_server_error_that_only_follows_a_fault_is_no_recovery() {
    let actions = "[actions.add]\npost = '/'\njson.url = 'https://example.com/'\nrefused = 503";
    let project = project("stuck-POST", actions).with_fault("at = '2s'\nfor = '200ms'\ncrash = 'n1'");
    project.run(2).assert_output_contains("never occurred without a fault");
}

#[test]
fn an_action_accepts_any_redirect_and_any_status_of_a_listed_refusal() {
    let claim = "[actions.claim]\npost = '/'\njson = { url = 'https://example.com/', alias = 'alias{1..9}' }";
    let visit = "capture.code = '/code'\n[actions.visit]\nget = '/{code}'";
    for refusal in ["'already in use'", "500"] {
        let run = project("", &format!("{claim}\nrefused = {refusal}\n{visit}")).run(0);
        assert!(run.count_events("fail", "claim") > 9 && run.count_events("ok", "visit") > 9, "{refusal}");
    }
}

#[test]
fn a_read_that_selects_the_location_header_follows_only_redirects_within_the_cluster() {
    let registers = "[registers]\nwrite = { put = '/{key}', body = 'url=https://example.com/{value}' }
        read = { get = '/{key}', header = 'Location', value = 'example.com/{value}' }";
    for habits in ["", "leader"] {
        assert_no_errors(&project(habits, registers).run(0));
    }
}

/// Returns the first cell of each row of the table in the output of `compare`.
fn first_column(output: &str) -> BTreeMap<&str, &str> {
    let table = output.split("\n\n").find(|part| part.contains("\nGuarantee")).expect("there is a table");
    let rows = table.lines().filter(|line| !line.starts_with(' ')).filter_map(|line| line.split_once("  "));
    rows.map(|(name, cells)| (name, cells.trim().split("  ").next().unwrap_or_default())).collect()
}

fn compare(habits: &str, config: &str) -> String {
    let project = project(habits, config);
    run_expecting_exit(0, &mut project.netsplit("compare ./netsplit.toml --nemeses none --duration 4s")).stdout
}

#[test]
fn a_column_claims_nothing_that_its_runs_could_not_show() {
    let one_line = |output: &str| output.split_whitespace().collect::<Vec<_>>().join(" ");

    let output = compare("long-aliases replaces-alias", LINKS);
    assert_eq!(first_column(&output)["Alias given twice"], "– (no valid run)", "{output}");
    assert!(one_line(&output).contains("the alias is too short"), "{output}");

    let output = compare("endless-cache", LINKS);
    assert!(first_column(&output)["Stale reads"].starts_with("more than"), "{output}");
    assert!(one_line(&output).contains("set `settle_time`"), "{output}");
}

#[test]
fn a_config_that_does_not_fit_the_service_refutes_nothing_in_a_comparison() {
    let output = compare("", &LINKS.replace("get = '/", "get = '/wrong/"));
    let cells = first_column(&output);
    assert_eq!([cells["Guarantee"], cells["Lost writes"]], ["not checked", "– (no valid run)"], "{output}");
}

#[test]
fn a_server_error_is_a_finding_only_after_the_links_are_prepared() {
    project("slow-start", LINKS).run_with_args(0, "--workload retarget");

    let output = compare("broken-update", LINKS).split_whitespace().collect::<Vec<_>>().join(" ");
    assert!(output.contains("returns server errors without any fault"), "{output}");
}

#[test]
fn a_comparison_keeps_to_a_lower_rate_and_creates_few_links_at_once() {
    let project = project("", &format!("rate = 10\n{LINKS}"));
    run_expecting_exit(0, &mut project.netsplit("compare ./netsplit.toml --nemeses none --duration 30s --out out"));

    let history = project.read("out/compare-runs/1-mine-000.jsonl");
    let count = |text: &str| history.matches(text).count();
    let simultaneous_creates = history.lines().take_while(|event| event.contains("invoke")).count();
    assert!(simultaneous_creates <= 8 && count(r#""ok","f":"create""#) > 8, "{history}");
    assert!((100..200).contains(&count(r#""invoke","f":"read""#).saturating_add(count(r#""invoke","f":"write""#))));
}

#[test]
fn a_shortener_without_updates_gets_a_column_that_explains_its_gaps() {
    let project = project("no-sync", &minimal("post = '/', json.url = '{url}', capture.code = '/code'", ""));
    let mut compare = project.netsplit("compare ./netsplit.toml --nemeses none --duration 2s --jobs 1");
    let output = run_expecting_exit(0, &mut compare).stdout;

    let column = first_column(&output);
    assert!(column["Lost writes"] == "by power loss" && column["Write (median)"].ends_with(" ms"), "{output}");
    assert!(column["Stale reads"].starts_with("by power loss; "), "{output}");
    assert_eq!(column["Up in a partition"], "– (one host)", "{output}");
    assert!(output.contains("(power loss)") && output.matches("computation").count() == 1, "{output}");
}

#[test]
fn a_comparison_warns_that_a_local_network_favors_its_column() {
    let warning = "its services are only 0.1 ms apart";
    for is_local in [false, true] {
        let output = compare("", &format!("local_network = {is_local}\n{LINKS}"));
        assert_eq!(output.contains(warning), is_local, "{output}");
    }
}

#[test]
fn a_title_names_the_column_that_did_not_get_a_fault() {
    let actions = "[actions.add]\npost = '/'\njson.url = 'https://example.com/'\ncapture.code = '/code'";
    let project = project("", actions);
    let mut compare = project.netsplit("compare ./netsplit.toml redis --nemeses none --duration 2s --jobs 1");
    let output = run_expecting_exit(0, &mut compare).stdout;

    let title = output.split_whitespace().collect::<Vec<_>>().join(" ");
    assert!(title.contains("(partitions except for mine, power loss)"), "{output}");
    assert_eq!(first_column(&output)["Lost writes"], "– (needs [links])");
}

#[test]
fn each_setting_of_the_example_changes_exactly_its_own_cells() {
    require_package("/usr/bin/redis-server", "redis-server");
    let out_dir = tempfile::tempdir().unwrap();
    let compare = |setting: &str| {
        let mut command = netsplit();
        command.args("compare ./netsplit.toml --nemeses partition --duration 8s --out".split(' ')).arg(out_dir.path());
        command.current_dir(repo_root().join("harness/examples/shortener")).env("XDG_STATE_HOME", out_dir.path());
        run_expecting_exit(0, command.env(setting, "off")).stdout
    };

    let correct_output = compare("NO_SETTING");
    let correct = first_column(&correct_output);
    let facts = ["Guarantee", "Lost writes", "Stale reads", "Alias given twice", "Up in a partition", "One host fails"];
    assert_eq!(
        facts.map(|row| correct[row]),
        [
            "linearizable (no violation seen)",
            "none in 20 of 28 placements unless db is lost",
            "none in 20 of 28 placements unless db is lost",
            "none in 20 of 28 placements unless db is lost",
            "db's side",
            "down if db fails"
        ]
    );

    for (setting, expected_rows) in [
        // The search reads each link after the crash, and a read that misses an acknowledged write is stale.
        ("SYNCHRONOUS_COMMIT", vec!["Guarantee", "Lost writes", "Stale reads"]),
        ("CHECK_CACHE", vec!["Guarantee", "Stale reads"]),
        // The second claim replaces the link that the first one stored.
        ("ATOMIC_CLAIMS", vec!["Guarantee", "Lost writes", "Alias given twice"]),
    ] {
        let output = compare(setting);
        let column = first_column(&output);
        let has_changed = |row: &&str| column[row] != correct[row];
        assert_eq!(facts.into_iter().filter(has_changed).collect::<Vec<_>>(), expected_rows, "{output}");
    }
}
