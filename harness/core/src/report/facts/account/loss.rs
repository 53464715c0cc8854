//! Finds what became of a missed write: the event in which a host gave it up, or its late arrival.

use std::time::Duration;

use netsplit_checker::Operation;
use netsplit_runtime::annotations::storage::StoredValue;

use super::holdings::{Holding, Write, hosts};
use super::operations::{MissedWrite, precedes, seen_value, text};
use super::{Fact, FactKind, Miss, Scene};
use crate::report::facts::replicas::{Durability, FOREVER};

/// The event in which hosts gave up a write.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Loss {
    /// The time of the event.
    pub at: Duration,
    /// The hosts.
    pub hosts: Vec<String>,
    /// Whether no host has had the write since.
    pub is_final: bool,
    pub(crate) kind: LossKind,
}

#[derive(Clone, Debug)]
pub(crate) enum LossKind {
    /// A fault of this family stopped the hosts.
    Stopped { family: &'static str, durability: Durability, is_permanent: bool },
    /// The hosts preferred the value `kept` to `own`. In `blind_spot`, one of the two writes missed the other.
    Overruled { own: Box<StoredValue>, kept: Box<StoredValue>, blind_spot: Option<Box<Miss>> },
    /// The hosts removed or replaced the write. The `leader` lacked it, maybe because of an `earlier` loss.
    Discarded { leader: Option<String>, earlier: Option<Box<Loss>> },
}

impl LossKind {
    fn overruled(own: &StoredValue, kept: &StoredValue) -> LossKind {
        LossKind::Overruled { own: own.clone().into(), kept: kept.clone().into(), blind_spot: None }
    }
}

impl Loss {
    /// Returns this loss or an earlier one, if a fault caused it.
    fn by_fault(self) -> Option<Loss> {
        match self.kind {
            LossKind::Stopped { .. } => Some(self),
            LossKind::Discarded { earlier, .. } => earlier.map(|earlier| *earlier),
            LossKind::Overruled { .. } => None,
        }
    }
}

/// The first time after its lookup at which a consulted host stored or refused the write.
#[derive(Clone, Debug)]
pub(crate) struct Arrival {
    pub(crate) host: String,
    pub(crate) at: Duration,
    /// The position of the message that brought the write. It can have reached the host before the lookup.
    pub(crate) message: Option<usize>,
    pub(crate) is_refused: bool,
}

/// Searches the holdings of a write for the reason why some lookups did not find it.
pub(super) struct LossSearch<'a, 's, 'r> {
    pub(super) scene: &'a Scene<'s, 'r>,
    pub(super) facts: &'a [Fact],
    pub(super) write: &'a Write,
    pub(super) holdings: &'a [Holding<'a, 'r>],
    pub(super) lookups: &'a [&'a Fact],
}

impl LossSearch<'_, '_, '_> {
    /// Returns whether a client replaced the write with `update`, which the observer missed too. That is not a loss.
    fn is_successor(&self, update: &Operation<'_>) -> bool {
        self.scene.missed.as_ref().is_some_and(|MissedWrite { write, observer, .. }| {
            let seen_write = seen_value(observer).and_then(|seen| self.scene.context.writer_of(&text(seen)));
            // If a checker has counted the write as lost, a concurrent update is where that loss began.
            let follows = if self.scene.anomaly == "lost" { precedes(write, update) } else { !precedes(update, write) };
            update.key() == write.key()
                && follows
                && update.index() != observer.index()
                && seen_write.is_none_or(|seen| seen.index() < update.index())
        })
    }

    fn is_from_successor(&self, value: &StoredValue) -> bool {
        self.scene.context.writer_of(&value.text).is_some_and(|update| self.is_successor(update))
    }

    /// Returns whether a holding ended with the value or the delete of a successor.
    fn is_superseded(&self, holding: &Holding<'_, '_>) -> bool {
        let end = holding.period.end;
        let is_delete = |own: &&Operation<'_>| own.f() == "delete" && own.invocation().time <= end && end < FOREVER;
        match holding.values() {
            Some((_, next)) => self.is_from_successor(next),
            None if holding.outage().is_some() => false,
            None => self.scene.context.operations.iter().filter(is_delete).any(|delete| self.is_successor(delete)),
        }
    }

    fn keeps_successor(&self, fact: &Fact) -> bool {
        matches!(&fact.kind, FactKind::Rejected { kept, .. } if self.is_from_successor(kept))
    }

    /// Returns whether a host had preferred a successor to the write by the time `at`.
    pub(super) fn is_superseded_by(&self, at: Duration) -> bool {
        self.holdings.iter().any(|holding| holding.period.end <= at && self.is_superseded(holding))
            || self
                .facts
                .iter()
                .any(|fact| fact.at <= at && self.write.is_refused_in(fact) && self.keeps_successor(fact))
    }

    /// Returns whether every host reports its values, and none had the write or its successor after the lookups.
    fn is_gone(&self) -> bool {
        let is_over = |holding: &Holding<'_, '_>| {
            !self.is_superseded(holding) && self.lookups.iter().any(|lookup| holding.period.end <= lookup.at)
        };
        self.holdings.iter().all(is_over) && self.scene.replicas.iter().all(|replica| replica.is_reporting)
    }

    /// Returns whether a host had the write when the run ended, if only as a sibling or on the disk of a stopped host.
    pub(super) fn survives(&self) -> bool {
        let context = self.scene.context;
        let is_kept = |Holding { replica, period, .. }: &Holding<'_, '_>| {
            period.end == FOREVER || period.end == context.heal_time() && context.case.dead.contains(&replica.name)
        };
        let last_copies = self.scene.copies().filter(|copy| copy.period.end == FOREVER);
        let mut siblings = last_copies.flat_map(|copy| &copy.value.siblings);
        self.holdings.iter().any(is_kept) || siblings.any(|sibling| self.write.is(&StoredValue::new(sibling)))
    }

    /// Returns whether an event on a host kept the write from the lookups. An election asks hosts that are not recorded.
    fn matters(&self, host: &String, at: Duration) -> bool {
        let is_any_host = self.is_gone() || matches!(self.write, Write::Entry(..));
        self.lookups.iter().any(|lookup| at <= lookup.at && (is_any_host || lookup.hosts.contains(host)))
    }

    pub(super) fn arrival(&self) -> Option<Arrival> {
        let arrival = |host: &str, at, parents, is_refused| {
            let message = self.scene.messages.trigger(parents).map(|message| message.position);
            Arrival { host: host.to_owned(), at, message, is_refused }
        };
        let unseen = self.holdings.iter().filter(|holding| !holding.is_found_by(self.lookups));
        let stored =
            unseen.map(|holding| arrival(&holding.replica.name, holding.period.start, holding.stored_by, false));
        let refusals = self.scene.context.storage().rejections.iter().filter(|refusal| self.write.is(&refusal.offered));
        let arrivals = stored.chain(refusals.map(|refusal| arrival(&refusal.node, refusal.at, refusal.parents, true)));

        let is_late =
            |own: &Arrival| self.lookups.iter().any(|lookup| lookup.hosts[0] == own.host && lookup.at <= own.at);
        arrivals.filter(is_late).min_by_key(|arrival| arrival.at)
    }

    /// Returns the last event before `limit` in which a host gave up a copy that it did not get back before the lookups.
    pub(super) fn dropped(&self, limit: Duration) -> Option<Loss> {
        let is_regained = |holding: &Holding<'_, '_>| {
            let mut own = self.holdings.iter().filter(|other| other.replica.name == holding.replica.name);
            own.any(|other| {
                holding.period.end < other.period.end
                    && self.lookups.iter().any(|lookup| other.period.start <= lookup.at)
            })
        };
        let ended = self.holdings.iter().filter(|own| own.period.end < limit && !own.is_cached && !is_regained(own));
        let ended = ended.filter(|own| !self.is_superseded(own) && self.matters(&own.replica.name, own.period.end));
        let last = ended.clone().max_by_key(|holding| holding.period.end)?;
        let (outage, end) = (last.outage(), last.period.end);

        let kind = match (outage, last.values()) {
            (Some(outage), _) => LossKind::Stopped {
                family: outage.family,
                durability: last.last_durability(),
                is_permanent: outage.period.end == FOREVER,
            },
            (None, Some((own, kept))) if kept.version > own.version => LossKind::overruled(own, kept),
            (None, _) => LossKind::Discarded {
                leader: self.leader_without_write(end),
                earlier: self.dropped(end).and_then(Loss::by_fault).map(Box::new),
            },
        };
        let is_alike =
            |other: &&Holding<'_, '_>| other.period.end == end && other.last_durability() == last.last_durability();
        let hosts = hosts(ended.filter(is_alike));
        Some(Loss { at: outage.map_or(end, |outage| outage.period.start), hosts, is_final: self.is_gone(), kind })
    }

    /// Returns the first refusal of the write, and all hosts that refused it.
    pub(super) fn rejected(&self) -> Option<Loss> {
        let is_refusal = |fact: &&Fact| {
            self.write.is_refused_in(fact) && !self.keeps_successor(fact) && self.matters(&fact.hosts[0], fact.at)
        };
        let first = self.facts.iter().find(is_refusal)?;
        let FactKind::Rejected { offered: own, kept } = &first.kind else { return None };
        let refusals = self.facts.iter().filter(|fact| is_refusal(fact) && fact.kind == first.kind);
        let hosts = refusals.map(|fact| fact.hosts[0].clone()).collect();
        Some(Loss { at: first.at, hosts, is_final: self.is_gone(), kind: LossKind::overruled(own, kept) })
    }

    /// Returns the lookup that found a higher version than the one in `holding`.
    pub(super) fn outvoted(&self, holding: &Holding<'_, '_>) -> Option<Loss> {
        let states = self.lookups.iter().flat_map(|lookup| &lookup.states);
        let values = states.filter_map(|state| Some((state, state.value.as_ref()?)));
        let (_, own) = values.clone().find(|(state, _)| state.host == holding.replica.name)?;
        let (state, kept) =
            values.max_by_key(|(_, value)| &value.version).filter(|(_, kept)| kept.version > own.version)?;
        Some(Loss {
            at: state.at,
            hosts: vec![state.host.clone()],
            is_final: false,
            kind: LossKind::overruled(own, kept),
        })
    }

    fn leader_without_write(&self, at: Duration) -> Option<String> {
        let roles = self.scene.replicas.iter().filter_map(|replica| Some((replica, replica.role_at(at)?)));
        let (leader, _) = roles.filter(|(_, role)| role.is_leader).max_by_key(|(_, role)| role.term)?;
        let copies = self.holdings.iter().filter(|holding| holding.period.contains(&at) || holding.period.end == at);
        (!hosts(copies).contains(&leader.name)).then(|| leader.name.clone())
    }
}
