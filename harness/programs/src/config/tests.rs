//! Tests of complete config files: the node programs that they produce, and the error messages for invalid configs.

use std::collections::BTreeMap;
use std::path::Path;

use netsplit_core::model::Model;
use netsplit_core::plan::Config;
use netsplit_core::plan::case::Case;
use netsplit_core::registry::Registry;
use netsplit_runtime::system::Level;

use super::*;
use crate::ProgramRegistry;
use crate::config_types::{NodeProgram, ProgramCluster, RunContext};

const STORE_CONFIG: &str = r#"
command = "./store --id {name} --listen {address}:{port} --peers {peers}"
health_check = { get = "/health" }

[registers]
read = { get = "/kv/{key}" }
write = { put = "/kv/{key}", body = "{value}" }
"#;

fn parse_cluster(text: &str) -> ProgramCluster {
    file::parse(text).unwrap_or_else(|(line, reason)| panic!("line {line}: {reason}"))
}

fn all_node_names(cluster: &ProgramCluster) -> Vec<String> {
    cluster.node_names(cluster.nodes)
}

fn node_programs(cluster: &ProgramCluster, nodes: &[String], seed: u64) -> BTreeMap<String, NodeProgram> {
    cluster.programs_for_run(RunContext { nodes, seed, config_dir: &cluster.config_dir() })
}

#[test]
fn every_node_is_started_with_its_own_name_and_its_peers() {
    let cluster = parse_cluster(STORE_CONFIG);
    let programs = node_programs(&cluster, &all_node_names(&cluster), 7);
    let n2_command = programs["n2"].command.join(" ");
    assert_eq!(n2_command, "./store --id n2 --listen 10.0.0.2:80 --peers 10.0.0.1:80,10.0.0.3:80");
}

#[test]
fn peer_template_formats_the_etcd_initial_cluster() {
    let cluster = parse_cluster(&format!(
        r#"
peer = "{{name}}=http://{{address}}:2380"
command = "etcd --name {{name}} --initial-cluster {{cluster}} --data-dir {{folder}}"
port = 2379
[registers]
{}"#,
        r#"read = { post = "/v3/kv/range", body = '{"key":"{key:base64}"}', value = "/kvs/0/value", base64 = true }
write = { post = "/v3/kv/put", body = '{"key":"{key:base64}","value":"{value:base64}"}' }"#
    ));
    let programs = node_programs(&cluster, &all_node_names(&cluster), 7);
    let expected = "n1=http://10.0.0.1:2380,n2=http://10.0.0.2:2380,n3=http://10.0.0.3:2380";
    assert_eq!(programs["n3"].command[4], expected);
}

#[test]
fn services_run_on_separate_nodes_that_get_no_client_requests() {
    let cluster = parse_cluster(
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
    let nodes = all_node_names(&cluster);
    assert_eq!(nodes, ["n1", "n2", "n3", "sentinel1", "sentinel2"]);
    assert_eq!(cluster.client_facing_nodes(&nodes), nodes[..3]);
    let programs = node_programs(&cluster, &nodes, 7);
    assert_eq!(programs["n1"].command, ["redis-server"]);
    assert_eq!(programs["n2"].command.join(" "), "redis-server --replicaof 10.0.0.1 6379");
    assert_eq!(programs["sentinel2"].files["s.conf"], "sentinel monitor m 10.0.0.1 6379 2");
}

#[test]
fn config_errors_include_the_line_number_and_a_fix() {
    for (original_text, replacement_text, expected_line, expected_message) in [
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
        ("health_check", "tolerates = [\"resize\"]\nhealth_check", 3, "real programs cannot be resized"),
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
        assert!(STORE_CONFIG.contains(original_text), "{original_text}");
        let (actual_line, reason) =
            file::parse(&STORE_CONFIG.replacen(original_text, replacement_text, 1)).expect_err(expected_message);
        assert!(
            reason.contains(expected_message) && actual_line == expected_line,
            "{expected_message}\nactual: line {actual_line}: {reason}"
        );
    }
}

#[test]
fn both_spellings_of_a_key_give_the_same_config_and_the_same_json() {
    let workload = "registers = { read.get = '/', write.put = '/' }";
    for (old_key, new_key, value) in [
        ("deadline", "request_timeout", "'5s'"),
        ("start", "startup_timeout", "'5s'"),
        ("ready", "health_check", "{ get = '/' }"),
        ("quiet", "settle_time", "'5s'"),
        ("also", "services", "{ guard.command = 'b' }"),
    ] {
        let [config_with_old_key, config_with_new_key] =
            [old_key, new_key].map(|key| parse_cluster(&format!("command = 'a'\n{workload}\n{key} = {value}")));
        assert_eq!(config_with_old_key, config_with_new_key);
        let config_json = serde_json::to_value(config_with_new_key).expect("a config serializes");
        assert!(
            config_json.get(old_key).is_some() && config_json.get(new_key).is_none(),
            "capsules keep `{old_key}`: {config_json}"
        );
        let result_with_both_keys =
            file::parse(&format!("command = 'a'\n{workload}\n{new_key} = {value}\n{old_key} = {value}"));
        assert_eq!(
            result_with_both_keys,
            Err((4, format!("`{new_key}` and `{old_key}` are two names for the same key; use only `{new_key}`")))
        );
    }
    let text_with_old_key = STORE_CONFIG.replace("health_check = { get = \"/health", "ready = { get = \"/{key}");
    assert_eq!(file::parse(&text_with_old_key).expect_err("the health check has a placeholder").0, 3);
}

#[test]
fn replicas_that_may_lag_get_time_to_converge() {
    for (keys, seconds) in [
        ("", 1),
        ("promises = 'eventual'", 30),
        ("promises = 'causal'", 30),
        ("promises = 'eventual'\nsettle_time = '2s'", 2),
    ] {
        let config = parse_cluster(&format!("command = 'a'\n{keys}\n[set]\nadd.put = '/{{value}}'\nread.get = '/'"));
        assert_eq!(config.quiet.as_secs(), seconds, "{keys}");
    }
}

#[test]
fn a_weaker_model_gives_replicas_time_to_converge() {
    let cluster = parse_cluster("command = 'a'\n[set]\nadd.put = '/{value}'\nread.get = '/'");
    let registry = Registry::builtin().with_cluster(&cluster);
    let defaults = Config::for_first_system(&registry).unwrap();
    for (model, settle_ms) in [(None, 1000), (Some(Model::Durable), 1000), (Some(Level::Eventual.into()), 30_000)] {
        let config = Config { model, nemesis: "none".into(), ..defaults.clone() };
        assert_eq!(Case::generate(0, &config, &registry).unwrap().quiet_ms, settle_ms, "{model:?}");
    }
}

#[test]
fn tolerates_key_accepts_fault_family_aliases() {
    let [config_with_aliases, config_with_names] =
        ["['kill', 'clock-skew']", "['crash', 'skew']"].map(|list| format!("tolerates = {list}{STORE_CONFIG}"));
    assert_eq!(parse_cluster(&config_with_aliases), parse_cluster(&config_with_names));
}

#[test]
fn suggests_the_documented_key_at_every_level() {
    for (config_prefix, config_suffix, expected_line, expected_key) in [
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
        let (actual_line, reason) =
            file::parse(&format!("{config_prefix}{STORE_CONFIG}{config_suffix}")).expect_err(expected_key);
        let suggestion = format!("(did you mean `{expected_key}`?)");
        assert!(
            actual_line == expected_line && reason.contains(&suggestion),
            "{config_prefix}{config_suffix}: line {actual_line}: {reason}"
        );
        assert!(!reason.contains("deadline") && !reason.contains("quiet"), "an old key is listed: {reason}");
    }
}

#[test]
fn plan_embeds_its_cluster_and_round_trips_without_the_config_file() {
    let registry = Registry::builtin().with_cluster(&parse_cluster(STORE_CONFIG));
    let config = Config::for_first_system(&registry).expect("the config has a workload");
    let case = Case::generate(1, &config, &registry).expect("the names are known");
    assert_eq!((case.nodes.len(), case.workload.name, case.system.name), (3, "registers", "store"));
    assert_eq!(case.applicable_claim().level, Level::Linearizable);
    assert!(!case.has_unclaimed_faults() && case.scripts.iter().flatten().all(|planned| planned.at_ms >= 3000));
    let json = serde_json::to_string(&case.plan).expect("a plan serializes");
    let restored_case = Case::from_plan(
        serde_json::from_str(&json).expect("the plan deserializes"),
        &Registry::builtin().with_programs(),
    )
    .expect("the plan is valid");
    assert_eq!(restored_case.plan, case.plan);
    assert_eq!(restored_case.system.name, "store");
}

#[test]
fn program_path_is_resolved_relative_to_the_config_file() {
    let example_path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../examples/python-store/netsplit.toml");
    let cluster = read(&example_path).expect("the example is valid");
    let program = &node_programs(&cluster, &all_node_names(&cluster), 7)["n1"];
    // If a version manager installed Python, this is the path of the real interpreter and not of the shim.
    let interpreter = Path::new(&program.command[0]);
    assert!(
        interpreter.ends_with("python3") && !interpreter.starts_with(cluster.config_dir()),
        "{}",
        program.command[0]
    );
    assert!(Path::new(&program.command[1]).is_file(), "{}", program.command[1]);
    assert_eq!(cluster.system().name, "store");
}

#[test]
fn user_program_is_not_mistaken_for_a_built_in_with_the_same_name() {
    let mut user_cluster = parse_cluster(
        "command = \"python3 {here}/etcd.py\"\n[registers]\nread = { get = \"/\" }\nwrite = { put = \"/\" }",
    );
    user_cluster.file = Some("netsplit.toml".into());
    assert_eq!(
        (user_cluster.system().name, user_cluster.system().about),
        ("etcd", "unmodified programs, described by a config file")
    );
    let built_in_etcd =
        crate::servers::BUILT_IN_CLUSTERS.iter().find(|built_in| built_in.name == "etcd").expect("etcd is built in");
    assert!(built_in_etcd.cluster().system().about.contains("Raft"), "{}", built_in_etcd.cluster().system().about);
}

#[test]
fn erlang_vm_defaults_to_one_scheduler() {
    let node_environment = |command: &str, extra_config: &str| {
        let text = format!(
            "command = \"{command}\"\n{extra_config}\n[registers]\nread = {{ get = \"/\" }}\nwrite = {{ put = \"/\" }}"
        );
        let cluster = parse_cluster(&text);
        node_programs(&cluster, &all_node_names(&cluster), 0)["n1"].environment.clone()
    };
    assert!(node_environment("elixir --no-halt", "")["ERL_FLAGS"].starts_with("+S 1 "));
    assert_eq!(node_environment("erl", "environment = { ERL_FLAGS = \"+S 2\" }")["ERL_FLAGS"], "+S 2");
    assert!(node_environment("./store", "").is_empty());
}

#[test]
fn peers_expand_to_arguments_lines_or_a_json_array() {
    let cluster = parse_cluster(
        "peer = '{name}'\ncommand = ['store', '--join {peers:each}', '{cluster:json}']\nfiles.peers = '{peers:each}'
        [registers]\nread.get = '/'\nwrite.put = '/'",
    );
    let program = &node_programs(&cluster, &all_node_names(&cluster), 0)["n2"];
    assert_eq!(program.command, ["store", "--join", "n1", "--join", "n3", r#"["n1","n2","n3"]"#]);
    assert_eq!(program.files["peers"], "n1\nn3");
    assert_eq!(node_programs(&cluster, &cluster.node_names(1), 0)["n1"].command, ["store", r#"["n1"]"#]);
}
