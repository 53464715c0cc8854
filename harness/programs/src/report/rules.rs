//! The tables of an application: its rules, its actions, and the requests between its services.

use std::collections::BTreeSet;

use netsplit_core::report::facts::context::ReportContext;
use netsplit_core::report::rendering::document::{Block, Section};
use netsplit_core::report::rendering::table::captioned::CaptionedTable;
use netsplit_core::report::sentences::formatting;

use crate::diagnosis::activity::{ActionCounts, Activity};
use crate::diagnosis::checks::checker_name;
use crate::diagnosis::records::checks::CheckRecord;
use crate::report::checks::statements::{Statement, find_in_both_directions};
use crate::report::checks::{FailedCheck, describe_result};

/// The maximum number of rows in the table of rules.
const MAX_RULES: usize = 250;

/// The maximum number of rows in the table of requests.
const MAX_ROWS: usize = 30;

/// The number of rows at the start that a long table keeps. The remaining rows come from the end.
const LEADING_ROWS: usize = 10;

/// Returns the table of all checks and assertions, or `None` if the run has none.
pub(crate) fn rules_section(context: &ReportContext<'_>) -> Option<Section> {
    let mut records: Vec<&CheckRecord> = context.recording.checks().records.iter().collect();
    records.sort_by_key(|record| (record.violation.is_none(), record.inconclusive.is_none()));
    let mut table =
        CaptionedTable::new_text("Rules and assertions", &["name", "kind", "evaluations", "sample", "result"]);
    for record in records {
        table.add_row([
            formatting::truncate(&record.name),
            checker_name(record.kind).to_owned(),
            record.evaluation_count.to_string(),
            record.sample.as_deref().map_or_default(formatting::truncate),
            describe_result(context, record),
        ]);
    }
    (!table.is_empty()).then(|| Section::new("rules", "Rules", vec![Block::Table(table.truncated(MAX_RULES))]))
}

/// Returns the table of the actions' outcomes, or `None` if the run has no actions.
pub(crate) fn actions_section(context: &ReportContext<'_>) -> Option<Section> {
    let mut table =
        CaptionedTable::new_text("Outcomes of each action", &[&["name"][..], &ActionCounts::LABELS].concat());
    for (name, counts) in Activity::from_run(context.case, context.recording).actions {
        table.add_row(std::iter::once(name).chain(counts.values().map(|count| count.to_string())));
    }
    (!table.is_empty()).then(|| Section::new("actions", "Actions", vec![Block::Table(table)]))
}

/// Returns the section that lists the requests, or `None` if no request mentions the offending row.
pub(crate) fn statements_section(check: FailedCheck<'_, '_>) -> Option<Section> {
    let mut statements = find_in_both_directions(check, &[]);
    // A service that keeps reading a list gets the row every time.
    let mut readers = BTreeSet::new();
    statements.retain(|statement| {
        statement.returned_at.is_none() || readers.insert((statement.from, statement.text.clone()))
    });
    statements.sort_by_key(|statement| statement.returned_at.unwrap_or(statement.sent_at));
    let total_count = statements.len();
    // Polling repeats the same requests after the workload has ended.
    let mut late_requests = BTreeSet::new();
    statements.retain(|statement| {
        let Statement { sent_at, from, to, text, .. } = statement;
        *sent_at < check.context.heal_time() || late_requests.insert((*from, *to, text.clone()))
    });
    if statements.len() > MAX_ROWS {
        statements.drain(LEADING_ROWS..statements.len() - (MAX_ROWS - LEADING_ROWS));
    }
    let caption = format!("Requests that mention {}", formatting::truncate(&check.evidence.key));
    let mut table = CaptionedTable::new_text(caption, &["time", "from", "to", "request and response"]);
    let delivery_note = |outcome| formatting::delivery_note(outcome, "not delivered");
    for Statement { sent_at, from, to, text, outcome, response, returned_at } in &statements {
        let delay = returned_at.map_or_default(|time| format!(" (at {})", formatting::format_timestamp(time)));
        let response = response.as_ref().map(|(text, outcome)| {
            format!(" → {}{delay}{}", formatting::truncate(text.trim_start_matches("→ ")), delivery_note(*outcome))
        });
        let exchange = format!("{text}{}{}", delivery_note(*outcome), response.unwrap_or_default());
        table.add_row([formatting::format_timestamp(*sent_at), (*from).to_owned(), (*to).to_owned(), exchange]);
    }
    let omitted_count = total_count - statements.len();
    let note = (omitted_count > 0)
        .then(|| Block::Note(format!("Not shown: {}.", formatting::format_count(omitted_count, "other request"))));
    let blocks = std::iter::once(Block::Table(table)).chain(note).collect();
    (total_count > 0).then(|| Section::new("statements", "Requests between services", blocks))
}
