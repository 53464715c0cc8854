//! The report section that explains how the system's design led to the failure, using only faults that occurred in the
//! run.

use netsplit_runtime::system::description::FailureMode;

use crate::facts::context::ReportContext;
use crate::facts::failure_modes::{failure_of_bug, find_cause};
use crate::facts::fix_result::{FixResult, cached_fix_result, fixed_variant};
use crate::facts::plan_command::{CommandMatch, reconstruct_command};
use crate::judge::Overall;
use crate::rendering::document::{Block, Section};
use crate::sentences::fixes::describe_fix_result;

const NOT_TESTED_MESSAGE: &str = "This fix was not tested on this run.";

/// Returns the section, or `None` if the system does not describe its design.
pub(crate) fn section(context: &ReportContext<'_>) -> Option<Section> {
    let system = context.case.system;
    let description = &system.story;
    if description.mechanism.is_empty() {
        return None;
    }
    let mut blocks = vec![Block::Text(description.mechanism.to_owned())];
    let counterexample = context.counterexample();
    match (find_cause(context), counterexample) {
        (Some(cause), _) => {
            blocks.push(Block::Text(
                "This failure typically occurs as follows. The details of this run may differ.".to_owned(),
            ));
            blocks.push(Block::Steps(cause.steps));
            blocks.push(Block::Subsection("How to fix it".to_owned(), fix_blocks(context, cause.failure)));
        }
        (None, None) => return Some(design_section(context, blocks)),
        (None, Some(_)) if context.attribution().is_some() => {
            blocks.extend(context.attribution().map(|attribution| Block::Text(attribution.describe(context))));
            let fix = failure_of_bug(context).map(|failure| fix_blocks(context, failure));
            blocks.extend(fix.map(|fix| Block::Subsection("How to fix it".to_owned(), fix)));
        }
        (None, Some(_)) if context.exceeds_guarantee() => {}
        (None, Some((_, evidence))) => blocks.push(Block::Note(format!(
            "No known failure mode of {} explains `{}` with the faults of this run. This may be a bug in the \
             system or in netsplit.",
            system.name, evidence.anomaly
        ))),
    }
    Some(Section::new("mechanism", "Why this design fails", blocks))
}

/// Builds the section for a run without a counterexample. The section explains how the system works.
fn design_section(context: &ReportContext<'_>, mut blocks: Vec<Block>) -> Section {
    let is_buggy = context.case.applicable_claim().weakened;
    let guarantee_held = context.results.overall == Overall::Valid && !is_buggy;
    let title = if guarantee_held { "Why the guarantee held" } else { "How the system works" };
    if is_buggy {
        blocks.push(Block::Text("This variant can violate the guarantee, but it did not with this seed.".to_owned()));
    }
    blocks.push(Block::Text(format!("Trade-off: this design gives up {}.", context.case.system.gives_up)));
    Section::new("mechanism", title, blocks)
}

/// Returns the blocks that describe the fix, its cost, and the command that runs the fixed variant.
fn fix_blocks(context: &ReportContext<'_>, failure: &FailureMode) -> Vec<Block> {
    let mut blocks = vec![Block::Text(failure.remedy.to_owned()), Block::Text(format!("Cost: {}", failure.cost))];
    let Some(variant) = fixed_variant(context, failure) else {
        blocks.push(Block::Text(NOT_TESTED_MESSAGE.to_owned()));
        return blocks;
    };
    let fix_result = cached_fix_result(context, failure);
    let fix_passed_or_untested = fix_result.is_none_or(FixResult::is_pass);
    blocks.push(Block::Text(
        fix_result.map_or_else(|| NOT_TESTED_MESSAGE.to_owned(), |fix_result| describe_fix_result(context, fix_result)),
    ));
    let seed = context.case.seed.to_string();
    if let Some((command_match, command)) =
        reconstruct_command(context.case, variant, &seed).filter(|_| fix_passed_or_untested)
    {
        let command_intro = match command_match {
            CommandMatch::Exact => "To run it with the same seed",
            CommandMatch::Approximate => "To run a full test of it with the same fault families",
        };
        blocks.push(Block::Text(format!("The variant {variant} has this fix. {command_intro}:")));
        blocks.push(Block::Command(command));
    }
    blocks
}
