//! Shrinks real failures, and checks that the results are minimal and deterministic.

use std::collections::BTreeSet;
use std::time::Duration;

use netsplit_nemesis::Step;

use netsplit_core::judge::signature::Signature;
use netsplit_core::pipeline::Trial;
use netsplit_core::plan::case::Case;
use netsplit_core::plan::{Config, Plan};
use netsplit_core::registry::Registry;
use netsplit_core::shrink::{Options, Shrunk, Size, limits, shrink, shrink_within, work};

/// The run of the first seed that shows an anomaly.
fn found(system: &str, workload: &str, nemesis: &str) -> (Trial, Signature) {
    let config = Config {
        system: system.into(),
        workload: workload.into(),
        nemesis: nemesis.into(),
        time_limit: Duration::from_secs(10),
        ..Config::default()
    };
    let shown = (0..20).find_map(|seed| {
        let case = Case::draw(seed, &config, &Registry::builtin()).expect("the config is valid");
        let trial = Trial::of(case).expect("the simulation should run");
        let signature = trial.signatures().into_iter().next()?;
        Some((trial, signature))
    });
    shown.expect("the buggy variant should fail within a few seeds")
}

fn shrunk(trial: &Trial, signature: &Signature, jobs: usize, budget: Duration) -> Shrunk {
    let options = Options { jobs, budget, stop: &|| false, progress: &|_, _| () };
    shrink(trial.clone(), signature, &options).expect("the simulation should run")
}

const LONG: Duration = Duration::from_hours(1);

/// Every plan with one fault or one operation less.
fn with_one_less(case: &Case) -> Vec<Plan> {
    let plan = &case.plan;
    let mut less = Vec::new();
    for at in 0..plan.schedule.len() {
        let mut plan = plan.clone();
        plan.schedule.remove(at);
        less.push(plan);
    }
    for client in 0..plan.scripts.len() {
        for at in 0..plan.scripts[client].len() {
            let mut plan = plan.clone();
            plan.scripts[client].remove(at);
            plan.finale = (case.workload.finale)(&plan.scripts);
            less.push(plan);
        }
    }
    less
}

/// Shrinks at one job and at two, and checks all that a shrunk run promises.
fn check(system: &str, workload: &str, nemesis: &str) -> Case {
    let (trial, signature) = found(system, workload, nemesis);
    let one = shrunk(&trial, &signature, 1, LONG);
    let two = shrunk(&trial, &signature, 2, LONG);
    assert!(one.trial.case.plan == two.trial.case.plan, "one job and two give different plans");
    assert!(one.is_minimal);
    assert!(one.trial.signatures().contains(&signature), "{signature} is gone");
    for plan in with_one_less(&one.trial.case) {
        let case = one.trial.case.with(plan).expect("the smaller plan is valid");
        let found = Trial::of(case).expect("the simulation should run").signatures();
        assert!(!found.contains(&signature), "the plan is not 1-minimal");
    }
    one.trial.case
}

#[test]
fn a_stale_read_is_shrunk_to_the_few_operations_that_show_it() {
    let plan = check("redis-stale-cache", "register", "partition,crash");
    let size = Size::of(&plan);
    assert!(size.faults == 0 && size.operations <= 4 && size.final_reads == 0, "{size:?}");
    assert!(size.clients == 1 && size.keys == 1 && size.nodes == 1 && plan.length_ms <= 2000, "{size:?}");
}

#[test]
fn a_lost_write_is_shrunk_to_one_write_one_power_loss_and_one_read() {
    let plan = check("redis-everysec", "set", "power-loss");
    let size = Size::of(&plan);
    assert!(size.faults == 1 && size.operations == 1 && size.final_reads == 1, "{size:?}");
    let sought = &plan.finale[0].args;
    assert_eq!(sought, &plan.scripts[0][0].op.args, "the read should look for the written value");
}

#[test]
fn a_fractured_read_is_shrunk_to_one_swap_and_the_snapshots_around_it() {
    let plan = check("two-phase-commit-early-release", "swap", "none");
    let size = Size::of(&plan);
    assert!(size.faults == 0 && size.operations <= 4 && size.setup <= 4 && size.keys == 1, "{size:?}");
    let created: BTreeSet<_> = plan.setup.iter().map(|op| op.arg(0)).collect();
    assert_eq!(created.len(), plan.setup.len(), "every link is created once");
}

#[test]
fn a_search_without_budget_keeps_the_run_and_does_not_call_it_minimal() {
    let (trial, signature) = found("redis-stale-cache", "register", "none");
    let shrunk = shrunk(&trial, &signature, 2, Duration::ZERO);
    assert!(!shrunk.is_minimal && shrunk.runs == 0);
    assert!(shrunk.trial.case.plan == trial.case.plan);
}

#[test]
fn a_work_limit_gives_the_same_result_with_any_number_of_jobs() {
    let (trial, signature) = found("redis-everysec", "set", "power-loss");
    let limited = |jobs, max_work| {
        let options = Options { jobs, budget: Duration::MAX, stop: &|| false, progress: &|_, _| () };
        let shrunk = shrink_within(trial.clone(), &signature, &options, max_work).expect("the simulation should run");
        (shrunk.is_minimal, shrunk.runs, shrunk.trial.results.experiments, shrunk.trial.case.plan)
    };
    for (max_work, is_minimal) in [(work::of(&trial) / 2, false), (work::DEFAULT_LIMIT, true)] {
        let sequential = limited(1, max_work);
        assert_eq!(sequential.0, is_minimal);
        assert!(sequential == limited(5, max_work), "the results differ with a limit of {max_work}");
    }
}

#[test]
fn real_time_limits_a_simulated_system_only_on_request() {
    let case = Case::draw(0, &Config::default(), &Registry::builtin()).expect("the config is valid");
    assert_eq!(limits(&case, None, Duration::ZERO, 7), (Duration::MAX, 7));
    assert_eq!(limits(&case, Some(LONG), Duration::ZERO, 7), (LONG, u64::MAX));
    let before = Size { faults: 32, operations: 900, ..Size::of(&case) };
    let change = |faults, operations| Size { faults, operations, ..before }.change_from(&before);
    assert_eq!(change(32, 900), None);
    assert_eq!(change(32, 1).as_deref(), Some("from 900 operations to 1 operation"));
    assert_eq!(change(1, 2).as_deref(), Some("from 32 faults and 900 operations to 1 fault and 2 operations"));
}

#[test]
fn a_disagreement_keeps_the_time_in_which_a_right_system_agrees() {
    let (trial, signature) = found("registry-unresolved", "names", "partition");
    let case = shrunk(&trial, &signature, 2, LONG).trial.case;
    let twin = Plan { system: "registry".into(), ..case.plan.clone() };
    let twin = Case::of(twin, &Registry::builtin()).expect("the correct implementation supports the same workload");
    let alarms = Trial::of(twin).expect("the simulation should run").signatures();
    assert!(alarms.is_empty(), "{alarms:?} in the correct implementation under {:?}", case.plan.schedule);
}

#[test]
fn a_lost_write_is_not_shrunk_to_a_late_read() {
    let config = Config {
        system: "supervisor-no-handoff".into(),
        workload: "children".into(),
        nemesis: "partition".into(),
        time_limit: Duration::from_secs(12),
        rate: 40,
        ..Config::default()
    };
    let case = Case::draw(3998, &config, &Registry::builtin()).expect("the config is valid");
    let trial = Trial::of(case).expect("the simulation should run");
    let signature = trial.signatures().remove(0);
    assert_eq!(signature.anomaly, "lost");
    let options = Options { jobs: 2, budget: Duration::MAX, stop: &|| false, progress: &|_, _| () };
    let shrunk = shrink_within(trial, &signature, &options, work::DEFAULT_LIMIT).expect("the simulation should run");
    let case = shrunk.trial.case;
    assert!(Size::of(&case).operations <= 4 && Size::of(&case).final_reads > 0, "{:?}", Size::of(&case));
    let correct = case.on_variant("supervisor").expect("the correct implementation supports the same workload");
    assert_eq!(Trial::of(correct).expect("the simulation should run").signatures(), []);
}

#[test]
fn a_run_whose_faults_met_messages_is_the_same_when_they_have_their_times_and_hosts() {
    let config = Config {
        system: "raft".into(),
        nemesis: "mid-message".into(),
        time_limit: Duration::from_secs(10),
        ..Config::default()
    };
    let case = Case::draw(1, &config, &Registry::builtin()).expect("the config is valid");
    let waited = Trial::of(case.clone()).expect("the simulation should run").recording;
    let schedule: Vec<Step> = case.schedule.iter().map(|step| waited.begun(step)).collect();
    assert!(schedule.iter().any(|step| !step.fault.targets().is_empty()), "{schedule:?}");
    assert!(schedule.iter().flat_map(|step| step.fault.targets()).all(|target| !target.is_of_message()));
    let pinned = case.with(Plan { schedule, ..case.plan.clone() }).expect("the plan is valid");
    let pinned = Trial::of(pinned).expect("the simulation should run").recording;
    assert!(pinned.record == waited.record, "the network messages differ");
}
