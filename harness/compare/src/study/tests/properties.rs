//! Tests over generated figures: that no sentence or decision contradicts a figure, and that the stopping rule keeps its
//! confidence.

use std::collections::BTreeMap;
use std::time::Duration;

use netsplit_runtime::system::{Level, Offer};
use rand::seq::IndexedRandom;
use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;

use super::choices::{row, seen};
use crate::experiment::follow_up::{ROUNDS, SEED_BUDGET};
use crate::inputs::Situation;
use crate::side_by_side;
use crate::statistics::Estimate;
use crate::statistics::{Distribution, Ratio, fraction};
use crate::study::decision::open_sources;
use crate::study::evaluation::compare_with_limit;
use crate::study::requirement::{Condition, Limit};
use crate::study::{Decision, Status, Study, decide, recommend};
use crate::table::Scorecard;
use crate::table::figures::{
    DOWNTIME, DUPLICATE_ALIASES, FIGURES, Figure, LOST_WRITES, READ_P50, RPO, RTO, STALE_READS, Unit,
};
use crate::table::scorecard::{Defaults, Guarantee, SHORTENER};
use crate::table::service::{Partition, Side, Stop, Stopped};
use crate::table::sightings::Cause;
use crate::wording::{anomalies, costs, terms};

const STUDY: &str = "regions = { east = {}, west = {} }
    round_trip.east.west = '20ms'
    [require]
    lost_writes = 0
    consistency = 'linearizable'
    unique_aliases = true
    stale_reads = 0
    rto = '2s'
    downtime = '1s'
    write_p50 = '50ms'
    minority_availability = '90%'
    survives = ['node-loss', 'region-loss', 'partition']";

/// Returns the first item most of the time, so that many designs have only one weakness.
fn mostly_first<T: Clone>(rng: &mut ChaCha8Rng, items: &[T]) -> T {
    if rng.random_bool(0.7) { items[0].clone() } else { items.choose(rng).unwrap().clone() }
}

fn random_estimate(rng: &mut ChaCha8Rng, figure: &Figure) -> Estimate {
    let value = match figure.unit {
        Unit::Time if [DOWNTIME.key, RTO.key, RPO.key].contains(&figure.key) => {
            mostly_first(rng, &[0.0, 40.0, 950.0, 1900.0, 4000.0, f64::INFINITY])
        }
        Unit::Time | Unit::PerRequest => rng.random_range(20.0..70.0),
        Unit::Share | Unit::Anomalies => mostly_first(rng, &[0.0, 0.000_01, 0.3]),
        Unit::Availability => mostly_first(rng, &[1.0, 0.91, 0.0]),
    };
    Estimate::new(value, 0.9 * value, 1.1 * value)
}

fn random_stop(rng: &mut ChaCha8Rng) -> Stop {
    Stop {
        requests: *[Stopped::Some, Stopped::Writes, Stopped::Reads, Stopped::All].choose(rng).unwrap(),
        places: vec!["east".to_owned(); rng.random_range(0..4)],
        is_partial_elsewhere: rng.random(),
    }
}

/// Generates any facts that [`Scorecard::new`] could return.
fn random_card(rng: &mut ChaCha8Rng, label: &str) -> Scorecard {
    let mut estimates: BTreeMap<_, _> =
        FIGURES.iter().map(|figure| ((figure.key, None), random_estimate(rng, figure))).collect();
    let lost = Ratio { hits: mostly_first(rng, &[0, 3]), all: 900 };
    estimates.insert((LOST_WRITES.key, None), Estimate::exact(fraction(lost).unwrap()));
    let has_aliases = rng.random_bool(0.8);
    estimates.retain(|(key, _), _| has_aliases || *key != DUPLICATE_ALIASES.key);
    let mut causes = Vec::from_iter((lost.hits > 0 || rng.random_bool(0.1)).then_some(Cause::Partition));
    causes.extend([Cause::HostLoss, Cause::ClockSkew].into_iter().filter(|_| rng.random_bool(0.15)));
    let lost_writes = seen(&causes);
    let stale_reads = seen(match estimates[&(STALE_READS.key, None)].value {
        0.0 => mostly_first::<&[Cause]>(rng, &[&[], &[Cause::Pause], &[Cause::NoFault]]),
        _ => &[Cause::NoFault],
    });
    let has_duplicates = estimates.get(&(DUPLICATE_ALIASES.key, None)).is_some_and(|share| share.value > 0.0);
    let holds = |name: &str, excluded_faults: &[&str]| Guarantee::Holds {
        name: name.to_owned(),
        excluded_faults: excluded_faults.iter().map(|fault| (*fault).to_owned()).collect(),
        needs_clocks: lost_writes.has(&Cause::ClockSkew),
    };
    let mut guarantees = vec![
        holds("linearizable", &[]),
        holds("eventual", &[]),
        holds("linearizable", &["partition"]),
        Guarantee::Refuted { converges: false },
        Guarantee::KnownBug,
        Guarantee::Disclaimed("durability".to_owned()),
    ];
    if lost_writes.is_ordinary() || stale_reads.is_ordinary() {
        guarantees.remove(0);
    }
    let sides = [Side::All, Side::MajorityAndSome, Side::Majority, Side::Redis, Side::Leader, Side::Some, Side::None];
    Scorecard {
        label: label.to_owned(),
        service: SHORTENER,
        nodes: 3,
        hosts: 3,
        is_example: true,
        situations: [(Situation::NodeLoss, DOWNTIME), (Situation::RegionLoss, RTO)]
            .map(|(situation, pause)| row(situation, &DOWNTIME, estimates[&(pause.key, None)]))
            .into(),
        fault_tolerant_level: Some(Level::Linearizable),
        duplicate_aliases: seen(if has_duplicates { &[Cause::NoFault] } else { &[] }),
        regions: vec!["east".to_owned(), "west".to_owned()],
        estimates,
        guarantee: mostly_first(rng, &guarantees),
        lost_writes,
        stale_reads,
        has_checked_reads: true,
        missing_features: if has_aliases { Vec::new() } else { vec![Offer::Claim] },
        partition: Some(Partition { reads: mostly_first(rng, &sides), writes: mostly_first(rng, &sides) }),
        rounding_ms: mostly_first(rng, &[0.0, 8.0]),
        host_stop: random_stop(rng),
        region_stop: random_stop(rng),
        defaults: Defaults { disk_sync: rng.random(), leader: rng.random(), failover_delay: rng.random() },
        ..Scorecard::default()
    }
}

/// The weaknesses of a design, read from its figures alone.
fn weaknesses(card: &Scorecard) -> BTreeMap<&'static str, bool> {
    let value = |figure| card.value(figure).unwrap_or(0.0);
    BTreeMap::from([
        ("loss", !card.lost_writes.causes.is_empty() || value(&RPO) > 0.0),
        ("staleness", !card.stale_reads.causes.is_empty()),
        ("duplicates", value(&DUPLICATE_ALIASES) > 0.0),
        ("partition", card.partition.unwrap().worst() != Side::All),
        ("stop", value(&RTO).max(value(&DOWNTIME)).is_infinite()),
        ("pause", value(&RTO).max(value(&DOWNTIME)) > 0.0),
    ])
}

fn assert_sentence_agrees(card: &Scorecard, sentence: &str) {
    let has = weaknesses(card);
    let says = |phrases: &[&str]| phrases.iter().any(|phrase| sentence.contains(phrase));
    let stops = says(&["stops", "fails some requests"]);
    for (weakness, is_stated) in [
        ("loss", says(&["loses writes", "can lose writes"])),
        ("staleness", says(&["returns stale reads"])),
        ("duplicates", says(&["gives aliases twice"])),
        ("partition", says(&["needs a majority", "reach Redis", "reach its leader", "of a partition"])),
        ("stop", stops),
        ("pause", stops || says(&["pauses"])),
    ] {
        assert_eq!(is_stated, has[weakness], "{weakness}: {sentence}\n{card:?}");
    }
    assert_eq!(says(&["BREAKS"]), matches!(card.guarantee, Guarantee::Refuted { .. }), "{sentence}");
}

fn is_plain_zero(text: &str) -> bool {
    ["none", "none seen", "guaranteed"].contains(&text)
}

fn assert_table_agrees(card: &Scorecard) {
    let has = weaknesses(card);
    assert_eq!(!is_plain_zero(&anomalies::lost_writes(card).text), has["loss"], "{card:?}");
    assert_eq!(!anomalies::stale_reads(card).text.starts_with("none"), has["staleness"], "{card:?}");
    assert_eq!(anomalies::duplicate_aliases(card).text.starts_with("if claims race"), has["duplicates"], "{card:?}");
    assert_eq!(terms::partition(card).text != "all clients", has["partition"], "{card:?}");
    for (cell, figure) in [(terms::host_failure(card), DOWNTIME), (terms::region_failure(card), RTO)] {
        let ms = card.value(&figure).unwrap();
        assert_eq!([cell.text == "no pause", cell.text.ends_with("pause")], [ms <= 0.0, ms.is_finite()], "{card:?}");
    }
}

fn assert_decision_agrees(card: &Scorecard, study: &Study, decision: &Decision) {
    let has = weaknesses(card);
    for (requirement, result) in study.requirements.iter().zip(&decision.results) {
        let is_met = result.status == Status::Met;
        let is_contradicted = match (&*requirement.text, &requirement.condition) {
            ("lost_writes = 0", _) => {
                let is_unconditional = is_met && is_plain_zero(&result.evidence);
                is_unconditional == has["loss"] || is_met && card.lost_writes.is_ordinary()
            }
            ("stale_reads = 0", _) => {
                let is_unconditional = is_met && result.evidence == "guaranteed";
                is_met == has["staleness"] || is_unconditional != (anomalies::stale_reads(card).text == "none")
            }
            ("consistency = linearizable", _) => is_met && (has["staleness"] || card.lost_writes.is_ordinary()),
            ("unique_aliases = true", _) => is_met == (has["duplicates"] || !card.missing_features.is_empty()),
            ("survives = region-loss", _) => is_met == card.value(&RTO).unwrap().is_infinite(),
            ("survives = node-loss", _) => is_met != terms::host_failure(card).text.ends_with("pause"),
            ("survives = partition", _) => !is_met && !has["partition"],
            (_, &Condition::Limit(Limit { figure, value: limit, .. })) => {
                let value = card.value(figure).unwrap();
                let is_within = if figure.unit == Unit::Availability { value >= limit } else { value <= limit };
                if is_within { result.status == Status::Missed } else { is_met }
            }
            _ => unreachable!("{requirement:?} has no check"),
        };
        assert!(!is_contradicted, "{result:?}\n{card:?}");
    }
}

#[test]
fn no_sentence_or_decision_contradicts_a_figure() {
    let mut rng = ChaCha8Rng::seed_from_u64(0);
    let full_study = Study::parse(STUDY).unwrap();
    let mut choice_count = 0;
    for _ in 0..500 {
        let cards = ["a", "b:versions=timestamp-after-read:r=1", "c"].map(|label| random_card(&mut rng, label));
        let requirements = full_study.requirements.iter().filter(|_| rng.random_bool(0.4)).cloned().collect();
        let study = Study { requirements, ..Study::default() };
        for card in &cards {
            assert_sentence_agrees(card, &costs::of_design(card).join(", "));
            assert_table_agrees(card);
        }
        let decisions = decide(&cards, &study.requirements);
        if decisions.is_empty() {
            continue;
        }
        let answer = &recommend(&cards, &decisions)[0];
        for (card, decision) in cards.iter().zip(&decisions) {
            assert_decision_agrees(card, &study, decision);
            let is_chosen = answer.starts_with(&format!("Choose {}.", card.label));
            assert!(!is_chosen || decision.status == Status::Met, "{answer}");
            let stops = decision.findings.iter().any(|finding| finding.requirement == "survives = region-loss");
            assert!(!stops || open_sources(card, &study.requirements).is_empty());
            choice_count += usize::from(is_chosen);
        }
        assert_eq!(answer.starts_with("Choose"), decisions.iter().any(|decision| decision.status == Status::Met));
        let grid = side_by_side::grid(&cards, &decisions).to_terminal_text();
        assert!(grid.lines().all(|line| line.chars().count() <= 80), "{grid}");
    }
    assert!(choice_count > 100, "{choice_count}");
}

/// Applies the stopping rule. `estimate` gets the number of seeds to use.
fn decide_in_two_stages(figure: &Figure, limit: f64, budget: usize, estimate: impl Fn(usize) -> Estimate) -> Status {
    let first_look = compare_with_limit(figure, estimate(1), limit);
    if first_look.open_sources.is_empty() {
        first_look.status
    } else {
        compare_with_limit(figure, estimate(budget), limit).status
    }
}

/// Asserts that at most 5% of the decisions are wrong if the limit is next to the truth, which is the hardest case, and
/// that most are made if the limit is `far` from it.
fn assert_confidence<T>(
    figure: &Figure,
    [truth, far]: [f64; 2],
    random_run: impl Fn(&mut ChaCha8Rng) -> T,
    estimate: impl Fn(&[T]) -> Estimate,
) {
    const RUNS_PER_SEED: usize = 4;
    let budget = usize::try_from(SEED_BUDGET).unwrap();
    let mut rng = ChaCha8Rng::seed_from_u64(0);
    let cases = [(0.999 * truth, Status::Met), (1.001 * truth, Status::Missed), (far, Status::TooClose)];
    let mut counts = [0; 3];
    for _ in 0..1000 {
        let runs: Vec<T> = (0..budget * RUNS_PER_SEED).map(|_| random_run(&mut rng)).collect();
        let estimates = BTreeMap::from([1, budget].map(|seeds| (seeds, estimate(&runs[..seeds * RUNS_PER_SEED]))));
        for (count, (limit, unwanted)) in counts.iter_mut().zip(cases) {
            *count += usize::from(decide_in_two_stages(figure, limit, budget, |seeds| estimates[&seeds]) == unwanted);
        }
    }
    assert!(counts.iter().all(|count| *count <= 50), "{}: {counts:?} of 1,000", figure.key);
}

#[test]
fn at_most_five_percent_of_the_decisions_about_a_median_or_a_share_are_wrong() {
    let latencies = |rng: &mut ChaCha8Rng| -> Vec<Duration> {
        let link_us = rng.random_range(0..30_000);
        (0..20).map(|_| Duration::from_micros(link_us + rng.random_range(0..20_000))).collect()
    };
    let median =
        |runs: &[Vec<Duration>]| Estimate::percentile(&Distribution::from_runs(runs.iter().cloned()), 50).unwrap();
    assert_confidence(&READ_P50, [25.0, 38.0], latencies, median);

    let reads = |rng: &mut ChaCha8Rng| -> Ratio {
        let probability = rng.random_range(0.0..0.2);
        (0..100).map(|_| rng.random_bool(probability)).collect()
    };
    assert_confidence(&STALE_READS, [0.1, 0.2], reads, |runs| Estimate::share(runs.iter().copied()).unwrap());
}

#[test]
fn at_most_one_percent_of_the_studies_accept_an_rto_that_the_next_failover_exceeds() {
    let mut rng = ChaCha8Rng::seed_from_u64(0);
    for limit in [600.0, 900.0, 1300.0, 2500.0] {
        let mut wrong_count = 0;
        for _ in 0..1000 {
            // Each split vote costs another election timeout.
            let mut failover = || {
                let mut ms = rng.random_range(300.0..600.0);
                while rng.random_bool(0.2) {
                    ms += rng.random_range(300.0..600.0);
                }
                Estimate::exact(ms)
            };
            let mut samples = vec![failover()];
            let look = |samples: &[Estimate]| compare_with_limit(&RTO, Estimate::worst_case(samples).unwrap(), limit);
            for round in ROUNDS {
                if !look(&samples).open_sources.is_empty() {
                    samples.extend(round.map(|_| failover()));
                }
            }
            let status = look(&samples).status;
            assert_ne!(status, Status::TooClose);
            wrong_count += usize::from(status == Status::Met && failover().value > limit);
        }
        assert!(wrong_count <= 10, "{limit} ms: {wrong_count} of 1,000");
    }
}
