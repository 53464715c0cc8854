//! Shrinks real failures, and checks that the results are minimal and deterministic.

use std::collections::BTreeSet;
use std::time::Duration;

use netsplit_core::judge::experiment::Change;
use netsplit_core::judge::signature::Signature;
use netsplit_core::pipeline::Trial;
use netsplit_core::plan::case::Case;
use netsplit_core::plan::{Config, Plan};
use netsplit_core::registry::Registry;
use netsplit_core::shrink::{Options, ShrinkResult, Size, search_limits, shrink, work};
use netsplit_core::system_name::split_model;
use netsplit_nemesis::{Fault, Step, Target};

use crate::failing_run::find_failing_run;
use crate::program::{netsplit, run_expecting_exit};

fn shrink_trial(trial: &Trial, signature: &Signature, jobs: usize, budget: Duration) -> ShrinkResult {
    let options = Options { jobs, budget, ..Options::default() };
    shrink(trial.clone(), signature, &options).expect("the simulation should run")
}

const LONG_BUDGET: Duration = Duration::from_hours(1);

/// Returns every plan that results from removing one fault or one operation.
fn plans_with_one_item_removed(case: &Case) -> Vec<Plan> {
    let plan = &case.plan;
    let mut smaller_plans = Vec::new();
    for index in 0..plan.schedule.len() {
        let mut plan = plan.clone();
        plan.schedule.remove(index);
        smaller_plans.push(plan);
    }
    for client in 0..plan.scripts.len() {
        for index in 0..plan.scripts[client].len() {
            let mut plan = plan.clone();
            plan.scripts[client].remove(index);
            plan.finale = (case.workload.finale)(&plan.scripts);
            smaller_plans.push(plan);
        }
    }
    smaller_plans
}

/// Shrinks a failing run with one job and with two jobs. Asserts that both results are equal, reproduce the anomaly and
/// are 1-minimal.
fn shrink_and_verify(system: &str, workload: &str, nemesis: &str) -> Case {
    let (trial, signature) = find_failing_run(system, workload, nemesis);
    let sequential_result = shrink_trial(&trial, &signature, 1, LONG_BUDGET);
    let parallel_result = shrink_trial(&trial, &signature, 2, LONG_BUDGET);
    assert!(
        sequential_result.trial.case.plan == parallel_result.trial.case.plan,
        "one job and two give different plans"
    );
    assert!(sequential_result.is_minimal);
    assert!(sequential_result.trial.signatures().contains(&signature), "{signature} is gone");
    for plan in plans_with_one_item_removed(&sequential_result.trial.case) {
        let case = sequential_result.trial.case.with_plan(plan).expect("the smaller plan is valid");
        let signatures = Trial::run(case).expect("the simulation should run").signatures();
        assert!(!signatures.contains(&signature), "the plan is not 1-minimal");
    }
    sequential_result.trial.case
}

#[test]
fn a_stale_read_is_shrunk_to_a_few_operations() {
    let shrunk_case = shrink_and_verify("redis-stale-cache", "register", "partition,crash");
    let size = Size::from_plan(&shrunk_case);
    assert!(size.faults == 0 && size.operations <= 4 && size.final_reads == 0, "{size:?}");
    assert!(size.clients == 1 && size.keys == 1 && size.nodes == 1 && shrunk_case.length_ms <= 2000, "{size:?}");
}

#[test]
fn a_lost_write_is_shrunk_to_one_write_one_power_loss_and_one_read() {
    let shrunk_case = shrink_and_verify("redis-everysec", "set", "power-loss");
    let size = Size::from_plan(&shrunk_case);
    assert!(size.faults == 1 && size.operations == 1 && size.final_reads == 1, "{size:?}");
    let read_args = &shrunk_case.finale[0].args;
    assert_eq!(read_args, &shrunk_case.scripts[0][0].op.args, "the read should look for the written value");
}

#[test]
fn a_fractured_read_is_shrunk_to_one_swap_and_the_snapshots_around_it() {
    let shrunk_case = shrink_and_verify("two-phase-commit-early-release", "swap", "none");
    let size = Size::from_plan(&shrunk_case);
    assert!(size.faults == 0 && size.operations <= 4 && size.setup <= 4 && size.keys == 1, "{size:?}");
    let created_links: BTreeSet<_> = shrunk_case.setup.iter().map(|op| op.arg(0)).collect();
    assert_eq!(created_links.len(), shrunk_case.setup.len(), "every link is created once");
}

#[test]
fn a_zero_budget_leaves_the_run_unchanged_and_not_minimal() {
    let (trial, signature) = find_failing_run("redis-stale-cache", "register", "none");
    let shrink_result = shrink_trial(&trial, &signature, 2, Duration::ZERO);
    assert!(!shrink_result.is_minimal && shrink_result.runs == 0);
    assert_eq!(shrink_result.trial.case.plan, trial.case.plan);
}

#[test]
fn a_work_limit_gives_the_same_result_with_any_number_of_jobs() {
    let (trial, signature) = find_failing_run("redis-everysec", "set", "power-loss");
    let shrink_with_limit = |jobs, max_work| {
        let options = Options { jobs, ..Options::default() };
        let shrink_result =
            shrink(trial.clone(), &signature, &Options { max_work, ..options }).expect("the simulation should run");
        (
            shrink_result.is_minimal,
            shrink_result.runs,
            shrink_result.trial.results.experiments,
            shrink_result.trial.case.plan,
        )
    };
    for (max_work, is_minimal) in [(work::run_cost(&trial) / 2, false), (work::DEFAULT_WORK_LIMIT, true)] {
        let sequential_result = shrink_with_limit(1, max_work);
        assert_eq!(sequential_result.0, is_minimal);
        assert!(sequential_result == shrink_with_limit(5, max_work), "the results differ with a limit of {max_work}");
    }
}

#[test]
fn simulated_systems_have_a_wall_clock_limit_only_on_request() {
    let case = Case::generate(0, &Config::default(), &Registry::builtin()).expect("the config is valid");
    assert_eq!(search_limits(&case, None, Duration::ZERO, 7), (Duration::MAX, 7));
    assert_eq!(search_limits(&case, Some(LONG_BUDGET), Duration::ZERO, 7), (LONG_BUDGET, u64::MAX));
    let original_size = Size { faults: 32, operations: 900, ..Size::from_plan(&case) };
    let describe_change =
        |faults, operations| Size { faults, operations, ..original_size }.describe_change_from(&original_size);
    assert_eq!(describe_change(32, 900), None);
    assert_eq!(describe_change(32, 1).as_deref(), Some("from 900 operations to 1 operation"));
    assert!(describe_change(32, 0).is_some_and(|text| text.ends_with("to 0 operations besides setup and final reads")));
    assert_eq!(describe_change(1, 2).as_deref(), Some("from 32 faults and 900 operations to 1 fault and 2 operations"));
    let node_change = Size { nodes: 3, ..original_size }.describe_change_from(&Size { nodes: 5, ..original_size });
    assert_eq!(node_change.as_deref(), Some("from 5 nodes to 3 nodes"));
}

#[test]
fn shrinking_leaves_a_correct_system_enough_time_to_converge() {
    let (trial, signature) = find_failing_run("registry-unresolved", "names", "partition");
    let case = shrink_trial(&trial, &signature, 2, LONG_BUDGET).trial.case;
    let correct_plan = Plan { system: "registry".into(), ..case.plan.clone() };
    let correct_case = Case::from_plan(correct_plan, &Registry::builtin())
        .expect("the correct implementation supports the same workload");
    let false_positives = Trial::run(correct_case).expect("the simulation should run").signatures();
    assert!(
        false_positives.is_empty(),
        "{false_positives:?} in the correct implementation under {:?}",
        case.plan.schedule
    );
}

#[test]
fn a_dead_minority_stays_a_minority() {
    let dir = tempfile::tempdir().unwrap();
    let arguments =
        "run ping-pong --nodes 5 --core --nemesis blackout+late --seed 2 --duration 8s --rate 30 --out runs";
    run_expecting_exit(1, netsplit().current_dir(dir.path()).args(arguments.split(' ')));

    let capsule = std::fs::read(dir.path().join("runs/ping-pong-ping-blackout-late-2-shrunk/capsule.json")).unwrap();
    let capsule: serde_json::Value = serde_json::from_slice(&capsule).unwrap();
    let plan: Plan = serde_json::from_value(capsule["plan"].clone()).unwrap();
    assert!(!plan.dead.is_empty() && 2 * plan.dead.len() < plan.nodes.len(), "{:?} of {:?}", plan.dead, plan.nodes);
}

#[test]
fn a_ping_that_moves_to_another_node_counts_for_that_node() {
    let dir = tempfile::tempdir().unwrap();
    let arguments = "run ping-pong-volatile --nemesis crash --seed 1001 --duration 8s --out runs";
    let output = run_expecting_exit(1, netsplit().current_dir(dir.path()).args(arguments.split(' '))).stdout;

    assert!(!output.contains("No fault is needed") && output.contains("producer.rs"), "{output}");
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
    let case = Case::generate(3998, &config, &Registry::builtin()).expect("the config is valid");
    let trial = Trial::run(case).expect("the simulation should run");
    let signature = trial.signatures().remove(0);
    assert_eq!(signature.anomaly, "lost");
    let options = Options { jobs: 2, ..Options::default() };
    let shrink_result = shrink(trial, &signature, &Options { max_work: work::DEFAULT_WORK_LIMIT, ..options })
        .expect("the simulation should run");
    let case = shrink_result.trial.case;
    assert!(
        Size::from_plan(&case).operations <= 4 && Size::from_plan(&case).final_reads > 0,
        "{:?}",
        Size::from_plan(&case)
    );
    let correct_case = case.on_variant("supervisor").expect("the correct implementation supports the same workload");
    assert_eq!(Trial::run(correct_case).expect("the simulation should run").signatures(), []);
}

#[test]
fn pinning_the_times_and_hosts_of_message_triggered_faults_preserves_the_run() {
    let config = Config {
        system: "raft".into(),
        nemesis: "mid-message".into(),
        time_limit: Duration::from_secs(10),
        ..Config::default()
    };
    let case = Case::generate(1, &config, &Registry::builtin()).expect("the config is valid");
    let original_recording = Trial::run(case.clone()).expect("the simulation should run").recording;
    let schedule: Vec<Step> = case.schedule.iter().map(|step| original_recording.resolve_step(step)).collect();
    assert!(schedule.iter().any(|step| !step.fault.targets().is_empty()), "{schedule:?}");
    assert!(schedule.iter().flat_map(|step| step.fault.targets()).all(|target| !target.is_message_endpoint()));
    let pinned_case = case.with_plan(Plan { schedule, ..case.plan.clone() }).expect("the plan is valid");
    let pinned_run = Trial::run(pinned_case).expect("the simulation should run").recording;
    assert!(pinned_run.record == original_recording.record, "the network messages differ");
}

fn failing_trial(system: &str, workload: &str, nemesis: &str, seed: u64) -> (Trial, Signature) {
    let (variant, model) = split_model(system);
    let config = Config {
        system: variant.into(),
        model,
        workload: workload.into(),
        nemesis: nemesis.into(),
        time_limit: Duration::from_secs(10),
        ..Config::default()
    };
    let case = Case::generate(seed, &config, &Registry::builtin()).expect("the config is valid");
    let trial = Trial::run(case).expect("the simulation should run");
    let signature = trial.signatures().remove(0);
    (trial, signature)
}

fn shrink_with_work(trial: &Trial, signature: &Signature, max_work: u64) -> Trial {
    let options = Options::default();
    shrink(trial.clone(), signature, &Options { max_work, ..options }).expect("the simulation should run").trial
}

#[test]
fn the_claims_of_a_double_claim_are_moved_apart() {
    let (trial, signature) = failing_trial("crdt@linearizable", "claim", "none", 1);
    let case = shrink_trial(&trial, &signature, 1, LONG_BUDGET).trial.case;

    let starts_ms: Vec<u64> = case.scripts.iter().flatten().map(|planned| planned.at_ms).collect();
    assert!(starts_ms.len() == 2 && starts_ms[0].abs_diff(starts_ms[1]) >= 20, "{starts_ms:?}");
}

#[test]
fn a_search_that_reaches_its_limit_keeps_no_fault_that_an_experiment_found_unnecessary() {
    let (trial, signature) = failing_trial("redis-everysec", "set", "power-loss", 2);
    let mut case = shrink_trial(&trial, &signature, 1, LONG_BUDGET).trial.case;
    let fault = Fault::Pause { hosts: vec![Target::Host(case.nodes[0].clone())] };
    case.plan.schedule.insert(0, Step { id: 99, at_ms: 0, lasts_ms: 10, mid_sync: false, fault });
    let trial = Trial::run(case).expect("the simulation should run");
    assert!(trial.signatures().contains(&signature));

    let mut removal_count = 0;
    for run_count in 1..=8 {
        let shrunk = shrink_with_work(&trial, &signature, run_count * work::run_cost(&trial));
        for removal in shrunk.results.experiments.iter().filter(|experiment| experiment.change == Change::Without) {
            assert!(!removal.shows, "{run_count}: {:?}", shrunk.results.experiments);
            removal_count += 1;
        }
    }
    assert!(removal_count > 0, "no budget allowed an experiment");
}

#[test]
fn a_write_that_is_lost_to_a_skewed_clock_is_shrunk_within_the_work_of_five_runs() {
    let (trial, signature) = failing_trial("crdt@durable", "retarget", "skew", 20006);
    let size = Size::from_plan(&shrink_with_work(&trial, &signature, 5 * work::run_cost(&trial)).case);
    assert!(size.operations <= 3 && size.faults == 1, "{size:?}");
}
