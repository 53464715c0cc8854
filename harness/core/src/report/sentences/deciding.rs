//! The first sentences of the `Cause` line: the deciding event, and why the write had not arrived.

use netsplit_nemesis::Step;
use netsplit_runtime::annotations::storage::{StoredValue, Version};

use super::account::{describe_role, describe_stop, format_hosts, quote, quote_text};
use super::formatting::{format_duration, name_operation};
use crate::plan::to_millis;
use crate::report::facts::account::loss::{Arrival, Loss, LossKind};
use crate::report::facts::account::operations::{is_read, precedes};
use crate::report::facts::account::{Account, FactKind, Miss, Write};
use crate::report::facts::context::ReportContext;
use crate::report::facts::message_trace::target_hosts;
use crate::report::facts::replicas::Durability;

/// Returns the clauses about the deciding event, without capital letters and periods.
pub(super) fn clauses(context: &ReportContext<'_>, account: &Account<'_>) -> Vec<String> {
    let Some(miss) = &account.miss else {
        return account
            .facts
            .iter()
            .filter(|fact| fact.is_deciding)
            .map(|fact| account.clause(context, fact))
            .collect();
    };

    let writer = Writer { context, account, miss };
    let event = match &miss.loss {
        Some(loss) if loss.is_final || matches!(loss.kind, LossKind::Overruled { .. }) => writer.describe_loss(loss),
        _ => writer.describe_miss(),
    };
    [event].into_iter().chain(writer.describe_reason()).collect()
}

struct Writer<'a, 'r> {
    context: &'a ReportContext<'r>,
    account: &'a Account<'a>,
    miss: &'a Miss,
}

impl Writer<'_, '_> {
    fn name(&self, index: Option<u64>) -> String {
        self.context.operation(index).map_or_default(name_operation)
    }

    fn name_write(&self) -> String {
        match &self.miss.write {
            Write::Value(_, value) => quote_text(&StoredValue::new(value)),
            Write::Entry(index, _) => format!("entry {index}"),
            Write::Delete(index) => format!("delete #{index}"),
            Write::Increment(index) => format!("increment #{index}"),
        }
    }

    /// Says which hosts had the write, and which hosts the request consulted.
    fn describe_miss(&self) -> String {
        let Miss { proof, holders, lookups, .. } = self.miss;
        let write = self.name_write();
        let holders = match holders.len() {
            0 => "no host".to_owned(),
            count
                if count < self.account.replicas.len()
                    && self.account.is_known(proof.as_ref().unwrap_or(&lookups[0]).at) =>
            {
                format!("only {}", format_hosts(holders))
            }
            _ => format_hosts(holders),
        };

        let observer = self.name(lookups[0].operation);
        let consulted = format_hosts(&lookups.iter().map(|lookup| lookup.hosts[0].clone()).collect::<Vec<_>>());
        let lookup = match &lookups[0].kind {
            FactKind::Elected(role) => format!("{consulted} became {} without it", describe_role(role)),
            FactKind::Read => format!("{observer} consulted {consulted}{}", self.describe_gap()),
            _ => format!("{observer} was served by {consulted}{}", self.describe_gap()),
        };

        match proof.as_ref().map(|proof| (&proof.kind, self.name(proof.operation))) {
            Some((FactKind::Committed(_), _)) => format!("{write} was committed when {holders} had it, and {lookup}"),
            Some((FactKind::Read, read)) => format!("{read} found {write} when {holders} had it, and then {lookup}"),
            Some(_) if self.miss.is_superseded && self.miss.holders.is_empty() => {
                format!("{write} was acknowledged after a concurrent write had won over it, and {lookup}")
            }
            Some(_) => format!("{write} was acknowledged when {holders} had it, and {lookup}"),
            None if self.miss.holders.is_empty() => {
                format!("{observer} consulted {consulted} before any host had stored {write}")
            }
            None => format!("{holders} had {write} when {lookup}"),
        }
    }

    /// Returns a relative clause that says why the consulted hosts did not return the write.
    fn describe_gap(&self) -> String {
        let mut values =
            self.miss.lookups.iter().flat_map(|lookup| &lookup.states).filter_map(|state| state.value.as_ref());
        match values.find(|value| value.is_cached) {
            Some(value) => format!(", which still had {} in its cache", quote_text(value)),
            None if self.miss.is_unapplied => ", which had it only as an unapplied log entry".to_owned(),
            None if self.miss.loss.is_some() && self.miss.lookups.len() == 1 => ", which no longer had it".to_owned(),
            None => ", which lacked it".to_owned(),
        }
    }

    fn describe_loss(&self, loss: &Loss) -> String {
        let write = self.name_write();
        let hosts = format_hosts(&loss.hosts);
        let had_no_other = self.miss.holders.iter().all(|holder| loss.hosts.contains(holder));
        let copies = if loss.hosts.len() == 1 { "copy" } else { "copies" };
        let copies = format!("the {} {copies} of {write}", if had_no_other { "only" } else { "last" });

        let event = match &loss.kind {
            LossKind::Overruled { own, kept, .. } => {
                let version = |value: &StoredValue| value.version.as_ref().map_or_default(ToString::to_string);
                let reason = if version(kept) == version(own) { ", in a tie" } else { "" };
                format!("{} lost to the {} write {} on {hosts}{reason}", quote(own), self.relate(kept), quote(kept))
            }
            _ if loss.is_final => format!("{hosts} had {copies}, and {}", self.describe_drop(loss)),
            _ => format!("{hosts} {}", self.describe_drop(loss)),
        };
        match self
            .context
            .operation(self.miss.lookups[0].operation)
            .filter(|observer| !is_read(observer) && loss.is_final)
        {
            Some(observer) => format!("{event}, so {} did not find it", name_operation(observer)),
            None => event,
        }
    }

    fn describe_drop(&self, loss: &Loss) -> String {
        match &loss.kind {
            LossKind::Stopped { family, durability, is_permanent } => {
                let detail = match (*family, durability) {
                    _ if *is_permanent => " and never restarted",
                    ("amnesia" | "replace" | "resize", _) => "",
                    ("restore", _) => " that lacked the write",
                    (_, Durability::Memory) => " while the write was only in memory",
                    ("power-loss", Durability::Unsynced) => " before the write was synced",
                    _ => " and restarted without the write",
                };
                format!("{}{detail}", describe_stop(family))
            }
            LossKind::Discarded { leader: Some(leader), .. } => {
                format!("discarded the write to follow {leader}, which had become the leader without it")
            }
            _ => {
                let fact = self.account.facts.iter().find(|fact| fact.is_deciding);
                let origin = self.describe_origin(fact.and_then(|fact| fact.trigger));
                match fact.map(|fact| &fact.kind) {
                    Some(FactKind::Changed { value: Some(value), .. }) => {
                        format!("replaced the write with {}{origin}", quote_text(value))
                    }
                    _ => format!("discarded the write{origin}"),
                }
            }
        }
    }

    /// Returns when the write of `kept` happened, relative to the missed write.
    fn relate(&self, kept: &StoredValue) -> &'static str {
        match self.context.writer_of(&kept.text).zip(self.context.operation(self.miss.write.operation())) {
            Some((rival, own)) if precedes(rival, own) => "older",
            Some((rival, own)) if precedes(own, rival) => "later",
            _ => "concurrent",
        }
    }

    /// Says why the write had not arrived, or why it had the lower version.
    fn describe_reason(&self) -> Option<String> {
        match self.miss.loss.as_ref().map(|loss| (loss, &loss.kind)) {
            Some((_, LossKind::Overruled { own, kept, blind_spot })) => match (&own.version, blind_spot) {
                (Some(Version::Timestamp(_)), _) if self.relate(kept) == "older" && kept.version > own.version => {
                    Some("the clocks disagreed, so the newer write got the lower timestamp".to_owned())
                }
                (_, Some(miss)) => Some(Writer { miss, ..*self }.describe_miss()),
                _ => None,
            },
            Some((loss, _)) if !loss.is_final => Some(self.describe_loss(loss)),
            Some((_, LossKind::Discarded { earlier: Some(loss), .. })) => {
                Some(format!("{} had it too, but {}", format_hosts(&loss.hosts), self.describe_drop(loss)))
            }
            Some(_) => self.describe_blockage(),
            None => self.describe_blockage().or_else(|| self.describe_arrival()),
        }
    }

    /// Describes a stopped message between a host that had the write and a host that lacked it.
    fn describe_blockage(&self) -> Option<String> {
        let has_write = |host: &String| self.miss.holders.contains(host);
        let blockages = self.account.facts.iter().filter(|fact| matches!(fact.kind, FactKind::Blocked(_)));
        let blockages = blockages.filter(|fact| match fact.operation {
            Some(_) => fact.operation == self.miss.write.operation() && !fact.peers.iter().all(has_write),
            None => fact.peers.iter().any(|peer| has_write(peer) != has_write(&fact.hosts[0])),
        });
        let blockage = blockages.min_by_key(|fact| !has_write(&fact.hosts[0]))?;
        Some(self.account.clause(self.context, blockage))
    }

    fn describe_arrival(&self) -> Option<String> {
        let Arrival { host, at, message, is_refused } = self.miss.arrival.as_ref()?;
        let lookup = self.miss.lookups.iter().find(|lookup| lookup.hosts[0] == *host)?;
        let verb = match (is_refused, self.miss.is_unapplied) {
            (true, _) => "processed",
            (_, true) => "applied",
            _ => "stored",
        };
        let delay = if *at > lookup.at { format_duration(at.saturating_sub(lookup.at)) } else { "a moment".to_owned() };

        let stop = message.and_then(|position| self.account.lineage[position].stopped_by);
        let is_slow_disk = |step: &Step| {
            let Step { at_ms, lasts_ms, fault, .. } = self.context.recording.resolve_step(step);
            fault.family() == "slow-disk"
                && target_hosts(self.context, step).contains(host)
                && (at_ms..at_ms + lasts_ms).contains(&to_millis(lookup.at))
        };
        let fault = match stop.map(|stop| stop.family) {
            Some("partition") => ", which the partition had delayed",
            _ if self.context.case.schedule.iter().any(is_slow_disk) => ", and its disk was slow",
            _ => "",
        };
        Some(format!("{host} {verb} the write {delay} later{}{fault}", self.describe_origin(*message)))
    }

    fn describe_origin(&self, message: Option<usize>) -> String {
        message.map_or_default(|position| self.account.describe_origin(self.context, &self.account.lineage[position]))
    }
}
