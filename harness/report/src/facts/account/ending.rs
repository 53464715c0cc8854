//! Finds how an allowed anomaly ends: when the replicas agree again, and on which value.

use std::collections::BTreeSet;
use std::time::Duration;

use netsplit_checker::Operation;
use netsplit_runtime::annotations::storage::StoredValue;

use super::operations::written_value;
use super::scene::{client_key, names_key};
use super::{Account, Fact, FactKind};
use crate::facts::context::ReportContext;
use crate::facts::replicas::{FOREVER, Replica, ValueCopy};

/// Returns the last fact of an account about one key, unless a host that does not report its values may differ.
pub(super) fn find(context: &ReportContext<'_>, account: &Account<'_>) -> Option<Fact> {
    let anomaly_time = account.facts.iter().map(|fact| fact.until).max()?;
    let is_consulted = |replica: &Replica<'_>| account.readings().any(|reading| reading.host == replica.name);
    let is_gone = |replica: &Replica<'_>| replica.outages.iter().any(|outage| outage.period.end == FOREVER);
    let replicas: Vec<&Replica<'_>> = (account.replicas.iter())
        .filter(|replica| (!replica.copies.is_empty() || is_consulted(replica)) && !is_gone(replica))
        .collect();
    let copies = || replicas.iter().flat_map(|replica| &replica.copies);
    let keys: BTreeSet<&str> = copies().map(|copy| client_key(copy.key)).collect();
    if replicas.len() < 2 || keys.len() != 1 || replicas.iter().any(|replica| !replica.is_reporting) {
        return None;
    }

    let mut times: BTreeSet<Duration> = copies().flat_map(|copy| [copy.period.start, copy.period.end]).collect();
    times.retain(|at| *at <= context.end);
    times.insert(anomaly_time);
    let agreement = times.range(anomaly_time..).find_map(|at| Some((*at, agreeing_holders(&replicas, *at)?)));
    let Some((at, holders)) = agreement else { return find_disagreement(context, &replicas) };

    let (_, copy) = holders[0];
    let is_unchanged = |other: &Duration| {
        agreeing_holders(&replicas, *other).is_some_and(|holders| is_same(&holders[0].1.value, &copy.value))
    };
    let since = times.range(..at).rev().copied().take_while(is_unchanged).last().unwrap_or(at);
    let claim = context.operations.iter().find(|write| {
        names_key(write, copy.key) && written_value(write).as_ref() == Some(&copy.value.text) && write.f() == "claim"
    });
    let kind = FactKind::Agreed {
        value: copy.value.clone(),
        since,
        is_final: times.range(at..).all(is_unchanged),
        claim: claim.map(Operation::index),
    };
    Some(Fact { at, until: at, hosts: holders.iter().map(|(host, _)| (*host).to_owned()).collect(), kind })
}

/// Describes the end of a run in which the replicas never agreed again.
fn find_disagreement(context: &ReportContext<'_>, replicas: &[&Replica<'_>]) -> Option<Fact> {
    // A run without a quiet period gave the replicas no time to agree.
    if context.case.quiet_ms == 0 {
        return None;
    }

    let (caches, stores): (Vec<&Replica<'_>>, Vec<&Replica<'_>>) =
        replicas.iter().partition(|replica| is_cache(replica));
    let (hosts, kind) = match agreeing_holders(&stores, context.end).as_deref() {
        Some([(_, agreed), ..]) => {
            let is_outdated =
                |cache: &&Replica<'_>| cache.copies_at(context.end).any(|copy| !is_same(&copy.value, &agreed.value));
            (caches.into_iter().filter(is_outdated).collect(), FactKind::StillCached)
        }
        _ => (replicas.to_vec(), FactKind::StillDiffered),
    };
    let hosts: Vec<String> = hosts.iter().map(|replica| replica.name.clone()).collect();
    (!hosts.is_empty()).then_some(Fact { at: context.end, until: context.end, hosts, kind })
}

fn is_cache(replica: &Replica<'_>) -> bool {
    !replica.copies.is_empty() && replica.copies.iter().all(|copy| copy.value.is_cached)
}

/// Returns the hosts and their copies, if every replica has the same value at `at`. A cache may also be empty.
fn agreeing_holders<'a, 'r>(replicas: &[&'a Replica<'r>], at: Duration) -> Option<Vec<(&'a str, &'a ValueCopy<'r>)>> {
    let mut holders = Vec::new();
    for replica in replicas {
        match replica.copies_at(at).next_back() {
            Some(copy) => holders.push((replica.name.as_str(), copy)),
            None if is_cache(replica) => {}
            None => return None,
        }
    }

    let (_, first) = holders.first()?;
    holders.iter().all(|(_, copy)| is_same(&copy.value, &first.value)).then_some(holders)
}

fn is_same(a: &StoredValue, b: &StoredValue) -> bool {
    (&a.text, a.visits) == (&b.text, b.visits)
}
