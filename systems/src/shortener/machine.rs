//! The state machine of those variants whose nodes keep the links themselves and execute one command after another: links,
//! their counts and histories, and locks. The same commands in the same order give the same state and the same outcomes,
//! on every node and in every incarnation.
//!
//! A command may come twice, because its frame was doubled or its node asked again. It takes effect once: every
//! node's commands of one incarnation are a session, which keeps the outcomes that may still be asked for (Ongaro's
//! dissertation, section 6.3).

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::transaction::{TransactionView, Write, accessed_codes, written_codes};
use super::{FencedWriteResult, Lock, MicroOperation, TransactionResult, WriteResult, describe_link};
use crate::node::monitor::states::StateLog;

/// What can be done.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Command {
    Create { code: String, url: String },
    Claim { alias: String, url: String },
    Retarget { code: String, url: String },
    CompareAndSet { code: String, old: String, new: String },
    Follow { code: String },
    Delete { code: String },
    Transact(Vec<MicroOperation>),
    RetargetFenced { code: String, token: u64, url: String },
    Lock { name: String },
    Unlock { name: String, token: Option<u64> },
}

impl Command {
    /// The links that it may change.
    pub(crate) fn codes(&self) -> BTreeSet<&str> {
        match self {
            Command::Create { code, .. }
            | Command::Claim { alias: code, .. }
            | Command::Retarget { code, .. }
            | Command::CompareAndSet { code, .. }
            | Command::Follow { code }
            | Command::RetargetFenced { code, .. }
            | Command::Delete { code } => BTreeSet::from([code.as_str()]),
            Command::Transact(steps) => written_codes(steps),
            Command::Lock { .. } | Command::Unlock { .. } => BTreeSet::new(),
        }
    }
}

/// What came of it.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) enum Outcome {
    Written(WriteResult),
    Target(Option<String>),
    Transaction(TransactionResult),
    Fenced(FencedWriteResult),
    Lock(Lock),
    Redirects(u64),
    /// Its node does not wait for it any more, and it took no effect now.
    Expired,
}

/// A command, and whose it is.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Proposal {
    /// The node that a client asked, and which incarnation that was.
    pub(crate) session: (Arc<str>, u64),
    /// Its place among the session's commands.
    pub(crate) number: u64,
    /// The session waits for no command below this number any more.
    pub(crate) settled: u64,
    pub(crate) command: Command,
}

/// All state.
#[derive(Clone, Debug, Default)]
pub(crate) struct StateMachine {
    links: BTreeMap<String, Link>,
    histories: BTreeMap<String, Vec<i64>>,
    locks: BTreeMap<String, u64>,
    /// The newest token that each link was written with. It outlives the link, as a holder may that comes late.
    fencing_tokens: BTreeMap<String, u64>,
    last_token: u64,
    sessions: BTreeMap<(Arc<str>, u64), Session>,
    /// Only without the rule that tells repeats: a command is done as often as the log has it.
    skips_deduplication: bool,
}

#[derive(Clone, Debug, Default)]
struct Link {
    url: String,
    redirects: u64,
}

#[derive(Clone, Debug, Default)]
struct Session {
    settled_below: u64,
    outcomes: BTreeMap<u64, Outcome>,
}

impl StateMachine {
    /// One that does not know a command again.
    pub(crate) fn without_sessions() -> StateMachine {
        StateMachine { skips_deduplication: true, ..StateMachine::default() }
    }

    /// Applies a command, unless it was applied before: then the outcome is the first one's.
    pub(crate) fn apply(&mut self, proposal: &Proposal) -> Outcome {
        if self.skips_deduplication {
            return self.execute(&proposal.command);
        }
        let session = self.sessions.entry(proposal.session.clone()).or_default();
        session.settled_below = session.settled_below.max(proposal.settled);
        session.outcomes = session.outcomes.split_off(&session.settled_below);
        if proposal.number < session.settled_below {
            return Outcome::Expired;
        }
        if let Some(outcome) = session.outcomes.get(&proposal.number) {
            return outcome.clone();
        }
        let outcome = self.execute(&proposal.command);
        let session = self.sessions.entry(proposal.session.clone()).or_default();
        session.outcomes.insert(proposal.number, outcome.clone());
        outcome
    }

    /// The target of a link, and nothing counted.
    pub(crate) fn target(&self, code: &str) -> Option<String> {
        self.links.get(code).map(|link| link.url.clone())
    }

    /// What was appended to a link's history.
    pub(crate) fn history(&self, code: &str) -> Vec<i64> {
        self.histories.get(code).cloned().unwrap_or_default()
    }

    /// Says what it holds of these links: a target with its redirects, or a history.
    pub(crate) fn publish<'c>(&self, codes: impl IntoIterator<Item = &'c str>, states: &StateLog) {
        for code in codes {
            let link = self.links.get(code).map(|link| describe_link(&link.url, link.redirects));
            let history = self.histories.get(code).map(|history| format!("{history:?}"));
            states.record_value(code, link.or(history));
        }
    }

    /// Says the same of all.
    pub(crate) fn publish_all(&self, states: &StateLog) {
        self.publish(self.links.keys().chain(self.histories.keys()).map(String::as_str), states);
    }

    /// Of each session, the latest command that this state knows of.
    pub(crate) fn latest_commands(&self) -> impl Iterator<Item = (String, (u64, u64))> {
        self.sessions.iter().map(|((node, incarnation), session)| {
            let latest = session.outcomes.last_key_value().map_or(0, |(number, _)| *number);
            (format!("{node}/{incarnation}"), (latest.max(session.settled_below.saturating_sub(1)), 0))
        })
    }

    /// How often a link was followed.
    pub(crate) fn redirects(&self, code: &str) -> u64 {
        self.links.get(code).map_or(0, |link| link.redirects)
    }

    fn execute(&mut self, command: &Command) -> Outcome {
        match command {
            Command::Create { code, url } => Outcome::Written(match self.target(code) {
                Some(current) if current != *url => WriteResult::Refused(Some(current)),
                Some(_) => WriteResult::Done,
                None => self.insert(code, url),
            }),
            Command::Claim { alias, url } => Outcome::Written(match self.target(alias) {
                Some(current) => WriteResult::Refused(Some(current)),
                None => self.insert(alias, url),
            }),
            Command::Retarget { code, url } => Outcome::Written(match self.links.get(code) {
                Some(_) => self.insert(code, url),
                None => WriteResult::Absent,
            }),
            Command::CompareAndSet { code, old, new } => Outcome::Written(match self.target(code) {
                Some(current) if current == *old => self.insert(code, new),
                current => WriteResult::Refused(current),
            }),
            Command::Follow { code } => Outcome::Target(self.links.get_mut(code).map(|link| {
                link.redirects += 1;
                link.url.clone()
            })),
            Command::Delete { code } => Outcome::Written(done_or_absent(self.links.remove(code).is_some())),
            Command::Transact(steps) => Outcome::Transaction(self.transact(steps)),
            Command::RetargetFenced { code, token, url } => Outcome::Fenced(self.retarget_fenced(code, *token, url)),
            Command::Lock { name } => Outcome::Lock(self.lock(name)),
            Command::Unlock { name, token } => Outcome::Written(self.unlock(name, *token)),
        }
    }

    fn insert(&mut self, code: &str, url: &str) -> WriteResult {
        url.clone_into(&mut self.links.entry(code.to_owned()).or_default().url);
        WriteResult::Done
    }

    fn transact(&mut self, steps: &[MicroOperation]) -> TransactionResult {
        let mut view = TransactionView::default();
        for code in accessed_codes(steps) {
            view.record_read(code, self.target(code), self.history(code));
        }
        match view.run(steps.to_vec()) {
            Err(reason) => TransactionResult::Aborted(reason),
            Ok((results, writes)) => {
                self.write(&writes);
                TransactionResult::Yes(results)
            }
        }
    }

    /// What a transaction changes.
    pub(crate) fn write(&mut self, writes: &[Write]) {
        for write in writes {
            match write {
                Write::Target(code, url) => _ = self.insert(code, url),
                Write::Appended(code, value) => self.histories.entry(code.clone()).or_default().push(*value),
            }
        }
    }

    fn retarget_fenced(&mut self, code: &str, token: u64, url: &str) -> FencedWriteResult {
        let Some(link) = self.links.get_mut(code) else { return FencedWriteResult::Absent };
        let newest_token = self.fencing_tokens.entry(code.to_owned()).or_default();
        if *newest_token > token {
            return FencedWriteResult::Stale(*newest_token);
        }
        *newest_token = token;
        url.clone_into(&mut link.url);
        FencedWriteResult::Done
    }

    fn lock(&mut self, name: &str) -> Lock {
        if self.locks.contains_key(name) {
            return Lock::Held;
        }
        self.last_token += 1;
        self.locks.insert(name.to_owned(), self.last_token);
        Lock::Granted(self.last_token)
    }

    fn unlock(&mut self, name: &str, token: Option<u64>) -> WriteResult {
        let holder = self.locks.get(name).copied();
        match token {
            Some(_) if token != holder => WriteResult::Refused(holder.map(|holder| holder.to_string())),
            _ => done_or_absent(self.locks.remove(name).is_some()),
        }
    }
}

fn done_or_absent(existed: bool) -> WriteResult {
    if existed { WriteResult::Done } else { WriteResult::Absent }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn proposal(number: u64, settled: u64, command: Command) -> Proposal {
        Proposal { session: ("n1".into(), 1), number, settled, command }
    }

    fn follow(code: &str) -> Command {
        Command::Follow { code: code.into() }
    }

    fn machine_with_link() -> StateMachine {
        let mut machine = StateMachine::default();
        machine.apply(&proposal(1, 1, Command::Claim { alias: "a".into(), url: "https://one".into() }));
        machine
    }

    #[test]
    fn a_duplicate_command_applies_once_and_returns_the_same_outcome() {
        let mut machine = machine_with_link();
        let first = machine.apply(&proposal(2, 1, follow("a")));
        assert_eq!(machine.apply(&proposal(2, 1, follow("a"))), first);
        assert_eq!(machine.redirects("a"), 1);
    }

    #[test]
    fn an_expired_command_has_no_effect() {
        let mut machine = machine_with_link();
        machine.apply(&proposal(4, 4, follow("a")));
        assert_eq!(machine.apply(&proposal(2, 1, follow("a"))), Outcome::Expired);
        assert_eq!(machine.redirects("a"), 1);
    }

    #[test]
    fn an_aborted_transaction_changes_nothing() {
        let mut machine = machine_with_link();
        let write = MicroOperation::Write("a".into(), "https://two".into());
        let swap = MicroOperation::Swap("a".into(), "missing".into());
        let outcome = machine.apply(&proposal(2, 1, Command::Transact(vec![write, swap])));
        assert!(matches!(outcome, Outcome::Transaction(TransactionResult::Aborted(_))), "{outcome:?}");
        assert_eq!(machine.target("a").as_deref(), Some("https://one"));
    }

    #[test]
    fn rejects_a_stale_token_after_the_link_is_recreated() {
        let mut machine = machine_with_link();
        let mut number = 1;
        let mut apply = |command| {
            number += 1;
            machine.apply(&proposal(number, 1, command))
        };
        let write = |token| Command::RetargetFenced { code: "a".into(), token, url: "https://two".into() };
        assert_eq!(apply(write(2)), Outcome::Fenced(FencedWriteResult::Done));
        apply(Command::Delete { code: "a".into() });
        assert_eq!(apply(write(2)), Outcome::Fenced(FencedWriteResult::Absent));
        apply(Command::Claim { alias: "a".into(), url: "https://one".into() });
        assert_eq!(apply(write(1)), Outcome::Fenced(FencedWriteResult::Stale(2)));
    }

    #[test]
    fn fencing_tokens_increase() {
        let mut machine = StateMachine::default();
        let mut number = 0;
        let mut apply = |command| {
            number += 1;
            machine.apply(&proposal(number, 1, command))
        };
        let lock = Command::Lock { name: "l".into() };
        let unlock = |token| Command::Unlock { name: "l".into(), token };
        assert_eq!(apply(lock.clone()), Outcome::Lock(Lock::Granted(1)));
        assert_eq!(apply(lock.clone()), Outcome::Lock(Lock::Held));
        assert_eq!(apply(unlock(Some(7))), Outcome::Written(WriteResult::Refused(Some("1".into()))));
        assert_eq!(apply(unlock(Some(1))), Outcome::Written(WriteResult::Done));
        assert_eq!(apply(unlock(Some(1))), Outcome::Written(WriteResult::Refused(None)));
        assert_eq!(apply(lock), Outcome::Lock(Lock::Granted(2)));
        assert_eq!(apply(unlock(None)), Outcome::Written(WriteResult::Done));
    }

    #[test]
    fn rejects_a_write_with_a_stale_token() {
        let mut machine = machine_with_link();
        let mut write = |number, token| {
            let command = Command::RetargetFenced { code: "a".into(), token, url: format!("https://{token}") };
            machine.apply(&proposal(number, 1, command))
        };
        assert_eq!(write(2, 5), Outcome::Fenced(FencedWriteResult::Done));
        assert_eq!(write(3, 4), Outcome::Fenced(FencedWriteResult::Stale(5)));
        assert_eq!(write(4, 5), Outcome::Fenced(FencedWriteResult::Done));
        assert_eq!(machine.target("a").as_deref(), Some("https://5"));
    }
}
