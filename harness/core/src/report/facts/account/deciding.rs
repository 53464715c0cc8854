//! Finds the one event that decided an anomaly, from the hosts that had a write and the hosts that a request consulted.
//!
//! A stale read, an undercount and an alias that is given twice are all a [`Miss`]. If a host had the write before it was
//! missed, or was offered it, the [`Loss`] of that copy is the deciding event instead.

use std::time::Duration;

use netsplit_checker::{Operation, Outcome};
use netsplit_runtime::annotations::storage::StoredValue;

use super::holdings::{Holding, Write, hosts};
use super::loss::{Arrival, Loss, LossKind, LossSearch};
use super::operations::{is_read, only_observes, precedes, written_value};
use super::scene::client_key;
use super::{Fact, FactKind, Scene};
use crate::report::facts::replicas::FOREVER;

/// An operation or an election that went ahead without a write.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Miss {
    /// The write.
    pub write: Write,
    /// The response or the commit that had made the write known, if that came first.
    pub proof: Option<Fact>,
    /// The hosts that had the write at the time of the proof, or else at the first lookup.
    pub holders: Vec<String>,
    /// The lookups of the operation, or else its response or the election.
    pub lookups: Vec<Fact>,
    /// The loss that kept the write from the lookups.
    pub loss: Option<Loss>,
    pub(crate) arrival: Option<Arrival>,
    /// Whether a consulted host had the write in its log.
    pub(crate) is_unapplied: bool,
    /// Whether a host had preferred a client's next update to the write at the time of the proof.
    pub(crate) is_superseded: bool,
    /// Whether a host had the write when the run ended.
    pub(crate) survives: bool,
}

impl Miss {
    /// Returns the miss that explains the anomaly. `facts` are the events of the scene, before they are abridged.
    pub(super) fn find(scene: &Scene<'_, '_>, facts: &[Fact]) -> Option<Miss> {
        if let Some((index, violation)) = scene.disputed_index().zip(scene.violation) {
            let write = Write::Entry(index, violation.first.term);
            let is_later = |fact: &&Fact| matches!(fact.kind, FactKind::Elected(_)) && violation.first.at <= fact.at;
            return facts.iter().filter(is_later).find_map(|election| Miss::new(scene, facts, &write, &[election]));
        }

        // Each of two racing writes misses the other. The miss of the write that was stored first tells more.
        let suspects = suspects(scene).into_iter();
        let misses = suspects.filter_map(|(write, observer)| Miss::by(scene, facts, &write, observer));
        let mut miss = misses.min_by_key(|miss| (miss.loss.is_none(), miss.holders.is_empty()))?;

        if let Some(Loss { kind: LossKind::Overruled { kept, blind_spot, .. }, .. }) = &mut miss.loss {
            *blind_spot = Miss::between(scene, facts, &miss.write, kept).map(Box::new);
        }
        Some(miss)
    }

    /// Returns how `write` and the write of the value `kept` came to conflict: one of them missed the other.
    fn between(scene: &Scene<'_, '_>, facts: &[Fact], write: &Write, kept: &StoredValue) -> Option<Miss> {
        let rival = scene.context.writer_of(&kept.text)?.index();
        let pairs = [(&Write::Value(rival, kept.text.clone()), write.operation()?), (write, rival)];
        let misses = pairs.into_iter().filter_map(|(write, observer)| Miss::by(scene, facts, write, observer));
        let misses = misses.filter(|miss| miss.lookups[0].kind == FactKind::Read && miss.loss.is_none());
        misses.min_by_key(|miss| miss.holders.is_empty())
    }

    /// Returns how the operation `observer` missed `write`, if it did.
    fn by(scene: &Scene<'_, '_>, facts: &[Fact], write: &Write, observer: u64) -> Option<Miss> {
        let own = |kind| facts.iter().filter(move |fact| fact.kind == kind && fact.operation == Some(observer));
        let key = scene.missed.as_ref().map(|missed| &missed.key).filter(|key| scene.keys.contains(*key));
        let has_key = |read: &&Fact| key.is_none_or(|key| read.states[0].key.as_deref().map(client_key) == Some(key));
        let reads: Vec<&Fact> = own(FactKind::Read).filter(has_key).collect();
        let lookups = if reads.is_empty() { own(FactKind::Responded).collect() } else { reads };
        Miss::new(scene, facts, write, &lookups)
    }

    fn new(scene: &Scene<'_, '_>, facts: &[Fact], write: &Write, lookups: &[&Fact]) -> Option<Miss> {
        let first_lookup = lookups.iter().min_by_key(|lookup| (lookup.at, lookup.order))?;
        let holdings = write.holdings(scene);
        let proof = find_proof(scene, facts, write, &holdings, first_lookup);
        let moment = proof.unwrap_or(first_lookup);

        // A log keeps an entry after the host has applied it, and after the host has replaced its value.
        let is_applied = |entry: &Holding<'_, '_>| {
            let mut values =
                holdings.iter().filter(|own| own.states.is_some() && own.replica.name == entry.replica.name);
            entry.states.is_none()
                && values.any(|own| entry.period.contains(&own.period.start) && own.period.end < first_lookup.at)
        };
        let found: Vec<_> =
            holdings.iter().filter(|holding| holding.is_found_by(lookups) && !is_applied(holding)).collect();
        let search = LossSearch { scene, facts, write, holdings: &holdings, lookups };
        let loss = match found.iter().find(|holding| holding.states.is_some() || matches!(write, Write::Entry(..))) {
            Some(holding) => Some(search.outvoted(holding)?),
            None if found.is_empty() => search.dropped(FOREVER).or_else(|| search.rejected()),
            None => None,
        };
        Some(Miss {
            write: write.clone(),
            proof: proof.cloned(),
            holders: hosts(holdings.iter().filter(|holding| holding.includes(moment))),
            lookups: lookups.iter().copied().cloned().collect(),
            loss,
            arrival: search.arrival(),
            is_unapplied: !found.is_empty(),
            is_superseded: search.is_superseded_by(moment.at),
            survives: search.survives(),
        })
    }

    /// Returns whether `fact` is the deciding event, or a part of it.
    pub(super) fn is_decided_by(&self, fact: &Fact) -> bool {
        let Some(loss) = self.loss.as_ref().filter(|loss| self.lookups.iter().all(|lookup| lookup.at != loss.at))
        else {
            return self.lookups.contains(fact);
        };
        let is_loss = match fact.kind {
            FactKind::Stopped(_) => matches!(loss.kind, LossKind::Stopped { .. }),
            FactKind::Changed { .. } | FactKind::Unlogged(_) => true,
            _ => false,
        };
        let is_refusal =
            self.write.is_refused_in(fact) && self.holders.iter().all(|holder| !loss.hosts.contains(holder));
        (is_refusal || is_loss && fact.at == loss.at) && loss.hosts.contains(&fact.hosts[0])
    }

    /// Returns the time of the deciding event.
    pub(crate) fn time(&self) -> Duration {
        let last_lookup = self.lookups.iter().map(|lookup| lookup.at).max();
        self.loss.as_ref().map(|loss| loss.at).or(last_lookup).unwrap_or_default()
    }

    /// Returns whether a host had the write, was consulted, or led without the write.
    pub(crate) fn involves(&self, host: &String) -> bool {
        let has_part_in = |loss: &Loss| match &loss.kind {
            LossKind::Discarded { leader, .. } if leader.as_ref() == Some(host) => true,
            LossKind::Overruled { blind_spot: Some(miss), .. } if miss.involves(host) => true,
            _ => loss.hosts.contains(host),
        };
        self.holders.contains(host)
            || self.lookups.iter().any(|lookup| lookup.hosts.contains(host))
            || self.loss.as_ref().is_some_and(has_part_in)
    }
}

/// Returns the writes that may have been missed, each with the operation that may have missed it, most likely first.
fn suspects(scene: &Scene<'_, '_>) -> Vec<(Write, u64)> {
    if let Some(missed) = &scene.missed {
        let mut suspects = vec![(Write::Value(missed.write.index(), missed.value.clone()), missed.observer.index())];
        let rival = written_value(&missed.observer).filter(|_| !precedes(&missed.witness, &missed.observer));
        suspects.extend(rival.map(|value| (Write::Value(missed.observer.index(), value), missed.write.index())));
        return suspects;
    }

    if scene.anomaly == "above-upper-bound" {
        return Vec::new();
    }

    let is_divergence = scene.anomaly == "divergence";
    let (reads, mut writes): (Vec<&Operation<'_>>, Vec<_>) =
        scene.operations.iter().rev().partition(|own| is_read(own));
    writes.retain(|write| write.outcome() != Outcome::Fail && Some(write.index()) != scene.context.culprit());
    // A read may miss a write that a client has replaced.
    let is_replaced = |write: &&Operation<'_>| {
        let mut later =
            scene.operations.iter().filter(|other| precedes(write, other) && other.is_ok() && !only_observes(other));
        later.any(|other| matches!(other.f(), "delete" | "write") && other.key() == write.key())
    };
    writes.retain(|write| !is_divergence || !is_replaced(write));
    let mut observers = if is_divergence { reads } else { Vec::from_iter(scene.operation(scene.context.culprit())) };
    // An increment that starts from a lost count reaches a count that the other hosts already have.
    observers.extend(writes.iter().filter(|_| scene.is_about_counts));

    let mut suspects = Vec::new();
    for observer in observers {
        for operation in writes.iter().filter(|write| write.index() < observer.index()) {
            let write = match written_value(operation) {
                _ if scene.is_about_counts => Write::Increment(operation.index()),
                _ if operation.f() == "delete" => Write::Delete(operation.index()),
                Some(value) if is_divergence => Write::Value(operation.index(), value),
                _ => continue,
            };
            suspects.extend((!write.holdings(scene).is_empty()).then_some((write, observer.index())));
        }
    }
    suspects
}

/// Returns the first event before `lookup` that made the write known: its acknowledgment, its commit, or a read of it.
fn find_proof<'f>(
    scene: &Scene<'_, '_>,
    facts: &'f [Fact],
    write: &Write,
    holdings: &[Holding<'_, '_>],
    lookup: &Fact,
) -> Option<&'f Fact> {
    let observer = scene.operation(lookup.operation);
    let is_earlier = |fact: &Fact| {
        scene.operation(fact.operation).zip(observer).is_some_and(|(own, observer)| precedes(own, observer))
    };
    let finds_write = |read: &Fact| holdings.iter().any(|holding| holding.is_found_by(&[read]));

    let first_of =
        |is_proof: &dyn Fn(&Fact) -> bool| facts.iter().filter(|fact| is_proof(fact)).min_by_key(|fact| fact.at);
    first_of(&|fact| matches!(fact.kind, FactKind::Committed(_)))
        .or(first_of(&|fact| {
            fact.kind == FactKind::Responded && fact.operation == write.operation() && is_earlier(fact)
        }))
        .or(first_of(&|fact| fact.kind == FactKind::Read && is_earlier(fact) && finds_write(fact)))
}

/// Returns the position of the deciding event of an anomaly that is not a miss: the repetition of a request, or else the
/// last decision that a node reported.
pub(super) fn find_other(scene: &Scene<'_, '_>, facts: &[Fact]) -> Option<usize> {
    let repeats = |fact: &Fact, earlier: &Fact| match (&fact.kind, &earlier.kind) {
        (FactKind::Changed { key, .. }, FactKind::Changed { key: earlier_key, .. }) => {
            (key, &fact.hosts, fact.operation) == (earlier_key, &earlier.hosts, earlier.operation)
                && fact.operation.is_some()
        }
        (FactKind::Logged(entry), FactKind::Logged(own)) => own.operation == entry.operation && own.index < entry.index,
        _ => false,
    };
    let is_repetition = |(position, fact): (usize, &Fact)| {
        let is_duplicate = fact.trigger.is_some_and(|position| scene.messages[position].is_duplicate);
        is_duplicate || scene.is_about_counts && facts[..position].iter().any(|earlier| repeats(fact, earlier))
    };
    let last_decision = facts.iter().rposition(|fact| matches!(fact.kind, FactKind::Decided(_)));
    facts.iter().enumerate().position(is_repetition).or(last_decision)
}
