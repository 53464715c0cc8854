//! What a reader who orders the operations of a contradiction is told.

use super::*;

#[test]
fn says_of_every_order_what_contradicts_it() {
    let text = invalid("http://a").report().markdown();
    let against = |order: &str| {
        let row = text.lines().find(|line| line.starts_with(&format!("| {order} |")));
        row.unwrap_or_else(|| panic!("no {order} in {text}")).to_owned()
    };
    assert!(against("&#35;0, &#35;3").contains("&#35;3 would return \"http://a\", but it returned"), "{text}");
    assert!(against("&#35;3, &#35;0").contains("&#35;0 completed before &#35;3 started"), "{text}");
}

#[test]
fn offers_no_orders_where_one_of_them_explains_the_answers() {
    let mut sample = invalid("http://a");
    let read =
        sample.recording.history.events.iter_mut().find(|event| event.f.as_ref() == "read" && event.kind == Kind::Ok);
    read.expect("the history has a read").value = Value::from("http://a");
    assert!(!sample.html().contains("<h3 id=\"orders\""), "the evidence belongs to a different history");
}

#[test]
fn does_not_say_that_nobody_added_what_an_operation_outside_the_witness_did() {
    let (first, second) = (Value::from("http://a"), Value::from("http://b"));
    let history = history(&[
        (100, 1, Kind::Invoke, "add", first.clone()),
        (110, 1, Kind::Ok, "add", first.clone()),
        (120, 1, Kind::Invoke, "add", second.clone()),
        (130, 1, Kind::Ok, "add", second.clone()),
        (600, 1, Kind::Invoke, "read", Value::list([first.clone(), second])),
        (610, 1, Kind::Ok, "read", Value::list([first])),
    ]);
    let lost = Evidence { anomaly: "lost".into(), operations: vec![2, 4], ..Evidence::default() };
    let mut results = results(&history, Overall::Invalid, Verdict::Invalid(vec![lost]));
    results.verdicts[0].checker = "set-full".into();
    let case = Case::of(Plan { workload: "set".into(), ..plan() }, &Registry::builtin()).expect("the plan is valid");
    let text = Sample { case, ..Sample::of(history, results) }.report().markdown();
    let row = text.lines().find(|line| line.starts_with("| &#35;2, &#35;4 |")).unwrap_or_else(|| panic!("{text}"));
    assert!(row.contains("http://b") && row.contains("does not include it"), "{row}");
}
