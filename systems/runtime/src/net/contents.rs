//! What messages say: the beginning of each, kept beside the log of the network, for people who read a report.

use std::collections::BTreeMap;

use super::message_log::{Message, MessageEvent};
use crate::annotations::Annotations;

/// Of each message so many bytes are kept; most are shorter.
const KEPT_BYTES: usize = 400;

/// Beyond this no more is kept: some 25 simulated minutes under the standard load.
const MOST_BYTES: usize = 256 << 20;

/// So much is kept of the long packets of real programs, whose protocols can't be read with gaps.
const MOST_WHOLE_BYTES: usize = 64 << 20;

/// What the messages of a run say. It is no part of what makes two runs the same.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct MessageContents {
    beginnings: Vec<u8>,
    /// By their positions in the log.
    whole: BTreeMap<usize, Vec<u8>>,
    whole_bytes: usize,
    /// The typed meaning of the errors and node states of the same run.
    pub annotations: Annotations,
}

impl MessageContents {
    /// Keeps the beginning of a message that was sent or lost.
    pub(super) fn keep(&mut self, bytes: &[u8]) {
        if self.beginnings.len() < MOST_BYTES {
            self.beginnings.extend_from_slice(&bytes[..bytes.len().min(KEPT_BYTES)]);
        }
    }

    /// Keeps all of the message at this position in the log.
    pub(super) fn keep_whole(&mut self, position: usize, bytes: &[u8]) {
        if bytes.len() > KEPT_BYTES && self.whole_bytes < MOST_WHOLE_BYTES {
            self.whole_bytes += bytes.len();
            self.whole.insert(position, bytes.to_vec());
        }
    }

    /// All of the message at this position in the log, if more of it was kept than [`MessageContents::of`] gives.
    pub fn whole(&self, position: usize) -> Option<&[u8]> {
        self.whole.get(&position).map(Vec::as_slice)
    }

    /// What each of these messages says, which must be all of the run's: nothing for an attempt to connect or a delivery.
    pub fn of<'a>(&'a self, messages: &'a [Message]) -> impl Iterator<Item = (&'a Message, &'a [u8])> {
        let mut from = 0;
        messages.iter().map(move |message| {
            let is_kept = matches!(message.what, MessageEvent::Send | MessageEvent::Lose);
            let kept = if is_kept { KEPT_BYTES.min(message.size_bytes as usize) } else { 0 };
            from += kept;
            (message, self.beginnings.get(from - kept..from).unwrap_or_default())
        })
    }
}
