//! The consistency models. Claims, config files, `--model` and the checkers of a run all name them with [`Level`].

/// A consistency model that a system claims or provides.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, serde::Serialize, serde::Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Level {
    /// Every operation appears to take effect at one instant between its invocation and its completion.
    #[default]
    Linearizable,
    /// All operations appear to take effect in a single order that respects the order of each process.
    Sequential,
    /// The writes to an object take effect in a single order, but a read may return an earlier state.
    Timeline,
    /// A process that observes an operation also observes every operation that it depends on.
    Causal,
    /// Transactions appear to run one at a time.
    Serializable,
    /// Nodes that have received the same updates return the same state.
    Eventual,
    /// Messages from one node to another arrive in order (PRAM for each pair of nodes).
    Fifo,
}

impl Level {
    /// Returns the word that selects the model.
    pub fn word(self) -> &'static str {
        match self {
            Level::Linearizable => "linearizable",
            Level::Sequential => "sequential",
            Level::Timeline => "timeline",
            Level::Causal => "causal",
            Level::Serializable => "serializable",
            Level::Eventual => "eventual",
            Level::Fifo => "FIFO",
        }
    }

    /// Returns the model's name as a noun, such as `linearizability`.
    pub fn name(self) -> &'static str {
        match self {
            Level::Linearizable => "linearizability",
            Level::Sequential => "sequential consistency",
            Level::Timeline => "timeline consistency",
            Level::Causal => "causal consistency",
            Level::Serializable => "serializability",
            Level::Eventual => "eventual consistency",
            Level::Fifo => "FIFO order",
        }
    }

    /// Returns the model's name as an adjective, such as `linearizable`.
    pub fn description(self) -> &'static str {
        match self {
            Level::Linearizable => "linearizable",
            Level::Sequential => "sequentially consistent",
            Level::Timeline => "timeline consistent",
            Level::Causal => "causally consistent",
            Level::Serializable => "serializable",
            Level::Eventual => "eventually consistent",
            Level::Fifo => "in order for each pair",
        }
    }

    /// Defines the model in one sentence, without the final period.
    pub fn definition(self) -> &'static str {
        match self {
            Level::Linearizable => {
                "Operations behave as if they ran one at a time on a single copy of the data, and each sees every write \
                 that completed before it started"
            }
            Level::Sequential => "All clients see the operations in the same order, but possibly with a delay",
            Level::Timeline => {
                "The writes to a key take effect in one order, and reads may be stale only until the cluster settles"
            }
            Level::Causal => "A client that sees a write also sees every write that it depends on",
            Level::Serializable => "Transactions behave as if they ran one at a time",
            Level::Eventual => "After writes and faults stop, all nodes converge on a state that the writes explain",
            Level::Fifo => "Messages from one node to another may be lost, but they never arrive out of order",
        }
    }

    /// Returns whether a system that guarantees this model also guarantees `other`.
    pub fn implies(self, other: Level) -> bool {
        self == other
            || self == Level::Linearizable
            || self != Level::Fifo && other == Level::Eventual
            || self == Level::Sequential && other == Level::Causal
    }
}
