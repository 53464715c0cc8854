//! Tests the reports of runs that take a long time to shrink.

use crate::program::{netsplit, run_expecting_exit};

#[test]
fn an_inconclusive_run_of_the_correct_implementation_is_no_evidence_for_a_fix() {
    let dir = tempfile::tempdir().unwrap();
    let run_args =
        "run supervisor-no-fsync --workload children --nemesis blackout --duration 12s --rate 40 --seed 1545";
    run_expecting_exit(1, netsplit().args(run_args.split(' ')).arg("--out").arg(dir.path()));
    let report = dir.path().join("supervisor-no-fsync-children-blackout-1545-shrunk/report.md");
    let report = std::fs::read_to_string(report).unwrap();
    assert!(report.contains("**Observed**") && !report.contains("**Fix**"), "{report}");
}
