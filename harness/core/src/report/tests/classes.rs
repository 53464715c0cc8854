//! Tests that a report calls an anomaly a bug, a trade-off or the result of an unclaimed fault, and only one of them.

use netsplit_runtime::catalog::Catalog;

use crate::judge::assessment::AnomalyClass;
use crate::judge::claims::is_trade_off;
use crate::plan::Plan;
use crate::plan::case::Case;
use crate::registry::Registry;
use crate::report::facts::context::ReportContext;
use crate::report::tests::attribution::{erase_disks, isolate_n1, summarize};
use crate::report::tests::shared_runs::LOST_WRITES;
use crate::trial::Trial;

#[test]
fn a_preset_and_its_parameters_are_the_same_trade_off() {
    let plan = Plan { system: "redis:fsync=everysec".into(), ..LOST_WRITES.case.plan.clone() };
    let by_parameters = Trial::run(Case::from_plan(plan, &Registry::builtin()).unwrap()).unwrap();
    for trial @ Trial { case, .. } in [&*LOST_WRITES, &by_parameters] {
        let system = case.system.name;
        let context = ReportContext::of_trial(trial);
        assert_eq!(context.class(), Some(AnomalyClass::TradeOff), "{system}");
    }
    for (preset, _) in Catalog::linked().designs.iter().flat_map(|design| design.presets) {
        assert!(is_trade_off(preset), "{preset}");
    }
}

#[test]
fn a_trade_off_is_not_called_a_bug() {
    let summary = summarize("redis-failover", "set", &isolate_n1());
    assert!(summary["Cause"].contains(". With `wait=0`"), "{summary:?}");
    assert!(summary.values().all(|line| !line.contains("bug") && !line.contains("correct")), "{summary:?}");
}

#[test]
fn a_report_does_not_both_excuse_an_anomaly_and_blame_a_bug() {
    let blamed = summarize("redis-stale-cache", "retarget", &erase_disks(&["n1"]));
    assert!(
        blamed["Cause"].contains("deliberate bug") && !blamed["Expected"].contains("does not guarantee"),
        "{blamed:?}"
    );

    let excused = summarize("quorum-tied", "set", &erase_disks(&["n1", "n2", "n3"]));
    assert!(
        excused["Cause"].contains("does not claim to tolerate") && !excused["Cause"].contains("bug"),
        "{excused:?}"
    );
}
