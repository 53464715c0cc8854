//! Puts the guarantee and the anomalies of a scorecard into the few words of a cell.

use netsplit_nemesis::family::Family;
use netsplit_runtime::system::Offer;

use super::cell::TableCell;
use super::figure_text::{format_estimate, format_value};
use super::terms::{anomaly, during, format_tenths, gap_with, weakness};
use crate::inputs::Situation;
use crate::report::formatting::format_count;
use crate::statistics::Estimate;
use crate::table::Scorecard;
use crate::table::figures::{DUPLICATE_ALIASES, Figure, LOST_WRITES, MISSED_NEW_LINKS, RPO, STALE_AGE, TAKEDOWN};
use crate::table::scorecard::{Guarantee, Property, SHORTENER};
use crate::table::sightings::{Cause, Sightings};
use crate::table::situations::SituationRow;

const UNBOUNDED: &str = "unbounded in a partition";

/// The text for an anomaly that no run showed, but that neither a guarantee nor the search rules out.
pub(crate) const NONE_SEEN: &str = "none seen";

pub(crate) const IF_CLOCKS_AGREE: &str = "if clocks agree";

pub(crate) fn guarantee(card: &Scorecard) -> TableCell {
    match &card.guarantee {
        Guarantee::Unchecked => weakness("not checked"),
        Guarantee::Refuted { .. } => anomaly("** REFUTED **"),
        Guarantee::KnownBug => anomaly("known bug"),
        Guarantee::TradedAway { name, excluded_fault: Some(family), .. } => {
            weakness(format!("{name}, not under {family}"))
        }
        Guarantee::TradedAway { name, .. } => weakness(name),
        Guarantee::Untested { name, faults } => weakness(format!("{name}, {}", describe_untested(faults))),
        Guarantee::Disclaimed(name) => weakness(format!("less than {name}")),
        Guarantee::Holds { name, excluded_faults, needs_clocks } if !excluded_faults.is_empty() => {
            let clocks = if *needs_clocks { format!(" {IF_CLOCKS_AGREE}") } else { String::new() };
            weakness(format!("{name}{clocks}, not under {}", excluded_faults.join(" or ")))
        }
        Guarantee::Holds { name, needs_clocks: true, .. } => weakness(format!("{name} {IF_CLOCKS_AGREE}")),
        Guarantee::Holds { name, .. } if card.is_example => TableCell::plain(name),
        Guarantee::Holds { name, .. } => TableCell::plain(format!("{name} (no violation seen)")),
    }
}

/// Returns the regions that take acknowledged writes with them, as in `virginia`, or `None` if no region does.
pub(crate) fn regions_with_data_loss(card: &Scorecard) -> Option<String> {
    let rpo = card.value(&RPO).filter(|rpo| *rpo > 0.0)?;
    let has_loss = |index: &usize| card.estimate(&RPO, Some(*index)).is_some_and(|rpo| rpo.value > 0.0);
    let regions: Vec<usize> = (0..card.regions.len()).filter(has_loss).collect();
    Some(match regions[..] {
        // The latest writes vanish with the leader, wherever it is.
        [region] if rpo.is_infinite() || !card.defaults.leader => card.regions[region].clone(),
        _ => "a region".to_owned(),
    })
}

/// Returns the failure that permanently loses acknowledged writes, as in `a host fails`.
pub(crate) fn describe_lasting_loss(card: &Scorecard) -> Option<String> {
    let location =
        if card.lost_writes.has(&Cause::HostLoss) { "a host".to_owned() } else { regions_with_data_loss(card)? };
    Some(format!("{location} fails"))
}

/// Lists the circumstances of an anomaly, as in `by partition, power loss`, or returns `None` if it has no example.
fn describe_causes(Sightings { causes, .. }: &Sightings) -> Option<String> {
    Some(match causes.first()? {
        cause @ Cause::NoFault => cause_name(cause).to_owned(),
        _ => format!("by {}", causes.iter().map(cause_name).collect::<Vec<_>>().join(", ")),
    })
}

/// Returns the evidence that an anomaly is absent, in one situation or in all. Only an example system has been tested
/// enough for a guarantee.
pub(crate) fn absence(
    card: &Scorecard,
    property: Property,
    situation: Option<&Situation>,
    if_guaranteed: &str,
) -> String {
    let Sightings { placements, left_out, .. } = card.sightings(property);
    let is_counted = |cause: &&Cause| situation.is_none_or(|situation| **cause == Cause::of_situation(situation));

    match placements.iter().filter(is_counted).count() {
        _ if card.is_example && card.guarantees(property) => if_guaranteed.to_owned(),
        0 => NONE_SEEN.to_owned(),
        count if *left_out == 0 => format!("none in {}", format_count(count, "placement")),
        count if situation.is_some() => format!("none in {count} of the placements"),
        count => format!("none in {count} of {} placements", left_out.saturating_add(count as u128)),
    }
}

/// Returns whether no data can be read without certain hosts.
fn has_single_copy(card: &Scorecard) -> bool {
    let rpo = card.during(&Situation::NodeLoss).and_then(|row| row.estimate(&RPO, None));
    rpo.is_some_and(|rpo| rpo.at_least.is_infinite()) && !card.host_stop.places.is_empty()
}

pub(crate) fn lost_writes(card: &Scorecard) -> TableCell {
    match describe_causes(&card.lost_writes) {
        Some(causes) => anomaly(causes),
        None if card.value(&LOST_WRITES).is_none() => TableCell::not_measured(),
        None => unless_data_is_lost(card, &absence(card, Property::Durability, None, "none")),
    }
}

/// Formats the age of the oldest stale read, rounded up.
pub(crate) fn format_age(age: Estimate) -> String {
    if age.value.is_infinite() {
        format!("{} old", format_estimate(&STALE_AGE, age))
    } else {
        format!("up to {} old", format_tenths(age.value))
    }
}

/// Returns the age of the oldest stale read in any situation, with that situation.
fn oldest_read(card: &Scorecard) -> Option<(&Situation, Estimate)> {
    // After a lost disk, a read is stale because the write is lost.
    let rows = card.situations.iter().filter(|row| !row.situation.is_operation());
    let ages = rows.filter_map(|row| Some((&row.situation, row.estimate(&STALE_AGE, None)?)));

    // Only a partition shows that an age has no limit.
    let rank = |(situation, age): &(&Situation, Estimate)| {
        (age.value, age.value.is_infinite() && **situation == Situation::Partition, age.at_least)
    };
    ages.filter(|(_, age)| age.value > 0.0)
        .reduce(|oldest, other| if rank(&other) > rank(&oldest) { other } else { oldest })
}

pub(crate) fn stale_reads(card: &Scorecard) -> TableCell {
    let Some(causes) = describe_causes(&card.stale_reads) else {
        let searched = absence(card, Property::FreshReads, None, "none");
        return if card.has_checked_reads {
            unseen_stale_read(card, "none", &searched)
        } else {
            TableCell::not_measured()
        };
    };

    let Some((situation, age)) = oldest_read(card) else { return anomaly(causes) };
    let without_faults =
        card.during(&Situation::Healthy).and_then(|row| row.estimate(&STALE_AGE, None)).filter(|age| age.value > 0.0);
    let worst = match situation {
        Situation::Healthy => return anomaly(format_age(age)),
        Situation::Partition if age.value.is_infinite() => UNBOUNDED.to_owned(),
        _ if without_faults.is_some() => format!("{} {}", format_age(age), during(card, situation)),
        _ => format_age(age),
    };

    // An age says more than the fact that reads are stale without faults.
    let mut parts = vec![without_faults.map_or(causes, format_time)];
    parts.extend(card.situations.iter().find_map(|row| describe_expiry(card, row, &STALE_AGE)));
    parts.extend(
        card.during(situation).and_then(|row| describe_expiry(card, row, &STALE_AGE)).is_none().then_some(worst),
    );
    anomaly(parts.join("; "))
}

pub(crate) fn duplicate_aliases(card: &Scorecard) -> TableCell {
    match describe_causes(&card.duplicate_aliases) {
        _ if card.missing_features.contains(&Offer::Claim) => weakness("no aliases"),
        _ if card.duplicate_aliases.has(&Cause::NoFault) => anomaly("if claims race"),
        Some(causes) => anomaly(causes),
        None if card.value(&DUPLICATE_ALIASES).is_some() => {
            unless_data_is_lost(card, &absence(card, Property::UniqueAliases, None, "never"))
        }
        None if card.service == SHORTENER && card.guarantee != Guarantee::Unchecked => gap_with("no alias granted"),
        None => TableCell::not_measured(),
    }
}

/// Returns the words that limit the absence of an anomaly, as in ` unless Redis is lost`. They are the same for every anomaly,
/// because a design that loses its data can also return an old value or give an alias again.
pub(crate) fn condition_of_absence(card: &Scorecard) -> Option<String> {
    Some(match (describe_lasting_loss(card), &card.guarantee) {
        (_, Guarantee::Untested { faults, .. }) => format!(", {}", describe_untested(faults)),
        _ if card.lost_writes.is_ordinary() || card.lost_writes.has(&Cause::ClockSkew) => {
            " unless writes are lost".to_owned()
        }
        (Some(failure), _) => format!(" unless {failure}"),
        _ if has_single_copy(card) => format!(" unless {} is lost", card.host_stop.places.join(" or ")),
        _ if card.during(&Situation::REPLACEMENT).is_some_and(|row| row.lost_writes > 0) => {
            " unless hosts are replaced".to_owned()
        }
        _ => return None,
    })
}

/// Returns the cell of an anomaly that no run showed.
fn unless_data_is_lost(card: &Scorecard, absence: &str) -> TableCell {
    condition_of_absence(card)
        .map_or_else(|| TableCell::plain(absence), |condition| weakness(format!("{absence}{condition}")))
}

/// Returns the cell of a kind of stale read that no run showed. `if_unproven` is its text unless a guarantee rules it out.
fn unseen_stale_read(card: &Scorecard, if_guaranteed: &str, if_unproven: &str) -> TableCell {
    match card.stale_reads.causes.first() {
        None if card.needs_clocks_for_reads() => weakness(format!("{if_guaranteed} {IF_CLOCKS_AGREE}")),
        None if card.is_example && card.guarantees(Property::FreshReads) => unless_data_is_lost(card, if_guaranteed),
        _ => unless_data_is_lost(card, if_unproven),
    }
}

/// Returns a figure about links without faults, and in a partition. Each is `None` unless it is above zero.
fn seen_with_links(card: &Scorecard, figure: &Figure) -> [Option<Estimate>; 2] {
    let estimate = |situation| card.during(&situation)?.estimate(figure, None).filter(|estimate| estimate.value > 0.0);
    [Situation::Healthy, Situation::Partition].map(estimate)
}

pub(crate) fn missed_new_links(card: &Scorecard) -> TableCell {
    match seen_with_links(card, &MISSED_NEW_LINKS) {
        [Some(share), _] => anomaly(format!("{} without faults", format_value(&MISSED_NEW_LINKS, share.value))),
        [None, Some(_)] => anomaly("by partition"),
        _ if card.value(&MISSED_NEW_LINKS).is_some() => unseen_stale_read(card, "never", NONE_SEEN),
        _ => TableCell::not_measured(),
    }
}

pub(crate) fn takedown(card: &Scorecard) -> TableCell {
    let [without_faults, partitioned] = seen_with_links(card, &TAKEDOWN);
    let describe_partition = |time: Estimate| {
        if time.value.is_infinite() { UNBOUNDED.to_owned() } else { format!("{} in a partition", format_time(time)) }
    };
    let after_loss = card.during(&Situation::NodeLoss).and_then(|row| {
        let time =
            row.estimate(&TAKEDOWN, None).filter(|time| time.value > without_faults.map_or(0.0, |time| time.value))?;
        let measured = || format!("{} {}", format_time(time), during(card, &row.situation));
        Some(describe_expiry(card, row, &TAKEDOWN).unwrap_or_else(measured))
    });
    let parts = [without_faults.map(format_time), after_loss, partitioned.map(describe_partition)];
    let parts: Vec<String> = parts.into_iter().flatten().collect();

    match parts[..] {
        _ if card.missing_features.contains(&Offer::Delete) => weakness("no deletion"),
        [] if card.value(&TAKEDOWN).is_some() => unseen_stale_read(card, "none", NONE_SEEN),
        [] => TableCell::not_measured(),
        _ => anomaly(parts.join("; ")),
    }
}

/// Formats the worst case of a time, as in `0.2 s` or `over 1.50 s`.
fn format_time(time: Estimate) -> String {
    if time.value.is_infinite() {
        format!("over {}", format_value(&STALE_AGE, time.at_least))
    } else {
        format_tenths(time.value)
    }
}

/// Describes an age that outlasted the runs of a situation, if a cache's lifetime ends it.
fn describe_expiry(card: &Scorecard, row: &SituationRow, age: &Figure) -> Option<String> {
    let lifetime = row.cache_lifetime.filter(|_| row.value(age).is_some_and(f64::is_infinite))?;
    Some(format!("up to the TTL of {} {}", humantime::format_duration(lifetime), during(card, &row.situation)))
}

pub(crate) fn describe_untested(faults: &[Cause]) -> String {
    format!("untested after {}", faults.iter().map(cause_name).collect::<Vec<_>>().join(" or "))
}

fn cause_name(cause: &Cause) -> &str {
    match cause {
        Cause::NoFault => "even without faults",
        Cause::Partition => "partition",
        Cause::Crash => "crash",
        Cause::PowerLoss => "power loss",
        Cause::Pause => "pause",
        Cause::Named(name) if name == Family::Amnesia.name() => "disk loss (amnesia)",
        Cause::Named(name) => name,
        Cause::HostLoss => "host loss",
        Cause::RegionLoss => "region loss",
        Cause::Race => "races",
        Cause::ClockSkew => "clock skew",
    }
}
