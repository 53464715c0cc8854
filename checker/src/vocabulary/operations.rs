//! The names of operations, and what each name says about the argument and the response.

use super::is_listed;

/// How an operation uses its argument and its response.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) enum Class {
    /// Returns a value, and has no argument.
    Read,
    /// Replaces a register's value regardless of its state.
    Write,
    /// Writes to a register only if the register is in a certain state.
    ConditionalWrite,
    /// Deletes a key.
    Delete,
    /// Changes a counter, and may return its value. `add` may also add to a set.
    Increment,
    /// Adds its argument to a collection.
    Insert,
    /// Only a model knows what the argument and the response mean.
    Other,
}

const CLASSES: [(Class, &str); 7] = [
    (Class::Read, "read r get load dequeue pop poll take drain generate new-id"),
    (Class::Write, "write w put set store update"),
    (Class::ConditionalWrite, "cas claim create"),
    (Class::Delete, "delete del remove"),
    (Class::Increment, "add inc increment dec decrement"),
    (Class::Insert, "enqueue push append broadcast insert"),
    (Class::Other, "txn acquire release lock unlock transfer swap bid announce submit send assign subscribe act"),
];

/// The names of the steps of transactions.
pub(crate) const STEP_NAMES: [&str; 7] = ["r", "w", "append", "read", "write", "send", "poll"];

impl Class {
    /// Returns the class of an operation whose name is [normalized](normalize).
    pub(crate) fn of(name: &str) -> Class {
        CLASSES.iter().find(|(_, names)| is_listed(name, names)).map_or(Class::Other, |(class, _)| *class)
    }

    /// Returns whether the operation stores its argument.
    pub(crate) fn stores_argument(self) -> bool {
        matches!(self, Class::Write | Class::ConditionalWrite | Class::Increment | Class::Insert)
    }
}

/// Returns whether some model has an operation with this name, in any spelling.
pub(crate) fn is_known(name: &str) -> bool {
    let name = normalize(name);
    CLASSES.iter().any(|(_, names)| is_listed(&name, names))
}

/// Returns `name` in lowercase, without padding or the colon of a keyword. A spelling that has one meaning in
/// every model becomes the usual name. Other aliases are kept.
pub(crate) fn normalize(name: &str) -> String {
    let name = name.trim().trim_start_matches(':').to_ascii_lowercase();
    match name.replace(['-', '_'], "").as_str() {
        "compareandset" | "compareandswap" => "cas".to_owned(),
        "select" | "fetch" => "read".to_owned(),
        "incr" | "incrby" => "inc".to_owned(),
        "decr" | "decrby" => "dec".to_owned(),
        _ => name,
    }
}
