//! Checks the account of an anomaly against the recording, for every buggy variant and for a user's own system.

use std::sync::Mutex;
use std::time::Duration;

use netsplit::judge::Overall;
use netsplit::pipeline::Trial;
use netsplit::plan::Config;
use netsplit::registry::Registry;
use netsplit::shrink::{Options, shrink};
use netsplit_core::model;
use netsplit_core::plan::case::Case;
use netsplit_core::report::context::ReportContext;
use netsplit_core::report::{Report, account, replicas};
use netsplit_learn::planted_bugs::bugs::BUGS;

use self::account_experiment::Verdict;
use crate::claims::{check_in_parallel, generate_case};

#[path = "../../core/src/report/tests/account_experiment.rs"]
mod account_experiment;
#[path = "../../core/src/report/tests/account_oracle.rs"]
mod account_oracle;
#[path = "../../template/lib.rs"]
#[expect(unreachable_pub, reason = "the file is the root of a user's crate")]
mod own_system;

/// The gallery and the detection table use only seeds below 500.
const FIRST_SEED: u64 = 90_000;

/// A counterexample with dozens of increments does not fit in a figure, so only its shrunk run has an account.
fn shrink_if_too_large(trial: Trial) -> Trial {
    if ReportContext::of_trial(&trial).account().is_some() {
        return trial;
    }
    shrunk(trial)
}

fn shrunk(trial: Trial) -> Trial {
    let signature = trial.signatures().remove(0);
    let options = Options::default();
    shrink(trial, &signature, &options).expect("the run needs no program").trial
}

/// Checks the account of the first invalid run. Returns the kinds of its facts, and the results of its experiments.
fn check_first_failure(case_for: impl Fn(u64) -> Case) -> Result<(Vec<&'static str>, Vec<Verdict>), String> {
    check_failure(&shrink_if_too_large(first_failure(case_for)?))
}

fn first_failure(case_for: impl Fn(u64) -> Case) -> Result<Trial, &'static str> {
    let mut trials =
        (FIRST_SEED..FIRST_SEED + 500).map(|seed| Trial::run(case_for(seed)).expect("the run needs no program"));
    trials.find(|trial| trial.results.overall == Overall::Invalid).ok_or("no seed fails")
}

fn check_failure(trial: &Trial) -> Result<(Vec<&'static str>, Vec<Verdict>), String> {
    let context = ReportContext::of_trial(trial);
    let account = context.account().ok_or_else(|| format!("{} has no account", context.run_label()))?;
    let figure = Report::new(trial).cause_figure();
    assert!(figure.is_some_and(|figure| figure.into_string().contains("<rect")));
    let kinds = account_oracle::check(&context, account)?.into_iter().collect();
    Ok((kinds, account_experiment::check(&context, account)?))
}

#[test]
fn every_buggy_variant_has_an_account_that_matches_its_recording() {
    let all_verdicts = Mutex::new(Vec::new());
    check_in_parallel(BUGS, |bug| {
        let [cell, _] = bug.cells();
        let (_, verdicts) = check_first_failure(|seed| generate_case(&cell.system, bug.workload, bug.nemesis, seed))?;
        all_verdicts.lock().unwrap().extend(verdicts);
        Ok(())
    });

    // A wrong parent would leave its change in place, so substitutes must be rare.
    let verdicts = all_verdicts.into_inner().unwrap();
    let substitute_count = verdicts.iter().filter(|verdict| **verdict == Verdict::Substituted).count();
    println!("{substitute_count} of {} messages had a substitute", verdicts.len());
    assert!(verdicts.len() > 2 * BUGS.len() && 20 * substitute_count < verdicts.len());
}

/// Variants of the five main systems, each with a model that it violates, a workload and a nemesis.
const TRADE_OFFS: [(&str, &str, &str, &str); 14] = [
    ("ping-pong", "linearizable", "ping", "partition"),
    ("redis:fsync=everysec", "durable", "lock", "power-loss"),
    ("redis:fsync=no", "linearizable", "claim", "power-loss"),
    ("quorum:r=1:w=1", "linearizable", "retarget", "crash"),
    ("quorum:r=1:w=1", "durable", "retarget", "partition"),
    ("quorum:versions=timestamp", "durable", "retarget", "skew"),
    ("quorum:sloppy=true", "linearizable", "retarget", "partition"),
    ("raft:reads=local", "linearizable", "register", "partition"),
    ("raft:reads=local", "linearizable", "retarget", "none"),
    ("crdt", "linearizable", "retarget", "partition"),
    ("crdt", "linearizable", "lifecycle", "none"),
    ("crdt", "linearizable", "counter", "loss"),
    ("crdt", "durable", "claim", "partition"),
    ("crdt", "durable", "retarget", "skew"),
];

#[test]
fn every_trade_off_has_a_deciding_event_that_matches_the_recorded_states() {
    check_in_parallel(&TRADE_OFFS, |&(system, model, workload, nemesis)| {
        let model = model::parse(model).expect("the model exists");
        for offset in [0, 1000] {
            let case_for = |seed| generate_case(system, workload, nemesis, seed + offset).with_model(model);
            let (kinds, _) = check_failure(&shrunk(first_failure(case_for)?))?;
            if !kinds.contains(&"miss") && !kinds.contains(&"loss") {
                return Err(format!("{system} has no deciding event with {workload} and {nemesis}"));
            }
        }
        Ok(())
    });
}

#[test]
fn a_users_system_gets_an_account_if_it_reports_its_values() {
    let registry =
        Registry::builtin().with_only_system(&own_system::REGISTER).with_only_workload(&own_system::WORKLOAD);
    let config = Config {
        system: own_system::REGISTER.name.into(),
        workload: own_system::WORKLOAD.name.into(),
        nemesis: "partition".into(),
        time_limit: Duration::from_secs(10),
        ..Config::default()
    };
    let (kinds, verdicts) = check_first_failure(|seed| Case::generate(seed, &config, &registry).unwrap()).unwrap();
    assert!(kinds.contains(&"responded"), "{kinds:?}");
    assert!(!verdicts.is_empty() && !verdicts.contains(&Verdict::Substituted), "{verdicts:?}");
}
