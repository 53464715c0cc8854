//! The summary at the top of a report: Expected, Observed, Trigger, Cause and Fix.

use netsplit_runtime::catalog::DeliberateBug;

use super::mechanism::{self, Cause};
use super::story::Story;
use super::{fate, guarantee, headline, program_cause, remedy, why, words};
use crate::judge::Overall;

/// The label and the text of a line.
pub(super) type Line = (&'static str, String);

/// The label of the line that gives the location of a deliberate bug.
pub(super) const CODE: &str = "Code";

/// Returns all lines that apply to the run.
pub(crate) fn lines(story: &Story<'_>) -> Vec<Line> {
    let observed = format!("{}.", words::capitalised(&headline::seen(story)));
    let mut lines = vec![("Expected", guarantee::expected(story)), ("Observed", observed)];
    match story.results.overall {
        Overall::Valid if !story.case.promised().weakened => {
            lines.push(("Trade-off", format!("This design gives up {}.", story.case.system.gives_up)));
        }
        Overall::Invalid | Overall::Liveness => lines.extend(explanation(story)),
        Overall::Valid | Overall::Vacuous | Overall::Unknown => {}
    }
    lines.into_iter().map(|(label, text)| (label, words::without_hosts(&text))).collect()
}

/// Returns the lines that explain a failure.
fn explanation(story: &Story<'_>) -> Vec<Line> {
    let mut lines = vec![("Trigger", why::trigger(story))];
    lines.extend(fate::last_error(story).map(|error| ("Error", error)));
    let (bug, known) = (mechanism::deliberate_bug(story), mechanism::cause(story));
    let design = match (bug, &known) {
        (Some(DeliberateBug { description, .. }), _) => {
            Some(format!("This variant has a deliberate bug: {description}."))
        }
        (None, Some(Cause { steps, .. })) => {
            Some(format!("This is a known failure mode, which typically occurs as follows. {}", steps.join(" ")))
        }
        (None, None) => None,
    };
    let recorded = fate::sentences(story).or_else(|| program_cause::sentence(story));
    let cause = match (design, recorded) {
        (Some(design), Some(recorded)) => Some(format!("{recorded} {design}")),
        (design, recorded) => design.or(recorded),
    };
    lines.extend(cause.map(|cause| ("Cause", cause)));
    lines.extend(bug.map(|bug| (CODE, format!("{}:{}", bug.path, bug.line))));
    // The fix for a deliberate bug applies even if no described failure mode matches the faults of the run.
    let failure = known.map(|known| known.failure).or(bug.and(story.case.system.story.failures.first()));
    lines.extend(failure.map(|failure| ("Fix", remedy::fix(story, failure))));
    lines
}

/// Returns the relative URL of the deliberate bug's line, if the report is written inside a copy of the repository.
pub(super) fn code_url(story: &Story<'_>) -> Option<String> {
    let bug = mechanism::deliberate_bug(story)?;
    let directory = std::path::absolute(story.directory?).ok()?;
    if directory.components().any(|part| part == std::path::Component::ParentDir) {
        return None;
    }
    let depth = directory.ancestors().position(|root| root.join(bug.path).is_file())?;
    Some(format!("{}{}#L{}", "../".repeat(depth), bug.path, bug.line))
}
