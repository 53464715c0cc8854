//! The consistency model that a history is checked against, which is the level that the system guarantees under the
//! run's faults.

use netsplit_checker::Checker;
use netsplit_checker::objects::counter::Counter;
use netsplit_checker::objects::set_full::SetFull;
use netsplit_checker::registers::convergence::Convergence;
use netsplit_checker::registers::eventual::Eventual;
use netsplit_checker::registers::sequential::Sequential;
use netsplit_checker::registers::timeline::Timeline;
use netsplit_checker::txn::Model;
use netsplit_runtime::system::Level;

/// The consistency guarantee that a history is checked against.
#[derive(Clone, Copy, Debug)]
pub struct ConsistencyGuarantee {
    /// The consistency level.
    pub level: Level,
    /// The history index at which the quiet period ends. Operations from this index onward began after that period.
    pub settled_from: u64,
}

impl ConsistencyGuarantee {
    /// Returns the register checkers for this level. `linearizability_checker` is used for the linearizable and
    /// serializable levels, and defines its own operations. The checkers for weaker levels support read, write and
    /// compare-and-set.
    pub fn register_checkers(self, linearizability_checker: impl Checker + 'static) -> Vec<Box<dyn Checker>> {
        let checker: Box<dyn Checker> = match self.level {
            Level::Linearizable | Level::Serializable => Box::new(linearizability_checker),
            Level::Sequential => Box::new(Sequential::default()),
            Level::Timeline => Box::new(Timeline { settled_from: self.settled_from }),
            Level::Causal => Box::new(Convergence::default()),
            Level::Eventual | Level::Fifo => {
                Box::new(Eventual { settled_from: self.settled_from, ..Eventual::default() })
            }
        };
        vec![checker]
    }

    /// Returns the checker for counters that start at zero. A count may lag if the level allows stale reads.
    pub(crate) fn counter_checker(self) -> Counter {
        let may_lag = !matches!(self.level, Level::Linearizable | Level::Serializable);
        Counter { initial: 0, settled_from: Some(self.settled_from), may_lag }
    }

    /// Returns the checker for grow-only sets. A read may miss recent elements unless the level is linearizable.
    pub(crate) fn set_checker(self) -> SetFull {
        SetFull { linearizable: self.level == Level::Linearizable, settled_from: Some(self.settled_from) }
    }

    /// Returns the transactional consistency model for this level.
    pub fn transaction_model(self) -> Model {
        match self.level {
            Level::Linearizable => Model::StrictSerializable,
            Level::Serializable => Model::Serializable,
            Level::Sequential => Model::StrongSessionSerializable,
            Level::Timeline => Model::Prefix,
            Level::Causal => Model::Causal,
            Level::Fifo | Level::Eventual => Model::ReadUncommitted,
        }
    }
}
