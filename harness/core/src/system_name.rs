//! Parses the name of a system, such as `quorum:r=1:w=3`.
//!
//! Campaigns and stored histories append the model to the name, as in `quorum:r=1@durable`. A plan has a field for it.

use crate::model::Model;

/// The character in front of each parameter.
pub(crate) const PARAMETER_SEPARATOR: char = ':';

/// The character in front of the model.
const MODEL_SEPARATOR: char = '@';

/// The parts of a system's name.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct SystemName<'a> {
    /// The registered system, such as `quorum`.
    pub base: &'a str,
    /// The system with its parameters, such as `quorum:r=1:w=3`.
    pub variant: &'a str,
    /// The model that was chosen in place of the system's own guarantee.
    pub model: Option<Model>,
}

impl<'a> SystemName<'a> {
    /// Splits `text` into its parts. A suffix that is not a model belongs to the name.
    pub fn parse(text: &'a str) -> SystemName<'a> {
        let (prefix, suffix) = text.rsplit_once(MODEL_SEPARATOR).unwrap_or_default();
        let model = Model::from_word(suffix);

        let variant = if model.is_some() { prefix } else { text };
        let base = variant.split(PARAMETER_SEPARATOR).next().unwrap_or_default();
        SystemName { base, variant, model }
    }

    /// Returns the parameters, each as `name=value`.
    pub fn assignments(self) -> Vec<&'a str> {
        self.variant.split(PARAMETER_SEPARATOR).skip(1).collect()
    }
}

/// Appends the model, if one was chosen, to the name of a variant.
pub fn with_model(variant: &str, model: Option<Model>) -> String {
    match model {
        Some(model) => format!("{variant}{MODEL_SEPARATOR}{}", model.word()),
        None => variant.to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_model_is_split_from_a_name() {
        let text = with_model("quorum:r=1", Some(Model::Durable));
        let name = SystemName::parse(&text);
        assert_eq!(name, SystemName { base: "quorum", variant: "quorum:r=1", model: Some(Model::Durable) });
        assert_eq!(name.assignments(), ["r=1"]);
        assert_eq!(SystemName::parse("store@home").variant, "store@home");
    }
}
