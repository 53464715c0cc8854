//! A command in a config file, written either as a list of words or as a string that is split on whitespace.

use std::ops::Deref;

use serde::de::Error;
use serde::{Deserialize, Deserializer, Serialize};

use crate::config_types::string_or_list::{self, StringOrList};
use crate::config_types::template::{Template, TemplateContext};

/// The words of a command. A command contains at least one word.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(transparent, bound = "")]
pub struct Words<P>(Vec<Template<P>>);

impl<P> Words<P> {
    /// Applies `transform` to each word.
    #[must_use]
    pub fn map(self, transform: impl FnMut(Template<P>) -> Template<P>) -> Words<P> {
        Words(self.0.into_iter().map(transform).collect())
    }

    /// Replaces each word with the words that `transform` returns for it.
    #[must_use]
    pub fn flat_map(self, transform: impl FnMut(Template<P>) -> Vec<Template<P>>) -> Words<P> {
        Words(self.0.into_iter().flat_map(transform).collect())
    }
}

impl<P> Deref for Words<P> {
    type Target = [Template<P>];

    fn deref(&self) -> &[Template<P>] {
        &self.0
    }
}

impl<'de, P: TemplateContext> Deserialize<'de> for Words<P> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Words<P>, D::Error> {
        let Words(words) = string_or_list::deserialize(deserializer)?;
        if words.is_empty() {
            return Err(Error::custom("a command needs at least one word"));
        }
        Ok(Words(words))
    }
}

impl<P: TemplateContext> StringOrList for Words<P> {
    type Element = Template<P>;
    const EXPECTED: &'static str = "a command, such as \"./store --port 80\" or [\"./store\", \"--port\", \"80\"]";

    fn from_string<E: Error>(text: &str) -> Result<Words<P>, E> {
        if text.contains(['"', '\'', '\\', '$', '|', '>', '<']) {
            return Err(E::custom(
                "commands do not run in a shell, so quotes, `$`, pipes and redirections have no effect; use a list such as [\"./store\", \"a b\"] or [\"sh\", \"-c\", \"...\"]",
            ));
        }
        let words = text.split_whitespace().map(|word| Template::from_config(word.to_owned()).map_err(E::custom));
        words.collect::<Result<_, _>>().map(Words)
    }

    fn from_list<E: Error>(words: Vec<Template<P>>) -> Result<Words<P>, E> {
        Ok(Words(words))
    }
}
