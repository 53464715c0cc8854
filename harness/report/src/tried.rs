//! What was tried: the system, the load, and every fault with what it hit.

use super::document::Block;
use super::story::Story;
use super::table::captioned::{CaptionedTable, MarkedRow};
use super::words;
use crate::judge::attempted;

const MOST_ROWS: usize = 60;

/// The stable keys of a fault's `hits`, each with its description in the singular and in the plural.
const HITS: &[(&str, &str, &str)] = &[
    ("bits flipped", "bit flipped", "bits flipped"),
    ("bytes lost", "byte lost", "bytes lost"),
    ("connections refused", "connection refused", "connections refused"),
    ("messages blocked", "message blocked", "messages blocked"),
    ("messages damaged", "message corrupted", "messages corrupted"),
    ("messages delayed", "message delayed", "messages delayed"),
    ("messages doubled", "message duplicated", "messages duplicated"),
    ("messages kept waiting", "message kept waiting", "messages kept waiting"),
    ("messages late", "message delayed", "messages delayed"),
    ("messages lost", "message lost", "messages lost"),
    ("messages overtaken", "message reordered", "messages reordered"),
    ("messages queued", "message queued", "messages queued"),
    ("messages repeated late", "message delivered again later", "messages delivered again later"),
    ("operations during the cut", "operation during the partition", "operations during the partition"),
    ("operations interrupted", "operation interrupted", "operations interrupted"),
    ("operations under a wrong clock", "operation under clock skew", "operations under clock skew"),
    ("processes killed", "process killed", "processes killed"),
    ("slow syncs", "sync slowed down", "syncs slowed down"),
    ("syncs failed", "sync failed", "syncs failed"),
    ("syncs interrupted", "sync interrupted", "syncs interrupted"),
    ("syncs that did nothing", "sync ignored", "syncs ignored"),
    ("threads held up", "thread delayed", "threads delayed"),
    ("unsynced bytes lost", "unsynced byte lost", "unsynced bytes lost"),
    ("writes refused", "write refused", "writes refused"),
];

/// The part.
pub(super) fn blocks(story: &Story<'_>) -> Vec<Block> {
    let mut blocks = vec![Block::Table(run(story))];
    let faults = faults(story);
    blocks.push(if faults.is_empty() {
        Block::Text("This run has no faults.".to_owned())
    } else {
        Block::Table(faults)
    });
    blocks
}

/// The size of the run.
fn run(story: &Story<'_>) -> CaptionedTable {
    let (case, results) = (story.case, story.results);
    let hits = results.effects.iter().filter(|effect| effect.is_effective()).count();
    let mut table = CaptionedTable::words("Test setup", &["item", "value"]);
    let mut row = |name: &str, value: String| table.row([name.to_owned(), words::clipped_to(&value, 300)]);
    row("system", format!("{}: {}", case.system.name, case.system.about));
    row("trade-off", format!("gives up {}", case.system.gives_up));
    row("workload", format!("{}: {}", case.workload.name, case.workload.about));
    row("nemesis", case.nemesis.clone());
    row("faults (planned, effective)", format!("{}, {hits}", results.effects.len()));
    if let Some(disks) = case.slow_disks() {
        row("slow disks (whole run)", disks);
    }
    row("seed", case.seed.to_string());
    row("nodes, clients", format!("{}, {}", case.nodes.len(), case.scripts.len()));
    let during = attempted(&results.stats.overall).saturating_sub(attempted(&results.stats.outside));
    row("operations that overlap a fault", during.to_string());
    row("keys used", objects(story).to_string());
    row("messages sent", results.messages.to_string());
    row("simulated time", words::at(results.simulated));
    table
}

fn objects(story: &Story<'_>) -> usize {
    let keys: std::collections::BTreeSet<_> =
        story.operations.iter().map(|operation| &operation.invocation.key).collect();
    keys.len()
}

/// Returns `1 message blocked` or `2 messages blocked`. `key` is a key of `hits` in `results.json`.
fn hit(count: u64, key: &str) -> String {
    match HITS.iter().find(|(known, ..)| *known == key) {
        Some((_, singular, _)) if count == 1 => format!("1 {singular}"),
        Some((.., plural)) => format!("{count} {plural}"),
        None => format!("{count} {key}"),
    }
}

/// Every fault with what it hit, or with a mark that it hit nothing.
fn faults(story: &Story<'_>) -> CaptionedTable {
    let head = ["fault", "from", "to", "description", "effect"];
    let mut table = CaptionedTable::words("Faults and their effects", &head);
    for (effect, fault) in story.results.effects.iter().zip(story.faults()) {
        let at = |ms: u64| words::at(std::time::Duration::from_millis(ms));
        let (from, to) = effect.window_ms;
        let hits = effect.hits.iter().map(|(what, count)| hit(*count, what));
        let hit = match hits.collect::<Vec<_>>() {
            hits if hits.is_empty() => "no message or operation affected".to_owned(),
            hits => hits.join(", "),
        };
        table.push(MarkedRow {
            class: if effect.is_effective() { "" } else { "missed" },
            cells: vec![effect.step.to_string(), at(from), at(to), words::clipped_to(&fault.clause, 200), hit],
            ..MarkedRow::default()
        });
    }
    table.at_most(MOST_ROWS)
}
