//! Tests that requirements read the table of situations, and that the choice is conservative.

use std::collections::BTreeMap;

use netsplit_runtime::system::Level;

use crate::inputs::Situation;
use crate::statistics::Estimate;
use crate::study::evaluation::compare_with_limit;
use crate::study::{Decision, Status, Study, decide, recommend};
use crate::table::Scorecard;
use crate::table::figures::{
    DOWNTIME, DUPLICATE_ALIASES, Figure, LOST_WRITES, MEAN_LATENCY, READ_P50, REDIRECT_P50, RPO, RTO, STALE_READS,
    WRITE_P99,
};
use crate::table::scorecard::{Guarantee, SHORTENER};
use crate::table::sightings::{Cause, Sightings};
use crate::table::situations::SituationRow;

pub(super) fn row(situation: Situation, figure: &Figure, estimate: Estimate) -> SituationRow {
    SituationRow {
        cache_lifetime: None,
        has_own_row: false,
        situation,
        index: 0,
        estimates: BTreeMap::from([((figure.key, None), estimate)]),
        lost_writes: 0,
        lost_claims: 0,
        worst_supporting_host: None,
        seeds: 1,
        pause_samples: 1,
    }
}

pub(super) fn seen(causes: &[Cause]) -> Sightings {
    Sightings { causes: causes.iter().cloned().collect(), ..Sightings::default() }
}

/// Returns a linearizable design that has only these figures.
fn card(label: &str, figures: &[(Figure, f64)]) -> Scorecard {
    Scorecard {
        label: label.to_owned(),
        service: SHORTENER,
        nodes: 3,
        hosts: 3,
        is_example: true,
        regions: vec!["a".to_owned(), "b".to_owned()],
        estimates: figures.iter().map(|(figure, value)| ((figure.key, None), Estimate::exact(*value))).collect(),
        fault_tolerant_level: Some(Level::Linearizable),
        guarantee: Guarantee::Holds { name: "linearizable".into(), excluded_faults: Vec::new(), needs_clocks: false },
        ..Scorecard::default()
    }
}

fn require(cards: &[Scorecard], requirements: &str) -> Vec<Decision> {
    decide(cards, &Study::parse(&format!("{}[require]\n{requirements}", super::TWO_REGIONS)).unwrap().requirements)
}

#[test]
fn a_limit_on_lost_data_holds_in_each_required_situation() {
    for (span, survived, expected) in [
        (Estimate::exact(1000.0), "region-isolation", Status::Met),
        (Estimate::exact(1001.0), "region-isolation", Status::Missed),
        (Estimate::more_than(500.0), "region-isolation", Status::Missed),
        (Estimate::exact(1001.0), "region-loss", Status::Met),
    ] {
        let cards = [Scorecard { situations: vec![row(Situation::Partition, &RPO, span)], ..card("x", &[(RPO, 3.0)]) }];
        let result = &require(&cards, &format!("rpo = '1s'\nsurvives = '{survived}'"))[0].results[0];
        assert!(result.status == expected && result.evidence.ends_with("cut off"), "{result:?}");
    }
}

#[test]
fn the_latency_after_a_failure_is_shown_but_decides_only_if_the_limit_names_the_failure() {
    let mut situations = vec![row(Situation::RegionLoss, &WRITE_P99, Estimate::exact(126.0))];
    situations[0].estimates.insert((DOWNTIME.key, None), Estimate::exact(0.0));
    let cards = [Scorecard { situations, ..card("x", &[(WRITE_P99, 12.0)]) }];

    let decisions = require(&cards, "write_p99 = '30ms'\nsurvives = 'region-loss'");
    let result = &decisions[0].results[0];
    assert!(recommend(&cards, &decisions)[1].contains("exceeds write_p99 = 30ms if one region fails"));
    assert!(result.status == Status::Met && result.evidence.contains("126 ms"), "{result:?}");
    let status = |ms| require(&cards, &format!("during.region-loss.write_p99 = '{ms}ms'"))[0].status;
    assert_eq!([125, 126].map(status), [Status::Missed, Status::Met]);
}

#[test]
fn a_guarantee_beats_any_latency_and_the_choice_names_its_cost() {
    let cards = [
        Scorecard { fault_tolerant_level: None, ..card("lucky", &[(LOST_WRITES, 0.0), (MEAN_LATENCY, 1.0)]) },
        card("safe", &[(LOST_WRITES, 0.0), (MEAN_LATENCY, 500.0), (DOWNTIME, f64::INFINITY)]),
    ];
    let decisions = require(&cards, "lost_writes = 0");

    let cells: Vec<_> = decisions.iter().map(|decision| (decision.chosen, &*decision.results[0].evidence)).collect();
    assert_eq!(cells, [(false, "none seen"), (true, "guaranteed")]);
    let text = recommend(&cards, &decisions).join(" ");
    assert!(text.contains("stops if any host fails") && text.contains("lucky, does not guarantee"), "{text}");
}

#[test]
fn fresh_reads_state_their_need_for_clocks_even_if_the_study_skews_them() {
    for excluded_faults in [Vec::new(), vec!["skew".to_owned()]] {
        let guarantee = Guarantee::Holds { name: "linearizable".into(), excluded_faults, needs_clocks: true };
        let cards = [Scorecard { guarantee, has_checked_reads: true, ..card("x", &[(STALE_READS, 0.0)]) }];

        let result = &require(&cards, "stale_reads = 0")[0].results[0];
        assert!(result.evidence.ends_with("if clocks agree"), "{result:?}");
    }
}

#[test]
fn a_sole_miss_is_reported_only_if_all_other_requirements_are_met() {
    let recommend_with = |figures: &[(Figure, f64)]| {
        let cards = [card("x", figures), card("y", figures)];
        recommend(&cards, &require(&cards, "write_p99 = '10ms'\nrto = '1s'")).join(" ")
    };
    assert!(recommend_with(&[(WRITE_P99, 50.0), (RTO, 0.0)]).contains("x and y miss only write_p99"));
    assert!(!recommend_with(&[(WRITE_P99, 50.0)]).contains("only"));
}

#[test]
fn an_undecided_design_gets_more_seeds_only_if_they_can_help() {
    let recommend_with = |estimate| {
        let cards = [Scorecard { situations: vec![row(Situation::PowerLoss, &RPO, estimate)], ..card("x", &[]) }];
        recommend(&cards, &require(&cards, "during.power-loss.rpo = '8s'")).join(" ")
    };
    assert!(recommend_with(Estimate::worst_case(&[Estimate::exact(2000.0)]).unwrap()).contains("--seeds"));
    assert!(recommend_with(Estimate::more_than(2000.0)).contains("too short"));
}

#[test]
fn a_pass_of_a_users_service_says_what_was_tried() {
    let evidence = |placements: &[Cause], left_out, requirement| {
        let lost_writes = Sightings { placements: placements.to_vec(), left_out, ..Sightings::default() };
        let situations = vec![row(Situation::Partition, &LOST_WRITES, Estimate::exact(0.0))];
        let card = Scorecard { is_example: false, lost_writes, situations, ..card("mine", &[(LOST_WRITES, 0.0)]) };
        require(&[card], requirement)[0].results[0].evidence.clone()
    };
    let placements = [Cause::Partition, Cause::Partition, Cause::Pause];

    assert_eq!(evidence(&[], 0, "lost_writes = 0"), "none seen");
    assert_eq!(evidence(&placements, 0, "lost_writes = 0"), "none in 3 placements");
    assert_eq!(evidence(&placements, 4, "lost_writes = 0"), "none in 3 of 7 placements");
    assert_eq!(evidence(&placements, 0, "during.partition.lost_writes = 0"), "none in 2 placements");
}

#[test]
fn an_example_misses_the_requirements_that_forbid_its_anomaly_in_its_situation() {
    for (figure, cause, expected) in [
        (STALE_READS, Cause::Partition, [Status::Missed, Status::Missed]),
        (STALE_READS, Cause::NoFault, [Status::Missed, Status::Missed]),
        (STALE_READS, Cause::Pause, [Status::Missed, Status::Met]),
        (LOST_WRITES, Cause::Partition, [Status::Missed, Status::Missed]),
        (LOST_WRITES, Cause::Race, [Status::Missed, Status::Missed]),
        (LOST_WRITES, Cause::ClockSkew, [Status::Missed, Status::Met]),
    ] {
        let key = figure.key;
        let situations = vec![row(Situation::Partition, &figure, Estimate::exact(0.0))];
        let mut design = Scorecard { situations, ..card("x", &[(figure, 0.0)]) };
        *(if key == LOST_WRITES.key { &mut design.lost_writes } else { &mut design.stale_reads }) =
            seen(std::slice::from_ref(&cause));

        let results = require(&[design], &format!("{key} = 0\nduring.partition.{key} = 0")).remove(0).results;
        assert_eq!([results[0].status, results[1].status], expected, "{key} by {cause:?}");
    }
}

#[test]
fn a_limit_on_reads_names_a_redirect_that_exceeds_it() {
    let cards = [card("x", &[(READ_P50, 2.0), (REDIRECT_P50, 90.0)])];
    let evidence = |requirement| require(&cards, requirement)[0].results[0].evidence.clone();
    assert_eq!(["read_p50 = '10ms'", "read_p50 = '90ms'"].map(evidence), ["2 ms (90 ms with a click)", "2 ms"]);
    assert_eq!(require(&cards, "redirect_p50 = '10ms'")[0].status, Status::Missed);
}

#[test]
fn a_duplicate_alias_outside_the_counted_runs_is_a_miss() {
    let cards = [Scorecard { duplicate_aliases: seen(&[Cause::Pause]), ..card("x", &[(DUPLICATE_ALIASES, 0.0)]) }];
    assert_eq!(require(&cards, "unique_aliases = true")[0].status, Status::Missed);
}

#[test]
fn a_worst_case_needs_more_samples_if_its_margin_is_small_against_its_spread() {
    let is_settled = |step_ms: f64| {
        let samples: Vec<_> = (0..20).map(|index| Estimate::exact(3960.0 - step_ms * f64::from(index))).collect();
        compare_with_limit(&RTO, Estimate::worst_case(&samples).unwrap(), 4000.0).open_sources.is_empty()
    };
    assert_eq!([1.0, 50.0].map(is_settled), [true, false]);
}

#[test]
fn every_design_that_misses_a_single_requirement_is_named() {
    let designs = [("a", 50.0, 0.0), ("b", 60.0, 0.0), ("c", 5.0, 2000.0), ("d", 50.0, 2000.0)];
    let cards = designs.map(|(label, write_ms, rto_ms)| card(label, &[(WRITE_P99, write_ms), (RTO, rto_ms)]));

    let answer = &recommend(&cards, &require(&cards, "write_p99 = '10ms'\nrto = '1s'"))[0];
    assert!(answer.ends_with("c misses only rto = 1s. a and b miss only write_p99 = 10ms."), "{answer}");
}

#[test]
fn a_design_that_loses_races_is_not_preferred_for_keeping_writes_in_a_situation() {
    let situations = vec![row(Situation::Partition, &LOST_WRITES, Estimate::exact(0.0))];
    let mut cards = [("racy", 1.0), ("safe", 500.0)]
        .map(|(label, ms)| Scorecard { situations: situations.clone(), ..card(label, &[(MEAN_LATENCY, ms)]) });
    let is_first_chosen = |cards: &[Scorecard]| require(cards, "during.partition.lost_writes = 0")[0].chosen;

    cards[0].lost_writes.causes = [Cause::HostLoss].into();
    assert!(is_first_chosen(&cards));
    for cause in [Cause::Race, Cause::ClockSkew] {
        cards[0].lost_writes.causes = [cause.clone()].into();
        assert!(!is_first_chosen(&cards), "{cause:?}");
    }
}
