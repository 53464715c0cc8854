//! Compares the answers to the exercises on the course page with actual runs.

use netsplit::browse::exercise_commands;
use netsplit::pipeline::Trial;
use netsplit::plan::Config;
use netsplit::registry::Registry;
use netsplit_core::plan::case::Case;

/// The anomaly, if any, that each exercise's answer claims for seed 0.
const EXPECTED_ANOMALIES: [Option<&str>; 4] = [Some("below-lower-bound"), None, None, Some("lost")];

#[test]
fn exercise_answers_match_the_actual_runs() {
    for (command, expected_anomaly) in exercise_commands().into_iter().zip(EXPECTED_ANOMALIES) {
        let words: Vec<&str> = command.split(' ').collect();
        let [_, _, system, "--workload", workload, "--nemesis", nemesis, ..] = words[..] else {
            panic!("`{command}` must name a system, a workload and a nemesis")
        };
        let config =
            Config { system: system.into(), workload: workload.into(), nemesis: nemesis.into(), ..Config::default() };
        let trial = Trial::run(Case::generate(0, &config, &Registry::builtin()).unwrap()).unwrap();
        let anomaly = trial.results.evidence().map(|(_, evidence)| evidence.anomaly.as_str()).next();
        assert_eq!(anomaly, expected_anomaly, "{command}");
    }
}
