//! Tests that the runs which a study skips change no decision.

use std::fs;

use serde_json::Value;

use super::Results;

const STUDY: &str = "
    systems = ['redis', 'crdt', 'raft', 'quorum', 'quorum:r=1:w=1']
    nodes = 3
    seeds = 1
    require = { write_p50 = '100ms', lost_writes = 0, downtime = '5s' }";

fn statuses(results: &Results) -> Vec<Vec<&Value>> {
    let of_design = |decision| {
        let cells = Value::get(decision, "results")
            .and_then(Value::as_array)
            .expect("a decision has results")
            .iter()
            .map(|result| &result["status"]);
        [&decision["system"], &decision["chosen"]].into_iter().chain(cells).collect()
    };
    results.of_kind("decision").map(of_design).collect()
}

#[test]
fn a_study_decides_as_one_with_every_run_does_and_omits_what_it_has_not_measured() {
    let brief = Results::of_study(STUDY, 0);
    let detailed = Results::with_arguments(STUDY, "--study study.toml --duration 2s --detailed", 0);
    assert_eq!(statuses(&brief), statuses(&detailed));

    let [brief_runs, detailed_runs] =
        [&brief, &detailed].map(|results| fs::read_dir(results.dir.path().join("out/compare-runs")).unwrap().count());
    assert!(4 * brief_runs < 3 * detailed_runs, "{brief_runs} of {detailed_runs} runs");

    let has_figure = |system: &str, metric: &str| {
        brief.of_kind("metric").any(|row| row["system"] == system && row["metric"] == metric)
    };
    for metric in ["convergence", "majority_availability", "lost_writes"] {
        assert!(has_figure("quorum", metric) && !has_figure("crdt", metric), "{metric}");
    }
    assert!(fs::read_to_string(brief.dir.path().join("out/compare.html")).unwrap().contains("– (not needed)"));
}
