//! The report section that describes the test setup: the system, the workload, and each fault with its effects.

use std::collections::BTreeSet;

use netsplit_checker::Operation;
use netsplit_workloads::retarget::RETARGET;

use crate::judge::total_operations;
use crate::report::facts::context::ReportContext;
use crate::report::rendering::document::Block;
use crate::report::rendering::table::captioned::{CaptionedTable, RowAttributes};
use crate::report::sentences::formatting;

const MAX_ROWS: usize = 60;

/// The stable keys of a fault's `hits`, each with the counted noun and its effect.
const EFFECT_LABELS: &[(&str, &str, &str)] = &[
    ("bits flipped", "bit", "flipped"),
    ("bytes lost", "byte", "lost"),
    ("connections refused", "connection", "refused"),
    ("messages blocked", "message", "blocked"),
    ("messages damaged", "message", "corrupted"),
    ("messages delayed", "message", "delayed"),
    ("messages doubled", "message", "duplicated"),
    ("messages kept waiting", "message", "kept waiting"),
    ("messages late", "message", "delayed"),
    ("messages lost", "message", "lost"),
    ("messages overtaken", "message", "reordered"),
    ("messages queued", "message", "queued"),
    ("messages repeated late", "message", "delivered again later"),
    ("operations during the cut", "operation", "during the partition"),
    ("operations interrupted", "operation", "interrupted"),
    ("operations under a wrong clock", "operation", "under clock skew"),
    ("slow syncs", "sync", "slowed down"),
    ("syncs failed", "sync", "failed"),
    ("syncs interrupted", "sync", "interrupted"),
    ("syncs that did nothing", "sync", "ignored"),
    ("threads held up", "thread", "delayed"),
    ("unsynced bytes lost", "unsynced byte", "lost"),
    ("writes refused", "write", "refused"),
];

/// Returns the blocks of the test setup section.
pub(crate) fn blocks(context: &ReportContext<'_>) -> Vec<Block> {
    let table = fault_table(context);
    let faults = if table.is_empty() { Block::Text("This run has no faults.".to_owned()) } else { Block::Table(table) };
    vec![Block::Table(setup_table(context)), faults]
}

/// Describes the workload, including the claims that a comparison adds to `retarget`.
fn describe_workload(context: &ReportContext<'_>) -> String {
    let workload = context.case.workload;
    let has_added_claims =
        workload.name == RETARGET.name && context.operations.iter().any(|operation| operation.f() == "claim");
    format!("{}: {}{}", workload.name, workload.about, if has_added_claims { ", and claim new aliases" } else { "" })
}

/// Returns a table of the run's settings and size.
fn setup_table(context: &ReportContext<'_>) -> CaptionedTable {
    let (case, results) = (context.case, context.results);
    let effective_count = results.effects.iter().filter(|effect| effect.is_effective()).count();
    let mut table = CaptionedTable::new_text("Test setup", &["item", "value"]);
    let mut add_row =
        |name: &str, value: String| table.add_row([name.to_owned(), formatting::truncate_to(&value, 300)]);
    add_row("system", format!("{}: {}", case.system.name, case.system.about));
    add_row("trade-off", format!("gives up {}", case.system.gives_up));
    add_row("workload", describe_workload(context));
    add_row("nemesis", case.nemeses_and_thresholds().replace(',', "+"));
    add_row("faults (planned, effective)", format!("{}, {effective_count}", results.effects.len()));
    if let Some(disks) = case.describe_slow_disks() {
        add_row("slow disks (whole run)", disks);
    }
    add_row("seed", case.seed.to_string());
    add_row("nodes, clients", format!("{}, {}", case.nodes.len(), case.scripts.len()));
    let operations_during_faults =
        total_operations(&results.stats.overall).saturating_sub(total_operations(&results.stats.outside));
    add_row("operations that overlap a fault", operations_during_faults.to_string());
    let keys: BTreeSet<_> = context.operations.iter().map(Operation::key).collect();
    add_row("keys used", keys.len().to_string());
    add_row("messages sent", results.messages.to_string());
    add_row("simulated time", formatting::format_timestamp(results.simulated));
    table
}

/// Formats an effect count, such as `1 message blocked` or `2 messages blocked`. `key` is a key of `hits` in
/// `results.json`.
fn format_effect_count(count: u64, key: &str) -> String {
    match EFFECT_LABELS.iter().find(|(label_key, ..)| *label_key == key) {
        Some((_, noun, effect)) => format!("{} {effect}", formatting::format_count(count, noun)),
        None if (count, key) == (1, "processes killed") => "1 process killed".to_owned(),
        None => format!("{count} {key}"),
    }
}

/// Returns a table of the faults and their effects. Faults that had no effect are marked.
fn fault_table(context: &ReportContext<'_>) -> CaptionedTable {
    let headings = ["fault", "from", "to", "description", "effect"];
    let mut table = CaptionedTable::new_text("Faults and their effects", &headings);
    for (effect, fault) in context.results.effects.iter().zip(context.faults()) {
        let counts: Vec<String> = effect.hits.iter().map(|(key, count)| format_effect_count(*count, key)).collect();
        let [from, to] = fault.timestamps();
        let class = if fault.is_effective { "" } else { "missed" };
        table.push(
            RowAttributes { class, ..RowAttributes::default() },
            [
                fault.step_id.to_string(),
                from,
                to,
                formatting::truncate_to(&fault.clause, 200),
                if counts.is_empty() { "no message or operation affected".to_owned() } else { counts.join(", ") },
            ],
        );
    }
    table.truncated(MAX_ROWS)
}
