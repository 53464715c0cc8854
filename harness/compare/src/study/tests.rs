//! Tests for reading a study, for limits and for baselines.

mod choices;
mod evidence;
mod properties;
mod situations;

use netsplit_core::design::Design;
use netsplit_core::report::table::Table;
use netsplit_runtime::system::System;

use super::evaluation::compare_with_limit;
use super::*;
use crate::inputs::ComparedSystem;
use crate::registry::Registry;
use crate::statistics::Estimate;
use crate::table::figures::{LOST_WRITES, READ_P99, READS_AFTER_LOSS, RTO};

const TWO_REGIONS: &str = "[regions]\na = {}\nb = {}\n[round_trip]\na.b = \"75ms\"\n";

#[test]
fn a_sweep_has_every_combination_in_the_order_of_the_file() {
    let study =
        Study::parse("systems = [\n'raft',\n{ name = 'quorum', w = [1, 'all'], read_repair = ['off', 'always'] }]")
            .unwrap();
    let systems: Vec<(&str, usize)> = study.systems.iter().map(|system| (&*system.name, system.line)).collect();
    let expected = [
        ("raft", 2),
        ("quorum:w=1:read-repair=off", 3),
        ("quorum:w=1:read-repair=always", 3),
        ("quorum:w=all:read-repair=off", 3),
        ("quorum:w=all:read-repair=always", 3),
    ];
    assert_eq!(systems, expected);
}

#[test]
fn the_labels_of_a_sweep_name_the_values_that_differ() {
    let study = Study::parse("systems = [{ name = 'quorum', label = 'Ring', r = 1, w = [1, 2] }]").unwrap();
    let labels: Vec<_> = study.systems.iter().filter_map(|system| system.label.as_deref()).collect();
    assert_eq!(labels, ["Ring w=1", "Ring w=2"]);
}

#[test]
fn a_comma_separates_nemeses_as_in_the_flag() {
    let study = Study::parse("nemeses = ['partition, crash', 'pause+crash']").unwrap();
    assert_eq!(study.nemeses, ["partition", "crash", "pause+crash"]);
    assert_eq!(study.notes.len(), 1);
}

#[test]
fn every_table_is_optional_and_round_trips_are_rounded_up() {
    let study = Study::parse("").unwrap();
    assert!(
        study.systems.is_empty() && study.regions.is_none() && study.traffic.is_none() && study.requirements.is_empty()
    );
    assert_eq!(Study::parse(TWO_REGIONS).unwrap().regions.unwrap().one_way_ms, [[1, 38], [38, 1]]);
}

#[test]
fn a_mistake_has_its_line_and_its_fix() {
    let values = |count: usize| format!("{:?}", (1..=count).collect::<Vec<_>>());
    let sweep = |counts: &[usize]| {
        let parameters: Vec<String> =
            counts.iter().enumerate().map(|(index, count)| format!("p{index} = {}", values(*count))).collect();
        format!("systems = [{{ name = 'quorum', {} }}]", parameters.join(", "))
    };
    assert!(Study::parse(&sweep(&[10, 20])).is_ok());
    for (text, line, expected) in [
        (sweep(&[3, 67]), 1, "there are 201 designs, and the limit is 200"),
        (sweep(&[100; 12]), 1, "the limit is 200"),
        ("systems = [{ r = 1 }]".into(), 1, "has no `name`"),
        ("systems = [{ name = 'quorum', r = [] }]".into(), 1, "a value or a list of values"),
        ("\n[requires]".into(), 2, "did you mean `require`"),
        ("[require]\nread_p99 = 100".into(), 2, "with its unit"),
        ("[require]\nread_p99 = ['1s']".into(), 2, "with its unit"),
        ("[require]\nlost_writes = 5".into(), 2, "0 or a percentage"),
        ("[require]\nrto = '1s'".into(), 2, "at least two regions"),
        ("[require]\nrpo = '1s'".into(), 2, "`during.power-loss.rpo`"),
        ("[require]\nsurvives = [\n'node-loss',\n'region-loss']".into(), 4, "at least two regions"),
        ("[require]\nconsistency = 'linearisable'".into(), 2, "did you mean `linearizable`"),
        ("[workload]\nreads = 95".into(), 2, "a percentage"),
        ("[workload]\nreads = '101%'".into(), 2, "a percentage"),
        ("[regions]\na = {}\nb = {}".into(), 1, "add `a.b = \"90ms\"`"),
        ("[regions]\na = { clients = 0 }".into(), 1, "no region has clients"),
        ("[regions]\n'<b>' = {}".into(), 2, "cannot be the name of a region"),
        (format!("{TWO_REGIONS}b.a = '80ms'"), 6, "keep one of them"),
        (format!("{TWO_REGIONS}a.c = '80ms'"), 6, "valid regions: a, b"),
        (format!("{TWO_REGIONS}[require]\na.convergence = '1s'"), 7, "valid keys: read_p50"),
        (format!("nodes = 3\n{TWO_REGIONS}"), 1, "remove `nodes`"),
        ("[workload]\nseeds = 1".into(), 2, "move it above"),
        ("workload.reads = '100%'\nrequire.write_p99 = '1s'".into(), 2, "the workload has no writes"),
        (
            "regions = { a = {}, b.clients = 0 }\nround_trip.a.b = '2ms'\nrequire.b.read_p50 = '1s'".into(),
            3,
            "b has no clients",
        ),
        ("require.survives = 'node-los'".into(), 1, "did you mean `node-loss`"),
        ("[require.during.slow-disk]\nrto = '1s'".into(), 2, "`rto`"),
        ("situations = ['region-loss']".into(), 1, "at least two regions"),
        ("systems = [{ name = 'raft', label = \"a\\nb\" }]".into(), 1, "one line"),
        ("systems = [".into(), 1, "array"),
    ] {
        let error = Study::parse(&text).unwrap_err();
        assert!(error.starts_with(&format!("line {line}: ")) && error.contains(expected), "{text}: {error}");
    }
}

#[test]
fn a_limit_inside_the_interval_is_too_close_to_call() {
    let statuses =
        |figure, estimate, limits: [f64; 3]| limits.map(|limit| compare_with_limit(figure, estimate, limit).status);
    let expected = [Status::Missed, Status::TooClose, Status::Met];
    assert_eq!(statuses(&READ_P99, Estimate::new(100.0, 90.0, 110.0), [89.0, 90.0, 110.0]), expected);
    assert_eq!(statuses(&READS_AFTER_LOSS, Estimate::new(0.9, 0.8, 0.95), [0.96, 0.95, 0.8]), expected);
    // A worst case that one seed has shown is certain, even if the interval starts below the limit.
    let worst_case = Estimate::worst_case(&[Estimate::exact(1000.0), Estimate::exact(1200.0)]).unwrap();
    assert_eq!(statuses(&RTO, worst_case, [1100.0, 1300.0, 10_000.0]), expected);
    let zero_limit = |value| compare_with_limit(&LOST_WRITES, Estimate::new(value, 0.0, 0.1), 0.0).status;
    assert_eq!([0.0, 0.001].map(zero_limit), [Status::Met, Status::Missed]);
}

#[test]
fn a_baseline_reports_only_what_differs_beyond_the_noise() {
    let table = |rows: &str| {
        let rows: String = rows.lines().map(|row| row.to_owned() + ",4\n").collect();
        Table::from_csv(&format!("system,region,metric,value,low,high,conditions,method\n{rows}")).unwrap()
    };
    let before = "a,,read_p50,10,9,11,\na,,write_p50,10,9,11,\na,x,rto,900,0,inf,\na,,lost_writes,0,0,0.01,\n\
                  a,,majority_availability,0.5,0.4,0.6,\na,,messages,4,4,4,\nb,,messages,4,4,4,";
    let after = "a,,read_p50,12,11,13,\na,,write_p50,13,12,14,\na,x,rto,inf,inf,inf,\na,,lost_writes,0.001,0,0.01,\n\
                 a,,majority_availability,1,1,1,";
    let changes = Baseline::from_table(&table(before)).unwrap().compare(&table(after));
    let list: Vec<(&str, Direction)> = changes.list.iter().map(|change| (&*change.metric, change.direction)).collect();
    let expected = [
        ("lost_writes", Direction::Worse),
        ("majority_availability", Direction::Better),
        ("messages", Direction::Worse),
        ("write_p50", Direction::Worse),
        ("x.rto", Direction::Worse),
    ];
    assert_eq!(list, expected);
    assert!(changes.sentences.contains(&"The baseline has too few seeds to show every rise in rto.".to_owned()));
    assert!(changes.sentences.contains(&"Only the baseline has b.".to_owned()));
    assert!(Baseline::from_table(&table(before)).unwrap().compare(&table(before)).list.is_empty());
}

#[test]
fn a_baseline_of_an_earlier_method_reports_only_large_changes() {
    let table =
        |rows: &str| Table::from_csv(&format!("system,region,metric,value,low,high,conditions\n{rows}")).unwrap();
    let before = "a,,read_p50,10,9,11,\na,,write_p50,10,9,11,\na,,downtime,0,0,0,\na,,lost_writes,0,0,0.01,\n\
                  a,,minority_availability,1,1,1,\na,,convergence,0,0,0,\na,,messages,4,4,4,";
    let after = "a,,read_p50,20,19,21,\na,,write_p50,30,29,31,\na,,downtime,inf,inf,inf,\na,,lost_writes,0.1,0.1,0.1,\n\
                 a,,minority_availability,0,0,0,\na,,convergence,80,80,80,";

    let changes = Baseline::from_table(&table(before)).unwrap().compare(&table(after));
    let metrics: Vec<&str> = changes.list.iter().map(|change| &*change.metric).collect();
    assert_eq!(metrics, ["downtime", "minority_availability", "write_p50"]);
}

#[test]
fn the_schema_has_every_requirement() {
    let text = std::fs::read_to_string(concat!(env!("CARGO_MANIFEST_DIR"), "/../schema/study.schema.json")).unwrap();
    let schema: serde_json::Value = serde_json::from_str(&text).unwrap();
    let keys = |table: &serde_json::Value| {
        table["properties"].as_object().unwrap().keys().cloned().collect::<std::collections::BTreeSet<_>>()
    };
    assert_eq!(keys(&schema), KEYS.into_iter().map(str::to_owned).collect());
    let figures = crate::table::figures::FIGURES.iter().map(|figure| figure.key);
    let expected = figures.chain(["consistency", "unique_aliases", "survives", "during"]).map(str::to_owned).collect();
    assert_eq!(keys(&schema["properties"]["require"]), expected);
}

#[test]
fn a_design_that_names_its_leader_has_no_random_leader() {
    const SYSTEM: System = System { leads: true, ..System::new("mine", |_| Box::pin(std::future::pending())) };
    let can_lead_anywhere = |design| {
        let registry = Registry::new(&[]).with_design(design);
        ComparedSystem { label: "mine".into(), system: registry.system("mine").unwrap(), registry }.can_lead_anywhere()
    };

    assert!(can_lead_anywhere(Design::new(&SYSTEM)));
    assert!(!can_lead_anywhere(Design::new(&SYSTEM).led_by_first_node()));
}
