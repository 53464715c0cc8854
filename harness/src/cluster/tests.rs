//! The file as a whole: what it makes of nodes, and how mistakes are told.

use std::path::Path;

use netsplit_systems::system::Level;

use super::*;
use crate::plan::Config;
use crate::plan::case::Case;
use crate::registry::Registry;

const STORE: &str = r#"
command = "./store --id {name} --listen {address}:{port} --peers {peers}"
ready = { get = "/health" }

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
[also.sentinel]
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
        ("ready", "redy", 3, "there is no key `redy` here (did you mean `ready`?)"),
        ("{peers}", "{pears}", 2, "there is no `{pears}` here (did you mean `peers`?)"),
        ("{peers}", "{n9}", 2, "there is no node `n9`; there are n1, n2, n3"),
        ("command", "#", 1, "`command` is missing, which starts a node"),
        ("{ get = \"/kv/{key}\" }", "{ git = \"/kv/{key}\" }", 6, "there is no key `git` here (did you mean `get`?)"),
        ("{ get = \"/kv/{key}\" }", "{ none = 404 }", 6, "a request has exactly one of"),
        ("/kv/{key}\", body", "/kv/{keys}\", body", 7, "there is no `{keys}` here (did you mean `key`?)"),
        ("write", "#", 5, "`write` is missing here"),
        ("/health", "/{key}", 3, "`ready` is asked before there is any key"),
        ("ready", "monotonic.term.get = '/{key}'\nready", 3, "`term` is asked without any key"),
        ("ready", "promises = \"linear\"\nready", 3, "`linear` is not known here (did you mean `linearizable`?)"),
        ("ready", "tolerates = [\"partitions\"]\nready", 3, "no family of faults (did you mean `partition`?)"),
        ("ready", "files = { \"../x\" = \"\" }\nready", 3, "`../x` leaves it"),
        ("ready", "copy = ['../x']\nready", 3, "`../x` leaves it"),
        ("ready", "discover = { at = 'guard', ask.get = '/' }\nready", 3, "there is no `[also.guard]`"),
        ("ready", "start = \"soon\"\nready", 3, "write it as `3s`"),
        ("ready", "command = 7\nready", 3, "duplicate key"),
    ] {
        assert!(STORE.contains(from), "{from}");
        let (at, reason) = file::parse(&STORE.replacen(from, to, 1)).expect_err(said);
        assert!(reason.contains(said) && at == line, "{said}\nis told so: line {at}: {reason}");
    }
}

#[test]
fn a_plan_holds_its_cluster_and_is_the_same_without_the_file() {
    let registry = Registry::builtin().with_cluster(&cluster(STORE));
    let config = Config::first_of(&registry).expect("its registers are a workload");
    let case = Case::draw(1, &config, &registry).expect("the names are known");
    assert_eq!((case.nodes.len(), case.workload.name, case.system.name), (3, "registers", "store"));
    assert_eq!(case.promised().level, Level::Linearizable);
    assert!(!case.is_beyond() && case.scripts.iter().flatten().all(|planned| planned.at_ms >= 3000));
    let json = serde_json::to_string(&case.plan).expect("a plan has a JSON form");
    let again =
        Case::of(serde_json::from_str(&json).expect("it was one"), &Registry::builtin()).expect("it can be run");
    assert_eq!(again.plan, case.plan);
    assert_eq!(again.system.name, "store");
}

#[test]
fn a_program_beside_the_file_is_meant_wherever_a_node_starts() {
    let example = Path::new(env!("CARGO_MANIFEST_DIR")).join("examples/python-store/netsplit.toml");
    let cluster = read(&example).expect("the example is well formed");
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
    assert_eq!(
        (own.system().name, own.system().about),
        ("etcd", "programs that run unmodified, as their cluster file says")
    );
    let ours = ready_made::READY_MADE.iter().find(|one| one.name == "etcd").expect("it is ready-made");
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
