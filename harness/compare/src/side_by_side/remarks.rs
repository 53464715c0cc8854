//! Adds what the table cannot show, and suggests the next comparison.

use netsplit_runtime::system::parameters::Value;

use super::Conclusions;
use super::overview::is_aside;
use crate::inputs::ComparisonSettings;
use crate::report::formatting::format_list;
use crate::table::Scorecard;
use crate::table::scorecard::Guarantee;
use crate::wording::costs;

const CASSANDRA: &str = "Cassandra's QUORUM orders writes by the clock, and syncs every 10 s by default: use \
    `quorum:versions=timestamp:fsync=periodic`.";

/// The limit of the latencies of a real program, which a reader could otherwise take for a benchmark.
const LATENCY_LIMIT: &str = "Latencies count network and disk time, and exclude computation.";

const SKIPPED_RUNS: &str =
    "Only the best designs got the runs that no requirement needs. `--detailed` measures all designs.";

/// Returns the sentences below the table.
pub fn remarks(cards: &[Scorecard]) -> Vec<String> {
    let mut sentences: Vec<String> = cards.iter().filter(|card| is_aside(card, cards)).map(describe_counter).collect();
    if cards.iter().any(|card| card.has_skipped_runs) {
        sentences.push(SKIPPED_RUNS.to_owned());
    }
    if cards.iter().any(|card| card.is_real) {
        sentences.push(LATENCY_LIMIT.to_owned());
    }
    sentences
}

/// Like [`remarks`], with the advice for which the first screen has no room.
pub(super) fn all_remarks(cards: &[Scorecard]) -> Vec<String> {
    let mut sentences = remarks(cards);
    if has_setting(cards, "versions", "counter") && !has_setting(cards, "versions", "timestamp") {
        sentences.push(CASSANDRA.to_owned());
    }
    sentences
}

/// Returns the sentences that explain surprising cells, both in the table and in the grid of requirements.
pub fn explanations(
    Conclusions { cards, anomalies, .. }: &Conclusions<'_>,
    settings: &ComparisonSettings,
) -> Vec<String> {
    let mut sentences = Vec::new();
    for card in cards.iter().filter(|card| matches!(card.guarantee, Guarantee::Refuted { .. })) {
        let mut examples = anomalies.iter().filter(|listed| listed.system == card.label);
        let example = examples.find(|listed| listed.anomaly.refutes_claim());
        sentences.extend(example.map(|listed| format!("{}. Run `{}`.", listed.description, listed.command)));
    }

    let scale = settings.timeout_scale();
    if scale > 1 && cards.iter().any(|card| !card.is_real) {
        sentences.push(format!(
            "For these links, simulated designs have {scale} times their default timeouts, which lengthens every pause."
        ));
    }
    sentences
}

/// Returns the arguments of a comparison that shows a usual setting which these designs lack.
pub fn next_comparison(cards: &[Scorecard]) -> Option<&'static str> {
    let lacks_usual_sync = cards.iter().any(|card| card.label == "redis") && !has_setting(cards, "fsync", "everysec");
    lacks_usual_sync.then_some("compare redis redis:fsync=everysec")
}

fn has_setting(cards: &[Scorecard], name: &str, word: &'static str) -> bool {
    let mut settings = cards.iter().flat_map(|card| &card.settings);
    settings.any(|setting| setting.parameter.name == name && setting.value == Value::Word(word))
}

fn describe_counter(card: &Scorecard) -> String {
    let predicate = match &costs::of_design(card)[..] {
        _ if card.guarantee == Guarantee::Unchecked => "had no valid run".to_owned(),
        [] => "showed no weakness".to_owned(),
        costs => format_list(costs),
    };
    format!("{} (a replicated counter) {predicate}.", card.label)
}
