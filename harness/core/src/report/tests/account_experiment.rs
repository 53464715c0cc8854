//! Tests the causes of an account by experiment: without the message that it blames, a change must not happen at that point.
//! The extended suite shares this file.

use std::time::Duration;

use netsplit_core::recording::Recording;
use netsplit_core::simulate;
use netsplit_runtime::causes::{MessageId, Parents};
use netsplit_runtime::node::monitor::states::StateChange;

use super::ReportContext;
use super::account::Account;

/// The most changes of one account that are tested.
const MAX_EFFECTS: usize = 5;

/// A claim that a message caused a change.
#[derive(Debug)]
struct Effect {
    message: MessageId,
    host: String,
    at: Duration,
    key: String,
}

/// The result of one experiment.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Verdict {
    /// The change did not happen at that point.
    Confirmed,
    /// Another message caused the same change at the same instant, as when two peers gossip one value.
    Substituted,
}

/// Repeats the run once for each blamed message. The error is a change that happened without any message.
pub(crate) fn check(context: &ReportContext<'_>, account: &Account<'_>) -> Result<Vec<Verdict>, String> {
    let check_effect = |effect: &Effect| {
        let original_changes = changes(context.recording, effect);
        let remaining_changes = changes(&simulate::run_without_message(context.case, effect.message), effect);

        // Two concurrent reads can cache one value, but an account specifies the read.
        let identify = |(value, parents): &(Option<String>, Parents)| (value.clone(), parents.operation);
        let is_repeated = original_changes.iter().map(identify).eq(remaining_changes.iter().map(identify));
        if !original_changes.is_empty() && !is_repeated {
            return Ok(Verdict::Confirmed);
        }
        if remaining_changes.iter().any(|(_, parents)| parents.trigger().is_some()) {
            return Ok(Verdict::Substituted);
        }
        Err(format!("{}: {original_changes:?} does not need its cause: {effect:?}", context.run_label()))
    };

    let period = account.period(context);
    let has_log = !context.recording.annotations.storage.log_entries.is_empty();
    let mut effects = Vec::new();
    for replica in &account.replicas {
        // A host with a log gets a value with its entry, and applies it after any one of several replies.
        let entries = replica
            .log
            .iter()
            .filter_map(|(_, entry)| Some((entry.at, entry.parents, entry.values().next()?.0.as_str())));
        let copies =
            replica.copies.iter().filter(|_| !has_log).map(|copy| (copy.period.start, copy.stored_by, copy.key));
        for (at, parents, key) in entries.chain(copies).filter(|(at, ..)| period.contains(at)) {
            let Some(message) = parents.trigger() else { continue };
            effects.push(Effect { message, host: replica.name.clone(), at, key: key.to_owned() });
        }
    }
    effects.sort_by_key(|effect| effect.at);
    effects.iter().rev().take(MAX_EFFECTS).map(check_effect).collect()
}

/// Returns the values that the host stored or logged under the key at the time of the effect, each with its parents.
fn changes(recording: &Recording, Effect { host, at, key, .. }: &Effect) -> Vec<(Option<String>, Parents)> {
    let annotations = &recording.annotations;
    let mut changes = Vec::new();

    for (state, parents) in recording.states.iter().zip(&annotations.causes.states) {
        if let StateChange::Holds(own_key, value) = &state.says
            && (&*state.node, state.at, own_key) == (host.as_str(), *at, key)
        {
            changes.push((value.clone(), *parents));
        }
    }
    for entry in annotations.storage.log_entries.iter().filter(|entry| *entry.node == **host && entry.at == *at) {
        let values = entry.values().filter(|(own_key, _)| own_key == key);
        changes.extend(values.map(|(_, value)| (Some(value.clone()), entry.parents)));
    }
    changes
}
