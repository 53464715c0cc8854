//! Tests the report for an operation that took effect although its response says that it did not.

use netsplit_checker::{Checker, Kind, Value, linearizable};

use crate::judge::Overall;
use crate::report::tests::{SampleRun, build_history, build_results, collapse_whitespace};

/// Returns a run in which a compare-and-set completes with `completion`, and a later read returns the value that it
/// tried to write.
fn read_after_cas(completion: (Kind, Value)) -> SampleRun {
    let cas_arguments = Value::list([Value::from("old"), Value::from("new")]);
    let history = build_history(&[
        (80, 1, Kind::Invoke, "write", Value::from("other")),
        (90, 1, Kind::Ok, "write", Value::from("other")),
        (100, 1, Kind::Invoke, "cas", cas_arguments),
        (120, 1, completion.0, "cas", completion.1),
        (130, 3, Kind::Invoke, "read", Value::Nil),
        (150, 3, Kind::Ok, "read", Value::from("new")),
    ]);
    let results = build_results(&history, Overall::Invalid, linearizable::cas_register().check(&history));
    SampleRun::new(history, results)
}

#[test]
fn reports_a_rejected_cas_that_took_effect() {
    let rejected_completion = (Kind::Ok, Value::refused(Value::from("other")));
    for completion in [rejected_completion, (Kind::Fail, Value::Nil)] {
        for output in read_after_cas(completion).render_all_formats() {
            let output = collapse_whitespace(&output);
            assert!(output.contains("so it should have had no effect"), "{output}");
            assert!(!output.contains("No successful or pending write"), "{output}");
        }
    }
}

#[test]
fn reports_a_read_of_a_value_that_was_never_written() {
    let history =
        build_history(&[(130, 3, Kind::Invoke, "read", Value::Nil), (150, 3, Kind::Ok, "read", Value::from("new"))]);
    let results = build_results(&history, Overall::Invalid, linearizable::cas_register().check(&history));
    let output = SampleRun::new(history, results).terminal();
    assert!(collapse_whitespace(&output).contains("No successful or pending write had stored that value"), "{output}");
}
