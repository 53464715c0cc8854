//! Tests the errors for mistakes in checks.

use crate::config::parse;
use crate::config_types::ProgramCluster;

const HEADER: &str = "command = 'app'
[services.db]
command = 'postgres'
[services.cache]
command = 'redis-server'
[actions]
buy = { post = '/orders/{unique}' }
list = { get = '/orders' }
";

#[test]
fn each_mistake_names_its_line_and_its_fix() {
    for (table, check, expected) in [
        ("always", "sql = 'SELECT 1'", "has no condition"),
        ("always", "equals = 1", "there is no request"),
        ("always", "no_rows = 'SELECT 1', unique = true", "two conditions"),
        ("always", "no_rows = 'SELECT 1', get = '/'", "write `no_rows = true`"),
        ("always", "no_rows = false, get = '/'", "must be `true` or"),
        ("always", "no_row = 'SELECT 1'", "did you mean `no_rows`"),
        ("always", "no_rows = 'SELECT 1', service = 'dbb'", "did you mean `db`"),
        ("always", "no_rows = 'SELECT 1', within = '5s'", "only to [eventually]"),
        ("always", "no_rows = 'SELECT 1', status = 200", "only to an HTTP request or a command"),
        ("always", "get = '/', status = 20", "not an HTTP status"),
        ("always", "get = '/', run = 'true'", "keep only one"),
        ("always", "get = '/', every = '0s'", "from 10ms"),
        ("always", "get = '/', value = 'id', unique = true", "JSON pointer"),
        ("always", "get = '/', at_least = 2, at_most = 1", "swap the limits"),
        ("always", "get = '/', allow_missing = true", "no effect with this condition"),
        ("always", "redis = 'GET a:{unique}', equals = 0", "has no value in this check"),
        ("always", "run = 'echo {key}'", "has no value in this check"),
        ("always", "no_rows = 'SELECT 1 WHERE a = {sku}'", "unknown placeholder `{sku}`"),
        ("always", "get = '/', contains = 'buy', deleted_by = ['lost']", "did you mean `list`"),
        ("always", "no_rows = 'SELECT 1', next_page = '/a'", "only an HTTP request has pages"),
        ("always", "get = '/', for_each = '1..3'", "put `{key}` in the query"),
        ("always", "get = '/{id}', for_each = '1..3'", "unknown placeholder `{id}`"),
        ("always", "get = '/{key}', for_each = 'SELECT 1'", "is not a range"),
        ("always", "get = '/{key}', for_each = { sq = 'SELECT 1' }", "did you mean `sql`"),
        ("always", "get = '/', same_as = { service = 'db' }", "in `same_as`: there is no request"),
        ("eventually", "get = '/', every = '1s'", "only to [always]"),
        ("eventually", "get = '/', contains = 'bay'", "did you mean `buy`"),
        ("eventually", "get = '/', contains = 'list'", "has no ID"),
        ("sometimes", "get = '/', contains = 'buy'", "belongs in"),
    ] {
        for name in ["a rule", "version 1.2"] {
            let (line, message) = parse(&format!("{HEADER}[{table}]\n'{name}' = {{ {check} }}")).unwrap_err();
            assert!(line == 10 && message.contains(expected), "{check}: line {line}: {message}");
        }
    }
    let (_, message) =
        parse(&format!("{HEADER}[always]\n'A b' = {{ get = '/' }}\n'a-b' = {{ get = '/' }}")).unwrap_err();
    assert!(message.contains("rename one"), "{message}");
}

#[test]
fn a_plan_stores_every_form_of_check() {
    let cluster = parse(&format!(
        "{HEADER}[always]
        a = {{ no_rows = 'SELECT 1', every = '1s' }}
        b = {{ run = ['check', '1'], for_each = [1, 'x'], skip_status = [2] }}
        c = {{ redis = 'GET n', at_least = -1, at_most = 2.5 }}
        [eventually]
        d = {{ sql = 'SELECT 1', contains = 'buy', within = '1h' }}
        e = {{ for_each = {{ sql = 'SELECT 1' }}, redis = 'GET {{key}}', same_as = {{ get = '/{{key}}' }} }}
        [sometimes]
        f = {{ for_each = 'k{{1..2}}', get = '/{{key}}', value = '/a', equals = {{ b = 1 }} }}"
    ))
    .unwrap();
    assert_eq!(cluster.application.checks().count(), 6);
    assert_eq!(serde_json::from_str::<ProgramCluster>(&serde_json::to_string(&cluster).unwrap()).unwrap(), cluster);
}

#[test]
fn the_braces_of_other_languages_need_no_escaping() {
    for check in [
        r#"no_rows = "SELECT doc #>> '{status}'""#,
        r#"run = "awk '{print}' ${key}""#,
        "post = '/', json.query = '{orders{id}}'",
        "redis = 'GET {tag}:a', equals = 1",
    ] {
        assert_eq!(parse(&format!("{HEADER}[always]\nrule = {{ {check} }}")).err(), None);
    }
}
