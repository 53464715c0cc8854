//! Why it happened, as far as that was tried: what the same run showed without one of its faults, or with less of it.

use std::time::Duration;

use netsplit_nemesis::Fault::{Amnesia, FlipBit};
use netsplit_nemesis::Step;

use super::document::Block;
use super::story::{Fault, Story};
use super::table::Table;
use super::words;
use crate::judge::Overall;
use crate::judge::experiment::{Change, Experiment};
use crate::judge::signature::Signature;

/// So many other ways are described in which less of a fault does no harm.
const LESS: usize = 2;

/// What it took, in a sentence or a few; `None` if nothing went wrong.
pub(super) fn sentence(story: &Story<'_>) -> Option<String> {
    if !story.is_broken() {
        return None;
    }
    let faults: Vec<Fault<'_>> = story.faults().collect();
    let of_disks = of_disks(story);
    let of_faults = if !faults.is_empty() || !story.case.dead.is_empty() {
        of_faults(story, &faults)
    } else if of_disks.is_none() {
        "It takes no fault: this run has none.".to_owned()
    } else {
        "Nothing fails in this run.".to_owned()
    };
    Some(of_faults + &of_disks.unwrap_or_default())
}

/// Of the slow disks that the run has, unless it happens with usual ones, too.
fn of_disks(story: &Story<'_>) -> Option<String> {
    let disks = words::capitalised(&story.case.slow_disks()?);
    Some(match story.results.experiments.iter().find(|one| one.change == Change::UsualDisks) {
        Some(one) if one.shows => return None,
        Some(one) => format!(" {disks}. With usual disks, {}.", happens(story, one)),
        None => format!(" {disks}; usual disks were not tried."),
    })
}

/// Which of its faults it takes.
fn of_faults(story: &Story<'_>, faults: &[Fault<'_>]) -> String {
    let needed: Vec<String> = faults.iter().filter_map(|fault| needed(story, fault)).collect();
    let tried = story.results.experiments.iter().filter(|one| one.change == Change::Without).count();
    let is_tried = |fault: &Fault<'_>| story.results.experiments.iter().any(|one| one.step == Some(fault.step));
    let untried = match faults.iter().filter(|fault| fault.effective && !is_tried(fault)).count() {
        0 => String::new(),
        count => format!(" Not tried: {}.", words::count(count, "other fault")),
    };
    if !needed.is_empty() {
        return needed.join(" ") + &untried;
    }
    let hit = words::count(faults.iter().filter(|fault| fault.effective).count(), "fault");
    let question =
        if faults.len() == 1 { "whether it takes the fault".to_owned() } else { format!("which of {hit} it takes") };
    if tried > 0 {
        format!(
            "No cause is known: it still happens in {} with one fault left out.{untried}",
            words::count(tried, "run")
        )
    } else if story.case.cannot_repeat() {
        format!("It was not tried {question}: this run can't be done again.")
    } else {
        format!("It was not tried {question}: `netsplit shrink` does that.")
    }
}

/// A fault without which it does not happen.
fn needed(story: &Story<'_>, fault: &Fault<'_>) -> Option<String> {
    let of_it: Vec<&Experiment> = story.results.experiments.iter().filter(|one| one.step == Some(fault.step)).collect();
    let without = of_it.iter().find(|one| one.change == Change::Without && !one.shows)?;
    let name = words::capitalised(&words::clipped(&fault.name));
    // The stop may be what does the harm.
    let stops = |step: &Step| step.id == fault.step && matches!(step.fault, FlipBit { .. } | Amnesia { .. });
    let stopped = if story.case.schedule.iter().any(stops) { " during a crash" } else { "" };
    let during = format!("{name}{stopped}, {} to {}", words::at(fault.from), words::at(fault.to));
    let spared = of_it.iter().filter(|one| !one.shows).filter_map(|one| less(&one.change, fault));
    let ways: Vec<String> = std::iter::once("Without it".to_owned()).chain(spared.take(LESS)).collect();
    Some(format!("{during}. {}, {}.", ways.join(", or "), happens(story, without)))
}

/// A part of a fault that is enough for the harm, as the condition under which there would have been none.
fn less(change: &Change, fault: &Fault<'_>) -> Option<String> {
    match change {
        Change::Without | Change::UsualDisks => None,
        Change::Shorter { lasts_ms } => {
            let earlier = (fault.to.saturating_sub(fault.from)).checked_sub(Duration::from_millis(*lasts_ms))?;
            Some(format!("if it ends {} earlier", words::about(earlier)))
        }
        Change::LetsPass { from, to, sent_ms } => {
            let sent = words::at(Duration::from_millis(*sent_ms));
            Some(format!("if the message of {sent} from {from} still reaches {to}"))
        }
    }
}

/// What a run showed in place of the anomaly.
fn happens(story: &Story<'_>, one: &Experiment) -> String {
    if one.shows {
        return "it happens all the same".to_owned();
    }
    let anomaly = story.witness().map_or("stuck", |(_, evidence)| evidence.anomaly.as_str());
    match (anomaly, one.overall) {
        // The experiment looked for one of them, which need not be the one of the witness.
        (_, Overall::Invalid | Overall::Liveness) if Signature::all(story.case, story.results).len() > 1 => {
            "one of its findings is gone".to_owned()
        }
        (_, Overall::Unknown) => "a checker can't decide".to_owned(),
        // Who does not answer shows no loss, and rules none out.
        (_, Overall::Liveness) => "nodes do not come back instead".to_owned(),
        (_, Overall::Invalid) => "another promise is broken instead".to_owned(),
        ("lost", _) => "nothing is lost".to_owned(),
        ("stale-read", _) => "no read is stale".to_owned(),
        ("stuck", _) => "all nodes come back".to_owned(),
        (_, Overall::Valid | Overall::Vacuous) => "no promise is broken".to_owned(),
    }
}

/// Every run that was made to find out, with what it showed; `None` where none was.
pub(super) fn blocks(story: &Story<'_>) -> Option<Vec<Block>> {
    let experiments = &story.results.experiments;
    if experiments.is_empty() {
        return None;
    }
    let mut table = Table::words("The same run, but for one thing", &["what was different", "what it showed"]);
    for one in experiments {
        let fault = story.faults().find(|fault| Some(fault.step) == one.step);
        let name = fault.map(|fault| words::clipped(&fault.name)).unwrap_or_default();
        let different = match &one.change {
            Change::UsualDisks => "no disk is slower than usual".to_owned(),
            Change::Without => format!("without: {name}"),
            Change::Shorter { lasts_ms } => {
                format!("it lasts {}: {name}", words::about(Duration::from_millis(*lasts_ms)))
            }
            Change::LetsPass { from, to, sent_ms } => {
                let sent = words::at(Duration::from_millis(*sent_ms));
                format!("the link of {from} and {to} is cut only after the message of {sent}: {name}")
            }
        };
        table.row([different, happens(story, one)]);
    }
    let note = "Each was run with the same operations and the same seed.";
    Some(vec![Block::Text(note.to_owned()), Block::Table(table)])
}
