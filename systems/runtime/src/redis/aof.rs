//! The append-only log: Redis's own format, the write commands one after the other as requests.
//!
//! The log of a transaction stands between `MULTI` and `EXEC`. Loading stops before the first
//! record that is not whole, and a transaction without its `EXEC` is not whole, so a torn tail
//! never brings back half a transaction (Redis: `aof-load-truncated yes`).
//!
//! Redis itself keeps to that only where the tear is between two commands, until valkey-io/valkey#4342: see [`TornTransaction`].

use std::fmt;

use bytes::{Bytes, BytesMut};

use super::request::parse_request;
use super::{Engine, Reply, Session, encode_request};
#[doc(hidden)]
pub use crate::compat::in_redis_aof::*;

/// What a log brought back.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Replayed {
    /// The engine as it was after the last whole record.
    pub engine: Engine,
    /// The length of the whole records: cut the file to it before anything is appended, or the
    /// torn bytes would run into the next record.
    pub kept_bytes: usize,
}

/// The log is not merely cut short but wrong, so that what follows can't be trusted. Redis
/// refuses to start on such a file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CorruptLogError {
    /// Where the bad record starts.
    pub at_byte: usize,
    /// What is wrong with it.
    pub reason: String,
}

impl fmt::Display for CorruptLogError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "bad append-only log at byte {}: {}", self.at_byte, self.reason)
    }
}

impl std::error::Error for CorruptLogError {}

/// What becomes of a transaction that a power loss tore within one of its commands.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TornTransaction {
    /// It is cut off as a whole.
    CutOff,
    /// Only the torn command is, as Redis 7.0 does. What is appended next is read as a part of the transaction at the next
    /// start: it is dropped if no later transaction ends there, and else the torn one takes effect with it.
    LeftOpen,
}

/// Loads a log into a fresh engine, up to the last record that is whole.
pub fn replay(log: &[u8]) -> Result<Replayed, CorruptLogError> {
    replay_with(log, TornTransaction::CutOff)
}

/// The same, with a choice of what a tear leaves behind.
pub fn replay_with(log: &[u8], torn_policy: TornTransaction) -> Result<Replayed, CorruptLogError> {
    let leaves_transaction_open = torn_policy == TornTransaction::LeftOpen;
    let mut engine = Engine::default();
    let mut session = Session::default();
    let (mut offset, mut kept_bytes) = (0, 0);
    loop {
        let corrupt_log_error = |reason: String| CorruptLogError { at_byte: offset, reason };
        let decoded = parse_request(&log[offset..]).map_err(|error| corrupt_log_error(error.to_string()))?;
        let Some((request, length)) = decoded else {
            let is_within_a_command = offset < log.len();
            // Deliberate bug in `redis-torn-multi`.
            let kept_bytes = if leaves_transaction_open && is_within_a_command { offset } else { kept_bytes };
            return Ok(Replayed { engine, kept_bytes });
        };
        let reply = engine.execute(&mut session, &request).reply;
        // Redis logs a refusal and goes on; only a transaction that was left open has one here, its second `MULTI`.
        if let Some(reason) = find_error(&reply).filter(|_| !leaves_transaction_open) {
            return Err(corrupt_log_error(reason.to_string()));
        }
        offset += length;
        if !session.in_transaction() {
            kept_bytes = offset;
        }
    }
}

/// Only commands that changed something are logged, so one that is refused is a sign of damage.
fn find_error(reply: &Reply) -> Option<&str> {
    match reply {
        Reply::Error(text) => Some(text),
        Reply::Array(replies) => replies.iter().find_map(find_error),
        _ => None,
    }
}

/// The record of one write.
pub(super) fn encode_record(request: &[Bytes]) -> Bytes {
    let mut out = BytesMut::new();
    encode_request(request, &mut out);
    out.freeze()
}

/// The record of one transaction: nothing if it wrote nothing.
pub(super) fn encode_transaction_record(writes: &[&Vec<Bytes>]) -> Bytes {
    if writes.is_empty() {
        return Bytes::new();
    }
    let mut out = BytesMut::new();
    encode_request(&["MULTI"], &mut out);
    for write in writes {
        encode_request(write, &mut out);
    }
    encode_request(&["EXEC"], &mut out);
    out.freeze()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Executes lines of words in one session; the log that they leave.
    fn run_commands(lines: &[&str]) -> (Engine, Vec<u8>) {
        let (mut engine, mut session, mut log) = (Engine::default(), Session::default(), Vec::new());
        for line in lines {
            let request: Vec<Bytes> = line.split(' ').map(|word| Bytes::copy_from_slice(word.as_bytes())).collect();
            log.extend_from_slice(&engine.execute(&mut session, &request).log);
        }
        (engine, log)
    }

    #[test]
    fn reads_errors_and_discarded_transactions_are_not_logged() {
        let lines = ["get a", "incr", "del a", "multi", "set a 1", "discard", "multi", "get a", "exec"];
        assert!(run_commands(&lines).1.is_empty());
    }

    #[test]
    fn replay_drops_a_torn_transaction_entirely() {
        let (engine_before, complete_prefix) = run_commands(&["set a 1"]);
        let (engine_after, log) = run_commands(&["set a 1", "multi", "set a 2", "set b 2", "exec"]);
        for truncated_len in complete_prefix.len()..log.len() {
            let replayed = replay(&log[..truncated_len]).unwrap();
            assert_eq!((replayed.engine, replayed.kept_bytes), (engine_before.clone(), complete_prefix.len()));
        }
        assert_eq!(replay(&log).unwrap(), Replayed { engine: engine_after, kept_bytes: log.len() });
    }

    /// What a real `redis-server` 7.0.15 does with the same log.
    #[test]
    fn open_transaction_absorbs_later_commands() {
        let load = |log: &[u8]| replay_with(log, TornTransaction::LeftOpen).unwrap();
        let (engine_before, complete_prefix) = run_commands(&["set a 1"]);
        let (_, log) = run_commands(&["set a 1", "multi", "set torn 2", "set b 2", "exec"]);
        let torn_replay = load(&log[..log.len() - 5]);
        assert_eq!(
            (torn_replay.engine, torn_replay.kept_bytes),
            (engine_before.clone(), log.len() - b"*1\r\n$4\r\nEXEC\r\n".len())
        );

        // An acknowledged write is dropped by the next start.
        let log = [&log[..torn_replay.kept_bytes], &run_commands(&["set acknowledged 1"]).1].concat();
        assert_eq!(load(&log), Replayed { engine: engine_before.clone(), kept_bytes: complete_prefix.len() });

        // With a later transaction the torn one takes effect.
        let log = [log, run_commands(&["multi", "set later 1", "exec"]).1].concat();
        let (expected_engine, _) =
            run_commands(&["set a 1", "set torn 2", "set b 2", "set acknowledged 1", "set later 1"]);
        assert_eq!(load(&log).engine, expected_engine);

        // Between two commands the tear does no harm.
        let (_, log) = run_commands(&["set a 1", "multi", "set torn 2", "set b 2", "exec"]);
        let end = log.len() - b"*1\r\n$4\r\nEXEC\r\n".len();
        assert_eq!(load(&log[..end]), Replayed { engine: engine_before, kept_bytes: complete_prefix.len() });
    }

    #[test]
    fn reports_the_offset_of_a_corrupt_record() {
        let (_, mut log) = run_commands(&["set a 1"]);
        let valid_len = log.len();
        log.extend_from_slice(b"*1\r\n$6\r\nNOSUCH\r\n");
        let error = replay(&log).unwrap_err();
        assert_eq!(error.at_byte, valid_len);
        assert!(error.reason.contains("unknown command 'NOSUCH'"), "{error}");
        log.truncate(valid_len);
        log.extend_from_slice(&[0; 8]);
        assert_eq!(replay(&log).unwrap_err().at_byte, valid_len);
    }
}
