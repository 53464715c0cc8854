//! The models that a run can be checked against in place of the system's own guarantee.
//!
//! The model affects only the checkers, so a plan has the same history under every model.

use netsplit_runtime::system::{Level, Offer};
use netsplit_workloads::link_api::LINK_API;
use netsplit_workloads::{ConsistencyGuarantee, Workload};
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use crate::suggestions::did_you_mean;

/// The models that a user can choose.
pub const MODELS: [Model; 7] = [
    Model::LINEARIZABLE,
    Model::Consistency(Level::Serializable),
    Model::Consistency(Level::Sequential),
    Model::Consistency(Level::Causal),
    Model::Consistency(Level::Timeline),
    Model::Consistency(Level::Eventual),
    Model::Durable,
];

/// The checkers that test a form of convergence if the model is eventual consistency.
pub(crate) const CONVERGENCE_CHECKERS: [&str; 4] = ["auction", "counter", "monotonic", "set-full"];

/// The checkers whose pass proves linearizability. Other checkers can only refute it.
pub(crate) const LINEARIZABILITY_CHECKERS: [&str; 2] = ["linearizable", "list-append"];

/// A guarantee that a user can ask for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Model {
    /// A consistency model.
    Consistency(Level),
    /// No acknowledged write is lost, but reads may be stale.
    Durable,
}

impl Default for Model {
    fn default() -> Model {
        Model::LINEARIZABLE
    }
}

impl From<Level> for Model {
    fn from(level: Level) -> Model {
        Model::Consistency(level)
    }
}

/// A plan stores a model as its word.
impl Serialize for Model {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(self.word())
    }
}

impl<'de> Deserialize<'de> for Model {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Model, D::Error> {
        let word = String::deserialize(deserializer)?;
        Model::from_word(&word).ok_or_else(|| serde::de::Error::custom(format_args!("unknown model {word:?}")))
    }
}

impl Model {
    /// The strongest model.
    pub const LINEARIZABLE: Model = Model::Consistency(Level::Linearizable);

    /// Returns the consistency model, unless this is another guarantee.
    pub fn level(self) -> Option<Level> {
        match self {
            Model::Consistency(level) => Some(level),
            Model::Durable => None,
        }
    }

    /// Returns the word that selects the model.
    pub fn word(self) -> &'static str {
        self.level().map_or("durable", Level::word)
    }

    /// Returns the flag that selects the model, with a leading space.
    pub fn flag(self) -> String {
        format!(" --model {}", self.word())
    }

    /// Returns the model that has exactly this word.
    pub(crate) fn from_word(word: &str) -> Option<Model> {
        MODELS.into_iter().chain([Level::Fifo.into()]).find(|model| model.word() == word)
    }

    /// Returns the name of the model as a noun.
    pub fn name(self) -> &'static str {
        self.level().map_or("durability", Level::name)
    }

    /// Returns the name of the model as an adjective.
    pub fn description(self) -> &'static str {
        self.level().map_or("durable", Level::description)
    }

    /// Returns whether `workload` can reveal a violation. A linearizable system passes every checker.
    pub fn is_refutable_by(self, workload: &Workload) -> bool {
        self == Model::LINEARIZABLE || self.is_decidable_by(workload)
    }

    /// Returns whether the checkers of `workload` test this model, instead of something weaker, stronger or unrelated.
    pub fn is_decidable_by(self, workload: &Workload) -> bool {
        let Some(level) = self.level() else { return workload.data_type().is_some() };
        let checkers = (workload.checkers)(ConsistencyGuarantee { level, settled_from: 0 });
        let has_checker = |name: &str| checkers.iter().any(|checker| checker.name() == name);

        match level {
            Level::Fifo => true,
            Level::Linearizable => LINEARIZABILITY_CHECKERS.into_iter().any(has_checker),
            Level::Serializable => has_checker("list-append"),
            Level::Eventual => has_checker(level.word()) || CONVERGENCE_CHECKERS.into_iter().any(has_checker),
            // Deletes store nil a second time, so the checker cannot tell which write a read saw.
            Level::Causal if workload.needs.contains(&Offer::Delete) || workload.name == LINK_API.name => false,
            Level::Causal | Level::Sequential | Level::Timeline => has_checker(level.word()),
        }
    }
}

/// Parses the [`word`] of a model, or one of the forms that a verdict prints, such as `eventual consistency`.
pub fn parse(text: &str) -> Result<Model, String> {
    let phrase = text.to_ascii_lowercase().replace(['-', '_'], " ");
    let is_match = |model: &Model| [model.word(), model.name(), model.description()].contains(&phrase.as_str());

    MODELS.into_iter().find(is_match).ok_or_else(|| {
        let words = MODELS.map(Model::word);
        let text: String = text.escape_debug().take(40).collect();
        format!("unknown model `{text}`{}; choose one of {}", did_you_mean(&text, words.into_iter()), words.join(", "))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_printed_form_of_a_model_selects_it() {
        for model in MODELS {
            for text in [model.word(), model.name(), model.description(), &model.name().replace(' ', "-")] {
                assert_eq!(parse(text), Ok(model), "{text}");
            }
        }
        assert!(parse("linearisable").is_err_and(|error| error.contains("did you mean `linearizable`")));
    }
}
