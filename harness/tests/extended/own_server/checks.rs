//! Tests the tables `[always]`, `[eventually]` and `[sometimes]` against a small order service.

use std::collections::BTreeSet;

use serde_json::Value as Json;

use super::Project;
use crate::program::run_expecting_exit;

const RULES: &str = r#"
[always]
"stock is never negative" = { get = "/stock", value = "/left", at_least = 0 }
"orders are stored" = { get = "/orders", contains = "buy" }
[eventually]
"orders are paid" = { get = "/paid", value = "/*/order", contains = "buy", within = "8s" }
"orders are paid once" = { get = "/paid", value = "/*/order", unique = true, within = "8s" }
[eventually."the cache agrees"]
for_each = { get = "/orders" }
get = "/cached/{key}"
same_as = { get = "/order/{key}" }
within = "1s"
"#;

fn project(bug: &str, rules: &str) -> Project {
    let config = format!(
        "name = 'shop'\nnodes = 1\nstartup_timeout = '1s'\ntimeouts = []\ncommand = '/usr/bin/python3 -I -S orders.py {bug}'
        [actions.buy]\npost = '/orders/{{unique}}'\n{rules}"
    );
    Project::new(&config).with_file("orders.py", include_str!("orders.py"))
}

/// Runs a few operations without faults, and returns the output with single spaces between its words.
#[track_caller]
fn run(project: &Project, expected_exit_code: i32, arguments: &str) -> String {
    let common_arguments = "run netsplit.toml --out runs --duration 2s --clients 2 --rate 6 --jobs 1";
    let output =
        run_expecting_exit(expected_exit_code, &mut project.netsplit(&format!("{common_arguments} {arguments}")));
    output.combined_output().split_whitespace().collect::<Vec<_>>().join(" ")
}

fn findings(project: &Project) -> BTreeSet<String> {
    let results: Json = serde_json::from_str(&project.read("runs/latest/results.json")).expect("the results are JSON");
    let results = results["verdicts"].as_array().expect("the verdicts are a list").iter();
    let names = results.flat_map(|result| {
        let evidence = result["because"].as_array().into_iter().flatten();
        evidence.map(move |evidence| format!("{}/{}", result["checker"], evidence["anomaly"]).replace('"', ""))
    });
    names.collect()
}

#[test]
fn each_bug_breaks_exactly_its_rule() {
    for (bug, finding, expected_text) in [
        ("oversell", "always/stock-is-never-negative", "outside the limits"),
        ("lose", "eventually/orders-are-paid", "did not return 1 acknowledged ID"),
        ("keep-refused", "eventually/orders-are-paid", "whose request was refused"),
        ("duplicate", "eventually/orders-are-paid-once", "(2 times)"),
        ("stale", "eventually/the-cache-agrees", "stale"),
    ] {
        let project = project(bug, RULES);
        let output = run(&project, 1, "--nemesis none --no-shrink");
        assert!(output.contains(expected_text), "{bug}: {output}");
        assert_eq!(findings(&project), BTreeSet::from([finding.to_owned()]), "{bug}");
    }
}

#[test]
fn a_correct_service_passes_and_is_checked_during_a_partition() {
    let rules = format!("{RULES}[sometimes]\nempty = {{ get = '/paid', no_rows = true, every = '100ms' }}");
    let faults = "[[fault]]\nat = '1500ms'\nfor = '1s'\ncut = [['n1'], ['clients']]";
    let project = project("none", &rules).with_file("faults.toml", faults);
    let output = run(&project, 0, "--schedule faults.toml --no-shrink");
    assert!(output.contains("all `eventually` rules held") && !output.contains("no run observed"), "{output}");

    let faults = "[[fault]]\nat = '1s'\nfor = '2s'\ncut = [['n1'], ['clients']]";
    let project = self::project("none", "[always]\nsold = { get = '/stock', value = '/left', at_most = 4 }");
    let output = run(&project.with_file("faults.toml", faults), 1, "--schedule faults.toml --no-shrink");
    assert!(output.contains("At 1.0"), "{output}");
}

#[test]
fn a_finding_shrinks_and_replays() {
    let project = project("stale", RULES);
    let output = run(&project, 1, "--nemesis none");
    assert!(output.contains("shop/eventually/the-cache-agrees") && output.contains("to 1 operation"), "{output}");
    run_expecting_exit(1, &mut project.netsplit("replay runs/latest"));
}

#[test]
fn a_command_gets_the_history_and_its_output_is_quoted() {
    let rules = r#"[eventually]
    "no sale" = { run = 'grep -o invoke "$NETSPLIT_HISTORY" | sed "s/^/<b>/"; exit 3', within = "1s" }"#;
    let project = project("none", rules);
    let output = run(&project, 1, "--nemesis none --no-shrink");
    assert!(output.contains("status 3. Its last line of output was `<b>invoke`"), "{output}");
    assert!(!project.read("runs/latest/report.html").contains("<b>invoke"));
}

#[test]
fn a_check_that_cannot_be_evaluated_makes_the_run_inconclusive() {
    for (check, expected_text) in [
        ("get = '/typo', unique = true", "was never evaluated. The last attempt failed with `status 404"),
        ("get = '/stock', value = '/typo', at_least = 0", "selects nothing"),
        ("run = 'no-such-program'", "cannot be evaluated"),
    ] {
        let output = run(&project("none", &format!("[always]\nrule = {{ {check} }}")), 2, "--nemesis none");
        assert!(output.contains(expected_text), "{output}");
    }
}

#[test]
fn a_missed_sometimes_check_makes_only_a_batch_inconclusive() {
    let rules = "[sometimes]\nsold = { get = '/orders', some_rows = true }
        oversold = { get = '/stock', value = '/left', at_most = -1 }";
    let project = project("none", rules);
    let is_only_miss =
        |output: &str| output.contains("\"oversold\" must be true") && !output.contains("\"sold\" must be true");
    assert!(is_only_miss(&run(&project, 0, "--nemesis none")));
    assert!(is_only_miss(&run(&project, 2, "--nemesis none --seeds 0..2")));
    let arguments = "--nemeses none --seeds 0..1 --duration 2s --clients 2 --rate 6 --canary-runs 1 --out campaign";
    let output = run_expecting_exit(2, &mut project.netsplit(&format!("campaign netsplit.toml {arguments}")));
    assert!(is_only_miss(&output.combined_output()));
    assert!(project.read("campaign/junit.xml").contains("sometimes: oversold"));
}
