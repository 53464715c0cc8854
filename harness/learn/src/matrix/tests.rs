//! Tests the comparison's results for well-known systems, and checks that its page escapes untrusted text.

use std::time::Duration;

use netsplit_compare::experiment::Experiment;
use netsplit_compare::inputs::Situation;
use netsplit_compare::plans::{Run, Scenario};
use netsplit_compare::side_by_side::results_table;
use netsplit_core::report::table::Table;
use netsplit_runtime::system::Level;

use super::aggregate::Aggregate;
use super::design_table::Designs;
use super::measure::Ratio;
use super::model_results::{ModelResults, ModelStatus};
use super::row::MatrixRow;
use super::*;

fn measure_system(system: &str, nemesis: &str, seeds: u64) -> Aggregate {
    let registry = Registry::builtin();
    let scope = Scope {
        systems: vec![registry.system(system).expect("it is registered")],
        registry,
        nemeses: vec![nemesis.to_owned()],
        seeds,
        size: RunSize { rate: 40, ..RunSize::with_length(Duration::from_secs(5)) },
        cluster: None,
    };
    let mut aggregates = scope.measure_from(0, &scope.cells(), &Jobs::quiet()).expect("no Redis is needed");
    assert_eq!(aggregates.len(), 1);
    aggregates.remove(0)
}

#[test]
fn single_redis_is_linearizable_and_durable_but_not_always_available() {
    let aggregate = measure_system("redis", "partition", 2);
    assert_eq!(aggregate.rungs.describe().as_deref(), Some("linearizable"));
    assert!(aggregate.lost.hits == 0 && aggregate.lost.all > 50, "{:?}", aggregate.lost);
    assert_eq!((aggregate.broken.hits, aggregate.unknown), (0, 0));
    let availability = aggregate.service.answered;
    assert!(availability.hits < availability.all, "no partition separated a node from Redis");
}

#[test]
fn shorteners_with_different_register_workloads_are_timed_with_the_same_requests() {
    let [redis, quorum] = ["redis", "quorum"].map(|system| measure_system(system, "skew", 1));
    assert_ne!(redis.workloads[0], quorum.workloads[0]);
    assert_eq!(redis.service.latencies.len(), quorum.service.latencies.len());
}

/// Returns `compare.csv` for some of the runs with two seeds and the nemesis `crash`.
fn compare(system: &str, is_wanted: fn(&Run) -> bool) -> Table {
    let registry = Registry::builtin();
    let system = ComparedSystem { label: system.into(), system: registry.system(system).unwrap(), registry };
    let (nemeses, duration) = (vec!["crash".into()], Duration::from_secs(5));
    let settings = ComparisonSettings {
        nemeses,
        seeds: 2,
        duration,
        latency: RunSize::default().latency,
        ..ComparisonSettings::default()
    };
    let experiment = Experiment::plan(0, system, &settings).unwrap().filter(is_wanted);
    results_table(&[experiment.run(&Jobs::quiet(), &|_, _| Ok(())).unwrap()])
}

#[test]
fn the_sides_of_a_partition_are_those_that_compare_shows() {
    let matrix = stored::to_table(&[MatrixRow::from(&measure_system("quorum", "partition", 2))]);
    let comparison = compare("quorum", |run| matches!(run.scenario, Scenario::Situation(Situation::Partition, _)));
    let cells =
        |table: &Table, columns: [&str; 3]| columns.map(|name| table.rows().next().unwrap().text(name).to_owned());

    let sides = cells(&matrix, ["available_majority", "available_minority", "requests_majority"]);
    assert_eq!(sides, cells(&comparison, ["available_majority", "available_minority", "majority_worst_requests"]));
    assert_eq!(sides[..2], ["1.0000", "0.0000"]);
}

#[test]
fn a_row_has_the_availability_and_the_latency_that_compare_shows() {
    let row = measure_system("redis", "crash", 2);
    let table = compare("redis", |run| matches!(run.scenario, Scenario::Situation(Situation::Nemesis(_), _)));
    let cell = |column| table.rows().next().unwrap().text(column).to_owned();
    let Ratio { hits, all } = row.service.answered;
    assert_eq!(
        ["random_faults_served", "random_faults_requests"].map(cell),
        [hits, all].map(|count| count.to_string())
    );
    assert_eq!(cell("under_faults_requests"), row.service.latencies.len().to_string());
    assert_eq!(
        cell("under_faults_p99_ms"),
        format!("{:.4}", describe::to_ms(MatrixRow::from(&row).service.p99.unwrap()))
    );
}

#[test]
fn a_redis_that_syncs_every_second_loses_acknowledged_writes_at_a_power_loss() {
    let size = RunSize { rate: 40, ..RunSize::with_length(Duration::from_secs(5)) };
    let cell = Cell::new("redis-everysec", "set", "power-loss");
    let mut aggregate = Aggregate::new(&cell.system, &cell.nemesis);
    for seed in 0..5 {
        let trial = RunParams { cell: cell.clone(), seed, size, cluster: None }.run(&Registry::builtin()).unwrap();
        aggregate.add(&cell.workload, seed, Measurement::from_trial(&trial));
    }
    assert!(aggregate.lost.hits > 0 && aggregate.first.is_some(), "{:?}", aggregate.lost);
    assert_eq!(aggregate.claim, Some((Level::Linearizable, true)));
}

#[test]
fn committed_comparison_matches_the_literature_or_explains_why_not() {
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../../results/matrix.csv");
    let text = std::fs::read_to_string(path).expect("the repository contains the comparison");
    let results =
        literature::check_expectations(&Table::from_csv(&text).expect("it is the table that `netsplit matrix` writes"));
    for result in results {
        assert!(result.rows > 0, "no row tests this expectation: {}", result.expectation.says);
        assert!(result.is_met() || !result.expectation.note.is_empty(), "{}", result.describe());
    }
}

#[test]
fn every_committed_gallery_anomaly_has_an_explanation() {
    let dir = concat!(env!("CARGO_MANIFEST_DIR"), "/../../results/gallery");
    let text = std::fs::read_to_string(format!("{dir}/gallery.csv")).expect("the repository contains the gallery");
    let gallery = Table::from_csv(&text).expect("it is the table that `netsplit matrix` writes");
    let read_report = |counterexample: &str| {
        std::fs::read_to_string(format!("{dir}/{counterexample}/report.md")).expect("every counterexample has a report")
    };
    let counterexamples = gallery.rows().map(|row| row.text("exhibit"));
    let unexplained_examples: Vec<&str> =
        counterexamples.filter(|counterexample| read_report(counterexample).contains("this may be a bug")).collect();
    assert!(unexplained_examples.is_empty(), "no explanation for {unexplained_examples:?}");
}

#[test]
fn reports_a_row_that_contradicts_the_literature() {
    let contradictions_for = |strongest_model: &str, lost_writes: &str| {
        let mut table = Table::new(&["system", "nemesis", "claim", "weakened", "strongest", "broken", "writes_lost"]);
        let cells = ["redis", "partition", "linearizable", "false", strongest_model, "0", lost_writes];
        table.rows.push(cells.map(str::to_owned).to_vec());
        let results = literature::check_expectations(&table);
        results
            .iter()
            .filter(|result| !result.is_met())
            .map(literature::ExpectationResult::describe)
            .collect::<Vec<_>>()
    };
    assert_eq!(contradictions_for("linearizable", "0"), [""; 0]);
    for contradictions in [
        contradictions_for("sequential", "0"),
        contradictions_for("linearizable", "3"),
        contradictions_for("linearizable (unknown: causal)", "0"),
    ] {
        assert!(
            contradictions.len() == 1 && contradictions[0].contains("NOT confirmed under partition"),
            "{contradictions:?}"
        );
    }
}

#[test]
fn every_system_is_compared_with_a_supported_workload() {
    let registry = Registry::builtin();
    for system in registry.systems() {
        let workloads = workloads(system, &registry);
        assert!(!workloads.is_empty(), "{}", system.name);
        for name in workloads {
            assert_eq!(registry.check_supported(registry.workload(name).expect("it is registered"), system), Ok(()));
        }
    }
}

fn render_html(aggregates: &[Aggregate], command: &str) -> String {
    let rows: Vec<MatrixRow> = aggregates.iter().map(MatrixRow::from).collect();
    let designs = Designs::with_defaults(&rows, &Registry::builtin());
    page::html_page(&rows, &designs, &Table::default(), &Table::default(), false, command)
}

#[test]
fn page_escapes_hostile_names_and_allows_only_its_own_scripts() {
    let hostile_name = "\"><script>alert(1)</script><img src=x onerror=alert(1)>";
    let mut aggregate = Aggregate::new(hostile_name, hostile_name);
    let signature = crate::judge::signature::Signature {
        system: hostile_name.into(),
        checker: "c".into(),
        anomaly: hostile_name.into(),
    };
    aggregate.first = Some(("set".into(), 0, signature));
    let page = render_html(std::slice::from_ref(&aggregate), hostile_name);
    assert_eq!(page.matches("<script").count(), 2);
    assert!(!page.contains("<img") && page.contains("&lt;script&gt;"));
    assert!(page.contains("default-src 'none'"));
    let rows = [MatrixRow::from(&aggregate)];
    let markdown =
        describe::markdown_page(&rows, &Designs::with_defaults(&rows, &Registry::builtin()), "netsplit matrix");
    assert!(!markdown.contains("<script") && !markdown.contains("<img"));
}

/// Returns an aggregate for the `partition` nemesis in which every model has the status `status`, and
/// `minority_successes` of 4 minority-side requests succeeded.
fn partition_aggregate(system: &str, status: ModelStatus, minority_successes: u64) -> Aggregate {
    let mut aggregate = Aggregate::new(system, "partition");
    aggregate.rungs.add(&["linearizable", "sequential", "causal"].map(|model| (model.to_owned(), status)));
    aggregate.service.majority = Ratio { hits: 4, all: 4 };
    aggregate.service.minority = Ratio { hits: minority_successes, all: 4 };
    aggregate
}

#[test]
fn the_chart_lists_each_system_under_the_strongest_model_that_held() {
    let mut violating_aggregate = partition_aggregate("tells-lies", ModelStatus::Broken, 4);
    violating_aggregate.claim = Some((Level::Linearizable, true));
    violating_aggregate.broken = Ratio { hits: 1, all: 2 };
    let without_registers =
        Aggregate { rungs: ModelResults::default(), ..partition_aggregate("mails", ModelStatus::Holds, 4) };
    let aggregates = [violating_aggregate, partition_aggregate("waits", ModelStatus::Holds, 1), without_registers];
    let page = render_html(&aggregates, "netsplit matrix");
    let chart = &page[page.rfind("<svg").expect("there is a chart")..page.rfind("</svg>").expect("which ends")];
    let positions = ["linearizable<", "waits<", "100% / 25%<", "none of these models<", "tells-lies<"];
    let positions = positions.map(|text| chart.find(text).unwrap_or_else(|| panic!("no {text} in {chart}")));
    assert!(positions.is_sorted(), "{positions:?}");
    assert!(chart.contains("100% / 100%, violated") && !chart.contains("mails") && !chart.contains("causal"));
    assert_eq!(page.matches("<svg").count(), 2, "there is no run without faults");
    let first_chart = &page[..page.find("</svg>").expect("there is a chart")];
    assert!(
        first_chart.contains("waits") && !first_chart.contains("tells-lies"),
        "buggy variants appear only in the collapsed charts"
    );
}
