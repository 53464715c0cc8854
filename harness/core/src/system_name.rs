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
pub struct SystemName<'a> {
    /// The registered system, such as `quorum`.
    pub base: &'a str,
    parameters: Option<&'a str>,
}

impl<'a> SystemName<'a> {
    /// Splits `text` into its parts.
    pub fn parse(text: &'a str) -> SystemName<'a> {
        match text.split_once(PARAMETER_SEPARATOR) {
            Some((base, parameters)) => SystemName { base, parameters: Some(parameters) },
            None => SystemName { base: text, parameters: None },
        }
    }

    /// Returns the parameters, each as `name=value`.
    pub fn assignments(self) -> Vec<&'a str> {
        self.parameters.map_or_default(|parameters| parameters.split(PARAMETER_SEPARATOR).collect())
    }
}

/// Appends the model, if one was chosen, to the name of a variant.
pub fn with_model(variant: &str, model: Option<Model>) -> String {
    match model {
        Some(model) => format!("{variant}{MODEL_SEPARATOR}{}", model.word()),
        None => variant.to_owned(),
    }
}

/// Reverses [`with_model`]. A suffix that is not a model belongs to the name.
pub fn split_model(text: &str) -> (&str, Option<Model>) {
    let (variant, suffix) = text.rsplit_once(MODEL_SEPARATOR).unwrap_or_default();
    let model = Model::from_word(suffix);
    (if model.is_some() { variant } else { text }, model)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_model_is_split_from_a_name() {
        let text = with_model("quorum:r=1", Some(Model::Durable));
        assert_eq!(split_model(&text), ("quorum:r=1", Some(Model::Durable)));
        assert_eq!(split_model("store@home"), ("store@home", None));
    }
}
