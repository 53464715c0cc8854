//! Names and defines the guarantee that each checker tests.

use netsplit_runtime::system::Level;

use super::CheckerResult;
use crate::plan::case::Case;

/// A property that a checker tests.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Guarantee {
    /// The standard term, such as `linearizability`.
    pub name: String,
    /// One sentence that defines the term, without the final period.
    pub definition: String,
    /// The consistency model, or `None` if the property is not a consistency model.
    pub level: Option<Level>,
}

/// The name of the guarantee that no acknowledged write is lost.
pub const DURABILITY: &str = "durability";
const DURABILITY_DEFINITION: &str =
    "No acknowledged write is lost, and reads return only values that may have been written";
const COUNTER_ACCURACY_DEFINITION: &str = "Every acknowledged increment is counted exactly once";
const ATOMICITY_DEFINITION: &str =
    "A transaction takes effect completely or not at all, and no reader sees only part of it";
const ISOLATION: &str = "transaction isolation";
/// The name of serializability.
pub const SERIALIZABILITY: &str = "serializability";

/// The name of linearizability for transactions.
pub const STRICT_SERIALIZABILITY: &str = "strict serializability";

/// The guarantees that do not depend on the system. Each entry has the checker's name, the guarantee's name and its
/// definition.
const CHECKER_GUARANTEES: &[(&str, &str, &str)] = &[
    ("agreement", "agreement", "Two nodes never decide the same question differently"),
    ("always", "violations of the application's rules", "Every `always` rule holds throughout the run"),
    ("answers", "valid responses", "Every request receives a response of the expected type"),
    (
        "auction",
        "agreement",
        "All nodes announce the same winner for an item, and no higher acknowledged bid is ignored",
    ),
    ("availability", "availability", "The required share of all requests succeeds"),
    ("counter", "counter accuracy", COUNTER_ACCURACY_DEFINITION),
    ("durable", DURABILITY, "After the faults have ended, some node returns each acknowledged write or a later one"),
    ("echo", "valid responses", "A node responds with the text that it received"),
    ("election-safety", "election safety", "Each term has at most one leader, which a majority has elected"),
    ("eventually", "violations of the application's rules", "Every `eventually` rule holds after the faults end"),
    ("every-request-answered", "availability", "Nodes complete requests while no fault is active"),
    ("fencing", "fencing", "Each lock holder gets a higher token, and the storage rejects writes with an older token"),
    ("kafka", "log consistency", "Every acknowledged message has one offset, and consumers see all messages in order"),
    ("kept-names", "name stability", "A registered process keeps its name for as long as it is alive"),
    (
        "leader",
        "mutual exclusion",
        "Only one leader runs the job at a time, so numbers are unique and tokens never decrease",
    ),
    ("leader-completeness", "leader completeness", "The log of a new leader contains every committed entry"),
    ("mailbox", "FIFO order", "Messages from one sender arrive at most once and in the order in which they were sent"),
    (
        "monotonic",
        "monotonic counts per node",
        "A count that is read from one node never decreases unless that node restarts",
    ),
    ("monotonic-numbers", "monotonic numbers", "No number listed under `[monotonic]` decreases while its process runs"),
    ("mutual-exclusion", "mutual exclusion", "No client acquires a lock while another client holds it"),
    ("no-panic", "crash freedom", "A node keeps running unless a fault stops it"),
    ("pn-counter", "counter accuracy", COUNTER_ACCURACY_DEFINITION),
    ("presence", "accurate membership", "After the cluster settles, every node lists exactly the live group members"),
    ("protocol", "protocol conformance", "Nodes follow the Maelstrom protocol"),
    ("recovery", "recovery", "After a fault ends, the system completes its requests and its accepted work"),
    ("runs-once", "a single instance", "After the cluster settles, each process runs on exactly one node"),
    ("set", DURABILITY, DURABILITY_DEFINITION),
    ("set-full", DURABILITY, DURABILITY_DEFINITION),
    ("single-holder", "name uniqueness", "A global name never has two holders and never resolves to a dead process"),
    (
        "specification",
        "correct responses",
        "While the cluster is quiet, every request gets the response that a single copy of the data would give",
    ),
    ("stable-storage", "stable storage", "After a restart, a node still has the state that other nodes rely on"),
    ("state-machine-safety", "state machine safety", "A committed log entry is never changed or removed on any node"),
    ("swaps", "atomicity and isolation", ATOMICITY_DEFINITION),
    ("unique", "uniqueness", "No ID is returned twice"),
    ("word-count", "exactly-once processing", "Every word of an accepted text is counted exactly once"),
];

impl Guarantee {
    /// Returns the guarantee that `result` is about, if its checker ran at `level`. A checker that netsplit does not know
    /// gives the guarantee its name.
    pub(super) fn of_result(case: &Case, level: Level, result: &CheckerResult) -> Guarantee {
        let checker = result.checker.as_str();
        match result.evidence().first().map_or("", |evidence| &evidence.anomaly) {
            // A set checker reports a late element only if the system must show writes immediately.
            "stale-read" if checker == "set-full" => Guarantee::from_level(level),
            "server-error" => {
                Guarantee::new("server errors", "No request gets a 5xx response while nothing has failed")
            }
            "stayed-down" => Guarantee::new("recovery", "Every service is running at the end of the run"),
            _ => Guarantee::at_level(case, level, checker)
                .unwrap_or_else(|| Guarantee::new(checker, &format!("The history passes the {checker:.60} checker"))),
        }
    }

    /// Returns the guarantee that a checker tests in a run of `case`, or `None` if the checker is not known.
    pub fn for_checker(case: &Case, checker: &str) -> Option<Guarantee> {
        Guarantee::at_level(case, case.checked_level(), checker)
    }

    fn at_level(case: &Case, level: Level, checker: &str) -> Option<Guarantee> {
        let has_own_isolation = case.deployment.chooses_isolation_level();
        Some(match (checker, level) {
            ("linearizable", _) => Guarantee::from_level(Level::Linearizable),
            ("sequential", _) => Guarantee::from_level(Level::Sequential),
            ("timeline", _) => Guarantee::from_level(Level::Timeline),
            ("causal", _) => Guarantee::from_level(Level::Causal),
            ("eventual", _) => Guarantee::from_level(Level::Eventual),
            ("list-append", Level::Linearizable) if !has_own_isolation => Guarantee::new(
                STRICT_SERIALIZABILITY,
                "Transactions behave as if they ran one at a time, in an order that respects real time",
            ),
            ("list-append", Level::Serializable) if !has_own_isolation => Guarantee::from_level(Level::Serializable),
            ("list-append" | "rw-register", _) => {
                Guarantee::new(ISOLATION, "Transactions show no anomaly that the configured isolation level forbids")
            }
            ("total-queue", _) if case.workload.name == "exactly-once-queue" => Guarantee::new(
                "exactly-once delivery",
                "Every acknowledged message is delivered exactly once, in any order, and no other message appears",
            ),
            ("total-queue", _) => Guarantee::new(
                "at-least-once delivery",
                "Every acknowledged message is delivered, in any order, and no other message appears",
            ),
            _ => {
                let (_, name, definition) =
                    CHECKER_GUARANTEES.iter().find(|(checker_name, ..)| *checker_name == checker)?;
                Guarantee::new(name, definition)
            }
        })
    }

    /// Creates a guarantee that is not a consistency model.
    pub fn new(name: &str, definition: &str) -> Guarantee {
        Guarantee { name: name.to_owned(), definition: definition.to_owned(), level: None }
    }

    /// Returns the guarantee of a consistency model.
    pub fn from_level(level: Level) -> Guarantee {
        Guarantee { level: Some(level), ..Guarantee::new(level.name(), level.definition()) }
    }
}
