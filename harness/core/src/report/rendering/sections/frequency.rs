//! The report section that shows how often other seeds produce the same result.

use crate::judge::Overall;
use crate::report::facts::context::ReportContext;
use crate::report::facts::plan_command::CommandMatch;
use crate::report::rendering::document::{Block, Section};
use crate::report::sentences::formatting;

/// Returns the section. If the rate has not been measured, the section shows the command that measures it.
pub(crate) fn section(context: &ReportContext<'_>) -> Section {
    let is_valid = context.results.overall == Overall::Valid;
    let title = if is_valid { "Pass rate" } else { "Failure rate" };
    // Without the settings of the run, a command would measure the rate of other runs.
    let has_settings = context.case.config.is_some();
    let (command_match, command) = context.command(context.case.system.name, "0..50").filter(|_| has_settings).unzip();
    let is_shrunk = command_match != Some(CommandMatch::Exact);
    let description = match context.frequency {
        Some(frequency) => format!(
            "{} of {} with different seeds had the same result as {}.",
            frequency.alike,
            formatting::format_count(frequency.runs, "run"),
            if is_shrunk { "the original run before shrinking" } else { "this run" }
        ),
        None if is_shrunk && has_settings => {
            "This run was shrunk or edited, so it does not show how often a full run has this result.".to_owned()
        }
        None => "A single run does not show how often this result occurs.".to_owned(),
    };
    let mut blocks = vec![Block::Text(description)];
    if let Some(command) = context.frequency.and_then(|frequency| frequency.command) {
        blocks.extend(Block::command("To repeat these runs:", command));
    } else if let Some(command) = command {
        blocks.extend(Block::command("To measure the rate over 50 seeds:", command));
    }
    Section::new("often", title, blocks)
}
