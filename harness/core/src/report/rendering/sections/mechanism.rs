//! The report section that describes the system's design, and how to try the fix.

use crate::judge::attribution::{Attribution, Change};
use crate::report::facts::context::ReportContext;
use crate::report::facts::plan_command::CommandMatch;
use crate::report::rendering::document::{Block, Section};

/// Returns the section, or `None` if the system does not describe its design.
pub(crate) fn section(context: &ReportContext<'_>) -> Option<Section> {
    let system = context.case.system;
    if system.story.mechanism.is_empty() {
        return None;
    }

    let mut blocks = vec![Block::Text(system.story.mechanism.to_owned())];
    if context.counterexample().is_none() {
        if context.case.applicable_claim().weakened {
            blocks
                .push(Block::Text("This variant can violate the guarantee, but it did not with this seed.".to_owned()));
        }
        blocks.push(Block::Text(format!("Trade-off: this design gives up {}.", system.gives_up)));
    }
    if let Some(attribution) = context.attribution {
        blocks.push(Block::Subsection("The cost of the fix".to_owned(), fix_blocks(context, attribution)));
    }
    Some(Section::new("mechanism", "How the system works", blocks))
}

fn fix_blocks(context: &ReportContext<'_>, Attribution { change, control }: &Attribution) -> Vec<Block> {
    let variant = control.case.system;
    let mut blocks = vec![Block::Text(match change {
        Change::Remedy(failure, _) => failure.cost.to_owned(),
        Change::Setting { .. } | Change::Design => format!("{} gives up {}.", variant.name, variant.gives_up),
    })];

    if let Some((command_match, command)) = context.command(variant.name, &context.case.seed.to_string()) {
        let introduction = match command_match {
            CommandMatch::Exact => "To run the fix with the same seed:",
            CommandMatch::Approximate => "To run a full test of the fix with the same fault families:",
        };
        blocks.extend(Block::command(introduction, command));
    }
    blocks
}
