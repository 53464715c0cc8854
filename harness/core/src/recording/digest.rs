//! Computes the digest of a run. Two runs with the same digest have the same history, and their messages have the
//! same times and sizes. The contents of messages and logs have a [separate digest](super::content_digest).

use digest_io::IoWrapper;
use netsplit_checker::formats::{self, Format};
use sha2::{Digest, Sha256};

use super::Recording;

/// Returns the SHA-256 hash, in hexadecimal, of the history, the message log, the nodes that failed to recover and any
/// panic message.
pub fn compute(recording: &Recording) -> String {
    if let Some(hashes) = &recording.annotations.unmasked_hashes {
        return hashes.digest.clone();
    }
    let mut writer = IoWrapper(Sha256::new());
    formats::write(Format::Jsonl, &recording.history, &mut writer).expect("hashing does not fail");
    let IoWrapper(mut hasher) = writer;
    for host in &recording.record.hosts {
        hasher.update(host.as_bytes());
        hasher.update([0]);
    }
    for message in &recording.record.messages {
        hasher.update(message.time_ns.to_le_bytes());
        hasher.update(message.from.to_le_bytes());
        hasher.update(message.to.to_le_bytes());
        hasher.update(message.port.to_le_bytes());
        hasher.update([message.what as u8]);
        hasher.update(message.size_bytes.to_le_bytes());
    }
    for stuck_node in &recording.stuck {
        hasher.update(stuck_node.node.as_bytes());
    }
    if let Some(panicked) = &recording.panicked {
        hasher.update(panicked.message.as_bytes());
    }
    hex::encode(hasher.finalize())
}

/// Serializes the history in its canonical JSON Lines form.
pub fn canonical_history(recording: &Recording) -> Vec<u8> {
    let mut bytes = Vec::new();
    formats::write(Format::Jsonl, &recording.history, &mut bytes).expect("writing to memory does not fail");
    bytes
}
