//! Tests the `set-full` checker with valid and invalid handwritten histories.

use super::*;
use crate::history::notation::{check_and_summarize, parse_history};

fn check(checker: SetFull, lines: &str) -> String {
    check_and_summarize(&checker, lines)
}

const ACKED_ADD: &str = "0 invoke add 7\n0 ok add 7\n";

#[track_caller]
fn assert_verdict(expected: &str, lines: &str) {
    assert_eq!(check(SetFull::default(), lines), expected);
}

#[test]
fn an_added_element_must_be_in_later_reads() {
    assert_verdict("valid", &format!("{ACKED_ADD}1 invoke read\n1 ok read [7]"));
    assert_verdict("lost", &format!("{ACKED_ADD}1 invoke read\n1 ok read []"));
    assert_verdict("lost", &format!("{ACKED_ADD}1 invoke read\n1 ok read nil"));
    assert_verdict("unknown", ACKED_ADD);
}

#[test]
fn a_concurrent_read_may_miss_the_element() {
    assert_verdict("unknown", "0 invoke add 7\n1 invoke read\n0 ok add 7\n1 ok read []");
    assert_verdict("valid", "0 invoke add 7\n1 invoke read\n1 ok read [7]\n0 ok add 7");
}

#[test]
fn a_stale_read_is_invalid_only_if_linearizability_is_claimed() {
    let lines = format!("{ACKED_ADD}1 invoke read\n1 ok read []\n1 invoke read\n1 ok read [7]");
    assert_verdict("valid", &lines);
    assert_eq!(check(SetFull { linearizable: true, settled_from: None }, &lines), "stale-read");
    let report = SetFull::default().report(&parse_history(&lines)).unwrap();
    assert_eq!(report.elements[0].stale_for, Some(Duration::from_millis(1)));
    assert_eq!((report.counts.stale, report.counts.stable, report.counts.lost), (1, 1, 0));
}

#[test]
fn every_node_must_return_the_element_after_the_quiet_period() {
    let lines = format!("{ACKED_ADD}1@n1 invoke read\n1@n1 ok read []\n1@n2 invoke read\n1@n2 ok read [7]");
    assert_eq!(check(SetFull { linearizable: false, settled_from: Some(2) }, &lines), "lost");
    assert_eq!(check(SetFull { linearizable: false, settled_from: Some(4) }, &lines), "valid");
}

#[test]
fn an_element_that_disappears_is_lost_even_if_its_add_is_pending() {
    assert_verdict("lost", "0 invoke add 7\n1 invoke read\n1 ok read [7]\n1 invoke read\n1 ok read []");
    assert_verdict("valid", "0 invoke add 7\n1 invoke read\n1 ok read []\n1 invoke read\n1 ok read [7]");
}

#[test]
fn rejects_duplicates_phantoms_and_visible_failed_adds() {
    assert_verdict("duplicated", &format!("{ACKED_ADD}1 invoke read\n1 ok read [7 7]"));
    assert_verdict("phantom", &format!("{ACKED_ADD}1 invoke read\n1 ok read [7 8]"));
    assert_verdict("phantom", "1 invoke read\n1 ok read [7]\n0 invoke add 7\n0 ok add 7");
    assert_verdict("failed-but-visible", "0 invoke add 7\n0 fail add 7\n1 invoke read\n1 ok read [7]");
    assert_verdict("failed-but-visible", "0 invoke add 7\n0 ok add {refused nil}\n1 invoke read\n1 ok read [7]");
    assert_verdict("unknown", "0 invoke add 7\n0 fail add 7\n1 invoke read\n1 ok read []");
}

#[test]
fn an_unacknowledged_element_that_is_found_is_recovered() {
    let lines = "0 invoke add 7\n0 info add 7\n1 invoke add 8\n1 info add 8\n2 invoke read\n2 ok read [7]";
    assert_verdict("valid", lines);
    let counts = SetFull::default().report(&parse_history(lines)).unwrap().counts;
    let expected =
        Counts { attempted: 2, indeterminate: 2, stable: 1, never_read: 1, recovered: 1, ..Counts::default() };
    assert_eq!(counts, expected);
}

#[test]
fn each_key_is_a_separate_set() {
    assert_verdict(
        "valid",
        "0 invoke add a=7\n0 ok add a=7\n1 invoke read b=nil\n1 ok read b=[]\n1 invoke read a=nil\n1 ok read a=[7]",
    );
    assert_verdict(
        "phantom",
        "0 invoke add a=7\n0 ok add a=7\n1 invoke read b=nil\n1 ok read b=[7]\n1 invoke read a=nil\n1 ok read a=[7]",
    );
}

#[test]
fn evidence_lists_the_add_and_the_read_that_missed_it() {
    let history = parse_history(&format!("{ACKED_ADD}1 invoke read\n1 ok read [7]\n1 invoke read\n1 ok read []"));
    let Verdict::Invalid(evidence) = SetFull::default().check(&history) else { panic!("an element was lost") };
    assert_eq!(evidence[0].operations, [0, 4]);
    assert_eq!(
        evidence[0].summary,
        "Write #0 added element 7 and was acknowledged. Read #4 started later but did not include it"
    );
}

#[test]
fn a_non_list_response_is_inconclusive() {
    assert_verdict("unknown", &format!("{ACKED_ADD}1 invoke read\n1 ok read [7]\n1 invoke read\n1 ok read 5"));
}
