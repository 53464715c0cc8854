//! A command in a config file, written either as a list of words or as a string that is split on whitespace.

use std::fmt;
use std::marker::PhantomData;
use std::ops::Deref;

use serde::de::{Error, SeqAccess, Visitor};
use serde::{Deserialize, Deserializer, Serialize};

use super::template::{Template, TemplateContext};

/// The words of a command. A command contains at least one word.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(transparent, bound = "")]
pub struct Words<P>(Vec<Template<P>>);

impl<P> Words<P> {
    /// Returns the first word.
    pub fn first_mut(&mut self) -> &mut Template<P> {
        &mut self.0[0]
    }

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
        let words = deserializer.deserialize_any(WordsVisitor(PhantomData))?;
        if words.is_empty() {
            return Err(Error::custom("a command needs at least one word"));
        }
        Ok(Words(words))
    }
}

struct WordsVisitor<P>(PhantomData<P>);

impl<'de, P: TemplateContext> Visitor<'de> for WordsVisitor<P> {
    type Value = Vec<Template<P>>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a command, such as \"./store --port 80\" or [\"./store\", \"--port\", \"80\"]")
    }

    fn visit_str<E: Error>(self, text: &str) -> Result<Vec<Template<P>>, E> {
        if text.contains(['"', '\'', '\\', '$', '|', '>', '<']) {
            return Err(E::custom(
                "commands do not run in a shell, so quotes, `$`, pipes and redirections have no effect; use a list such as [\"./store\", \"a b\"] or [\"sh\", \"-c\", \"...\"]",
            ));
        }
        text.split_whitespace().map(|word| Template::new(word).map_err(E::custom)).collect()
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut seq: A) -> Result<Vec<Template<P>>, A::Error> {
        let mut words = Vec::new();
        while let Some(word) = seq.next_element()? {
            words.push(word);
        }
        Ok(words)
    }
}
