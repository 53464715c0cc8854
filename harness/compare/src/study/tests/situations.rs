//! Tests that the runs of a situation have the faults that the user named, and claim no more than they measured.

use netsplit_campaign::jobs::Jobs;

use crate::experiment::Experiment;
use crate::inputs::{ComparedSystem, ComparisonSettings, Situation};
use crate::plans::{Run, Scenario};
use crate::registry::Registry;
use crate::study::{Status, Study, decide};
use crate::table::Scorecard;

fn compared(name: &str) -> ComparedSystem {
    let registry = Registry::builtin();
    ComparedSystem { label: name.into(), system: registry.system(name).unwrap(), registry }
}

#[test]
fn a_power_loss_that_erases_the_whole_run_meets_no_longer_limit() {
    let study = Study::parse("require.during.power-loss.rpo = '15s'").unwrap();
    let settings = ComparisonSettings { nodes: Some(1), situations: study.situations, ..ComparisonSettings::default() };
    let status = |name| {
        let experiment = Experiment::plan(0, compared(name), &settings).unwrap();
        let experiment = experiment.filter(|run| run.plan_seed == 0 || run.scenario.belongs_to(&Situation::PowerLoss));
        let mut profile = experiment.run(&Jobs::quiet(), &|_, _| Ok(())).unwrap();

        // A second sample that equals the first leaves no noise.
        let mut copies = profile.observations.clone();
        for observation in &mut copies {
            observation.run.seed += 1;
        }
        profile.observations.extend(copies);
        decide(&[Scorecard::new(&profile)], &study.requirements)[0].status
    };
    assert_eq!(["redis:fsync=everysec", "redis:fsync=no"].map(status), [Status::Met, Status::TooClose]);
}

#[test]
fn a_bridge_leaves_one_node_that_reaches_all_others() {
    let settings = ComparisonSettings { nodes: Some(3), ..ComparisonSettings::default() };
    for seed in 0..20 {
        let case = Run::under_first_nemesis("bridge", "retarget", seed).plan(&compared("quorum"), &settings).unwrap();
        assert_ne!(case.schedule, []);
        for step in &case.schedule {
            let reaches_all = |node: &&String| !case.nodes.iter().any(|peer| step.fault.blocks(&[], node, peer));
            assert_eq!(case.nodes.iter().filter(reaches_all).count(), 1, "{step:?}");
        }
    }
}

#[test]
fn a_schedule_runs_to_its_end_or_is_refused() {
    let length_ms = |time: &str| {
        let mut situations = Study::parse("situations = ['a.toml']").unwrap().situations;
        situations[0].schedule_text = format!("[[fault]]\nat = '1s'\nfor = '{time}'\nisolate = 'n1'");
        let run = Run::new(Scenario::Situation(Situation::Schedule("a.toml".into()), Vec::new()), "retarget", 0, 0);
        let case =
            run.plan(&compared("quorum"), &ComparisonSettings { situations, ..ComparisonSettings::default() }).ok()?;
        Some(case.length_ms - case.schedule[0].at_ms)
    };
    assert!(length_ms("43s") >= Some(43_000));
    assert_eq!(length_ms("1h"), None);
}

#[test]
fn a_scheduled_crash_of_the_leader_hits_a_design_that_has_none() {
    let mut situations = Study::parse("situations = ['a.toml']").unwrap().situations;
    situations[0].schedule_text = "[[fault]]\nat = '1s'\nfor = '1s'\ncrash = 'leader'".to_owned();
    let settings = ComparisonSettings { situations, ..ComparisonSettings::default() };
    let run = Run::new(Scenario::Situation(Situation::Schedule("a.toml".into()), Vec::new()), "retarget", 0, 0);

    for (name, host) in [("redis", "redis"), ("quorum", "n1")] {
        let case = run.plan(&compared(name), &settings).unwrap();
        assert_eq!(case.schedule[0].fault.resolve_targets(None), [host]);
    }
}
