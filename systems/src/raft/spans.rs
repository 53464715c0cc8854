//! Attributes the debug log lines about a log entry to the operation that proposed the entry. One message can carry the
//! entries of several operations, so the span belongs to the proposal and not to the message.

use tracing::Span;

use super::consensus::Request;
use super::log::Entry;
use crate::net::spans::SharedSpans;
use crate::node::Node;
use crate::shortener::state_machine::Proposal;

/// The span of each proposal in the cluster.
#[derive(Clone)]
pub(super) struct ProposalSpans(SharedSpans);

impl ProposalSpans {
    pub(super) fn new(node: &Node) -> ProposalSpans {
        ProposalSpans(node.net.shared_spans("raft"))
    }

    /// Makes the current span the span of `proposal`.
    pub(super) fn share(&self, proposal: &Proposal) {
        self.0.share(format_args!("{:?}", proposal.session), proposal.number);
    }

    /// Returns the span of the entry's proposal, or else a disabled span.
    pub(super) fn of(&self, entry: &Entry<Proposal>) -> Span {
        let Some(proposal) = &entry.command else { return Span::none() };
        self.0.get(format_args!("{:?}", proposal.session), proposal.number)
    }

    /// Logs one line for each entry that `request` carries to `peer`.
    pub(super) fn log_entries_sent(&self, peer: &str, request: &Request<Proposal>) {
        let Request::Append { previous, entries, .. } = request else { return };
        for (index, entry) in (previous.index + 1..).zip(entries) {
            self.of(entry).in_scope(|| tracing::debug!("sends entry {index} to {peer}"));
        }
    }
}
