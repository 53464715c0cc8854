//! Tests for parsing and writing schedule files.

use std::collections::BTreeMap;
use std::time::Duration;

use netsplit_nemesis::{Cluster, CutKind, Delay, Fault, Step, Target};
use proptest::prelude::*;

use super::{ScheduleFile, read, write};
use crate::plan::Config;
use crate::plan::case::Case;
use crate::registry::{NEMESES, Registry};

fn test_cluster() -> Cluster {
    Cluster { nodes: vec!["n1".into(), "n2".into(), "n3".into()], redis: Some("redis".into()), leads: true }
}

const MAIN_PHASE_LENGTH: Duration = Duration::from_secs(30);

/// Returns the line number and the message of the error for the invalid schedule `text`.
fn parse_error(text: &str) -> (usize, String) {
    let error = read(text, &test_cluster(), MAIN_PHASE_LENGTH).expect_err("the schedule is invalid");
    (error.line, error.reason)
}

#[test]
fn parses_a_hand_written_schedule() {
    let text = "
# a comment
[disks]
n2 = \"80ms\"

[[fault]]
at = \"3s\"
for = \"1s 500ms\"
cut = [[\"n1\", \"n2\"], [\"n3\"]]
kind = \"drop\"

[[fault]]
at = \"1s\"
for = \"2s\"
mid_sync = true
fault = \"power-loss\"
hosts = \"redis\"

[[fault]]
at = \"5s\"
for = \"1s\"
slow = [\"leader\", \"clients\"]
delay = { uniform = [10, 300] }
";
    let ScheduleFile { schedule, syncs_ms } =
        read(text, &test_cluster(), MAIN_PHASE_LENGTH).expect("the schedule is valid");
    assert_eq!(syncs_ms.into_iter().collect::<Vec<_>>(), [("n2".to_owned(), 80)]);
    let sides = vec![vec!["n1".to_owned(), "n2".to_owned()], vec!["n3".to_owned()]];
    let power_loss = Fault::PowerLoss { hosts: vec![Target::Host("redis".into())], torn_permille: 0 };
    let hosts = vec![Target::Leader, Target::Host("clients".into())];
    let slow_fault = Fault::Slow { hosts, delay: Delay::Uniform(10, 300) };
    assert_eq!(
        schedule,
        [
            Step { id: 0, at_ms: 1000, lasts_ms: 2000, mid_sync: true, fault: power_loss },
            Step {
                id: 1,
                at_ms: 3000,
                lasts_ms: 1500,
                mid_sync: false,
                fault: Fault::Cut { kind: CutKind::Drop, sides }
            },
            Step { id: 2, at_ms: 5000, lasts_ms: 1000, mid_sync: false, fault: slow_fault },
        ]
    );
}

#[test]
fn partitions_stall_messages_by_default() {
    let text = "[[fault]]\nat = \"1s\"\nfor = \"1s\"\nisolate = \"n1\"\n";
    let step = read(text, &test_cluster(), MAIN_PHASE_LENGTH).expect("the schedule is valid").schedule.remove(0);
    assert_eq!(step.fault.partition_kind(), Some(CutKind::Stall));
}

#[test]
fn errors_include_the_line_and_a_fix() {
    let (line, reason) = parse_error("[[fault]]\nat = \"1s\"\nfor = \"1s\"\ncrash = \"n9\"\n");
    let valid_hosts = "n1, n2, n3, redis, clients, leader, next-leader, sender, receiver";
    assert!(line == 4 && reason == format!("unknown host `n9`; valid hosts: {valid_hosts}"), "{line}: {reason}");
    let (line, reason) = parse_error("[[fault]]\nat = \"1s\"\nfor = \"1s\"\ncrsh = \"n1\"\n");
    assert!(line == 4 && reason.contains("did you mean `crash`?"), "{line}: {reason}");
    let (line, reason) = parse_error("[[fault]]\nat = \"1s\"\nfor = \"1s\"\ncrash = \"n1\"\npause = \"n2\"\n");
    assert!(line == 5 && reason.contains("move `pause` to its own `[[fault]]`"), "{line}: {reason}");
    let (line, reason) = parse_error("\n[[fault]]\nat = \"1s\"\ncrash = \"n1\"\n");
    assert!(line == 2 && reason.contains("`for` (the duration) is missing"), "{line}: {reason}");
    let (line, reason) = parse_error("[[fault]]\nat = 3\nfor = \"1s\"\ncrash = \"n1\"\n");
    assert!(line == 2 && reason.contains("such as \"2s\""), "{line}: {reason}");
    let (line, reason) =
        parse_error("[[fault]]\nat = \"1s\"\nfor = \"1s\"\ncut = [[\"n1\"], [\"n2\"]]\nkid = \"drop\"\n");
    assert!(line == 5 && reason.contains("`kind`"), "{line}: {reason}");
    let (line, reason) = parse_error("[[fault]]\nat = \"1s\"\nfor = \"1s\"\nskew = \"n1\"\n");
    assert!(line == 1 && reason.contains("`clock` is missing"), "{line}: {reason}");
    let (_, reason) = parse_error("[[fault]]\nat = \"1s\"\nfor = \"1s\"\nweather = \"n1\"\n");
    assert!(reason.contains("`mishap` is missing; valid values: loss, "), "{reason}");
    let (line, reason) = parse_error("[[fault]]\nat = \"40s\"\nfor = \"1s\"\ncrash = \"n1\"\n");
    assert!(line == 2 && reason.contains("--duration"), "{line}: {reason}");
    let (line, reason) = parse_error("[[fault]]\nat = \"1s\"\nfor = \"1s\"\n");
    assert!(line == 1 && reason.contains("`power-loss`"), "{line}: {reason}");
    let (line, reason) = parse_error("[faults]\n");
    assert!(line == 1 && reason.contains("[[fault]]"), "{line}: {reason}");
    let (line, reason) = parse_error("[[fault]]\nat = \"1s\"\nfor = \"1s\"\nmid_sync = 1\ncrash = \"n1\"\n");
    assert!(line == 4 && reason == "`mid_sync` must be true or false", "{line}: {reason}");
    let (line, reason) =
        parse_error("\n[[fault]]\nat = \"1s\"\nfor = \"1s\"\ncut = [[\"n1\"], [\"n1\"]]\nkind = \"drop\"\n");
    assert!(line == 2 && reason == "the fault partitions `n1` from itself", "{line}: {reason}");
    let (line, reason) = parse_error("[disks]\nredis = \"1s\"\nn4 = \"1s\"\n");
    assert!(line == 3 && reason == "unknown host `n4`; valid hosts: n1, n2, n3, redis", "{line}: {reason}");
    let (line, reason) = parse_error("[disks]\nn1 = 80\n");
    assert!(line == 2 && reason.contains("such as \"2s\""), "{line}: {reason}");
    let (line, _) = parse_error("[[fault]]\nat = \"1s\nfor = 3");
    assert_eq!(line, 2);
}

fn single_fault_schedule(toml_lines: &str) -> String {
    format!("[[fault]]\nat = '1s'\nfor = '1s'\n{toml_lines}")
}

#[test]
fn an_alias_gives_the_same_fault() {
    for (alias, name) in [
        ("kill = 'n1'", "crash = 'n1'"),
        ("fault = 'kill'\nhosts = 'n1'", "crash = 'n1'"),
        ("clock-skew = 'n1'\nclock = { jump = 5 }", "skew = 'n1'\nclock = { jump = 5 }"),
        ("latency = 'n1'\ndelay = { constant = 5 }", "slow = 'n1'\ndelay = { constant = 5 }"),
        ("partition = [['n1'], ['n2']]", "cut = [['n1'], ['n2']]"),
    ] {
        let [alias, name] = [alias, name]
            .map(|keys| read(&single_fault_schedule(keys), &test_cluster(), MAIN_PHASE_LENGTH).expect(keys));
        assert_eq!(alias, name);
    }
    assert!(
        parse_error(&single_fault_schedule("kill = 'n1'\ncrash = 'n2'"))
            .1
            .contains("two keys of this table name the fault")
    );
}

#[test]
fn suggests_the_spelling_of_a_key_a_fault_or_a_value() {
    for (text, line, expected) in [
        (single_fault_schedule("kil = 'n1'"), 4, "crash"),
        (single_fault_schedule("skwe = 'n1'\nclock = { jump = 5 }"), 4, "skew"),
        (single_fault_schedule("packet-loss = 'n1'"), 4, "weather"),
        (single_fault_schedule("isolate = 'n1'\nkind = 'dorp'"), 5, "drop"),
        (single_fault_schedule("skew = 'n1'\nclock = { jmup = 5 }"), 5, "jump"),
        (single_fault_schedule("crash = 'n1'\nmidsync = true"), 5, "mid_sync"),
        ("[[fault]]\nat = '1s'\nduration = '1s'\ncrash = 'n1'".into(), 3, "for"),
        ("[[faults]]".into(), 1, "fault"),
    ] {
        let (actual_line, reason) = parse_error(&text);
        let suggestion = format!("(did you mean `{expected}`?)");
        assert!(actual_line == line && reason.contains(&suggestion), "{text}: line {actual_line}: {reason}");
    }
}

#[test]
fn interleave_fault_round_trips() {
    let fault = Fault::Interleave { hosts: vec![Target::Host("n1".into())], order: 7 };
    let schedule = vec![Step { id: 0, at_ms: 1000, lasts_ms: 2000, mid_sync: false, fault }];
    let schedule_file = ScheduleFile { schedule, syncs_ms: BTreeMap::new() };
    assert_eq!(read(&write(&schedule_file), &test_cluster(), MAIN_PHASE_LENGTH), Ok(schedule_file));
}

#[test]
fn program_faults_round_trip() {
    let faults = [
        "reset = 'n1'",
        "black-hole = 'n1'\npeers = 'n2'\nconnection = 1",
        "stop = 'n1'\ngrace = '2s'\nversion = 'v2'\nnew_address = true",
        "kill-child = 'n1'\nchild = 2",
        "call = 'n1'\nto = 'n2'\nrequest = 'POST /charges'\nnth = 2\non = 'response'\neffect = 'crash'",
        "exec = 'n1'\ncommand = 'failover'",
        "dns = ['n1', 'n2']",
    ];
    let text = faults.map(|fault| format!("[[fault]]\nat = '1s'\nfor = '1s'\n{fault}\n")).concat();
    let schedule_file = read(&text, &test_cluster(), MAIN_PHASE_LENGTH).expect("the faults are valid");
    assert!(schedule_file.schedule.iter().all(|step| step.fault.acts_on_program()));
    assert_eq!(read(&write(&schedule_file), &test_cluster(), MAIN_PHASE_LENGTH), Ok(schedule_file));
}

proptest! {
    // One case has the schedules of half of all nemeses.
    #![proptest_config(ProptestConfig { cases: 32, ..crate::fuzz::config() })]

    #[test]
    fn generated_schedules_round_trip(seed in any::<u64>()) {
        // Use only every second nemesis, because all names together would exceed the length limit of a plan.
        let rust_nodes = Box::new(crate::deployment::RustNodes) as Box<dyn crate::deployment::NodeKind>;
        let is_supported = |family: &&str| rust_nodes.unsupported_reason(family).is_none();
        let rust_node_nemeses = NEMESES.iter().filter(|nemesis| nemesis.families.iter().all(is_supported));
        let rust_node_nemeses = rust_node_nemeses.filter(|nemesis| nemesis.name != netsplit_nemesis::application::APPLICATION.name);
        let alternate_nemeses = rust_node_nemeses.skip((seed % 2) as usize).step_by(2);
        let nemesis = alternate_nemeses.map(|nemesis| nemesis.name).collect::<Vec<_>>().join(",");
        let config = Config { nemesis, rate: 1, ..Config::default() };
        let case = Case::generate(seed, &config, &Registry::builtin()).expect("the names are known");
        prop_assert!(!case.schedule.is_empty());
        let schedule_file = ScheduleFile { schedule: case.schedule.clone(), syncs_ms: case.syncs_ms.clone() };
        let text = write(&schedule_file);
        let parsed = read(&text, &case.cluster(), MAIN_PHASE_LENGTH);
        prop_assert!(parsed.as_ref() == Ok(&schedule_file), "{parsed:?}\n{text}");
    }

    #[test]
    fn parser_never_panics(text in "(\\[\\[fault\\]\\]|at|for|cut|crash|=|\"|\n|\\[|\\]|n1|1s|,|é| ){0,40}") {
        let _result = read(&text, &test_cluster(), MAIN_PHASE_LENGTH);
    }
}
