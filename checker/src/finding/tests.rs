//! Tests the description of each kind of anomaly, using the smallest history that exhibits the anomaly.

use super::data::SnapshotAnomaly;
use super::{Anomaly, Context};
use crate::history::notation::parse_history;
use crate::objects::total_queue::TotalQueue;
use crate::objects::{counter::Counter, leader::Leader, pn_counter::PnCounter, set_full::SetFull};
use crate::registers::{eventual::Eventual, timeline::Timeline};
use crate::txn::ListAppend;
use crate::{Checker, Linearizable, Value, Verdict, linearizable, models};

/// Returns the name and description of the first finding. Events are separated by semicolons and are 1 ms apart.
fn describe_first_finding(checker: &dyn Checker, events: &str) -> (&'static str, String) {
    let history = parse_history(&events.replace(';', "\n"));
    let Verdict::Invalid(violations) = checker.check(&history) else { panic!("the history is invalid") };
    assert!(violations.iter().all(|evidence| evidence.typed.is_some()), "{violations:?}");
    let anomaly = violations[0].typed.as_ref().expect("every violation is typed");
    let operations = history.operations().expect("the history is well formed");
    let context = Context::default().with_operations(&operations);
    (anomaly.title(&context).name, anomaly.describe(&violations[0].key, &context))
}

fn describe_register_finding(events: &str) -> (&'static str, String) {
    describe_first_finding(&linearizable::register(), events)
}

const TWO_WRITES: &str = "0@n1 invoke write x=1; 0@n1 ok write x=1; 0@n2 invoke write x=2; 0@n2 ok write x=2";

#[test]
fn a_stale_read_names_both_writes() {
    let (name, description) =
        describe_register_finding(&format!("{TWO_WRITES}; 1@n3 invoke read x=nil; 1@n3 ok read x=1"));
    assert_eq!(name, "Stale read");
    assert_eq!(
        description,
        "Write #0 at n1 set key \"x\" to 1 and was acknowledged. Write #2 at n2 then set it to 2 and was acknowledged. \
         Read #4 at n3 started 1 ms later but returned the old value 1"
    );
}

#[test]
fn concurrent_writes_are_not_called_old_and_new() {
    let (name, description) = describe_register_finding(
        "0 invoke write x=1; 1 invoke write x=2; 0 ok write x=1; 1 ok write x=2; \
         0 invoke read x=nil; 0 ok read x=2; 0 invoke read x=nil; 0 ok read x=1",
    );
    assert_eq!(name, "Inconsistent reads");
    assert!(description.starts_with("Two concurrent writes set key \"x\" to 1 (#0) and to 2 (#1)"), "{description}");
    assert!(description.contains("Read #4 returned 2. Read #6 returned 1"), "{description}");
}

#[test]
fn a_write_with_an_unknown_outcome_is_not_called_acknowledged() {
    let (_, description) = describe_register_finding(
        "0 invoke write x=1; 0 ok write x=1; 0 invoke write x=2; 0 info write x=2; \
         1 invoke read x=nil; 1 ok read x=2; 1 invoke read x=nil; 1 ok read x=1",
    );
    assert!(description.contains("Write #2 tried to set it to 2, with an unknown outcome"), "{description}");
    assert!(
        description.contains("Read #4 started after #0 had completed and returned the new value 2"),
        "{description}"
    );
}

#[test]
fn a_read_of_a_deleted_value_names_the_delete() {
    let (_, description) = describe_register_finding(
        "0 invoke write x=1; 0 ok write x=1; 0 invoke delete x=nil; 0 ok delete x=nil; 1 invoke read x=nil; 1 ok read x=1",
    );
    assert!(description.contains("Delete #2 then removed it and was acknowledged. Read #4"), "{description}");
}

#[test]
fn claims_with_a_delete_between_them_are_not_a_double_claim() {
    let claims = "0 invoke claim x=1; 0 ok claim x=1; 0 invoke delete x=nil; 0 ok delete x=nil; \
                  0 invoke claim x=2; 0 ok claim x=2; 0 invoke claim x=3; 0 ok claim x=3";
    let (name, description) = describe_register_finding(claims);
    assert_eq!(name, "Double claim");
    assert!(
        description.contains("Claim #4") && description.contains("Claim #6") && !description.contains("#0"),
        "{description}"
    );
}

#[test]
fn two_compare_and_sets_from_one_value_are_a_lost_update() {
    let (name, description) = describe_register_finding(
        "0 invoke write x=1; 0 ok write x=1; 0 invoke cas x=[1 2]; 1 invoke cas x=[1 3]; 0 ok cas x=[1 2]; 1 ok cas x=[1 3]",
    );
    assert_eq!(name, "Lost update");
    assert!(
        ["Write #0", "Compare-and-set #2", "Compare-and-set #3"].iter().all(|fragment| description.contains(fragment)),
        "{description}"
    );
}

#[test]
fn a_compare_and_set_that_overwrites_a_concurrent_write_is_a_lost_update() {
    let (name, description) = describe_register_finding(
        "0 invoke write x=1; 0 ok write x=1; 0 invoke cas x=[1 2]; 1 invoke write x=3; 0 ok cas x=[1 2]; \
         1 ok write x=3; 0 invoke read x=nil; 0 ok read x=2",
    );
    assert_eq!(name, "Lost update");
    assert!(
        ["Write #0", "compare-and-set #2", "Write #3", "Read #6"].iter().all(|fragment| description.contains(fragment)),
        "{description}"
    );
}

#[test]
fn a_failed_write_that_took_effect_is_named() {
    let read = "1 invoke read x=nil; 1 ok read x=1";
    let (name, description) = describe_register_finding(&format!("0 invoke write x=1; 0 fail write x=1; {read}"));
    assert_eq!(name, "Aborted read");
    assert!(description.starts_with("Write #0 tried to set key \"x\" to 1 and failed"), "{description}");
    assert_eq!(describe_register_finding(read).0, "Unexpected value");
}

#[test]
fn explains_why_a_final_read_must_not_be_stale() {
    let events = format!("{TWO_WRITES}; 1 invoke read x=nil; 1 ok read x=1");
    let (_, description) = describe_first_finding(&Timeline { settled_from: 4 }, &events);
    assert!(description.ends_with("#4 was a final read after the settle time"), "{description}");
}

#[test]
fn a_lock_with_two_holders_names_both_acquires() {
    let lock = Linearizable::new(models::fenced_mutex::FencedMutexSpec);
    let (name, description) =
        describe_first_finding(&lock, "0 invoke acquire; 0 ok acquire 1; 1 invoke acquire; 1 ok acquire 2");
    assert_eq!(name, "Two lock holders");
    assert!(
        description.starts_with("Acquire #0 obtained the lock. Acquire #2 obtained the same lock"),
        "{description}"
    );
}

#[test]
fn two_leaders_are_reported_only_for_different_nodes() {
    let events_with_second_leader =
        |second_leader| format!("0 invoke act; 0 ok act [2 1 n1]; 0 invoke act; 0 ok act [1 2 {second_leader}]");
    let (name, description) = describe_first_finding(&Leader, &events_with_second_leader("n2"));
    assert_eq!(name, "Two leaders");
    assert!(description.starts_with("Two leaders ran the job: n1 and n2"), "{description}");
    assert_eq!(describe_first_finding(&Leader, &events_with_second_leader("n1")).0, "Stale fencing token");
}

#[test]
fn an_element_that_was_only_read_is_not_called_acknowledged() {
    let events = "0 invoke add 7; 0 info add 7; 1 invoke read; 1 ok read [7]; 1 invoke read; 1 ok read []";
    let (_, description) = describe_first_finding(&SetFull::default(), events);
    assert!(
        description.starts_with("Write #0 tried to add element 7, and #2 showed that it was stored"),
        "{description}"
    );
}

#[test]
fn counter_finding_states_the_violated_bound() {
    let (name, description) =
        describe_first_finding(&Counter::default(), "0 invoke add 1; 0 ok add 1; 1 invoke read; 1 ok read 2");
    assert_eq!(name, "Overcount");
    assert!(
        description.ends_with("1 increment (#0) could have taken effect, so the value can be at most 1"),
        "{description}"
    );
}

#[test]
fn a_lost_message_names_the_drain() {
    let (_, description) =
        describe_first_finding(&TotalQueue, "0 invoke enqueue 7; 0 ok enqueue 7; 1 invoke drain; 1 ok drain []");
    assert!(description.ends_with("No dequeue returned it, and neither did the final drain #2"), "{description}");
}

#[test]
fn a_final_read_of_a_counter_has_a_typed_finding() {
    let (name, _) =
        describe_first_finding(&PnCounter::default(), "0 invoke add 2; 0 ok add 2; 1 invoke read; 1 ok read 0");
    assert_eq!(name, "Undercount");
}

#[test]
fn a_dependency_cycle_names_the_node_of_each_transaction() {
    let (name, description) = describe_first_finding(
        &ListAppend::default(),
        "0@n1 invoke txn [[append x 1]]; 0@n1 ok txn [[append x 1]]; 1@n2 invoke txn [[r x nil]]; 1@n2 ok txn [[r x []]]",
    );
    assert_eq!(name, "Stale read");
    assert!(
        ["#0 at n1", "#2 at n2", "#0 completed before #2"].iter().all(|fragment| description.contains(fragment)),
        "{description}"
    );
}

#[test]
fn an_aborted_read_names_the_failed_transaction() {
    let (name, description) = describe_first_finding(
        &ListAppend::default(),
        "0@n1 invoke txn [[append x 1]]; 0@n1 fail txn [[append x 1]]; 1@n2 invoke txn [[r x nil]]; 1@n2 ok txn [[r x [1]]]",
    );
    assert_eq!(name, "Aborted read (G1a)");
    assert_eq!(description, "#2 at n2 read 1 from \"x\", but #0 at n1, which appended that element, failed");
}

#[test]
fn an_inconsistent_snapshot_mentions_concurrent_swaps() {
    // Swap #0 overlaps swap #1, and swap #1 overlaps snapshot #3.
    let events =
        "0 invoke swap g=1; 1 invoke swap g=2; 0 ok swap g=1; 0 invoke read g=nil; 1 ok swap g=2; 0 ok read g=1";
    let history = parse_history(&events.replace(';', "\n"));
    let operations = history.operations().expect("the history is well formed");
    let context = Context::default().with_operations(&operations);
    for (swap, related, name, ending) in [
        (Some((0, true)), vec![], "Torn swap", "#0 was a swap between these keys and was acknowledged"),
        (Some((1, true)), vec![], "Fractured read", "and ran concurrently with the snapshot"),
        (None, vec![0, 1], "Torn swap", "#0 and #1 ran concurrently and each involved at least one of these keys"),
    ] {
        let repeated = Some((Value::Int(1), vec![Value::text("a"), Value::text("b")]));
        let anomaly = SnapshotAnomaly::Torn {
            read: 3,
            repeated_value: repeated,
            missing_value: None,
            swap,
            related_swaps: related,
            later_consistent_read: None,
        };
        let description = anomaly.describe("g", &context);
        assert_eq!(anomaly.title(&context).name, name);
        assert!(description.ends_with(ending), "{description}");
    }
}

#[test]
fn a_divergence_names_the_writes_of_both_values() {
    let describe = |value: &str| {
        let reads = format!("1@n1 invoke read x=nil; 1@n1 ok read x=1; 1@n2 invoke read x=nil; 1@n2 ok read x={value}");
        let checker = Eventual { settled_from: 4, ..Eventual::default() };
        describe_first_finding(&checker, &format!("{TWO_WRITES}; {reads}")).1
    };
    let writes = "Operation #0 at n1 wrote 1, and #2 at n2 wrote 2. Both writes were acknowledged. Read #4 at n1";
    assert!(describe("2").starts_with(writes), "{}", describe("2"));
    assert!(!describe("nil").contains("Both writes"));
}

#[test]
fn stored_evidence_equals_the_original_without_its_typed_anomaly() {
    let history = parse_history("0 invoke read x=nil\n0 ok read x=1");
    let Verdict::Invalid(violations) = linearizable::register().check(&history) else { panic!("1 was never written") };
    let json = serde_json::to_string(&violations[0]).expect("evidence is serializable");
    let stored: crate::Evidence = serde_json::from_str(&json).expect("the JSON was just written");

    assert_eq!(stored, violations[0]);
    assert!(violations[0].typed.is_some() && stored.typed.is_none());
    assert!(!json.contains("typed"), "{json}");
}
