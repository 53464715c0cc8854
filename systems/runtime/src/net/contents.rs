//! Stores a prefix of each message's payload alongside the message log, for display in reports.

use std::collections::BTreeMap;

use super::message_log::{Message, MessageEvent};

/// The maximum number of bytes stored for each message. Most messages are shorter.
const MAX_PREFIX_BYTES: usize = 400;

/// The limit on the total size of all prefixes. It covers about 25 simulated minutes at the standard load.
const MAX_TOTAL_PREFIX_BYTES: usize = 256 << 20;

/// The limit on the total size of full payloads. Long packets from real programs are stored in full, because their
/// protocols cannot be decoded with gaps.
const MAX_TOTAL_PAYLOAD_BYTES: usize = 64 << 20;

/// The payloads of the messages in a run. Payloads are not part of the run's main digest.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct MessageContents {
    prefixes: Vec<u8>,
    /// Full payloads, keyed by their index in the message log.
    full_payloads: BTreeMap<usize, Vec<u8>>,
    full_payload_bytes: usize,
    /// The hash of each whole payload, in the order of the message log.
    hashes: Vec<u64>,
    /// The size of all prefixes, including those that an outline omits.
    prefix_bytes: usize,
    is_outline: bool,
    /// The position in `prefixes` of the last prefix.
    last_prefix_start: usize,
    /// Whether each entry of the message log is outside the [focus](crate::causes::Focus). Later entries are not.
    omissions: Vec<bool>,
}

impl MessageContents {
    /// Returns whether the run kept only what its verdict and its capsule need: no payloads, states or parents.
    pub fn is_outline(&self) -> bool {
        self.is_outline
    }

    pub(super) fn keep_only_hashes(&mut self) {
        self.is_outline = true;
    }

    /// Stores the hash and the prefix of a message that was sent or lost.
    pub(super) fn store_prefix(&mut self, bytes: &[u8]) {
        let length = if self.prefix_bytes < MAX_TOTAL_PREFIX_BYTES { bytes.len().min(MAX_PREFIX_BYTES) } else { 0 };
        self.prefix_bytes += length;
        self.last_prefix_start = self.prefixes.len();
        if !self.is_outline {
            self.prefixes.extend_from_slice(&bytes[..length]);
        }
        self.hashes.push(hash_bytes(0, bytes));
    }

    /// Removes the last prefix, which is that of the message at `log_index`.
    pub(super) fn omit_last_prefix(&mut self, log_index: usize) {
        self.prefixes.truncate(self.last_prefix_start);
        self.omissions.resize(log_index, false);
        self.omissions.push(true);
    }

    /// Returns whether the message at `log_index` has no details, because it is outside the run's focus.
    pub fn is_omitted(&self, log_index: usize) -> bool {
        self.omissions.get(log_index) == Some(&true)
    }

    /// Stores the full payload of the message at `log_index`, if it is longer than a prefix and the total limit allows.
    pub(super) fn store_full_payload(&mut self, log_index: usize, bytes: &[u8]) {
        if bytes.len() > MAX_PREFIX_BYTES && self.full_payload_bytes < MAX_TOTAL_PAYLOAD_BYTES {
            self.full_payload_bytes += bytes.len();
            self.full_payloads.insert(log_index, bytes.to_vec());
        }
    }

    /// Returns the full payload of the message at `log_index`, if more than the prefix from
    /// [`MessageContents::pair_with_prefixes`] was stored.
    pub fn full_payload(&self, log_index: usize) -> Option<&[u8]> {
        self.full_payloads.get(&log_index).map(Vec::as_slice)
    }

    /// Returns each message that was sent or lost, with its stored prefix and the hash of its whole payload. `messages`
    /// must be the run's complete log.
    pub fn payload_hashes<'a>(&'a self, messages: &'a [Message]) -> impl Iterator<Item = (&'a Message, &'a [u8], u64)> {
        let pairs = self.pair_with_prefixes(messages);
        let sends = pairs.filter(|(message, _)| matches!(message.what, MessageEvent::Send | MessageEvent::Lose));
        let hashes = self.hashes.iter().copied().chain(std::iter::repeat(hash_bytes(0, &[])));
        sends.zip(hashes).map(|((message, prefix), hash)| (message, prefix, hash))
    }

    /// Lets `mask` overwrite parts of each stored payload. The hashes of the payloads do not change.
    pub fn mask_payloads(&mut self, messages: &[Message], mask: impl Fn(&mut [u8])) {
        let lengths: Vec<usize> = self.pair_with_prefixes(messages).map(|(_, prefix)| prefix.len()).collect();
        let mut offset = 0;
        for (log_index, length) in lengths.into_iter().enumerate() {
            let prefix = &mut self.prefixes[offset..offset + length];
            offset += length;
            // A secret can start in the prefix and end after it.
            if let Some(payload) = self.full_payloads.get_mut(&log_index) {
                mask(payload);
                prefix.copy_from_slice(&payload[..length]);
            } else {
                mask(prefix);
            }
        }
    }

    /// Pairs each message with its stored prefix. `messages` must be the run's complete log. The prefix is empty for
    /// connection attempts and deliveries.
    pub fn pair_with_prefixes<'a>(&'a self, messages: &'a [Message]) -> impl Iterator<Item = (&'a Message, &'a [u8])> {
        let mut offset = 0;
        messages.iter().enumerate().map(move |(log_index, message)| {
            let has_prefix =
                matches!(message.what, MessageEvent::Send | MessageEvent::Lose) && !self.is_omitted(log_index);
            let prefix_len = if has_prefix { MAX_PREFIX_BYTES.min(message.size_bytes as usize) } else { 0 };
            offset += prefix_len;
            (message, self.prefixes.get(offset - prefix_len..offset).unwrap_or_default())
        })
    }
}

/// Mixes `bytes` into the hash `seed`. The hash is fast but not cryptographic. Capsules store values that are derived
/// from it, so it must never change.
pub fn hash_bytes(seed: u64, bytes: &[u8]) -> u64 {
    let mix = |hash: u64, word: u64| (hash.rotate_left(29) ^ word).wrapping_add(1).wrapping_mul(0x9e37_79b9_7f4a_7c15);
    bytes.chunks(8).fold(mix(seed, bytes.len() as u64), |hash, chunk| {
        let mut word = [0; 8];
        word[..chunk.len()].copy_from_slice(chunk);
        mix(hash, u64::from_le_bytes(word))
    })
}
