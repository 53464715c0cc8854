//! The mutation suite: every wrong solution fails its stage, and correct solutions in several styles pass.

use std::collections::BTreeMap;
use std::fs;

use serde::Deserialize;
use tempfile::TempDir;

use super::{PING_PONG, SHORTENER, create_project, grade, grade_command, parse_documents};
use crate::program::run_to_completion;

pub(super) const WRONG_SHORTENERS: &str = include_str!("wrong-shortener.toml");

/// A changed reference solution. Its table in a TOML file is named `STAGE.NAME`.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Variant {
    /// A part of the signature that the stage must report. A correct solution has none.
    finding: Option<String>,
    /// Each pair replaces the first occurrence of a text.
    edits: Vec<(String, String)>,
}

impl Variant {
    pub(super) fn create_project(&self, (exercise, reference): (&str, &str)) -> TempDir {
        let solution = self.edits.iter().fold(reference.to_owned(), |solution, (old, new)| {
            assert!(solution.contains(old), "{old}");
            solution.replacen(old, new, 1)
        });
        create_project(exercise, &solution)
    }
}

/// Returns the variants by stage and name.
pub(super) fn parse_variants(text: &str) -> BTreeMap<String, BTreeMap<String, Variant>> {
    toml::from_str(text).expect("the variants are valid")
}

/// Grades all variants of the given stages, and lists those that get the wrong result.
fn assert_results(exercise: (&str, &str), variants: &str, stages: &[&str]) {
    let variants = parse_variants(variants);
    let mut surprises = Vec::new();

    for stage in stages {
        for (name, variant) in &variants[*stage] {
            let dir = variant.create_project(exercise);
            let output = run_to_completion(&mut grade_command(&dir.path().join("project"), &[stage]));
            let result = &parse_documents(&output.stdout, "stage")[0];

            match &variant.finding {
                None if output.code == 0 => {}
                Some(finding)
                    if output.code == 1 && result["signatures"].to_string().contains(&format!("/{finding}")) =>
                {
                    assert_junit_names_report(&dir, stage);
                }
                _ => surprises.push(format!("{name}: {result}")),
            }
        }
    }

    assert!(surprises.is_empty(), "{}", surprises.join("\n"));
}

fn assert_junit_names_report(dir: &TempDir, stage: &str) {
    let results_dir = dir.path().join("project/results/grade");
    let junit = fs::read_to_string(results_dir.join("junit.xml")).expect("it was written");
    assert!(junit.contains("failures=\"1\"") && junit.contains(&format!("name=\"{stage}\"")), "{junit}");

    let report = junit.split_once("Report: ").and_then(|(_, rest)| rest.split_once('<')).expect("it names a report").0;
    assert!(results_dir.join(report).is_file(), "{report}");
}

#[test]
fn the_reference_solutions_pass_every_stage() {
    for ((exercise, solution), stage_count) in [(SHORTENER, 5), (PING_PONG, 3)] {
        let dir = create_project(exercise, solution);
        assert_eq!(grade(&dir.path().join("project"), &[], 0).len(), stage_count);
    }
}

#[test]
fn correct_solutions_in_other_styles_pass() {
    assert_results(SHORTENER, include_str!("correct-shortener.toml"), &["memory", "disk", "redis", "quorum", "crdt"]);
    assert_results(PING_PONG, include_str!("correct-ping-pong.toml"), &["disk", "crdt"]);
}

#[test]
fn wrong_shorteners_without_replicas_fail() {
    assert_results(SHORTENER, WRONG_SHORTENERS, &["memory", "disk", "redis"]);
}

#[test]
fn wrong_quorums_fail() {
    assert_results(SHORTENER, WRONG_SHORTENERS, &["quorum"]);
}

#[test]
fn wrong_crdts_fail() {
    assert_results(SHORTENER, WRONG_SHORTENERS, &["crdt"]);
}

#[test]
fn wrong_ping_counters_fail() {
    assert_results(PING_PONG, include_str!("wrong-ping-pong.toml"), &["memory", "disk", "crdt"]);
}
