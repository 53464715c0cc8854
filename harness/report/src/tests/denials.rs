//! What a report says where an operation took effect whose answer denies it.

use netsplit_checker::{Checker, Kind, Value, linearizable};

use super::{Sample, flat, history, results};
use crate::judge::Overall;

/// A compare-and-set that was answered `answered`, and then a read that shows what it was to write.
fn read_after(answered: (Kind, Value)) -> Sample {
    let asked = Value::list([Value::from("old"), Value::from("new")]);
    let history = history(&[
        (80, 1, Kind::Invoke, "write", Value::from("other")),
        (90, 1, Kind::Ok, "write", Value::from("other")),
        (100, 1, Kind::Invoke, "cas", asked),
        (120, 1, answered.0, "cas", answered.1),
        (130, 3, Kind::Invoke, "read", Value::Nil),
        (150, 3, Kind::Ok, "read", Value::from("new")),
    ]);
    let results = results(&history, Overall::Invalid, linearizable::cas_register().check(&history));
    Sample::of(history, results)
}

#[test]
fn names_the_compare_and_set_that_took_effect_though_it_was_refused() {
    let refused = (Kind::Ok, Value::refused(Value::from("other")));
    for answered in [refused, (Kind::Fail, Value::Nil)] {
        for printed in read_after(answered).everywhere() {
            let printed = flat(&printed);
            assert!(printed.contains("so it should have had no effect"), "{printed}");
            assert!(!printed.contains("No successful or pending write"), "{printed}");
        }
    }
}

#[test]
fn says_that_nobody_wrote_it_where_nobody_was_to() {
    let history =
        history(&[(130, 3, Kind::Invoke, "read", Value::Nil), (150, 3, Kind::Ok, "read", Value::from("new"))]);
    let results = results(&history, Overall::Invalid, linearizable::cas_register().check(&history));
    let printed = Sample::of(history, results).terminal();
    assert!(flat(&printed).contains("No successful or pending write had stored that value"), "{printed}");
}
