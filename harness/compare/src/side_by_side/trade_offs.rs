//! States in one sentence what each design offers and what it gives up.

use super::overview::{is_aside, read_figure};
use crate::costs;
use crate::measure::Scorecard;
use crate::measure::figures::{DOWNTIME, RTO, WRITE_P50};
use crate::measure::scorecard::Guarantee;
use crate::measure::service::Side;
use crate::report::formatting::format_list;

/// A design is the fastest if its medians are at most this share of every other design's.
const FASTEST_SHARE: f64 = 0.8;

/// The limit of the latencies of a real program, which a reader could otherwise take for a benchmark.
const LATENCY_LIMIT: &str = "Latencies count network and disk time, and exclude computation.";

/// Returns one sentence for each design. A design without a column comes last, before the limit of the latencies.
pub fn trade_offs(cards: &[Scorecard]) -> Vec<String> {
    let (aside, columns): (Vec<&Scorecard>, Vec<&Scorecard>) = cards.iter().partition(|card| is_aside(card, cards));
    let mut sentences: Vec<String> = columns.iter().map(|card| describe(&card.label, card, &columns)).collect();
    for card in aside {
        sentences.push(describe(&format!("{} (a replicated counter)", card.label), card, &[]));
    }
    if cards.iter().any(|card| card.is_real) {
        sentences.push(LATENCY_LIMIT.to_owned());
    }
    sentences
}

fn describe(subject: &str, card: &Scorecard, rivals: &[&Scorecard]) -> String {
    if card.guarantee == Guarantee::Unchecked {
        return format!("{subject} had no valid run, so its trade-offs are unknown.");
    }
    let strengths = strengths(card, rivals);
    let costs = costs::of_design(card);
    match (strengths.is_empty(), costs.is_empty()) {
        (true, true) => format!("{subject} showed no weakness."),
        (true, false) => format!("{subject} {}.", format_list(&costs)),
        (false, true) => format!("{subject} {}.", format_list(&strengths)),
        (false, false) => format!("{subject} {}, but {}.", format_list(&strengths), format_list(&costs)),
    }
}

fn strengths(card: &Scorecard, rivals: &[&Scorecard]) -> Vec<&'static str> {
    let never_pauses = card.value(&DOWNTIME) == Some(0.0) && card.value(&RTO).is_none_or(|ms| ms <= 0.0);
    let serves_all = card.partition.is_some_and(|partition| partition.worst() == Side::All);
    let is_consistent = card.is_linearizable() && !card.durability.needs_clocks;
    let candidates = [
        (is_consistent, "is consistent"),
        (is_fastest(card, rivals), "is fastest"),
        (never_pauses && serves_all, "always responds"),
        (never_pauses && !serves_all, "needs no failover"),
    ];
    candidates.into_iter().filter_map(|(applies, strength)| applies.then_some(strength)).collect()
}

fn is_fastest(card: &Scorecard, rivals: &[&Scorecard]) -> bool {
    let is_faster = |rival: &&Scorecard| {
        [read_figure(rivals), &WRITE_P50].iter().all(|figure| {
            let medians = card.value(figure).filter(|ms| ms.is_finite()).zip(rival.value(figure));
            rival.service == card.service && medians.is_some_and(|(own, other)| own <= FASTEST_SHARE * other)
        })
    };
    rivals.len() > 1 && rivals.iter().filter(|rival| rival.label != card.label).all(is_faster)
}
