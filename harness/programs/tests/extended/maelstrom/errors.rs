//! Tests that a correct node stays valid when it returns errors, because every error code is a legal response.

use std::time::Duration;

use super::{PYTHON, require};
use netsplit_core::judge::{Overall, Results};
use netsplit_core::pipeline::Trial;
use netsplit_core::plan::Config;
use netsplit_core::plan::case::Case;
use netsplit_core::registry::Registry;
use netsplit_programs::maelstrom::Maelstrom;
use netsplit_programs::maelstrom::options::Kind;

/// Runs one node of `errors.py` without faults. It fails every `period`-th request of the type `failing`.
fn run(workload: Kind, failing: &str, period: u32, codes: &str) -> Results {
    let script = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/extended/maelstrom/errors.py");
    let command = [PYTHON, "-IS", script, failing, &period.to_string(), codes].map(str::to_owned);
    let cluster = Maelstrom::new(workload).cluster(&command, 1);
    cluster.allow();
    let registry = Registry::builtin().with_cluster(&cluster);
    let defaults = Config::for_first_system(&registry).unwrap();
    let config =
        Config { nemesis: "none".into(), clients: 3, rate: 50, time_limit: Duration::from_secs(5), ..defaults };
    Trial::run(Case::generate(0, &config, &registry).unwrap()).unwrap().results
}

#[test]
fn a_correct_node_may_return_any_error_code() {
    require(PYTHON);
    for (workload, failing) in [(Kind::LinKv, "write"), (Kind::Kafka, "commit_offsets")] {
        let results = run(workload, failing, 2, "0,1,10,11,12,13,14,21,30,1000");
        assert_eq!(results.overall, Overall::Valid, "{failing}: {:?}", results.verdicts);
        assert!(results.stats.overall.fail >= 10, "{:?}", results.stats.overall);
    }
}

#[test]
fn an_operation_that_is_never_supported_is_a_finding() {
    require(PYTHON);
    let anomalies = |code| -> Vec<String> {
        run(Kind::LinKv, "cas", 1, code).evidence().map(|(_, evidence)| evidence.anomaly.clone()).collect()
    };
    assert_eq!(anomalies("10"), ["never-answered"]);
    assert!(anomalies("22").is_empty());
}
