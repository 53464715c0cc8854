//! Tests that each stage of a run uses the result of the stage before it.

use std::cell::RefCell;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use netsplit::judge::{Overall, Results};
use netsplit::pipeline::Trial;
use netsplit::plan::{BadConfig, Config};
use netsplit::registry::Registry;
use netsplit_checker::{Checker, Evidence, History, Verdict};
use netsplit_core::capsule::OutputFiles;
use netsplit_core::judge::check_run;
use netsplit_core::pipeline::{self, Command};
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

/// Notes for each save whether it has the report.
#[derive(Default)]
struct InMemory(RefCell<Vec<bool>>);

impl Command for InMemory {
    fn directory(&self, _: &Case) -> PathBuf {
        "run".into()
    }

    fn wants_reports(&self, _: &Case, _: &Results) -> bool {
        true
    }

    fn redis_version(&self) -> Option<&str> {
        None
    }

    fn save(&self, _: &Trial, _: &Path, files: &OutputFiles) -> io::Result<()> {
        let has_file = |wanted| files.iter().any(|(name, _)| *name == wanted);
        assert!(has_file("results.json") && has_file("capsule.json"));
        self.0.borrow_mut().push(has_file("report.html"));
        Ok(())
    }
}

#[test]
fn a_run_with_its_reports_calls_a_checker_once() {
    let command = InMemory::default();
    let Ok(run) = pipeline::run(plan().unwrap(), &command) else { panic!("the run needs no external program") };
    assert_eq!(command.0.take(), [false, true], "the failure is saved before its report exists");
    assert_eq!((run.trial.results.overall, CHECK_COUNT.load(Ordering::Relaxed)), (Overall::Invalid, 1));

    run.trial.files(&run.dir, None, None).unwrap();
    assert_eq!(CHECK_COUNT.load(Ordering::Relaxed), 1, "the reports of a bare `Trial` need no second check");

    // The count does notice a second check.
    check_run(&run.trial.case, &run.trial.recording);
    assert_eq!(CHECK_COUNT.load(Ordering::Relaxed), 2);
}
