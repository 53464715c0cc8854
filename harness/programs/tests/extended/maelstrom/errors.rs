//! Tests that a correct node stays valid when it returns errors, because every error code is a legal response.

use std::time::Duration;

use super::{PYTHON, require_program};
use netsplit_core::judge::{Overall, Results};
use netsplit_core::pipeline::Trial;
use netsplit_core::plan::Config;
use netsplit_core::plan::case::Case;
use netsplit_core::registry::Registry;
use netsplit_programs::maelstrom::Maelstrom;
use netsplit_programs::maelstrom::options::WorkloadKind;

/// Runs one node of `errors.py` without faults. The node fails every `period`-th request of the type `failing_type`,
/// using the comma-separated error codes in `error_codes`.
fn run_failing_node(workload: WorkloadKind, failing_type: &str, period: u32, error_codes: &str) -> Results {
    let script = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/extended/maelstrom/errors.py");
    let command = [PYTHON, "-IS", script, failing_type, &period.to_string(), error_codes].map(str::to_owned);
    let cluster = Maelstrom::new(workload).into_cluster(&command, 1);
    cluster.allow();
    let registry = Registry::builtin().with_cluster(&cluster);
    let defaults = Config::for_first_system(&registry).unwrap();
    let config =
        Config { nemesis: "none".into(), clients: 3, rate: 50, time_limit: Duration::from_secs(5), ..defaults };
    Trial::run(Case::generate(0, &config, &registry).unwrap()).unwrap().results
}

#[test]
fn a_correct_node_may_return_any_error_code() {
    require_program(PYTHON);
    for (workload, failing_type) in [(WorkloadKind::LinKv, "write"), (WorkloadKind::Kafka, "commit_offsets")] {
        let results = run_failing_node(workload, failing_type, 2, "0,1,10,11,12,13,14,21,30,1000");
        assert_eq!(results.overall, Overall::Valid, "{failing_type}: {:?}", results.verdicts);
        assert!(results.stats.overall.fail >= 10, "{:?}", results.stats.overall);
    }
}

#[test]
fn an_operation_that_is_never_supported_is_a_finding() {
    require_program(PYTHON);
    let anomalies_for_code = |code| -> Vec<String> {
        run_failing_node(WorkloadKind::LinKv, "cas", 1, code)
            .evidence()
            .map(|(_, evidence)| evidence.anomaly.clone())
            .collect()
    };
    assert_eq!(anomalies_for_code("10"), ["never-answered"]);
    assert_eq!(anomalies_for_code("22"), [""; 0]);
}
