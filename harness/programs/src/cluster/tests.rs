//! The file as a whole: what it makes of nodes, and how mistakes are told.

use std::path::Path;

use netsplit_runtime::system::Level;

use super::*;
use crate::plan::Config;
use crate::plan::case::Case;
use crate::registry::Registry;

const STORE: &str = r#"
command = "./store --id {name} --listen {address}:{port} --peers {peers}"
health_check = { get = "/health" }

[registers]
read = { get = "/kv/{key}" }
write = { put = "/kv/{key}", body = "{value}" }
"#;

fn cluster(text: &str) -> ProgramCluster {
    file::parse(text).unwrap_or_else(|(line, reason)| panic!("line {line}: {reason}"))
}

fn nodes(cluster: &ProgramCluster) -> Vec<String> {
    cluster.node_names(cluster.nodes)
}

#[test]
fn every_node_is_started_with_its_own_name_and_its_peers() {
    let cluster = cluster(STORE);
    let programs = cluster.programs(&nodes(&cluster), 7);
    let n2 = programs["n2"].command.join(" ");
    assert_eq!(n2, "./store --id n2 --listen 10.0.0.2:80 --peers 10.0.0.1:80,10.0.0.3:80");
}

#[test]
fn etcd_gets_its_initial_cluster_in_its_own_form() {
    let cluster = cluster(&format!(
        r#"
peer = "{{name}}=http://{{address}}:2380"
command = "etcd --name {{name}} --initial-cluster {{cluster}} --data-dir {{folder}}"
port = 2379
[registers]
{}"#,
        r#"read = { post = "/v3/kv/range", body = '{"key":"{key:base64}"}', value = "/kvs/0/value", base64 = true }
write = { post = "/v3/kv/put", body = '{"key":"{key:base64}","value":"{value:base64}"}' }"#
    ));
    let programs = cluster.programs(&nodes(&cluster), 7);
    let expected = "n1=http://10.0.0.1:2380,n2=http://10.0.0.2:2380,n3=http://10.0.0.3:2380";
    assert_eq!(programs["n3"].command[4], expected);
}

#[test]
fn other_programs_have_nodes_of_their_own_that_nobody_asks() {
    let cluster = cluster(
        r#"
port = 6379
command = "redis-server --replicaof {n1} {port}"
[node.n1]
command = "redis-server"
[services.sentinel]
nodes = 2
command = "redis-sentinel s.conf"
files."s.conf" = "sentinel monitor m {n1} {port} {number}"
[set]
add = { redis = "SADD s {value}" }
read = { redis = "SMEMBERS s" }
"#,
    );
    let nodes = nodes(&cluster);
    assert_eq!(nodes, ["n1", "n2", "n3", "sentinel1", "sentinel2"]);
    assert_eq!(cluster.asked(&nodes), nodes[..3]);
    let programs = cluster.programs(&nodes, 7);
    assert_eq!(programs["n1"].command, ["redis-server"]);
    assert_eq!(programs["n2"].command.join(" "), "redis-server --replicaof 10.0.0.1 6379");
    assert_eq!(programs["sentinel2"].files["s.conf"], "sentinel monitor m 10.0.0.1 6379 2");
}

#[test]
fn a_mistake_is_told_with_its_line_and_what_to_write() {
    for (from, to, line, said) in [
        ("health_check", "redy", 3, "unknown key `redy` (did you mean `health_check`?)"),
        ("{peers}", "{pears}", 2, "unknown placeholder `{pears}` (did you mean `peers`?)"),
        ("{peers}", "{n9}", 2, "unknown node `n9`; valid nodes: n1, n2, n3"),
        ("command", "#", 1, "`command` is missing; add the command"),
        ("{ get = \"/kv/{key}\" }", "{ git = \"/kv/{key}\" }", 6, "unknown key `git` (did you mean `get`?)"),
        ("{ get = \"/kv/{key}\" }", "{ none = 404 }", 6, "a request needs exactly one of"),
        ("/kv/{key}\", body", "/kv/{keys}\", body", 7, "unknown placeholder `{keys}` (did you mean `key`?)"),
        ("write", "#", 5, "the required key `write` is missing"),
        ("/health", "/{key}", 3, "`health_check` cannot use placeholders"),
        ("health_check", "monotonic.term.get = '/{key}'\nhealth_check", 3, "`monotonic.term` cannot use placeholders"),
        (
            "health_check",
            "promises = \"linear\"\nhealth_check",
            3,
            "unknown value `linear` (did you mean `linearizable`?)",
        ),
        (
            "health_check",
            "tolerates = [\"partitions\"]\nhealth_check",
            3,
            "unknown fault family `partitions` (did you mean `partition`?)",
        ),
        ("health_check", "files = { \"../x\" = \"\" }\nhealth_check", 3, "`../x` is not inside"),
        ("health_check", "copy = ['../x']\nhealth_check", 3, "`../x` is not inside"),
        (
            "health_check",
            "discover = { at = 'guard', ask.get = '/' }\nhealth_check",
            3,
            "there is no `[services.guard]`",
        ),
        ("health_check", "start = \"soon\"\nhealth_check", 3, "such as `3s`"),
        ("health_check", "request_timeout = 5\nhealth_check", 3, "a string with a unit"),
        ("health_check", "command = 7\nhealth_check", 3, "duplicate key"),
    ] {
        assert!(STORE.contains(from), "{from}");
        let (at, reason) = file::parse(&STORE.replacen(from, to, 1)).expect_err(said);
        assert!(reason.contains(said) && at == line, "{said}\nactual: line {at}: {reason}");
    }
}

#[test]
fn both_spellings_of_a_key_give_the_same_config_and_the_same_json() {
    let workload = "registers = { read.get = '/', write.put = '/' }";
    for (old, new, value) in [
        ("deadline", "request_timeout", "'5s'"),
        ("start", "startup_timeout", "'5s'"),
        ("ready", "health_check", "{ get = '/' }"),
        ("quiet", "settle_time", "'5s'"),
        ("also", "services", "{ guard.command = 'b' }"),
    ] {
        let [with_old, with_new] =
            [old, new].map(|key| cluster(&format!("command = 'a'\n{workload}\n{key} = {value}")));
        assert_eq!(with_old, with_new);
        let stored = serde_json::to_value(with_new).expect("a config serializes");
        assert!(stored.get(old).is_some() && stored.get(new).is_none(), "capsules keep `{old}`: {stored}");
        let both = file::parse(&format!("command = 'a'\n{workload}\n{new} = {value}\n{old} = {value}"));
        assert_eq!(both, Err((4, format!("`{new}` and `{old}` are two names for the same key; use only `{new}`"))));
    }
    let with_old_key = STORE.replace("health_check = { get = \"/health", "ready = { get = \"/{key}");
    assert_eq!(file::parse(&with_old_key).expect_err("the health check has a placeholder").0, 3);
}

#[test]
fn tolerates_accepts_aliases() {
    let [aliases, names] =
        ["['kill', 'clock-skew']", "['crash', 'skew']"].map(|list| format!("tolerates = {list}{STORE}"));
    assert_eq!(cluster(&aliases), cluster(&names));
}

#[test]
fn suggests_the_documented_key_at_every_level() {
    for (before, after, line, expected) in [
        ("timeout = '5s'", "", 1, "request_timeout"),
        ("timeouts = '5s'", "", 1, "request_timeout"),
        ("dedline = '5s'", "", 1, "request_timeout"),
        ("request-timeout = '5s'", "", 1, "request_timeout"),
        ("env.A = 'b'", "", 1, "environment"),
        ("healthcheck.get = '/'", "", 1, "health_check"),
        ("replicas = 3", "", 1, "nodes"),
        ("username = 'a'", "", 1, "user"),
        ("file = 'a'", "", 1, "files"),
        ("retry = 'redirect'", "", 1, "redirects"),
        ("", "[service.a]", 8, "services"),
        ("", "[services.a]\ncmd = 'b'", 9, "command"),
        ("", "[node.n1]\nenv.A = 'b'", 9, "environment"),
        ("", "[client]\ncommand = 'a'\ndoes = ['locks']", 10, "lock"),
        ("", "[maelstrom]\nworkload = 'brodcast'", 9, "broadcast"),
        ("", "[maelstrom]\nworkload = 'echo'\nconsistency_models = ['serializble']", 10, "serializable"),
        ("", "cas = { put = '/', payload = 'a' }", 8, "body"),
        ("", "cas = { put = '/', timeout = '5s' }", 8, "request_timeout"),
        ("", "settle_time = '5s'", 8, "settle_time"),
    ] {
        let (actual_line, reason) = file::parse(&format!("{before}{STORE}{after}")).expect_err(expected);
        let suggestion = format!("(did you mean `{expected}`?)");
        assert!(actual_line == line && reason.contains(&suggestion), "{before}{after}: line {actual_line}: {reason}");
        assert!(!reason.contains("deadline") && !reason.contains("quiet"), "an old key is listed: {reason}");
    }
}

#[test]
fn a_plan_holds_its_cluster_and_is_the_same_without_the_file() {
    let registry = Registry::builtin().with_cluster(&cluster(STORE));
    let config = Config::first_of(&registry).expect("the config has a workload");
    let case = Case::draw(1, &config, &registry).expect("the names are known");
    assert_eq!((case.nodes.len(), case.workload.name, case.system.name), (3, "registers", "store"));
    assert_eq!(case.promised().level, Level::Linearizable);
    assert!(!case.is_beyond() && case.scripts.iter().flatten().all(|planned| planned.at_ms >= 3000));
    let json = serde_json::to_string(&case.plan).expect("a plan serializes");
    let again = Case::of(serde_json::from_str(&json).expect("the plan deserializes"), &Registry::builtin())
        .expect("the plan is valid");
    assert_eq!(again.plan, case.plan);
    assert_eq!(again.system.name, "store");
}

#[test]
fn a_program_beside_the_file_is_meant_wherever_a_node_starts() {
    let example = Path::new(env!("CARGO_MANIFEST_DIR")).join("../examples/python-store/netsplit.toml");
    let cluster = read(&example).expect("the example is valid");
    let program = &cluster.programs(&nodes(&cluster), 7)["n1"];
    // Where a version manager has it, it is the path of the program behind the shim.
    let interpreter = Path::new(&program.command[0]);
    assert!(interpreter.ends_with("python3") && !interpreter.starts_with(cluster.here()), "{}", program.command[0]);
    assert!(Path::new(&program.command[1]).is_file(), "{}", program.command[1]);
    assert_eq!(cluster.system().name, "store");
}

#[test]
fn a_program_of_ones_own_is_not_taken_for_a_ready_made_one_of_its_name() {
    let mut own =
        cluster("command = \"python3 {here}/etcd.py\"\n[registers]\nread = { get = \"/\" }\nwrite = { put = \"/\" }");
    own.file = Some("netsplit.toml".into());
    assert_eq!((own.system().name, own.system().about), ("etcd", "unmodified programs, described by a config file"));
    let ours = ready_made::READY_MADE.iter().find(|one| one.name == "etcd").expect("etcd is built in");
    assert!(ours.cluster().system().about.contains("Raft"), "{}", ours.cluster().system().about);
}

#[test]
fn erlang_s_machine_is_told_that_it_has_one_processor() {
    let environment = |command: &str, more: &str| {
        let text = format!(
            "command = \"{command}\"\n{more}\n[registers]\nread = {{ get = \"/\" }}\nwrite = {{ put = \"/\" }}"
        );
        let cluster = cluster(&text);
        cluster.programs(&nodes(&cluster), 0)["n1"].environment.clone()
    };
    assert!(environment("elixir --no-halt", "")["ERL_FLAGS"].starts_with("+S 1 "));
    assert_eq!(environment("erl", "environment = { ERL_FLAGS = \"+S 2\" }")["ERL_FLAGS"], "+S 2");
    assert!(environment("./store", "").is_empty());
}

#[test]
fn peers_are_words_lines_or_a_list_of_json() {
    let cluster = cluster(
        "peer = '{name}'\ncommand = ['store', '--join {peers:each}', '{cluster:json}']\nfiles.peers = '{peers:each}'
        [registers]\nread.get = '/'\nwrite.put = '/'",
    );
    let program = &cluster.programs(&nodes(&cluster), 0)["n2"];
    assert_eq!(program.command, ["store", "--join", "n1", "--join", "n3", r#"["n1","n2","n3"]"#]);
    assert_eq!(program.files["peers"], "n1\nn3");
    assert_eq!(cluster.programs(&cluster.node_names(1), 0)["n1"].command, ["store", r#"["n1"]"#]);
}
