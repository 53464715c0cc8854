//! The grid of designs and requirements.

use netsplit_core::system_name::SystemName;

use super::overview::add_cache_hits;
use super::situations::add_named_rows;
use super::summary::Summary;
use crate::study::{Decision, RequirementResult, Status};
use crate::table::Scorecard;
use crate::wording::cell::TableCell;

/// Returns the grid, with a cell for each design and requirement.
pub(super) fn full_grid(decisions: &[Decision]) -> Summary {
    with_names(decisions, decisions.iter().map(|decision| decision.system.clone()))
}

/// Returns the grid for a terminal, which can need shorter names. The named situations follow the requirements.
pub fn grid(cards: &[Scorecard], decisions: &[Decision]) -> Summary {
    let labels: Vec<&str> = decisions.iter().map(|decision| decision.system.as_str()).collect();
    let mut summary = full_grid(decisions);
    if !summary.fits_terminal() {
        summary = with_names(decisions, labels.iter().map(|label| shorten(label, &labels)));
    }
    let cards = Vec::from_iter(cards);
    add_named_rows(&mut summary, &cards);
    add_cache_hits(&mut summary, &cards);
    summary
}

fn with_names(decisions: &[Decision], names: impl Iterator<Item = String>) -> Summary {
    let mut summary = Summary::without_rows(names);
    for (index, RequirementResult { requirement, .. }) in
        decisions.iter().take(1).flat_map(|first| &first.results).enumerate()
    {
        summary.add_row(requirement, "", decisions.iter().map(|decision| to_cell(&decision.results[index])));
    }
    summary
}

fn to_cell(RequirementResult { status, evidence, .. }: &RequirementResult) -> TableCell {
    match status {
        Status::Met => TableCell::plain(format!("✓ {evidence}")),
        Status::Missed => TableCell::new(format!("✗ {evidence}"), true),
        Status::TooClose => TableCell::plain(format!("? {evidence}")),
        Status::NotMeasured => TableCell::plain("? not measured"),
    }
}

/// Omits the parameters that all variants of the same system share, unless the name is short anyway.
fn shorten(label: &str, labels: &[&str]) -> String {
    const SHORT_LENGTH: usize = 16;
    let names: Vec<SystemName<'_>> = [label].iter().chain(labels).map(|text| SystemName::parse(text)).collect();
    let name = names[0];
    let system = name.base;
    let variants: Vec<Vec<&str>> =
        names.into_iter().filter(|other| other.base == system).map(SystemName::assignments).collect();
    let (shared, own): (Vec<&str>, Vec<&str>) = name
        .assignments()
        .into_iter()
        .partition(|parameter| variants.iter().all(|variant| variant.contains(parameter)));
    if shared.is_empty() || !shared.iter().all(|parameter| parameter.contains('=')) || label.len() <= SHORT_LENGTH {
        return label.to_owned();
    }
    format!("{}…", [&[system][..], &own].concat().join(":"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_shortened_name_keeps_what_distinguishes_it() {
        let labels =
            ["quorum:r=1:w=1:versions=timestamp", "quorum:r=1:w=2:versions=timestamp", "raft:reads=local", "crdt"];
        assert_eq!(
            labels.map(|label| shorten(label, &labels)),
            ["quorum:w=1…", "quorum:w=2…", "raft:reads=local", "crdt"]
        );
    }
}
