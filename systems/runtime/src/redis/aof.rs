//! The append-only file (AOF) in Redis's format, which is a sequence of write commands encoded as requests.
//!
//! A transaction is logged between `MULTI` and `EXEC`. Loading stops before the first incomplete record, and a
//! transaction without its `EXEC` is incomplete. A torn tail therefore never restores half a transaction (Redis:
//! `aof-load-truncated yes`).
//!
//! Before valkey-io/valkey#4342, Redis itself guarantees this only if the file is torn between two commands. See
//! [`TornTransactionPolicy`].
//!
//! As in Redis, deadlines are logged as Unix times, and an expiry is logged as a `DEL`. No key expires during a replay,
//! so each command sees the keys that it saw originally.

use bytes::{Bytes, BytesMut};

use super::keyspace::{Keyspace, Value};
use super::request::parse_request;
use super::{Engine, Reply, Session, encode_request};
use crate::node::disk::replay_cache::ReplayedPrefix;

/// The result of replaying a log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ReplayOutcome {
    /// The state of the engine after the last complete record.
    pub engine: Engine,
    /// The total length of the complete records. Truncate the file to this length before appending, or the torn bytes
    /// will corrupt the next record.
    pub kept_bytes: usize,
}

/// The log is corrupted rather than just truncated, so the rest of it cannot be trusted. Redis refuses to start with
/// such a file.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("bad append-only log at byte {at_byte}: {reason}")]
pub struct CorruptLogError {
    /// The byte offset of the corrupted record.
    pub at_byte: usize,
    /// A description of the problem.
    pub reason: String,
}

/// Selects how recovery handles a transaction that a power loss tore in the middle of a command.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TornTransactionPolicy {
    /// The whole transaction is truncated.
    CutOff,
    /// Only the torn command is truncated, as in Redis 7.0. At the next restart, later commands are read as part of the
    /// open transaction. They are dropped unless a later `EXEC` follows, in which case the torn transaction also takes
    /// effect.
    LeftOpen,
}

/// Replays a log into a new engine, up to the last complete record. `torn_policy` selects how a torn transaction is
/// handled.
pub fn replay(log: &[u8], torn_policy: TornTransactionPolicy) -> Result<ReplayOutcome, CorruptLogError> {
    let ReplayedPrefix { state: engine, length_bytes: kept_bytes } =
        resume_replay(ReplayedPrefix::default(), log, torn_policy)?;
    Ok(ReplayOutcome { engine, kept_bytes })
}

/// Continues a replay that has stopped outside of a transaction.
pub(super) fn resume_replay(
    earlier: ReplayedPrefix<Engine>,
    log: &[u8],
    torn_policy: TornTransactionPolicy,
) -> Result<ReplayedPrefix<Engine>, CorruptLogError> {
    let leaves_transaction_open = torn_policy == TornTransactionPolicy::LeftOpen;
    let ReplayedPrefix { state: mut engine, length_bytes: mut kept_bytes } = earlier;
    let mut session = Session::default();
    let mut offset = kept_bytes;
    loop {
        let corrupt_log_error = |reason: String| CorruptLogError { at_byte: offset, reason };
        let decoded = parse_request(&log[offset..]).map_err(|error| corrupt_log_error(error.to_string()))?;
        let Some((request, encoded_len)) = decoded else {
            let is_torn_mid_command = offset < log.len();
            // Deliberate bug in `redis-torn-multi`.
            let kept_bytes = if leaves_transaction_open && is_torn_mid_command { offset } else { kept_bytes };
            return Ok(ReplayedPrefix { state: engine, length_bytes: kept_bytes });
        };
        let reply = engine.execute(&mut session, &request).reply;
        // Redis logs an error reply and continues. An error is expected only after a transaction was left open, when
        // the next `MULTI` appears to be nested.
        if let Some(reason) = find_error(&reply).filter(|_| !leaves_transaction_open) {
            return Err(corrupt_log_error(reason.to_string()));
        }
        offset += encoded_len;
        if !session.in_transaction() {
            kept_bytes = offset;
        }
    }
}

/// Returns the first error in `reply`. Only commands that changed data are logged, so an error during replay indicates
/// corruption.
fn find_error(reply: &Reply) -> Option<&str> {
    match reply {
        Reply::Error(text) => Some(text),
        Reply::Array(replies) => replies.iter().find_map(find_error),
        _ => None,
    }
}

/// Encodes a command that has just modified `keyspace`, in a form whose effect does not depend on the time.
pub(super) fn encode_write(command: &[Bytes], keyspace: &Keyspace) -> Bytes {
    let sets_value = match command[0].to_ascii_lowercase().as_slice() {
        b"set" | b"setex" | b"psetex" => true,
        b"expire" | b"pexpire" | b"expireat" | b"pexpireat" | b"getex" => false,
        _ => return encode_record(command),
    };

    let key = command[1].clone();
    let deadline = keyspace.deadline_ms(&key).map(|deadline_ms| Bytes::from(deadline_ms.to_string()));
    match (keyspace.get(&key), deadline) {
        (None, _) => encode_record(&["DEL".into(), key]),
        (Some(Value::Text(value)), Some(deadline)) if sets_value => {
            encode_record(&["SET".into(), key, value.clone(), "PXAT".into(), deadline])
        }
        (Some(_), Some(deadline)) => encode_record(&["PEXPIREAT".into(), key, deadline]),
        (Some(_), None) => encode_record(command),
    }
}

/// Encodes one write command as a log record.
pub(super) fn encode_record(request: &[Bytes]) -> Bytes {
    let mut out = BytesMut::new();
    encode_request(request, &mut out);
    out.freeze()
}

/// Combines the records of a transaction's writes into one record. The record is empty if there are no writes.
pub(super) fn encode_transaction_record(writes: &[u8]) -> Bytes {
    if writes.is_empty() {
        return Bytes::new();
    }
    let mut out = BytesMut::new();
    encode_request(&["MULTI"], &mut out);
    out.extend_from_slice(writes);
    encode_request(&["EXEC"], &mut out);
    out.freeze()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Executes space-separated commands in one session, and returns the engine and the resulting log.
    fn run_commands(command_lines: &[&str]) -> (Engine, Vec<u8>) {
        let (mut engine, mut session, mut log) = (Engine::default(), Session::default(), Vec::new());
        for line in command_lines {
            let request: Vec<Bytes> = line.split(' ').map(|word| Bytes::copy_from_slice(word.as_bytes())).collect();
            log.extend_from_slice(&engine.execute(&mut session, &request).log);
        }
        (engine, log)
    }

    #[test]
    fn reads_errors_and_discarded_transactions_are_not_logged() {
        let lines = ["get a", "incr", "del a", "multi", "set a 1", "discard", "multi", "get a", "exec"];
        assert_eq!(run_commands(&lines).1, b"");
    }

    #[test]
    fn replay_drops_a_torn_transaction_entirely() {
        let (engine_before, complete_prefix) = run_commands(&["set a 1"]);
        let (engine_after, log) = run_commands(&["set a 1", "multi", "set a 2", "set b 2", "exec"]);
        for truncated_len in complete_prefix.len()..log.len() {
            let outcome = replay(&log[..truncated_len], TornTransactionPolicy::CutOff).unwrap();
            assert_eq!((outcome.engine, outcome.kept_bytes), (engine_before.clone(), complete_prefix.len()));
        }
        assert_eq!(
            replay(&log, TornTransactionPolicy::CutOff).unwrap(),
            ReplayOutcome { engine: engine_after, kept_bytes: log.len() }
        );
    }

    /// Matches the behavior of a real `redis-server` 7.0.15 with the same log.
    #[test]
    fn open_transaction_absorbs_later_commands() {
        let replay_leaving_open = |log: &[u8]| replay(log, TornTransactionPolicy::LeftOpen).unwrap();
        let (engine_before, complete_prefix) = run_commands(&["set a 1"]);
        let (_, log) = run_commands(&["set a 1", "multi", "set torn 2", "set b 2", "exec"]);
        let torn_replay = replay_leaving_open(&log[..log.len() - 5]);
        assert_eq!(
            (torn_replay.engine, torn_replay.kept_bytes),
            (engine_before.clone(), log.len() - b"*1\r\n$4\r\nEXEC\r\n".len())
        );

        // The next restart drops an acknowledged write.
        let log = [&log[..torn_replay.kept_bytes], &run_commands(&["set acknowledged 1"]).1].concat();
        assert_eq!(
            replay_leaving_open(&log),
            ReplayOutcome { engine: engine_before.clone(), kept_bytes: complete_prefix.len() }
        );

        // The `EXEC` of a later transaction also applies the torn transaction.
        let log = [log, run_commands(&["multi", "set later 1", "exec"]).1].concat();
        let (expected_engine, _) =
            run_commands(&["set a 1", "set torn 2", "set b 2", "set acknowledged 1", "set later 1"]);
        assert_eq!(replay_leaving_open(&log).engine, expected_engine);

        // A tear between two commands is harmless.
        let (_, log) = run_commands(&["set a 1", "multi", "set torn 2", "set b 2", "exec"]);
        let exec_offset = log.len() - b"*1\r\n$4\r\nEXEC\r\n".len();
        assert_eq!(
            replay_leaving_open(&log[..exec_offset]),
            ReplayOutcome { engine: engine_before, kept_bytes: complete_prefix.len() }
        );
    }

    #[test]
    fn reports_the_offset_of_a_corrupt_record() {
        let (_, mut log) = run_commands(&["set a 1"]);
        let valid_len = log.len();
        log.extend_from_slice(b"*1\r\n$6\r\nNOSUCH\r\n");
        let error = replay(&log, TornTransactionPolicy::CutOff).unwrap_err();
        assert_eq!(error.at_byte, valid_len);
        assert!(error.reason.contains("unknown command 'NOSUCH'"), "{error}");
        log.truncate(valid_len);
        log.extend_from_slice(&[0; 8]);
        assert_eq!(replay(&log, TornTransactionPolicy::CutOff).unwrap_err().at_byte, valid_len);
    }
}
