//! How the system's mechanism led there, by a way that needs only faults of this run.

use std::collections::BTreeSet;

use netsplit_runtime::catalog::DeliberateBug;
use netsplit_runtime::system::story::Failure;

use super::document::{Block, Section};
use super::story::Story;
use super::{beyond, remedy, step_conditions};
use crate::judge::Overall;

/// A way from the rules of a system to what its run shows.
pub(super) struct Cause {
    /// As the system tells it.
    pub(super) failure: &'static Failure,
    /// Its steps, without the faults that did not happen here.
    pub(super) steps: Vec<String>,
}

/// The part; `None` for a system that has no story.
pub(super) fn section(story: &Story<'_>) -> Option<Section> {
    let system = story.case.system;
    let known = &system.story;
    if known.mechanism.is_empty() {
        return None;
    }
    let mut blocks = vec![Block::Text(known.mechanism.to_owned())];
    let witness = story.witness();
    match (cause(story), witness) {
        (Some(cause), _) => {
            blocks.push(Block::Text(
                "This failure typically occurs as follows. The details of this run may differ.".to_owned(),
            ));
            blocks.push(Block::Steps(cause.steps));
            blocks.push(Block::Part("How to fix it".to_owned(), remedy::blocks(story, cause.failure)));
        }
        (None, None) => return Some(without_a_witness(story, blocks)),
        (None, Some(_)) if deliberate_bug(story).is_some() => {
            let fix = known.failures.first().map(|failure| remedy::blocks(story, failure));
            blocks.extend(fix.map(|fix| Block::Part("How to fix it".to_owned(), fix)));
        }
        (None, Some((_, evidence))) => blocks.push(Block::Note(format!(
            "No known failure mode of {} explains `{}` with the faults of this run. This may be a bug in the \
             system or in netsplit.",
            system.name, evidence.anomaly
        ))),
    }
    Some(Section::new("mechanism", "Why this design fails", blocks))
}

/// The first way that needs no fault but those of the run, if there is one.
pub(super) fn cause(story: &Story<'_>) -> Option<Cause> {
    let mut happened: BTreeSet<&str> = story.case.schedule.iter().map(|step| step.fault.family()).collect();
    if !story.case.dead.is_empty() {
        happened.insert("crash");
    }
    ways(story).into_iter().find_map(|failure| {
        let steps = failure.steps.iter().map(|step| step_conditions::select(step, &happened).map(str::to_owned));
        Some(Cause { failure, steps: steps.collect::<Option<Vec<String>>>()? })
    })
}

/// Returns the deliberate bug of a buggy variant whose run has a violation.
pub(super) fn deliberate_bug(story: &Story<'_>) -> Option<&'static DeliberateBug> {
    let system = story.case.system;
    let is_buggy = system.claims.iter().any(|claim| claim.weakened);
    // Duplicated requests explain a violation without the bug.
    let applies = is_buggy && story.witness().is_some() && beyond::second_copies(story).is_none();
    DeliberateBug::of(system.name).filter(|_| applies)
}

/// All ways that are described, the likeliest first.
fn ways(story: &Story<'_>) -> Vec<&'static Failure> {
    let beyond = beyond::describe(story);
    let Some((_, evidence)) = story.witness() else {
        // Nothing contradicts what was promised; nodes may have failed to come back all the same.
        return if story.results.overall == Overall::Liveness { beyond } else { Vec::new() };
    };
    let system = story.case.system;
    let own = system.story.explaining(&evidence.anomaly);
    let copies = beyond::second_copies(story).into_iter();
    // What a weakened variant shows comes of the rule that it leaves out.
    if system.claims.iter().any(|claim| claim.weakened) {
        copies.chain(own).chain(beyond).collect()
    } else {
        copies.chain(beyond).chain(own).collect()
    }
}

/// What holds a system up, where nothing went wrong.
fn without_a_witness(story: &Story<'_>, mut blocks: Vec<Block>) -> Section {
    let is_weakened = story.case.promised().weakened;
    let held = story.results.overall == Overall::Valid && !is_weakened;
    let title = if held { "Why the guarantee held" } else { "How the system works" };
    if is_weakened {
        blocks.push(Block::Text("This variant has a deliberate bug, but this seed did not trigger it.".to_owned()));
    }
    blocks.push(Block::Text(format!("Trade-off: this design gives up {}.", story.case.system.gives_up)));
    Section::new("mechanism", title, blocks)
}
