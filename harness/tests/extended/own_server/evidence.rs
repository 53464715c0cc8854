//! Tests that a pass needs evidence, and that ordinary applications are not blamed.

use netsplit::runtime::node::rng::labeled_rng;
use rand::seq::IndexedRandom;

use super::Project;
use crate::program::run_expecting_exit;

/// In these configs, each word between `<` and `>` is a selector, a path, a placeholder or a credential.
const ACTIONS: &str = "
setup = { post = '/<login>', json.password = '<secret>', capture.admin = '/<token>' }
client_setup = { post = '/<login>', json.password = '<secret>', capture.token = '/<token>' }
actions.buy = { post = '/<orders>', json.id = '{<unique>}', headers.<token> = '{<token>}', capture.order = '/<id>' }
";

/// Each rule catches the bug `twice`.
const RULES: [&str; 8] = [
    "get = '/<pages>/0', value = '/<orders>/*/<id>', unique = true",
    "get = '/<stats>', value = '/<extra>', equals = 0",
    "get = '/<stats>', value = '/<copies>/*/<id>', no_rows = true",
    "get = '/<stats>', value = '\"<extra>\": {<value>},', at_most = 0",
    "for_each = ['pen', '<ink>'], get = '/<stock>/{<key>}', value = '/<left>', at_least = 0",
    "for_each = ['pen', '<ink>'], get = '/search/{key}', value = '/*/left', at_least = 0",
    "for_each = { get = '/<stats>', value = '/<skus>', headers.token = '{admin}' }, get = '/stock/{key}', value = '/left', at_least = 0",
    "get = '/cache/<ink>', value = '/<left>', allow_missing = true, same_as = { get = '/<stock>/ink', value = '/<left>', headers.token = '{admin}' }",
];

const CRASH: &str = "at = '2s'\nfor = '1s'\ncrash = 'api'";

fn with_rule(table: &str, rule: &str) -> String {
    format!("{ACTIONS}{table}.rule = {{ {rule}, headers.<token> = '{{<admin>}}' }}\n")
}

fn project(mode: &str, config: &str) -> Project {
    let compose = format!(
        "services:\n  api: {{ image: python, command: /usr/bin/python3 -I -S /app/evidence.py {mode}, volumes: ['.:/app'], ports: [80] }}\n"
    );
    Project::new(&format!(
        "compose = 'compose.yaml'\nstartup_timeout = '1s'\nsettle_time = '1s'\n{}",
        config.replace(['<', '>'], "")
    ))
    .with_file("compose.yaml", &compose)
    .with_file("evidence.py", include_str!("evidence.py"))
}

fn with_worker(project: Project, restart: &str) -> Project {
    let worker = format!(
        "  worker: {{ image: python, command: /usr/bin/python3 -I -S /app/evidence.py worker, volumes: ['.:/app'], restart: '{restart}' }}"
    );
    let compose = project.read("compose.yaml") + &worker;
    let project = project.replace_in_config("startup_timeout = '1s'", "startup_timeout = '3s'");
    project.with_file("compose.yaml", &compose).with_fault("at = '4s'\nfor = '1s'\ncrash = 'api'")
}

#[test]
fn a_damaged_config_never_lets_the_bug_pass() {
    let exit_code = |mode: &str, config: &str| {
        let project = project(mode, config);
        project
            .netsplit("run netsplit.toml --nemesis none --duration 1s --clients 2 --no-shrink")
            .output()
            .unwrap()
            .status
            .code()
    };
    let rng = &mut labeled_rng(0, "damage");
    for rule in RULES {
        let config = with_rule(["always", "eventually"].choose(rng).unwrap(), rule)
            .replace("eventually.rule = {", "eventually.rule = { within = '2s',");
        assert_eq!([exit_code("none", &config), exit_code("twice", &config)], [Some(0), Some(1)], "{config}");
        let (in_actions, in_rule): (Vec<usize>, Vec<usize>) =
            config.match_indices('<').map(|(index, _)| index + 1).partition(|index| *index < ACTIONS.len());
        for &index in in_rule.iter().chain(in_actions.sample(rng, 2)) {
            let mut damaged = config.clone();
            damaged.replace_range(index..=index, ["", "x", "zz"].choose(rng).unwrap());
            assert!(matches!(exit_code("twice", &damaged), Some(1 | 2 | 64)), "{damaged}");
        }
    }
}

#[test]
fn logins_pages_and_deletes_raise_no_alarm() {
    let config =
        with_rule("always", "get = '/pages/0', value = '/orders/*/id', contains = 'buy', deleted_by = ['cancel']")
            + "actions.cancel = { delete = '/orders/{order}', headers.token = '{token}', refused = 404 }";
    for mode in ["expire-401", "expire-403", "expire-302"] {
        project(mode, &config).run(0).assert_output_contains("refused unexpectedly").assert_output_contains(" rows)`");
    }
}

#[test]
fn a_request_table_uses_the_login_of_its_client() {
    let config = "client_setup = { post = '/login', json.password = 'secret', capture.token = '/token' }
registers.read = { get = '/kv/{key}', headers.token = '{token}' }
registers.write = { put = '/kv/{key}', body = '{\"value\": {value}}', headers.token = '{token}' }";
    let output = project("expire-302", config).run(0);
    assert!((1..output.count_events("ok", "read") / 3).contains(&output.count_events("fail", "read")));
}

#[test]
fn a_deleted_object_may_be_missing() {
    let config = format!(
        "{ACTIONS}actions.cancel = {{ delete = '/orders/{{order}}', headers.token = '{{token}}', weight = 5 }}"
    );
    project("none", &config).run(0);
    project("none", &config.replace("'/orders/{order}'", "'/order/{order}'")).run(2);
}

#[test]
fn a_new_login_keeps_the_objects_of_the_client() {
    let config = "client_setup.steps = [
  { post = '/login', json.password = 'secret', capture.token = '/token' },
  { post = '/orders', json.id = '{unique}', headers.token = '{token}', capture.order = '/id' },
]
actions.view = { get = '/stats', headers.token = '{token}' }
always.rule = { get = '/stats', value = '/extra', equals = 0, headers.token = '{token}' }";
    project("expire-401", config).run(0);
}

#[test]
fn one_step_does_not_excuse_the_errors_of_another() {
    let config = "client_setup = { post = '/login', json.password = 'secret', capture.token = '/token' }
recovery.max_wait = '2s'
actions.buy.steps = [{ get = '/login', unknown = 500 }, { post = '/orders', json.id = '{unique}', headers.token = '{token}' }]";
    project("500", config).run(1).assert_output_contains("Server error");
}

const SET: &str = "client_setup = { post = '/login', json.password = 'secret', capture.token = '/token' }
request_timeout = '5s'
set.add = { post = '/orders', body = '{\"id\": {value}}', headers.token = '{token}' }
set.read = { get = '/pages/0', value = '/orders/*/id', headers.token = '{token}' }";

#[test]
fn a_set_is_read_from_all_pages() {
    project("none", SET).run(0);
}

#[test]
fn a_server_error_in_a_request_table_is_never_silent() {
    project("500", SET).run(1).assert_output_contains("Server error").assert_output_contains("PoolError");
    project("flaky", &format!("kind = 'server'\n{SET}")).run(0).assert_output_contains("without any fault: add -> 500");
}

#[test]
fn a_request_that_never_succeeds_does_not_pass() {
    let config = "client_setup = { post = '/login', json.password = 'secret', capture.token = '/token' }
registers.read = { get = '/kv/{key}', headers.token = '{token}' }
registers.write = { put = '/kv/{key}', body = '{\"value\": {value}}', headers.token = '{token}' }
registers.cas = { post = '/typo/{key}/{old}/{value}', headers.token = '{token}' }";
    project("none", config).run(2).assert_output_contains("`cas` requests succeeded");
    let config = format!("{ACTIONS}actions.home.get = '/login'");
    project("conflict", &config).run(2).assert_output_contains("`buy` never succeeded");
    project("conflict", &config).replace_in_config("capture.order", "refused = 409, capture.order").run(2);
}

#[test]
fn a_request_that_hangs_without_a_fault_is_reported() {
    project("hangs", ACTIONS).run(1).assert_output_contains("Hung request");
}

/// Each case is a mode of the shop, a rule and the exit code.
#[test]
fn a_rule_sees_what_a_user_would_see() {
    let actions = "setup = { post = '/login', json.password = 'secret', capture.admin = '/token' }
actions.buy = { post = '/orders', json.id = '{unique}', headers.token = '{admin}' }";
    let contains = "get = '/pages/0', value = '/orders/*/id', contains = 'buy', headers.token = '{admin}'";
    let always = |rule: &str| format!("always.rule = {{ {rule}, headers.token = '{{admin}}' }}");
    for (mode, rule, exit_code) in [
        ("broken-list", format!("always.rule = {{ {contains} }}"), 2),
        ("loses-late", format!("eventually.rule = {{ {contains}, within = '2s' }}"), 1),
        ("none", "always.rule = { run = 'sort missing.log | uniq -d', no_rows = true }".to_owned(), 2),
        ("none", "eventually.rule = { run = 'sort missing.log | uniq -d', within = '1s' }".to_owned(), 2),
        (
            "none",
            r#"eventually.rule.run = ['/usr/bin/python3', '-ISc', "import os; os.write(2, b'error count: 0')"]"#
                .to_owned(),
            0,
        ),
        ("none", always("get = '/from-zero/{page}', value = '/orders', contains = 'buy'"), 0),
        ("none", always("get = '/range/{offset}', contains = 'buy'"), 0),
        ("none", always("get = '/worth', value = '/prices', at_least = 0"), 2),
        ("none", always("get = '/worth', value = '/prices', at_least = 0, next_page = 'none'"), 0),
    ] {
        project(mode, &format!("{actions}\n{rule}")).run(exit_code);
    }
}

#[test]
fn a_rule_uses_the_cookies_of_the_clients_even_if_a_guest_gets_a_response() {
    let config = "client_setup = { post = '/login', json.password = 'secret' }
actions.buy = { post = '/orders', json.id = '{unique}' }
always.rule = { get = '/mine', contains = 'buy' }";
    project("cookies", config).run(0);
}

#[test]
fn the_recovery_bound_applies_to_a_fault_that_ends_with_the_load() {
    let config = format!("{ACTIONS}recovery.within = '2s'");
    for (mode, exit_code) in [("none", 0), ("warming", 1)] {
        let project = project(mode, &config).replace_in_config("settle_time = '1s'", "settle_time = '20s'");
        project.with_fault("at = '3500ms'\nfor = '500ms'\ncrash = 'api'").run(exit_code);
    }
}

#[test]
fn the_run_waits_for_delayed_work() {
    project("late", &with_rule("always", RULES[1])).replace_in_config("settle_time = '1s'", "").run(1);
}

#[test]
fn two_hundred_rules_run() {
    let rules: Vec<String> =
        (0..200).map(|number| format!("always.r{number} = {{ get = '/login', every = '1m' }}")).collect();
    project("none", &(ACTIONS.to_owned() + &rules.join("\n"))).run(0).assert_output_contains("all 200 rules");
}

#[test]
fn errors_without_a_fault_do_not_pass_unless_they_are_listed() {
    let config = format!("{ACTIONS}recovery.max_wait = '2s'");
    project("500", &config).run(1).assert_output_contains("Server error").assert_output_contains("PoolError");
    project("400", &config).run(2).assert_output_contains("kept refusing");
    project("400", &config).replace_in_config("capture.order", "refused = 400, capture.order").run(0);
}

#[test]
fn a_worker_may_exit_only_if_it_comes_back() {
    with_worker(project("none", ACTIONS), "always").run(0);
    let project = with_worker(project("none", ACTIONS), "no");
    project.run(1).assert_output_contains("Crash: worker exited");
    let quiet_worker =
        project.read("evidence.py").replace("MODE = sys", "sys.excepthook = lambda *_: None\nMODE = sys");
    let project = project.with_file("evidence.py", &quiet_worker);
    project.run(1).assert_output_contains("Service down: worker");
    project.replace_in_config("actions.buy", "recovery.allow_exit = ['worker']\nactions.buy").run(0);
}

#[test]
fn shrinking_keeps_the_work_that_a_rule_needs() {
    let config = with_rule("eventually", "get = '/stats', value = '/total', at_least = 1, within = '1s'");
    let project = project("none", &config).with_fault(CRASH);
    let output = run_expecting_exit(
        1,
        &mut project.netsplit("run netsplit.toml --schedule faults.toml --duration 2s --clients 2 --jobs 1"),
    )
    .combined_output();
    assert!(output.contains("to 1 operation") && !output.contains("No fault is needed"), "{output}");
}

#[test]
fn a_skipped_command_and_a_discarded_assertion_do_not_pass() {
    let assertion = r#"actions.a.run = '''echo '{"antithesis_assert": {"assert_type": "always"}}' | tee -a $ANTITHESIS_OUTPUT_DIR/sdk.jsonl'''"#;
    project("none", assertion).run(2).assert_output_contains("could not be read");
    let mut project = project("none", "test_commands = { directory = 'test', timeout = '1s' }");
    for (name, script) in [("test/parallel_driver_a", "! mkdir /tmp/once || sleep 99"), ("test/finally_b", "false")] {
        project = project.with_file(name, &format!("#!/bin/sh\n{script}"));
        std::fs::set_permissions(project.0.path().join(name), std::os::unix::fs::PermissionsExt::from_mode(0o755))
            .unwrap();
    }
    project.run(2).assert_output_contains("was not tested");
}
