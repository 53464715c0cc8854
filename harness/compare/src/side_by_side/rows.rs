//! Defines the rows of the detailed table, which has the counts behind the overview.

use netsplit_runtime::system::Offer;

use super::figure_cells::add_detailed_rows;
use super::summary::Summary;
use crate::inputs::Situation;
use crate::judge::Overall;
use crate::metrics::anomaly::{DUPLICATE_ALIAS, LOST_WRITE, STALE_READ};
use crate::metrics::claim::Observed;
use crate::metrics::freshness::LOST_DEFINITION;
use crate::metrics::streams::RequestKind;
use crate::table::situations::Kinds;
use crate::table::{Profile, Scorecard};
use crate::wording::cell::TableCell;

/// The name of a row, how it is measured, and its cell for a design.
type Row = (&'static str, &'static str, fn(&Profile) -> TableCell);

const ROWS: &[Row] = &[
    ("Service", "", |profile| TableCell::plain(profile.service())),
    ("Nodes", "The nodes that serve clients, plus any supporting hosts.", nodes),
    ("Claimed guarantee", "The guarantee that the system or its config claims. This row is not a measurement.", claim),
    (
        "Observed",
        "Whether a checker refuted the claim in any run, including those of the search. “Not refuted” \
         is evidence, not proof.",
        |profile| TableCell::new(profile.observed().name(), profile.observed() != Observed::NotRefuted),
    ),
    ("Valid runs", "The runs that passed their checkers. A run in which hosts stay down has no verdict.", |profile| {
        TableCell::new(TableCell::anomalies(profile.runs_with(&[Overall::Valid])).text, profile.failed_runs().hits > 0)
    }),
    ("Lost writes", LOST_DEFINITION, |profile| TableCell::anomaly_share(profile.share(LOST_WRITE))),
    ("Unreplicated writes", "The acknowledged writes that the final reads found at only some nodes.", |profile| {
        TableCell::anomaly_share(profile.unreplicated_writes())
    }),
    (
        "Stale reads, all runs",
        "The successful reads that missed a write which had been acknowledged or read before they began.",
        |profile| TableCell::anomaly_share(profile.share(STALE_READ)),
    ),
    ("Aliases given twice", "The aliases with several acknowledged claims, out of the contested aliases.", |profile| {
        TableCell::anomaly_share(profile.share(DUPLICATE_ALIAS))
    }),
    (
        "Majority availability",
        "The share of successful requests in a long partition, after any failover, at the nodes that reach a majority. A \
         range spans the worst and the best placement of the partition.",
        |profile| TableCell::availability(profile.side(true, |_| true).ends()),
    ),
    ("Minority availability", "The same at the other nodes.", |profile| {
        TableCell::availability(profile.side(false, |_| true).ends())
    }),
    ("Read latency", "The p50 and the p99 of the plain reads without faults.", |profile| {
        latency(profile, RequestKind::is_read)
    }),
    ("Read + click latency", "The same for a read that also counts a click.", |profile| {
        if profile.lacks(Offer::Count) {
            return TableCell::not_measured();
        }
        latency(profile, |kind| kind == RequestKind::Click)
    }),
    ("Write latency", "The same for an update.", |profile| latency(profile, |kind| kind == RequestKind::Write)),
    ("Other request latency", "The same for other requests, such as transactions and actions.", |profile| {
        latency(profile, |kind| kind == RequestKind::Other)
    }),
];

/// Returns the detailed table, without the rows that were measured for none of the systems.
pub fn summary(profiles: &[Profile], cards: &[Scorecard]) -> Summary {
    let mut summary = Summary::of(cards);
    for (name, method, to_cell) in ROWS {
        summary.add_row(name, method, profiles.iter().map(to_cell));
    }
    if profiles.iter().any(|profile| profile.settings.is_detailed) {
        add_detailed_rows(&mut summary, cards);
    }
    summary
}

fn latency(profile: &Profile, kinds: Kinds) -> TableCell {
    TableCell::latency([50, 99].map(|percent| profile.runs_in(Situation::Healthy).latency(kinds, None, percent)))
}

fn nodes(profile: &Profile) -> TableCell {
    TableCell::plain(match profile.hosts - profile.nodes {
        0 => profile.nodes.to_string(),
        _ if profile.compared_system.system.redis.is_some() => format!("{} + Redis", profile.nodes),
        other_hosts => format!("{} + {other_hosts}", profile.nodes),
    })
}

fn claim(profile: &Profile) -> TableCell {
    match profile.claim() {
        None => TableCell::plain("not checked"),
        Some(claim) if claim.is_disclaimed || profile.is_trade_off() => {
            TableCell::new(format!("less than {}", claim.name), true)
        }
        Some(claim) => TableCell::plain(&claim.name),
    }
}
