//! The table of the experiments that repeat the run with one fault removed or weakened.

use crate::judge::experiment::Change;
use crate::report::facts::context::ReportContext;
use crate::report::rendering::document::Block;
use crate::report::rendering::table::captioned::CaptionedTable;
use crate::report::sentences::formatting;
use crate::report::sentences::trigger::describe_outcome;

/// Returns a table of the experiments and their outcomes, or `None` if no experiments were run.
pub(crate) fn blocks(context: &ReportContext<'_>) -> Option<Vec<Block>> {
    let experiments = &context.results.experiments;
    if experiments.is_empty() {
        return None;
    }
    let mut table = CaptionedTable::new_text("Experiments", &["change", "result"]);
    for experiment in experiments {
        let fault = context.faults().find(|fault| Some(fault.step_id) == experiment.step);
        let fault_name = fault.map_or_default(|fault| formatting::truncate(&fault.label));
        let change_text = match &experiment.change {
            Change::UsualDisks => "all disks have normal speed".to_owned(),
            Change::Without => format!("fault removed: {fault_name}"),
            Change::Shorter { lasts_ms } => {
                format!("fault shortened to {}: {fault_name}", formatting::format_timestamp_ms(*lasts_ms))
            }
            Change::LetsPass { from, to, sent_ms } => {
                let sent_time = formatting::format_timestamp_ms(*sent_ms);
                format!(
                    "the link between {from} and {to} fails only after the message sent at {sent_time}: {fault_name}"
                )
            }
        };
        table.add_row([change_text, describe_outcome(context, experiment)]);
    }
    let note = "Each experiment repeats the run with one change. The operations and the seed stay the same.";
    Some(vec![Block::Text(note.to_owned()), Block::Table(table)])
}
