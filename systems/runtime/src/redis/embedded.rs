//! Runs the embedded Redis engine on a host, with its append-only file on the host's disk.

use std::cell::RefCell;
use std::rc::Rc;
use std::sync::Arc;

use bytes::{Bytes, BytesMut};

use super::aof::TornTransactionPolicy;
use super::reply::Reply;
use super::{Engine, Session, aof};
use crate::net::spans;
use crate::node::NodeError;
use crate::node::disk::Disk;
use crate::node::monitor::InvariantMonitor;
use crate::node::monitor::states::StateLog;

/// The name of the append-only file.
const AOF_FILE_NAME: &str = "appendonly.aof";

/// An in-process Redis server whose data is loaded from its append-only file.
#[derive(Clone)]
pub struct EmbeddedRedis {
    engine: Rc<RefCell<Engine>>,
    disk: Disk,
    state_log: StateLog,
    /// What recovery did with an unfinished transaction, if the file had one.
    recovery_note: Option<String>,
}

impl EmbeddedRedis {
    /// Loads the append-only file from `disk`, as Redis does on restart. Fails if the file is corrupted or the disk
    /// fails.
    pub fn load(disk: Disk) -> Result<EmbeddedRedis, NodeError> {
        EmbeddedRedis::load_with_policy(disk, TornTransactionPolicy::CutOff)
    }

    /// Like [`EmbeddedRedis::load`], but `torn_policy` selects how to handle a transaction that a power loss tore.
    pub fn load_with_policy(disk: Disk, torn_policy: TornTransactionPolicy) -> Result<EmbeddedRedis, NodeError> {
        let log = disk.read(AOF_FILE_NAME)?;
        let replay_outcome = aof::replay_with_policy(&log, torn_policy)?;
        disk.truncate(AOF_FILE_NAME, replay_outcome.kept_bytes)?;

        let leaves_open = torn_policy == TornTransactionPolicy::LeftOpen;
        let recovery_note = describe_recovery(&log, replay_outcome.kept_bytes).filter(|_| leaves_open);
        let engine = Rc::new(RefCell::new(replay_outcome.engine));
        Ok(EmbeddedRedis { engine, disk, state_log: StateLog::default(), recovery_note })
    }

    /// Makes this server report the value of each key to `monitor` under the name `host`.
    #[must_use]
    pub fn with_monitor(self, monitor: &InvariantMonitor, host: &Arc<str>) -> EmbeddedRedis {
        let state_log = StateLog::new(host, monitor);
        for (key, value) in self.engine.borrow().describe_all_keys() {
            state_log.record_value(&key, value);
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
        let output = self.engine.borrow_mut().execute(session, command);
        tracing::debug!("executes {}", describe_command(command, &output.reply));

        if !output.log.is_empty() {
            for (key, value) in self.engine.borrow().describe_keys_in_log(&output.log) {
                self.state_log.record_value(&key, value);
            }
            self.disk.append(AOF_FILE_NAME, &output.log)?;
        }
        output.reply.encode(replies);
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

    let reply_text = spans::describe(&reply_bytes);
    format!("{} → {}", command.join(&b' ').escape_ascii(), reply_text.trim_start_matches("→ "))
}

/// Describes a recovery that kept only the first `kept_bytes` of the log.
fn describe_recovery(log: &[u8], kept_bytes: usize) -> Option<String> {
    if kept_bytes == log.len() {
        return None;
    }
    let next_recovery = aof::replay_with_policy(&log[..kept_bytes], TornTransactionPolicy::LeftOpen).ok()?;
    Some(if next_recovery.kept_bytes < kept_bytes {
        "found a half-written transaction in its file and left it open".to_owned()
    } else {
        format!("discarded the last {} bytes of its file as an unfinished transaction", log.len() - kept_bytes)
    })
}
