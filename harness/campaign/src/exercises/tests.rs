use super::*;
use crate::plan::case::Case;

/// Returns the runs of `stage` for one seed. The student's config tries to make them easier.
fn generate_cases(exercise: Exercise, stage: &Stage, seed: u64, real_time: bool) -> Vec<Case> {
    let student_config =
        format!("command = 'true'\nnodes = 9\navailability = 'none'\nnever_fault = ['n1']\nreal_time = {real_time}");
    let dir = tempfile::tempdir().unwrap();
    let path = dir.path().join("stage.toml");
    std::fs::write(&path, stage.derive_config(exercise, &student_config.parse().unwrap())).unwrap();

    let registry = Registry::builtin().with_cluster(&netsplit_programs::config::read(&path).unwrap());
    let spec = stage.campaign(&registry, 1, 0).unwrap();
    spec.cells.iter().map(|cell| spec.run_params(cell, seed).generate_case(&registry).unwrap()).collect()
}

fn all_stages() -> impl Iterator<Item = (Exercise, &'static Stage)> {
    let exercises = [Exercise::Shortener, Exercise::PingPong].into_iter();
    exercises.flat_map(|exercise| exercise.stages().iter().map(move |stage| (exercise, stage)))
}

#[test]
fn every_host_of_a_stage_gets_a_fault_that_is_long_enough_to_judge() {
    for (stage, seed) in SHORTENER_STAGES[1..].iter().flat_map(|stage| (0..5).map(move |seed| (stage, seed))) {
        let cases = generate_cases(Exercise::Shortener, stage, seed, false);

        for node in &cases[0].nodes {
            let long_faults = cases.iter().flat_map(|case| &case.schedule).filter(|step| step.lasts_ms >= 2500);
            let mut targets = long_faults.flat_map(|step| step.fault.targets());
            assert!(targets.any(|target| target.to_string() == *node), "{} {seed}: {node}", stage.name);
        }
    }
}

#[test]
fn a_stage_claims_all_of_its_faults_in_both_modes() {
    for (exercise, stage) in all_stages() {
        for case in [false, true].into_iter().flat_map(|real_time| generate_cases(exercise, stage, 0, real_time)) {
            assert!(!case.has_unclaimed_faults(), "{} {}: {:?}", stage.name, case.nemesis, case.unclaimed_families());
        }
    }
}

#[test]
fn a_stage_names_the_checks_that_need_the_engine() {
    for (exercise, stage) in all_stages() {
        let cases = generate_cases(exercise, stage, 0, false);

        for (family, check) in [("slow-disk", "fsync"), ("skew", "clock skew"), ("interleave", "stalled threads")] {
            let is_injected = cases.iter().any(|case| case.families().contains(&family));
            assert_eq!(stage.unchecked_in_real_time.contains(&check), is_injected, "{}: {check}", stage.name);
        }
    }
}

#[test]
fn the_readme_states_each_rule_under_the_stage_that_the_rule_names() {
    for (exercise, stage) in all_stages() {
        let path = format!("{}/../template/exercises/{}/README.md", env!("CARGO_MANIFEST_DIR"), exercise.name());
        let readme = std::fs::read_to_string(path).unwrap();

        for StageScenario { rule, .. } in stage.scenarios {
            let (text_before, _) = readme.split_once(&format!("- **{}.**", rule.title)).expect(rule.title);
            let heading = text_before.lines().rfind(|line| line.starts_with("### ")).unwrap();
            assert!(heading.ends_with(rule.stage), "{rule:?} is under {heading}");
        }
    }
}
