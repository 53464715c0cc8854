//! What messages say: the beginning of each, kept beside the log of the network, for people who read a report.

use std::collections::BTreeMap;

use super::message_log::{Message, MessageEvent};
use crate::annotations::Annotations;

/// Of each message so many bytes are kept; most are shorter.
const MAX_PREFIX_BYTES: usize = 400;

/// Beyond this no more is kept: some 25 simulated minutes under the standard load.
const MAX_TOTAL_PREFIX_BYTES: usize = 256 << 20;

/// So much is kept of the long packets of real programs, whose protocols can't be read with gaps.
const MAX_TOTAL_PAYLOAD_BYTES: usize = 64 << 20;

/// What the messages of a run say. It is no part of what makes two runs the same.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct MessageContents {
    prefixes: Vec<u8>,
    /// By their positions in the log.
    full_payloads: BTreeMap<usize, Vec<u8>>,
    full_payload_bytes: usize,
    /// The typed meaning of the errors and node states of the same run.
    pub annotations: Annotations,
}

impl MessageContents {
    /// Keeps the beginning of a message that was sent or lost.
    pub(super) fn store_prefix(&mut self, bytes: &[u8]) {
        if self.prefixes.len() < MAX_TOTAL_PREFIX_BYTES {
            self.prefixes.extend_from_slice(&bytes[..bytes.len().min(MAX_PREFIX_BYTES)]);
        }
    }

    /// Keeps all of the message at this position in the log.
    pub(super) fn store_full_payload(&mut self, position: usize, bytes: &[u8]) {
        if bytes.len() > MAX_PREFIX_BYTES && self.full_payload_bytes < MAX_TOTAL_PAYLOAD_BYTES {
            self.full_payload_bytes += bytes.len();
            self.full_payloads.insert(position, bytes.to_vec());
        }
    }

    /// All of the message at this position in the log, if more of it was kept than
    /// [`MessageContents::pair_with_prefixes`] gives.
    pub fn full_payload(&self, position: usize) -> Option<&[u8]> {
        self.full_payloads.get(&position).map(Vec::as_slice)
    }

    /// What each of these messages says, which must be all of the run's: nothing for an attempt to connect or a delivery.
    pub fn pair_with_prefixes<'a>(&'a self, messages: &'a [Message]) -> impl Iterator<Item = (&'a Message, &'a [u8])> {
        let mut offset = 0;
        messages.iter().map(move |message| {
            let has_prefix = matches!(message.what, MessageEvent::Send | MessageEvent::Lose);
            let prefix_len = if has_prefix { MAX_PREFIX_BYTES.min(message.size_bytes as usize) } else { 0 };
            offset += prefix_len;
            (message, self.prefixes.get(offset - prefix_len..offset).unwrap_or_default())
        })
    }
}
