//! The embedded Redis on a host: the engine, its append-only file on the host's disk, and its sessions.

use std::cell::RefCell;
use std::rc::Rc;
use std::sync::Arc;

use bytes::{Bytes, BytesMut};

use super::aof::TornTransaction;
use super::{Engine, Session, aof};
use crate::node::NodeError;
use crate::node::disk::Disk;
use crate::node::monitor::InvariantMonitor;
use crate::node::monitor::states::StateLog;

/// The name of the append-only file.
const LOG: &str = "appendonly.aof";

/// A Redis in this process, loaded from its append-only file.
#[derive(Clone)]
pub struct Embedded {
    engine: Rc<RefCell<Engine>>,
    disk: Disk,
    states: StateLog,
}

impl Embedded {
    /// Loads what `disk` holds, as a restart does; an `Err` says what is wrong with the file.
    pub fn load(disk: Disk) -> Result<Embedded, NodeError> {
        Embedded::load_with(disk, TornTransaction::CutOff)
    }

    /// The same, with a choice of what becomes of a transaction that a power loss tore.
    pub fn load_with(disk: Disk, torn: TornTransaction) -> Result<Embedded, NodeError> {
        let replayed = aof::replay_with(&disk.read(LOG)?, torn)?;
        disk.truncate(LOG, replayed.kept_bytes)?;
        Ok(Embedded { engine: Rc::new(RefCell::new(replayed.engine)), disk, states: StateLog::default() })
    }

    /// The same Redis, which says on `board` under the name of `host` what its keys hold.
    #[must_use]
    pub fn shown_on(self, monitor: &InvariantMonitor, host: &Arc<str>) -> Embedded {
        let states = StateLog::new(host, monitor);
        for (key, value) in self.engine.borrow().all() {
            states.holds(&key, value);
        }
        Embedded { states, ..self }
    }

    /// Executes one command of a connection and appends the whole reply to `replies`. An `Err` says that its effects may be in memory
    /// and not in the log.
    pub(super) fn execute(
        &self,
        session: &mut Session,
        command: &[Bytes],
        replies: &mut BytesMut,
    ) -> Result<(), NodeError> {
        let answer = self.engine.borrow_mut().execute(session, command);
        if !answer.log.is_empty() {
            for (key, value) in self.engine.borrow().named_by(&answer.log) {
                self.states.holds(&key, value);
            }
            self.disk.append(LOG, &answer.log)?;
        }
        answer.reply.encode(replies);
        Ok(())
    }

    /// Makes everything that was executed so far durable.
    pub(super) async fn sync(&self) -> Result<(), NodeError> {
        Ok(self.disk.sync(LOG).await?)
    }
}
