//! Runs the embedded Redis engine on a host, with its append-only file on the host's disk.

use std::cell::RefCell;
use std::rc::Rc;
use std::sync::Arc;

use bytes::{Bytes, BytesMut};
use tokio::sync::Notify;

use super::aof::TornTransactionPolicy;
use super::reply::Reply;
use super::{Engine, Session, aof, unsupported};
use crate::annotations::storage::Place;
use crate::net::debug_log;
use crate::node::NodeError;
use crate::node::clock::Clock;
use crate::node::disk::Disk;
use crate::node::disk::replay_cache::ReplayedPrefix;
use crate::node::monitor::InvariantMonitor;
use crate::node::monitor::states::StateLog;

/// The name of the append-only file.
const AOF_FILE_NAME: &str = "appendonly.aof";

/// An in-process Redis server whose data is loaded from its append-only file.
#[derive(Clone)]
pub struct EmbeddedRedis {
    engine: Rc<RefCell<Engine>>,
    disk: Disk,
    clock: Clock,
    /// Notified after a command if any key has a deadline.
    deadline_signal: Rc<Notify>,
    state_log: StateLog,
    /// What recovery did with an unfinished transaction, if the file had one.
    recovery_note: Option<String>,
}

impl EmbeddedRedis {
    /// Loads the append-only file from `disk`, as Redis does on restart. `torn_policy` selects how to handle a
    /// transaction that a power loss tore. Fails if the file is corrupted or the disk fails.
    pub fn load(disk: Disk, torn_policy: TornTransactionPolicy) -> Result<EmbeddedRedis, NodeError> {
        let log = disk.read(AOF_FILE_NAME)?;
        let leaves_open = torn_policy == TornTransactionPolicy::LeftOpen;
        let resume = |earlier| aof::resume_replay(earlier, &log, torn_policy);
        let replayed =
            if leaves_open { resume(ReplayedPrefix::default())? } else { disk.replay(AOF_FILE_NAME, &log, resume)? };
        disk.truncate(AOF_FILE_NAME, replayed.length_bytes)?;

        let recovery_note = if leaves_open { describe_recovery(&log, replayed.length_bytes) } else { None };
        let engine = Rc::new(RefCell::new(replayed.state));
        Ok(EmbeddedRedis {
            engine,
            disk,
            clock: Clock::default(),
            deadline_signal: Rc::default(),
            state_log: StateLog::default(),
            recovery_note,
        })
    }

    /// Makes keys expire by `clock`. The default is the simulated time without skew.
    #[must_use]
    pub fn with_clock(self, clock: Clock) -> EmbeddedRedis {
        EmbeddedRedis { clock, ..self }
    }

    /// Makes this server report the value of each key, and each unsupported command, to `monitor` under the name `host`.
    #[must_use]
    pub fn with_monitor(self, monitor: &InvariantMonitor, host: &Arc<str>) -> EmbeddedRedis {
        let state_log = StateLog::new(host, monitor);
        for (key, value) in state_log.while_recording(self.engine.borrow().describe_all_keys()) {
            state_log.in_place(Place::Recovered).record_value(&key, value);
        }
        if let Some(note) = &self.recovery_note {
            state_log.report_decision(None, note.clone());
        }
        EmbeddedRedis { state_log, ..self }
    }

    /// Executes one command for a session and appends the encoded reply to `replies`. After an error, the command's
    /// effects may be in memory but not in the log.
    pub(super) fn execute(
        &self,
        session: &mut Session,
        command: &[Bytes],
        replies: &mut BytesMut,
    ) -> Result<(), NodeError> {
        self.expire_keys()?;

        if let Some(key) = command.get(1) {
            self.state_log.report_read(&String::from_utf8_lossy(key));
        }
        let output = self.engine.borrow_mut().execute(session, command);
        tracing::debug!("executes {}", describe_command(command, &output.reply));

        // An unsupported option of a queued command causes an error only at `EXEC`.
        let may_be_unsupported = matches!(output.reply, Reply::Error(_)) || output.reply == Reply::QUEUED;
        if may_be_unsupported && let Some(name) = unsupported::name_of(command) {
            self.state_log.report_unsupported_redis_command(name);
        }
        if self.engine.borrow().has_deadlines() {
            self.deadline_signal.notify_waiters();
        }

        self.append_to_log(&output.log)?;
        session.encode_reply(&command[0], &output.reply, replies);
        Ok(())
    }

    /// Waits until at least one key has a deadline.
    pub(super) async fn wait_for_expiring_key(&self) {
        while !self.engine.borrow().has_deadlines() {
            self.deadline_signal.notified().await;
        }
    }

    /// Reads the clock, and deletes the keys that have expired.
    pub(super) fn expire_keys(&self) -> Result<(), NodeError> {
        let log = self.engine.borrow_mut().set_time(self.clock.now());
        self.append_to_log(&log)
    }

    fn append_to_log(&self, log: &[u8]) -> Result<(), NodeError> {
        if log.is_empty() {
            return Ok(());
        }

        self.disk.append(AOF_FILE_NAME, log)?;
        let state_log = self.state_log.in_place(self.disk.last_write());
        for (key, value) in self.engine.borrow().describe_keys_in_log(log) {
            state_log.record_value(&key, value);
        }
        Ok(())
    }

    /// Makes all commands executed so far durable.
    pub(super) async fn sync(&self) -> Result<(), NodeError> {
        Ok(self.disk.sync(AOF_FILE_NAME).await?)
    }
}

/// Formats a command and its reply, as in `INCR a → 1`.
fn describe_command(command: &[Bytes], reply: &Reply) -> String {
    let mut reply_bytes = BytesMut::new();
    reply.encode(&mut reply_bytes);

    let reply_text = debug_log::describe(&reply_bytes);
    format!("{} → {}", command.join(&b' ').escape_ascii(), reply_text.trim_start_matches("→ "))
}

/// Describes a recovery that kept only the first `kept_bytes` of the log.
fn describe_recovery(log: &[u8], kept_bytes: usize) -> Option<String> {
    if kept_bytes == log.len() {
        return None;
    }
    let next_recovery = aof::replay(&log[..kept_bytes], TornTransactionPolicy::LeftOpen).ok()?;
    Some(if next_recovery.kept_bytes < kept_bytes {
        "found a half-written transaction in its file and left it open".to_owned()
    } else {
        format!("discarded the last {} bytes of its file as an unfinished transaction", log.len() - kept_bytes)
    })
}
