//! Anomalies of transactions. The names follow Adya's thesis (1999) and Kingsbury and Alvaro, "Elle", VLDB 2020.

use super::model::{Anomaly as Kind, Scope};
use crate::Value;
use crate::finding::{Anomaly, Context, Title};

/// Maximum length of a cycle whose description explains every dependency.
const MAX_EXPLAINED_EDGES: usize = 6;

/// An anomaly that involves a single key and does not require a dependency cycle. The finding's evidence holds the key.
#[derive(Debug)]
pub(crate) enum TransactionAnomaly {
    /// `reader` read an element that the same transaction did not append until later.
    FutureRead { reader: u64, element: Value },
    /// `reader` saw a list that contradicts its own earlier reads and appends.
    Internal { reader: u64, list: Value },
    /// Two transactions read lists, and neither list is a prefix of the other.
    IncompatibleOrder([(u64, Value); 2]),
    /// `reader` saw a list that ends with `element`, although `writer` appended more elements after it.
    IntermediateRead { reader: u64, writer: u64, element: Value },
    /// `writer` appended both `elements` in this order, but `reader` saw the second without the first before it.
    AppendOrder { reader: u64, writer: u64, elements: [Value; 2] },
    /// `reader` saw an element twice in one list.
    Duplicate { reader: u64, element: Value },
    /// `reader` saw an element that no transaction appended.
    NeverAppended { reader: u64, element: Value },
    /// `reader` read an element appended by `writer`, a transaction that failed.
    AbortedRead { reader: u64, writer: u64, element: Value },
    /// The `committed_append` follows `failed_append`, an element that a failed transaction appended.
    DirtyUpdate { committed_append: (u64, Value), failed_append: (u64, Value) },
    /// `reader` saw one append of `writer`, but not its append of `element` to `other_key`.
    FracturedRead { reader: u64, writer: u64, other_key: Value, element: Value },
    /// All `writers` read the same `version` of the key and then wrote the key.
    LostUpdate { writers: Vec<u64>, version: Value },
}

impl TransactionAnomaly {
    /// Returns the kind of the anomaly, which determines the isolation levels that forbid it.
    pub(crate) fn kind(&self) -> Kind {
        match self {
            Self::FutureRead { .. } => Kind::FutureRead,
            Self::Internal { .. } => Kind::Internal,
            Self::IncompatibleOrder(_) => Kind::IncompatibleOrder,
            Self::IntermediateRead { .. } => Kind::G1b,
            Self::AppendOrder { .. } => Kind::CyclicVersions,
            Self::Duplicate { .. } => Kind::DuplicateElements,
            Self::NeverAppended { .. } => Kind::GarbageRead,
            Self::AbortedRead { .. } => Kind::G1a,
            Self::DirtyUpdate { .. } => Kind::DirtyUpdate,
            Self::FracturedRead { .. } => Kind::FracturedRead,
            Self::LostUpdate { .. } => Kind::LostUpdate,
        }
    }

    /// Returns the transactions that prove the anomaly. The last transaction is the culprit.
    pub(crate) fn transactions(&self) -> Vec<u64> {
        match self {
            Self::FutureRead { reader, .. }
            | Self::Internal { reader, .. }
            | Self::Duplicate { reader, .. }
            | Self::NeverAppended { reader, .. } => vec![*reader],
            Self::IntermediateRead { reader, writer, .. }
            | Self::AppendOrder { reader, writer, .. }
            | Self::AbortedRead { reader, writer, .. }
            | Self::FracturedRead { reader, writer, .. } => vec![*writer, *reader],
            Self::IncompatibleOrder([(culprit, _), (other, _)])
            | Self::DirtyUpdate { committed_append: (culprit, _), failed_append: (other, _) } => vec![*other, *culprit],
            Self::LostUpdate { writers, .. } => writers.clone(),
        }
    }
}

impl Anomaly for TransactionAnomaly {
    fn title(&self, _: &Context<'_>) -> Title {
        let (name, predicate) = match self {
            Self::FutureRead { .. } => ("Future read", "returned a value before the transaction wrote it"),
            Self::Internal { .. } => ("Internal inconsistency", "contradicted itself within one transaction"),
            Self::IncompatibleOrder(_) => ("Inconsistent reads", "returned two conflicting versions of one list"),
            Self::IntermediateRead { .. } => ("Intermediate read (G1b)", "exposed an unfinished transaction"),
            Self::AppendOrder { .. } => {
                ("Lost or reordered append", "did not apply the appends of a transaction in order")
            }
            Self::Duplicate { .. } => ("Duplicate", "applied one append twice"),
            Self::NeverAppended { .. } => ("Unexpected value", "returned a value that no client had written"),
            Self::AbortedRead { .. } => ("Aborted read (G1a)", "exposed a write of a failed transaction"),
            Self::DirtyUpdate { .. } => ("Dirty update", "built on a write of a failed transaction"),
            Self::FracturedRead { .. } => ("Fractured read", "exposed only part of a transaction"),
            Self::LostUpdate { .. } => ("Lost update", "let two updates replace the same value"),
        };
        Title::new(name, predicate)
    }

    fn describe(&self, key: &str, context: &Context<'_>) -> String {
        let format_op = |index: &u64| context.format_op(*index);
        match self {
            Self::FutureRead { reader, element } => {
                format!("{} read {element} from {key} before appending that element itself", format_op(reader))
            }
            Self::Internal { reader, list } => {
                format!(
                    "{} read {list} from {key}, which contradicts its own earlier reads and appends",
                    format_op(reader)
                )
            }
            Self::IncompatibleOrder([(first, first_list), (second, second_list)]) => format!(
                "{} read {first_list} from {key} and {} read {second_list}, but neither list is a prefix of the other",
                format_op(first),
                format_op(second)
            ),
            Self::IntermediateRead { reader, writer, element } => format!(
                "{} read {key} up to {element}, an intermediate state: {} appended {element} and further elements in \
                 one transaction",
                format_op(reader),
                format_op(writer)
            ),
            Self::AppendOrder { reader, writer, elements: [first, second] } => format!(
                "{} appended {first} and then {second} to {key}, but {} read {second} without {first} before it",
                format_op(writer),
                format_op(reader)
            ),
            Self::Duplicate { reader, element } => format!("{} read {element} twice from {key}", format_op(reader)),
            Self::NeverAppended { reader, element } => {
                format!("{} read {element} from {key}, but that element was never appended", format_op(reader))
            }
            Self::AbortedRead { reader, writer, element } => format!(
                "{} read {element} from {key}, but {}, which appended that element, failed",
                format_op(reader),
                format_op(writer)
            ),
            Self::DirtyUpdate { committed_append: (writer, element), failed_append: (failed_txn, aborted_element) } => {
                format!(
                    "{} appended {element} to {key} after {aborted_element}, but {}, which appended {aborted_element}, failed",
                    format_op(writer),
                    format_op(failed_txn)
                )
            }
            Self::FracturedRead { reader, writer, other_key, element } => format!(
                "{} saw the append of {} to {key}, but not its append of {element} to {other_key}",
                format_op(reader),
                format_op(writer)
            ),
            Self::LostUpdate { writers, version } => {
                let writers: Vec<String> = writers.iter().map(format_op).collect();
                format!("{} each read {version} from {key} and then wrote {key}", writers.join(" and "))
            }
        }
    }
}

/// A constraint on the order of two transactions.
#[derive(Debug)]
pub(crate) struct Edge {
    /// The transaction that must come first.
    pub(crate) from: u64,
    /// The transaction that must come second.
    pub(crate) to: u64,
    /// A clause that explains the constraint in terms of the data type, such as lists or registers.
    pub(crate) reason: String,
}

/// A cycle of transactions in which each must come before the next, and the last must come before the first.
#[derive(Debug)]
pub(crate) struct DependencyCycle {
    /// The kind of the cycle.
    pub(crate) kind: Kind,
    /// The edges, in the order in which they form the cycle.
    pub(crate) edges: Vec<Edge>,
}

impl Anomaly for DependencyCycle {
    fn title(&self, _: &Context<'_>) -> Title {
        let (name, scope) = match self.kind {
            Kind::G0(scope) => ("Write cycle (G0)", scope),
            Kind::G1c(scope) => ("Circular information flow (G1c)", scope),
            Kind::GSingle(scope) => ("Read skew (G-single)", scope),
            Kind::GNonadjacent(scope) => ("Dependency cycle (G-nonadjacent)", scope),
            Kind::G2Item(scope) => ("Write skew (G2-item)", scope),
            _ => ("Dependency cycle", Scope::Data),
        };
        // One edge of such a cycle says that the writer came first, and the other that the reader missed its write.
        let is_stale_read = matches!(self.kind, Kind::GSingle(_)) && self.edges.len() == 2;
        match scope {
            Scope::Process | Scope::Realtime if is_stale_read => {
                Title::new("Stale read", "let a transaction miss a write of an earlier transaction")
            }
            Scope::Data => Title::new(name, "committed transactions that have no valid order"),
            Scope::Process => Title::new("Dependency cycle", "reordered the transactions of one client"),
            Scope::Realtime => {
                Title::new("Dependency cycle", "committed transactions that contradict their real-time order")
            }
        }
    }

    fn describe(&self, _: &str, context: &Context<'_>) -> String {
        let closing_label = self.edges.first().map(|edge| format!("#{}", edge.from));
        let cycle_labels: Vec<String> =
            self.edges.iter().map(|edge| context.format_op(edge.from)).chain(closing_label).collect();
        let mut sentences = vec![format!(
            "These transactions have no valid order, because their dependencies form a cycle: {}",
            cycle_labels.join(" → ")
        )];
        if self.edges.len() <= MAX_EXPLAINED_EDGES {
            let explain =
                |Edge { from, to, reason }: &Edge| format!("#{from} must come before #{to}, because {reason}");
            sentences.extend(self.edges.iter().map(explain));
        }
        sentences.join(". ")
    }
}
