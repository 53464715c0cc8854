//! Tests that a correct system does not turn a CI job red, and that a run that can test nothing still does.

use std::fs;

use serde_json::Value;
use tempfile::TempDir;

use crate::program::{netsplit, run_expecting_exit};

const SMALL: &str = "--nodes 2 --duration 1s --rate 30 --clients 2";

#[track_caller]
fn run_in(dir: &TempDir, exit_code: i32, arguments: &str) -> String {
    let output = run_expecting_exit(exit_code, netsplit().args(arguments.split(' ')).current_dir(dir));
    output.combined_output().split_whitespace().collect::<Vec<_>>().join(" ")
}

/// Returns the system and the seed of each run of a campaign.
fn runs(dir: &TempDir, campaign: &str) -> Vec<(String, u64)> {
    let journal = fs::read_to_string(dir.path().join(campaign).join("runs.jsonl")).expect("there is a journal");
    let records = journal.lines().flat_map(serde_json::from_str::<Value>).filter(|record| record["canary"] != true);
    records.filter_map(|record| Some((record["system"].as_str()?.to_owned(), record["seed"].as_u64()?))).collect()
}

#[test]
fn a_wasted_run_is_replaced_unless_the_user_chose_its_seed() {
    let dir = TempDir::new().unwrap();
    let scenario = "redis --workload set --nemesis loss --nodes 2 --duration 1s --rate 10 --clients 2";
    let output = run_in(&dir, 0, &format!("run {scenario} --seeds 0..20"));
    let (before, _) = output.split_once(" tested too little").expect(&output);
    let seed: u64 = before.rsplit(' ').next().unwrap().parse().unwrap();
    run_in(&dir, 2, &format!("run {scenario} --seed {seed}"));

    for _resumption in 0..2 {
        run_in(&dir, 0, &format!("campaign {scenario} --seed {seed} --canary-runs 1 --resume -o c"));
        assert!(
            fs::read_to_string(dir.path().join("c/summary.md")).unwrap().contains("1 run whose faults hit nothing")
        );
        let [(_, replacement)] = runs(&dir, "c")[..] else { panic!("the campaign has one run") };
        assert!(output.contains(&format!("Seed {seed} tested too little, so seed {replacement} ")), "{output}");
    }
}

#[test]
fn faults_that_the_user_listed_stay_inconclusive() {
    let run = format!("run redis --workload lock --fault crash=redis,at=0s,for=1m {SMALL} --seeds 0..2");
    assert!(!run_in(&TempDir::new().unwrap(), 2, &run).contains("replaces"));
}

#[test]
fn with_a_budget_the_systems_take_turns_and_keep_their_seeds() {
    let dir = TempDir::new().unwrap();
    let campaign =
        format!("campaign redis crdt --workloads set,retarget --nemeses none {SMALL} --seed 0 --canary-runs 1");
    run_in(&dir, 0, &format!("{campaign} -o plain"));
    run_in(&dir, 0, &format!("{campaign} --budget 1h -o turns"));

    let plain = runs(&dir, "plain");
    assert_eq!(runs(&dir, "turns"), [0, 2, 1, 3].map(|index| plain[index].clone()));
}

#[test]
fn a_campaign_says_that_it_repeats_the_previous_one() {
    let dir = TempDir::new().unwrap();
    let campaign = format!("campaign crdt --workloads set --nemeses none {SMALL} --canary-runs 1 -o c --seed");
    let warnings = [0, 0, 1].map(|seed| run_in(&dir, 0, &format!("{campaign} {seed}")).contains("repeats the seeds"));
    assert_eq!(warnings, [false, true, false]);
}

#[test]
fn the_root_of_junit_xml_has_only_the_attributes_that_jenkins_allows() {
    let dir = TempDir::new().unwrap();
    run_in(&dir, 0, &format!("campaign crdt --workloads set --nemeses none {SMALL} --canary-runs 1 --seed 0 -o c"));

    let xml = fs::read_to_string(dir.path().join("c/junit.xml")).unwrap();
    let root = xml.lines().find(|line| line.starts_with("<testsuites ")).unwrap();
    let attributes: Vec<&str> = root.split(' ').filter_map(|word| Some(word.split_once('=')?.0)).collect();
    assert_eq!(attributes, ["name", "tests", "failures", "errors", "time"]);
}
