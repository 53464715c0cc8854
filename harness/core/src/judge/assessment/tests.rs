use std::time::Duration;

use netsplit_checker::linearizable::cas_register;
use netsplit_checker::verdict::CrossCheck;
use netsplit_checker::{Checker, History, Verdict};
use netsplit_workloads::Workload;
use netsplit_workloads::retarget::RETARGET;

use super::{Assessment, Basis};
use crate::judge::Overall;
use crate::pipeline::Trial;
use crate::plan::Config;
use crate::plan::case::Case;
use crate::registry::Registry;
use crate::system_name::split_model;

fn run_in(registry: &Registry, system: &str, workload: &str, nemesis: &str) -> Trial {
    let (variant, model) = split_model(system);
    let config = Config {
        system: variant.into(),
        model,
        workload: workload.into(),
        nemesis: nemesis.into(),
        nodes: 3,
        time_limit: Duration::from_secs(4),
        rate: 40,
        ..Config::default()
    };
    Trial::run(Case::generate(0, &config, registry).unwrap()).unwrap()
}

fn run(system: &str, workload: &str, nemesis: &str) -> Trial {
    run_in(&Registry::builtin(), system, workload, nemesis)
}

/// Returns the guarantee, the basis and the number of violations of each check.
fn checks(assessment: &Assessment) -> Vec<(&str, Basis, u64)> {
    assessment.all_checks().map(|check| (check.guarantee.as_str(), check.basis, check.violated)).collect()
}

#[test]
fn a_model_changes_the_verdict_but_neither_the_run_nor_the_counts() {
    let own = ("eventual consistency", Basis::Guaranteed, 0);
    let strict = ("linearizability", Basis::NotGuaranteed, 1);

    for (system, workload) in [("crdt", "retarget"), ("crdt", "claim"), ("crdt", "counter"), ("ping-pong", "ping")] {
        let plain = run(system, workload, "partition");
        let tested = run(&format!("{system}@linearizable"), workload, "partition");

        assert_eq!((plain.results.overall, tested.results.overall), (Overall::Valid, Overall::Invalid), "{workload}");
        assert_eq!(plain.results.digest, tested.results.digest, "{workload}");
        assert_eq!(checks(plain.assessment()), [own, strict], "{workload}");
        assert!(
            checks(tested.assessment()).contains(&own) && checks(tested.assessment()).contains(&strict),
            "{workload}"
        );
        assert_eq!(plain.assessment().counts, tested.assessment().counts, "{workload}");
        assert_eq!((plain.assessment().porcupine.agreed, tested.assessment().porcupine.agreed), (1, 1), "{workload}");
    }
}

#[test]
fn a_workload_that_cannot_prove_linearizability_does_not_claim_it() {
    let trial = run("raft", "set", "none");
    let assessment = trial.assessment();
    assert_eq!(checks(assessment), [("durability", Basis::Guaranteed, 0)]);
    assert_eq!(assessment.porcupine.agreed, 0);
}

#[test]
fn a_pass_under_faults_outside_the_claim_is_not_a_guarantee() {
    let trial = run("redis:fsync=everysec", "retarget", "power-loss");
    let assessment = trial.assessment();
    assert_eq!(assessment.checks[0].basis, Basis::UncoveredFaults);
    assert_eq!(Vec::from_iter(&assessment.excluded_faults), ["power-loss"]);
}

#[test]
fn a_preset_is_its_parameters_and_a_model() {
    let registry = Registry::builtin();
    let presets = registry.systems().iter().filter_map(|system| Some((system.name, registry.preset(system.name)?)));

    let mut count = 0;
    for (preset, parameters) in presets {
        let config = Config { system: preset.into(), ..Config::default() }.normalized(&registry).unwrap();
        let by_name = run(&crate::system_name::with_model(&config.system, config.model), "retarget", "partition,crash");
        let by_parameters = run(&format!("{parameters}@linearizable"), "retarget", "partition,crash");

        assert_eq!(by_name.results.verdicts, by_parameters.results.verdicts, "{preset}");
        assert_eq!(by_name.assessment(), by_parameters.assessment(), "{preset}");
        count += 1;
    }
    assert_eq!(count, 7);
}

/// A linearizability checker with a deliberate bug: it accepts every history.
struct AcceptsEverything;

impl Checker for AcceptsEverything {
    fn name(&self) -> &'static str {
        "linearizable"
    }

    fn check(&self, _: &History) -> Verdict {
        Verdict::VALID
    }

    fn cross_check(&self, history: &History, verdict: &Verdict) -> Option<CrossCheck> {
        cas_register().cross_check(history, verdict)
    }
}

#[test]
fn porcupine_catches_a_wrong_checker() {
    const WORKLOAD: Workload = Workload { checkers: |_| vec![Box::new(AcceptsEverything)], ..RETARGET };
    let registry = Registry::builtin().with_only_workload(&WORKLOAD);

    for (system, disagreements) in [("quorum", 0), ("quorum-weak", 1)] {
        let trial = run_in(&registry, system, "retarget", "partition");
        assert_eq!((trial.results.overall, trial.assessment().porcupine.disagreed), (Overall::Valid, disagreements));
    }
}

#[test]
fn a_pass_without_a_checker_claims_only_availability() {
    let mut trial = run("quorum", "retarget", "none");
    trial.results.verdicts.clear();
    assert_eq!(trial.assessment().guarantees(), ["availability"]);
}
