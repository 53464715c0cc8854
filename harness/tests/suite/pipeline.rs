//! Tests that each stage of a run uses the result of the stage before it.

use std::path::Path;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use netsplit::judge::Overall;
use netsplit::plan::{BadConfig, Config, Model};
use netsplit::registry::Registry;
use netsplit_checker::{Checker, Evidence, History, Verdict};
use netsplit_core::judge::check_run;
use netsplit_core::pipeline::{self, Contents, Trial};
use netsplit_core::plan::case::Case;
use netsplit_workloads::{Workload, retarget};

static CHECK_COUNT: AtomicUsize = AtomicUsize::new(0);

struct RejectsEverything;

impl Checker for RejectsEverything {
    fn name(&self) -> &'static str {
        "rejects-everything"
    }

    fn check(&self, _: &History) -> Verdict {
        CHECK_COUNT.fetch_add(1, Ordering::Relaxed);
        Verdict::Invalid(vec![Evidence { anomaly: "lost".into(), summary: "planted".into(), ..Evidence::default() }])
    }
}

static WORKLOAD: Workload = Workload { checkers: |_| vec![Box::new(RejectsEverything)], ..retarget::RETARGET };

fn plan() -> Result<Case, BadConfig> {
    let config = Config {
        system: "quorum".into(),
        workload: WORKLOAD.name.into(),
        nemesis: "none".into(),
        time_limit: Duration::from_secs(2),
        ..Config::default()
    };
    Case::generate(0, &config, &Registry::builtin().with_only_workload(&WORKLOAD))
}

#[test]
fn a_run_with_its_reports_calls_a_checker_once() {
    let mut trial = pipeline::run(plan().unwrap()).unwrap();
    let mut has_report = Vec::new();
    for contents in [Contents::Evidence, Contents::Reports] {
        let saved = pipeline::save(&mut trial, Path::new("run"), contents, |files| {
            let has_file = |wanted| files.iter().any(|(name, _)| *name == wanted);
            assert!(has_file("results.json") && has_file("capsule.json"));
            has_report.push(has_file("report.html"));
            Ok(())
        });
        saved.unwrap();
    }
    assert_eq!(has_report, [false, true]);
    assert_eq!((trial.results.overall, CHECK_COUNT.load(Ordering::Relaxed)), (Overall::Invalid, 1));

    trial.clone().files(Path::new("run"), Contents::Reports).unwrap();
    assert_eq!(CHECK_COUNT.load(Ordering::Relaxed), 1, "the reports of a bare `Trial` need no second check");

    // The count does notice a second check.
    check_run(&trial.case, &trial.recording);
    assert_eq!(CHECK_COUNT.load(Ordering::Relaxed), 2);
}

#[test]
fn a_focused_replay_gives_the_report_of_a_full_recording() {
    for (system, workload, nemesis) in
        [("redis-everysec", "set", "power-loss"), ("raft-stale-read", "register", "none")]
    {
        let config = Config {
            system: system.into(),
            model: Some(Model::LINEARIZABLE),
            workload: workload.into(),
            nemesis: nemesis.into(),
            nodes: 3,
            rate: 15,
            time_limit: Duration::from_secs(40),
            ..Config::default()
        };
        let case = Case::generate(0, &config, &Registry::builtin()).unwrap();
        let full = Trial::run(case.clone()).unwrap();
        let expected = full.files(Path::new("run"), Contents::Reports).unwrap();

        let mut focused = pipeline::run(case).unwrap();
        let saved = pipeline::save(&mut focused, Path::new("run"), Contents::Reports, |files| {
            for (file, expected) in files.iter().zip(&expected) {
                assert!(file == expected, "{system}: {}", file.0);
            }
            Ok(())
        });
        saved.unwrap();

        let [kept, all] = [&focused, &full].map(|trial| trial.recording.annotations.causes.messages.len());
        assert!(0 < kept && kept < all, "{system}: {kept} of {all}");
    }
}
