use std::collections::BTreeMap;
use std::time::Duration;

use netsplit_nemesis::interleave::INTERLEAVE;
use netsplit_nemesis::{Cluster, CutKind, Delay, Fault, Step, Target};
use proptest::prelude::*;

use super::{ByHand, read, write};
use crate::plan::Config;
use crate::plan::case::Case;
use crate::registry::{NEMESES, Registry};

fn cluster() -> Cluster {
    Cluster { nodes: vec!["n1".into(), "n2".into(), "n3".into()], redis: Some("redis".into()), leads: true }
}

const LENGTH: Duration = Duration::from_secs(30);

/// Line and reason of what is wrong with `text`.
fn refusal(text: &str) -> (usize, String) {
    let bad = read(text, &cluster(), LENGTH).expect_err("the schedule is invalid");
    (bad.line, bad.reason)
}

#[test]
fn a_schedule_is_read_as_it_is_written_by_hand() {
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
    let ByHand { schedule, syncs_ms } = read(text, &cluster(), LENGTH).expect("the schedule is valid");
    assert_eq!(syncs_ms.into_iter().collect::<Vec<_>>(), [("n2".to_owned(), 80)]);
    let sides = vec![vec!["n1".to_owned(), "n2".to_owned()], vec!["n3".to_owned()]];
    let power_loss = Fault::PowerLoss { hosts: vec![Target::Host("redis".into())], torn_permille: 0 };
    let hosts = vec![Target::Leader, Target::Host("clients".into())];
    let slow = Fault::Slow { hosts, delay: Delay::Uniform(10, 300) };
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
            Step { id: 2, at_ms: 5000, lasts_ms: 1000, mid_sync: false, fault: slow },
        ]
    );
}

#[test]
fn messages_wait_for_the_end_of_a_cut_that_does_not_say_otherwise() {
    let text = "[[fault]]\nat = \"1s\"\nfor = \"1s\"\nisolate = \"n1\"\n";
    let cut = read(text, &cluster(), LENGTH).expect("the schedule is valid").schedule.remove(0);
    assert_eq!(cut.fault.cut_kind(), Some(CutKind::Stall));
}

#[test]
fn what_is_wrong_is_told_with_its_line_and_what_to_do() {
    let (line, reason) = refusal("[[fault]]\nat = \"1s\"\nfor = \"1s\"\ncrash = \"n9\"\n");
    let there_are = "n1, n2, n3, redis, clients, leader, next-leader, sender, receiver";
    assert!(line == 4 && reason == format!("unknown host `n9`; valid hosts: {there_are}"), "{line}: {reason}");
    let (line, reason) = refusal("[[fault]]\nat = \"1s\"\nfor = \"1s\"\ncrsh = \"n1\"\n");
    assert!(line == 4 && reason.contains("did you mean `crash`?"), "{line}: {reason}");
    let (line, reason) = refusal("[[fault]]\nat = \"1s\"\nfor = \"1s\"\ncrash = \"n1\"\npause = \"n2\"\n");
    assert!(line == 5 && reason.contains("move `pause` to its own `[[fault]]`"), "{line}: {reason}");
    let (line, reason) = refusal("\n[[fault]]\nat = \"1s\"\ncrash = \"n1\"\n");
    assert!(line == 2 && reason.contains("`for` (the duration) is missing"), "{line}: {reason}");
    let (line, reason) = refusal("[[fault]]\nat = 3\nfor = \"1s\"\ncrash = \"n1\"\n");
    assert!(line == 2 && reason.contains("such as \"2s\""), "{line}: {reason}");
    let (line, reason) = refusal("[[fault]]\nat = \"1s\"\nfor = \"1s\"\ncut = [[\"n1\"], [\"n2\"]]\nkid = \"drop\"\n");
    assert!(line == 5 && reason.contains("`kind`"), "{line}: {reason}");
    let (line, reason) = refusal("[[fault]]\nat = \"1s\"\nfor = \"1s\"\nskew = \"n1\"\n");
    assert!(line == 1 && reason.contains("`clock` is missing"), "{line}: {reason}");
    let (line, reason) = refusal("[[fault]]\nat = \"40s\"\nfor = \"1s\"\ncrash = \"n1\"\n");
    assert!(line == 2 && reason.contains("--duration"), "{line}: {reason}");
    let (line, reason) = refusal("[[fault]]\nat = \"1s\"\nfor = \"1s\"\n");
    assert!(line == 1 && reason.contains("`power-loss`"), "{line}: {reason}");
    let (line, reason) = refusal("[faults]\n");
    assert!(line == 1 && reason.contains("[[fault]]"), "{line}: {reason}");
    let (line, reason) = refusal("[[fault]]\nat = \"1s\"\nfor = \"1s\"\nmid_sync = 1\ncrash = \"n1\"\n");
    assert!(line == 4 && reason == "`mid_sync` must be true or false", "{line}: {reason}");
    let (line, reason) =
        refusal("\n[[fault]]\nat = \"1s\"\nfor = \"1s\"\ncut = [[\"n1\"], [\"n1\"]]\nkind = \"drop\"\n");
    assert!(line == 2 && reason == "the fault partitions `n1` from itself", "{line}: {reason}");
    let (line, reason) = refusal("[disks]\nredis = \"1s\"\nn4 = \"1s\"\n");
    assert!(line == 3 && reason == "unknown host `n4`; valid hosts: n1, n2, n3, redis", "{line}: {reason}");
    let (line, reason) = refusal("[disks]\nn1 = 80\n");
    assert!(line == 2 && reason.contains("such as \"2s\""), "{line}: {reason}");
    let (line, _) = refusal("[[fault]]\nat = \"1s\nfor = 3");
    assert_eq!(line, 2);
}

fn one_fault(keys: &str) -> String {
    format!("[[fault]]\nat = '1s'\nfor = '1s'\n{keys}")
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
        let [alias, name] = [alias, name].map(|keys| read(&one_fault(keys), &cluster(), LENGTH).expect(keys));
        assert_eq!(alias, name);
    }
    assert!(refusal(&one_fault("kill = 'n1'\ncrash = 'n2'")).1.contains("two keys of this table name the fault"));
}

#[test]
fn suggests_the_spelling_of_a_key_a_fault_or_a_value() {
    for (text, line, expected) in [
        (one_fault("kil = 'n1'"), 4, "crash"),
        (one_fault("skwe = 'n1'\nclock = { jump = 5 }"), 4, "skew"),
        (one_fault("packet-loss = 'n1'"), 4, "weather"),
        (one_fault("isolate = 'n1'\nkind = 'dorp'"), 5, "drop"),
        (one_fault("skew = 'n1'\nclock = { jmup = 5 }"), 5, "jump"),
        (one_fault("crash = 'n1'\nmidsync = true"), 5, "mid_sync"),
        ("[[fault]]\nat = '1s'\nduration = '1s'\ncrash = 'n1'".into(), 3, "for"),
        ("[[faults]]".into(), 1, "fault"),
    ] {
        let (actual_line, reason) = refusal(&text);
        let suggestion = format!("(did you mean `{expected}`?)");
        assert!(actual_line == line && reason.contains(&suggestion), "{text}: line {actual_line}: {reason}");
    }
}

#[test]
fn orders_of_threads_read_back_as_they_were_written() {
    let fault = Fault::Interleave { hosts: vec![Target::Host("n1".into())], order: 7 };
    let schedule = vec![Step { id: 0, at_ms: 1000, lasts_ms: 2000, mid_sync: false, fault }];
    let by_hand = ByHand { schedule, syncs_ms: BTreeMap::new() };
    assert_eq!(read(&write(&by_hand), &cluster(), LENGTH), Ok(by_hand));
}

proptest! {
    #[test]
    fn what_was_written_reads_back_as_the_same_schedule(seed in any::<u64>()) {
        // Every second one: all names together are longer than a plan's may be.
        let of_nodes_in_rust = NEMESES.iter().filter(|nemesis| nemesis.name != INTERLEAVE.name);
        let every_second = of_nodes_in_rust.skip((seed % 2) as usize).step_by(2);
        let nemesis = every_second.map(|nemesis| nemesis.name).collect::<Vec<_>>().join(",");
        let config = Config { nemesis, ..Config::default() };
        let case = Case::draw(seed, &config, &Registry::builtin()).expect("the names are known");
        prop_assert!(!case.schedule.is_empty());
        let by_hand = ByHand { schedule: case.schedule.clone(), syncs_ms: case.syncs_ms.clone() };
        let text = write(&by_hand);
        let again = read(&text, &case.cluster(), LENGTH);
        prop_assert!(again.as_ref() == Ok(&by_hand), "{again:?}\n{text}");
    }

    #[test]
    fn no_text_makes_the_reader_panic(text in "(\\[\\[fault\\]\\]|at|for|cut|crash|=|\"|\n|\\[|\\]|n1|1s|,|é| ){0,40}") {
        let _any = read(&text, &cluster(), LENGTH);
    }
}
