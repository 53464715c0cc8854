//! Tests the reports of anomalies that a design allows.

use netsplit_runtime::system::Level;

use super::statements::account_oracle;
use crate::Report;
use crate::context::ReportContext;
use crate::pipeline::Trial;
use crate::plan::Plan;
use crate::plan::case::Case;
use crate::registry::Registry;

/// Returns the cause of an example of the default comparison, after checking its account against the recording.
fn cause_of(name: &str) -> String {
    let plans: std::collections::BTreeMap<String, Plan> =
        serde_json::from_str(include_str!("allowed_plans.json")).unwrap();
    let case = Case::from_plan(plans[name].clone(), &Registry::builtin()).unwrap().with_model(Level::Linearizable);
    let Trial { case, recording, results } = &Trial::run(case).unwrap();
    let report = Report { case, recording, results, replay: "", frequency: None };

    let context = ReportContext::new(&report);
    assert!(account_oracle::check(&context, &context.account().unwrap()).unwrap().contains("agreed"), "{name}");
    report.cause().unwrap()
}

#[test]
fn each_anomaly_has_its_own_reason_and_its_ending() {
    for (name, reason, ending) in [
        ("ping-pong-stale-read", "before its peers have the new count", "agreed on a count of 1"),
        ("crdt-stale-read", "only when it next pulls", "agreed on \"…/11/123\""),
        ("crdt-double-claim", "before it accepts a claim", "Claim #2 kept the alias"),
        ("crdt-lost", "clock skew", "From 1.145 s until the run ended"),
    ] {
        let cause = cause_of(name);
        assert!(cause.contains(reason) && cause.contains(ending), "{name}: {cause}");
    }
}
