//! From what a campaign came to, to one word, one exit code, and why.
//!
//! A single run that was empty or undecided is what many runs are for: a cell is vacuous when *no* run of it says anything.

use super::accepted::State;
use super::outcome::Outcome;
use super::regressions::Kept;
use super::summary;
use crate::judge::worst;
use crate::report::count;

/// Returns the value of the `verdict` field in `results.json` for an exit code.
fn word(exit_code: u8) -> &'static str {
    match exit_code {
        0 => "valid",
        1 => "invalid",
        2 => "unknown",
        3 => "liveness",
        _ => "failed",
    }
}

/// Converts a value of the `verdict` field to the name that summaries display.
pub(super) fn label(verdict: &str) -> &str {
    match verdict {
        "unknown" => "inconclusive",
        "liveness" => "failed to recover",
        "failed" => "internal error",
        other => other,
    }
}

/// Fills in the verdict, the exit code and the reasons.
pub(super) fn decide(outcome: &mut Outcome) {
    let mut reasons = failures(outcome);
    reasons.extend(broken(outcome));
    reasons.extend(undecided(outcome));
    outcome.exit_code = worst(reasons.iter().map(|(code, _)| *code));
    word(outcome.exit_code).clone_into(&mut outcome.verdict);
    outcome.reasons = reasons.into_iter().map(|(_, reason)| reason).collect();
}

type Reason = (u8, String);

/// What keeps the campaign from telling anything that could be trusted.
fn failures(outcome: &Outcome) -> Vec<Reason> {
    let mut reasons = Vec::new();
    let canary = &outcome.canary;
    if !canary.alive {
        let risk = if canary.shown < canary.least {
            "netsplit may be missing bugs"
        } else {
            "netsplit is not behaving as calibrated"
        };
        reasons.push((70, format!("the canary self-check failed, so {risk}: {}", canary.describe())));
    }
    if let Some(first) = outcome.again.differ.first() {
        let (many, all) = (outcome.again.differing, outcome.again.runs);
        let what = format!(
            "{many} of {all} repeated runs were not deterministic (first: {}, seed {})",
            first.cell, first.seed
        );
        reasons.push((
            70,
            format!("{what}; run `netsplit check-determinism` on that scenario to see the first difference"),
        ));
    }
    for one in &outcome.unfinished {
        let first = &one.first;
        let runs = format!("{} of {} did not finish", count(one.runs, "run"), first.cell.system);
        reasons.push((70, format!("{runs} (first: {}, seed {}): {}", first.cell, first.seed, one.why)));
    }
    for one in outcome.regressions.iter().filter(|one| one.kept == Kept::Stale) {
        reasons.push((70, format!("regression test {} cannot run: {}", one.file, one.why)));
    }
    reasons
}

/// What contradicts a promise.
fn broken(outcome: &Outcome) -> Vec<Reason> {
    let found = outcome.new_findings().map(|finding| {
        let stuck = finding.signature.checker == "recovery";
        let expired = outcome.accepted.iter().find(|one| one.state == State::Expired && one.accepted.is(finding));
        let expired = expired
            .map_or_else(String::new, |one| format!("; its known-issue entry expired after {}", one.accepted.until));
        let alike = outcome.accepted.iter().filter(|one| one.accepted.signature == finding.signature.to_string());
        let other =
            alike.flat_map(|one| one.accepted.others(finding)).next().map_or_else(String::new, |(what, first)| {
                format!("; its known-issue entry does not cover `{what}` operations (first: seed {})", first.seed)
            });
        let runs = summary::frequency(finding);
        (if stuck { 3 } else { 1 }, format!("{}: {runs}{expired}{other}", finding.title()))
    });
    let kept = outcome.regressions.iter().filter(|one| one.kept == Kept::Broken);
    found.chain(kept.map(|one| (1, format!("regression test {} failed: {}", one.file, one.why)))).collect()
}

/// What leaves a question open.
fn undecided(outcome: &Outcome) -> Vec<Reason> {
    let mut reasons = Vec::new();
    for cell in &outcome.cells {
        if cell.runs.is_vacuous() {
            reasons.push((2, format!("no run of {} could have detected a failure", cell.cell)));
        }
        if cell.runs.unknown > 0 {
            let (unknown, all) = (cell.runs.unknown, cell.runs.runs());
            reasons.push((2, format!("a checker could not decide in {unknown} of {all} runs of {}", cell.cell)));
        }
    }
    if outcome.missing > 0 {
        reasons.push((2, format!("missing runs: {}", outcome.missing)));
    }
    if !outcome.missing_shards.is_empty() {
        reasons.push((2, format!("missing shards: {}", outcome.missing_shards.join(", "))));
    }
    reasons.extend(outcome.cut_short.iter().map(|what| (2, format!("incomplete results: {what}"))));
    // One shard need not come to every cell; all together do, or what they did not look at is no pass.
    let unseen = outcome.cells.iter().filter(|cell| cell.runs.runs() == 0).count();
    if outcome.runs.runs() == 0 || (unseen > 0 && !outcome.campaign.shard.is_part()) {
        reasons.push((2, format!("{unseen} of {} scenarios were never run", outcome.cells.len())));
    }
    reasons
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn stored_verdicts_keep_their_values_and_display_the_standard_names() {
        let stored = [0, 1, 2, 3, 70].map(word);
        assert_eq!(stored, ["valid", "invalid", "unknown", "liveness", "failed"]);
        assert_eq!(stored.map(label), ["valid", "invalid", "inconclusive", "failed to recover", "internal error"]);
    }
}
