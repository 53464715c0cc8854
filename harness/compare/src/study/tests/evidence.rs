//! Tests that the claims and the timeouts of a user's design are not taken on trust.

use netsplit_campaign::jobs::Jobs;
use netsplit_runtime::node::REDIS_HOST;
use netsplit_runtime::system::System;

use crate::experiment::Experiment;
use crate::inputs::{ComparedSystem, ComparisonSettings};
use crate::registry::Registry;
use crate::study::{Study, decide};
use crate::table::figures::DOWNTIME;
use crate::table::{Profile, Scorecard};

/// Plans the runs of a user's design that has the code of an example, and the claims of the correct quorum.
fn copy_of(example: &str, nodes: usize) -> Experiment {
    let registry = Registry::builtin();
    let claims = registry.system("quorum").unwrap().claims;
    let system = Box::leak(Box::new(System { name: "mine", claims, ..*registry.system(example).unwrap() }));

    let compared_system = ComparedSystem { label: "mine".into(), system, registry: registry.with_system(system) };
    Experiment::plan(0, compared_system, &ComparisonSettings { nodes: Some(nodes), ..ComparisonSettings::default() })
        .unwrap()
}

#[test]
fn the_search_refutes_a_false_claim_that_the_measurements_miss() {
    let experiment = copy_of("quorum-no-fsync", 2).filter(|run| run.plan_seed == 0);
    let requirements = &Study::parse("require.consistency = 'linearizable'").unwrap().requirements;
    let is_chosen = |profile: &Profile| decide(&[Scorecard::new(profile)], requirements)[0].chosen;

    let mut profile = experiment.run(&Jobs::quiet(), &|_, _| Ok(())).unwrap();
    assert!(is_chosen(&profile));

    experiment.search(&mut profile, crate::experiment::Goal::EveryFamily, &Jobs::quiet(), &|_, _| Ok(())).unwrap();
    assert!(!is_chosen(&profile));
}

#[test]
fn a_design_with_unknown_timeouts_gets_a_longer_failure_and_is_never_said_to_be_down_forever() {
    let experiment = copy_of("redis", 1).filter(|run| run.plan_seed == 0 || run.scenario.hosts() == [REDIS_HOST]);
    let profile = experiment.run(&Jobs::quiet(), &|_, _| Ok(())).unwrap();

    let downtime = profile.estimate(&DOWNTIME, None).unwrap();
    assert_eq!(crate::wording::figure_text::format_estimate(&DOWNTIME, downtime), "more than 16.0 s");
}
