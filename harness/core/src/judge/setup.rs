//! Runs of programs that show a mistake of the test, and so nothing of the programs: they are not judged.
//!
//! Each sign must hold of the whole run, and where no fault explains it: one read that shows what it should refutes it.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use netsplit_checker::{Kind, Outcome};
use netsplit_nemesis::CLIENTS;
use netsplit_runtime::net::message_log::MessageEvent;

use super::accesses::{Access, Accesses};
use super::disturbances::Disturbances;
use crate::plan::case::Case;
use crate::recording::error_kinds::ErrorKind;
use crate::recording::{Recording, log};
use crate::untrusted::shown;

/// So many writes say more than chance, and more than a run has that was shrunk.
const ENOUGH: usize = 10;

/// Fewer do for a node that never exchanged a byte with another.
const ENOUGH_IN_SILENCE: usize = 3;

/// Lines that say what is wrong have one of these.
const COMPLAINTS: &[&str] = &[
    "error",
    "fail",
    "refused",
    "unable",
    "cannot",
    "can't",
    "could not",
    "denied",
    "mismatch",
    "not in the cluster",
    "not found",
    "no such",
];

/// Why the run is not judged; `is_contradicted` is whether a checker has found something.
pub(super) fn mistake(case: &Case, recording: &Recording, is_contradicted: bool) -> Option<String> {
    let operations = recording.history.operations().ok()?;
    let run = Run { accesses: Accesses::of(&operations), disturbances: Disturbances::of(case, recording), recording };
    run.never_written()
        .or_else(|| run.never_read())
        .or_else(|| if is_contradicted { run.apart() } else { run.unreadable_final_reads() })
}

/// Reports a response that exceeded a limit before any fault. The client then closes the connection, which can crash the server.
pub(super) fn oversized_response(case: &Case, recording: &Recording) -> Option<String> {
    let operations = recording.history.operations().ok()?;
    let (completion, error) = operations.iter().find_map(|operation| {
        let completion = operation.completion?;
        Some((completion, recording.error_details(completion).filter(|error| error.kind == ErrorKind::Oversized)?))
    })?;
    let reason = format!("a `{}` request received an {}", completion.f, error.reason);
    Disturbances::of(case, recording).none_until(completion.time).then_some(reason)
}

/// The complaint that nodes logged most often, as the end of a reason; empty if there is none. It may be harmless.
pub(super) fn most_frequent_complaint(run_log: &str) -> String {
    let mut complaints = BTreeMap::new();
    for line in log::lines(run_log) {
        // Times and addresses differ from one line to the next.
        let words = line.text.to_lowercase().replace(|c: char| c.is_ascii_digit(), "");
        if COMPLAINTS.iter().any(|word| words.contains(word)) {
            complaints.entry(words).or_insert((0_usize, line)).0 += 1;
        }
    }
    let most = complaints.into_values().max_by_key(|(count, line)| (*count, line.at));
    most.map(|(_, line)| {
        format!(". The most frequent error in the logs may be related. {} logged: {}", line.host, shown(line.text, 300))
    })
    .unwrap_or_default()
}

struct Run<'r> {
    accesses: Accesses<'r>,
    disturbances: Disturbances,
    recording: &'r Recording,
}

impl Run<'_> {
    /// Returns when and why a read failed, if its response could not be interpreted.
    fn unreadable(&self, read: &Access<'_>) -> Option<(Duration, &str)> {
        let completion = read.operation.completion?;
        let error = self.recording.error_details(completion)?;
        matches!(error.kind, ErrorKind::Unreadable | ErrorKind::Oversized).then_some((completion.time, &error.reason))
    }

    fn never_written(&self) -> Option<String> {
        let writes = &self.accesses.writes;
        let first = writes.first()?.operation.completion?;
        let is_so =
            writes.len() >= ENOUGH && !writes.iter().any(Access::is_ok) && self.disturbances.none_until(first.time);
        // The recorded error ends with a space if the response has no body.
        let error = first.error.as_deref().filter(|_| is_so)?.trim_end();
        Some(format!(
            "no write was acknowledged. The first write failed: {error}. Check that the nodes form a cluster, \
             and that the write request and its `ok` key are correct"
        ))
    }

    fn never_read(&self) -> Option<String> {
        let Accesses { reads, .. } = &self.accesses;
        if self.accesses.shown().next().is_some() {
            return None;
        }
        if let Some((_, error)) = reads.iter().find_map(|read| self.unreadable(read)) {
            return Some(format!(
                "no read returned a written value: {error}. Check the `value` key of the read request"
            ));
        }
        let last = reads.iter().rev().find_map(|read| read.operation.completion.filter(|it| it.kind == Kind::Ok))?;
        self.had_chances(ENOUGH, |_, _| true).then(|| {
            format!(
                "no read returned a written value. The last read returned {}. Check that reads and writes use \
                 the same location, and that the `value` key of the read request is correct",
                shown(&last.value.to_string(), 100)
            )
        })
    }

    /// Reports nodes that only seem stuck because their responses cannot be interpreted, as was already the case before any fault.
    fn unreadable_final_reads(&self) -> Option<String> {
        let unreadable = |read: &Access<'_>| self.unreadable(read);
        let (reads, stuck) = (&self.accesses.reads, &self.recording.stuck);
        let ends_unreadable =
            |node: &str| reads.iter().rfind(|read| read.node() == node).and_then(unreadable).is_some();
        let (time, error) = reads.iter().find_map(unreadable)?;
        let is_config_error = !stuck.is_empty()
            && stuck.iter().all(|stuck| ends_unreadable(&stuck.node))
            && self.disturbances.none_until(time);
        is_config_error.then(|| {
            format!("the final reads could not be interpreted: {error}. Check the `value` key of the read request")
        })
    }

    /// A node that shares nothing with the others. One that has spoken with them and then stays behind is a finding.
    fn apart(&self) -> Option<String> {
        let crossed =
            self.accesses.shown().filter(|(write, read)| write.value.is_some() && write.node() != read.node());
        let sharing: BTreeSet<&str> = crossed.flat_map(|(write, read)| [write.node(), read.node()]).collect();
        // A count does not say whose increments it shows.
        let none_shares = sharing.is_empty() && self.accesses.writes.iter().all(|write| write.value.is_some());
        let nodes: BTreeSet<&str> = self.accesses.reads.iter().map(Access::node).collect();
        // Clients may carry counts from node to node. Then silence between nodes says nothing.
        let counts_others = |node: &str| {
            self.accesses.reads.iter().any(|read| read.node() == node && self.accesses.counts_others(read))
        };
        if nodes.iter().any(|node| !self.has_spoken(node) && counts_others(node)) {
            return None;
        }
        let is_apart = |node: &&str| {
            let is_across = |write: &Access<'_>, read: &Access<'_>| write.node() != *node && read.node() == *node;
            if !self.has_spoken(node) {
                return self.had_chances(ENOUGH_IN_SILENCE, is_across);
            }
            // Where one node serves all clients, another does so only after a failover, and what that loses is a finding.
            let is_early = |read: &Access<'_>| self.disturbances.none_until(read.operation.invocation.time);
            none_shares && self.had_chances(ENOUGH, |write, read| is_across(write, read) && is_early(read))
        };
        let apart: Vec<&str> = nodes.difference(&sharing).copied().filter(is_apart).collect();
        (!apart.is_empty()).then(|| {
            format!(
                "the nodes never formed a cluster: reads at {} never returned a value that was written at \
                 another node. Check that each node receives its peers in the format that it expects, or raise \
                 `startup_timeout`",
                apart.join(", ")
            )
        })
    }

    /// Whether any byte passed between this node and another.
    fn has_spoken(&self, node: &str) -> bool {
        let record = &self.recording.record;
        record.messages.iter().filter(|it| it.what == MessageEvent::Deliver && it.size_bytes > 0).any(|message| {
            let hosts = [message.from, message.to].map(|host| &*record.hosts[usize::from(host)]);
            hosts.contains(&node) && !hosts.contains(&CLIENTS)
        })
    }

    /// Whether enough writes were followed by a read that no fault kept from showing them, of the pairs that `counts` takes.
    fn had_chances(&self, enough: usize, counts: impl Fn(&Access<'_>, &Access<'_>) -> bool) -> bool {
        let had_chance = |write: &&Access<'_>| {
            let (Outcome::Ok(_), Some(done)) = (write.operation.outcome(), write.operation.completion) else {
                return false;
            };
            let follows = |read: &&Access<'_>| {
                read.key == write.key && read.is_ok() && done.index < read.operation.index() && counts(write, read)
            };
            let read = self.accesses.reads.iter().find(follows).and_then(|read| read.operation.completion);
            read.is_some_and(|read| self.disturbances.spare(write.operation.invocation.time, read.time))
        };
        self.accesses.writes.iter().filter(had_chance).nth(enough - 1).is_some()
    }
}

#[cfg(test)]
mod tests {
    use super::most_frequent_complaint;

    #[test]
    fn a_missing_program_is_a_complaint_and_none_is_called_the_cause() {
        let log = "0.005s n1 INFO can't set maximum open files\n\
                   0.005s operator1 INFO sh: 6: cli: not found\n\
                   1.005s operator1 INFO sh: 6: cli: not found";
        let said = most_frequent_complaint(log);
        assert!(said.ends_with("operator1 logged: sh: 6: cli: not found") && !said.contains("cause"), "{said}");
    }
}
