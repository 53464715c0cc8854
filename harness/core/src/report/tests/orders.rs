//! Tests the report section that lets the reader try each order of the counterexample's operations.

use netsplit_checker::Operation;
use netsplit_runtime::node::rng::labeled_rng;
use rand::RngExt;

use super::*;
use crate::report::context::ReportContext;
use crate::report::facts::orders::{LegalOrder, OrderChecker};

#[test]
fn explains_why_each_order_is_invalid() {
    let text = invalid_run("http://a").report().markdown();
    let row_for_order = |order: &str| {
        let row = text.lines().find(|line| line.starts_with(&format!("| {order} |")));
        row.unwrap_or_else(|| panic!("no {order} in {text}")).to_owned()
    };
    assert!(row_for_order("&#35;0, &#35;3").contains("&#35;3 would return \"http://a\", but it returned"), "{text}");
    assert!(row_for_order("&#35;3, &#35;0").contains("&#35;0 completed before &#35;3 started"), "{text}");
}

#[test]
fn omits_the_orders_section_if_a_valid_order_exists() {
    let mut sample = invalid_run("http://a");
    let history = &mut sample.recording.history;
    let read = history.events().position(|event| event.f == "read" && event.kind == Kind::Ok);
    history.set_value(read.expect("the history has a read"), &Value::from("http://a"));
    assert!(!sample.html().contains("<h3 id=\"orders\""), "the evidence belongs to a different history");
}

#[test]
fn accounts_for_elements_added_outside_the_counterexample() {
    let (first_url, second_url) = (Value::from("http://a"), Value::from("http://b"));
    let history = build_history(&[
        (100, 1, Kind::Invoke, "add", first_url.clone()),
        (110, 1, Kind::Ok, "add", first_url.clone()),
        (120, 1, Kind::Invoke, "add", second_url.clone()),
        (130, 1, Kind::Ok, "add", second_url.clone()),
        (600, 1, Kind::Invoke, "read", Value::list([first_url.clone(), second_url])),
        (610, 1, Kind::Ok, "read", Value::list([first_url])),
    ]);
    let lost_write_evidence = Evidence { anomaly: "lost".into(), operations: vec![2, 4], ..Evidence::default() };
    let mut results = build_results(&history, Overall::Invalid, Verdict::Invalid(vec![lost_write_evidence]));
    results.verdicts[0].checker = "set-full".into();
    let case = Case::from_plan(Plan { workload: "set".into(), ..sample_plan() }, &Registry::builtin())
        .expect("the plan is valid");
    let mut sample = SampleRun::new(history, results);
    sample.case = case;
    let text = sample.report().markdown();
    let row = text.lines().find(|line| line.starts_with("| &#35;2, &#35;4 |")).unwrap_or_else(|| panic!("{text}"));
    assert!(row.contains("http://b") && row.contains("does not include it"), "{row}");
}

/// Returns whether an order of writes and reads respects real time, and each read returns the latest write.
fn is_legal(order: &[&Operation<'_>]) -> bool {
    let mut value = &Value::Nil;
    order.iter().enumerate().all(|(position, operation)| {
        if operation.f() == "write" {
            value = operation.argument();
        }
        let is_early = order[..position].iter().any(|earlier| operation.completed_at() < Some(earlier.invoked_at()));
        !is_early && operation.completion().is_some_and(|response| response.value == value)
    })
}

/// Returns the length of a longest legal order that starts with `order`, by brute force.
fn longest_length<'a, 'h>(operations: &[&'a Operation<'h>], order: &[&'a Operation<'h>]) -> usize {
    let is_placed = |operation: &Operation<'_>| order.iter().any(|placed| placed.index() == operation.index());
    let is_ready = |next: &&&Operation<'_>| {
        !is_placed(next)
            && operations.iter().all(|other| is_placed(other) || other.completed_at() > Some(next.invoked_at()))
    };
    let longer_orders = operations.iter().filter(is_ready).map(|next| [order, &[*next]].concat());
    let lengths = longer_orders.filter(|longer| is_legal(longer)).map(|longer| longest_length(operations, &longer));
    lengths.max().unwrap_or(order.len())
}

#[test]
fn the_marked_order_is_a_longest_legal_order() {
    let sample = invalid_run("http://a");
    let checker = OrderChecker::new(&ReportContext::of_trial(&sample), "linearizable").unwrap();
    let mut rng = labeled_rng(0, "orders");
    let mut marked_count = 0;
    for _ in 0..100 {
        let mut events = Vec::new();
        for process in 0..5 {
            let start = rng.random_range(0..50) * 10 + process;
            let end = start + rng.random_range(0..20) * 10 + 5;
            let writer = if process < 3 { process } else { rng.random_range(0..3) };
            let value = Value::from(format!("v{writer}").as_str());
            let (function, argument) = if process < 3 { ("write", value.clone()) } else { ("read", Value::Nil) };
            events.extend([
                (start, process, Kind::Invoke, function, argument),
                (end, process, Kind::Ok, function, value),
            ]);
        }
        events.sort_by_key(|(time, ..)| *time);
        let history = build_history(&events);
        let operations = history.operations().unwrap();
        let operations: Vec<&Operation<'_>> = operations.iter().collect();

        let expected_length = Some(longest_length(&operations, &[])).filter(|length| (1..5).contains(length));
        let marked = checker.longest_legal_order(&operations, None);
        assert_eq!(marked.as_ref().map(|order| order.operations.len()), expected_length, "{history:?}");
        if let Some(LegalOrder { operations: indexes, blocked }) = marked {
            let find = |index: &u64| *operations.iter().find(|operation| operation.index() == *index).unwrap();
            let order: Vec<&Operation<'_>> = indexes.iter().chain([&blocked]).map(find).collect();
            assert!(is_legal(&order[..indexes.len()]) && !is_legal(&order), "{history:?}");
            marked_count += 1;
        }
    }
    assert!(marked_count > 30 && sample.html().contains("<g class=\"legal\">"), "{marked_count}");
}
