//! Defines transaction anomalies and consistency models, and which anomalies rule out which models.
//!
//! The names and the hierarchy come from Elle (Kingsbury & Alvaro, VLDB 2020), which follows Adya's thesis (1999),
//! Bailis et al. (VLDB 2014) and Cerone, Bernardi & Gotsman (CONCUR 2015).

use std::collections::BTreeSet;
use std::fmt;

/// The kind of ordering edges that a cycle needs in addition to data dependencies.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Scope {
    /// The cycle consists of data dependencies only.
    Data,
    /// The cycle uses the order of transactions within a process.
    Process,
    /// The cycle uses real-time order: one transaction completed before another was invoked.
    Realtime,
}

/// An anomaly in a transaction history. The variants are ordered from most to least severe.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Anomaly {
    /// A read returned the same element twice, although it was appended only once.
    DuplicateElements,
    /// The inferred version order of a key contains a cycle.
    CyclicVersions,
    /// A cycle of write-write dependencies.
    G0(Scope),
    /// A committed transaction wrote on top of an aborted transaction's write.
    DirtyUpdate,
    /// A read returned a value that was never written.
    GarbageRead,
    /// A read returned a value written by an aborted transaction.
    G1a,
    /// A read returned an intermediate value, which its writer overwrote before committing.
    G1b,
    /// Two reads of one list disagree on the order of the appends.
    IncompatibleOrder,
    /// A transaction read a value that it wrote only later.
    FutureRead,
    /// A cycle of write-write and write-read dependencies (circular information flow).
    G1c(Scope),
    /// A read is inconsistent with its own transaction's earlier reads and writes.
    Internal,
    /// Two transactions read the same version and both overwrote it.
    LostUpdate,
    /// A cycle with exactly one anti-dependency (a read that missed a write).
    GSingle(Scope),
    /// A cycle with several anti-dependencies, no two of which are adjacent.
    GNonadjacent(Scope),
    /// A cycle with several anti-dependencies, at least two of which are adjacent.
    G2Item(Scope),
    /// A transaction saw one write of another transaction, but missed that transaction's write to a different key.
    FracturedRead,
    /// A G-nonadjacent or G2-item cycle that uses only data dependencies, and in which every transaction writes.
    UpdateCycle,
}

impl fmt::Display for Anomaly {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (name, scope) = match self {
            Anomaly::DuplicateElements => ("duplicate-elements", Scope::Data),
            Anomaly::CyclicVersions => ("cyclic-versions", Scope::Data),
            Anomaly::G0(scope) => ("G0", *scope),
            Anomaly::DirtyUpdate => ("dirty-update", Scope::Data),
            Anomaly::GarbageRead => ("garbage-read", Scope::Data),
            Anomaly::G1a => ("G1a", Scope::Data),
            Anomaly::G1b => ("G1b", Scope::Data),
            Anomaly::IncompatibleOrder => ("incompatible-order", Scope::Data),
            Anomaly::FutureRead => ("future-read", Scope::Data),
            Anomaly::G1c(scope) => ("G1c", *scope),
            Anomaly::Internal => ("internal", Scope::Data),
            Anomaly::FracturedRead => ("fractured-read", Scope::Data),
            Anomaly::UpdateCycle => ("G-update", Scope::Data),
            Anomaly::LostUpdate => ("lost-update", Scope::Data),
            Anomaly::GSingle(scope) => ("G-single", *scope),
            Anomaly::GNonadjacent(scope) => ("G-nonadjacent", *scope),
            Anomaly::G2Item(scope) => ("G2-item", *scope),
        };
        f.write_str(name)?;
        f.write_str(match scope {
            Scope::Data => "",
            Scope::Process => "-process",
            Scope::Realtime => "-realtime",
        })
    }
}

macro_rules! models {
    ($($(#[doc = $doc:literal])+ $variant:ident $name:literal => [$($weaker:ident),*],)+) => {
        /// A transactional consistency model.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
        pub enum Model { $($(#[doc = $doc])+ $variant,)+ }

        impl Model {
            /// All models. Each model comes before the models that it implies.
            pub const ALL: &'static [Model] = &[$(Model::$variant),+];

            /// Returns the model's name, such as `snapshot-isolation`.
            pub fn name(self) -> &'static str {
                match self { $(Model::$variant => $name,)+ }
            }

            /// Returns the models that this model implies directly.
            fn implies(self) -> &'static [Model] {
                match self { $(Model::$variant => &[$(Model::$weaker),*],)+ }
            }
        }
    };
}

models! {
    /// The transactions appear to run in a serial order that respects real time.
    StrictSerializable "strict-serializable" => [StrongSessionSerializable, StrongSnapshotIsolation],
    /// The transactions appear to run in a serial order that respects the order within each process.
    StrongSessionSerializable "strong-session-serializable" => [Serializable, StrongSessionSnapshotIsolation],
    /// The transactions appear to run in some serial order.
    Serializable "serializable" => [RepeatableRead, SnapshotIsolation, UpdateSerializable],
    /// Transactions that write are serializable, and read-only transactions see a consistent state (Adya's PL-3U).
    UpdateSerializable "update-serializable" => [ForwardConsistentView],
    /// Snapshot isolation in which a snapshot includes every transaction that committed before it began, in real time.
    StrongSnapshotIsolation "strong-snapshot-isolation" => [StrongSessionSnapshotIsolation, StrongReadCommitted],
    /// Snapshot isolation in which a snapshot includes every earlier commit of the same process.
    StrongSessionSnapshotIsolation "strong-session-snapshot-isolation" => [SnapshotIsolation, Causal, StrongSessionReadCommitted],
    /// Each transaction reads from one snapshot. If two concurrent transactions write the same key, one of them aborts.
    SnapshotIsolation "snapshot-isolation"
        => [ForwardConsistentView, MonotonicAtomicView, MonotonicSnapshotRead, ParallelSnapshotIsolation, Prefix],
    /// A weaker form of snapshot isolation in which the snapshots need not be totally ordered.
    ParallelSnapshotIsolation "parallel-snapshot-isolation" => [ConsistentView, UpdateAtomic],
    /// Every snapshot is a prefix of a single commit order.
    Prefix "prefix" => [ReadAtomic],
    /// Equivalent to serializability, except for predicate reads (Adya's PL-2.99).
    RepeatableRead "repeatable-read" => [CursorStability, MonotonicAtomicView],
    /// Forward consistent view (Adya's PL-FCV). Without transaction start times, it is checked like consistent view.
    ForwardConsistentView "forward-consistent-view" => [ConsistentView],
    /// No cycle has exactly one anti-dependency (Adya's PL-2+).
    ConsistentView "consistent-view" => [CursorStability, MonotonicView],
    /// A read-modify-write of a key never loses another transaction's update.
    CursorStability "cursor-stability" => [ReadCommitted],
    /// Once a transaction observes a write, its later reads see everything that the write depends on (Adya's PL-2L).
    MonotonicView "monotonic-view" => [MonotonicAtomicView],
    /// Each read sees a snapshot that is no older than that of the transaction's previous read (Adya's PL-MSR).
    MonotonicSnapshotRead "monotonic-snapshot-read" => [ReadCommitted],
    /// A visible transaction's causal predecessors, including those by process order, are also visible. All processes
    /// agree on the order of each key's writes.
    Causal "causal" => [ReadAtomic],
    /// Read atomic, with no lost updates.
    UpdateAtomic "update-atomic" => [ReadAtomic],
    /// A transaction that sees one effect of another transaction sees all of its effects.
    ReadAtomic "read-atomic" => [MonotonicAtomicView],
    /// Once a transaction sees one effect of another transaction, its later reads see all of them.
    MonotonicAtomicView "monotonic-atomic-view" => [ReadCommitted],
    /// Read committed that also respects real-time order.
    StrongReadCommitted "strong-read-committed" => [StrongSessionReadCommitted, StrongReadUncommitted],
    /// Read committed that also respects the order within each process.
    StrongSessionReadCommitted "strong-session-read-committed" => [ReadCommitted, StrongSessionReadUncommitted],
    /// Reads return only the final values of committed transactions (Adya's PL-2).
    ReadCommitted "read-committed" => [ReadUncommitted],
    /// Read uncommitted that also respects real-time order.
    StrongReadUncommitted "strong-read-uncommitted" => [StrongSessionReadUncommitted],
    /// Read uncommitted that also respects the order within each process.
    StrongSessionReadUncommitted "strong-session-read-uncommitted" => [ReadUncommitted],
    /// The writes of different transactions do not interleave (Adya's PL-1).
    ReadUncommitted "read-uncommitted" => [],
}

impl fmt::Display for Model {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

/// The classes of cycles, from most specific to most general. A model that forbids one class also forbids all earlier
/// classes.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum CycleClass {
    G0,
    G1c,
    GSingle,
    GNonadjacent,
    G2Item,
}

impl Model {
    /// Returns the model with the given name, if there is one.
    pub fn from_name(name: &str) -> Option<Model> {
        Model::ALL.iter().copied().find(|model| model.name() == name)
    }

    /// Returns this model and every model that it implies, directly or transitively.
    pub fn implied_models(self) -> BTreeSet<Model> {
        let mut models = BTreeSet::from([self]);
        let mut stack = vec![self];
        while let Some(model) = stack.pop() {
            stack.extend(model.implies().iter().copied().filter(|weaker| models.insert(*weaker)));
        }
        models
    }

    /// Returns whether this model constrains the real-time order of transactions.
    pub fn respects_real_time(self) -> bool {
        self.implied_models().contains(&Model::StrongReadUncommitted)
    }

    /// Returns whether `anomaly` violates this model.
    pub fn forbids(self, anomaly: Anomaly) -> bool {
        self.implied_models().iter().any(|model| model.forbids_directly(anomaly))
    }

    fn forbids_directly(self, anomaly: Anomaly) -> bool {
        match anomaly {
            Anomaly::DuplicateElements | Anomaly::CyclicVersions | Anomaly::GarbageRead => {
                self == Model::ReadUncommitted
            }
            // An incompatible order means that some read saw a state that was never committed.
            Anomaly::DirtyUpdate | Anomaly::G1a | Anomaly::G1b | Anomaly::IncompatibleOrder | Anomaly::FutureRead => {
                self == Model::ReadCommitted
            }
            Anomaly::Internal => matches!(self, Model::ReadAtomic | Model::Serializable),
            Anomaly::FracturedRead => matches!(self, Model::ReadAtomic | Model::ConsistentView | Model::RepeatableRead),
            Anomaly::UpdateCycle => self == Model::UpdateSerializable,
            Anomaly::LostUpdate => {
                matches!(self, Model::CursorStability | Model::UpdateAtomic | Model::RepeatableRead)
            }
            Anomaly::G0(scope) => self.forbids_cycle(CycleClass::G0, scope),
            Anomaly::G1c(scope) => self.forbids_cycle(CycleClass::G1c, scope),
            Anomaly::GSingle(scope) => self.forbids_cycle(CycleClass::GSingle, scope),
            Anomaly::GNonadjacent(scope) => self.forbids_cycle(CycleClass::GNonadjacent, scope),
            Anomaly::G2Item(scope) => self.forbids_cycle(CycleClass::G2Item, scope),
        }
    }

    /// Returns whether the analysis searches for every anomaly that this model forbids, so that finding none proves the
    /// model. Any other model is proven only through a stronger model that implies it.
    pub fn is_decidable(self) -> bool {
        self.max_cycle_class().is_some() || self == Model::ReadAtomic
    }

    fn forbids_cycle(self, class: CycleClass, scope: Scope) -> bool {
        Some(class) <= self.max_cycle_class() && scope <= self.scope()
    }

    /// Returns the widest class of cycles that this model forbids in its scope, if it is defined by cycles.
    fn max_cycle_class(self) -> Option<CycleClass> {
        Some(match self {
            Model::ReadUncommitted | Model::StrongSessionReadUncommitted | Model::StrongReadUncommitted => {
                CycleClass::G0
            }
            Model::ReadCommitted | Model::StrongSessionReadCommitted | Model::StrongReadCommitted => CycleClass::G1c,
            // See Cerone & Gotsman, "Analysing snapshot isolation" (2018), theorem 9, without sessions.
            Model::ConsistentView | Model::ParallelSnapshotIsolation => CycleClass::GSingle,
            Model::SnapshotIsolation | Model::StrongSessionSnapshotIsolation | Model::StrongSnapshotIsolation => {
                CycleClass::GNonadjacent
            }
            Model::RepeatableRead
            | Model::Serializable
            | Model::StrongSessionSerializable
            | Model::StrictSerializable => CycleClass::G2Item,
            _ => return None,
        })
    }
}

/// Returns the models that `anomalies` rule out.
pub fn models_ruled_out(anomalies: impl IntoIterator<Item = Anomaly>) -> BTreeSet<Model> {
    let anomalies: Vec<Anomaly> = anomalies.into_iter().collect();
    Model::ALL.iter().copied().filter(|model| anomalies.iter().any(|anomaly| model.forbids(*anomaly))).collect()
}

/// Returns the strongest models that are not in `excluded`. No model in the result implies another.
pub fn strongest_models(excluded: &BTreeSet<Model>) -> Vec<Model> {
    let is_not_excluded = |model: &Model| !excluded.contains(model);
    let is_implied_by_another = |model: Model| {
        Model::ALL.iter().any(|m| *m != model && is_not_excluded(m) && m.implied_models().contains(&model))
    };
    Model::ALL.iter().copied().filter(|model| is_not_excluded(model) && !is_implied_by_another(*model)).collect()
}
