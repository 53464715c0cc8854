//! Computes the digest of a run. Two runs with the same digest are identical, byte for byte.

use netsplit_checker::formats::{self, Format};
use sha2::{Digest, Sha256};

use super::Recording;
#[doc(hidden)]
pub use crate::compat::in_recording_digest::*;

/// Returns the SHA-256 hash, in hexadecimal, of the history, the message log, the nodes that failed to recover and any
/// panic message.
pub fn compute(recording: &Recording) -> String {
    let mut hash = Sha256::new();
    hash.update(canonical_history(recording));
    for host in &recording.record.hosts {
        hash.update(host.as_bytes());
        hash.update([0]);
    }
    for message in &recording.record.messages {
        hash.update(message.time_ns.to_le_bytes());
        hash.update(message.from.to_le_bytes());
        hash.update(message.to.to_le_bytes());
        hash.update(message.port.to_le_bytes());
        hash.update([message.what as u8]);
        hash.update(message.size_bytes.to_le_bytes());
    }
    for stuck in &recording.stuck {
        hash.update(stuck.node.as_bytes());
    }
    if let Some(panicked) = &recording.panicked {
        hash.update(panicked.message.as_bytes());
    }
    format!("{:x}", hash.finalize())
}

/// Serializes the history in its canonical JSON Lines form.
pub fn canonical_history(recording: &Recording) -> Vec<u8> {
    let mut bytes = Vec::new();
    formats::write(Format::Jsonl, &recording.history, &mut bytes).expect("writing to memory does not fail");
    bytes
}
