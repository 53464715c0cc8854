//! The state machine for the variants whose nodes store links themselves and execute commands sequentially. It holds
//! links, redirect counts, histories and locks. It is deterministic: the same commands in the same order produce the
//! same state and outcomes on every node and in every incarnation.
//!
//! A command can arrive twice because the network duplicated it or its node retried it, but it takes effect only once.
//! The commands from one incarnation of a node form a session, which caches the outcomes that may still be requested
//! (Ongaro's dissertation, section 6.3).

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::transaction::{TransactionView, Write, accessed_codes, written_codes};
use super::{
    FencedWriteResult, LockResult, MicroOperation, TransactionResult, WriteResult, create_result, describe_link,
};
use crate::annotations::storage::StoredValue;
use crate::node::monitor::states::StateLog;

/// A command for the state machine.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Command {
    Create {
        code: String,
        url: String,
    },
    Claim {
        alias: String,
        url: String,
    },
    Retarget {
        code: String,
        url: String,
    },
    /// Sets the target to `new` if the current target is `old`.
    CompareAndSet {
        code: String,
        old: String,
        new: String,
    },
    Follow {
        code: String,
    },
    Delete {
        code: String,
    },
    Transact(Vec<MicroOperation>),
    RetargetFenced {
        code: String,
        token: u64,
        url: String,
    },
    Lock {
        name: String,
    },
    Unlock {
        name: String,
        token: Option<u64>,
    },
    /// Reads the target of a link without counting a redirect.
    Look {
        code: String,
    },
    /// Executes `then`, which writes the same link, if the current target is `expected`.
    IfTarget {
        code: String,
        expected: String,
        then: Box<Command>,
    },
    DeleteFenced {
        code: String,
        token: u64,
    },
}

impl Command {
    /// Returns the code of the link or the name of the lock. For a transaction, this is the first code.
    pub(crate) fn key(&self) -> &str {
        match self {
            Command::Create { code, .. }
            | Command::Retarget { code, .. }
            | Command::CompareAndSet { code, .. }
            | Command::IfTarget { code, .. }
            | Command::Follow { code }
            | Command::Look { code }
            | Command::RetargetFenced { code, .. }
            | Command::DeleteFenced { code, .. }
            | Command::Delete { code } => code,
            Command::Claim { alias, .. } => alias,
            Command::Lock { name } | Command::Unlock { name, .. } => name,
            Command::Transact(micro_operations) => {
                accessed_codes(micro_operations).first().copied().unwrap_or_default()
            }
        }
    }

    /// Returns the result of a plain write that leaves its link unchanged, or `None` if the write takes effect.
    pub(crate) fn result_without_change(&self, current_url: Option<String>) -> Option<WriteResult> {
        match (self, current_url) {
            (Command::Create { url, .. }, current_url @ Some(_)) => Some(create_result(current_url, url)),
            (Command::Claim { .. }, current_url @ Some(_)) => Some(WriteResult::Refused(current_url)),
            (Command::Retarget { .. }, None) => Some(WriteResult::Absent),
            (Command::CompareAndSet { old, .. }, current_url) if current_url.as_ref() != Some(old) => {
                Some(WriteResult::Refused(current_url))
            }
            _ => None,
        }
    }

    /// Returns the code and the new target, if this command sets the target of one link.
    pub(crate) fn written_link(&self) -> Option<(&str, &str)> {
        match self {
            Command::Create { code, url }
            | Command::Claim { alias: code, url }
            | Command::Retarget { code, url }
            | Command::CompareAndSet { code, new: url, .. }
            | Command::RetargetFenced { code, url, .. } => Some((code, url)),
            Command::IfTarget { then, .. } => then.written_link(),
            _ => None,
        }
    }

    /// Returns the code and the element of each append in a transaction.
    pub(crate) fn appends(&self) -> Vec<(String, String)> {
        let Command::Transact(steps) = self else { return Vec::new() };
        let to_append = |step: &MicroOperation| match step {
            MicroOperation::Append(code, element) => Some((code.clone(), element.to_string())),
            _ => None,
        };
        steps.iter().filter_map(to_append).collect()
    }

    /// Reports that a node is about to look up the links of this command.
    pub(crate) fn report_reads(&self, state_log: &StateLog) {
        let codes = match self {
            Command::Look { code } => BTreeSet::from([code.as_str()]),
            Command::Transact(micro_operations) => accessed_codes(micro_operations),
            _ => self.affected_codes(),
        };
        for code in codes {
            state_log.report_read(code);
        }
    }

    /// Returns the codes of the links that this command may change.
    pub(crate) fn affected_codes(&self) -> BTreeSet<&str> {
        match self {
            Command::Transact(micro_operations) => written_codes(micro_operations),
            Command::Look { .. } | Command::Lock { .. } | Command::Unlock { .. } => BTreeSet::new(),
            _ => BTreeSet::from([self.key()]),
        }
    }
}

/// The result of a [`Command`].
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) enum Outcome {
    /// The result of a write or an unlock.
    Written(WriteResult),
    Target(Option<String>),
    Transaction(TransactionResult),
    /// The result of a write with a fencing token.
    Fenced(FencedWriteResult),
    Lock(LockResult),
    Redirects(u64),
    /// The command's node is no longer waiting for it, so this delivery had no effect.
    Expired,
}

/// A command, together with the session information that is needed to detect duplicates.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Proposal {
    /// The node that received the client's request, and that node's incarnation number.
    pub(crate) session: (Arc<str>, u64),
    /// The command's sequence number within the session.
    pub(crate) number: u64,
    /// The session is no longer waiting for any command below this number.
    pub(crate) settled: u64,
    pub(crate) command: Command,
}

/// The complete state of the link shortener.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct StateMachine {
    links: BTreeMap<String, Link>,
    /// The values that transactions have appended to each link.
    histories: BTreeMap<String, Vec<i64>>,
    lock_holder_tokens: BTreeMap<String, u64>,
    /// The newest fencing token that each link was written with. The token outlives the link, because a write from an
    /// old lock holder can arrive after a deletion.
    fencing_tokens: BTreeMap<String, u64>,
    last_token: u64,
    /// The sessions, by node and incarnation.
    sessions: BTreeMap<Arc<str>, BTreeMap<u64, Session>>,
    /// Disables duplicate detection, so that a command executes once per occurrence in the log. Only a buggy variant
    /// sets this flag.
    skips_deduplication: bool,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
struct Link {
    url: String,
    redirects: u64,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
struct Session {
    settled_below: u64,
    outcomes_by_number: BTreeMap<u64, Outcome>,
}

impl StateMachine {
    /// Creates a state machine that does not detect duplicate commands.
    pub(crate) fn without_deduplication() -> StateMachine {
        StateMachine { skips_deduplication: true, ..StateMachine::default() }
    }

    /// Applies a command. If the command was already applied, returns its original outcome instead.
    pub(crate) fn apply(&mut self, proposal: &Proposal) -> Outcome {
        if self.skips_deduplication {
            return self.execute(&proposal.command);
        }
        let session = self.session_of(proposal);
        session.settled_below = session.settled_below.max(proposal.settled);
        session.outcomes_by_number = session.outcomes_by_number.split_off(&session.settled_below);
        if proposal.number < session.settled_below {
            return Outcome::Expired;
        }
        if let Some(outcome) = session.outcomes_by_number.get(&proposal.number) {
            return outcome.clone();
        }
        let outcome = self.execute(&proposal.command);
        let session = self.session_of(proposal);
        session.outcomes_by_number.insert(proposal.number, outcome.clone());
        outcome
    }

    fn session_of(&mut self, proposal: &Proposal) -> &mut Session {
        let (node, incarnation) = &proposal.session;
        self.sessions.entry(node.clone()).or_default().entry(*incarnation).or_default()
    }

    /// Encodes the whole state for [`StateMachine::restore`].
    pub(crate) fn to_snapshot(&self) -> String {
        serde_json::to_string(self).expect("the state is plain data")
    }

    /// Replaces the state with a snapshot, and publishes the result to `state_log`.
    pub(crate) fn restore(&mut self, snapshot: &str, state_log: &StateLog) {
        let new_state = serde_json::from_str(snapshot).expect("checksums protect a snapshot");
        let old_state = std::mem::replace(self, new_state);

        let deleted_codes = old_state.links.keys().filter(|code| !self.links.contains_key(*code));
        self.publish(deleted_codes.map(String::as_str), state_log);
        self.publish_all(state_log);
    }

    /// Returns the target of a link without counting a redirect.
    pub(crate) fn target(&self, code: &str) -> Option<String> {
        self.links.get(code).map(|link| link.url.clone())
    }

    /// Returns the values that were appended to a link's history.
    pub(crate) fn history(&self, code: &str) -> Vec<i64> {
        self.histories.get(code).cloned().unwrap_or_default()
    }

    /// Publishes the state of these links to `state_log`: either a target with its redirect count, or a history.
    pub(crate) fn publish<'c>(&self, codes: impl IntoIterator<Item = &'c str>, state_log: &StateLog) {
        for code in state_log.while_recording(codes) {
            let link_description = self.links.get(code).map(|link| describe_link(&link.url, link.redirects));
            let history_description = self.histories.get(code).map(|history| StoredValue::new(format!("{history:?}")));
            state_log.report_value(code, link_description.or(history_description));
        }
    }

    /// Publishes the state of all links to `state_log`.
    pub(crate) fn publish_all(&self, state_log: &StateLog) {
        self.publish(self.links.keys().chain(self.histories.keys()).map(String::as_str), state_log);
    }

    /// Returns the name of each session and the number of its latest known command.
    pub(crate) fn latest_commands(&self) -> impl Iterator<Item = (String, (u64, u64))> {
        let sessions = self.sessions.iter().flat_map(|(node, sessions)| std::iter::repeat(node).zip(sessions));
        sessions.map(|(node, (incarnation, session))| {
            let latest_number = session.outcomes_by_number.last_key_value().map_or(0, |(number, _)| *number);
            (format!("{node}/{incarnation}"), (latest_number.max(session.settled_below.saturating_sub(1)), 0))
        })
    }

    /// Returns the number of times that a link was followed.
    pub(crate) fn redirects(&self, code: &str) -> u64 {
        self.links.get(code).map_or(0, |link| link.redirects)
    }

    fn execute(&mut self, command: &Command) -> Outcome {
        match command {
            Command::Create { code, url }
            | Command::Claim { alias: code, url }
            | Command::Retarget { code, url }
            | Command::CompareAndSet { code, new: url, .. } => {
                let result = command.result_without_change(self.target(code));
                Outcome::Written(result.unwrap_or_else(|| self.set_target(code, url)))
            }
            Command::Follow { code } => Outcome::Target(self.links.get_mut(code).map(|link| {
                link.redirects += 1;
                link.url.clone()
            })),
            Command::Look { code } => Outcome::Target(self.target(code)),
            Command::Delete { code } => Outcome::Written(done_or_absent(self.links.remove(code).is_some())),
            Command::Transact(micro_operations) => Outcome::Transaction(self.transact(micro_operations)),
            Command::RetargetFenced { code, token, url } => Outcome::Fenced(self.write_fenced(code, *token, Some(url))),
            Command::DeleteFenced { code, token } => Outcome::Fenced(self.write_fenced(code, *token, None)),
            Command::Lock { name } => Outcome::Lock(self.lock(name)),
            Command::Unlock { name, token } => Outcome::Written(self.unlock(name, *token)),
            Command::IfTarget { code, expected, then } => match self.target(code) {
                Some(current_url) if current_url == *expected => self.execute(then),
                current_url => Outcome::Written(WriteResult::Refused(current_url)),
            },
        }
    }

    fn set_target(&mut self, code: &str, url: &str) -> WriteResult {
        url.clone_into(&mut self.links.entry(code.to_owned()).or_default().url);
        WriteResult::Done
    }

    fn transact(&mut self, micro_operations: &[MicroOperation]) -> TransactionResult {
        let mut view = TransactionView::default();
        for code in accessed_codes(micro_operations) {
            view.record_read(code, self.target(code), self.history(code));
        }
        match view.run(micro_operations.to_vec()) {
            Err(reason) => TransactionResult::Aborted(reason),
            Ok((results, writes)) => {
                self.apply_writes(&writes);
                TransactionResult::Yes(results)
            }
        }
    }

    /// Applies the writes of a transaction.
    pub(crate) fn apply_writes(&mut self, writes: &[Write]) {
        for write in writes {
            match write {
                Write::Target(code, url) => _ = self.set_target(code, url),
                Write::Appended(code, value) => self.histories.entry(code.clone()).or_default().push(*value),
            }
        }
    }

    /// Changes the target of a link, or deletes the link if `url` is `None`.
    fn write_fenced(&mut self, code: &str, token: u64, url: Option<&str>) -> FencedWriteResult {
        let Some(link) = self.links.get_mut(code) else { return FencedWriteResult::Absent };
        let newest_token = self.fencing_tokens.entry(code.to_owned()).or_default();
        if *newest_token > token {
            return FencedWriteResult::Stale(*newest_token);
        }
        *newest_token = token;
        match url {
            Some(url) => url.clone_into(&mut link.url),
            None => drop(self.links.remove(code)),
        }
        FencedWriteResult::Done
    }

    fn lock(&mut self, name: &str) -> LockResult {
        if self.lock_holder_tokens.contains_key(name) {
            return LockResult::Held;
        }
        self.last_token += 1;
        self.lock_holder_tokens.insert(name.to_owned(), self.last_token);
        LockResult::Granted(self.last_token)
    }

    fn unlock(&mut self, name: &str, token: Option<u64>) -> WriteResult {
        let holder_token = self.lock_holder_tokens.get(name).copied();
        match token {
            Some(_) if token != holder_token => {
                WriteResult::Refused(holder_token.map(|holder_token| holder_token.to_string()))
            }
            _ => done_or_absent(self.lock_holder_tokens.remove(name).is_some()),
        }
    }
}

fn done_or_absent(existed: bool) -> WriteResult {
    if existed { WriteResult::Done } else { WriteResult::Absent }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn proposal(number: u64, settled_below: u64, command: Command) -> Proposal {
        Proposal { session: ("n1".into(), 1), number, settled: settled_below, command }
    }

    fn follow_command(code: &str) -> Command {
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
        let first_outcome = machine.apply(&proposal(2, 1, follow_command("a")));
        assert_eq!(machine.apply(&proposal(2, 1, follow_command("a"))), first_outcome);
        assert_eq!(machine.redirects("a"), 1);
    }

    #[test]
    fn an_expired_command_has_no_effect() {
        let mut machine = machine_with_link();
        machine.apply(&proposal(4, 4, follow_command("a")));
        assert_eq!(machine.apply(&proposal(2, 1, follow_command("a"))), Outcome::Expired);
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
        let mut sequence_number = 1;
        let mut apply = |command| {
            sequence_number += 1;
            machine.apply(&proposal(sequence_number, 1, command))
        };
        let fenced_write = |token| Command::RetargetFenced { code: "a".into(), token, url: "https://two".into() };
        assert_eq!(apply(fenced_write(2)), Outcome::Fenced(FencedWriteResult::Done));
        apply(Command::Delete { code: "a".into() });
        assert_eq!(apply(fenced_write(2)), Outcome::Fenced(FencedWriteResult::Absent));
        apply(Command::Claim { alias: "a".into(), url: "https://one".into() });
        assert_eq!(apply(fenced_write(1)), Outcome::Fenced(FencedWriteResult::Stale(2)));
    }

    #[test]
    fn fencing_tokens_increase() {
        let mut machine = StateMachine::default();
        let mut sequence_number = 0;
        let mut apply = |command| {
            sequence_number += 1;
            machine.apply(&proposal(sequence_number, 1, command))
        };
        let lock_command = Command::Lock { name: "l".into() };
        let unlock_command = |token| Command::Unlock { name: "l".into(), token };
        assert_eq!(apply(lock_command.clone()), Outcome::Lock(LockResult::Granted(1)));
        assert_eq!(apply(lock_command.clone()), Outcome::Lock(LockResult::Held));
        assert_eq!(apply(unlock_command(Some(7))), Outcome::Written(WriteResult::Refused(Some("1".into()))));
        assert_eq!(apply(unlock_command(Some(1))), Outcome::Written(WriteResult::Done));
        assert_eq!(apply(unlock_command(Some(1))), Outcome::Written(WriteResult::Refused(None)));
        assert_eq!(apply(lock_command), Outcome::Lock(LockResult::Granted(2)));
        assert_eq!(apply(unlock_command(None)), Outcome::Written(WriteResult::Done));
    }

    #[test]
    fn rejects_a_write_with_a_stale_token() {
        let mut machine = machine_with_link();
        let mut apply_fenced_write = |number, token| {
            let command = Command::RetargetFenced { code: "a".into(), token, url: format!("https://{token}") };
            machine.apply(&proposal(number, 1, command))
        };
        assert_eq!(apply_fenced_write(2, 5), Outcome::Fenced(FencedWriteResult::Done));
        assert_eq!(apply_fenced_write(3, 4), Outcome::Fenced(FencedWriteResult::Stale(5)));
        assert_eq!(apply_fenced_write(4, 5), Outcome::Fenced(FencedWriteResult::Done));
        assert_eq!(machine.target("a").as_deref(), Some("https://5"));
    }
}
