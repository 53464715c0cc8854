//! The trigger of a failure, based on experiments that repeat the run with one fault removed or weakened.

use std::time::Duration;

use netsplit_runtime::system::Level;

use super::document::Block;
use super::story::{Fault, Story};
use super::table::captioned::CaptionedTable;
use super::words;
use crate::judge::Overall;
use crate::judge::experiment::{Change, Experiment};
use crate::judge::signature::Signature;

/// Maximum number of faults that the `Trigger` line describes.
const MAX_FAULTS: usize = 4;
/// Maximum length of the description of one fault.
const MAX_CLAUSE_CHARS: usize = 160;

/// Returns the `Trigger` line of a failing run.
pub(super) fn trigger(story: &Story<'_>) -> String {
    let faults: Vec<Fault> = story.faults().collect();
    let (disks, dead) = (of_disks(story), of_dead_nodes(story));
    let faults = if !faults.is_empty() {
        Some(of_faults(story, &faults))
    } else if disks.is_none() && dead.is_none() {
        Some("No fault is needed. This run fails without any injected fault.".to_owned())
    } else {
        None
    };
    [faults, disks, dead].into_iter().flatten().collect::<Vec<_>>().join(" ")
}

/// Names the nodes that the test stops permanently.
fn of_dead_nodes(story: &Story<'_>) -> Option<String> {
    let (dead, at) = (&story.case.dead, words::at(story.healed()));
    (!dead.is_empty()).then(|| format!("The test stopped {} permanently at {at}.", words::listed(dead)))
}

/// Of the slow disks that the run has, unless it happens with usual ones, too.
fn of_disks(story: &Story<'_>) -> Option<String> {
    let disks = story.case.slow_disks()?;
    Some(match story.results.experiments.iter().find(|one| one.change == Change::UsualDisks) {
        Some(one) if one.shows => return None,
        Some(one) => format!("Disks are slow: {disks}. With normal disks, {}.", happens(story, one)),
        None => format!("Disks are slow: {disks}. Normal disks were not tested."),
    })
}

/// Describes the faults without which the failure did not occur. No other fault is presented as a trigger.
fn of_faults(story: &Story<'_>, faults: &[Fault]) -> String {
    let without = |fault: &Fault| {
        story.results.experiments.iter().find(|one| one.step == Some(fault.step) && one.change == Change::Without)
    };
    let needed: Vec<(&Fault, &Experiment)> =
        faults.iter().filter_map(|fault| Some((fault, without(fault).filter(|one| !one.shows)?))).collect();
    let untested = match faults.iter().filter(|fault| fault.effective && without(fault).is_none()).count() {
        0 => String::new(),
        count => format!(" Not tested: {}.", words::count(count, "other fault")),
    };
    if !needed.is_empty() {
        return of_needed(story, &needed) + &untested;
    }
    let families: Vec<String> = story.case.present_families().into_iter().map(words::clipped).collect();
    let kinds = if families.is_empty() { String::new() } else { format!(" ({})", words::listed(&families)) };
    let has = format!("The run has {}{kinds}.", words::count(faults.len(), "fault"));
    let question = if faults.len() == 1 { "whether it is needed" } else { "which of them are needed" };
    match faults.iter().filter_map(without).count() {
        0 if story.case.cannot_repeat() => {
            format!("{has} It is unknown {question}, because this run cannot be replayed.")
        }
        0 => format!("{has} It is not yet known {question}. Run `netsplit shrink` to find out."),
        runs => format!(
            "{has} The violation still occurred in {} with one fault removed.{untested}",
            words::count(runs, "run")
        ),
    }
}

/// Describes the needed faults, and the result of the run without each of them.
fn of_needed(story: &Story<'_>, needed: &[(&Fault, &Experiment)]) -> String {
    let during = |(fault, _): &(&Fault, &Experiment)| {
        let clause = words::clipped_to(&fault.clause, MAX_CLAUSE_CHARS);
        format!("From {} to {}, {clause}.", words::at(fault.from), words::at(fault.to))
    };
    let mut sentences: Vec<String> = needed.iter().take(MAX_FAULTS).map(during).collect();
    if needed.len() > MAX_FAULTS {
        sentences.push(format!("The failure also needs {}.", words::count(needed.len() - MAX_FAULTS, "later fault")));
    }
    let results: Vec<String> = needed.iter().map(|(_, experiment)| happens(story, experiment)).collect();
    sentences.push(match results.as_slice() {
        [result] => format!("Without this fault, {result}."),
        [result, rest @ ..] if rest.iter().all(|other| other == result) => {
            format!("If any one of these faults is removed, {result}.")
        }
        _ => "If any one of these faults is removed, this failure does not occur.".to_owned(),
    });
    sentences.join(" ")
}

/// What a run showed in place of the anomaly.
fn happens(story: &Story<'_>, one: &Experiment) -> String {
    if one.shows {
        return "the violation still occurs".to_owned();
    }
    let anomaly = story.witness().map_or("stuck", |(_, evidence)| evidence.anomaly.as_str());
    match (anomaly, one.overall) {
        // The experiment looked for one of them, which need not be the one of the witness.
        (_, Overall::Invalid | Overall::Liveness) if Signature::all(story.case, story.results).len() > 1 => {
            "one of the violations disappears".to_owned()
        }
        (_, Overall::Unknown) => "this violation is not found".to_owned(),
        // Who does not answer shows no loss, and rules none out.
        (_, Overall::Liveness) => "nodes fail to recover instead".to_owned(),
        (_, Overall::Invalid) => "a different violation occurs".to_owned(),
        ("lost", _) => "no write is lost".to_owned(),
        // A weaker guarantee allows stale reads in a valid run.
        ("stale-read", _) if story.case.promised().level == Level::Linearizable => "no read is stale".to_owned(),
        ("stuck", _) => "all nodes recover".to_owned(),
        (_, Overall::Valid | Overall::Vacuous) => "no violation occurs".to_owned(),
    }
}

/// Every run that was made to find out, with what it showed; `None` where none was.
pub(super) fn blocks(story: &Story<'_>) -> Option<Vec<Block>> {
    let experiments = &story.results.experiments;
    if experiments.is_empty() {
        return None;
    }
    let mut table = CaptionedTable::words("Experiments", &["change", "result"]);
    for one in experiments {
        let fault = story.faults().find(|fault| Some(fault.step) == one.step);
        let name = fault.map(|fault| words::clipped(&fault.name)).unwrap_or_default();
        let different = match &one.change {
            Change::UsualDisks => "all disks have normal speed".to_owned(),
            Change::Without => format!("fault removed: {name}"),
            Change::Shorter { lasts_ms } => {
                format!("fault shortened to {}: {name}", words::at(Duration::from_millis(*lasts_ms)))
            }
            Change::LetsPass { from, to, sent_ms } => {
                let sent = words::at(Duration::from_millis(*sent_ms));
                format!("the link between {from} and {to} fails only after the message sent at {sent}: {name}")
            }
        };
        table.row([different, happens(story, one)]);
    }
    let note = "Each experiment repeats the run with one change. The operations and the seed stay the same.";
    Some(vec![Block::Text(note.to_owned()), Block::Table(table)])
}
