//! Tests the reports of anomalies that a design allows.

use netsplit_runtime::system::Level;

use super::statements::account_oracle;
use crate::plan::Plan;
use crate::plan::case::Case;
use crate::registry::Registry;
use crate::report::Report;
use crate::trial::Trial;

/// Returns the cause of an example of the default comparison, after checking its account against the recording.
fn cause_of(name: &str) -> String {
    let plans: std::collections::BTreeMap<String, Plan> =
        serde_json::from_str(include_str!("allowed_plans.json")).unwrap();
    let case = Case::from_plan(plans[name].clone(), &Registry::builtin()).unwrap().with_model(Level::Linearizable);
    let trial = &Trial::run(case).unwrap();
    let report = Report::new(trial);

    let context = report.context();
    assert!(account_oracle::check(&context, context.account().unwrap()).unwrap().contains("responded"), "{name}");
    report.cause().unwrap()
}

#[test]
fn each_anomaly_has_its_own_reason_and_its_ending() {
    for (name, reason, ending) in [
        ("ping-pong-stale-read", "from n1 to n5 was stopped by the partition", "n4 and n5 held a count of 1"),
        ("crdt-stale-read", "the gossip request from n5 to n1 was stopped", "n4 and n5 held \"…/11/123\""),
        ("crdt-double-claim", "#2 found no value at n1", "the run ended, n1, n2 and n5 held \"…/3/44\""),
        ("crdt-lost", "(timestamp 1.055 s) but kept \"…/2/5\" (timestamp 6.010 s)", "#12 found \"…/2/5\""),
    ] {
        let cause = cause_of(name);
        assert!(cause.contains(reason) && cause.contains(ending), "{name}: {cause}");
    }
}
