//! The [`Reading`] of a file, and its text form: the settings that `--field` takes.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::fmt;
use std::str::FromStr;

use crate::Value;
use crate::excerpt::{quote_name, truncate_for_display};
use crate::vocabulary::outcomes::Meaning;
use crate::vocabulary::roles::{Role, Unit};

/// The wildcard for every word of a field that has no other meaning. After other text, it matches any ending.
pub(crate) const ANY_WORD: &str = "*";

/// The name of the field for a role that no field has.
const NO_FIELD: &str = "none";

/// The meaning of a file's records. A part that is not set is inferred from the file.
///
/// Each part has a text form, such as `key=sku` or `state:lost=info`.
///
/// ```
/// use netsplit_checker::formats::Reading;
///
/// let key: Reading = "key=sku".parse().expect("the setting is valid");
/// let reading = key.merged(&"state:lost=info".parse().expect("the setting is valid"));
/// assert_eq!(reading.to_string(), "key=sku state:lost=info");
/// ```
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Reading {
    /// `ROLE=FIELD,…`
    pub(crate) fields: BTreeMap<Role, Vec<String>>,
    /// `FIELD:WORD=OPERATION`
    pub(crate) operations: BTreeMap<(String, String), String>,
    /// `FIELD:WORD=MEANING`
    pub(crate) words: BTreeMap<(String, String), Meaning>,
    /// `read:WORD=RESULT`
    pub(crate) read_results: BTreeMap<String, ReadResult>,
    /// The other settings, of which each belongs to a different [`Choice::name`].
    pub(crate) choices: BTreeMap<&'static str, Choice>,
    /// The initial value of every key, as `--init` takes it.
    pub init: Option<String>,
}

/// The meaning of a value that a successful read returned.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum ReadResult {
    /// The key had that value.
    Value,
    /// The key had no value.
    Absent,
    /// The read failed, or its result was not recorded.
    Info,
}

const READ_RESULTS: [(ReadResult, &str); 3] =
    [(ReadResult::Value, "value"), (ReadResult::Absent, "absent"), (ReadResult::Info, "info")];

/// A setting that has a fixed set of values.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Choice {
    /// Events happened in the order of their lines.
    LineOrder,
    /// Events happened in the order of their times.
    TimeOrder,
    /// The unit of the times or durations that state none.
    Unit(Unit),
    /// A start plus a duration is exactly the end.
    ExactDurations,
    /// Times and durations were rounded separately.
    RoundedDurations,
    /// The last line is complete, although it has no line ending.
    WholeLastLine,
    /// The last line was cut off.
    CutLastLine,
    /// The value of an update is its argument.
    PlainValues,
    /// Values are the `[key value]` tuples of `jepsen.independent`.
    TupleValues,
    /// The value of an increment is its result, and its amount is 1.
    ResultValues,
}

const CHOICES: [(Choice, &str, &str); 13] = [
    (Choice::LineOrder, "order", "lines"),
    (Choice::TimeOrder, "order", "time"),
    (Choice::Unit(Unit::Seconds), "unit", "s"),
    (Choice::Unit(Unit::Milliseconds), "unit", "ms"),
    (Choice::Unit(Unit::Microseconds), "unit", "us"),
    (Choice::Unit(Unit::Nanoseconds), "unit", "ns"),
    (Choice::ExactDurations, "durations", "exact"),
    (Choice::RoundedDurations, "durations", "rounded"),
    (Choice::WholeLastLine, "last-line", "whole"),
    (Choice::CutLastLine, "last-line", "cut"),
    (Choice::PlainValues, "values", "plain"),
    (Choice::TupleValues, "values", "independent"),
    (Choice::ResultValues, "values", "results"),
];

impl Choice {
    fn name_and_value(self) -> (&'static str, &'static str) {
        let (_, name, value) = CHOICES.iter().find(|(choice, ..)| *choice == self).expect("each choice is listed");
        (name, value)
    }

    fn name(self) -> &'static str {
        self.name_and_value().0
    }
}

impl From<Choice> for Reading {
    fn from(choice: Choice) -> Reading {
        Reading { choices: [(choice.name(), choice)].into(), ..Reading::default() }
    }
}

impl Reading {
    pub(crate) fn of_fields(role: Role, names: Vec<String>) -> Reading {
        Reading { fields: [(role, names)].into(), ..Reading::default() }
    }

    pub(crate) fn of_words(field: &str, words: &[String], meaning: Meaning) -> Reading {
        let words = words.iter().map(|word| ((field.to_owned(), word.clone()), meaning));
        Reading { words: words.collect(), ..Reading::default() }
    }

    pub(crate) fn of_read_results(words: &[String], result: ReadResult) -> Reading {
        Reading { read_results: words.iter().map(|word| (word.clone(), result)).collect(), ..Reading::default() }
    }

    /// Returns the reading that only has an initial value.
    pub fn of_init(init: Option<&str>) -> Reading {
        Reading { init: init.map(str::to_owned), ..Reading::default() }
    }

    /// Returns this reading with every part that `other` sets replaced.
    #[must_use]
    pub fn merged(&self, other: &Reading) -> Reading {
        let mut merged = self.clone();
        merged.fields.extend(other.fields.clone());
        merged.operations.extend(other.operations.clone());
        merged.words.extend(other.words.clone());
        merged.read_results.extend(other.read_results.clone());
        merged.choices.extend(other.choices.clone());
        merged.init = other.init.clone().or(merged.init);
        merged
    }

    /// Returns the value of the setting that `example` belongs to.
    pub(crate) fn choice_like(&self, example: Choice) -> Option<Choice> {
        self.choices.get(example.name()).copied()
    }

    pub(crate) fn has(&self, choice: Choice) -> bool {
        self.choice_like(choice) == Some(choice)
    }

    pub(crate) fn choose(&mut self, choice: Choice) {
        self.choices.insert(choice.name(), choice);
    }

    /// Returns the meaning that is set for a word of a field.
    pub(crate) fn meaning(&self, field: &str, word: &str) -> Option<Meaning> {
        let matches = |pattern: &str| match pattern.strip_suffix(ANY_WORD) {
            Some(prefix) if !prefix.is_empty() => word.starts_with(prefix),
            _ => pattern == word,
        };
        self.words.iter().find(|((name, pattern), _)| name == field && matches(pattern)).map(|(_, meaning)| *meaning)
    }

    /// Returns the text form of each part that is set.
    pub(crate) fn settings(&self) -> Vec<String> {
        let mut settings = Vec::new();
        for (role, names) in &self.fields {
            let names = if names.is_empty() { NO_FIELD.to_owned() } else { names.join(",") };
            settings.push(format!("{}={names}", role.name()));
        }
        settings.extend(self.operations.iter().map(|((field, word), name)| format!("{field}:{word}={name}")));
        settings.extend(self.words.iter().map(|((field, word), meaning)| format!("{field}:{word}={}", meaning.name())));
        for (word, result) in &self.read_results {
            settings.push(format!("read:{word}={}", READ_RESULTS[*result as usize].1));
        }
        settings.extend(self.choices.iter().map(|(name, choice)| format!("{name}={}", choice.name_and_value().1)));
        settings.extend(self.init.iter().map(|init| format!("init={init}")));
        settings
    }

    /// Returns the command-line options that state this reading.
    pub(crate) fn to_options(&self) -> String {
        let to_option = |setting: &String| match setting.strip_prefix("init=") {
            Some(init) if init.starts_with('-') => format!("--init={}", shell_quote(init)),
            Some(init) => format!("--init {}", shell_quote(init)),
            None => format!("--field {}", shell_quote(setting)),
        };
        self.settings().iter().map(to_option).collect::<Vec<_>>().join(" ")
    }
}

/// Returns the text that represents `value` in a setting.
pub(crate) fn word_of(value: &Value) -> Cow<'_, str> {
    match value {
        Value::Text(text) if !text.is_empty() => Cow::Borrowed(text),
        // A table cell with redis-cli's `(nil)` is parsed as a list.
        Value::List(items) if **items == [Value::Nil] => "(nil)".into(),
        _ => value.to_string().into(),
    }
}

fn shell_quote(text: &str) -> String {
    let is_plain = text.chars().all(|character| character.is_alphanumeric() || "_-=:,./".contains(character));
    if is_plain { text.to_owned() } else { format!("'{}'", text.replace('\'', r"'\''")) }
}

/// Lists the settings, and shortens long words.
impl fmt::Display for Reading {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let shorten = |setting: &String| {
            let (subject, meaning) = setting.rsplit_once('=').expect("a setting has `=`");
            shell_quote(&[subject, meaning].map(truncate_for_display).join("="))
        };
        f.write_str(&self.settings().iter().map(shorten).collect::<Vec<_>>().join(" "))
    }
}

/// Parses one setting.
impl FromStr for Reading {
    type Err = String;

    fn from_str(setting: &str) -> Result<Reading, String> {
        let (name, value) = setting.split_once('=').ok_or("expected NAME=VALUE, such as key=sku")?;
        if name == "init" {
            return Ok(Reading::of_init(Some(value)));
        }
        if CHOICES.iter().any(|(_, known, _)| *known == name) {
            let choices = CHOICES.iter().filter(|(_, known, _)| *known == name);
            return find_named(choices.map(|(choice, _, value)| (*choice, *value)), value).map(Reading::from);
        }

        let (subject, meaning) = setting.rsplit_once('=').expect("the setting has `=`");
        // The name of a field may start with the colon of a keyword.
        if let Some((colon, _)) = subject.match_indices(':').find(|(position, _)| (1..name.len()).contains(position)) {
            return parse_word_setting(&subject[..colon], &subject[colon + 1..], meaning);
        }

        let (role, _) = Role::of_field(name).ok_or_else(|| unknown_name_message(name))?;
        let names = value.split(',').filter(|name| !["", NO_FIELD].contains(name));
        Ok(Reading::of_fields(role, names.map(str::to_owned).collect()))
    }
}

fn parse_word_setting(field: &str, word: &str, meaning: &str) -> Result<Reading, String> {
    let words = [word.to_owned()];
    if field == "read" {
        return Ok(Reading::of_read_results(&words, find_named(READ_RESULTS.into_iter(), meaning)?));
    }
    Ok(match Meaning::from_name(meaning) {
        Some(meaning) => Reading::of_words(field, &words, meaning),
        None => Reading {
            operations: [((field.to_owned(), word.to_owned()), meaning.to_owned())].into(),
            ..Reading::default()
        },
    })
}

fn find_named<T>(mut entries: impl Iterator<Item = (T, &'static str)> + Clone, name: &str) -> Result<T, String> {
    let names: Vec<&str> = entries.clone().map(|(_, name)| name).collect();
    let entry = entries.find(|(_, known)| *known == name);
    entry
        .map(|(entry, _)| entry)
        .ok_or_else(|| format!("expected one of {}, found {}", names.join(", "), quote_name(name)))
}

fn unknown_name_message(name: &str) -> String {
    let mut names: Vec<&str> = Role::all().map(Role::name).chain(CHOICES.map(|(_, name, _)| name)).collect();
    names.dedup();
    format!("unknown name {}; expected FIELD:WORD, init or one of {}", quote_name(name), names.join(", "))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_setting_round_trips() {
        for setting in [
            "key=table,sku",
            "key=none",
            "state:ERR: a=b=info",
            ":state:lost=fail",
            "op:lookup=read",
            "read:-1=absent",
            "unit=ms",
            "init={:a 1}",
        ] {
            assert_eq!(setting.parse::<Reading>().unwrap().settings(), [setting]);
        }
    }

    #[test]
    fn a_misspelled_setting_is_refused() {
        for setting in ["key", "kye=sku", "order=line", "read:0=ok"] {
            assert!(setting.parse::<Reading>().is_err(), "{setting}");
        }
    }
}
