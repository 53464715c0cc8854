//! Counts what a campaign has tested: its scenarios, the faults of each service, and its rules.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use netsplit_programs::config_types::ProgramCluster;
use netsplit_programs::diagnosis::checks::{checker_name, is_reported_as};
use netsplit_programs::diagnosis::records::checks::CheckKind;

use crate::execution::journal::{self, JournalError};
use crate::execution::record::{AssessedRecord, RunOutcome, RunRecord};
use crate::findings::outcome::Outcome;
use crate::registry::Registry;
use crate::report::table::Table;

/// A heading, the way in which the figures are counted, and the figures.
pub(crate) type CoverageTable = (&'static str, &'static str, Table);

/// Returns the tables that have rows.
pub(crate) fn tables(outcome: &Outcome, journal_path: &Path) -> Result<Vec<CoverageTable>, JournalError> {
    let mut tables = Vec::new();
    if let Some(cluster) = &outcome.campaign.cluster {
        let method = "The number of conclusive runs whose plan aims a fault at the service. A partition counts for \
                      both of its sides. Faults that choose their target during the run are not counted, nor are \
                      faults that were aimed at a call and hit none.";
        tables.push(("Services", method, services(outcome, cluster, journal_path)?));
        tables.push(("Rules", "A run is valid only if every rule saw data and held.", rules(outcome, cluster)));
    }
    tables.push((
        "Faults",
        "A fault takes effect if it affects a message, an operation or a process.",
        scenarios(outcome),
    ));
    tables.retain(|(.., table)| !table.rows.is_empty());
    Ok(tables)
}

fn scenarios(outcome: &Outcome) -> Table {
    let mut table = Table::new(&["scenario", "runs", "valid", "failed", "faults", "took effect"]);
    for cell in &outcome.cells {
        let tally = &cell.runs;
        let counts = [tally.runs(), tally.valid, tally.failed_runs(), tally.faults, tally.effective];
        table.rows.push(std::iter::once(cell.cell.to_string()).chain(counts.map(|count| count.to_string())).collect());
    }
    table
}

/// The journal has no plans, so they are generated again from their seeds.
fn services(outcome: &Outcome, cluster: &ProgramCluster, journal_path: &Path) -> Result<Table, JournalError> {
    let registry = Registry::builtin();
    let mut run_counts: BTreeMap<String, BTreeMap<&str, u64>> = BTreeMap::new();
    for entry in journal::assessed_records(journal_path)? {
        let AssessedRecord { record, coverage, .. } = entry?;
        let is_conclusive = record.is_conclusive();
        let RunRecord { canary: false, cell, seed, ended: RunOutcome::Judged(_), .. } = record else { continue };
        let Ok(case) = outcome.campaign.run_params(&cell, seed).generate_case(&registry) else { continue };
        let mut families: BTreeMap<&str, BTreeSet<&str>> = BTreeMap::new();
        for node in case.nodes.iter().filter(|node| !cluster.is_job_node(node)) {
            let steps = case.schedule.iter().filter(|step| !coverage.missed_calls.contains(&step.id));
            let faults = steps.map(|step| &step.fault).filter(|fault| {
                let is_cut_off = |peer: &String| fault.blocks(&[], node, peer) || fault.blocks(&[], peer, node);
                is_conclusive && (fault.resolve_targets(None).contains(node) || case.nodes.iter().any(is_cut_off))
            });
            let service = families.entry(cluster.service_name_of(node).unwrap_or(node)).or_default();
            for fault in faults {
                service.insert(fault.family());
            }
        }
        for (service, families) in families {
            let counts = run_counts.entry(service.to_owned()).or_default();
            for family in families {
                *counts.entry(family).or_default() += 1;
            }
        }
    }
    let mut table = Table::new(&["service", "faults (runs)"]);
    for (service, counts) in run_counts {
        let counts: Vec<String> = counts.iter().map(|(family, count)| format!("{family} ({count})")).collect();
        table.rows.push(vec![service, if counts.is_empty() { "none".to_owned() } else { counts.join(", ") }]);
    }
    Ok(table)
}

fn rules(outcome: &Outcome, cluster: &ProgramCluster) -> Table {
    let mut table = Table::new(&["rule", "kind", "result"]);
    for (kind, name, _) in cluster.application.checks() {
        let findings = outcome.findings.iter().filter(|finding| is_reported_as(kind, name, &finding.signature));
        let broken_count: u64 = findings.map(|finding| finding.runs).sum();
        let result = match kind {
            CheckKind::Sometimes if outcome.campaign.shard.is_partial() || outcome.runs.conclusive_runs() == 0 => {
                "not decided".to_owned()
            }
            CheckKind::Sometimes if outcome.never_observed.contains(&crate::untrusted::sanitize(name, 120)) => {
                "never observed".to_owned()
            }
            CheckKind::Sometimes => "observed".to_owned(),
            _ if outcome.runs.valid == 0 => format!("broken in {broken_count} of {} runs", outcome.runs.runs()),
            _ => format!(
                "broken in {broken_count} of {} runs, held in at least {}",
                outcome.runs.runs(),
                outcome.runs.valid
            ),
        };
        table.rows.push(vec![name.to_owned(), checker_name(kind).to_owned(), result]);
    }
    table
}
