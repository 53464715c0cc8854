//! The consistency models that a run can be checked against in place of the system's own guarantee.
//!
//! A plan stores the chosen model after its system's name, as in `crdt@linearizable`, like the system's parameters.
//! Capsules, shrinking and campaigns therefore carry it without knowing about it. The model affects only the checkers, so
//! a seed has the same history under every model.

use netsplit_runtime::system::Level;
use netsplit_workloads::aba::ABA;
use netsplit_workloads::lifecycle::LIFECYCLE;
use netsplit_workloads::retarget::RETARGET;
use netsplit_workloads::{ConsistencyGuarantee, Workload};

use crate::suggestions::did_you_mean;

/// The character between a system's name and its model.
const SEPARATOR: char = '@';

/// The models that a user can choose.
pub const MODELS: [Level; 6] =
    [Level::Linearizable, Level::Serializable, Level::Sequential, Level::Causal, Level::Timeline, Level::Eventual];

/// The checkers that test a form of convergence if the model is eventual consistency.
pub(crate) const CONVERGENCE_CHECKERS: [&str; 4] = ["auction", "counter", "monotonic", "set-full"];

/// The workloads that store one value twice. The checker for causal consistency cannot tell which write a read saw.
const WORKLOADS_WITH_REPEATED_VALUES: [&str; 3] = [ABA.name, LIFECYCLE.name, RETARGET.name];

/// Returns the word that selects a model.
pub fn word(level: Level) -> &'static str {
    match level {
        Level::Linearizable => "linearizable",
        Level::Sequential => "sequential",
        Level::Timeline => "timeline",
        Level::Causal => "causal",
        Level::Serializable => "serializable",
        Level::Eventual => "eventual",
        Level::Fifo => "FIFO",
    }
}

/// Returns the name of a consistency model as a noun.
pub fn name(level: Level) -> &'static str {
    match level {
        Level::Linearizable => "linearizability",
        Level::Sequential => "sequential consistency",
        Level::Timeline => "timeline consistency",
        Level::Causal => "causal consistency",
        Level::Serializable => "serializability",
        Level::Eventual => "eventual consistency",
        Level::Fifo => "FIFO order",
    }
}

/// Defines a consistency model in one sentence, without the final period.
pub fn definition(level: Level) -> &'static str {
    match level {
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

/// Parses the [`word`] of a model, or one of the forms that a verdict prints, such as `eventual consistency`.
pub fn parse(text: &str) -> Result<Level, String> {
    let phrase = text.to_ascii_lowercase().replace(['-', '_'], " ");
    let is_match = |level: &Level| [word(*level), name(*level), level.description()].contains(&phrase.as_str());

    MODELS.into_iter().find(is_match).ok_or_else(|| {
        let words = MODELS.map(word);
        let text: String = text.escape_debug().take(40).collect();
        format!("unknown model `{text}`{}; choose one of {}", did_you_mean(&text, words.into_iter()), words.join(", "))
    })
}

/// Returns whether a system that guarantees `level` also guarantees `other`.
pub fn implies(level: Level, other: Level) -> bool {
    level == other
        || level == Level::Linearizable
        || level != Level::Fifo && other == Level::Eventual
        || level == Level::Sequential && other == Level::Causal
}

/// Returns whether the checkers of `workload` test `level`, instead of something stronger or unrelated.
pub fn is_testable(level: Level, workload: &Workload) -> bool {
    let checkers = (workload.checkers)(ConsistencyGuarantee { level, settled_from: 0 });
    let has_checker = |name: &str| checkers.iter().any(|checker| checker.name() == name);

    match level {
        // A linearizable system passes every checker, so every workload can refute this model.
        Level::Linearizable | Level::Fifo => true,
        Level::Serializable => has_checker("list-append"),
        Level::Eventual => has_checker(word(level)) || CONVERGENCE_CHECKERS.into_iter().any(has_checker),
        Level::Causal if WORKLOADS_WITH_REPEATED_VALUES.contains(&workload.name) => false,
        Level::Causal | Level::Sequential | Level::Timeline => has_checker(word(level)),
    }
}

/// Splits the system of a plan into its name and its model.
pub fn split(system: &str) -> (&str, Option<Level>) {
    let Some((name, suffix)) = system.rsplit_once(SEPARATOR) else { return (system, None) };

    match MODELS.into_iter().chain([Level::Fifo]).find(|level| word(*level) == suffix) {
        Some(level) => (name, Some(level)),
        None => (system, None),
    }
}

/// Returns the system of a plan, with `model` in place of any model that it had.
pub fn join(system: &str, model: Option<Level>) -> String {
    let (name, _) = split(system);
    model.map_or_else(|| name.to_owned(), |level| format!("{name}{SEPARATOR}{}", word(level)))
}

/// Returns the flag that selects `model`, with a leading space, or an empty string.
pub fn flag(model: Option<Level>) -> String {
    model.map(|level| format!(" --model {}", word(level))).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_printed_form_of_a_model_selects_it() {
        for level in MODELS {
            for text in [word(level), name(level), level.description(), &name(level).replace(' ', "-")] {
                assert_eq!(parse(text), Ok(level), "{text}");
            }
        }
        assert!(parse("linearisable").is_err_and(|error| error.contains("did you mean `linearizable`")));
    }

    #[test]
    fn only_a_model_is_split_from_a_name() {
        assert_eq!(split(&join("quorum:r=1@eventual", Some(Level::Causal))), ("quorum:r=1", Some(Level::Causal)));
        assert_eq!(split("store@home"), ("store@home", None));
    }
}
