//! Remembers which event of a batch led to each record and to each commit. The event loop handles a whole batch before it
//! persists or applies anything, so the parents of the task no longer tell.

use netsplit_runtime::causes::{ItemOperations, Parents};

use super::consensus::Request;
use super::log::Entry;
use crate::shortener::state_machine::Proposal;

/// The parents of the work that the current batch has left to do.
pub(super) struct BatchCauses {
    proposals: ItemOperations,
    /// The parents of each pending record, in order.
    records: Vec<Parents>,
    /// The commit index after each event, and the parents of that event.
    commits: Vec<(u64, Parents)>,
    /// The parents of the last event that changed the node's role or term.
    pub(super) role_change: Parents,
}

impl BatchCauses {
    pub(super) fn new(proposals: ItemOperations) -> BatchCauses {
        BatchCauses { proposals, records: Vec::new(), commits: Vec::new(), role_change: Parents::default() }
    }

    /// Forgets the previous batch.
    pub(super) fn begin_batch(&mut self) {
        self.records.clear();
        self.commits.clear();
        self.role_change = Parents::default();
    }

    /// Attributes all new records and commits to the event that was just handled.
    pub(super) fn note_event(&mut self, parents: Parents, record_count: usize, commit_index: u64) {
        self.records.resize(record_count, parents);
        self.commits.push((commit_index, parents));
    }

    /// Returns the parents of the pending record at `position`, which stores `entry`.
    pub(super) fn of_record(&self, position: usize, entry: &Entry<Proposal>) -> Parents {
        self.for_entry(self.records.get(position).copied().unwrap_or_default(), entry)
    }

    /// Returns the parents of the commit of `entry`. No message is among them if the leader's own sync committed it.
    pub(super) fn of_commit(&self, index: u64, entry: &Entry<Proposal>) -> Parents {
        let commit = self.commits.iter().find(|(commit_index, _)| index <= *commit_index);
        self.for_entry(commit.map_or_default(|(_, parents)| *parents), entry)
    }

    /// Logs one line for each entry that `request` carries to `peer`.
    pub(super) fn log_entries_sent(&self, peer: &str, request: &Request<Proposal>) {
        let Request::Append { previous, entries, .. } = request else { return };
        if !tracing::enabled!(tracing::Level::DEBUG) {
            return;
        }

        for (index, entry) in (previous.index + 1..).zip(entries) {
            self.for_entry(Parents::default(), entry).in_scope(|| tracing::debug!("sends entry {index} to {peer}"));
        }
    }

    /// Adds the operation that proposed `entry` to `parents`.
    pub(super) fn for_entry(&self, parents: Parents, entry: &Entry<Proposal>) -> Parents {
        let proposal = entry.command.as_ref();
        parents.with_operation(proposal.and_then(|proposal| self.proposals.get(&proposal.session, proposal.number)))
    }
}
