//! Hidden aliases that keep the names of earlier releases compiling. New code should not use these names.

use netsplit_checker::Checker;

/// Old names of items in `crate`.
pub(crate) mod in_root {
    pub use crate::ConsistencyGuarantee as Promise;
    pub use crate::{PlannedOp as Planned, WorkloadShape as Shape, guarantee as promise};
}

/// Old names of items in `crate::append`.
pub(crate) mod in_append {
    pub use crate::append::generate_with_keys as on;
}

/// Old names of items in `crate::client`.
pub(crate) mod in_client {
    pub use crate::client::HttpInvokeFn as OverHttp;
}

/// Old names of items in `crate::load`.
pub(crate) mod in_load {
    pub use crate::load::KeyDistribution as Keys;
    pub use crate::load::random_clients_and_rate as clients_and_rate;
}

/// Old names of items in `crate::objects`.
pub(crate) mod in_objects {
    pub use crate::objects::{
        generate_appends as appends_on, generate_cas_ops as cas_on, generate_increments as increments_on,
    };
}

/// Old names of items in `crate::op`.
pub(crate) mod in_op {
    pub use crate::op::PlannedOp as Planned;
    pub use crate::op::{generate_scripts as deal, read_all_keys as reads_of_all};
}

/// Old names of items in `crate::guarantee`.
pub(crate) mod in_promise {
    pub use crate::guarantee::ConsistencyGuarantee as Promise;
}

/// Old names of items in `crate::read_write`.
pub(crate) mod in_read_write {
    pub use crate::read_write::{generate_with_keys as on, to_history_value as shown};
}

#[doc(hidden)]
impl crate::load::KeyDistribution {
    pub const OF_OPERATIONS: crate::load::KeyDistribution = Self::DEFAULT_FOR_OPERATIONS;

    pub const OF_TRANSACTIONS: crate::load::KeyDistribution = Self::DEFAULT_FOR_TRANSACTIONS;

    #[must_use]
    pub fn varied(self, rng: &mut rand_chacha::ChaCha8Rng) -> crate::load::KeyDistribution {
        self.randomized(rng)
    }

    #[must_use]
    pub fn lasting(self, in_use: usize) -> crate::load::KeyDistribution {
        self.with_fixed_keys(in_use)
    }
}

impl crate::Op {
    #[doc(hidden)]
    pub fn texts(&self) -> Vec<&str> {
        self.string_args()
    }
}

impl crate::ConsistencyGuarantee {
    #[doc(hidden)]
    pub fn of_transactions(self) -> netsplit_checker::txn::Model {
        self.transaction_model()
    }

    #[doc(hidden)]
    pub fn of_registers(self, linearizability_checker: impl Checker + 'static) -> Vec<Box<dyn Checker>> {
        self.register_checkers(linearizability_checker)
    }
}
