//! The facts of a history, computed once: its operations, its anomalies, and the [evidence](PassEvidence) for a pass.
//!
//! Facts do not depend on a system's guarantees. The anomalies and the evidence are computed on first use.

mod checks;
mod evidence;
mod faults;
mod reads;

use std::cell::OnceCell;

pub use self::checks::{CheckerResult, HistoryChecks};
pub use self::evidence::{PassEvidence, ReadEvidence};
pub use self::faults::{FaultEvidence, FaultProgress};
use crate::data::{Data, DataType};
use crate::double_claims::{self, DoubleClaims};
use crate::lost_writes::{self, Losses, LostWrite};
use crate::stale_reads::{self, StaleReads};
use crate::{Event, History, Kind, Operation, Value, Verdict};

/// The most lost writes that get a counterexample.
const MAX_COUNTEREXAMPLES: usize = 100;

/// The reason why a history in which no read follows a write is no evidence.
pub const UNREAD_WRITES: &str = "no key was read after it was written";

/// How to read the operations of a history.
#[derive(Clone, Debug)]
pub struct Schema {
    /// The meaning of the operations. Without a data type, a history has no anomalies.
    pub data_type: Option<DataType>,
    /// The value of every key before its first write.
    pub initial: Value,
    /// The history index at which the final reads begin, if the test has any.
    pub final_from: Option<u64>,
    /// Whether a live node gets no final reads. It may still have a write that the other nodes lack.
    pub has_unread_node: bool,
    /// Returns whether an event shows that the system handled a request.
    pub is_response: fn(Event<'_>) -> bool,
    /// The operations whose response says nothing about earlier writes, for a history without a data type.
    pub blind_writes: &'static [&'static str],
}

impl Schema {
    /// Describes keys that start empty, and whose final reads reach every node.
    pub fn new(data_type: Option<DataType>, final_from: Option<u64>) -> Schema {
        let is_response = |event: Event<'_>| event.kind == Kind::Ok;
        Schema { data_type, initial: Value::Nil, final_from, has_unread_node: false, is_response, blind_writes: &[] }
    }
}

/// The facts of one history.
pub struct Facts<'h> {
    /// The events.
    pub history: &'h History,
    /// The client operations, in the order of their invocations.
    pub operations: Vec<Operation<'h>>,
    /// How the operations are read.
    pub schema: Schema,
    data: OnceCell<Option<Data<'h>>>,
    losses: OnceCell<Losses<'h>>,
    stale_reads: OnceCell<StaleReads<'h>>,
    double_claims: OnceCell<DoubleClaims<'h>>,
    evidence: OnceCell<PassEvidence<'h>>,
}

impl<'h> Facts<'h> {
    /// Analyzes `operations`, which are all or some of the operations of `history`.
    pub fn new(history: &'h History, operations: Vec<Operation<'h>>, schema: Schema) -> Facts<'h> {
        Facts {
            history,
            operations,
            schema,
            data: OnceCell::new(),
            losses: OnceCell::new(),
            stale_reads: OnceCell::new(),
            double_claims: OnceCell::new(),
            evidence: OnceCell::new(),
        }
    }

    /// Returns the reads and writes of each key, if the history has a data type.
    pub fn data(&self) -> Option<&Data<'h>> {
        let Schema { data_type, initial, final_from, .. } = &self.schema;
        let decode = |kind| Data::starting_at(initial, kind, &self.operations, final_from.unwrap_or(u64::MAX));
        self.data.get_or_init(|| data_type.map(decode)).as_ref()
    }

    /// Returns the fates of the acknowledged writes.
    pub fn losses(&self) -> &Losses<'h> {
        self.losses.get_or_init(|| {
            let losses = self.data().map_or_default(lost_writes::find);
            let is_unconfirmed = self.schema.has_unread_node && !losses.lost.is_empty();
            if is_unconfirmed { Losses { is_unconfirmed, ..Losses::default() } } else { losses }
        })
    }

    /// Returns the verdict on the lost writes for which `is_forbidden` holds.
    pub fn reject_losses(&self, is_forbidden: impl Fn(&LostWrite<'h>) -> bool) -> Verdict {
        let Some(data) = self.data().filter(|_| self.losses().checked > 0) else {
            return Verdict::vacuous("no final read could have revealed a lost write");
        };

        let forbidden = self.losses().lost.iter().filter(|loss| is_forbidden(loss)).take(MAX_COUNTEREXAMPLES);
        let violations = forbidden.map(|loss| loss.to_evidence(data)).collect();
        Verdict::from_violations(violations, None, || Verdict::VALID)
    }

    /// Returns the reads that missed a newer write.
    pub fn stale_reads(&self) -> &StaleReads<'h> {
        self.stale_reads.get_or_init(|| self.data().map_or_default(stale_reads::find))
    }

    /// Returns the aliases that several clients got.
    pub fn double_claims(&self) -> &DoubleClaims<'h> {
        self.double_claims.get_or_init(|| self.data().map_or_default(double_claims::find))
    }

    /// Returns the evidence of the reads and the faults. [`Facts::losses`] has the evidence of the final reads.
    pub fn evidence(&self) -> &PassEvidence<'h> {
        self.evidence.get_or_init(|| PassEvidence::new(self))
    }
}
