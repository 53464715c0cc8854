//! What would have prevented it, at what cost, and whether it does: a run that is small enough is done again on the variant that has
//! the remedy, and nothing is recommended that fails there, too.

use netsplit_checker::Operation;
use netsplit_runtime::catalog::DeliberateBug;
use netsplit_runtime::system::story::Failure;

use super::document::Block;
use super::drawn::{Likeness, command};
use super::story::Story;
use super::words;
use crate::judge::{Overall, judge};
use crate::simulate;

/// Of a larger run only the command is shown: a report is to be there at once.
const MOST_OPERATIONS: usize = 60;

/// Maximum number of variants between a buggy variant and its correct implementation.
const MAX_FIXES: usize = 4;

const NOT_TRIED: &str = "This fix was not tested on this run.";

/// What a run came to on the variant.
pub struct Tried {
    variant: &'static str,
    overall: Overall,
    /// What the operation answered there that can't be explained here.
    answer: Option<String>,
    /// An operation of the witness that was acknowledged here and not there, with its error: who answers nothing contradicts nothing.
    unacknowledged: Option<(u64, String)>,
}

impl Tried {
    fn held(&self) -> bool {
        matches!(self.overall, Overall::Valid | Overall::Vacuous)
    }
}

/// The variant that has the remedy. One that is named but not registered could not be run.
fn variant(story: &Story<'_>, failure: &Failure) -> Option<&'static str> {
    failure.variant.filter(|name| story.case.has_variant(name))
}

/// The operations and the faults of this run on the variant; they are run once for a report.
fn tried<'s>(story: &'s Story<'_>, failure: &Failure) -> Option<&'s Tried> {
    story.tried.get_or_init(|| run(story, failure)).as_ref()
}

fn run(story: &Story<'_>, failure: &Failure) -> Option<Tried> {
    let variant = variant(story, failure)?;
    if story.operations.len() > MOST_OPERATIONS {
        return None;
    }
    let case = story.case.on_variant(variant).ok()?;
    let recording = simulate::run(&case).ok()?;
    let results = judge(&case, &recording);
    // Programs that answer nothing break nothing, and cure nothing.
    if case.settings().may_be_misconfigured && results.stats.overall.ok == 0 {
        return None;
    }
    let operations = recording.history.operations().ok()?;
    let witness = story.witness().map(|(_, evidence)| evidence);
    let culprit = witness.and_then(|evidence| story.operation(evidence.culprit?));
    let answer = culprit.and_then(|culprit| {
        let same = counterpart(story, culprit, &operations).filter(|same| words::class(same) == "ok")?;
        // Where operations take longer, the old answer may be right, and would look like no cure.
        words::answer(same).filter(|answer| Some(answer) != words::answer(culprit).as_ref())
    });
    let named = witness.iter().flat_map(|evidence| &evidence.operations).filter_map(|&index| story.operation(index));
    let unacknowledged = named.filter(|operation| words::class(operation) == "ok").find_map(|operation| {
        let same = counterpart(story, operation, &operations).filter(|same| words::class(same) != "ok")?;
        Some((operation.index(), words::answer(same).unwrap_or_default()))
    });
    Some(Tried { variant, overall: results.overall, answer, unacknowledged })
}

/// The operation of another run of the same plan that was asked in the place of this one.
fn counterpart<'o, 'h>(
    story: &Story<'_>,
    one: &Operation<'_>,
    others: &'o [Operation<'h>],
) -> Option<&'o Operation<'h>> {
    let is_final = |operation: &Operation<'_>| operation.invocation.time >= story.healed();
    // A client whose operation has no known outcome goes on as another process.
    let client = |operation: &Operation<'_>| operation.process().checked_rem(story.case.scripts.len() as u64);
    let is_alike = |other: &&Operation<'_>| {
        let (theirs, its) = (other.invocation, one.invocation);
        // A final read is asked again until it is answered.
        let is_in_its_place = if is_final(one) {
            is_final(other) && theirs.node == its.node && words::class(other) == "ok"
        } else {
            !is_final(other) && client(other) == client(one)
        };
        is_in_its_place && theirs.f == its.f && theirs.key == its.key && theirs.value == its.value
    };
    let nth = story.operations.iter().filter(is_alike).position(|other| other.index() == one.index())?;
    others.iter().filter(|other| is_alike(other)).nth(nth)
}

/// Returns the `Fix` line: the remedy, the implementation that has it, and the result of this run on that implementation.
pub(super) fn fix(story: &Story<'_>, failure: &Failure) -> String {
    let remedy = failure.remedy;
    let Some(variant) = variant(story, failure) else { return remedy.to_owned() };
    let correct = correct_implementation(story, variant);
    if correct != variant {
        return format!("{remedy} See {variant} for this fix, and {correct} for a fully correct implementation.");
    }
    let subject = match DeliberateBug::of(story.case.system.name) {
        Some(_) => format!("The correct implementation, {variant},"),
        None => format!("The variant {variant}"),
    };
    let same = if story.case.schedule.is_empty() { "the same operations" } else { "the same operations and faults" };
    let result = match tried(story, failure) {
        None => String::new(),
        Some(Tried { overall: Overall::Unknown, .. }) => {
            format!(". With {same}, it shows no violation, but its run is inconclusive")
        }
        Some(tried) if !tried.held() => format!(", but it does not pass with {same}"),
        Some(Tried { unacknowledged: Some((index, _)), .. }) => {
            format!(" and passes with {same}, although #{index} does not succeed there")
        }
        Some(_) => format!(" and passes with {same}"),
    };
    format!("{remedy} {subject} has this fix{result}.")
}

/// Follows the fixes from `variant` until it reaches a system without a deliberate bug.
fn correct_implementation(story: &Story<'_>, variant: &'static str) -> &'static str {
    let fixed = |name: &&'static str| {
        DeliberateBug::of(name)?;
        story.case.registry.system(name).ok()?.story.failures.first()?.variant
    };
    std::iter::successors(Some(variant), fixed).take(MAX_FIXES).last().unwrap_or(variant)
}

fn describe(story: &Story<'_>, tried: &Tried) -> String {
    let Tried { variant, .. } = tried;
    let under = if story.case.schedule.is_empty() { "" } else { " and faults" };
    let answer = match (&tried.unacknowledged, &tried.answer) {
        (Some((index, error)), _) => format!(", but #{index} is not acknowledged there ({})", words::clipped(error)),
        (None, Some(answer)) => format!(", and the operation returns {}", words::clipped(answer)),
        (None, None) => String::new(),
    };
    if tried.held() {
        format!("On {variant}, which has this fix, the same operations{under} cause no violation{answer}.")
    } else if tried.overall == Overall::Unknown {
        format!("On {variant}, which has this fix, a run with the same operations{under} is inconclusive.")
    } else {
        format!(
            "This fix is not enough here. On {variant}, which has the fix, the same operations{under} also \
             cause a violation."
        )
    }
}

/// The remedy, its cost, and how to see it.
pub(super) fn blocks(story: &Story<'_>, failure: &Failure) -> Vec<Block> {
    let mut blocks = vec![Block::Text(failure.remedy.to_owned()), Block::Text(format!("Cost: {}", failure.cost))];
    let Some(variant) = variant(story, failure) else {
        blocks.push(Block::Text(NOT_TRIED.to_owned()));
        return blocks;
    };
    let tried = tried(story, failure);
    let held = tried.is_none_or(Tried::held);
    blocks.push(Block::Text(tried.map_or_else(|| NOT_TRIED.to_owned(), |tried| describe(story, tried))));
    let seed = story.case.seed.to_string();
    if let Some((likeness, command)) = command(story.case, variant, &seed).filter(|_| held) {
        let on_it = match likeness {
            Likeness::Same => "To run it with the same seed",
            Likeness::OfItsKind => "To run a full test of it with the same fault families",
        };
        blocks.push(Block::Text(format!("The variant {variant} has this fix. {on_it}:")));
        blocks.push(Block::Command(command));
    }
    blocks
}
