//! Errors for unknown names, with a suggestion of the name that the user probably meant.
//!
//! Every TOML file and every lookup in the registry reports unknown keys, faults and values through this module.

mod spellings;

use spellings::SYNONYMS;
pub use spellings::{FAULT_ALIASES, RENAMED_KEYS, resolve_fault_alias};

/// The error for a name that is not registered.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{adjective} {kind} `{name}`{meant}; {all}")]
pub struct UnknownNameError {
    /// Whether the name is `unknown`, or is `invalid` because of its parameters.
    adjective: &'static str,
    /// The kind of entry that was looked up, such as `system` or `nemesis`.
    kind: &'static str,
    name: String,
    /// The "did you mean" suggestion or another hint. Empty if there is none.
    meant: String,
    /// The list of valid names, or the command that prints the list.
    all: String,
}

/// The maximum number of valid names that an error lists.
const MAX_LISTED_NAMES: usize = 10;

/// The Jaro-Winkler similarity above which a name is suggested.
const MIN_SIMILARITY: f64 = 0.7;

impl UnknownNameError {
    /// Creates the error for a `name` that is not among the `known_names` names.
    pub fn new<'a>(
        kind: &'static str,
        name: &str,
        known_names: impl Iterator<Item = &'a str> + Clone,
    ) -> UnknownNameError {
        let suggestion = if known_names.clone().any(|candidate| candidate == name) {
            // A built-in server is never in a registry together with other systems.
            " in this context (a built-in server must be the only system of `netsplit run` or `netsplit campaign`)"
                .to_owned()
        } else {
            did_you_mean(name, known_names.clone())
        };
        let plural = if kind == "nemesis" { "nemeses".to_owned() } else { format!("{kind}s") };
        let available_names_hint = match known_names.clone().count() {
            ..=MAX_LISTED_NAMES => format!("available {plural}: {}", format_names(known_names)),
            _ => format!("run `netsplit list {plural}` to see the available {plural}"),
        };
        UnknownNameError {
            adjective: "unknown",
            kind,
            name: name.escape_debug().take(80).collect(),
            meant: suggestion,
            all: available_names_hint,
        }
    }

    /// Creates the error for a known system with wrong parameters.
    pub fn invalid_parameters(name: &str, reason: String) -> UnknownNameError {
        let name = name.escape_debug().take(160).collect();
        UnknownNameError { adjective: "invalid", kind: "system", name, meant: String::new(), all: reason }
    }

    /// Adds a sentence to the end of the message.
    #[must_use]
    pub fn with_hint(self, hint: &str) -> UnknownNameError {
        UnknownNameError { all: format!("{}. {hint}", self.all), ..self }
    }

    /// Returns the message without the suggestion and the list of valid names.
    pub fn short_message(&self) -> String {
        format!("no {} `{}` is registered", self.kind, self.name)
    }
}

/// Returns the entry with the given name, or an error that suggests a similar name.
pub fn find_by_name<T>(
    kind: &'static str,
    name: &str,
    entries: &[&'static T],
    name_of: fn(&T) -> &'static str,
) -> Result<&'static T, UnknownNameError> {
    let matching_entry = entries.iter().copied().find(|entry| name_of(entry) == name);
    matching_entry.ok_or_else(|| UnknownNameError::new(kind, name, entries.iter().map(|entry| name_of(entry))))
}

/// Returns ` (did you mean ...?)` for an unknown name, or an empty string if no valid name is similar.
pub fn did_you_mean<'a>(name: &str, names: impl Iterator<Item = &'a str>) -> String {
    let names: Vec<&str> = names.collect();
    let suggestion = find_equivalent(name, &names).or_else(|| most_similar(name, &names));
    suggestion.map_or_default(|valid_name| format!(" (did you mean `{valid_name}`?)"))
}

/// Returns the valid name that differs from `name` only in case and separators, or that is a synonym of `name`.
pub fn find_equivalent<'a>(name: &str, names: &[&'a str]) -> Option<&'a str> {
    let normalize = |name: &str| name.to_lowercase().replace(['-', '_'], "");
    let normalized_name = normalize(name);
    let mut synonyms =
        SYNONYMS.iter().filter(|(words, _)| words.contains(&normalized_name.as_str())).flat_map(|(_, names)| *names);
    let find_valid = |candidate: &&str| names.iter().copied().find(|valid_name| valid_name == candidate);
    let exact_match = names.iter().copied().find(|valid_name| normalize(valid_name) == normalized_name);
    exact_match.or_else(|| synonyms.find_map(find_valid)).map(|valid_name| documented_spelling(valid_name, names))
}

fn most_similar<'a>(name: &str, names: &[&'a str]) -> Option<&'a str> {
    // For a misspelled alias, suggest the canonical name.
    let aliases = FAULT_ALIASES.iter().filter_map(|(alias, canonical_name)| {
        let valid_name = names.iter().copied().find(|valid_name| valid_name == canonical_name)?;
        // The length is compared first, because the edit distance needs memory in proportion to it.
        let is_typo = name.len().abs_diff(alias.len()) <= 1 && strsim::damerau_levenshtein(name, alias) <= 1;
        is_typo.then_some((*alias, valid_name))
    });
    let candidates = aliases.chain(names.iter().map(|valid_name| (*valid_name, *valid_name)));
    candidates
        .map(|(spelling, valid_name)| (strsim::jaro_winkler(name, spelling), valid_name))
        .filter(|(similarity, _)| *similarity > MIN_SIMILARITY)
        .max_by(|a, b| a.0.total_cmp(&b.0))
        .map(|(_, valid_name)| documented_spelling(valid_name, names))
}

/// Returns the documented spelling of a key if `names` contains that spelling, and otherwise the key itself.
fn documented_spelling<'a>(key: &'a str, names: &[&'a str]) -> &'a str {
    names.iter().copied().find(|name| RENAMED_KEYS.contains(&(key, *name))).unwrap_or(key)
}

/// The maximum number of names that are suggested for an unknown name.
const MAX_SUGGESTIONS: usize = 4;

/// Returns the names that are most similar to `name`, best match first.
pub fn closest_names<'a>(name: &str, names: impl Iterator<Item = &'a str>) -> Vec<&'a str> {
    let mut scored_names: Vec<(f64, &str)> =
        names.map(|valid_name| (strsim::jaro_winkler(name, valid_name), valid_name)).collect();
    scored_names.sort_by(|a, b| b.0.total_cmp(&a.0));
    scored_names.into_iter().take(MAX_SUGGESTIONS).map(|(_, valid_name)| valid_name).collect()
}

/// Formats names as a comma-separated list, with each name in backticks.
pub fn format_names<'n>(names: impl Iterator<Item = &'n str>) -> String {
    names.map(|name| format!("`{name}`")).collect::<Vec<_>>().join(", ")
}

/// Formats the error for an unknown key or value. `noun` is singular, and `plural_noun` is its plural.
pub fn unknown_name_message((noun, plural_noun): (&str, &str), name: &str, valid_names: &[&str]) -> String {
    let listed_names: Vec<&str> =
        valid_names.iter().copied().filter(|key| documented_spelling(key, valid_names) == *key).collect();
    format!(
        "unknown {noun} `{name}`{}; valid {plural_noun}: {}",
        did_you_mean(name, valid_names.iter().copied()),
        listed_names.join(", ")
    )
}

/// Returns the number of the first line of a TOML file that contains `value` as a whole string.
pub fn find_line_with_string(text: &str, value: &str) -> Option<usize> {
    let has_value = |line: &str| line.split(['"', '\'']).skip(1).step_by(2).any(|string| string == value);
    Some(1 + text.lines().position(|line| !line.trim_start().starts_with('#') && has_value(line))?)
}

/// A serde error about an unknown or missing name. The `toml` and `serde_json` crates provide these errors only as
/// text.
pub enum NameError<'m> {
    /// The file has a key that is not accepted.
    UnknownKey {
        /// The key in the file.
        name: &'m str,
        /// The accepted keys.
        valid_names: Vec<&'m str>,
    },
    /// The file has a value that is not accepted.
    UnknownValue {
        /// The value in the file.
        name: &'m str,
        /// The accepted values.
        valid_names: Vec<&'m str>,
    },
    /// The file lacks this required key.
    MissingKey(&'m str),
}

impl NameError<'_> {
    /// Parses a serde error message. Returns `None` for other kinds of errors.
    pub fn parse(message: &str) -> Option<NameError<'_>> {
        let (kind, rest) = message.trim_end().split_once(" `")?;
        let (name, expected) = rest.rsplit_once("`, expected").unwrap_or((rest.trim_end_matches('`'), ""));
        let valid_names = expected.split('`').skip(1).step_by(2).collect();
        match kind {
            "unknown field" => Some(NameError::UnknownKey { name, valid_names }),
            "unknown variant" => Some(NameError::UnknownValue { name, valid_names }),
            "missing field" => Some(NameError::MissingKey(name)),
            _ => None,
        }
    }
}

/// Rewrites a serde error message in TOML terms, and adds a suggestion for an unknown key or value.
pub fn explain_toml_error(message: &str) -> String {
    match NameError::parse(message) {
        Some(NameError::UnknownKey { name, valid_names }) => unknown_name_message(("key", "keys"), name, &valid_names),
        Some(NameError::UnknownValue { name, valid_names }) => {
            unknown_name_message(("value", "values"), name, &valid_names)
        }
        Some(NameError::MissingKey(name)) => format!("the required key `{name}` is missing"),
        None => message.trim_end().to_owned(),
    }
}

/// Describes a syntax error in the TOML document `text`. Text that was copied from a page often has characters that only
/// look like spaces or quotes.
pub fn explain_toml_syntax_error(text: &str, error: &toml::de::Error) -> Option<String> {
    let offset = error.span()?.start;
    let line_start = text.get(..offset)?.rfind('\n').map_or(0, |position| position + 1);
    let line = text[line_start..].lines().next()?;
    let (character, name, replacement) = line.chars().find_map(|character| match character {
        '\u{a0}' | '\u{202f}' => Some((character, "a no-break space", "an ordinary space")),
        '\u{2000}'..='\u{200d}' | '\u{2060}' | '\u{3000}' => Some((character, "a special space", "an ordinary space")),
        '\u{2018}'..='\u{201e}' => Some((character, "a curly quote", "a straight quote")),
        _ => None,
    })?;
    let is_syntax_error = toml::de::DeTable::parse(text).is_err();
    is_syntax_error
        .then(|| format!("this line has {name} (U+{:04X}); replace it with {replacement}", u32::from(character)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_syntax_error_names_a_character_that_only_looks_right() {
        let explain = |text: &str| explain_toml_syntax_error(text, &toml::from_str::<toml::Table>(text).unwrap_err());
        assert!(explain("a = 1\nb\u{a0}= 2").unwrap().contains("no-break space (U+00A0)"));
        assert!(explain("a = \u{201c}x\u{201d}").unwrap().contains("curly quote"));
        assert_eq!(explain("a = '\u{a0}'\nb = "), None);
    }
}
