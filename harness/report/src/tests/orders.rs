//! Tests the report section that lets the reader try each order of the counterexample's operations.

use super::*;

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
    let read =
        sample.recording.history.events.iter_mut().find(|event| event.f.as_ref() == "read" && event.kind == Kind::Ok);
    read.expect("the history has a read").value = Value::from("http://a");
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
    let text = SampleRun { case, ..SampleRun::new(history, results) }.report().markdown();
    let row = text.lines().find(|line| line.starts_with("| &#35;2, &#35;4 |")).unwrap_or_else(|| panic!("{text}"));
    assert!(row.contains("http://b") && row.contains("does not include it"), "{row}");
}
